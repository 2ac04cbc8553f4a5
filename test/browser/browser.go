// Package browser opens the status page in Chromium.
package browser

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/grapevine-mesh/grapevine/test/need"
	"github.com/grapevine-mesh/grapevine/test/try"
)

// Tab is a tab of a browser. The test fails if the page throws an exception, or does something
// that its content security policy forbids.
type Tab struct {
	Context context.Context

	t *testing.T
}

// Open starts a browser that ends with the test.
func Open(t *testing.T) Tab {
	t.Helper()
	deadline, ok := t.Deadline()
	if !ok {
		deadline = time.Now().Add(time.Hour)
	}
	ctx, stopWaiting := context.WithDeadline(context.Background(), deadline.Add(-time.Minute)) // to say for what the test waited
	ctx, cancel := chromedp.NewContext(ctx, chromedp.WithAllocatorOptions(
		chromedp.ExecPath(need.Cluster(t, "chromium")),
		chromedp.NoSandbox,
		chromedp.DisableGPU,
		chromedp.Flag("disable-quic", true),
		chromedp.Flag("disable-component-update", true),
	))
	messages := chromedp.Console(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for message, err := range messages {
			if err != nil {
				return
			}
			if message.IsException() || message.Source == "security" {
				t.Errorf("%s: %s", message.URL, message.Text)
			}
		}
	}()
	t.Cleanup(func() {
		cancel()
		<-done
		stopWaiting()
	})
	tab := Tab{ctx, t}
	tab.Do(call(emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})) // only then can a click copy
	return tab
}

// call sends a command to the browser.
func call[P, R any](command cdp.Command[P, R], params P) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		_, err := cdp.Call(ctx, target, command, params)
		return err
	})
}

// Do performs actions in the page.
func (tab Tab) Do(actions ...chromedp.Action[chromedp.Void]) {
	tab.t.Helper()
	if err := chromedp.Do(tab.Context, actions...); err != nil {
		tab.t.Fatal(err)
	}
}

// Wait returns when a JavaScript expression is true in the page. It may also click, as a user does.
func (tab Tab) Wait(expression string) {
	tab.t.Helper()
	tab.t.Log(expression)
	asUser := func(p *runtime.EvaluateParams) { p.UserGesture = new(true) }
	try.Must(tab.t, try.Every(50*time.Millisecond).Wait(tab.Context, expression, func(context.Context) error {
		// While the page is loading, the expression may cause an error.
		isTrue, err := chromedp.Run(tab.Context, chromedp.Evaluate[bool](expression, asUser))
		if isTrue {
			return nil
		}
		return errors.Join(errors.New("it is not true"), err)
	}))
}
