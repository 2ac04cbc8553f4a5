package web

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/silence"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// SilencePath adds a silence with POST, and ends one with DELETE.
const SilencePath = "/-/silence"

// Silences changes the silences of the cluster. Its methods return lines for the operator.
type Silences interface {
	Add(r silence.Request, s *diagnosis.Status) ([]string, error)
	End(what, node string, s *diagnosis.Status) ([]string, error)
}

// addSilence reads what=, for=, reason= and node=.
func (s *server) addSilence(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	duration, err := text.ParseDuration(query.Get("for"))
	if err != nil {
		http.Error(w, fmt.Sprintf("for=%.20q is not a duration such as 2h", query.Get("for")), http.StatusBadRequest)
		return
	}
	status := s.Diagnosis.Status()
	lines, err := s.Silences.Add(silence.Request{What: query.Get("what"), Node: query.Get("node"), Reason: query.Get("reason"), For: duration}, &status)
	writeOutcome(w, lines, err)
}

// endSilence reads what= and node=.
func (s *server) endSilence(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	status := s.Diagnosis.Status()
	lines, err := s.Silences.End(query.Get("what"), query.Get("node"), &status)
	writeOutcome(w, lines, err)
}

func writeOutcome(w http.ResponseWriter, lines []string, refusal error) {
	if refusal != nil {
		http.Error(w, refusal.Error(), http.StatusConflict)
		return
	}
	writeBody(w, http.StatusOK, "text/plain; charset=utf-8", []byte(strings.Join(lines, "\n")+"\n"))
}
