package certificates

import (
	"testing"

	"go.uber.org/goleak"

	"github.com/grapevine-mesh/grapevine/test/real"
)

func TestMain(m *testing.M) {
	real.OwnMounts()
	goleak.VerifyTestMain(m)
}
