package podstart

import (
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/kubestatus"
)

// pullErrorOf is empty if the status has no error. Before Kubernetes 1.32 it has none during the backoff.
func pullErrorOf(pod *corev1.Pod) string {
	container := findFailedPull(pod)
	if container == nil {
		return ""
	}
	waiting := container.State.Waiting
	if waiting.Reason != kubestatus.PullBackOff {
		return waiting.Message
	}
	_, message, _ := strings.Cut(waiting.Message, `": `)
	return strings.TrimPrefix(message, "ErrImagePull: ")
}

// role is what a server does in a pull.
type role string

const (
	registryRole role = "registry"
	mirrorRole   role = "mirror"
	proxyRole    role = "proxy"
)

// symptom is how a server fails. From unknownName on, it does not depend on the tag or the credentials.
type symptom int

const (
	ownMistake  symptom = iota // nothing points to the server
	notFound                   // the image does not exist there
	loginDenied                // many registries also say that if a repository does not exist
	unknownName                // its name does not resolve
	unanswered                 // the connection times out, or its TLS fails
	refusing                   // the host refuses the connection
	failedCall                 // it has answered, but has failed to deliver this image
	unavailable                // it says that it serves no image now
)

// symptoms has the pattern of each symptom. The first that matches counts.
var symptoms = []struct {
	pattern *lazy.Regexp
	symptom symptom
}{
	// Without a number, such a status is the answer of a proxy, which may be to a wrong name.
	{lazy.MustCompile(`(?i)too ?many ?requests|\b50[234] \(?(bad gateway|service unavailable|gateway time-?out)|certificate has expired`), unavailable},
	{lazy.MustCompile(`(?i)\b500 \(?internal server error|failed to copy.*(connection (re|timed)|timeout|unexpected EOF|no route)`), failedCall},
	{lazy.MustCompile(`dial tcp: lookup `), unknownName},
	{lazy.MustCompile(`dial tcp \S+ connect: connection refused`), refusing},
	{connectionError, unanswered},
	{lazy.MustCompile(`(?i)unauthorized|403 forbidden|no basic auth credentials`), loginDenied},
	{lazy.MustCompile(`: not found$`), notFound},
}

func symptomOf(message string) symptom {
	for _, s := range symptoms {
		if s.pattern.MatchString(message) {
			return s.symptom
		}
	}
	return ownMistake
}

var (
	// CRI-O lists the error of each mirror, and then that of the registry.
	listedMirrors = lazy.MustCompile(`(?s)\(Mirrors also failed: \[(.*?)\]\): (.*)`)
	// containerd reports one error of all its attempts. Requests to a mirror have the parameter ns.
	failedRequest = lazy.MustCompile(`https?://([^/\s]+)/\S*?(\?ns=|"|\s)|pulling from host (\S+) failed`)
	failedProxy   = lazy.MustCompile(`proxyconnect tcp: (?:dial tcp: lookup ([^\s:]+)|dial tcp (\S+): )?|Proxy Authentication Required`)
)

// pullFailure is what the error of a pull says about a server.
type pullFailure struct {
	host    string // empty for a proxy that the error does not name
	role    role
	symptom symptom
	message string
	// hasMirror means that several servers were asked. A wrong tag then ends in the error of any that fails.
	hasMirror bool
}

// parsePullError finds the server that has failed. mirrors are those that containerd has for the registry.
func parsePullError(message, registry string, mirrors []string) pullFailure {
	f := pullFailure{host: registry, role: registryRole, message: message, hasMirror: len(mirrors) > 0}
	if listed := listedMirrors.FindStringSubmatch(message); listed != nil {
		f.hasMirror = true
		f.message = listed[2]
		attempts := strings.Split(listed[1], "]\n[")
		failed := slices.IndexFunc(attempts, func(attempt string) bool { return symptomOf(attempt) > notFound })
		if failed >= 0 && !strings.Contains(f.message, "manifest unknown") {
			host, _, _ := strings.Cut(attempts[failed], "/")
			f = pullFailure{host: host, role: mirrorRole, message: attempts[failed], hasMirror: true}
		}
	} else if request := failedRequest.FindStringSubmatch(message); request != nil {
		// Another host may also be one to which the registry redirects.
		if host := request[1] + request[3]; request[2] == "?ns=" || slices.Contains(mirrors, host) {
			f = pullFailure{host: host, role: mirrorRole, message: message, hasMirror: true}
		}
	}
	f.symptom = symptomOf(f.message)
	if proxy := failedProxy.FindStringSubmatch(f.message); proxy != nil {
		f.host = proxy[1] + proxy[2]
		f.role = proxyRole
		f.symptom = unavailable
	}
	return f
}

// isName is false for an address and for localhost, which exist however they are mistyped.
func isName(host string) bool {
	name, _, _ := strings.Cut(host, ":")
	_, err := netip.ParseAddr(name)
	return err != nil && name != "localhost" && !strings.HasPrefix(host, "[")
}
