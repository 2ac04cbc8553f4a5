package certificates

import (
	"crypto/sha256"
	"slices"
	"sync"
)

// maxMemoInput is how many bytes the inputs of all results in a memo may have. A control plane node has a quarter of it.
const maxMemoInput = 256 << 10

// memo keeps the results of one function by the digest of its input, which may have private keys. Parsing and
// cryptography take much longer than reading. Callers share the results, and must not change them.
type memo[T any] struct {
	mu       sync.Mutex
	byDigest map[[sha256.Size]byte]T
	size     int // of the inputs
}

// memos has what a checker has worked out in earlier runs.
type memos struct {
	references memo[[]string]
	contents   memo[parsed]
	keyMatches memo[bool]
	signatures memo[bool]
}

// get calls compute unless it has been called for the same input. A memo that is full is emptied.
func (m *memo[T]) get(compute func() T, input ...[]byte) T {
	joined := slices.Concat(input...)
	size := len(joined) + sha256.Size
	if size > maxMemoInput/2 {
		return compute()
	}
	digest := sha256.Sum256(joined)
	m.mu.Lock()
	defer m.mu.Unlock()
	if result, isKnown := m.byDigest[digest]; isKnown {
		return result
	}
	if m.byDigest == nil || m.size+size > maxMemoInput {
		m.byDigest = map[[sha256.Size]byte]T{}
		m.size = 0
	}
	m.size += size
	m.byDigest[digest] = compute()
	return m.byDigest[digest]
}
