package exposition

import (
	"io"

	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// Write renders a response and writes it to w.
func (r *Renderer) Write(w io.Writer, v clusterview.View, o Options) error {
	response, err := r.Render(v, o)
	if err != nil {
		return err
	}
	return response.Write(w)
}
