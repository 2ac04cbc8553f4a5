package pods

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/collectors/check/checktest"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var now = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func ago(d time.Duration) metav1.Time { return metav1.NewTime(now.Add(-d)) }

// newPod returns a running pod that was created at a time and became ready or unready then.
func newPod(created metav1.Time, ready corev1.ConditionStatus, containers ...corev1.ContainerStatus) *corev1.Pod {
	pod := &corev1.Pod{}
	pod.Namespace = "kube-system"
	pod.Name = "coredns-1"
	pod.CreationTimestamp = created
	pod.Status.Phase = corev1.PodRunning
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: ready, LastTransitionTime: created}}
	pod.Status.ContainerStatuses = containers
	return pod
}

func waitingContainer(reason, message string) corev1.ContainerStatus {
	status := corev1.ContainerStatus{Name: "dns", RestartCount: 7}
	status.State.Waiting = &corev1.ContainerStateWaiting{Reason: reason, Message: message}
	return status
}

// restartedContainer returns a running container that last exited at a time.
func restartedContainer(restarts int32, exited metav1.Time) corev1.ContainerStatus {
	status := corev1.ContainerStatus{Name: "dns", RestartCount: restarts}
	status.State.Running = &corev1.ContainerStateRunning{}
	status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled", FinishedAt: exited}
	return status
}

// recoveringContainer returns a container that has exited several times, ran for a while before that, and runs again.
func recoveringContainer(before, since time.Duration) corev1.ContainerStatus {
	started := now.Add(-since)
	status := restartedContainer(3, metav1.NewTime(started))
	status.State.Running.StartedAt = metav1.NewTime(started)
	status.LastTerminationState.Terminated.StartedAt = metav1.NewTime(started.Add(-before))
	return status
}

// judge returns the report on these pods with the default settings, unless change changes them.
func judge(t *testing.T, pods []*corev1.Pod, answered time.Time, err error, change func(*settings)) checktest.Seen {
	t.Helper()
	c := &checker{settings: *Check.Settings().(*settings), nodeName: "n1"}
	if change != nil {
		change(&c.settings)
	}
	run := checktest.Of(func(_ context.Context, r *check.Report) error {
		c.judgePods(r, pods, answered, err)
		return nil
	}, time.Minute)
	run.Now = func() time.Time { return now }
	return run.Run(t)
}

func TestProblems(t *testing.T) {
	const (
		minute = time.Minute
		second = time.Second
	)
	longAgo := ago(100 * minute)
	crashed := restartedContainer(7, ago(minute))
	crashed.State = waitingContainer("CrashLoopBackOff", "").State
	exited := restartedContainer(2, ago(time.Hour))
	exited.State = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1, FinishedAt: ago(minute)}}
	shortRun := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1, StartedAt: ago(minute + second), FinishedAt: ago(minute)}}
	exitsAtOnce := corev1.ContainerStatus{Name: "dns", RestartCount: 2, State: shortRun, LastTerminationState: shortRun}
	completed := restartedContainer(2, ago(time.Hour))
	completed.State = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 0, FinishedAt: ago(minute)}}

	for name, c := range map[string]struct {
		pod    *corev1.Pod
		state  podState
		reason string // as a label of the metric
		status health.Status
		text   string
	}{
		"ready":               {pod: newPod(longAgo, corev1.ConditionTrue), state: ready},
		"not ready for 1:59":  {pod: newPod(ago(2*minute-second), corev1.ConditionFalse), state: waiting},
		"not ready for 2:00":  {newPod(ago(2*minute), corev1.ConditionFalse), bad, "NotReady", health.Warning, "has not been ready for 2 min: no reason is given"},
		"not ready for 9:59":  {newPod(ago(10*minute-second), corev1.ConditionFalse), bad, "NotReady", health.Warning, "has not been ready for 10 min: no reason is given"},
		"not ready for 10:00": {newPod(ago(10*minute), corev1.ConditionFalse), bad, "NotReady", health.Critical, "has not been ready for 10 min: no reason is given"},

		"crash loop": {newPod(longAgo, corev1.ConditionFalse, crashed), bad, "CrashLoopBackOff", health.Critical,
			"crashes repeatedly: container dns, 7 restarts, it last exited with code 137 (OOMKilled)"},
		"image": {newPod(longAgo, corev1.ConditionFalse, waitingContainer("ImagePullBackOff", "no such host")), bad, "ImagePullBackOff", health.Critical,
			"cannot pull an image: container dns, ImagePullBackOff, no such host"},
		"never created": {newPod(longAgo, corev1.ConditionFalse, waitingContainer("ContainerCreating", "")), bad, "NotReady", health.Critical, "has not been ready"},
		"missing secret": {newPod(longAgo, corev1.ConditionFalse, waitingContainer("CreateContainerConfigError", "secret \"x\" not found")), bad, "CreateContainerConfigError", health.Critical,
			"cannot start a container: container dns, CreateContainerConfigError, secret"},
		"container is being created": {pod: newPod(ago(minute), corev1.ConditionFalse, waitingContainer("ContainerCreating", "")), state: waiting},

		"one restart":                      {pod: newPod(ago(10*minute), corev1.ConditionTrue, restartedContainer(1, ago(minute))), state: ready},
		"two restarts":                     {newPod(ago(10*minute), corev1.ConditionTrue, restartedContainer(2, ago(minute))), bad, "Restarts", health.Warning, "restarts: container dns, 2 times, last 60 s ago, it last exited with code 137 (OOMKilled)"},
		"two restarts of a new pod":        {newPod(ago(5*minute), corev1.ConditionTrue, restartedContainer(2, ago(minute))), bad, "Restarts", health.Warning, "restarts"},
		"four restarts":                    {newPod(ago(10*minute), corev1.ConditionTrue, restartedContainer(4, ago(minute))), bad, "Restarts", health.Critical, "restarts"},
		"19 restarts in 100 minutes":       {pod: newPod(longAgo, corev1.ConditionTrue, restartedContainer(19, ago(minute))), state: ready},
		"20 restarts in 100 minutes":       {newPod(longAgo, corev1.ConditionTrue, restartedContainer(20, ago(minute))), bad, "Restarts", health.Warning, "restarts"},
		"last restart at the window's end": {newPod(ago(10*minute), corev1.ConditionTrue, restartedContainer(2, ago(10*minute))), bad, "Restarts", health.Warning, "restarts: container dns, 2 times, last 10 min ago"},
		"last restart before the window":   {pod: newPod(ago(10*minute), corev1.ConditionTrue, restartedContainer(2, ago(10*minute+second))), state: ready},
		"between two crashes":              {newPod(ago(10*minute), corev1.ConditionTrue, exited), bad, "Restarts", health.Warning, "restarts: container dns, 2 times, last 60 s ago"},
		"exits at once, twice":             {newPod(ago(10*minute), corev1.ConditionTrue, exitsAtOnce), bad, "Restarts", health.Critical, "restarts: container dns, 2 times"},
		"runs longer than before":          {pod: newPod(ago(10*minute), corev1.ConditionTrue, recoveringContainer(10*second, 31*second)), state: ready},
		"runs as long as before":           {newPod(ago(10*minute), corev1.ConditionTrue, recoveringContainer(3*minute, 3*minute)), bad, "Restarts", health.Warning, "restarts: container dns, 3 times"},
		"container has completed":          {pod: newPod(ago(10*minute), corev1.ConditionTrue, completed), state: ready},
	} {
		t.Run(name, func(t *testing.T) {
			got := judge(t, []*corev1.Pod{c.pod}, now, nil, nil)
			got.Has(1, "system", string(c.state))
			got.Expect("system pods", health.OK)
			if c.reason == "" {
				if len(got.Verdicts) != 1 {
					t.Errorf("also reported: %+v", got.Verdicts)
				}
				return
			}
			got.Has(1, "bad", "kube-system", "coredns-1", c.reason)
			v := got.Expect("kube-system/coredns-1", c.status, "pod kube-system/coredns-1 "+c.text)
			breaks := fault.DNS
			if strings.HasSuffix(c.text, "no reason is given") { // it follows from the state of the node
				breaks = fault.Nothing
			}
			if !slices.Contains(v.Breaks, breaks) {
				t.Errorf("breaks %v", v.Breaks)
			}
		})
	}
}

func TestCompletedPods(t *testing.T) {
	for _, phase := range []corev1.PodPhase{corev1.PodSucceeded, corev1.PodFailed} {
		pod := newPod(ago(time.Hour), corev1.ConditionFalse, waitingContainer("CrashLoopBackOff", ""))
		pod.Status.Phase = phase
		got := judge(t, []*corev1.Pod{pod}, now, nil, nil)
		got.Has(1, "system", "done")
		if len(got.Verdicts) != 1 {
			t.Errorf("%s: %+v", phase, got.Verdicts)
		}
	}
}

func TestTerminatingPods(t *testing.T) {
	end := ago(10 * time.Minute)
	pod := newPod(ago(time.Hour), corev1.ConditionFalse)
	pod.DeletionTimestamp = &end
	judge(t, []*corev1.Pod{pod}, now, nil, nil).Has(1, "system", "waiting")

	end = ago(10*time.Minute + time.Second)
	got := judge(t, []*corev1.Pod{pod}, now, nil, nil)
	got.Has(1, "bad", "kube-system", "coredns-1", "Terminating")
	got.Expect("kube-system/coredns-1", health.Warning, "has not terminated: it should have 10 min ago")
}

func TestThresholdsThatAreOff(t *testing.T) {
	end := ago(time.Hour)
	deleted := newPod(ago(time.Hour), corev1.ConditionFalse)
	deleted.DeletionTimestamp = &end
	pods := []*corev1.Pod{
		deleted,
		newPod(ago(time.Hour), corev1.ConditionFalse),
		newPod(ago(time.Hour), corev1.ConditionTrue, restartedContainer(100, ago(time.Minute))),
	}
	got := judge(t, pods, now, nil, func(s *settings) { s.Thresholds = thresholds{} })
	got.Has(0, "system", "bad")
}

func TestManyProblems(t *testing.T) {
	for _, count := range []int{maxListed, maxListed + 1} {
		var pods []*corev1.Pod
		for i := range count {
			pod := newPod(ago(time.Hour), corev1.ConditionFalse)
			pod.Name = fmt.Sprint("pod-", i)
			pods = append(pods, pod)
		}
		pods[count-1].Name = "coredns-1"
		got := judge(t, pods, now, nil, nil)
		got.Has(float64(count), "system", "bad")
		if len(got.Verdicts) != 1+maxListed {
			t.Errorf("%d verdicts on %d pods", len(got.Verdicts), count)
		}
		got.Expect("kube-system/coredns-1", health.Critical)
		if count > maxListed {
			got.Expect("system pods", health.Warning, "system pods of node n1 have more problems than are listed: 21 pods")
		} else {
			got.Expect("system pods", health.OK)
		}
	}
}

func TestSilentAPIServer(t *testing.T) {
	pods := []*corev1.Pod{newPod(ago(time.Hour), corev1.ConditionFalse)}
	for name, c := range map[string]struct {
		answered time.Time
		err      error
		status   health.Status
		text     string
	}{
		"never answered":     {time.Time{}, errors.New("connection refused"), health.Unknown, "are not known: connection refused"},
		"silent for 4:00":    {now.Add(-outdated), errors.New("connection refused"), health.OK, ""},
		"silent for 4:01":    {now.Add(-outdated - time.Second), nil, health.Unknown, "are not known: the API server last answered 4 min ago: the watch is silent"},
		"answered just now":  {now.Add(time.Second), nil, health.OK, ""},
		"refuses for 5 min.": {now.Add(-5 * time.Minute), errors.New("connection refused"), health.Unknown, "5 min ago: connection refused"},
	} {
		t.Run(name, func(t *testing.T) {
			got := judge(t, pods, c.answered, c.err, nil)
			got.Expect("system pods", c.status, c.text)
			if want := (health.Fact{Name: health.PodsResult, Subject: "pods", Value: "system pods"}); !slices.Contains(got.Facts, want) {
				t.Errorf("%v is not in %v", want, got.Facts)
			}
			if judged := got.Verdict("kube-system/coredns-1").Subject != ""; judged != (c.status == health.OK) {
				t.Errorf("the pod is judged: %v", judged)
			}
			if age, ok := got.Value("watch_age_seconds"); ok == c.answered.IsZero() || age < 0 {
				t.Errorf("age of the watch: %v (%v)", age, ok)
			}
		})
	}
}

// TestWatch has an API server with a system pod, a pod that is one by its label, and another pod.
func TestWatch(t *testing.T) {
	system := newPod(metav1.NewTime(time.Now().Add(-time.Hour)), corev1.ConditionFalse)
	labelled := system.DeepCopy()
	labelled.Namespace = "storage"
	labelled.Labels = map[string]string{"grapevine.io/system": ""}
	other := system.DeepCopy()
	other.Namespace = "shop"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if selector := r.URL.Query().Get("fieldSelector"); r.URL.Path != "/api/v1/pods" || selector != "spec.nodeName=n1" {
			t.Errorf("request for %s of %q", r.URL.Path, selector)
		}
		w.Header().Set("Content-Type", "application/json")
		sendInitialPods(t, w, system, labelled, other)
		<-r.Context().Done()
	}))
	t.Cleanup(server.Close)
	env := checktest.Node(t, map[string]string{"/kubeconfig": "{apiVersion: v1, kind: Config, current-context: c, " +
		"contexts: [{name: c, context: {cluster: c}}], clusters: [{name: c, cluster: {server: '" + server.URL + "'}}]}"})
	s := Check.Settings().(*settings)
	if _, err := s.Start(env); !errors.Is(err, check.ErrAbsent) {
		t.Errorf("without a kubelet: %v", err)
	}
	s.NodeName = "n1"
	s.Kubeconfig = env.Files.Path("/kubeconfig")
	s.Timing = check.Every(time.Minute, 40*time.Second)
	got := checktest.Start(t, s, env).Run(t)
	got.Expect("kube-system/coredns-1", health.Critical, "has not been ready")
	got.Expect("storage/coredns-1", health.Critical, "has not been ready")
	if len(got.Verdicts) != 4 {
		t.Errorf("a pod of a user is judged: %+v", got.Verdicts)
	}
}

// sendInitialPods writes the events with which an API server begins a watch: each pod, and a bookmark
// that says that these are all.
func sendInitialPods(t *testing.T, w http.ResponseWriter, pods ...*corev1.Pod) {
	type event struct {
		Type   string      `json:"type"`
		Object *corev1.Pod `json:"object"`
	}
	end := &corev1.Pod{}
	end.Annotations = map[string]string{metav1.InitialEventsAnnotationKey: "true"}
	var events []event
	for _, pod := range pods {
		events = append(events, event{"ADDED", pod})
	}
	for _, e := range append(events, event{"BOOKMARK", end}) {
		e.Object.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"}
		e.Object.ResourceVersion = "1"
		if err := json.NewEncoder(w).Encode(e); err != nil {
			t.Error(err)
		}
	}
	if err := http.NewResponseController(w).Flush(); err != nil {
		t.Error(err)
	}
}

func TestLongErrorKeepsItsEnd(t *testing.T) {
	message := strings.Repeat("failed to resolve reference: ", 20) + "401 Unauthorized"
	pod := newPod(ago(time.Hour), corev1.ConditionFalse, waitingContainer("ErrImagePull", message))
	judge(t, []*corev1.Pod{pod}, now, nil, nil).Expect("kube-system/coredns-1", health.Critical, "401 Unauthorized")
}

func TestIndex(t *testing.T) {
	var pod corev1.Pod
	const object = `{"metadata": {"name": "db", "namespace": "shop", "uid": "1"}, "spec": {
		"containers": [{"resources": {"limits": {"memory": "1Ki", "cpu": "1"}}}, {"resources": {"limits": {"memory": "2Ki"}}}],
		"volumes": [{"persistentVolumeClaim": {"claimName": "data"}}, {"name": "tmp", "ephemeral": {}}, {"emptyDir": {}}]}}`
	if err := json.Unmarshal([]byte(object), &pod); err != nil {
		t.Fatal(err)
	}
	c := &checker{}
	got := c.indexPods([]*corev1.Pod{c.trimPod(c.trimPod(&pod))})["1"]
	if got.String() != "shop/db" || got.MemoryLimit != 3072 || !slices.Equal(got.Claims, []string{"data", "db-tmp"}) {
		t.Errorf("%#v", got)
	}
	pod.Name = "coredns"
	if got := c.indexPods([]*corev1.Pod{c.trimPod(&pod)})["1"]; !slices.Equal(got.Breaks, []fault.Name{fault.Nothing}) {
		t.Errorf("an application breaks %v", got.Breaks)
	}
	pod.Spec.Containers[1].Resources.Limits = nil
	if got := c.indexPods([]*corev1.Pod{c.trimPod(&pod)})["1"]; got.MemoryLimit != 0 {
		t.Errorf("a container has no limit, but its pod has %d", got.MemoryLimit)
	}
}
