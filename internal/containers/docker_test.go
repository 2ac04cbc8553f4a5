package containers

import (
	"bytes"
	"context"
	"debug/elf"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// fakeDocker is a Docker daemon that answers each request with a fixed response.
type fakeDocker struct {
	// responses are by method and path without the version of the API: "GET /info". A request that is
	// missing here fails with the status 404.
	responses map[string]string

	mu       sync.Mutex
	requests []string
	created  []byte // body of the request that has created a container
}

var apiVersion = regexp.MustCompile(`^/v[0-9.]+`)

func (f *fakeDocker) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	request := r.Method + " " + apiVersion.ReplaceAllString(r.URL.Path, "")
	body, _ := io.ReadAll(r.Body)
	f.mu.Lock()
	f.requests = append(f.requests, request)
	if request == "POST /containers/create" {
		f.created = body
	}
	f.mu.Unlock()
	w.Header().Set("Api-Version", "1.44")
	w.Header().Set("Content-Type", "application/json")
	response, ok := f.responses[request]
	switch {
	case strings.HasSuffix(request, " /_ping"):
	case !ok:
		w.WriteHeader(http.StatusNotFound)
		_, _ = fmt.Fprintf(w, `{"message": "no response to %s"}`, request)
	default:
		_, _ = io.WriteString(w, response)
	}
}

// startFakeDocker serves the daemon on a socket of a node.
func startFakeDocker(t *testing.T, responses map[string]string) (Runtime, *fakeDocker) {
	t.Helper()
	fake := &fakeDocker{responses: responses}
	files := tempNode(t)
	server := httptest.NewUnstartedServer(fake)
	_ = server.Listener.Close()
	server.Listener = listen(t, files, dockerSocket)
	server.Start()
	t.Cleanup(server.Close)
	return findRuntime(t, Docker, files, dockerSocket), fake
}

func TestDockerStatus(t *testing.T) {
	docker, _ := startFakeDocker(t, map[string]string{"GET /info": "{}"})
	_, err := docker.Status(t.Context())
	try.Must(t, err)

	docker, _ = startFakeDocker(t, nil)
	_, err = docker.Status(t.Context())
	failure := docker.ExplainError(err, time.Second)
	reason := failure.String()
	known := failure.Status == health.Critical
	if reason != "returns an error: no response to GET /info" || !known {
		t.Errorf("%s, %v", reason, known)
	}

	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	_, err = docker.Status(ctx)
	if reason := docker.ExplainError(err, time.Second).String(); !strings.HasPrefix(reason, "does not respond") {
		t.Error(reason)
	}
}

func TestDockerImage(t *testing.T) {
	const missing = "[]"
	static := &Image{Names: []string{"grapevine:run-1"}, Binary: writeProgram(t, elf.EM_X86_64)}
	dynamic := &Image{Names: []string{"grapevine:run-1"}, Binary: writeProgram(t, elf.EM_X86_64, elf.PT_INTERP)}
	for name, c := range map[string]struct {
		list     string // response to the list of images
		load     *Image
		loaded   string // response to the request that loads an image
		wantName string
		wantErr  string
	}{
		"present":             {`[{"Id": "sha256:1"}]`, nil, "", "localhost/grapevine:1", ""},
		"missing":             {missing, nil, "", "", "Docker has no image localhost/grapevine:1: load it with"},
		"loaded":              {missing, static, `{"stream": "Loaded image"}`, "grapevine:run-1", ""},
		"needs libraries":     {missing, dynamic, "", "", "build it with CGO_ENABLED=0"},
		"cannot be loaded":    {missing, static, `{"stream": "Loading"}{"error": "no space left"}`, "", "loading the image: no space left"},
		"response is cut off": {missing, static, `{"stream": "Loa`, "", "loading the image: unexpected EOF"},
	} {
		t.Run(name, func(t *testing.T) {
			docker, _ := startFakeDocker(t, map[string]string{"GET /images/json": c.list, "POST /images/load": c.loaded})
			got, err := docker.Image(t.Context(), DefaultImage, c.load)
			expectError(t, err, c.wantErr)
			if got != c.wantName {
				t.Errorf("%q, want %q", got, c.wantName)
			}
		})
	}
}

func TestDockerStart(t *testing.T) {
	responses := map[string]string{
		"POST /networks/create":     `{"Id": "n1"}`,
		"POST /containers/create":   `{"Id": "c1"}`,
		"POST /containers/c1/start": "",
		"GET /containers/c1/json":   `{"Id": "c1", "NetworkSettings": {"Networks": {"shared": {"IPAddress": "172.18.0.2"}}}}`,
	}
	docker, fake := startFakeDocker(t, responses)
	spec := Spec{Owner: Owner{Name: "run-1"}, Name: "server", Image: "grapevine", Command: []string{"/grapevine", "smoke-pod"}, Network: "shared"}
	container, err := docker.Start(t.Context(), spec)
	try.Must(t, err)
	if container.Addr.String() != "172.18.0.2" {
		t.Errorf("its address is %v", container.Addr)
	}
	if !slices.Contains(fake.requests, "POST /networks/create") {
		t.Errorf("it has not created the network: %q", fake.requests)
	}
	var created struct {
		Entrypoint []string
		Cmd        []string
		User       string
		Labels     map[string]string
		HostConfig struct{ NetworkMode string }
	}
	try.Must(t, json.Unmarshal(fake.created, &created))
	if !slices.Equal(created.Entrypoint, []string{"/grapevine"}) || !slices.Equal(created.Cmd, []string{"smoke-pod"}) ||
		created.User != "65534" || created.Labels[ownerLabel] != "run-1" || created.HostConfig.NetworkMode != "shared" {
		t.Errorf("%+v", created)
	}

	// Without a network it needs none, and Docker chooses a name.
	docker, fake = startFakeDocker(t, responses)
	spec.Network = ""
	_, err = docker.Start(t.Context(), spec)
	try.Must(t, err)
	if slices.Contains(fake.requests, "POST /networks/create") || !bytes.Contains(fake.created, []byte(`"NetworkMode":"none"`)) {
		t.Errorf("%q, %s", fake.requests, fake.created)
	}

	for request, wantErr := range map[string]string{
		"POST /networks/create":     "creating a network: ",
		"POST /containers/create":   "creating it: ",
		"POST /containers/c1/start": "starting it: ",
	} {
		incomplete := make(map[string]string)
		for r, response := range responses {
			if r != request {
				incomplete[r] = response
			}
		}
		docker, _ := startFakeDocker(t, incomplete)
		_, err := docker.Start(t.Context(), Spec{Name: "server", Image: "grapevine", Command: []string{"/grapevine"}, Network: "shared"})
		expectError(t, err, wantErr)
	}
}

func TestDockerWait(t *testing.T) {
	for response, wantErr := range map[string]string{
		`{"StatusCode": 0}`: "",
		`{"StatusCode": 3}`: "it ended with exit code 3",
		`the proxy failed`:  "waiting for its end: the proxy failed",
	} {
		docker, _ := startFakeDocker(t, map[string]string{"POST /containers/c1/wait": response})
		expectError(t, docker.Wait(t.Context(), &Container{id: "c1"}), wantErr)
	}
}

func TestDockerLogs(t *testing.T) {
	// Docker puts a header before each part: the stream, three zeros and the length.
	var log bytes.Buffer
	for stream, text := range []string{"", "to stdout\n", "to stderr\n"} {
		try.Must(t, binary.Write(&log, binary.BigEndian, [2]uint32{uint32(stream) << 24, uint32(len(text))}))
		log.WriteString(text)
	}
	docker, _ := startFakeDocker(t, map[string]string{"GET /containers/c1/logs": log.String()})
	got, err := docker.Logs(t.Context(), &Container{id: "c1"})
	if err != nil || got != "to stdout\nto stderr\n" {
		t.Errorf("%q, %v", got, err)
	}
	_, err = docker.Logs(t.Context(), &Container{id: "c2"})
	expectError(t, err, "no response to GET /containers/c2/logs")
}

func TestDockerRemove(t *testing.T) {
	encodeLabels := func(o Owner) string {
		encoded, err := json.Marshal(o.labels())
		try.Must(t, err)
		return string(encoded)
	}
	mine := encodeLabels(Owner{Name: "a", Until: time.Now().Add(time.Hour)})
	other := encodeLabels(Owner{Name: "b", Until: time.Now().Add(time.Hour)})
	responses := map[string]string{
		"GET /containers/json":  fmt.Sprintf(`[{"Id": "c1", "Names": ["/mine"], "Labels": %s}, {"Id": "c2", "Names": ["/other"], "Labels": %s}]`, mine, other),
		"GET /networks":         fmt.Sprintf(`[{"Id": "n1", "Name": "shared", "Labels": %s}]`, mine),
		"GET /images/json":      fmt.Sprintf(`[{"Id": "i1", "RepoTags": ["grapevine:run-1"], "Labels": %s}]`, mine),
		"DELETE /containers/c1": "",
		"DELETE /networks/n1":   "",
		"DELETE /images/i1":     "[]",
	}
	want := []string{"container /mine", "network shared", "image grapevine:run-1"}
	docker, fake := startFakeDocker(t, responses)
	removed, err := docker.Remove(t.Context(), "a")
	if err != nil || !slices.Equal(removed, want) || slices.Contains(fake.requests, "DELETE /containers/c2") {
		t.Errorf("%q, %v after %q", removed, err, fake.requests)
	}

	// What cannot be removed is an error, and the rest is removed anyway.
	delete(responses, "DELETE /containers/c1")
	docker, fake = startFakeDocker(t, responses)
	removed, err = docker.Remove(t.Context(), "a")
	expectError(t, err, "no response to DELETE /containers/c1")
	if !slices.Equal(removed, want) || !slices.Contains(fake.requests, "DELETE /images/i1") {
		t.Errorf("%q after %q", removed, fake.requests)
	}
}
