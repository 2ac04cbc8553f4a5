package frame

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Head is the signed part of a frame.
type Head struct {
	Node     string // see Signer
	Version  Version
	Lease    time.Duration // the node counts as up for this long after the frame was made
	Left     bool          // the node has left the cluster; this is its last frame
	Schema   Hash
	Identity Hash
	Values   Hash
	Facts    Hash            // zero if the node has none
	OK       int             // number of results that are OK
	Problems []health.Result // the other results
	Ignored  []health.Result // of those that are OK, the ignored problems
	Address  string          // host:port of the agent; only set if another agent has the same name
	By       string          // node that has declared this one gone for good; empty in a node's own frames
}

// Results returns what the frame tells of the results.
func (h *Head) Results() []health.Result {
	if len(h.Ignored) == 0 {
		return h.Problems
	}
	return slices.Concat(h.Problems, h.Ignored)
}

// Version orders the frames of a node without a clock.
type Version struct {
	Epoch  uint64 // grows with each start of the node
	Number uint64 // of frames since then
}

// Newer reports whether v comes after w.
func (v Version) Newer(w Version) bool {
	if v.Epoch != w.Epoch {
		return v.Epoch > w.Epoch
	}
	return v.Number > w.Number
}

// maxForgetEpoch is the highest epoch of a frame in which another node declares
// this one gone. If the node is alive after all, it needs a higher epoch for its
// next frame. The limit ensures that there is one.
const maxForgetEpoch = 1 << 40

// Signer returns the name of the node that has signed the frame.
func (h *Head) Signer() string { return cmp.Or(h.By, Owner(h.Node)) }

// Owner returns the node that signs frames with the given name. If several agents
// have the same name, all but one add a slash and a digit to it.
func Owner(name string) string {
	node, _, _ := strings.Cut(name, "/")
	return node
}

// validNodeName reports whether name can be that of a node, or has the suffix that
// distinguishes agents with the same name: "/2" to "/9".
func validNodeName(name string) bool {
	node, suffix, hasSuffix := strings.Cut(name, "/")
	if node == "" || len(node) > MaxName {
		return false
	}
	isValidSuffix := len(suffix) == 1 && suffix >= "2" && suffix <= "9"
	return !hasSuffix || isValidSuffix
}

func (h *Head) validate() error {
	othersMaySign := h.Left && h.Version.Epoch <= maxForgetEpoch
	switch {
	case !validNodeName(h.Node):
		return invalid("name of %d bytes: %.40q", len(h.Node), h.Node)
	case h.By != "" && !othersMaySign:
		return invalid("frame of %s by %s", h.Node, h.By)
	case h.Version.Epoch == 0 || h.Version.Number == 0:
		return invalid("version %v of %s", h.Version, h.Node)
	case h.Lease <= 0 || h.Lease > MaxLease:
		return invalid("lease of %v of %s", h.Lease, h.Node)
	}
	return nil
}

// Field numbers of the message Head.
const (
	headNode     protowire.Number = 1
	headEpoch    protowire.Number = 2
	headNumber   protowire.Number = 3
	headLease    protowire.Number = 4
	headSchema   protowire.Number = 5
	headIdentity protowire.Number = 6
	headValues   protowire.Number = 7
	headLeft     protowire.Number = 8
	headOK       protowire.Number = 9
	headProblem  protowire.Number = 10
	headAddress  protowire.Number = 11
	headBy       protowire.Number = 12
	headIgnored  protowire.Number = 13
	headFacts    protowire.Number = 14
)

func (h *Head) encode(made time.Time) []byte {
	b := AppendString(nil, headNode, h.Node)
	b = AppendUint(b, headEpoch, h.Version.Epoch)
	b = AppendUint(b, headNumber, h.Version.Number)
	b = AppendUint(b, headLease, uint64(h.Lease.Milliseconds()))
	b = AppendBytes(b, headSchema, h.Schema[:])
	b = AppendBytes(b, headIdentity, h.Identity[:])
	b = AppendBytes(b, headValues, h.Values[:])
	if h.Left {
		b = AppendUint(b, headLeft, 1)
	}
	b = AppendUint(b, headOK, uint64(h.OK))
	for i := range h.Problems {
		b = AppendBytes(b, headProblem, encodeProblem(&h.Problems[i], made))
	}
	b = AppendString(b, headAddress, h.Address)
	b = AppendString(b, headBy, h.By)
	for i := range h.Ignored {
		b = AppendBytes(b, headIgnored, encodeProblem(&h.Ignored[i], made))
	}
	if h.Facts != (Hash{}) {
		b = AppendBytes(b, headFacts, h.Facts[:])
	}
	return b
}

func (h *Head) decode(b []byte, made time.Time) error {
	return Fields(b, func(n protowire.Number, v Value) (err error) {
		switch n {
		case headNode:
			h.Node, err = v.Text()
		case headEpoch:
			h.Version.Epoch = v.Uint
		case headNumber:
			h.Version.Number = v.Uint
		case headLease:
			h.Lease = v.Duration()
		case headSchema:
			h.Schema, err = v.Hash()
		case headIdentity:
			h.Identity, err = v.Hash()
		case headValues:
			h.Values, err = v.Hash()
		case headFacts:
			h.Facts, err = v.Hash()
		case headLeft:
			h.Left = v.Uint != 0
		case headOK:
			h.OK = int(min(v.Uint, MaxSeries))
		case headProblem:
			if len(h.Problems) == MaxProblems {
				return invalid("more than %d problems of %s", MaxProblems, h.Node)
			}
			var problem health.Result
			problem, err = decodeProblem(v.Bytes, h.Node, made)
			h.Problems = append(h.Problems, problem)
		case headIgnored:
			if len(h.Ignored) == MaxProblems {
				return invalid("more than %d ignored problems of %s", MaxProblems, h.Node)
			}
			var problem health.Result
			problem, err = decodeProblem(v.Bytes, h.Node, made)
			problem.Ignored = true
			h.Ignored = append(h.Ignored, problem)
		case headAddress:
			h.Address, err = v.Text()
		case headBy:
			h.By, err = v.Text()
		}
		return err
	})
}
