package etcd

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/collectors/check"
	"github.com/grapevine-mesh/grapevine/internal/fault"
	"github.com/grapevine-mesh/grapevine/internal/health"
	"github.com/grapevine-mesh/grapevine/internal/node/nodefiles"
)

// searchEvery is the time between two searches for members on this node, while all known ones respond.
const searchEvery = time.Minute

// localMembers keeps the list of the members on this node up to date.
type localMembers struct {
	env      *check.Env
	settings *settings
	searched time.Time
}

// update returns the members to check. One that is no longer found has only stopped, unless it was removed.
func (l *localMembers) update(members []*member, now time.Time) ([]*member, error) {
	allRespond := !slices.ContainsFunc(members, func(m *member) bool { return !m.responds() })
	if allRespond && !l.searched.IsZero() && now.Sub(l.searched) < searchEvery {
		return members, nil
	}
	l.searched = now
	found := l.env.Files.EtcdMembers()
	members = slices.DeleteFunc(members, func(m *member) bool {
		if slices.ContainsFunc(found, m.local.IsSame) || !l.isRemoved(m, found) {
			return false
		}
		m.close()
		return true
	})
	var errs []error
	for position, local := range found {
		m, err := l.newMember(local, position)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		if i := slices.IndexFunc(members, func(known *member) bool { return known.local.IsSame(local) }); i >= 0 {
			members[i] = members[i].updatedBy(m)
			continue
		}
		_ = level.Debug(l.env.Logger).Log("msg", "found etcd", "config", cmp.Or(local.Config, "its process"), "url", local.URL, "metrics", local.Metrics, "ca", local.CA)
		members = append(members, m)
	}
	if len(members) == 0 {
		return nil, errors.Join(errs...)
	}
	return members, nil // an invalid URL of one member must not hide the others
}

func (l *localMembers) newMember(local nodefiles.EtcdMember, position int) (*member, error) {
	metricsURL := local.Metrics
	if position < len(l.settings.MetricsURLs) {
		metricsURL = string(l.settings.MetricsURLs[position])
	}
	m, err := newMember(local.URL, metricsURL, l.settings.tlsFiles(l.env.Files, local.Etcd))
	if err != nil {
		return nil, err
	}
	m.local = &local
	m.hadData = l.hasData(m)
	m.advertisesLoopback = nodefiles.AreOnLoopback(local.Advertised)
	m.state.Local = true
	m.state.Purpose = local.Purpose
	m.state.Confirmed = local.Confirmed
	return m, nil
}

// updatedBy returns the member after a new search has found it. Only a process changes how it is reached: the files
// of a member that has stopped may be damaged.
func (m *member) updatedBy(found *member) *member {
	if found.local.IsRunning && found.local.Etcd != m.local.Etcd {
		m.close()
		return found
	}
	m.local.PeerAddresses = found.local.PeerAddresses
	m.hadData = m.hadData || found.hadData
	if found.state.Confirmed {
		m.state.Purpose = found.state.Purpose
		m.state.Confirmed = true
	}
	return m
}

// isRemoved reports whether a member that is no longer found is gone by intent, as after kubeadm reset.
func (l *localMembers) isRemoved(m *member, found []nodefiles.EtcdMember) bool {
	hasItsData := func(other nodefiles.EtcdMember) bool { return other.IsRunning && other.Data == m.local.Data }
	isMain := m.state.Purpose == health.MainEtcd
	switch {
	case m.hadData && slices.ContainsFunc(found, hasItsData): // it runs on another port now
		return true
	case m.local.Config == "": // it was found by its process
		return !isMain && m.hadData && !l.hasData(m)
	case !l.isMissing(m.local.Config):
		return false
	case !isMain && m.local.Unit != "": // its service was disabled
		return true
	}
	return !l.hasData(m)
}

func (l *localMembers) hasData(m *member) bool {
	return !l.isMissing(path.Join("/", m.local.Data, "member"))
}

func (l *localMembers) isMissing(file string) bool {
	_, err := l.env.Files.Follow(file)
	return errors.Is(err, fs.ErrNotExist)
}

// names returns what the steps of a fault need to know about the member.
func (m *member) names() fault.Names {
	names := fault.Names{fault.EtcdPurposeBlank: string(m.state.Purpose)}
	if m.id != 0 {
		names[fault.MemberBlank] = health.EtcdID(m.id).String()
	}
	if m.local == nil {
		return names
	}
	names[fault.UnitBlank] = m.local.Unit
	names[fault.ContainerBlank] = m.local.Container
	names[fault.EtcdctlBlank] = m.local.Etcdctl
	if m.advertisesLoopback {
		names[fault.EtcdOnLoopbackBlank] = "true"
	}
	return names
}
