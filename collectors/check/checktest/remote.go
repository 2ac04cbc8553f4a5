package checktest

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"testing"

	"go.uber.org/goleak"
	"go.yaml.in/yaml/v3"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/network/neighbours"
	"github.com/grapevine-mesh/grapevine/internal/network/probepod"
)

// Mesh is a check.Mesh that a test has made up.
type Mesh struct {
	Others []neighbours.Peer
	Own    []health.Result
	Key    []byte
}

// Peers returns m.Others.
func (m *Mesh) Peers() []neighbours.Peer { return m.Others }

// Results returns m.Own.
func (m *Mesh) Results() []health.Result { return m.Own }

// EchoKeys returns m.Key.
func (m *Mesh) EchoKeys() [][]byte { return [][]byte{m.Key} }

// remoteVariable is set in the processes of Remote.
const remoteVariable = "GRAPEVINE_TEST_REMOTE"

// Main is the TestMain of a package whose tests use Remote.
func Main(m *testing.M, c check.Check) {
	if os.Getenv(remoteVariable) == "" {
		goleak.VerifyTestMain(m)
		return
	}
	if err := serve(c, json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)); !errors.Is(err, io.EOF) {
		panic(err)
	}
}

// Remote is a check in a process of its own: a network namespace has the sockets of its
// processes.
type Remote struct {
	Node     string
	Mesh     Mesh           // may be changed between runs
	Settings check.Settings `json:"-"`
	ProbePod string         // path of its socket; may be set between runs
	Facts    health.Facts   // of another node; may be changed between runs
	YAML     string         // has Settings in requests
	*Checker `json:"-"`     // once started
}

// Start starts the process; command returns one that runs a program where the check is to
// run. It ends with the test.
func (r *Remote) Start(t testing.TB, command func(path string, args ...string) *exec.Cmd) {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := command(program)
	cmd.Env = append(os.Environ(), remoteVariable+"=1")
	cmd.Stderr = os.Stderr
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = in.Close() // ends it
		if err := cmd.Wait(); err != nil {
			t.Errorf("the check on %s: %v", r.Node, err)
		}
	})
	settings, err := yaml.Marshal(r.Settings)
	if err != nil {
		t.Fatal(err)
	}
	r.YAML = string(settings)
	requests := json.NewEncoder(in)
	responses := json.NewDecoder(out)
	r.Checker = &Checker{once: func(context.Context) (content check.Content, err error) {
		err = errors.Join(requests.Encode(r), responses.Decode(&content))
		return content, err
	}}
}

// serve runs the check for each request.
func serve(c check.Check, requests *json.Decoder, responses *json.Encoder) error {
	r := Remote{Settings: c.Settings()}
	env := Env()
	defer env.Close()
	var checker *Checker // started with the settings of the first request
	for {
		if err := requests.Decode(&r); err != nil {
			return err
		}
		env.Node = r.Node
		env.Mesh = &r.Mesh
		env.Facts = func(name health.FactName) map[string]health.Facts {
			return map[string]health.Facts{"other": slices.DeleteFunc(slices.Clone(r.Facts), func(f health.Fact) bool { return f.Name != name })}
		}
		if r.ProbePod != "" && !env.Probe().Works() {
			pod, _ := probepod.Connect(r.ProbePod) // the next run tries again
			env.ProbePod = func() *probepod.Pod { return pod }
		}
		if checker == nil {
			if err := yaml.Unmarshal([]byte(r.YAML), r.Settings); err != nil {
				return err
			}
			run, err := r.Settings.Start(env)
			if err != nil {
				return err
			}
			checker = Of(run, r.Settings.Schedule().Timeout)
		}
		content, err := checker.once(context.Background())
		if err := errors.Join(err, responses.Encode(content)); err != nil {
			return err
		}
	}
}
