package history

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

func TestOneActionIsOneRow(t *testing.T) {
	noon := time.Date(2020, 1, 1, 12, 0, 0, 0, time.UTC)
	var events []Event
	add := func(minute int, node, subject, what, upgrade string) {
		at := noon.Add(time.Duration(minute) * time.Minute)
		r := change.Record{Change: change.Change{Key: change.ParseKey(subject), Time: at, What: what}, First: at, Upgrade: upgrade}
		events = append(events, changeEvent(node, fmt.Sprint(len(events)), r, at))
	}
	for i, node := range []string{"a", "b"} {
		add(10*i, node, "credential /k/pki/apiserver.crt", "renewed", "")
		add(10*i, node, "credential /k/scheduler.conf", "renewed", "")
		add(10*i+1, node, "manifest /k/etcd.yaml", "image from etcd:3.5 to etcd:3.6", "3.5 to 3.6")
		add(10*i+2, node, "image kube-proxy", "proxy:v1 to proxy:v2", "v1 to v2")
		add(10*i+4, node, "version kubelet", "v1 to v2", "v1 to v2")
	}
	add(15, "b", "version kubelet", "v2 to v1", "v2 to v1")
	add(20, "a", "manifest /k/culprit.yaml", "new file", "")
	for i := range 40 {
		add(21, "a", fmt.Sprintf("credential /k/pki/%02d.crt", i), "new file", "")
	}
	add(22, "a", "credential /k/pki/later.crt", "new file", "")
	var got []string
	for _, row := range Changes(events) {
		got = append(got, fmt.Sprintf("%d %s: %s", row.From.Minute(), strings.Join(row.Nodes, " "), row.Text))
	}
	want := []string{
		"0 a b: 2 files in /k (renewed): pki/apiserver.crt and scheduler.conf",
		"1 a b: versions of etcd.yaml (3.5 to 3.6); kube-proxy and kubelet (v1 to v2)",
		"15 b: kubelet (v2 to v1)",
		"20 a: /k/culprit.yaml (new file)",
		"21 a: 40 files in /k/pki (new file): 00.crt, 01.crt, 02.crt, 03.crt, 04.crt and 35 more",
		"22 a: /k/pki/later.crt (new file)",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
