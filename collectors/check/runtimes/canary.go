package runtimes

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/base/blocking"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
	"github.com/grapevine-mesh/grapevine/internal/containers"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/network/probe"
)

// Canary is a small container that is created, run and removed again. No image is pulled.
type Canary struct {
	// Mode is "auto": run a test container if its image is on the node; "always": load a missing image
	// into Docker, and report unknown if it is missing in a CRI runtime; or "never".
	Mode     string        `yaml:"mode"`
	Interval time.Duration `yaml:"interval"` // from one test container to the next
	Image    string        `yaml:"image"`    // with its tag
	Command  []string      `yaml:"command"`  // what the test container runs; it has to exit with code 0
}

// Validate returns an error for the first value that is not possible.
func (c Canary) Validate() error {
	switch {
	case !slices.Contains([]string{"auto", "always", "never"}, c.Mode):
		return check.Invalid("mode", "%.50q is not auto, always or never", c.Mode)
	case c.Interval < 10*time.Second || c.Interval > 24*time.Hour:
		return check.Invalid("interval", "%v is not between 10s and 24h", c.Interval)
	case c.Image == "":
		return check.Invalid("image", "must be set")
	case len(c.Command) == 0:
		return check.Invalid("command", "must be set")
	}
	return nil
}

// canaryResult is the result of the last canary.
type canaryResult struct {
	err  error
	took time.Duration
	next time.Time // when the next one is due

	began  time.Time
	stalls uint64 // of the node's pods, when it began
}

// minCanaryPause limits how often waiting pods bring a canary forward.
const minCanaryPause = 15 * time.Second

// isCanaryDue reports whether the interval is over, or pods have begun or ceased to wait for the runtime.
func (c *checkedRuntime) isCanaryDue(now time.Time, last *canaryResult) bool {
	if last == nil || !now.Before(last.next) {
		return true
	}
	return c.pods.Stalls() != last.stalls && now.Sub(last.began) >= minCanaryPause
}

// checkCanary runs a canary if one is due, and judges the last one that has ended.
func (c *checkedRuntime) checkCanary(ctx context.Context, r *check.Report, subject *check.Subject) {
	last := c.lastCanary.Load()
	var runningErr error // why the canary has not ended in this run
	if c.isCanaryDue(r.Now(), last) {
		runningErr = c.runCanary(ctx, r.Now(), last)
		last = c.lastCanary.Load()
	}
	stuck, isRunning := errors.AsType[*blocking.Stuck](runningErr)
	if isRunning {
		subject.Took(stuck.For, c.settings.Thresholds.Canary, "has not finished a container after %s")
	}
	switch {
	case last != nil:
		c.judgeCanary(r, subject, last)
	case isRunning: // usual on a busy node, and no finding below the threshold
		subject.Note("responds, and its first test container is still running")
		r.Pending()
	default:
		subject.Unknown("has not run a test container yet: %v", runningErr)
	}
}

func (c *checkedRuntime) judgeCanary(r *check.Report, subject *check.Subject, last *canaryResult) {
	missingImage, isImageMissing := errors.AsType[*containers.NoImage](last.err)
	if isImageMissing && c.settings.Canary.Mode == "always" {
		subject.Unknown("cannot be tested with a container: %v", missingImage)
		return
	}
	if isImageMissing || errors.Is(last.err, containers.ErrInterrupted) {
		subject.Note("responds, but was not tested with a container: %v", last.err)
		return
	}
	c.metrics.canarySuccess.Bool(r, last.err == nil, c.Path())
	c.metrics.canaryDuration.Set(r, last.took.Seconds(), c.Path())
	if last.err == nil {
		subject.Took(last.took, c.settings.Thresholds.Canary, "takes %s to create, run and remove a container")
		return
	}
	finding := subject.Critical("cannot run a container: %s", containers.ShortenError(last.err))
	switch reason := last.err.Error(); {
	case strings.Contains(reason, "no space left on device"):
		finding.Is(fault.NoSpace).Blames(fault.FullDisk)
	case strings.Contains(reason, "sandbox image"): // a kubelet that is short of disk space removes it
		finding.Is(fault.NoPodImage).Fills(fault.ImageBlank, text.QuotedAfter(reason, "sandbox image "))
	case strings.Contains(reason, "expected cgroupsPath"):
		finding.Is(fault.CgroupDriver)
	case !probe.TimedOut(last.err): // otherwise the runtime is slow
		finding.Is(fault.NoContainers)
	}
}

// runCanary runs a canary and stores its result. If that takes longer than ctx, it continues, and the
// error is a *blocking.Stuck.
func (c *checkedRuntime) runCanary(ctx context.Context, now time.Time, last *canaryResult) error {
	_, err := c.canary.Do(ctx, func(enter func(step string)) (struct{}, error) {
		enter("the canary")
		stalls := c.pods.Stalls()
		result := c.runContainers()
		result.began = now
		result.stalls = stalls
		result.next = c.nextCanary(now, result, last)
		c.lastCanary.Store(result)
		return struct{}{}, nil
	})
	return err
}

// nextCanary returns when the next canary is due. After the first bad one that is at once, because it may
// have been an accident.
func (c *checkedRuntime) nextCanary(now time.Time, result, last *canaryResult) time.Time {
	interval := c.settings.Canary.Interval
	switch {
	case !c.isBad(result):
		return now.Add(interval)
	case last != nil && c.isBad(last):
		return now.Add(min(time.Minute, interval))
	}
	return now
}

// isBad reports whether a canary has failed or was slow.
func (c *checkedRuntime) isBad(result *canaryResult) bool {
	if _, isImageMissing := errors.AsType[*containers.NoImage](result.err); isImageMissing {
		return false
	}
	return result.err != nil || c.settings.Thresholds.Canary.IsReachedBy(result.took)
}

const (
	// canaryTimeout is the timeout of the kubelet for requests to the runtime.
	canaryTimeout = 2 * time.Minute
	// maxAttempts is how many containers are started if the kubelet removes them before they end.
	maxAttempts = 4
)

// runContainers runs containers until one is not interrupted.
func (c *checkedRuntime) runContainers() *canaryResult {
	ctx, cancel := context.WithTimeout(c.stopped, canaryTimeout)
	defer cancel()
	result := &canaryResult{}
	for range maxAttempts {
		start := time.Now()
		result.err = c.runContainer(ctx)
		result.took = time.Since(start)
		if !errors.Is(result.err, containers.ErrInterrupted) {
			break
		}
	}
	return result
}

// runContainer runs one container and removes it. A quarter of the time is left for removing it.
func (c *checkedRuntime) runContainer(ctx context.Context) error {
	runCtx, cancel := check.Part(ctx, 0.75)
	defer cancel()
	canary := c.settings.Canary
	image, err := containers.FindImage(runCtx, c.Runtime, canary.Image, canary.imageToLoad())
	if err != nil {
		return err
	}
	owner := containers.Owner{Name: rand.Text(), Until: time.Now().Add(canaryTimeout)}
	container, err := c.Start(runCtx, containers.Spec{Owner: owner, Name: "grapevine-canary", Image: image, Command: canary.Command})
	if err == nil {
		err = c.Wait(runCtx, container)
	}
	_, removeErr := c.Remove(ctx, owner.Name)
	return cmp.Or(err, removeErr)
}

// imageToLoad returns an image with the binary of the agent, or nil if a missing image is not to be
// loaded.
func (c Canary) imageToLoad() *containers.Image {
	if c.Mode != "always" || !containers.IsDefaultImage(c.Image) {
		return nil
	}
	agent, err := os.Executable()
	if err != nil {
		return nil
	}
	return &containers.Image{Names: []string{c.Image}, Binary: agent}
}
