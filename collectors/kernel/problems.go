package kernel

import (
	"cmp"
	"slices"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

const (
	// maxProblems limits the subjects. Further ones are reported as "others".
	maxProblems = 20
	// dailyWindow is how long a message counts that the kernel repeats once a day.
	dailyWindow = 25 * time.Hour
)

// tracker remembers what the messages since the start of the check are about.
type tracker struct {
	window   time.Duration  // how long a message counts
	messages map[string]int // number by kind
	env      *check.Env
	storage  storage
	problems []*problem // lasting damage first, then the oldest
}

// problem is one kind of event of one device or process.
type problem struct {
	*event
	subject string
	count   float64 // of messages
	recent  check.Increase
	latest  string  // message
	victim  victim  // of the latest kill
	isOver  bool    // the latest message says so
	message string  // the first one, whole
	volume  *volume // that the subject belongs to; nil for a part of the node
}

// add ignores messages that are not about a known event.
func (t *tracker) add(message string) {
	if match := respondsAgain.FindStringSubmatch(message); match != nil {
		t.endProblems(text.Clip(nfsServer+match[1], maxSubject), match[0])
		return
	}
	if t.addRepair(message) {
		return
	}
	if e, subject, details := classify(message); e != nil {
		t.messages[e.kind]++
		t.record(e, subject, details, message).count++
	}
}

// addOld takes in a message from before the start of the check. Only lasting damage still matters.
func (t *tracker) addOld(message string) {
	if !mayBeAboutDamage(message) || t.addRepair(message) {
		return
	}
	if e, subject, details := classify(message); e != nil && e.damage != noDamage {
		t.record(e, subject, details, message)
	}
}

// record returns the problem that a message is about, which may be new.
func (t *tracker) record(e *event, subject, details, message string) *problem {
	found := t.find(e, subject)
	limit := maxProblems
	if e.damage != noDamage {
		limit *= 2 // so that a flood of other messages does not hide it
	}
	if found == nil && len(t.problems) >= limit {
		subject = "others"
		found = t.find(e, subject)
	}
	if found == nil {
		found = &problem{event: e, subject: subject}
		found.recent.Add(time.Time{}, 0, t.window) // else the first message would not count as an increase
		t.problems = append(t.problems, found)
	}
	found.latest = details
	found.victim = victimOf(message, t.env.Pods)
	found.message = cmp.Or(found.message, message)
	found.isOver = false
	return found
}

// endProblems takes in a message that a subject works again.
func (t *tracker) endProblems(subject, message string) {
	for _, problem := range t.problems {
		if problem.subject == subject {
			problem.isOver = true
			problem.latest = text.Clip(message, 200)
		}
	}
}

func (t *tracker) find(e *event, subject string) *problem {
	for _, candidate := range t.problems {
		if candidate.event == e && candidate.subject == subject {
			return candidate
		}
	}
	return nil
}

// judge reports the problems, and forgets those that are over.
func (t *tracker) judge(r *check.Report) {
	for _, kind := range eventKinds {
		messageCount.Set(r, float64(t.messages[kind]), kind)
	}
	t.storage.refresh(r.Now(), slices.ContainsFunc(t.problems, (*problem).isOfStorage))
	// Of equally severe findings about one subject, the first decides what to do.
	slices.SortStableFunc(t.problems, func(a, b *problem) int { return cmp.Compare(b.damage, a.damage) })
	t.problems = slices.DeleteFunc(t.problems, func(p *problem) bool { return !t.report(r, p) })
}

func (p *problem) isOfStorage() bool {
	return p.fault == fault.DeviceKind || p.fault == fault.VolumeKind
}

// report adds the finding for a problem. It returns false if the problem is over.
func (t *tracker) report(r *check.Report, p *problem) bool {
	window := t.window
	if p.kind == needsFsck {
		window = dailyWindow
	}
	if p.isOfStorage() {
		p.volume = cmp.Or(p.volume, t.storage.volumes[p.subject])
	}
	recent := p.recent.Add(r.Now(), p.count, window)
	hasLeft := p.volume != nil && !t.storage.isMounted(p.volume, p.subject)
	hasPassed := recent == 0 && !t.isStillDamaged(p)
	if hasLeft || hasPassed {
		return false
	}
	subject := t.subjectOf(r, p)
	owner := cmp.Or(p.victim.details(), p.volume.details(t.env.Pods))
	var finding *check.Finding
	if recent > 0 {
		finding = subject.Limit(recent, p.limit, p.text+": %[4]s%[1]s in the last %[2]s, latest message: %[3]s", text.Duration(window), p.latest, owner)
	} else {
		finding = subject.Find(p.status(), p.text+": %snot recovered since this message: %s", owner, p.latest)
	}
	t.classifyFinding(finding, p)
	return true
}

func (t *tracker) subjectOf(r *check.Report, p *problem) *check.Subject {
	if p.volume != nil {
		return r.About(p.volume.Name, "volume "+p.volume.Name)
	}
	return r.About(p.subject, p.subject)
}

// status is the worst that messages of this kind lead to.
func (e *event) status() health.Status {
	if e.limit.Critical > 0 {
		return health.Critical
	}
	return health.Warning
}

// classifyFinding tells the diagnosis what kind of problem it is, and what it breaks.
func (t *tracker) classifyFinding(finding *check.Finding, p *problem) {
	finding.Of(p.fault)
	broken := p.victim.breaks(p.subject)
	switch {
	case p.volume != nil:
		finding.Of(fault.VolumeKind).Breaks(fault.Kernel).Fills(fault.VolumeBlank, p.volume.Name)
		if pod, found := t.env.Pods.Lookup(p.volume.PodUID); found {
			finding.Fills(fault.NamespaceBlank, pod.Namespace).Fills(fault.NameBlank, pod.Name)
		}
	case p.kind == conntrackFull:
		finding.Is(fault.TableFull)
	case p.kind == neighboursFull:
		finding.Is(fault.NeighboursFull).ExhaustedFrom(0) // the kernel reports it only when it is full
	case p.damage == brokenGPU, p.damage == brokenMemory:
		finding.Is(fault.Fatal)
	case p.kind == gpuError:
		finding.Is(fault.Contained).Breaks(fault.Pods)
	case p.isOver:
		finding.Breaks()
	case p.event == nodeOutOfMemory && slices.Contains(broken, fault.Nothing): // others may be next
	case p.fault == fault.OutOfMemoryKind:
		finding.Breaks(broken...)
	case p.fault == fault.KernelKind:
		finding.Breaks(fault.StoppedBy(p.subject)...)
	}
}
