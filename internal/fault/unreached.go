package fault

// Unreached is a form of APIServer: the proxy on a node runs, but the node cannot connect to any server behind it.
const Unreached Form = "unreached"

// ServerBlank is host:port of an API server behind the proxy of a node.
const ServerBlank Blank = "APISERVER"
