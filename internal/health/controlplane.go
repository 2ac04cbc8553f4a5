package health

// The facts about the control plane.
const (
	// Datastore is the database on this node that the cluster has in place of etcd, such as SQLite.
	Datastore FactName = "datastore"
	// UnreachedServer is by host:port of an API server to which this node cannot connect: the address from which it tries.
	UnreachedServer FactName = "unreached-server"
)
