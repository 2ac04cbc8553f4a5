package fleet

import (
	"fmt"
	"time"

	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/view/change"
)

// commonFacts returns made-up facts that all nodes have.
func commonFacts() (facts health.Facts) {
	const settings = 60
	for i := range settings {
		facts = append(facts, health.Fact{
			Name: health.Setup, Subject: change.Subject(change.Setting, fmt.Sprintf("kubelet setting-%08x", uint32(i)*2654435761)), Value: fmt.Sprint(i * i),
		})
	}
	return facts
}

// ownFacts returns those that differ between nodes: a certificate, and a recent upgrade.
func ownFacts(node int, now time.Time) health.Facts {
	upgraded := now.Add(-time.Duration(node) * time.Second)
	upgrade := change.Change{Key: change.Key{Kind: change.Version, Name: "kubelet"}, Time: upgraded, What: "v1.34.2 to v1.35.0", Before: "v1.34.2"}
	return health.Facts{
		{Name: health.CertificateExpiry, Subject: "/var/lib/kubelet/pki/kubelet-client-current.pem", Value: health.TimeValue(upgraded.AddDate(1, 0, 0))},
		upgrade.Fact(),
	}
}
