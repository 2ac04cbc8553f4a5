package browser

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/history"
	"github.com/grapevine-mesh/grapevine/agent/web/webtest"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// expect fails unless a JavaScript expression has a value, as text.
func (tab Tab) expect(expression, want string) {
	tab.t.Helper()
	got, err := chromedp.Run(tab.Context, chromedp.Evaluate[string]("String("+expression+")"))
	if err != nil || got != want {
		tab.t.Errorf("%s: got %q, %v; want %q", expression, got, err, want)
	}
}

// brokenWords lists the flags, and the numbers with units, that are on more than one line.
const brokenWords = `(() => {
	const broken = [];
	const texts = document.createTreeWalker(document.querySelector("#answer") ?? document.querySelector("main"), NodeFilter.SHOW_TEXT);
	while (texts.nextNode()) {
		for (const match of texts.currentNode.data.matchAll(/--[a-z]+|-quota-bytes|\d (s|min|KiB)\b/g)) {
			if (texts.currentNode.parentElement.closest(".spoken")) continue;
			const range = new Range();
			range.setStart(texts.currentNode, match.index);
			range.setEnd(texts.currentNode, match.index + match[0].length);
			const lines = new Set([...range.getClientRects()].map((box) => box.top));
			if (lines.size > 1) broken.push(match[0] + " at " + innerWidth);
		}
	}
	return broken;
})()`

func TestLineBreaksOnPhones(t *testing.T) {
	page := Open(t)
	a := &agent{address: "127.0.0.1:0"}
	a.show(t, "recorded")
	const command = "etcdctl --cacert=/etc/kubernetes/pki/etcd/healthcheck-client.crt --experimental-initial-corrupt-check-timeout 'a&b'"
	cause := &a.status.Load().Causes[0]
	cause.Next[0].Command = command
	cause.Log = &diagnosis.LastError{LogLine: health.LogLine{Source: "/var/log/pods/kube-system_etcd-cp-1/etcd/0.log", Text: command}, Node: "cp-1"}
	defer a.start(t)()
	page.Do(chromedp.Navigate("http://" + a.address))
	page.expect(`document.querySelector(".command code").innerText`, command)
	for width := int64(320); width <= 430; width += 10 {
		page.Do(chromedp.EmulateViewport(width, 800))
		page.expect(brokenWords, "")
		page.expect(`document.documentElement.scrollWidth <= innerWidth || "too wide at " + innerWidth`, "true")
	}
}

// Flags stay whole in each part of the history, and the navigation fits at each width.
func TestLineBreaksOfHistory(t *testing.T) {
	page := Open(t)
	a := &agent{address: "127.0.0.1:0"}
	a.show(t, "recorded")
	const words = "flag provided but not defined: -quota-bytes, and then -quota-bytes=8589934592 or -quota-bytes"
	logged := &diagnosis.LastError{LogLine: health.LogLine{Source: "/var/log/etcd.log", Text: words}, Node: "cp-1"}
	for i, kind := range []string{history.Change, history.Cause, history.Group} {
		from := a.Status().Time.Add(time.Duration(i-4) * time.Hour)
		span := diagnosis.Span{Status: health.Critical, From: from, To: from.Add(10 * time.Minute)}
		a.past = append(a.past, history.Event{Span: span, Kind: kind, Check: "etcd", Nodes: []string{"cp-1"}, Text: words, Log: logged})
	}
	defer a.start(t)()
	page.Do(chromedp.Navigate("http://" + a.address + "/history"))
	page.expect(`[".cause", ".past", ".listing"].every((part) => document.querySelector(part).innerText.includes("-quota-bytes"))`, "true")
	for _, width := range []int64{320, 340, 360, 375, 390, 410, 430, 770, 910, 1190} {
		page.Do(chromedp.EmulateViewport(width, 800))
		page.expect(brokenWords, "")
		page.expect(`document.documentElement.scrollWidth <= innerWidth || "too wide at " + innerWidth`, "true")
	}
}

// Among a thousand nodes, a silent one is filled with the colour of what is critical.
func TestSilentNodeStandsOut(t *testing.T) {
	page := Open(t)
	a := &agent{address: "127.0.0.1:0", cluster: &webtest.Cluster{Nodes: 1000, Silent: "b-100"}}
	defer a.start(t)()
	page.Do(chromedp.Navigate("http://" + a.address))
	page.expect(`getComputedStyle(document.querySelector("[data-node=b-100] a"), "::before").backgroundColor ==
		getComputedStyle(document.querySelector(".key .critical")).color`, "true")
}

// The saved history has an incident of six minutes.
func TestHistoryOnPhone(t *testing.T) {
	page := Open(t)
	a := &agent{address: "127.0.0.1:0"}
	a.show(t, "recorded")
	defer a.start(t)()
	page.Do(chromedp.EmulateViewport(390, 1600), chromedp.Navigate("http://"+a.address+"/history?since=30d"))
	page.expect(`[...document.querySelectorAll(".month .cause")].filter((day) => day.getBoundingClientRect().width >= 8).length`, "6")
	const elementsBelowTick = `document.elementsFromPoint(
		document.querySelector(".ticks line").getBoundingClientRect().x,
		document.querySelector(".past .what").getBoundingClientRect().y + 5)`
	page.expect(elementsBelowTick+`.some((element) => element.matches("line"))`, "false")
}

func TestCopyFromRunbook(t *testing.T) {
	page := Open(t)
	a := &agent{address: "127.0.0.1:0"}
	defer a.start(t)()
	page.Do(chromedp.Navigate("http://" + a.address + "/runbooks/full-disk"))
	page.expect(`document.querySelector(".command button").checkVisibility() && !document.querySelector("pre")`, "true")
	page.Wait(`(() => {
		document.oncopy = (event) => { window.copied = event.target.value; };
		document.querySelector(".command button").click();
		return true;
	})()`)
	page.expect(`copied == document.querySelector(".command code").textContent.trim()`, "true")
}
