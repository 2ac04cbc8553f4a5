package fault

// Device is a disk of which the kernel reports errors.
const Device Name = "device"

// DeviceKind declares Device.
var DeviceKind = &Kind{
	Name:        Device,
	Title:       "A disk reports errors",
	Area:        NodeArea,
	Level:       Ground,
	Stalls:      true,
	Each:        true,
	ChangedBy:   []Thing{Machine},
	Conditions:  []ConditionRule{{Condition: StorageReady}},
	Placeholder: "DEVICE",
	Steps: []Step{
		{On: FaultyNode, Text: "See what the kernel reports", Command: "{kernel log} | grep -iE 'i/o error|medium error|remounting' | tail"},
		{On: FaultyNode, Text: "See whether the disk is healthy, and replace it if not. Virtual disks do not tell", Command: "smartctl -a /dev/{subject}"},
	},
}
