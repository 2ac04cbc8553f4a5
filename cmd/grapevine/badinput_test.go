package main

import (
	"bytes"
	"context"
	"encoding/base64"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/grapevine-mesh/grapevine/internal/base/pki"
)

// runProgram runs the program as main does.
func runProgram(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	// An agent that starts although its input is bad ends after this time, with another exit code.
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	var out, errs bytes.Buffer
	code = run(ctx, args, &out, &errs)
	return code, out.String(), errs.String()
}

func writeFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// agentArgs returns the arguments of an agent with these flags. Without them, it listens on
// free ports of the loopback interface.
func agentArgs(t *testing.T, flags ...string) []string {
	t.Helper()
	defaults := map[string]string{
		"--node.name":           "n1",
		"--storage.path":        t.TempDir(),
		"--web.listen-address":  "127.0.0.1:0",
		"--mesh.bind":           "127.0.0.1:0",
		"--mesh.exchange":       "127.0.0.1:0",
		"--echo.listen-address": "127.0.0.1:0",
	}
	args := append([]string{"agent"}, flags...)
	for _, flag := range flags {
		name, _, _ := strings.Cut(flag, "=")
		delete(defaults, name)
	}
	for name, value := range defaults {
		args = append(args, name+"="+value)
	}
	return args
}

func TestBadInput(t *testing.T) {
	dir := t.TempDir() // with certificates
	emptyFile := writeFile(t, "file", "")
	absent := filepath.Join(dir, "absent")
	config := func(text string) string { return "--config.file=" + writeFile(t, "grapevine.yml", text) }
	key := func(n int) string {
		return "--mesh.key-file=" + writeFile(t, "mesh.key", base64.StdEncoding.EncodeToString(make([]byte, n)))
	}

	if err := pki.NewCA(dir, time.Hour); err != nil {
		t.Fatal(err)
	}
	for _, node := range []string{"n1", "n2"} {
		if err := pki.NewCertificate(dir, node, nil, time.Minute); err != nil {
			t.Fatal(err)
		}
	}
	ca := "--mesh.tls-ca=" + dir + "/ca.crt"
	cert := "--mesh.tls-cert=" + dir + "/n1.crt"
	certKey := "--mesh.tls-key=" + dir + "/n1.key"

	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer tcp.Close()
	usedAddress := tcp.Addr().String()

	locked := t.TempDir()
	lock, err := os.Create(filepath.Join(locked, "lock"))
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		t.Fatal(err)
	}

	tests := []struct {
		name string
		args []string // of the agent, unless the first is another command
		want []string // what each line on stderr says
	}{
		{"unknown key", []string{config("checks:\n  etcd:\n    intervall: 1s\n")}, []string{`grapevine.yml:3: unknown key "intervall"`}},
		{"impossible threshold", []string{config("checks:\n  disk:\n    thresholds:\n      usage: {warning: 2}\n")}, []string{`grapevine.yml:4: disk.thresholds.usage: `}},
		{"two mistakes, two lines", []string{config("checks:\n  etcd:\n    a: 1\n  disk:\n    interval: x\n")}, []string{`grapevine.yml:3: `, `grapevine.yml:5: `}},
		{"no configuration file", []string{"--config.file=" + absent}, []string{absent + ": no such file or directory"}},
		{"a directory as configuration", []string{"--config.file=" + dir}, []string{dir + ": is a directory"}},

		{"no certificate file", []string{ca, "--mesh.tls-cert=" + absent, certKey}, []string{absent}},
		{"no authority file", []string{"--mesh.tls-ca=" + absent, cert, certKey}, []string{absent}},
		{"a key as authority", []string{"--mesh.tls-ca=" + dir + "/n1.key", cert, certKey}, []string{dir + "/n1.key"}},
		{"a certificate and another's key", []string{ca, cert, "--mesh.tls-key=" + dir + "/n2.key"}, []string{"private key does not match"}},
		{"another node's certificate", []string{ca, "--mesh.tls-cert=" + dir + "/n2.crt", "--mesh.tls-key=" + dir + "/n2.key"}, []string{"n2"}},
		{"only a certificate", []string{cert}, []string{"belong together"}},
		{"no authority", []string{cert, certKey}, []string{"belong together"}},
		{"no key file", []string{"--mesh.key-file=" + absent}, []string{"--mesh.key-file: "}},
		{"a directory as key file", []string{"--mesh.key-file=" + dir}, []string{"--mesh.key-file: " + dir}},
		{"a key file that never ends", []string{"--mesh.key-file=/dev/zero"}, []string{"--mesh.key-file: /dev/zero"}},
		{"an empty key file", []string{"--mesh.key-file=" + emptyFile}, []string{"--mesh.key-file: " + emptyFile}},
		{"a short key", []string{key(5)}, []string{"key 1 is not 16 bytes or more"}},
		{"no base64", []string{"--mesh.key-file=" + writeFile(t, "key", "%%%")}, []string{"in base64"}},
		{"a second line that is no key", []string{"--mesh.key-file=" + writeFile(t, "key", "AAAAAAAAAAAAAAAAAAAAAA==\nAAAA\n")}, []string{"key 2 is not 16 bytes or more"}},
		{"too many keys", []string{"--mesh.key-file=" + writeFile(t, "key", strings.Repeat("AAAAAAAAAAAAAAAAAAAAAA==\n", 9))}, []string{"9 keys, allowed are 1 to 8"}},

		{"web port in use", []string{"--web.listen-address=" + usedAddress}, []string{"--web.listen-address: listen tcp " + usedAddress}},
		{"exchange port in use", []string{"--mesh.exchange=" + usedAddress}, []string{"--mesh.exchange: listen tcp " + usedAddress}},
		{"gossip port in use", []string{"--mesh.bind=" + usedAddress}, []string{"--mesh.bind or --mesh.advertise: "}},
		{"no port", []string{"--web.listen-address=127.0.0.1"}, []string{`--web.listen-address: "127.0.0.1"`}},
		{"echo beyond loopback", []string{"--echo.listen-address=0.0.0.0:0"}, []string{"--echo.listen-address: 0.0.0.0:0 can be reached by others"}},
		{"echo port in use", []string{"--echo.listen-address=" + usedAddress}, []string{"--echo.listen-address: listen tcp " + usedAddress}},
		{"no size", []string{"--history.max-size=lots"}, []string{`--history.max-size: "lots" is not a size`}},
		{"web beyond loopback", []string{"--web.listen-address=[::]:0"}, []string{"--web.listen-address: [::]:0 can be reached by others"}},
		{"certificates alone are not enough", []string{"--mesh.bind=0.0.0.0:0", ca, cert, certKey}, []string{"--mesh.insecure"}},

		{"storage in use", []string{"--storage.path=" + locked}, []string{"--storage.path: " + locked + ": in use by another agent"}},
		{"no storage", []string{"--storage.path="}, []string{"--storage.path: "}},

		{"no web config file", []string{"--web.config.file=" + absent}, []string{"--web.config.file: "}},
		{"web config with unknown key", []string{"--web.config.file=" + writeFile(t, "web.yml", "tls: {}\n")}, []string{"--web.config.file: "}},
		{"web config without its certificate", []string{"--web.config.file=" + writeFile(t, "web.yml", "tls_server_config: {cert_file: a, key_file: b}\n")}, []string{"--web.config.file: "}},
		{"web config with a certificate from Windows", []string{"--web.config.file=" + writeFile(t, "web.yml", "tls_server_config: {cert_file: "+writeFile(t, "web.crt", "\uFEFF-----BEGIN")+", key_file: b}\n")}, []string{"web.crt is saved as UTF-8 with a byte order mark"}},
		{"password file from Windows", []string{"members", "--http.config.file=" + writeFile(t, "http.yml", "basic_auth: {username: a, password_file: "+writeFile(t, "password", "\uFEFFsecret")+"}\n")}, []string{"password is saved as UTF-8 with a byte order mark"}},

		{"stale at once", []string{"--mesh.stale-after=1s"}, []string{"--mesh.stale-after: "}},
		{"forgotten before stale", []string{"--mesh.forget-after=1m"}, []string{"--mesh.forget-after: "}},
		{"a negative time", []string{"--mesh.forget-after=-1m"}, []string{"--mesh.forget-after: "}},
		{"a node with a bad port", []string{"--mesh.join=node-2:b"}, []string{"--mesh.join: "}},
		{"no name", []string{"--node.name="}, []string{"--node.name: "}},
		{"no cluster", []string{"--mesh.cluster="}, []string{"--mesh.cluster: "}},
		{"unknown level", []string{"--log.level=loud"}, []string{"--log.level: "}},
		{"unknown format", []string{"--log.format=xml"}, []string{"--log.format: "}},
		{"a value for a switch", []string{"--collector.etcd", "false"}, []string{"--no-flag"}},
		{"unknown flag", []string{"--collector.nothing"}, []string{"unknown flag --collector.nothing; see grapevine agent --help"}},

		{"no command", []string{""}, []string{"--help"}},
		{"unknown command", []string{"agnt"}, []string{`"agnt" (did you mean agent?); see grapevine --help`}},
		{"unknown command of keygen", []string{"keygen", "cart"}, []string{`"cart" (did you mean ca or cert?); see grapevine keygen --help`}},
		{"a flag with a typo", []string{"status", "--wacht"}, []string{"--wacht (did you mean --watch or --wait?); see grapevine status --help"}},
		{"a URL without its flag", []string{"status", "http://admin:secret@node-2:9797"}, []string{"a URL without its flag; see"}},
		{"unknown check by name", []string{"check", "nothing"}, []string{`"nothing"; see`}},
		{"a check with a typo", []string{"check", "ectd"}, []string{`"ectd" (did you mean etcd?)`}},
		{"a word of a runbook", []string{"runbook", "quorum"}, []string{`"quorum" (did you mean etcd-quorum or lost-quorum?); for an alert, try its label cause or check; grapevine runbook lists all`}},
		{"a word of an alert", []string{"runbook", "watchdog"}, []string{`(did you mean GrapevineWatchdog?)`}},
		{"a word of a check", []string{"check", "manager"}, []string{`(did you mean controller-manager?)`}},
		{"a word of a flag", []string{"check", "--rootfs"}, []string{`(did you mean --path.rootfs?)`}},
		{"the history of two nodes", []string{"history", "n1", "--node=n2"}, []string{"two nodes: n1 and --node n2"}},
		{"a runbook with a typo", []string{"runbook", "full-disc"}, []string{`"full-disc" (did you mean full-disk?)`}},
		{"no node to forget", []string{"forget"}, []string{"an argument is missing: grapevine forget NODE"}},
		{"bad configuration for check", []string{"check", config("a: b")}, []string{`grapevine.yml:1: unknown key "a"`}},
		{"unknown output", []string{"status", "-o", "xml"}, []string{"--output: "}},
		{"no saved status", []string{"status", "--from", "-"}, []string{"--from: /dev/stdin is not the output of grapevine status"}},
		{"bad URL", []string{"status", "--url=ftp://admin:secret@node-2"}, []string{"--url: "}},
		{"no host", []string{"status", "--url=admin:secret@node 2"}, []string{"--url: "}},
		{"bad URL of Alertmanager", []string{"--alertmanager.url=alertmanager:9093"}, []string{"--alertmanager.url: "}},
		{"bad URL of a webhook", []string{"--webhook.url=chat.example.org"}, []string{"--webhook.url: "}},
		{"two lines as the name of a cluster", []string{"--cluster.name=a\nb"}, []string{`--cluster.name: "a\nb" is not a name`}},
		{"a long name of a cluster", []string{"--cluster.name=" + strings.Repeat("a", 65)}, []string{"at most 64 printable characters"}},
		{"bad URL of a monitor", []string{"--heartbeat.url=hc-ping.com/secret"}, []string{"--heartbeat.url: this is not an address"}},
		{"no label", []string{"--remote.label=paris"}, []string{`--remote.label: "paris" is not a label`}},
		{"bad HTTP client configuration", []string{"members", "--http.config.file=" + absent}, []string{"--http.config.file: "}},
		{"certificate without authority", []string{"keygen", "cert", "--dir=" + t.TempDir(), "--node=n1"}, []string{"keygen ca"}},
		{"certificate without node", []string{"keygen", "cert", "--dir=" + dir}, []string{`"node" not set`}},
		{"certificate for ever", []string{"keygen", "cert", "--dir=" + dir, "--node=n3", "--valid=long"}, []string{"--valid: "}},
		{"authority once more", []string{"keygen", "ca", "--dir=" + dir}, []string{"file exists"}},

		{"smoke in a namespace of others", []string{"smoke", "--namespace=kube-system"}, []string{"namespace: "}},
		{"smoke without image", []string{"smoke", "--image="}, []string{"image: "}},
		{"unknown pull policy", []string{"smoke", "--pull-policy=sometimes"}, []string{"pull_policy: "}},
		{"no patience", []string{"smoke", "--runtime=docker", "--patience=1s"}, []string{"patience: "}},
		{"a short deadline", []string{"smoke", "--deadline=10s"}, []string{"deadline: "}},
		{"unknown runtime", []string{"smoke", "--runtime=podman"}, []string{`--runtime: "podman"`}},
		{"a relative socket", []string{"smoke", "--runtime=docker", "--runtime.socket=docker.sock"}, []string{`--runtime.socket: "docker.sock" is not an absolute path`}},
		{"a socket for Kubernetes", []string{"smoke", "--runtime.socket=/run/docker.sock"}, []string{"--runtime.socket goes with "}},
		{"a node for a runtime", []string{"smoke", "--runtime=cri", "--node=n1"}, []string{"--node is for pods"}},
		{"a kubeconfig for a runtime", []string{"smoke", "--runtime=cri", "--kubeconfig=x"}, []string{"--runtime=cri goes with --image, "}},
		{"a step for a runtime", []string{"smoke", "--runtime=cri", "--no-dns"}, []string{"--runtime=cri goes with --image, "}},
	}
	for _, tc := range tests {
		t.Run(tc.name, func(t *testing.T) {
			args := tc.args
			switch {
			case args[0] == "":
				args = nil
			case strings.HasPrefix(args[0], "--"):
				args = agentArgs(t, args...)
			}
			code, stdout, stderr := runProgram(t, args...)
			if code != badInput || stdout != "" {
				t.Errorf("exit code %d, stdout %q; want %d and none", code, stdout, badInput)
			}
			if strings.Contains(stderr, "secret") {
				t.Errorf("stderr has a password: %s", stderr)
			}
			lines := strings.Split(strings.TrimSuffix(stderr, "\n"), "\n")
			if len(lines) != len(tc.want) {
				t.Fatalf("stderr has %d lines, want %d:\n%s", len(lines), len(tc.want), stderr)
			}
			for i, want := range tc.want {
				if !strings.HasPrefix(lines[i], "grapevine: ") || !strings.Contains(lines[i], want) {
					t.Errorf("line %d is %q, want it to say %q", i+1, lines[i], want)
				}
			}
		})
	}
}
