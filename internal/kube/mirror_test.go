package kube

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// pagedServer has a Node for each letter, and one on each page.
type pagedServer struct {
	mu       sync.Mutex
	names    string
	failure  int    // the status of the next response; 0: none
	changes  string // the response to the next watch
	requests int
}

func (s *pagedServer) serve(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests++
	switch {
	case s.failure != 0:
		w.WriteHeader(s.failure)
		s.failure = 0
	case r.FormValue("watch") != "":
		fmt.Fprint(w, s.changes)
		s.changes = ""
	default:
		i, _ := strconv.Atoi(r.FormValue("continue"))
		next := ""
		if i+1 < len(s.names) {
			next = strconv.Itoa(i + 1)
		}
		fmt.Fprintf(w, `{"metadata": {"resourceVersion": "1", "continue": %q}, "items": [{"metadata": {"name": "%c"}}]}`, next, s.names[i])
	}
}

// set returns the number of requests since its last call.
func (s *pagedServer) set(names string, failure int) (requests int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.names = names
	s.failure = failure
	requests = s.requests
	s.requests = 0
	return requests
}

func nodeNames() List[corev1.Node, string] {
	return Nodes(func(node *corev1.Node) (string, bool) { return node.Name, true })
}

func TestListAfterAnError(t *testing.T) {
	for code, want := range map[int]string{
		http.StatusGone:               "xy",
		http.StatusBadRequest:         "xy",
		http.StatusServiceUnavailable: "ay",
	} {
		server := &pagedServer{names: "ab"}
		client := openServer(t, server.serve)
		list := nodeNames()
		if isLast, err := list.ReadPage(t.Context(), client); isLast || err != nil || list.Kept != nil {
			t.Fatalf("the first page: %v, %v, %v", isLast, err, list.Kept)
		}
		server.set("xy", code)
		for isLast := false; !isLast; {
			isLast, _ = list.ReadPage(t.Context(), client)
		}
		if got := strings.Join(list.All(), ""); got != want {
			t.Errorf("after %d: got %s, want %s", code, got, want)
		}
	}
}

func TestOneNamespaceHidesNoOther(t *testing.T) {
	var items []string
	for _, namespace := range []string{"a", "b", "c"} {
		for i := range 100 {
			items = append(items, fmt.Sprintf(`{"metadata": {"namespace": %q, "name": "%d"}}`, namespace, i))
		}
	}
	client := openServer(t, func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"items": [%s]}`, strings.Join(items, ","))
	})
	list := List[corev1.Pod, string]{Limit: 50, Spare: 30, Summarize: func(pod *corev1.Pod) (string, bool) { return pod.Namespace, true }}
	for range 2 {
		_, err := list.ReadPage(t.Context(), client)
		try.Must(t, err)
		want := strings.Repeat("a", 50) + strings.Repeat("b", fewInNamespace) + strings.Repeat("c", 10)
		if got := strings.Join(list.All(), ""); got != want || !list.IsFull() {
			t.Errorf("got %s; full: %v", got, list.IsFull())
		}
	}
}

func TestMirror(t *testing.T) {
	const alphabet = "abcdefghijklmnopqrstuvwxyz"
	server := &pagedServer{names: alphabet}
	client := openServer(t, server.serve)
	mirror := Mirror[corev1.Node, string]{List: nodeNames()}
	mirror.Limit = 3
	expect := func(when string, updates int, want string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		for range updates {
			try.Must(t, mirror.Update(ctx, client))
		}
		if got := strings.Join(mirror.All(), ""); got != want || mirror.IsFull() != (len(want) == 3) || mirror.IsCurrent() != (want != "") {
			t.Errorf("%s: got %q, want %q; full: %v, current: %v", when, got, want, mirror.IsFull(), mirror.IsCurrent())
		}
	}
	expect("in a long list", 1, "")
	expect("at its end", 1, "abc")

	server.set("x", 0) // as after a restore of etcd
	expect("while the watches miss a change", maxWatches, "abc")
	expect("after the next list", 1, "x")
	expect("after the next watch", 1, "x")

	if requests := server.set("y", http.StatusGone); requests != maxWatches+2 {
		t.Errorf("%d requests", requests)
	}
	expect("when the version is too old", 1, "y")

	server.mu.Lock()
	server.changes = `{"type": "ADDED", "object": {"metadata": {"name": "z", "resourceVersion": "2"}}}
{"type": "DELETED", "object": {"metadata": {"name": "y", "resourceVersion": "3"}}}
`
	server.mu.Unlock()
	expect("after changes", 1, "z")
}
