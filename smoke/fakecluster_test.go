package smoke

import (
	"encoding/json"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"github.com/grapevine-mesh/grapevine/test/try"
)

// fakeCluster is an API server that stores objects. Its pods start and succeed at once.
type fakeCluster struct {
	nodes    []corev1.Node
	problems map[string]string // that clients find, by step

	mu      sync.Mutex
	objects map[string]*unstructured.Unstructured // by "resource/name"
}

func newFakeCluster(nodes ...string) *fakeCluster {
	c := &fakeCluster{problems: map[string]string{}, objects: map[string]*unstructured.Unstructured{}}
	for _, name := range nodes {
		ready := corev1.NodeCondition{Type: corev1.NodeReady, Status: corev1.ConditionTrue}
		c.nodes = append(c.nodes, corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Status:     corev1.NodeStatus{Conditions: []corev1.NodeCondition{ready}},
		})
	}
	return c
}

// add stores an object, as if an earlier run had created it.
func (c *fakeCluster) add(t *testing.T, resource string, object runtime.Object) {
	t.Helper()
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	try.Must(t, err)
	stored := &unstructured.Unstructured{Object: content}
	c.objects[resource+"/"+stored.GetName()] = stored
}

// names lists the objects of a run's resources that exist.
func (c *fakeCluster) names() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	var names []string
	for name := range c.objects {
		if slices.Contains([]string{"pods", "services", "jobs", "networkpolicies", "persistentvolumeclaims"}, path.Dir(name)) {
			names = append(names, name)
		}
	}
	return names
}

func (c *fakeCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	resource, name := splitPath(r.URL.Path)
	switch {
	case resource == "nodes":
		writeJSON(w, corev1.NodeList{Items: c.nodes})
	case r.Method == http.MethodPost, r.Method == http.MethodPut:
		object := &unstructured.Unstructured{}
		_ = json.NewDecoder(r.Body).Decode(&object.Object)
		c.create(resource, object)
		writeJSON(w, object.Object)
	case name == "":
		writeJSON(w, map[string]any{"items": c.list(resource, r.URL.Query().Get("labelSelector"))})
	case c.objects[resource+"/"+name] == nil:
		refuse(w, http.StatusNotFound, "NotFound", name+" not found")
	case r.Method == http.MethodDelete:
		c.delete(resource + "/" + name)
		writeJSON(w, map[string]any{})
	default:
		writeJSON(w, c.objects[resource+"/"+name].Object)
	}
}

// splitPath returns the resource and the name in a path such as "/api/v1/namespaces/x/pods/y".
func splitPath(urlPath string) (resource, name string) {
	elements := strings.Split(strings.Trim(urlPath, "/"), "/")
	elements = elements[2:] // without "api/v1"
	if strings.HasPrefix(urlPath, "/apis/") {
		elements = elements[1:] // without the version
	}
	if len(elements) > 2 {
		elements = elements[2:] // without the namespace
	}
	if len(elements) == 2 {
		return elements[0], elements[1]
	}
	return elements[0], ""
}

func (c *fakeCluster) create(resource string, object *unstructured.Unstructured) {
	object.SetUID(types.UID("uid of " + object.GetName()))
	object.SetCreationTimestamp(metav1.Now())
	switch resource {
	case "services":
		_ = unstructured.SetNestedField(object.Object, "10.96.0.7", "spec", "clusterIP")
	case "pods":
		c.startPod(object)
	}
	c.objects[resource+"/"+object.GetName()] = object
}

// startPod does what the scheduler, the kubelet and the pod itself do.
func (c *fakeCluster) startPod(object *unstructured.Unstructured) {
	var pod corev1.Pod
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &pod)
	pod.Spec.NodeName = targetNode(&pod)
	pod.Status.PodIPs = []corev1.PodIP{{IP: "10.0.0.7"}}
	state := corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}
	if pod.Labels[roleLabel] != roleServer {
		var task Task
		_ = json.Unmarshal([]byte(pod.Spec.Containers[0].Env[0].Value), &task)
		var report ClientReport
		for _, step := range task.Steps {
			report.Findings = append(report.Findings, Finding{Step: step, Problem: c.problems[step]})
		}
		message, _ := json.Marshal(report)
		state = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Message: string(message)}}
	}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: containerName, State: state}}
	object.Object, _ = runtime.DefaultUnstructuredConverter.ToUnstructured(&pod)
}

func (c *fakeCluster) list(resource, labelSelector string) []any {
	label, value, hasValue := strings.Cut(labelSelector, "=")
	items := []any{}
	for name, object := range c.objects {
		got, hasLabel := object.GetLabels()[label]
		if path.Dir(name) == resource && hasLabel && (!hasValue || got == value) {
			items = append(items, object.Object)
		}
	}
	return items
}

// delete also deletes what the object owns. An object with finalizers stays.
func (c *fakeCluster) delete(name string) {
	object := c.objects[name]
	if len(object.GetFinalizers()) > 0 {
		object.SetDeletionTimestamp(&metav1.Time{Time: time.Now()})
		return
	}
	delete(c.objects, name)
	for other, o := range c.objects {
		for _, owner := range o.GetOwnerReferences() {
			if owner.UID == object.GetUID() {
				delete(c.objects, other)
			}
		}
	}
}
