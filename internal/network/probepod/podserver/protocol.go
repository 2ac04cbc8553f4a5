// Package podserver is the program of the probe pod: it creates sockets, and passes them to the agent. It uses system
// calls instead of package net, so that cmd/grapevine/early can run it before most packages are initialized.
package podserver

import "io"

// DefaultSocket is in the volume that the agent looks for.
const DefaultSocket = "/probe/socket"

// AskAddresses is the request for the addresses of the pod, after which the connection stays open until the pod or the
// agent ends. The other requests are the names of networks, such as tcp4. They may follow each other on one connection,
// but a pod of version 0.3.0 closes it after the first.
const AskAddresses = "addresses"

// MaxMessage is the size limit of requests and responses, in bytes.
const MaxMessage = 128

// ReadMessage returns "" if the connection ends.
func ReadMessage(conn io.Reader) string {
	message := make([]byte, MaxMessage)
	length, _ := conn.Read(message)
	return string(message[:length])
}
