package nodefiles

import (
	"errors"
	"testing"
)

func TestEtcd(t *testing.T) {
	const (
		kubeadmManifest = "/etc/kubernetes/manifests/etcd.yaml"
		k3sData         = "/var/lib/rancher/k3s/server/db/etcd"
		systemdUnit     = "/etc/systemd/system/multi-user.target.wants/etcd.service"
		localhost       = "https://127.0.0.1:2379"
	)
	kubeadm := Etcd{
		Config:  kubeadmManifest,
		URL:     localhost,
		Metrics: localhost,
		Data:    "/var/lib/etcd",
		CA:      "/etc/kubernetes/pki/etcd/ca.crt",
		Cert:    "/etc/kubernetes/pki/etcd/healthcheck-client.crt",
		Key:     "/etc/kubernetes/pki/etcd/healthcheck-client.key",
	}
	minikube := kubeadm
	minikube.CA = "/var/lib/minikube/certs/etcd/ca.crt"
	minikube.Cert = "/var/lib/minikube/certs/etcd/healthcheck-client.crt"
	minikube.Key = "/var/lib/minikube/certs/etcd/healthcheck-client.key"
	kubeadmIPv6 := kubeadm
	kubeadmIPv6.URL = "https://[::1]:2379"
	kubeadmIPv6.Metrics = "http://[::1]:2381"
	kubeadmIPv6.Data = "/data/etcd"

	kubeadmHTTP := kubeadm
	kubeadmHTTP.Metrics = "https://127.0.0.1:2382"

	service := Etcd{Config: systemdUnit, URL: localhost, Metrics: localhost, Data: "/data", CA: "/ca.pem", Cert: "/member.pem", Key: "/key.pem"}
	advertised := service
	advertised.URL = "https://192.0.2.11:2379"
	advertised.Metrics = advertised.URL
	runningService := service
	runningService.Config = ""

	for name, c := range map[string]struct {
		files map[string]string
		want  Etcd
	}{
		"kubeadm, without permission to read": {
			files: map[string]string{kubeadmManifest: ""},
			want:  kubeadm,
		},
		"minikube": {
			files: map[string]string{kubeadmManifest: "spec: {containers: [{command: [etcd, " +
				"--peer-trusted-ca-file=/peer.crt, " +
				"--trusted-ca-file=/var/lib/minikube/certs/etcd/ca.crt]}]}"},
			want: minikube,
		},
		"kubeadm with IPv6": {
			files: map[string]string{kubeadmManifest: `spec: {containers: [{command: ["etcd", "--data-dir=/data/etcd",
				"--listen-client-urls=https://[2001:db8::11]:2379,https://[::1]:2379", "--listen-metrics-urls=http://[::1]:2381"]}]}`},
			want: kubeadmIPv6,
		},
		"k3s": {
			files: map[string]string{k3sData + "/config": "" +
				"client-transport-security:\n  cert-file: /x\n" +
				"data-dir: " + k3sData + "\n" +
				"listen-client-http-urls: https://127.0.0.1:2382\n" +
				"listen-client-urls: https://127.0.0.1:2379,https://10.0.0.1:2379\n" +
				"listen-metrics-urls: http://127.0.0.1:2381\n"},
			want: Etcd{
				Config:  k3sData + "/config",
				URL:     localhost,
				Metrics: "http://127.0.0.1:2381",
				Data:    k3sData,
				CA:      "/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt",
				Cert:    "/var/lib/rancher/k3s/server/tls/etcd/client.crt",
				Key:     "/var/lib/rancher/k3s/server/tls/etcd/client.key",
			},
		},
		"Kubespray": {
			files: map[string]string{"/etc/etcd.env": "" +
				"ETCD_LISTEN_CLIENT_URLS=https://192.0.2.11:2379,https://127.0.0.1:2379\n" +
				"ETCD_PEER_CERT_FILE=/peer.pem\n" +
				"ETCD_CERT_FILE=/member.pem\n" +
				"ETCD_KEY_FILE=/key.pem\n" +
				"ETCD_TRUSTED_CA_FILE=/ca.pem\n"},
			want: Etcd{Config: "/etc/etcd.env", URL: localhost, Metrics: localhost, CA: "/ca.pem", Cert: "/member.pem", Key: "/key.pem"},
		},
		"an environment file from Windows": {
			files: map[string]string{"/etc/etcd.env": "\uFEFF" +
				"ETCD_CERT_FILE=/member.pem\r\n" +
				"ETCD_KEY_FILE=/key.pem\r\n" +
				"ETCD_LISTEN_CLIENT_URLS=https://192.0.2.11:2379,https://127.0.0.1:2379\r\n" +
				"ETCD_TRUSTED_CA_FILE=/ca.pem"},
			want: Etcd{Config: "/etc/etcd.env", URL: localhost, Metrics: localhost, CA: "/ca.pem", Cert: "/member.pem", Key: "/key.pem"},
		},
		"a service with flags": {
			files: map[string]string{systemdUnit: "[Service]\n" +
				"ExecStart=/usr/local/bin/etcd \\\n" +
				"  --peer-cert-file=/peer.pem --cert-file /etcd.pem \\\n" +
				"  --key-file=/key.pem --trusted-ca-file=/ca.pem \\\n" +
				"  --listen-client-urls https://0.0.0.0:2379 --data-dir=/data\n"},
			want: Etcd{Config: systemdUnit, URL: localhost, Metrics: localhost, Data: "/data", CA: "/ca.pem", Cert: "/etcd.pem", Key: "/key.pem"},
		},
		"a service with variables": {
			files: map[string]string{
				systemdUnit:         "[Service]\nEnvironmentFile=-/etc/default/etcd\n",
				"/etc/default/etcd": "# ETCD_CERT_FILE=/no\nETCD_DATA_DIR=\"/data\"\n",
			},
			want: Etcd{Config: systemdUnit, URL: "http://127.0.0.1:2379", Metrics: "http://127.0.0.1:2379", Data: "/data"},
		},
		"kubeadm, with HTTP on a port of its own": {
			files: map[string]string{kubeadmManifest: "spec: {containers: [{command: [etcd, " +
				"--listen-client-urls=https://127.0.0.1:2379, --listen-client-http-urls=https://127.0.0.1:2382]}]}"},
			want: kubeadmHTTP,
		},
		"Red Hat, with variables in escaped quotes": {
			files: map[string]string{
				systemdUnit: "[Service]\nEnvironmentFile=-/etc/etcd/etcd.conf\n" +
					`ExecStart=/bin/bash -c "exec /usr/bin/etcd --data-dir=\"${ETCD_DATA_DIR}\" --listen-client-urls=\"${ETCD_LISTEN_CLIENT_URLS}\""`,
				"/etc/etcd/etcd.conf": "ETCD_DATA_DIR=\"/data\"\nETCD_LISTEN_CLIENT_URLS=\"https://127.0.0.1:2379\"\n" +
					"ETCD_TRUSTED_CA_FILE=/ca.pem\nETCD_CERT_FILE=/member.pem\nETCD_KEY_FILE=/key.pem\n",
			},
			want: service,
		},
		"Debian, with flags in a variable": {
			files: map[string]string{
				systemdUnit: "[Service]\nEnvironment=DAEMON_ARGS=\nEnvironmentFile=-/etc/default/%p\nExecStart=/usr/bin/etcd $DAEMON_ARGS\n",
				"/etc/default/etcd": "DAEMON_ARGS=\"--data-dir /data --trusted-ca-file=/ca.pem\"\n" +
					"ETCD_CERT_FILE=/member.pem\nETCD_KEY_FILE=/key.pem\n",
			},
			want: service,
		},
		"a service with a configuration file, which overrides all else": {
			files: map[string]string{
				systemdUnit: "[Service]\nEnvironment=ETCD_CERT_FILE=/no ETCD_LISTEN_METRICS_URLS=http://127.0.0.1:1\n" +
					"ExecStart=/usr/bin/etcd --config-file /etc/etcd.yml --data-dir=/no\n",
				"/etc/etcd.yml": "data-dir: /data\nclient-transport-security: {trusted-ca-file: /ca.pem, cert-file: /member.pem, key-file: /key.pem}\n",
			},
			want: service,
		},
		"a service that listens on all addresses, with a certificate for one": {
			files: map[string]string{systemdUnit: "[Service]\nExecStart=/usr/bin/etcd --listen-client-urls=https://0.0.0.0:2379 " +
				"--advertise-client-urls=https://192.0.2.11:2379 --data-dir=/data --trusted-ca-file=/ca.pem --cert-file=/member.pem --key-file=/key.pem\n"},
			want: advertised,
		},
		"a running service that no known file configures": {
			files: process("etcd", "0::/system.slice/etcd.service",
				[]string{"/opt/etcd", "--data-dir=/data", "--trusted-ca-file=/ca.pem"},
				[]string{"ETCD_CERT_FILE=/member.pem", "ETCD_KEY_FILE=/key.pem"}),
			want: runningService,
		},
	} {
		got, err := newNode(t, c.files).Etcd()
		if got != c.want || err != nil {
			t.Errorf("%s: %v\ngot  %+v\nwant %+v", name, err, got, c.want)
		}
	}
}

func TestNodesWithoutEtcd(t *testing.T) {
	for name, file := range map[string]string{
		"k3s with SQLite":   "/var/lib/rancher/k3s/server/db/state.db",
		"RKE2 without etcd": "/var/lib/rancher/rke2/server/db/etcd/name",
	} {
		if _, err := newNode(t, map[string]string{file: ""}).Etcd(); !errors.Is(err, ErrAbsent) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestEtcdctl has commands that users paste into a shell.
func TestEtcdctl(t *testing.T) {
	const kubeadm = "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --cacert=/etc/kubernetes/pki/etcd/ca.crt " +
		"--cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --key=/etc/kubernetes/pki/etcd/healthcheck-client.key"
	for name, c := range map[string]struct {
		files map[string]string
		want  string
	}{
		"kubeadm": {
			files: map[string]string{"/etc/kubernetes/manifests/etcd.yaml": ""},
			want:  kubeadm,
		},
		"Kubespray": {
			files: map[string]string{"/etc/etcd.env": "ETCD_TRUSTED_CA_FILE=/ca.pem\nETCD_CERT_FILE=/member.pem\nETCD_KEY_FILE=/key.pem\n"},
			want:  "etcdctl --cacert=/ca.pem --cert=/member.pem --key=/key.pem",
		},
		"RKE2, whose container has other certificates than the node": {
			files: map[string]string{"/var/lib/rancher/rke2/server/db/etcd/config": ""},
			want: "crictl exec $(crictl ps -q --name '^etcd$') etcdctl --cacert=/var/lib/rancher/rke2/server/tls/etcd/server-ca.crt " +
				"--cert=/var/lib/rancher/rke2/server/tls/etcd/server-client.crt --key=/var/lib/rancher/rke2/server/tls/etcd/server-client.key",
		},
		"without TLS": {
			files: map[string]string{"/etc/systemd/system/multi-user.target.wants/etcd.service": ""},
			want:  "etcdctl",
		},
		"a member that listens on the address of the node only": {
			files: map[string]string{"/etc/etcd.env": "ETCD_LISTEN_CLIENT_URLS=http://192.0.2.11:2379\n"},
			want:  "etcdctl --endpoints=http://192.0.2.11:2379",
		},
	} {
		if got := newNode(t, c.files).Installation().Etcdctl; got != c.want {
			t.Errorf("%s: %s", name, got)
		}
	}
}
