package health

import (
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/fault"
)

// This is the only file that reads the sentences of results. They are those of versions 0.1.0 and 0.2.0,
// so nothing here changes when a check is reworded.

// CompleteLegacy adds the fields that a problem from an earlier version lacks. node has reported it.
func (r *Result) CompleteLegacy(node string, now time.Time) {
	if r.Status == OK {
		return
	}
	if r.Summary == "" {
		r.readSentence(node, now)
	}
	if len(r.SameAs) == 0 {
		r.SameAs = r.legacySameAs()
	}
	if r.Check == string(fault.Certificates) && r.Status == Critical && len(r.Breaks) == 0 { // up to version 0.3.0
		r.Breaks = fault.BrokenByCertificate(r.Subject)
	}
}

var staticPod = lazy.MustCompile(`/(?:kube-)?(etcd|apiserver|scheduler|controller-manager)\b`)

// legacySameAs infers what versions up to 0.3.0 do not say.
func (r *Result) legacySameAs() (same []fault.Suspect) {
	switch {
	case r.Form == fault.Webhook:
		return []fault.Suspect{{Fault: fault.Admission, Where: r.Names[fault.WebhookBlank]}}
	case r.Form == fault.FailedService:
		for _, component := range fault.ComponentsOfUnits(r.Names.Units()) {
			same = append(same, fault.Suspect{Fault: component})
		}
	case r.Check == string(fault.Pods) && r.Form != fault.NeverRan:
		if match := staticPod.FindStringSubmatch(r.Subject); match != nil && slices.Contains(r.Breaks, fault.Name(match[1])) {
			return []fault.Suspect{{Fault: fault.Name(match[1])}}
		}
	}
	return same
}

// readSentence adds the fields that a problem from version 0.1.0 or 0.2.0 has only in its Reason.
func (r *Result) readSentence(node string, now time.Time) {
	r.SetReason(r.Reason, legacyDetailsAt(r.Reason))
	r.Exhausted = r.legacyExhausted()
	if r.Form == "" {
		r.Form = r.legacyForm()
	}
	if len(r.Breaks) == 0 {
		r.Breaks = r.legacyBreaks(node)
	}
	if expired, ok := r.legacyExpiry(); ok && expired.Before(now) { // otherwise the clock of its node is wrong
		r.Harm = expired
	}
	if r.Check == "etcd" && len(r.Blames) == 0 && r.says("does not respond: its certificate ") {
		r.Blames = []fault.Suspect{{Fault: fault.Certificates}}
	}
	if match := hasAddressToo.FindStringSubmatch(r.Reason); match != nil {
		r.Blames = append(slices.Clip(r.Blames), fault.Suspect{Fault: fault.Any, Where: match[1]})
		r.RulesOut = []fault.Name{fault.Silent}
	}
	if r.Check == "etcd" && r.says(" has the alarm ") {
		r.RulesOut = []fault.Name{fault.HostNetwork}
	}
}

var hasAddressToo = lazy.MustCompile(`leads to another node: (\S+) has the address`)

func (r *Result) says(words string) bool { return strings.Contains(r.Reason, words) }

var summaryEnd = lazy.MustCompile(`[:;] `)

// legacyDetailsAt returns where the summary ends. One word alone, such as the name of a script, is no summary.
func legacyDetailsAt(reason string) int {
	for _, at := range summaryEnd.FindAllStringIndex(reason, 2) {
		if strings.Contains(reason[:at[0]], " ") {
			return at[0]
		}
	}
	return len(reason)
}

var nothingLeft = []string{" 100 % full", " 100 % of its database", " 100 % of its process", " 100 % of fs.file-max", " 100 % of the last minute"}

func (r *Result) legacyExhausted() bool {
	isDiskFull := r.Fault == fault.FullDisk && r.Evidence.Value >= 0.9
	return isDiskFull || slices.ContainsFunc(nothingLeft, r.says)
}

const components = "apiserver etcd scheduler controller-manager kubelet"

// legacyForms has the words by which a form is recognized. The first match counts.
var legacyForms = []struct {
	checks string // separated by spaces
	words  *lazy.Regexp
	form   fault.Form
}{
	{"apiserver", inWorstFinding(`^the proxy [^;]* does not answer: connection refused`), fault.Proxy},
	{components, inWorstFinding(`does not (answer|respond)\b[^;]*: connection refused`), fault.NotRunning},
	{components, inWorstFinding(`does not (answer|respond)\b[^;]*: no answer within| hangs or `), fault.Hangs},
	{components, inWorstFinding(`does not (answer|respond): [^;]*(its certificate |x509: )|certificate that expired`), fault.Untrusted},
	{components, inWorstFinding(`fails its own checks`), fault.FailsChecks},
	{components, inWorstFinding(`returned an error`), fault.ReturnsErrors},
	{"apiserver", inWorstFinding(`cannot reach etcd`), fault.LostEtcd},
	{"apiserver", inWorstFinding(`does not answer: resolving `), fault.Unresolved},
	{"apiserver", inWorstFinding(`is shutting down`), fault.ShutsDown},
	{"etcd", inWorstFinding(`of its database quota|alarm NOSPACE`), fault.QuotaUsed},
	{"etcd", inWorstFinding(`alarm CORRUPT`), fault.Corrupt},
	{"etcd", inWorstFinding(`is being defragmented`), fault.Defragments},
	{"kubelet", inWorstFinding(`and evicts pods`), fault.Evicts},
	{"kubelet", inWorstFinding(`has not been ready`), fault.NotReady},
	{"kubelet", inWorstFinding(`it was deleted`), fault.Deleted},
	{"cri docker", inWorstFinding(`has no network for pods`), fault.NoPlugin},
	{"cri docker", inWorstFinding(`is down: `), fault.NotRunning},
	{"cri docker", inWorstFinding(`(does not respond|hangs): `), fault.Hangs},
	{"cri docker", inWorstFinding(`returns an error`), fault.ReturnsErrors},
	{"cri docker", inWorstFinding(`is not ready to run`), fault.FailsChecks},
	{"cri docker", inWorstFinding(`cannot run a container: [^;]*no space left`), fault.NoSpace},
	{"cri docker", inWorstFinding(`cannot run a container: [^;]*sandbox image`), fault.NoPodImage},
	{"cri docker", inWorstFinding(`cannot run a container: [^;]*(timeout|deadline exceeded)`), ""},
	{"cri docker", inWorstFinding(`cannot run a container`), fault.NoContainers},
	{"dns", inWorstFinding(`; the API server lists no ready endpoint`), fault.NoEndpoints},
	{"dns", inWorstFinding(`; it is the DNS cache`), fault.LocalCache},
	{"dns", inWorstFinding(`not (over|use) TCP`), fault.NoTCP},
	{"dns", inWorstFinding(`returns a wrong address|does not resolve names of the cluster`), fault.NoClusterNames},
	{"dns", inWorstFinding(`does not resolve (the )?outside name`), fault.NoOutsideNames},
	{"dns", inWorstFinding(`does not exist: |ignore some of its lines|has (no|a) name server: `), fault.InvalidFile},
	{"dns", inWorstFinding(`makes CoreDNS query itself`), fault.Loop},
	{"host-network overlay", inWorstFinding(`leads to another node`), fault.SameAddress},
	{"pods", inWorstFinding(`^pod \S+ (crashes|restarts)`), fault.Crashes},
	{"pods", inWorstFinding(`^pod \S+ cannot (pull|start) `), fault.NeverRan},
	{"disk", inWorstFinding(`of its inodes`), fault.NoInodes},
	{"disk", inWorstFinding(`holds etcd's data\) (is \d+ % full|has no space)`), fault.EtcdData},
	{"link kernel", inWorstFinding(`table is (\d+ % )?full[:,] [^;]*connections`), fault.TableFull},
	{"system", inWorstFinding(`does not forward`), fault.Forwarding},
	{"system", inWorstFinding(`has failed services|has services that end`), fault.FailedService},
	{"mesh", inWorstFinding(`agents are called`), fault.SameName},
	{"smoke", inWorstFinding(`failed calling webhook`), fault.Webhook},
}

// inWorstFinding matches words that begin before the first semicolon.
func inWorstFinding(words string) *lazy.Regexp {
	return lazy.MustCompile(`^[^;]*(?:` + words + `)`)
}

func (r *Result) legacyForm() fault.Form {
	if r.Status == Unknown {
		return ""
	}
	for _, known := range legacyForms {
		for check := range strings.FieldsSeq(known.checks) {
			if check == r.Check && known.words.MatchString(r.Reason) {
				return known.form
			}
		}
	}
	return ""
}

var noHarmYet = lazy.MustCompile(`^\S+ expires in |has lost its carrier|lost redundancy|of its database quota: [^;]*$`)

func (r *Result) legacyBreaks(node string) []fault.Name {
	switch {
	case slices.Contains([]string{"link", "certificates", "etcd"}, r.Check) && noHarmYet.MatchString(r.Reason):
		return []fault.Name{fault.Nothing}
	case r.Fault == fault.OutOfMemory:
		broken := fault.BrokenBy(addon.OfProcess(r.Subject))
		if broken == fault.Nothing && r.says("the node had no memory left") {
			return nil // any program may be next
		}
		return []fault.Name{broken}
	case r.Fault == fault.Kernel:
		return fault.StoppedBy(r.Subject)
	case r.Form == fault.SameAddress:
		return []fault.Name{fault.Silent, fault.HostNetwork, fault.Split}
	case r.Check == "pods":
		_, name, _ := strings.Cut(r.Subject, "/")
		return []fault.Name{fault.BrokenBy(addon.OfPod(addon.Pod{Name: name, Node: node}))}
	case r.Subject == "failed units":
		return fault.BrokenByUnits(strings.Split(r.Details, ", "))
	case r.Subject == "forwarding":
		return []fault.Name{fault.Overlay}
	case r.Check == "disk":
		return r.legacyDiskBreaks()
	}
	return nil
}

var diskContents = []struct {
	words  string
	breaks fault.Name
}{
	{"etcd's data", fault.Etcd},
	{"SQLite database", fault.APIServer},
	{"containers and images", fault.CRI},
	{"kubelet's data", fault.Kubelet},
}

func (r *Result) legacyDiskBreaks() (broken []fault.Name) {
	for _, content := range diskContents {
		if r.says(content.words) {
			broken = append(broken, content.breaks)
		}
	}
	if len(broken) == 0 && r.Fault == fault.FullDisk {
		return []fault.Name{fault.Nothing}
	}
	return broken
}

var expiredOn = lazy.MustCompile(`expired (?:.{1,12} ago: )?on (\d{4}-\d\d-\d\d \d\d:\d\d) UTC`)

// legacyExpiry returns when a certificate has expired that the cluster needs.
func (r *Result) legacyExpiry() (time.Time, bool) {
	if r.Check != "certificates" || len(r.Breaks) > 0 {
		return time.Time{}, false
	}
	match := expiredOn.FindStringSubmatch(r.Reason)
	if match == nil {
		return time.Time{}, false
	}
	expired, err := time.Parse("2006-01-02 15:04", match[1])
	return expired, err == nil
}
