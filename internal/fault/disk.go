package fault

// Disk is a slow or failing file system, other than that of etcd.
const Disk Name = "disk"

// The forms of Disk.
const (
	NetworkFiles Form = "network-files" // a network file system that does not respond
)

// DiskKind declares Disk.
var DiskKind = &Kind{
	Name:       Disk,
	Title:      "A disk is slow or fails",
	Area:       NodeArea,
	Level:      Ground,
	StarvedOf:  []Resource{DiskIO},
	Uses:       []Use{{Fault: Device}},
	Each:       true,
	ChangedBy:  []Thing{Machine},
	Conditions: []ConditionRule{{Condition: StorageReady}},
	Steps: []Step{
		{On: FaultyNode, Text: "Look for errors of the disk", Command: "{kernel log} | grep -iE 'i/o error|medium error|remounting' | tail"},
		{On: FaultyNode, Text: "None? See what writes to the disk, and stop it", Command: "{disk writers}"},
	},
	Forms: map[Form]Variant{
		NetworkFiles: {
			Title:  "A network file system does not respond",
			Remote: true,
			Steps: []Step{
				{
					On:      FaultyNode,
					Text:    "See which server it is. The source of a FUSE file system may be a program on the node instead",
					Command: "findmnt -lo SOURCE,FSTYPE,TARGET | grep -E ' (nfs|cifs|smb|ceph|fuse)'",
				},
				{On: FaultyNode, Text: "See whether the server answers: on port 2049 for NFS, 445 for SMB", Command: "nc -vz -w 3 ADDRESS 2049"},
				{Text: "It does not? Start it, or repair the network to it. Then what waits for its files continues by itself"},
				{
					On:      FaultyNode,
					Text:    "It will not come back, or the handle is stale? As the last resort, unmount it. Programs that use its files fail then",
					Command: "umount -l MOUNTPOINT",
				},
			},
		},
	},
}
