package alert

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// senders is how many nodes are chosen.
const senders = 3

// ChooseSenders returns the few nodes that send alerts, the first choice first. It sorts the candidates by
// a hash of their names, so that nodes that know the same candidates choose the same ones. A node that
// comes or goes replaces at most one sender.
func ChooseSenders(candidates []string) []string {
	sorted := slices.SortedFunc(slices.Values(candidates), func(a, b string) int {
		return cmp.Compare(xxhash.Sum64String(a), xxhash.Sum64String(b))
	})
	return sorted[:min(senders, len(sorted))]
}
