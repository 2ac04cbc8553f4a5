package lasterror

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// PodError is an error that the kubelet has logged about a pod. It names the pod in one of two ways.
type PodError struct {
	Time time.Time
	Pod  string // namespace/name
	UID  string
	Text string // not masked
}

// volumeOperation matches a failed operation on a volume. Without the part that names the pod, it is the text of the event.
var volumeOperation = lazy.MustCompile(`Error: (\S+ failed for volume "[^"]*") \(UniqueName: "[^"]*"\) pod "[^"]*" \(UID: "([^"]*)"\)(.*)`)

// OfPods returns the errors about pods at the end of the kubelet's log, the oldest first.
func OfPods(ctx context.Context, files nodefiles.Files) (all []PodError) {
	for _, log := range (node{files.Optional()}).readProgram(ctx, distro.Kubelet, nil) {
		for i, r := range log.records {
			if r.level != failure {
				continue
			}
			if r.pod != "" {
				all = append(all, PodError{Time: r.time, Pod: podName(r.pod), Text: r.text})
			} else if match := volumeOperation.FindStringSubmatch(log.records.continued(i)); match != nil {
				all = append(all, PodError{Time: r.time, UID: match[2], Text: match[1] + match[3]})
			}
		}
	}
	return all
}

// podName returns namespace/name for the field pod, which is an object in a log in JSON.
func podName(field string) string {
	var pod struct{ Namespace, Name string }
	if json.Unmarshal([]byte(field), &pod) != nil {
		return field
	}
	return pod.Namespace + "/" + pod.Name
}

// continued returns the text of a record with its further lines, such as the output of mount, as one line.
func (rs records) continued(i int) string {
	const maxFurtherLines = 10
	whole := rs[i].text
	for _, r := range rs[i+1 : min(i+1+maxFurtherLines, len(rs))] {
		if !r.isPlain {
			break
		}
		whole += " " + r.text
	}
	return strings.ReplaceAll(whole, "\n", " ")
}
