package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/grapevine-mesh/grapevine/agent/canstop"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

const (
	// CanStopPath answers with JSON, and canStopTextPath with text.
	CanStopPath     = "/api/v1/can-stop"
	canStopTextPath = "/can-stop"
	// stateRoute is where other nodes ask for the present state of this one.
	stateRoute = "/can-stop/state"
	// maxStopQuestions is how many questions are answered at the same time. Each holds a list of all nodes.
	maxStopQuestions = 32
)

// Gate says whether nodes may go down.
type Gate interface {
	Ask(context.Context, canstop.Question) canstop.Answer
	Estimate(node string) canstop.Answer
	OwnState(context.Context) (canstop.State, error)
}

// canStop answers with 200 for yes and 503 for no.
func (s *server) canStop(w http.ResponseWriter, r *http.Request) {
	question, err := s.readQuestion(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	answer := s.Gate.Ask(r.Context(), question)
	code := http.StatusServiceUnavailable
	if answer.CanStop {
		code = http.StatusOK
	}
	if r.URL.Path == CanStopPath {
		body, _ := json.Marshal(answer) // cannot fail for these types
		writeBody(w, code, "application/json", append(body, '\n'))
		return
	}
	lines := append([]string{answer.Headline()}, answer.Details("the parameter accept")...)
	writeText(w, code, []byte(strings.Join(lines, "\n- ")+"\n"))
}

// readQuestion is strict: if a mistyped parameter were ignored, the answer would be about another node.
func (s *server) readQuestion(r *http.Request) (canstop.Question, error) {
	parameters, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return canstop.Question{}, fmt.Errorf("reading the parameters: %w", err)
	}
	for name := range parameters {
		if name != "node" && name != "accept" {
			return canstop.Question{}, fmt.Errorf("unknown parameter %q: use node and accept", text.Clip(name, 40))
		}
	}
	if !parameters.Has("node") {
		parameters.Set("node", s.Node)
	}
	return canstop.ParseQuestion(parameters["node"], parameters["accept"])
}

// stateResponse is the JSON at stateRoute.
type stateResponse struct {
	State canstop.State `json:"state"`
	Error string        `json:"error,omitempty"`
}

func (s *server) ownState(w http.ResponseWriter, r *http.Request) {
	state, err := s.Gate.OwnState(r.Context())
	response := stateResponse{State: state}
	if err != nil {
		response.Error = err.Error()
	}
	writeJSON(w, response)
}

// AskForState has another node check its components now.
func AskForState(ctx context.Context, dialNode func(context.Context, string) (net.Conn, error), node string) (canstop.State, error) {
	var response stateResponse
	dial := func(ctx context.Context) (net.Conn, error) { return dialNode(ctx, node) }
	err := getFromNode(ctx, dial, stateRoute, &response)
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err // without the internal URL
	}
	if response.Error != "" {
		err = errors.New(response.Error)
	}
	return response.State, err
}
