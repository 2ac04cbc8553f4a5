package web

import (
	"context"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/history"
)

// pieceRoute is where other nodes fetch the history that they lack. Agents up to 0.3.0 answer 503.
const pieceRoute = "/history/piece"

// timesOfRequest returns the fields by the names of their parameters.
func timesOfRequest(r *history.Request) map[string]*time.Time {
	return map[string]*time.Time{"from": &r.From, "to": &r.To, "now": &r.Now}
}

func (s *server) piece(w http.ResponseWriter, r *http.Request) {
	var request history.Request
	for name, t := range timesOfRequest(&request) {
		if err := t.UnmarshalText([]byte(r.URL.Query().Get(name))); err != nil {
			http.Error(w, name+"= is not a time such as 2026-12-24T18:00:00Z", http.StatusBadRequest)
			return
		}
	}
	piece, err := s.Piece(r.Context(), request)
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	writeJSON(w, piece)
}

// HistoryFetcher returns the function by which a history asks other nodes. dial connects to their handler for nodes.
func HistoryFetcher(dial func(ctx context.Context, node string) (net.Conn, error)) func(context.Context, string, history.Request) (history.Piece, error) {
	return func(ctx context.Context, node string, r history.Request) (piece history.Piece, err error) {
		parameters := url.Values{}
		for name, t := range timesOfRequest(&r) {
			parameters.Set(name, t.UTC().Format(time.RFC3339Nano))
		}
		dialNode := func(ctx context.Context) (net.Conn, error) { return dial(ctx, node) }
		err = getLimited(ctx, dialNode, pieceRoute+"?"+parameters.Encode(), history.MaxPieceSize, &piece)
		return piece, err
	}
}
