package podstart

import (
	"fmt"
	"testing"
)

var registryCases = cases{
	"only the event has the error of a pull": {"critical registry", func(s *scene) {
		s.addPull("a", "")
		s.event("Failed", `Failed to pull image "a": 503 Service Unavailable`)
	}},
	"registry fails for two images": {"critical registry/: registry r.example does not", func(s *scene) {
		s.addPull("r.example/a", noAnswer)
		s.addPull("r.example/b", noAnswer)
	}},
	"registry that has worked": {"critical registry", func(s *scene) {
		s.addPull("r.example/a", noAnswer)
		s.add("", fmt.Sprintf(`"containerStatuses": [{"image": "r.example/b:1", "imageID": "r.example/b@sha256:%064d"}]`, 0))
	}},
	"expired login": {"critical registry", func(s *scene) {
		for _, name := range []string{"a", "b", "c"} {
			s.addPull(name, "401 Unauthorized").Namespace = name
		}
	}},
	"no space for images": {"critical pod-start/no-images", func(s *scene) {
		s.addPull("a", "no space left on device")
		s.addPull("b", "no space left on device")
	}},
	"wrong tags": {"", func(s *scene) {
		s.addPull("a:x", "not found")
		s.addPull("b:x", "manifest unknown")
	}},
	"wrong registry": {"", func(s *scene) {
		s.addPull("typo.example/a", noAnswer)
		s.addPull("typo.example/a", noAnswer)
	}},
	"missing pull secret": {"", func(s *scene) {
		for _, name := range []string{"a", "b", "c"} {
			s.addPull(name, "401 Unauthorized")
		}
	}},
	"images that were not loaded": {"", func(s *scene) {
		s.addPull("localhost/a", noAnswer)
		s.addPull("localhost/b", noAnswer)
	}},
	"the runtime cannot inspect images": {"", func(s *scene) {
		findFailedPull(s.addPull("a", "dial unix: connection refused")).State.Waiting.Reason = "ImageInspectError"
		findFailedPull(s.addPull("b", "dial unix: connection refused")).State.Waiting.Reason = "ImageInspectError"
	}},
	"an image of the registry was loaded from a file": {"", func(s *scene) {
		s.addPull("r.example/a", noAnswer)
		s.add("", fmt.Sprintf(`"containerStatuses": [{"image": "r.example/b:1", "imageID": "r.example/import@sha256:%064d"}]`, 0))
	}},
	"only another registry has worked": {"", func(s *scene) {
		s.addPull("typo.example/a", noAnswer)
		s.add("", fmt.Sprintf(`"containerStatuses": [{"image": "r.example/b:1", "imageID": "r.example/b@sha256:%064d"}]`, 0))
	}},
	"two teams lack a pull secret": {"", func(s *scene) {
		s.addPull("a", "401 Unauthorized")
		s.addPull("b", "401 Unauthorized").Namespace = "blog"
	}},
}

func TestRegistry(t *testing.T) { registryCases.run(t) }
