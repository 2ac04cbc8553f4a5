package web

import (
	"bytes"
	"encoding/json"
	"net/http"
)

// status answers with the status as JSON. In a large incident its lists have tens of megabytes, and
// encoding/json needs three times the size of what it encodes. So their elements are encoded one by one.
func (s *server) status(w http.ResponseWriter, _ *http.Request) {
	status := s.Diagnosis.Status()
	outline := status
	outline.Causes = status.Causes[:0]
	outline.Unexplained = status.Unexplained[:0]
	outline.Problems = status.Problems[:0]
	rest, err := json.Marshal(outline)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	writeBody(w, http.StatusOK, "application/json", nil)
	rest = fillList(w, rest, "causes", status.Causes)
	rest = fillList(w, rest, "unexplained", status.Unexplained)
	rest = fillList(w, rest, "problems", status.Problems)
	_, _ = w.Write(append(rest, '\n')) // the response is buffered
}

// fillList writes outline up to the empty list of that name, and then the elements. It returns the rest of
// outline. No text can look like the list, because its quotes are escaped.
func fillList[T any](w http.ResponseWriter, outline []byte, name string, elements []T) (rest []byte) {
	if len(elements) == 0 {
		return outline
	}
	opening := []byte(`"` + name + `":[`)
	inside := bytes.Index(outline, opening) + len(opening)
	before := outline[:inside]
	for i := range elements {
		element, err := json.Marshal(&elements[i])
		if err != nil {
			panic(err) // the response has begun: recoverPanics logs the error and closes the connection
		}
		_, _ = w.Write(before)
		_, _ = w.Write(element)
		before = []byte(",")
	}
	return outline[inside:]
}
