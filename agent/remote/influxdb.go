package remote

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/influxdata/line-protocol/v2/lineprotocol"
	"github.com/prometheus/common/model"
)

// influxDB accepts line protocol at /write or /api/v2/write. Series have the same form as when InfluxDB
// receives them by Prometheus remote write: the measurement is the name of the metric, the tags are the
// labels, and the field is "value".
type influxDB struct{ endpoint }

func newInfluxDB(e endpoint) influxDB {
	query := e.url.Query()
	query.Set("precision", "ms")
	e.url.RawQuery = query.Encode()
	return influxDB{e}
}

// encode leaves out infinity and NaN, which InfluxDB does not have. So it has no stale markers either.
func (influxDB) encode(samples []sample, at time.Time) (batch []byte, unstorable int) {
	var lines lineprotocol.Encoder
	lines.SetPrecision(lineprotocol.Millisecond)
	for _, s := range samples {
		if isStaleMarker(s.value) {
			continue
		}
		value, ok := lineprotocol.FloatValue(s.value)
		if !ok {
			unstorable++
			continue
		}
		lines.StartLine(toInfluxText(s.name))
		for _, tag := range tagsOf(s.labels) {
			lines.AddTag(tag.key, tag.value)
		}
		lines.AddField("value", value)
		lines.EndLine(at)
		if lines.Err() != nil { // the encoder has removed the line
			unstorable++
			lines.ClearErr()
		}
	}
	if len(lines.Bytes()) == 0 {
		return nil, unstorable
	}
	return compress(lines.Bytes()), unstorable
}

func compress(lines []byte) []byte {
	var compressed bytes.Buffer // writing to it never fails
	w := gzip.NewWriter(&compressed)
	_, _ = w.Write(lines)
	_ = w.Close()
	return compressed.Bytes()
}

type tag struct{ key, value string }

// reservedTags are keys for which InfluxDB drops a point.
var reservedTags = []string{"_field", "_measurement", "time"}

// tagsOf returns the labels as tags, sorted by key. Reserved keys get the prefix with which Prometheus, too,
// renames labels.
func tagsOf(labels []string) (tags []tag) {
	for i := 0; i < len(labels); i += 2 {
		if labels[i] == model.MetricNameLabel {
			continue
		}
		key := labels[i]
		if slices.Contains(reservedTags, key) {
			key = "exported_" + key
		}
		tags = append(tags, tag{key: key, value: toInfluxText(labels[i+1])})
	}
	slices.SortFunc(tags, func(a, b tag) int { return strings.Compare(a.key, b.key) })
	return tags
}

// toInfluxText changes what line protocol cannot have in a name or a tag. Control characters become what Go
// writes for them, such as \n. After a backslash at the end, which would escape the next separator, comes a
// space.
func toInfluxText(text string) string {
	isControl := func(r rune) bool { return r < ' ' || r == 0x7f || r == utf8.RuneError }
	if strings.ContainsFunc(text, isControl) {
		var escaped strings.Builder
		for _, r := range text {
			if isControl(r) {
				escaped.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
			} else {
				escaped.WriteRune(r)
			}
		}
		text = escaped.String()
	}
	if strings.HasSuffix(text, `\`) {
		text += " "
	}
	return text
}

// split returns batches of at most maxSeries lines.
func (influxDB) split(batch []byte) ([][]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(batch))
	if err != nil {
		return nil, fmt.Errorf("decompressing a batch: %w", err)
	}
	content, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("decompressing a batch: %w", err)
	}
	lines := slices.Collect(bytes.Lines(content))
	if len(lines) <= maxSeries {
		return [][]byte{batch}, nil
	}
	var parts [][]byte
	for part := range slices.Chunk(lines, maxSeries) {
		parts = append(parts, compress(bytes.Join(part, nil)))
	}
	return parts, nil
}

// send tries again later if the database or the credentials are missing, because somebody may still be
// setting them up.
func (i influxDB) send(ctx context.Context, batch []byte) error {
	answer, err := i.post(ctx, http.Header{"Content-Encoding": {"gzip"}}, batch)
	if err != nil {
		return err
	}
	return errorOf(answer, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound)
}
