//go:build linux

package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"

	"github.com/go-kit/log"
	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/grapevine-mesh/grapevine/internal/kube"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// createSecretTimeout ends a pod that gets no answer. Its Job then starts another one.
const createSecretTimeout = time.Minute

// keygenPodCommand is what the Job of the chart runs where Helm cannot read the cluster.
func keygenPodCommand() *cobra.Command {
	var namespace, release string
	cmd := &cobra.Command{
		Use:    "keygen-pod",
		Short:  "Create the Secret with the key of the mesh, unless it exists",
		Hidden: true,
		Args:   noArgs,
		RunE: runs(func(ctx context.Context, stdout, _ io.Writer) (int, error) {
			return 0, createKeySecret(ctx, namespace, release, stdout)
		}),
	}
	cmd.Flags().StringVar(&namespace, "namespace", "", "Namespace of the Helm release.")
	cmd.Flags().StringVar(&release, "release", "", "Name of the Helm release, and of the Secret.")
	requireFlags(cmd, "namespace", "release")
	return cmd
}

// createKeySecret needs only the right to create Secrets: the API server refuses a name that is taken.
func createKeySecret(ctx context.Context, namespace, release string, stdout io.Writer) error {
	if !kube.HasServiceAccount() {
		return fmt.Errorf("creating the Secret %s/%s: this command needs a pod with the token of a service account", namespace, release)
	}
	client, err := kube.New(kube.Options{ServiceAccount: true, Files: nodefiles.Default(), Logger: log.NewNopLogger()})
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, createSecretTimeout)
	defer cancel()

	path := "/api/v1/namespaces/" + url.PathEscape(namespace) + "/secrets"
	err = client.Call(ctx, http.MethodPost, path, newKeySecret(namespace, release), nil)
	switch {
	case err == nil:
		_, err = fmt.Fprintf(stdout, "Created the Secret %s/%s with a new key.\n", namespace, release)
	case apierrors.IsAlreadyExists(err):
		_, err = fmt.Fprintf(stdout, "The Secret %s/%s exists, and is not changed.\n", namespace, release)
	default:
		err = fmt.Errorf("creating the Secret %s/%s: %w", namespace, release, kube.Cause(err))
	}
	return err
}

// newKeySecret returns a Secret that a later helm install accepts as its own. It lacks the labels of the chart, because
// Argo CD and kubectl apply --prune delete what has these and is not in the manifests.
func newKeySecret(namespace, release string) *corev1.Secret {
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{
			Name:        release,
			Labels:      map[string]string{"app.kubernetes.io/managed-by": "Helm"},
			Annotations: map[string]string{"meta.helm.sh/release-name": release, "meta.helm.sh/release-namespace": namespace},
		},
		Data: map[string][]byte{"mesh.key": newKeyFile()},
	}
}
