package lasterror

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

const (
	// detectionDelay is how long before a finding its program may have exited.
	detectionDelay = 15 * time.Second
	// maxBackoff is more than the kubelet waits before it starts a container again.
	maxBackoff = 6 * time.Minute
	// startupTime is how long a program has to run until its previous exit is considered repaired.
	startupTime = time.Minute
	// goodbyeTime is how long a program may still log after the error that ends it.
	goodbyeTime = time.Second
	// maxAge is how old the error of a running program may be.
	maxAge = 3 * time.Minute
	// flood is the number of repetitions that makes an error significant even if it is not known to be new.
	flood = 100
)

// state is what a check has found out about a program.
type state int

const (
	running  state = iota
	stalled        // it hangs or shuts down: only an exit explains anything
	stopped        // it does not run
	crashing       // it exits repeatedly, and may run at the moment
)

// question says what to search a log for.
type question struct {
	now          time.Time
	began        time.Time // when the check first found the fault
	onset        time.Time // errors that were logged before are habitual
	state        state
	topics       []string
	wantsLostAPI bool
}

// excerpt is the end of a log.
type excerpt struct {
	source      string
	records     records
	isTruncated bool              // the log has older lines
	endings     map[string]ending // by run; only systemd reports them
}

// ending is how a run of a program has ended.
type ending struct {
	time       time.Time
	wasStopped bool // somebody has told it to stop
}

var (
	// goodbye matches errors that follow from a shutdown.
	goodbye = regexp.MustCompile(`(?i)context cancell?ed|shutting down|closed network connection|server (?:closed|stopped|has been stopped)|` +
		`received signal|signal: terminated|finished without leader elect`)
	// signalled matches what a program logs when it is told to stop.
	signalled = regexp.MustCompile(`(?i)received signal|sigterm`)
	// vague matches errors that only say that something else has failed.
	vague = regexp.MustCompile(`(?i)(?:deadline exceeded|waiting for the condition|exit status \d+)$|leader ?election lost`)
	// lostAPI matches failed connections to the API server, which has a check of its own.
	lostAPI = regexp.MustCompile(`https://[^/\s]+/apis?/.*(?:connection re|[tT]imeout|deadline exceeded|no route to host|connection lost|EOF)`)
	// abandoned matches what the API server logs about a request that took too long, whatever has delayed it.
	abandoned = regexp.MustCompile(`(?i)post-timeout activity|http: handler timeout|timeout or abort while handling`)
	// variable matches what differs between repetitions of an error: words with digits, and names of pods.
	variable = regexp.MustCompile(`[\w.-]*[\d-][\w.-]*`)
)

// choose returns the record that explains the fault. Its level is fatal if the program has exited with it.
func (q *question) choose(log excerpt) (record, bool) {
	if i := q.findExit(log); i >= 0 {
		return explainExit(log.records[:i], log.records[i])
	}
	if q.state != running {
		return record{}, false
	}
	return q.findCurrent(log)
}

// findExit returns the index of the error with which the program has last exited, or -1 if that is not the fault.
func (q *question) findExit(all excerpt) int {
	log := all.records
	var end record // the last of the run
	endAt := 0
	for i, r := range slices.Backward(log) {
		if i == len(log)-1 || r.run != end.run {
			end = r
			endAt = i
		}
		isLastRun := endAt == len(log)-1
		isDown := q.state == stopped || q.state == crashing
		hasEnded := isDown || !isLastRun
		ended := all.endings[r.run]
		isLastError := i == endAt && hasEnded && r.level == failure
		isLastWord := isLastError && q.isJustBeforeEnd(r, ended) && isUnusual(log[:i], r)
		isExit := r.level == fatal || isLastWord
		if !isExit || ended.wasStopped || goodbye.MatchString(r.text) {
			continue
		}
		ranAfter := log[len(log)-1].time.Sub(r.time)
		staysDown := isDown && isLastRun && ranAfter < goodbyeTime
		if staysDown || q.isRecentExit(r, log[i+1:]) {
			return i
		}
		return -1
	}
	return -1
}

// isJustBeforeEnd reports whether a program has ended soon after its last line. A quiet one may have run for days since.
// If systemd has not reported the end, the time of the finding stands in for it.
func (q *question) isJustBeforeEnd(last record, ended ending) bool {
	if !ended.time.IsZero() {
		return ended.time.Sub(last.time) < detectionDelay
	}
	return last.isPlain || q.began.Sub(last.time) < detectionDelay
}

// isUnusual reports whether the last error of a run can have ended it. A program that is killed may also have an
// error as its last line, but has run for longer, or has survived the same error before.
func isUnusual(before records, last record) bool {
	justBefore := func(r record) bool { return r.run == last.run && last.time.Sub(r.time) < goodbyeTime }
	if slices.ContainsFunc(before, func(r record) bool { return justBefore(r) && r.endsProgram() }) {
		return false
	}
	if last.isPlain {
		return !slices.ContainsFunc(before, func(r record) bool { return r.run != "" && r.run == last.run && r.text == last.text })
	}
	if last.pod != "" || last.isFailedRequest() {
		return false
	}
	pattern := last.pattern()
	for _, r := range before {
		if r.run != last.run {
			continue
		}
		if last.time.Sub(r.time) > startupTime || r.pattern() == pattern { // a start includes the wait for a lease
			return false
		}
	}
	return true
}

// isRecentExit reports whether an exit belongs to the fault, although the program may have started again.
func (q *question) isRecentExit(exit record, after records) bool {
	if q.now.Sub(exit.time) > maxBackoff {
		return false
	}
	if q.state == crashing {
		return true
	}
	hasRecovered := len(after) > 0 && q.now.Sub(after[0].time) > startupTime
	return !hasRecovered && q.began.Sub(exit.time) < detectionDelay
}

// explainExit replaces an exit that names no reason, such as a timeout, by the complaint just before it.
func explainExit(before records, exit record) (record, bool) {
	for _, r := range slices.Backward(before) { // of several fatal lines, the later ones only sum up
		isSameExit := r.level == fatal && r.run != "" && r.run == exit.run && exit.time.Sub(r.time) < goodbyeTime
		if !isSameExit {
			break
		}
		exit = r
	}
	exit.level = fatal
	if !vague.MatchString(exit.text) {
		return exit, exit.text != ""
	}
	for _, r := range slices.Backward(before) {
		if r.run != exit.run || exit.time.Sub(r.time) > detectionDelay {
			break
		}
		if r.isError() && !vague.MatchString(r.text) {
			r.level = fatal
			return r, true
		}
	}
	return record{}, false
}

// endsProgram reports whether the errors that follow a record are those of a shutdown.
func (r *record) endsProgram() bool { return r.level == fatal || signalled.MatchString(r.text) }

func (r *record) pattern() string { return variable.ReplaceAllString(r.text, "") }

// isError reports whether a record complains of something that is more than an effect.
func (r *record) isError() bool {
	warnsOfError := r.level == warning && complaint.MatchString(r.text)
	complains := r.level == failure || warnsOfError
	return complains && !goodbye.MatchString(r.text) && !r.isFailedRequest()
}

// isFailedRequest reports whether a record only says that the API server has not answered.
func (r *record) isFailedRequest() bool {
	return lostAPI.MatchString(r.text) || abandoned.MatchString(r.text)
}

// repetition is an error, however often it was logged.
type repetition struct {
	last       record
	first      time.Time
	count      int
	isHabitual bool
}

// findCurrent returns the error of a running program: a new one before a habitual one, then the worst, then the latest.
func (q *question) findCurrent(log excerpt) (record, bool) {
	knowsHabits := !log.isTruncated || slices.ContainsFunc(log.records, func(r record) bool { return r.time.Before(q.onset) })
	var best *repetition
	for _, e := range q.repetitions(log.records) {
		isNew := knowsHabits && !e.isHabitual
		floods := e.count >= flood && !e.isHabitual
		persists := isNew && e.last.time.Sub(e.first) >= time.Second && q.began.Sub(e.last.time) < detectionDelay
		isSignificant := len(q.topics) > 0 || persists || floods
		isOfLastRun := e.last.run == log.records[len(log.records)-1].run
		beganFault := len(q.topics) > 0 && q.began.Sub(e.last.time).Abs() < detectionDelay // it may be logged only once
		isCurrent := beganFault || q.now.Sub(e.last.time) < maxAge
		if isSignificant && isOfLastRun && isCurrent && e.outranks(best) {
			best = e
		}
	}
	if best == nil {
		return record{}, false
	}
	return best.last, true
}

func (e *repetition) outranks(other *repetition) bool {
	switch {
	case other == nil:
		return true
	case e.isHabitual != other.isHabitual:
		return other.isHabitual
	case e.last.level != other.last.level:
		return e.last.level > other.last.level
	}
	return !e.last.time.Before(other.last.time)
}

func (q *question) repetitions(log records) (all []*repetition) {
	byPattern := map[string]*repetition{}
	for _, r := range log {
		if !q.concerns(r) {
			continue
		}
		isWanted := q.wantsLostAPI && lostAPI.MatchString(r.text)
		if !isWanted && !r.isError() {
			continue
		}
		pattern := r.pattern()
		e := byPattern[pattern]
		if e == nil {
			e = &repetition{first: r.time, isHabitual: r.time.Before(q.onset)}
			byPattern[pattern] = e
			all = append(all, e)
		}
		e.last = r
		e.count++
	}
	return all
}

// concerns reports whether a record is on the topic. Without one, the trouble of a single pod explains no component.
func (q *question) concerns(r record) bool {
	if len(q.topics) == 0 {
		return r.pod == ""
	}
	text := strings.ToLower(r.text)
	return slices.ContainsFunc(q.topics, func(topic string) bool { return strings.Contains(text, topic) })
}
