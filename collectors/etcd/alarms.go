package etcd

import (
	"strconv"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

type alarm struct {
	name   string
	member uint64 // 0: the whole cluster, or not known
}

// alarmText matches an alarm in the errors of a status: "memberID:1234 alarm:NOSPACE". etcd raises the alarm
// CORRUPT for the cluster, and then there is no member: "alarm:CORRUPT". AlarmList would return alarms as
// structs, but appends an entry to the raft log each time.
var alarmText = lazy.MustCompile(`(?:memberID:\s*(\d+)\s+)?alarm:\s*([A-Z]+)`)

func parseAlarms(statusErrors []string) (alarms []alarm) {
	for _, line := range statusErrors {
		if match := alarmText.FindStringSubmatch(line); match != nil {
			id, _ := strconv.ParseUint(match[1], 10, 64) // 0 without a member
			alarms = append(alarms, alarm{match[2], id})
		}
	}
	return alarms
}

const rejectsWrites = "the cluster rejects writes until space is freed and the alarm disarmed"

var alarmMeanings = map[string]struct {
	form                fault.Form
	ofMember, ofCluster string
}{
	"NOSPACE": {fault.QuotaUsed, rejectsWrites, rejectsWrites},
	"CORRUPT": {
		fault.Corrupt,
		"its data differ from those of the others, and the cluster rejects all requests",
		"the data of the members differ, and the cluster rejects requests",
	},
}

func judgeAlarms(r *check.Report, subject *check.Subject, m *member) {
	for _, a := range m.alarms {
		name := text.Clip(a.name, 20)
		meaning := alarmMeanings[name]
		if a.member == 0 {
			alarmActive.Set(r, 1, m.host, "", name)
			subject.Critical("has the alarm %s: %s", name, meaning.ofCluster).RulesOut(fault.HostNetwork).Is(meaning.form)
			continue
		}
		alarmActive.Set(r, 1, m.host, m.known.name(a.member), name)
		subject.Critical("has the alarm %s: of member %s, %s", name, m.known.name(a.member), meaning.ofMember).
			Blames(fault.Etcd, m.known.address(a.member)).
			RulesOut(fault.HostNetwork).
			Is(meaning.form)
	}
}
