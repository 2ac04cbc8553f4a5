package remote

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/klauspost/compress/snappy"
	writev2 "github.com/prometheus/client_golang/exp/api/remote/genproto/v2"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// remoteWrite is Prometheus remote write 2.0, or 1.0 if the receiver does not know 2.0.
type remoteWrite struct {
	endpoint
	useVersion1 bool // the receiver seems to know 1.0, but not 2.0
	wasRefused  bool // the last request of 2.0 was, perhaps by a receiver that does not know it
}

// encode returns a request of version 2.0.
func (r *remoteWrite) encode(samples []sample, at time.Time) (batch []byte, unstorable int) {
	symbols := writev2.NewSymbolTable()
	request := &writev2.Request{}
	for _, s := range samples {
		metricType := writev2.Metadata_MetricType_value["METRIC_TYPE_"+s.family.GetType().String()]
		request.Timeseries = append(request.Timeseries, &writev2.TimeSeries{
			LabelsRefs: symbols.SymbolizeLabels(s.labels, nil),
			Samples:    []*writev2.Sample{encodeSample(s, at)},
			Metadata: &writev2.Metadata{
				Type:    writev2.Metadata_MetricType(metricType),
				HelpRef: symbols.Symbolize(s.family.GetHelp()),
				UnitRef: symbols.Symbolize(s.family.GetUnit()),
			},
		})
	}
	request.Symbols = symbols.Symbols()
	return compressRequest(request), 0
}

// sampleStart is a field of samples that the Go package does not have yet: when a counter began.
const sampleStart protowire.Number = 3

func encodeSample(s sample, at time.Time) *writev2.Sample {
	encoded := &writev2.Sample{Value: s.value, Timestamp: at.UnixMilli()}
	if !s.start.IsZero() {
		field := protowire.AppendTag(nil, sampleStart, protowire.VarintType)
		field = protowire.AppendVarint(field, uint64(s.start.UnixMilli()))
		encoded.ProtoReflect().SetUnknown(field)
	}
	return encoded
}

func compressRequest(request *writev2.Request) []byte {
	message, _ := request.MarshalVT() // never fails for this type
	return snappy.Encode(nil, message)
}

func decodeRequest(batch []byte) (*writev2.Request, error) {
	message, err := snappy.Decode(nil, batch)
	if err != nil {
		return nil, fmt.Errorf("decompressing a batch: %w", err)
	}
	request := &writev2.Request{}
	if err := proto.Unmarshal(message, request); err != nil {
		return nil, fmt.Errorf("decoding a batch: %w", err)
	}
	for _, s := range request.Timeseries {
		isUnknown := func(symbol uint32) bool { return int(symbol) >= len(request.Symbols) }
		if len(s.LabelsRefs)%2 != 0 || slices.ContainsFunc(s.LabelsRefs, isUnknown) {
			return nil, errors.New("decoding a batch: it is damaged")
		}
	}
	return request, nil
}

// split returns batches of at most maxSeries series. Each has the symbols of all.
func (r *remoteWrite) split(batch []byte) ([][]byte, error) {
	request, err := decodeRequest(batch)
	if err != nil {
		return nil, err
	}
	if len(request.Timeseries) <= maxSeries {
		return [][]byte{batch}, nil
	}
	var parts [][]byte
	for series := range slices.Chunk(request.Timeseries, maxSeries) {
		part := &writev2.Request{Symbols: request.Symbols, Timeseries: series}
		parts = append(parts, compressRequest(part))
	}
	return parts, nil
}

func (r *remoteWrite) send(ctx context.Context, batch []byte) error {
	if r.useVersion1 {
		return r.sendVersion1(ctx, batch)
	}
	answer, err := r.post(ctx, writeHeader("2.0.0", ";proto=io.prometheus.write.v2.Request"), batch)
	if err != nil {
		return err
	}
	isVersion2 := answer.Header.Get("X-Prometheus-Remote-Write-Samples-Written") != ""
	isRefused := answer.Code == http.StatusBadRequest && !isVersion2
	switch {
	case answer.Code == http.StatusUnsupportedMediaType, isSuccess(answer) && !isVersion2:
		// Without the header the receiver has stored nothing, even if it returns 204.
		return r.sendVersion1(ctx, batch)
	case isRefused:
		// It means the samples, and must not get them again. But some receivers of 1.0 always answer like this.
		r.useVersion1 = r.wasRefused
	}
	r.wasRefused = isRefused
	return errorOf(answer)
}

func (r *remoteWrite) sendVersion1(ctx context.Context, batch []byte) error {
	converted, err := toVersion1(batch)
	if err != nil {
		return fmt.Errorf("%w: %w", errRefused, err)
	}
	answer, err := r.post(ctx, writeHeader("0.1.0", ""), converted)
	if err != nil {
		return err
	}
	if answer.Code == http.StatusUnsupportedMediaType && r.useVersion1 {
		r.useVersion1 = false // another server has taken its place
		return r.send(ctx, batch)
	}
	if isSuccess(answer) {
		r.useVersion1 = true
	}
	return errorOf(answer)
}

// writeHeader returns the header of a request. parameter is added to the content type.
func writeHeader(version, parameter string) http.Header {
	return http.Header{
		"Content-Encoding":                  {"snappy"},
		"Content-Type":                      {"application/x-protobuf" + parameter},
		"X-Prometheus-Remote-Write-Version": {version},
	}
}
