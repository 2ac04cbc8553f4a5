package web

import (
	"slices"
	"sync"
)

// fairLimit divides something that is limited, such as connections or memory, among the hosts that use it.
// When more is used, the host with the largest part loses what it has used for the longest time. So slow
// clients on one host do not keep other hosts from being answered.
type fairLimit struct {
	max int

	mu    sync.Mutex // guards what follows
	total int
	hosts map[string]*hostUses
	users map[*resource]int // number of uses
}

// resource is a part of what is limited. If several clients share it, it counts once for the limit, and in
// full for the host of each.
type resource struct{ amount int }

// minResources is how many resources may be used however large they are, so that two Prometheus servers
// do not interrupt each other.
const minResources = 2

// hostUses is what one host uses.
type hostUses struct {
	total int
	uses  []*use // the oldest first
}

// use is that of a resource by one client, until it ends or is interrupted.
type use struct {
	host string
	*resource

	mu        sync.Mutex
	interrupt func() // nil after the end
}

func newFairLimit(maxTotal int) *fairLimit {
	return &fairLimit{max: maxTotal, hosts: map[string]*hostUses{}, users: map[*resource]int{}}
}

// begin notes that a host uses an amount until it calls end, which may be called several times. If the limit
// is exceeded before that, interrupt may be called, but not after end has returned.
func (l *fairLimit) begin(host string, amount int, interrupt func()) (end func()) {
	return l.share(host, &resource{amount: amount}, interrupt)
}

// share is begin for a resource that other clients may use, too.
func (l *fairLimit) share(host string, r *resource, interrupt func()) (end func()) {
	u := &use{host: host, resource: r, interrupt: interrupt}
	for _, surplus := range l.add(u) {
		surplus.stop()
	}
	return func() {
		l.mu.Lock()
		l.remove(u)
		l.mu.Unlock()
		u.mu.Lock()
		u.interrupt = nil
		u.mu.Unlock()
	}
}

// add returns what has to be interrupted.
func (l *fairLimit) add(u *use) (surplus []*use) {
	l.mu.Lock()
	defer l.mu.Unlock()
	host := l.hosts[u.host]
	if host == nil {
		host = &hostUses{}
		l.hosts[u.host] = host
	}
	host.uses = append(host.uses, u)
	host.total += u.amount
	if l.users[u.resource] == 0 {
		l.total += u.amount
	}
	l.users[u.resource]++
	for l.total > l.max && len(l.users) > minResources {
		oldest := l.largest(u).uses[0]
		l.remove(oldest)
		surplus = append(surplus, oldest)
	}
	return surplus
}

// largest returns the host that uses most, of those that have more than the newest use.
func (l *fairLimit) largest(newest *use) *hostUses {
	var largest *hostUses
	for _, host := range l.hosts {
		if host.uses[0] == newest {
			continue
		}
		if largest == nil || host.total > largest.total {
			largest = host
		}
	}
	return largest
}

// remove does nothing if u has been removed already.
func (l *fairLimit) remove(u *use) {
	host := l.hosts[u.host]
	if host == nil {
		return
	}
	i := slices.Index(host.uses, u)
	if i < 0 {
		return
	}
	host.uses = slices.Delete(host.uses, i, i+1)
	host.total -= u.amount
	l.users[u.resource]--
	if l.users[u.resource] == 0 {
		delete(l.users, u.resource)
		l.total -= u.amount
	}
	if len(host.uses) == 0 {
		delete(l.hosts, u.host)
	}
}

func (u *use) stop() {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.interrupt != nil {
		u.interrupt()
	}
}
