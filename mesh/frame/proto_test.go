package frame_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/mesh/credentials"
	"github.com/grapevine-mesh/grapevine/mesh/frame"
	"github.com/grapevine-mesh/grapevine/mesh/prototest"
)

// The codec writes each field as frame.proto declares it, and reads what the protobuf library writes.
func TestProtoFile(t *testing.T) {
	file := prototest.Compile(t, "frame.proto")
	signer, err := credentials.New(credentials.Config{Node: "n1", Cluster: "test"})
	if err != nil {
		t.Fatal(err)
	}
	compareFrame(t, file, signer)
	compareIdentity(t, file, signer)
	compareSchema(t, file)
	compareFacts(t, file)
}

const problemText = `
check: "disk" subject: "/" status: 2 reason: "disk / is full: 0 bytes" details_at: 16
value: 1 threshold: 0.9 unit: "ratio" fault: "full-disk" form: "no-inodes" exhausted: true if_broken: true fault_since_ms: 6000
blames: "pods n2" rules_out: "device" breaks: "etcd"
observed_ms: 1000 since_ms: 2000 began_ms: 3000 harm_ms: 4000
log { source: "etcd" age_ms: 5000 text: "no space" fatal: true } names: "UNIT=etcd" same_as: "admission policy"`

func compareFrame(t *testing.T, file *prototest.File, signer *credentials.Credentials) {
	t.Helper()
	now := time.Now()
	ago := func(seconds int) time.Time { return now.Add(-time.Duration(seconds) * time.Second) }
	problem := health.Result{
		Check: "disk", Subject: "/", Status: health.Critical,
		Evidence: health.Evidence{Value: 1, Threshold: 0.9, Unit: "ratio"}, Fault: fault.FullDisk, Form: fault.NoInodes, Exhausted: true, IfBroken: true,
		Blames: []fault.Suspect{{Fault: fault.Pods, Where: "n2"}}, RulesOut: []fault.Name{fault.Device}, Breaks: []fault.Name{fault.Etcd},
		SameAs:   []fault.Suspect{{Fault: fault.Admission, Where: "policy"}},
		Observed: ago(1), Since: ago(2), Began: ago(3), Harm: ago(4), FaultSince: ago(6),
		Log: &health.LogLine{Source: "etcd", Time: ago(5), Text: "no space", Fatal: true}, Names: fault.Names{fault.UnitBlank: "etcd"},
	}
	problem.Describe("disk / is full", "0 bytes")
	_, key := signer.Signer()
	sent := frame.Sign(frame.Head{
		Node: "n1", Version: frame.Version{Epoch: 2, Number: 3}, Lease: time.Second, Left: true, OK: 4, Address: "n1:7996", By: "n2",
		Schema: frame.Hash{1}, Identity: frame.Hash{2}, Facts: frame.Hash{3},
		Problems: []health.Result{problem},
		Ignored:  []health.Result{{Check: "link", Ignored: true, Observed: now, Since: now}},
	}, []float64{-1.5}, now, "test", key)

	encoded := decompress(t, sent.Raw)
	serialized := file.Expect("Frame", encoded, fmt.Sprintf(`
		head {
			node: "n1" epoch: 2 number: 3 lease_ms: 1000 left: true ok: 4 address: "n1:7996" by: "n2"
			schema: %q identity: %q facts: %q values: %q
			problems { %s } ignored { check: "link" }
		}
		signature: %q values { exponents: "\xfd" mantissas: -1500 }`,
		sent.Schema[:], sent.Identity[:], sent.Facts[:], sent.Values[:], problemText, field(t, encoded, 2)))
	got, err := frame.Parse(frame.Compress(serialized), now)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(sent.Head, got.Head); diff != "" {
		t.Error(diff)
	}
}

func compareIdentity(t *testing.T, file *prototest.File, signer *credentials.Credentials) {
	t.Helper()
	identity, key := signer.Signer()
	encoded := decompress(t, identity)
	want := fmt.Sprintf("certificates: %q key: %q signature: %q", field(t, encoded, 1), key.Public(), field(t, encoded, 3))
	serialized := file.Expect("Identity", encoded, want)
	if _, err := signer.FrameKey("n1", frame.Compress(serialized), time.Now()); err != nil {
		t.Error(err)
	}
}

func compareSchema(t *testing.T, file *prototest.File) {
	t.Helper()
	series := health.Series{Labels: []health.Label{{Name: "device", Value: "sda"}}, Bounds: []float64{0.5, 1}}
	family := health.Family{Name: "fsync", Help: "Time.", Type: health.Histogram, Series: []health.Series{series}}
	schema := &health.Schema{Version: "1.2.3", Families: []health.Family{family}}
	sent, err := frame.NewSchema(schema, nil)
	if err != nil {
		t.Fatal(err)
	}
	serialized := file.Expect("Schema", decompress(t, sent.Raw),
		`version: "1.2.3" families { name: "fsync" help: "Time." type: 4 series { labels: ["device", "sda"] bounds: [0.5, 1] } }`)
	if got, err := frame.ParseSchema(frame.Compress(serialized)); err != nil || !got.Series.Equal(schema) {
		t.Errorf("read %+v, %v", got, err)
	}
}

func compareFacts(t *testing.T, file *prototest.File) {
	t.Helper()
	facts := health.Facts{{Name: health.Installation, Subject: "installer", Value: "k3s"}}
	encoded, err := frame.EncodeFacts(facts)
	if err != nil {
		t.Fatal(err)
	}
	serialized := file.Expect("Facts", encoded, `facts { name: "installation" subject: "installer" value: "k3s" }`)
	if got, err := frame.ParseFacts(frame.Compress(serialized)); err != nil || !cmp.Equal(got, facts) {
		t.Errorf("read %+v, %v", got, err)
	}
}

func decompress(t *testing.T, raw []byte) []byte {
	t.Helper()
	encoded, err := frame.Decompress(raw)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

// field returns a field whose content is random, such as a signature.
func field(t *testing.T, message []byte, number protowire.Number) (content []byte) {
	t.Helper()
	if err := frame.Fields(message, func(n protowire.Number, v frame.Value) error {
		if n == number {
			content = v.Bytes
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return content
}
