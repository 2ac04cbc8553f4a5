package web

import (
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Each incident on the page of the history has a link to its own report, also one that has happened twice.
func TestReportLinks(t *testing.T) {
	cfg, _ := testConfig()
	cfg.Diagnosis = loadStatus(t, "recorded")
	cfg.History = savedHistory{}
	h := newHandler(cfg)
	page := request(h, "GET", "/history?from=2026-12-13&to=2026-12-23", "Accept", "text/html").Body.String()
	var got []string
	for _, link := range regexp.MustCompile(`href="\./(report\?[^"]*)"`).FindAllStringSubmatch(page, -1) {
		target := "/" + html.UnescapeString(link[1])
		markdown := request(h, "GET", target).Body.String()
		lines := strings.Split(markdown, "\n")
		got = append(got, lines[0]+" "+strings.TrimPrefix(lines[3], "- **Began:** "))

		w := request(h, "GET", target, "Accept", "text/html")
		if !strings.Contains(html.UnescapeString(w.Body.String()), "<code hidden>"+markdown+"</code>") {
			t.Errorf("%s has other Markdown to copy: %s", target, w.Body)
		}
		expectText(t, readPage(t, w), []string{"Timeline", "History of this time"}, "Gap")
	}
	want := []string{
		"# Incident: Cluster DNS does not answer 2026-12-13 11:02:00 UTC",
		"# Incident: Cluster DNS does not answer 2026-12-13 11:40:00 UTC",
		"# Incident: `cp-1` is unreachable: it is down or cut off 2026-12-18 06:20:00 UTC",
		"# Incident: `/var/lib/containerd` is full on 3 nodes 2026-12-22 01:38:00 UTC",
		"# Incident: containerd answers after 2.4 s 2026-12-17 20:11:00 UTC",
		"# Incident: Cluster DNS answers after 0.9 s 2026-12-21 20:32:00 UTC",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
	for target, code := range map[string]int{"/report?at=yesterday": 400, "/report?at=2026-12-20T12:00": 404, "/report?cause=none": 404} {
		if w := request(h, "GET", target); w.Code != code {
			t.Errorf("%s: %d %s", target, w.Code, w.Body)
		}
	}
}

func TestReportNamesTheCluster(t *testing.T) {
	cfg, _ := testConfig()
	saved := loadStatus(t, "recorded")
	saved.status.Cluster = "prod-paris"
	cfg.Diagnosis = saved
	cfg.History = savedHistory{}
	h := newHandler(cfg)
	if markdown := request(h, "GET", "/report").Body.String(); !strings.Contains(markdown, "\n\n- **Cluster:** `prod-paris`\n") {
		t.Errorf("the report does not name the cluster: %s", markdown)
	}
	for _, path := range []string{"/", "/report", "/runbooks/"} {
		page := request(h, "GET", path, "Accept", "text/html").Body.String()
		if !strings.Contains(page, " · prod-paris</title>") || !strings.Contains(page, "<span>prod-paris</span>") {
			t.Errorf("the title or the header of %s does not name the cluster: %s", path, page)
		}
	}
}
