// Package model tests what the agents say about the past against what has really happened.
//
// A seed gives a script: faults that overlap, flap and return, while agents restart, join and are partitioned. Five
// agents run it in virtual time, with the real schedule, mesh, diagnosis, history and webhooks. Only their checks are
// replaced by ones that report what the script says. On every node:
//
//   - each fault that was confirmed has a row with its true times, and no row has a time at which all was well
//   - nothing is listed as recovered while it is broken
//   - no time without a record is called healthy
//
// And for the webhook: each critical fault is in a message that names its node, each alert gets a message with its
// true end, and none is resolved while it is broken.
//
// To run other seeds:
//
//	go test ./test/model -seeds=7,20-29
//
// The agents have their own randomness, so a seed that has failed may need -count=10 to fail again.
package model
