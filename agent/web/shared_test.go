package web

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/grapevine-mesh/grapevine/agent/exposition"
	"github.com/grapevine-mesh/grapevine/internal/view/clusterview"
)

// While few clients are being answered, each gets a new response. Further ones share the newest as long as it
// is not too old.
func TestSharedResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		responses := newSharedResponses()
		rendered := 0
		get := func(query string) *sharedResponse {
			response, err := responses.get(t.Context(), responseKind{query: query}, func() (*exposition.Response, error) {
				rendered++
				return exposition.New(nil).Render(clusterview.View{}, exposition.Options{})
			})
			if err != nil {
				t.Fatal(err)
			}
			return response
		}
		expect := func(situation string, want int) {
			t.Helper()
			if rendered != want {
				t.Errorf("%s: rendered %d times, want %d", situation, rendered, want)
			}
		}

		var clients []*sharedResponse
		for range maxOwnResponses {
			clients = append(clients, get(""))
		}
		expect("few clients", maxOwnResponses)
		for range 100 {
			clients = append(clients, get(""))
		}
		expect("many clients", maxOwnResponses)
		clients = append(clients, get("node=a"))
		expect("another question", maxOwnResponses+1)
		time.Sleep(maxSharedAge + time.Second)
		clients = append(clients, get(""))
		expect("the newest response is old", maxOwnResponses+2)
		for _, client := range clients {
			responses.release(client)
		}
		get("")
		expect("all are answered", maxOwnResponses+3)
	})
}
