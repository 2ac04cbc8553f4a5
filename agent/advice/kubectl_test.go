package advice

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
)

// The steps that look up a name themselves have to change that object, and no other.
func TestStepsFindTheirObject(t *testing.T) {
	kubectl := need.Cluster(t, "kubectl")
	server := real.NeedAPIServer(t, real.APIServerOptions{})
	environment := []string{"KUBECONFIG=" + server.Kubeconfig, "HOME=" + t.TempDir(), "KUBE_EDITOR=sed -i s/wrong/right/",
		"PATH=" + filepath.Dir(kubectl) + ":" + os.Getenv("PATH")}
	run := func(line string) string {
		command := exec.CommandContext(t.Context(), "bash", "-c", line)
		command.Env = environment
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", line, err, output)
		}
		return string(output)
	}
	create := func(user, object string) {
		run("kubectl create --validate=false --as-group=system:masters --as=" + user + " -f - <<'END'\n" + object + "\nEND")
	}
	follow := func(c *Cause, query, want string) {
		steps, _ := For(c)
		for _, s := range steps {
			if s.Action != fault.Look || c.Changes == nil { // the pods whose logs it would read do not exist
				run(s.Command)
			}
		}
		if got := run("kubectl get " + query); got != want {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
	}

	const webhook = "\n- {name: %s, sideEffects: None, admissionReviewVersions: [v1], clientConfig: {service: {namespace: a, name: b}}}"
	create("admin", fmt.Sprintf("apiVersion: admissionregistration.k8s.io/v1\nkind: MutatingWebhookConfiguration\nmetadata: {name: policy}\nwebhooks:"+
		webhook+webhook, "other.pods.example.com", "pods.example.com"))
	follow(&Cause{Fault: fault.SmokeKind, Form: fault.Webhook, Names: fault.Names{fault.WebhookBlank: "pods.example.com"}},
		`mutatingwebhookconfiguration policy -o jsonpath='{.webhooks[?(@.failurePolicy=="Ignore")].name}'`, "pods.example.com")
	names := fault.Names{fault.ConfigurationBlank: "mutatingwebhookconfiguration/policy", fault.WebhookBlank: "other.pods.example.com"}
	follow(&Cause{Fault: fault.AdmissionKind, Names: names},
		`mutatingwebhookconfiguration policy -o jsonpath='{.webhooks[*].failurePolicy}'`, "Ignore Ignore")

	create("admin", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {Corefile: wrong}")
	create("admin", "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: coredns}\nspec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, "+
		"spec: {containers: [{name: c, image: i}], volumes: [{name: other, configMap: {name: other}}, {name: config, configMap: {name: settings}}]}}}")
	node := nodesOf("kubeadm", "n1")
	follow(faultOn(fault.DNSKind, "", node).withChange(change.ConfigMap, "default/coredns/config/Corefile", "edited", "", node).Cause,
		"configmap/settings deployment/coredns -o jsonpath='{.items[0].data.Corefile} {.items[1].metadata.generation}'", "right 2")

	request, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		t.Fatal(err)
	}
	encoded := base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE REQUEST", Bytes: request}))
	for _, node := range []string{"n1", "n10"} {
		create("system:node:"+node, "apiVersion: certificates.k8s.io/v1\nkind: CertificateSigningRequest\nmetadata: {name: "+node+"}\n"+
			"spec: {signerName: kubernetes.io/kubelet-serving, usages: [server auth], request: "+encoded+"}")
	}
	follow(&Cause{Fault: fault.CertificatesKind, Form: fault.KubeletServer, Node: Node{Name: "n1"}},
		"csr -o jsonpath='{.items[?(@.status.conditions)].metadata.name}'", "n1")
}
