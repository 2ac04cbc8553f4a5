package inventory

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

func init() { settleTime = 0 }

func TestWhatCountsAsContent(t *testing.T) {
	for name, test := range map[string]struct{ subject, before, after, want string }{
		"comments in YAML":      {"kubelet-file /a.yaml", "a:\n  b: 1", "# why\na:   # so\n\n    b: 1\n", ""},
		"the level in YAML":     {"kubelet-file /a.yaml", "a:\n  b: 1", "a:\nb: 1", "new setting a, new setting b, setting a.b removed"},
		"the type in YAML":      {"kubelet-file /a.yaml", "a: 1", `a: "1"`, "edited"},
		"a tab in YAML":         {"kubelet-file /a.yaml", "a:\n b: 1", "a:\n\tb: 1", "edited, cannot be parsed"},
		"a second document":     {"manifest /a.yaml", "a: 1\n---\nb: 1", "a: 1\n---\nb: 2", "edited"},
		"formatted JSON":        {"network-file /a.conf", `{"mtu":1}`, "{\n\t\"mtu\": 1\n}\n", ""},
		"comments in TOML":      {"runtime-file /a.toml", "a=1", "# why\n\n  a = 1 # so\n", ""},
		"a text in TOML":        {"runtime-file /a.toml", `a = "\"# b"`, `a = "\"#  b"`, "setting a changed"},
		"a line is disabled":    {"runtime-file /a.toml", "a = 1", "#a = 1", "setting a removed"},
		"spaces in hosts":       {"resolver-file /hosts", "::1 a", "::1\t  a # b", ""},
		"two names in hosts":    {"resolver-file /hosts", "::1 ab", "::1 a b", "edited"},
		"no comment in a unit":  {"kubelet-file /a.conf", "Type=exec", "; why\nType=exec # so", "setting Type changed"},
		"the first flag":        {"kubelet-file /a.env", `KUBELET_KUBEADM_ARGS=""`, `KUBELET_KUBEADM_ARGS="--v=2"`, "new flag --v"},
		"the last flag":         {"kubelet-file /a.env", "ARGS=--v=2\nOTHER=1", "ARGS=\nOTHER=1", "flag --v removed"},
		"a plugin in Corefile":  {"configmap Corefile", ".:53 {\n forward . a\n}", ".:53 {\n forward . b\n}", "setting forward changed"},
		"YAML with another end": {"configmap config.conf", "apiVersion: v1\nmode: a", "apiVersion: v1\nmode: b", "setting mode changed"},
	} {
		key := change.ParseKey(test.subject)
		before, after := configItem(key, test.before), configItem(key, test.after)
		got := ""
		if before.Digest != after.Digest {
			got = describe(before, after)
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

// The file is repaired only once the scan has seen it.
func TestFileThatIsBeingWritten(t *testing.T) {
	for _, script := range []string{"cp $M saved; : >$M", "mv $M saved"} {
		tracker := newTracker(t)
		runScript(t, tracker, script)
		settleTime = time.Hour
		pause = func(time.Duration) { runScript(t, tracker, "cp saved $M") }
		got := edit(t, tracker, "true")
		settleTime, pause = 0, time.Sleep
		if got != nil {
			t.Errorf("after %q: %q", script, got)
		}
	}
}

func TestProgramsAndHostName(t *testing.T) {
	tracker := newTracker(t)
	edit(t, tracker, "mkdir -p usr/sbin usr/bin; echo 1 >usr/sbin/runc; ln -s ../sbin/runc usr/bin; chmod 755 usr/sbin/runc; echo a >proc/sys/kernel/hostname")
	var got []string
	for _, script := range []string{"touch usr/sbin/runc", "chmod a-x usr/sbin/runc", "echo 22 >usr/sbin/runc", "echo b >proc/sys/kernel/hostname"} {
		got = edit(t, tracker, script)
	}
	want := []string{"/usr/sbin/runc (new file)", "/usr/sbin/runc (mode from 0755 to 0644)", "/usr/sbin/runc (replaced)", "host name (a to b)"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	for _, f := range tracker.state.setup(nil) {
		if strings.Contains(f.Subject, "host name") || strings.Contains(f.Subject, "mode") {
			t.Errorf("nodes are compared by %v", f)
		}
	}
}

// mount POD UID KIND FILE=CONTENT... writes a volume as the kubelet does.
const volumeFunctions = `mount() {
	mkdir -p var/log/pods/$1_$2; V=var/lib/kubelet/pods/$2/volumes/kubernetes.io~$3/config; mkdir -p $V; D=$(mktemp -d $V/..XXXX); shift 3
	for file; do echo "${file#*=}" >$D/${file%%=*}; done; ln -sfn $(basename $D) $V/..data; }
leave() { rm -r var/lib/kubelet/pods/$1; }
OLD=kube-system_coredns-5d78c9869d-b2x4z NEW=kube-system_coredns-5d78c9869d-k7wq9 CILIUM=kube-system_cilium-b2x4z
`

func TestConfigMaps(t *testing.T) {
	const edited = "Corefile in a ConfigMap of kube-system/coredns (setting forward changed)"
	const many = "mount $CILIUM 3 configmap a=1 b=1 c=1 d=1 e=1 f=1 g=1 h=1 "
	for name, test := range map[string]struct {
		scripts []string
		want    string
	}{
		"updated":            {[]string{"mount $OLD 1 configmap 'Corefile=forward hunter2'"}, edited},
		"a new pod":          {[]string{"leave 1", "mount $NEW 2 configmap 'Corefile=forward b'"}, edited},
		"beside the old one": {[]string{"mount $NEW 2 configmap 'Corefile=forward b'", "true", "leave 1"}, edited},
		"the same content":   {[]string{"leave 1", "mount $NEW 2 configmap 'Corefile=forward a'"}, ""},
		"a new file": {
			[]string{"mount $OLD 1 configmap 'Corefile=forward a' own.server=a"},
			"the files in a ConfigMap of kube-system/coredns (new file own.server)",
		},
		"a file for each setting": {[]string{many + "mtu=1", many + "mtu=2"}, "the files in a ConfigMap of kube-system/cilium (file mtu changed)"},
		"no values": {
			[]string{"mount $CILIUM 3 configmap 'a.yaml=image: hunter:1'", "mount $CILIUM 3 configmap 'a.yaml=image: hunter:2'"},
			"a.yaml in a ConfigMap of kube-system/cilium (setting image changed)",
		},
		"a Secret":       {[]string{"mount $NEW 2 secret a=1", "mount $NEW 2 secret a=2"}, ""},
		"a token":        {[]string{"mount $NEW 2 projected a=1", "mount $NEW 2 projected a=2"}, ""},
		"an application": {[]string{"mount shop_coredns-0 2 configmap a=1", "mount shop_coredns-0 2 configmap a=2"}, ""},
	} {
		tracker := newTracker(t)
		got := edit(t, tracker, volumeFunctions+"mount $OLD 1 configmap 'Corefile=forward a'")
		for _, script := range test.scripts {
			got = edit(t, New(tracker.cfg), volumeFunctions+script)
		}
		if strings.Join(got, "; ") != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestConfigMapOfAPodThatMoves(t *testing.T) {
	const arrives = "mount $NEW 2 configmap 'Corefile=forward b'"
	sum := func(target string) string { return commonChecksum("Corefile", "forward "+target+"\n", nil) }
	for name, test := range map[string]struct {
		earlier   string // the target in the Corefile of a pod that has left this node
		elsewhere []string
		want      string
	}{
		"nothing is known":             {},
		"others have the same":         {elsewhere: []string{sum("a"), sum("b")}},
		"others have another":          {elsewhere: []string{sum("a")}, want: "edited"},
		"this node has missed an edit": {earlier: "a", elsewhere: []string{sum("b")}},
		"it has missed one of two":     {earlier: "c", elsewhere: []string{sum("a")}, want: "edited"},
		"it knows what others have":    {earlier: "a", elsewhere: []string{sum("a")}, want: "setting forward changed"},
	} {
		tracker := newTracker(t)
		if test.earlier != "" {
			edit(t, tracker, volumeFunctions+"mount $OLD 1 configmap 'Corefile=forward "+test.earlier+"'")
			edit(t, tracker, volumeFunctions+"leave 1")
		}
		tracker.movedPods.elsewhere = func(string) []string { return test.elsewhere }
		got := strings.Join(edit(t, tracker, volumeFunctions+arrives), "; ")
		if test.want != "" {
			test.want = "Corefile in a ConfigMap of kube-system/coredns (" + test.want + ")"
		}
		if got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestOnlyAFileThatHasWorkedIsShared(t *testing.T) {
	const subject = "configmap kube-system/coredns/config/Corefile"
	written := time.Now()
	for name, test := range map[string]struct {
		age    time.Duration
		onsets []time.Time
		want   string
	}{
		"it is new":                {age: time.Second, want: "old"},
		"it has worked":            {age: time.Hour, want: "new"},
		"a problem has begun":      {age: time.Hour, onsets: []time.Time{written.Add(time.Second)}, want: "old"},
		"the problem is far older": {age: time.Hour, onsets: []time.Time{written.Add(-time.Hour)}, want: "new"},
	} {
		now := written.Add(test.age)
		moved := movedPods{files: map[string]*mountedFile{subject: {lastSeen: now, good: "old"}}}
		moved.noteGood(items{subject: {Shared: "new", Changed: written}}, now, func() []time.Time { return test.onsets })
		if got := moved.facts(); len(got) != 1 || got[0].Value != test.want {
			t.Errorf("%s: got %v, want %s", name, got, test.want)
		}
	}
}

func TestTrialEndsWhenItsPodLeaves(t *testing.T) {
	tracker := newTracker(t)
	for _, step := range []struct {
		script string
		trials int
	}{
		{"mount $OLD 1 configmap 'Corefile=forward a'", 0},
		{"mount $OLD 1 configmap 'Corefile=forward b'", 1},
		{"true", 1},
		{"leave 1", 0},
	} {
		if edit(t, tracker, volumeFunctions+step.script); len(tracker.lastGood.Trials) != step.trials {
			t.Errorf("after %q: %d trials, want %d", step.script, len(tracker.lastGood.Trials), step.trials)
		}
	}
}

func TestWhatIsOwnDoesNotCountBetweenNodes(t *testing.T) {
	const pattern = "address: ADDRESS:10250\ntlsCertFile: /pki/NAME.crt\nproviderID: aws:///i-NAME0\nclusterDNS: [10.0.0.10]\n"
	sum := func(name, address, more string) string {
		content := strings.NewReplacer("NAME", name, "ADDRESS", address).Replace(pattern)
		return commonChecksum("/config.yaml", content+more, []string{"", name, address})
	}
	if a, b := sum("a-1", "10.0.0.1", ""), sum("a-2", "10.0.0.2", "# why\n"); a != b {
		t.Errorf("equal nodes have %s and %s", a, b)
	}
	if sum("a-1", "10.0.0.1", "") == sum("a-1", "10.0.0.1", "maxPods: 9\n") {
		t.Error("a setting does not count")
	}
}
