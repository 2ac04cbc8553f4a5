package history

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

const (
	// rolloutPause is how long a rollout may take from one node to the next.
	rolloutPause = 15 * time.Minute
	// upgradePause is how long an upgrade may take from one program of a node to the next.
	upgradePause = 5 * time.Minute
	// filesPause is the same for a command that writes many files.
	filesPause = 30 * time.Second
	// maxListed is how many files a row names.
	maxListed = 6
)

// Changes returns the changes among events as rows for people, the oldest first. One action on a node is one row, and
// so is the same one on one node after the other.
func Changes(events []Event) (rows []Event) {
	latest := map[string]int{} // by text
	for _, action := range actions(distinctChanges(events)) {
		e := action.row()
		i, isKnown := latest[e.Text]
		if isKnown && e.From.Sub(rows[i].To) <= rolloutPause && !slices.Contains(rows[i].Nodes, e.Nodes[0]) {
			rows[i].Nodes = append(rows[i].Nodes, e.Nodes[0])
			rows[i].To = e.To
			continue
		}
		latest[e.Text] = len(rows)
		e.Nodes = slices.Clone(e.Nodes)
		rows = append(rows, e)
	}
	return rows
}

// distinctChanges returns each change once, and repeats at the time of the last. The changes of a node with a wrong
// clock may be stored twice.
func distinctChanges(events []Event) (changes []Event) {
	index := map[string]int{} // by ID
	for _, e := range events {
		if e.Kind != Change || len(e.Nodes) != 1 {
			continue
		}
		if e.Repeats > 1 {
			e.From = e.To
		}
		if i, isSeen := index[e.ID]; !isSeen {
			index[e.ID] = len(changes)
			changes = append(changes, e)
		} else if e.Repeats > changes[i].Repeats {
			changes[i] = e
		}
	}
	slices.SortStableFunc(changes, func(a, b Event) int { return a.From.Compare(b.From) })
	return changes
}

// action is the changes that were made together on one node: an upgrade, or the same change of several files of one kind.
type action []*Event

func actions(changes []Event) (all []action) {
	type likeness struct {
		node  string
		thing change.Kind // empty for an upgrade
		what  string
	}
	latest := map[likeness]int{}
	lastOfSubject := map[[2]string]int{} // by node and subject
	for i := range changes {
		e := &changes[i]
		like := likeness{e.Nodes[0], e.Thing, e.What}
		pause := filesPause
		if e.Upgrade != "" {
			like = likeness{node: e.Nodes[0]}
			pause = upgradePause
		}
		isOfFile := e.What != "" && path.IsAbs(e.Subject)
		isPartOfAction := e.Upgrade != "" || isOfFile
		mayJoin := e.Repeats == 0 && isPartOfAction
		at, isKnown := latest[like]
		subject := [2]string{e.Nodes[0], e.Subject}
		earlier, hasChanged := lastOfSubject[subject]
		staysInOrder := !hasChanged || earlier < at // the last row about a thing tells its state
		if !mayJoin || !isKnown || !staysInOrder || e.From.Sub(all[at][len(all[at])-1].To) > pause {
			at = len(all)
			all = append(all, nil)
		}
		all[at] = append(all[at], e)
		lastOfSubject[subject] = at
		if mayJoin {
			latest[like] = at
		}
	}
	return all
}

func (a action) row() Event {
	row := *a[0]
	if len(a) == 1 {
		return row
	}
	row.To = a[len(a)-1].To
	row.Subject = ""
	slices.SortFunc(a, func(x, y *Event) int { return cmp.Compare(x.Subject, y.Subject) }) // as on other nodes
	if row.Upgrade != "" {
		row.Text = a.describeUpgrade()
	} else {
		row.Text = a.describeFiles()
	}
	return row
}

// describeUpgrade is "versions of etcd.yaml (3.5.21 to 3.6.4); kube-proxy and kubelet (v1.34.2 to v1.35.0)".
func (a action) describeUpgrade() string {
	var steps []string
	names := map[string][]string{} // by step
	for _, e := range a {
		name := e.Subject
		if e.Thing == change.Manifest {
			name = path.Base(name)
		}
		if names[e.Upgrade] == nil {
			steps = append(steps, e.Upgrade)
		}
		names[e.Upgrade] = append(names[e.Upgrade], name)
	}
	for i, step := range steps {
		steps[i] = text.List(names[step], len(a)) + " (" + step + ")"
	}
	return "versions of " + strings.Join(steps, "; ")
}

// describeFiles is "2 files in /etc/kubernetes (renewed): pki/apiserver.crt and scheduler.conf".
func (a action) describeFiles() string {
	directory := path.Dir(a[0].Subject)
	for directory != "/" && !strings.HasPrefix(a[len(a)-1].Subject, directory+"/") { // they are sorted
		directory = path.Dir(directory)
	}
	var names []string
	for _, e := range a {
		names = append(names, strings.TrimPrefix(e.Subject[len(directory):], "/"))
	}
	return fmt.Sprintf("%d files in %s (%s): %s", len(a), directory, a[0].What, text.List(names, maxListed))
}
