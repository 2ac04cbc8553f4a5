package health

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
)

// EtcdPurpose says what a cluster of etcd stores. Other values than the constants name a resource or a program.
type EtcdPurpose string

// The usual purposes.
const (
	MainEtcd   EtcdPurpose = "" // the objects of Kubernetes
	EventsEtcd EtcdPurpose = "events"
)

// Label returns "etcd", or a text such as "etcd for events".
func (p EtcdPurpose) Label() string {
	if p == MainEtcd {
		return "etcd"
	}
	return "etcd for " + string(p)
}

// EtcdID identifies a member or a cluster. 0 means that it is not known.
type EtcdID uint64

// String returns the ID as etcdctl prints it.
func (id EtcdID) String() string { return strconv.FormatUint(uint64(id), 16) }

// EtcdState is what an agent knows of a member of etcd. One that does not respond keeps its last IDs, voters and role.
type EtcdState struct {
	Endpoint string      `json:"-"` // host:port
	Purpose  EtcdPurpose `json:"purpose,omitempty"`
	// Confirmed is set if an API server or the installer says what the purpose is. Otherwise it is a guess.
	Confirmed bool `json:"confirmed,omitempty"`
	Local     bool `json:"local,omitempty"` // it runs on the node that reports it

	Name    string   `json:"name,omitempty"`
	Cluster EtcdID   `json:"cluster,omitempty"` // not known if etcd requires a user
	ID      EtcdID   `json:"id,omitempty"`
	Voters  []EtcdID `json:"voters,omitempty"` // none of a learner; with the learners if etcd requires a user
	Learner bool     `json:"learner,omitempty"`

	Responds   bool     `json:"responds,omitempty"`
	HasLeader  bool     `json:"has_leader,omitempty"`
	Leader     EtcdID   `json:"leader,omitempty"`      // if etcd requires a user, only the leader itself knows it
	CatchingUp bool     `json:"catching_up,omitempty"` // it has a leader, but cannot serve the newest data yet
	Reads      bool     `json:"reads,omitempty"`       // a consistent read has succeeded
	Unreached  []EtcdID `json:"unreached,omitempty"`   // voters to which it has no connection; empty without its metrics
	// RevisionDigits is the length of its revision, which tells a new cluster from an old one and rarely changes.
	RevisionDigits int `json:"revision_digits,omitempty"`
}

// Value returns the value of the fact.
func (s *EtcdState) Value() string {
	encoded, _ := json.Marshal(s) // cannot fail for these types
	return string(encoded)
}

// EtcdStates reads facts with the name EtcdStateFact, and leaves out invalid ones.
func EtcdStates(facts Facts) (states []EtcdState) {
	for _, f := range facts {
		state := EtcdState{Endpoint: f.Subject}
		if json.Unmarshal([]byte(f.Value), &state) == nil {
			states = append(states, state)
		}
	}
	return states
}

// IsSeparateFrom reports whether two members are known to be in different clusters. Equal IDs prove nothing: etcd derives
// them from the first members, so a new cluster can have the ID of an old one. Nor do different leaders, which
// every election brings.
func (s *EtcdState) IsSeparateFrom(other *EtcdState) bool {
	haveOtherIDs := s.Cluster != 0 && other.Cluster != 0 && s.Cluster != other.Cluster
	return haveOtherIDs || s.lacksLeaderOf(other) || other.lacksLeaderOf(s)
}

func (s *EtcdState) lacksLeaderOf(other *EtcdState) bool {
	areWorking := s.HasLeader && other.HasLeader && !s.CatchingUp && !other.CatchingUp
	return areWorking && other.ID != 0 && len(s.Voters) > 0 && !slices.Contains(s.Voters, cmp.Or(other.Leader, other.ID))
}

// CompareStanding is positive if the cluster of s is more likely than that of other to be the original one.
func (s *EtcdState) CompareStanding(other *EtcdState) int {
	return cmp.Or(
		cmp.Compare(BoolValue(s.Confirmed), BoolValue(other.Confirmed)),
		cmp.Compare(len(s.Voters), len(other.Voters)),
		cmp.Compare(BoolValue(s.HasLeader), BoolValue(other.HasLeader)),
		cmp.Compare(s.RevisionDigits, other.RevisionDigits),
	)
}
