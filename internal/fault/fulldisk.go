package fault

// FullDisk is a file system that is short of space or inodes.
const FullDisk Name = "full-disk"

// The forms of FullDisk.
const (
	EtcdData Form = "etcd-data" // a file system that only etcd uses
	NoInodes Form = "no-inodes" // a file system with space, but too many files
)

// FullDiskKind declares FullDisk.
var FullDiskKind = &Kind{
	Name:        FullDisk,
	Title:       "A file system is full",
	Area:        NodeArea,
	Level:       Ground,
	NeedsAction: true,
	Each:        true,
	Early:       true,
	ChangedBy:   []Thing{Machine},
	Placeholder: "MOUNTPOINT",
	Steps: []Step{
		{On: FaultyNode, Text: "See which directories are large", Command: "du -xh --max-depth=3 {subject} | sort -h | tail"},
		{On: FaultyNode, Does: Fix, Text: "If the journal is large, make it smaller", Command: "journalctl --vacuum-size=200M"},
		{On: FaultyNode, Does: Fix, Text: "If a program still writes to a large log file, empty the file. Do not delete it", Command: "truncate -s 0 FILE"},
	},
	Forms: map[Form]Variant{
		EtcdData: {Steps: []Step{
			{
				On:      FaultyNode,
				Text:    "Find large files that are not part of the database, such as backups, and move them away",
				Command: "find {subject} -xdev -type f -size +20M -not -path '*/member/*' -exec ls -lh {} +",
			},
			{On: FaultyNode, Text: "If etcd has stopped, start it", Command: "{start etcd}"},
		}},
		NoInodes: {Steps: []Step{
			{On: FaultyNode, Text: "See which directories have the most files. The file system has space, but no inodes", Command: "du -x --inodes --max-depth=3 {subject} | sort -n | tail"},
			{On: FaultyNode, Does: Fix, Text: "Delete the files that are no longer needed", Command: "find DIRECTORY -xdev -type f -delete"},
		}},
	},
	Avoid:   "Do not delete anything in the data directory of etcd, and do not remove images by hand: the kubelet removes those that no container uses.",
	AvoidIf: map[Situation]string{NoEtcd: "Do not remove images by hand: the kubelet removes those that no container uses."},
}
