package kubeadm

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/grapevine-mesh/grapevine/test/machine"
	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/real"
)

// workstation is the computer of an administrator, with a fresh clone. It reaches the nodes, and is none of them.
type workstation struct {
	*Cluster
	repository string // that was cloned
	home       string // has the clone, and the settings of SSH and Docker
}

func newWorkstation(t *testing.T, c *Cluster) *workstation {
	repository, err := need.Root()
	if err != nil {
		t.Fatal(err)
	}
	w := &workstation{Cluster: c, repository: repository, home: t.TempDir()}
	w.write(t, "config.json", "{}")
	w.write(t, "gitconfig", "[safe]\ndirectory = *\n")
	clone := strings.Replace(documentedCommand(t, "README.md", "git clone"), "URL", repository, 1)
	if output, err := w.try(t, w.home, clone+" && mkdir bin && cp "+repository+"/bin/helm bin"); err != nil {
		t.Fatal(output)
	}
	return w
}

func (w *workstation) write(t *testing.T, name, content string) (path string) {
	t.Helper()
	path = filepath.Join(w.home, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (w *workstation) try(t *testing.T, dir, command string) (string, error) {
	const unset = "unset MAKEFLAGS MAKELEVEL VERSION REGISTRY CONTEXT NAMESPACE VALUES ARCHS DRY_RUN YES\n"
	return w.Site.Gateway.Run(t.Context(), "/usr/bin/env", "--chdir="+dir,
		"KUBECONFIG="+w.Nodes[0].Root()+"/etc/kubernetes/admin.conf", "SSH=ssh -F "+w.home+"/ssh_config",
		"DOCKER_CONFIG="+w.home, "GIT_CONFIG_GLOBAL="+w.home+"/gitconfig", "GOPROXY=off", "NO_PROXY=*",
		"/bin/sh", "-ec", unset+command)
}

// succeeds types a command in the clone. It has to print all texts.
func (w *workstation) succeeds(t *testing.T, command string, texts ...string) {
	t.Helper()
	output, err := w.try(t, w.home+"/grapevine", command)
	t.Logf("$ %s\n%s", command, output)
	if err != nil {
		t.Fatal("the command has failed")
	}
	for _, text := range texts {
		if !strings.Contains(output, text) {
			t.Fatalf("the output lacks %q", text)
		}
	}
}

func (w *workstation) fails(t *testing.T, command string, texts ...string) {
	t.Helper()
	w.succeeds(t, "! "+command, texts...)
}

// installSSH starts sshd on a node, for the users root and operator. Only the second needs sudo.
const installSSH = `set -e
tar -xf sshd.tar -C / --keep-directory-symlink
printf '%s\n' 'sshd:*:101:65534::/run/sshd:/usr/sbin/nologin' 'operator:*:1000:65534::/:/bin/sh' >>/etc/passwd
mkdir -p /etc/pam.d
printf '%s required pam_permit.so\n' auth account session >/etc/pam.d/sudo
echo 'operator ALL=(root) NOPASSWD: ALL' >/etc/sudoers
ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
printf '%s\n' 'AuthorizedKeysFile /etc/ssh/authorized_keys' 'PasswordAuthentication no' >/etc/ssh/sshd_config
printf '%s\n' [Service] Type=notify RuntimeDirectory=sshd 'ExecStart=/usr/sbin/sshd -D' [Install] WantedBy=multi-user.target >/etc/systemd/system/sshd.service
systemctl enable --now sshd`

// startSSH lets the administrator log in. The name cp-1 leads to another machine, so that node has to be found by its
// address.
func (w *workstation) startSSH(t *testing.T) {
	w.succeeds(t, "ssh-keygen -q -t ed25519 -N '' -f ../key")
	config := "Host cp-1\nHostName " + w.Node("node-1").Address + "\n"
	for _, n := range w.Nodes {
		config += fmt.Sprintf("Host %s\nHostName %s\nUser operator\n", n.Name, n.Address)
		w.succeeds(t, fmt.Sprintf("cp %s/bin/sshd.tar %s/root && install -D -m 644 ../key.pub %[2]s/etc/ssh/authorized_keys", w.repository, n.Root()))
	}
	config += fmt.Sprintf("Host *\nIdentityFile %s/key\nIdentityAgent none\nUserKnownHostsFile %[1]s/known_hosts\nStrictHostKeyChecking accept-new\n", w.home)
	w.write(t, "ssh_config", config)
	w.typeOnEach(t, installSSH)
}

const registryAddress = machine.GatewayAddress + ":5000"

// startRegistry starts a registry without TLS, and returns the content of a config.json that can log in there.
func (w *workstation) startRegistry(t *testing.T) (login string) {
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	config := fmt.Sprintf(`{version: 0.1, http: {addr: %q}, storage: {filesystem: {rootdirectory: %q}}, auth: {htpasswd: {realm: test, path: %q}}}`,
		registryAddress, w.home+"/registry", w.write(t, "htpasswd", "operator:"+string(hash)))
	w.start(t, "docker-registry", "serve", w.write(t, "registry.yaml", config))
	w.typeOnEach(t, `cat >>/etc/containerd/config.toml <<END && systemctl restart containerd
[plugins."io.containerd.grpc.v1.cri".registry.mirrors."`+registryAddress+`"]
endpoint = ["http://`+registryAddress+`"]
END`)
	return `{"auths": {"` + registryAddress + `": {"username": "operator", "password": "secret"}}}`
}

// start starts a server that ends with the test.
func (w *workstation) start(t *testing.T, program string, args ...string) {
	t.Helper()
	server := real.NewProcess(real.Command{Name: program, Path: need.Program(t, program), Args: args, In: w.Site.Gateway})
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop() })
}
