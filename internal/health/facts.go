package health

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Fact is something that is true of a node, is neither good nor bad, and rarely changes. Name and Subject
// identify it, on other nodes and at other times, too. A fact that is missing is not known.
type Fact struct {
	Name    FactName
	Subject string // empty if a node has only one fact of this name
	Value   string // equal values have equal texts
}

// LeftOut returns the fact that a node has more things, such as "network devices", than it reports.
func LeftOut(things string, limit int) Fact {
	return Fact{Name: Untested, Subject: "further " + things, Value: "the limit is " + strconv.Itoa(limit)}
}

// TimeValue returns a time as the value of a fact.
func TimeValue(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }

// Time returns the value as a time, and the zero time if it is none.
func (f Fact) Time() time.Time {
	t, _ := time.Parse(time.RFC3339Nano, f.Value)
	return t.UTC()
}

// Int returns the value as a number, and 0 if it is none.
func (f Fact) Int() int {
	number, _ := strconv.Atoi(f.Value)
	return number
}

// Bool reports whether the value is "true".
func (f Fact) Bool() bool { return f.Value == "true" }

// Facts are facts of one node.
type Facts []Fact

// Sorted returns a copy that is sorted by name and subject, and has each pair of them once.
func (facts Facts) Sorted() Facts {
	sorted := slices.SortedFunc(slices.Values(facts), func(a, b Fact) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Value, b.Value))
	})
	return slices.CompactFunc(sorted, func(a, b Fact) bool { return a.Name == b.Name && a.Subject == b.Subject })
}

// About returns the first fact with the given subject, or the zero Fact.
func (facts Facts) About(subject string) Fact {
	for _, f := range facts {
		if f.Subject == subject {
			return f
		}
	}
	return Fact{}
}

// FactsOf returns the facts with the given name. s may be nil.
func (s *Snapshot) FactsOf(name FactName) Facts {
	if s == nil {
		return nil
	}
	if s.Facts == nil {
		return s.factsFromMetrics(name)
	}
	start, _ := slices.BinarySearchFunc(s.Facts, name, func(f Fact, name FactName) int { return cmp.Compare(f.Name, name) })
	end := start
	for end < len(s.Facts) && s.Facts[end].Name == name {
		end++
	}
	return s.Facts[start:end:end]
}

// StatusOf returns the status of the result that NodeResult or PodsResult names. It is OK if there is no such
// result, because nodes do not send those that are OK.
func (s *Snapshot) StatusOf(name FactName) Status {
	named := legacyResultFacts[name]
	if facts := s.FactsOf(name); len(facts) > 0 {
		named = facts[0]
	}
	for i := range s.Results {
		if r := &s.Results[i]; r.Check == named.Subject && r.Subject == named.Value {
			return r.Status
		}
	}
	return OK
}

// maxListBytes is less than frames allow for a value.
const maxListBytes = 1000

// ListFacts returns a set of words as facts that ListsOf reads. A long one is divided: further facts have a tab and
// a number after their subject. An empty one is a fact, too.
func ListFacts(name FactName, subject string, words []string) Facts {
	facts := Facts{{Name: name, Subject: subject}}
	for _, word := range slices.Compact(slices.Sorted(slices.Values(words))) {
		if len(facts[len(facts)-1].Value)+len(word) >= maxListBytes {
			facts = append(facts, Fact{Name: name, Subject: subject + "\t" + strconv.Itoa(len(facts))})
		}
		last := &facts[len(facts)-1]
		last.Value = strings.TrimPrefix(last.Value+" "+word, " ")
	}
	return facts
}

// ListsOf returns the words of ListFacts by subject, and nil if there are no such facts. s may be nil.
func (s *Snapshot) ListsOf(name FactName) (lists map[string][]string) {
	for _, f := range s.FactsOf(name) {
		if lists == nil {
			lists = map[string][]string{}
		}
		subject, _, _ := strings.Cut(f.Subject, "\t")
		lists[subject] = append(lists[subject], strings.Fields(f.Value)...)
	}
	return lists
}
