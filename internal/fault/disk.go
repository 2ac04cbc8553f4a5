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
		{On: FaultyNode, Text: "If the disk has no errors, see what writes to it, and stop that", Command: "{disk writers}"},
	},
	Forms: map[Form]Variant{
		NetworkFiles: {
			Title:  "A network file system does not respond",
			Remote: true,
			Steps: []Step{
				{
					On:      FaultyNode,
					Text:    "Find the server of the file system. The source of a FUSE file system may be a program on the node instead",
					Command: "findmnt -lo SOURCE,FSTYPE,TARGET | grep -E ' (nfs|cifs|smb|ceph|fuse)'",
				},
				{On: FaultyNode, Text: "See whether the file server answers: on port 2049 for NFS, 445 for SMB", Command: "nc -vz -w 3 ADDRESS 2049"},
				{Text: "If the file server does not answer, start it, or repair the network to it. Programs that wait for it then continue"},
				{
					On:      FaultyNode,
					Does:    Fix,
					Text:    "If the server is gone for good, or the handle is stale, unmount the file system as a last resort. Programs that use it then fail",
					Command: "umount -l MOUNTPOINT",
				},
			},
		},
	},
}
