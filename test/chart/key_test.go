package chart

import (
	"reflect"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/grapevine-mesh/grapevine/test/real"
)

func TestRenderingHasNoKey(t *testing.T) {
	for _, command := range []string{"template", "template --no-hooks", "install --dry-run=client"} {
		var renderings [2]string
		for i := range renderings {
			out, err := helm(t, append(strings.Fields(command), "grapevine", chart)...)
			if err != nil {
				t.Fatalf("%s: %v: %s", command, err, out)
			}
			_, renderings[i], _ = strings.Cut(out, "---\n") // helm install first prints the time
		}
		if renderings[0] != renderings[1] {
			t.Errorf("%s: two renderings differ", command)
		}
		if strings.Contains(renderings[0], "\nkind: Secret\n") || !strings.Contains(renderings[0], "\nkind: Job\n") {
			t.Errorf("%s: want a Job and no Secret, got\n%s", command, renderings[0])
		}
	}
}

func TestKeygenJob(t *testing.T) {
	r := render(t, chart, "--values=testdata/pod.yaml", "--set=image.repository=registry.local/g,imagePullSecrets[0].name=c")
	shared := func(pod corev1.PodSpec) corev1.PodSpec {
		return corev1.PodSpec{
			NodeSelector: pod.NodeSelector, Affinity: pod.Affinity, HostNetwork: pod.HostNetwork, ImagePullSecrets: pod.ImagePullSecrets,
			Containers: []corev1.Container{{Image: pod.Containers[0].Image, ImagePullPolicy: pod.Containers[0].ImagePullPolicy}},
		}
	}
	if got, want := shared(r.keygen.Spec.Template.Spec), shared(r.agents.Spec.Template.Spec); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for _, value := range []string{"keySecret=mine", "image.tag=0.3.0"} {
		if render(t, chart, "--set="+value).keygen.Name != "" {
			t.Errorf("%s: there is a Job", value)
		}
	}
}

// TestKeyStays needs no nodes. The Job runs in TestHelm of test/e2e.
func TestKeyStays(t *testing.T) {
	c := &cluster{T: t, plane: real.NeedControlPlane(t, real.ControlPlaneOptions{LeaseDuration: 90 * time.Second})}
	c.helm("install", "grapevine", chart, "--create-namespace", "--no-hooks")
	key := c.key("grapevine")
	for _, flags := range []string{"--force-replace --server-side=false", "--set=keySecret=grapevine", "--reset-values"} {
		c.helm(append([]string{"upgrade", "grapevine", chart}, strings.Fields(flags)...)...)
		if c.key("grapevine") != key {
			t.Errorf("%s has changed the key", flags)
		}
	}

	c.kubectl("", "create", "secret", "generic", "mine", "--from-literal=mesh.key=mine")
	c.helm("upgrade", "grapevine", chart, "--set=keySecret=mine")
	c.helm("upgrade", "grapevine", chart, "--reset-values")
	if c.key("grapevine") != c.key("mine") {
		t.Error("an upgrade without keySecret has given the agents another key")
	}

	for _, tag := range []string{"first", "first", "second"} {
		c.kubectl(c.helm("template", "grapevine", chart, "--skip-tests", "--set=image.tag="+tag), "apply", "--filename=-")
	}
	if c.key("grapevine") != c.key("mine") {
		t.Error("the manifests have changed the key")
	}
	for account, want := range map[string]string{"grapevine": "", "grapevine-keygen": "secrets [] [] [create]"} {
		var got []string
		for right := range strings.Lines(c.kubectl("", "auth", "can-i", "--list", "--as=system:serviceaccount:monitoring:"+account)) {
			if strings.HasPrefix(right, "secrets") || strings.HasPrefix(right, "*") {
				got = append(got, strings.Fields(right)...)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s has the rights %v, want %q", account, got, want)
		}
	}
}

// key returns the content of a Secret.
func (c *cluster) key(secret string) string {
	c.Helper()
	return c.kubectl("", "get", "secret", secret, "--output=jsonpath={.data}")
}
