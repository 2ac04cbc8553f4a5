package page

import (
	"embed"
	"html/template"
	"io/fs"
	"math"
	"sync"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/diagnosis"
	"github.com/grapevine-mesh/grapevine/agent/report"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

//go:embed assets
var assets embed.FS

// Assets returns the style sheet, the scripts and the icons. Pages request them below page/.
func Assets() fs.FS {
	files, _ := fs.Sub(assets, "assets") // fails only for an invalid name
	return files
}

//go:embed templates/*.tmpl
var templates embed.FS

// pageTemplate returns the parsed templates. They take half a megabyte, and most agents never show a page.
var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(templateFunctions).ParseFS(templates, "templates/*.tmpl"))
})

var templateFunctions = template.FuncMap{
	"increment":     func(i int) int { return i + 1 },
	"groupList":     func(groups ...diagnosis.Group) []diagnosis.Group { return groups },
	"duration":      formatSeconds,
	"timeUntil":     func(t, now time.Time) string { return text.Duration(t.Sub(now)) },
	"count":         text.Plural,
	"nodeList":      func(names []string) string { return text.List(names, 8) },
	"shortWhere":    shortWhere,
	"unbroken":      unbroken,
	"formatRemedy":  formatRemedy,
	"isLong":        isLong,
	"statusWord":    report.StatusWord,
	"statusCounts":  report.CountStatuses,
	"checkColumns":  checkColumns,
	"checkStatus":   checkStatus,
	"nodesByZone":   nodesByZone,
	"oldestData":    oldestData,
	"describeNode":  describeNode,
	"podsOf":        podsOf,
	"groupWord":     groupWord,
	"otherNodes":    otherNodes,
	"versionCounts": countVersions,
}

// formatSeconds rounds up, so that nothing looks fresher than it is.
func formatSeconds(s float64) string {
	return text.Duration(time.Duration(math.Ceil(s)) * time.Second)
}

// shortWhere names the nodes if that fits into a narrow column, and else counts them.
func shortWhere(nodes []string) string {
	names := diagnosis.ShortNodes(nodes)
	if len(nodes) == 1 || len(names) <= 16 {
		return names
	}
	return text.Plural(len(nodes), "node")
}

// isLong reports whether a command needs the width of the page.
func isLong(command string) bool { return len(command) > 80 }
