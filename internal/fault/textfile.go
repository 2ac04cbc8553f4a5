package fault

// Textfile is a file of metrics that is old or not valid.
const Textfile Name = "textfile"

// TextfileKind declares Textfile.
var TextfileKind = &Kind{
	Name:        Textfile,
	Title:       "A text file has no current metrics",
	Area:        OtherArea,
	Level:       Top,
	ChangedBy:   []Thing{Machine},
	Placeholder: "FILE",
	Steps: []Step{
		{On: FaultyNode, Does: Look, Text: "Look at the job that writes {subject}: its file is old, or has no valid metrics"},
	},
}
