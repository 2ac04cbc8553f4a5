package fault

// Clock is a clock that is wrong, or not synchronized.
const Clock Name = "clock"

// ClockKind declares Clock.
var ClockKind = &Kind{
	Name:      Clock,
	Title:     "The clock is off",
	Area:      NetworkArea,
	Level:     Ground,
	Each:      true,
	Early:     true,
	ChangedBy: []Thing{Machine},
	Steps: []Step{
		{On: FaultyNode, Text: "See whether a time service runs and is synchronized. If there is none, install one", Command: "timedatectl --no-pager"},
		{On: FaultyNode, Text: "If chrony runs, list its servers and set the clock at once", Command: "chronyc sources; chronyc makestep"},
	},
}
