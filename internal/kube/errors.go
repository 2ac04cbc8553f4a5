package kube

import (
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// Error is why a request to a component of Kubernetes failed. apierrors.IsNotFound and similar functions understand it.
type Error struct {
	Method        string // of a request that was sent; otherwise empty
	Code          int    // HTTP status; 0 without a response
	IsCredentials bool   // the credentials are missing or rejected, which says nothing about the component
	Summary       string // continues a sentence that begins with the name of the component
	Details       string
	Form          fault.Form

	cause error // see Cause; nil if no request was sent
}

// Error begins with "the API server", to which most requests go.
func (e *Error) Error() string { return "the API server " + e.Summary + ": " + e.Details }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.cause }

// Cause is for messages that name the API server themselves. It returns the refusal in the words of the server, as an
// *apierrors.StatusError, or the error of the network. If there is neither, it returns err.
func Cause(err error) error {
	if e, ok := errors.AsType[*Error](err); ok && e.cause != nil {
		return e.cause
	}
	return err
}

// Status returns what the error says about the component.
func (e *Error) Status() health.Status {
	switch {
	case e.IsCredentials:
		return health.Unknown
	case e.Code == http.StatusTooManyRequests:
		return health.Warning
	}
	return health.Critical
}

// CheckResponse returns an *Error unless the response to a GET request has the status 200. path is that of the request.
func CheckResponse(a *probe.Answer, path string) error {
	if a.Code == http.StatusOK {
		return nil
	}
	return newError(a, http.MethodGet, path)
}

// newError explains an answer that is no success.
func newError(a *probe.Answer, method, path string) *Error {
	if credentialsErr, ok := errors.AsType[*Error](a.Err); ok {
		return credentialsErr // no request was sent
	}
	var e *Error
	if a.Err != nil {
		e = explainNoResponse(a)
		e.cause = a.Err
	} else {
		e = explainRefusal(a, path)
		e.cause = parseStatusError(a, method)
	}
	e.Method = method
	return e
}

// parseStatusError returns the error in the body of a response, or one that quotes the body.
func parseStatusError(a *probe.Answer, method string) error {
	status := metav1.Status{Code: int32(a.Code)}
	if json.Unmarshal(a.Body, &status) != nil || status.Status != metav1.StatusFailure {
		return apierrors.NewGenericServerResponse(a.Code, method, schema.GroupResource{}, "", text.Clip(string(a.Body), 80), 0, true)
	}
	return &apierrors.StatusError{ErrStatus: status}
}

func explainRefusal(a *probe.Answer, path string) *Error {
	switch a.Code {
	case http.StatusUnauthorized:
		return &Error{Code: a.Code, IsCredentials: true, Summary: "rejected the credentials", Details: "401 for " + path}
	case http.StatusForbidden:
		var status struct{ Message string }
		_ = json.Unmarshal(a.Body, &status) // only API servers send one
		return &Error{Code: a.Code, IsCredentials: true, Summary: "denied access", Details: "403 for " + path + ", " + text.Clip(status.Message, 200)}
	case http.StatusTooManyRequests:
		return &Error{Code: a.Code, Summary: "is overloaded", Details: "429 for " + path}
	}
	return &Error{Code: a.Code, Form: fault.ReturnsErrors, Summary: "returned an error", Details: path + ", " + a.String()}
}

func explainNoResponse(a *probe.Answer) *Error {
	if probe.RefusesCertificate(a.Err) {
		return &Error{IsCredentials: true, Summary: "rejected the client certificate", Details: a.Why()}
	}
	if a.IsUnresolved() {
		return &Error{Summary: "has a name that does not resolve", Details: probe.Cause(a.Err, a.Took), Form: fault.Unresolved}
	}
	return &Error{Summary: "does not answer", Details: a.Why(), Form: probe.FormOf(a.Err)}
}

// maxFailedChecks is how many failed checks Health returns.
const maxFailedChecks = 8

// Health reads a response to /healthz?verbose, /livez?verbose or /readyz?verbose, which lists the
// checks that the component makes of itself. It returns the names of some that have failed. The
// error is an *Error, and means that the response is no such list.
func Health(a *probe.Answer, path string) (failed []string, err error) {
	isHealthReport := strings.TrimSpace(string(a.Body)) == "ok"
	for line := range strings.Lines(string(a.Body)) {
		if strings.HasPrefix(line, "[+]") {
			isHealthReport = true
		}
		rest, isFailure := strings.CutPrefix(line, "[-]")
		if isFailure && len(failed) < maxFailedChecks {
			name, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
			failed = append(failed, text.Clip(name, 100))
		}
	}
	if a.Err == nil && len(failed) > 0 {
		return failed, nil
	}
	if err := CheckResponse(a, path); err != nil {
		return nil, err
	}
	if !isHealthReport {
		return nil, &Error{Code: a.Code, Summary: "did not return a health report", Details: path + ", " + a.String()}
	}
	return nil, nil
}
