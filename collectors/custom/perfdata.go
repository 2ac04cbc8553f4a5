package custom

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/grapevine-mesh/grapevine/internal/base/lazy"
	"github.com/grapevine-mesh/grapevine/internal/base/plaintext"
	"github.com/grapevine-mesh/grapevine/internal/base/text"
)

// maxPerfdata limits the measurements of a script.
const maxPerfdata = 64

// measurement is an item of a script's performance data, in a base unit.
type measurement struct {
	label string
	unit  string
	value float64
}

var (
	// perfdataItem is 'label'=value[unit];warn;crit;min;max.
	perfdataItem = lazy.MustCompile(`('(?:[^']|'')+'|[^\s=']+)=([^\s;]*)(?:;\S*)?`)
	// number is a value with its unit. What follows a decimal comma or a second point is no unit.
	number = lazy.MustCompile(`^([-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?)((?:[^\d.,:/+-].*)?)$`)
)

// output is what a script has printed.
type output struct {
	message    string
	data       []measurement
	notNumbers map[string]string // other values, by label, such as "U" for one that is not known
	limit      string            // that the output has exceeded, such as "64 KiB"; empty if all was read
}

// readOutput parses as much as was kept of the output of a script.
func readOutput(stdout *text.Output) output {
	printed := string(plaintext.Decode([]byte(stdout.String())))
	if !stdout.IsTruncated {
		return parseOutput(printed)
	}
	if end := strings.LastIndexAny(printed, " \n"); end >= 0 {
		printed = printed[:end] // the last number may lack digits
	}
	o := parseOutput(printed)
	o.limit = cmp.Or(o.limit, text.Size(text.MaxOutput))
	return o
}

// parseOutput splits "message | data", lines of long text, and "| more data" up to the end.
func parseOutput(printed string) output {
	firstLine, rest, _ := strings.Cut(printed, "\n")
	message, perfdata, _ := strings.Cut(firstLine, "|")
	_, more, _ := strings.Cut(rest, "|")
	o := output{message: message, notNumbers: map[string]string{}}
	for i, match := range perfdataItem.FindAllStringSubmatch(perfdata+" "+more, maxPerfdata+1) {
		if i == maxPerfdata {
			o.limit = strconv.Itoa(maxPerfdata) + " measurements"
			break
		}
		label := text.Clip(strings.ReplaceAll(strings.Trim(match[1], "'"), "''", "'"), 100)
		printedValue := strings.TrimSuffix(match[2], ",") // some scripts separate items with commas
		value, unit, ok := parseValue(printedValue)
		if !ok {
			o.notNumbers[label] = text.Clip(printedValue, 40)
			continue
		}
		o.data = append(o.data, measurement{label, unit, value})
	}
	return o
}

// parseValue returns a value such as "250ms" in its base unit. It is false if that is no number.
func parseValue(printed string) (value float64, unit string, ok bool) {
	parts := number.FindStringSubmatch(replaceDecimalComma(printed))
	if parts == nil {
		return 0, "", false
	}
	value, err := strconv.ParseFloat(parts[1], 64)
	if err != nil {
		return 0, "", false
	}
	unit, factor := baseUnit(parts[2])
	return value * factor, unit, true
}

// numberWithComma has digits on both sides of a comma, and a unit.
var numberWithComma = lazy.MustCompile(`^([-+]?\d+),(\d+)(\D.*)?$`)

// replaceDecimalComma returns "0.734s" for "0,734s", as some locales print it. It does not change "1,234MB", which
// can have two meanings. Times and percentages are not printed with a separator of thousands.
func replaceDecimalComma(printed string) string {
	parts := numberWithComma.FindStringSubmatch(printed)
	if parts == nil {
		return printed
	}
	whole := strings.TrimLeft(parts[1], "+-")
	looksLikeThousands := len(whole) <= 3 && whole[0] != '0' && len(parts[2]) == 3
	hasDecimals := slices.Contains([]string{"s", "ms", "us", "%"}, parts[3])
	if looksLikeThousands && !hasDecimals {
		return printed
	}
	return strings.Replace(printed, ",", ".", 1)
}

// baseUnit returns the base unit for a unit of a script, and the factor between the two.
func baseUnit(unit string) (base string, factor float64) {
	switch unit {
	case "s":
		return "seconds", 1
	case "ms":
		return "seconds", 1e-3
	case "us":
		return "seconds", 1e-6
	case "%":
		return "ratio", 0.01
	case "c":
		return "count", 1
	}
	if i := slices.Index([]string{"B", "KB", "MB", "GB", "TB", "PB"}, strings.ToUpper(unit)); i >= 0 {
		return "bytes", float64(int64(1) << (10 * i)) // scripts count in powers of 1024
	}
	return text.Clip(unit, 20), 1
}
