package nodefiles

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/grapevine-mesh/grapevine/internal/addon"
	"github.com/grapevine-mesh/grapevine/internal/distro"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// etcdStart is how one member of etcd is started.
type etcdStart struct {
	command
	values map[string]string // of etcdSettings; paths are as the member sees them
	config string            // the file that starts or configures it; may be empty
	layout distro.Layout     // empty unless it is the member that an installer's file names
}

func (f Files) newEtcdStart(c command, config string) etcdStart {
	values := c.settings("ETCD_", etcdSettings)
	if file := values["config-file"]; file != "" { // etcd then ignores all flags and variables
		values = f.readEtcdConfigFile(c.onNode(file))
	}
	return etcdStart{command: c, values: values, config: config}
}

func (s *etcdStart) data() string { return s.onNode(s.values["data-dir"]) }

func (s *etcdStart) hasURL() bool { return s.values["listen-client-urls"] != "" }

func (s *etcdStart) listenURLs() []string {
	return strings.Split(cmp.Or(s.values["listen-client-urls"], "http://127.0.0.1:2379"), ",")
}

// isSame reports whether two sources describe one member.
func (s *etcdStart) isSame(other etcdStart) bool {
	if areSetAndEqual(s.service, other.service) || areSetAndEqual(s.config, other.config) || areSetAndEqual(s.data(), other.data()) {
		return true
	}
	mayHaveItsPort := s.hasURL() || s.purposeByName() == other.purposeByName()
	return mayHaveItsPort && slices.ContainsFunc(s.listenURLs(), func(u string) bool {
		return slices.ContainsFunc(other.listenURLs(), func(o string) bool { return areOneSocket(hostOf(u), hostOf(o)) })
	})
}

func areSetAndEqual(a, b string) bool { return a != "" && a == b }

// findEtcdStarts returns each member once. A process says most about it, and files add the members that do not run.
func (f Files) findEtcdStarts() []etcdStart {
	var starts []etcdStart
	for _, c := range f.runningCommands("etcd") {
		f.Seen.addOneOfSeveral("etcd", seenService{Service: c.service, Settings: c.pathsOnNode(c.settings("ETCD_", etcdSettings))})
		starts = append(starts, f.newEtcdStart(c, ""))
	}
	for _, s := range slices.Concat(f.etcdServices(), f.etcdPods(), f.installedEtcd()) {
		i := slices.IndexFunc(starts, s.isSame)
		if i < 0 && !s.hasURL() { // the file does not say on which port it listens
			i = slices.IndexFunc(starts, func(o etcdStart) bool { return o.purposeByName() == s.purposeByName() })
		}
		if i < 0 {
			starts = append(starts, s)
		} else {
			starts[i].complete(&s)
		}
	}
	return starts
}

// complete adds what another source knows about the same member.
func (s *etcdStart) complete(other *etcdStart) {
	s.container = cmp.Or(s.container, other.container)
	s.config = cmp.Or(other.layout.Etcd, s.config, other.config)
	if other.layout.Etcd != "" {
		s.layout = other.layout
	}
}

// etcdServices returns the enabled services that have run a member, and those that are configured as one.
func (f Files) etcdServices() (starts []etcdStart) {
	for _, file := range f.Glob(enabledUnit("*etcd*")) {
		c := f.readEtcdCommand(file)
		seen, hasRun := f.Seen.ofService("etcd", c.service)
		if hasRun {
			c = command{service: c.service, flags: seen.Settings}
		}
		if s := f.newEtcdStart(c, file); hasRun || s.hasURL() {
			starts = append(starts, s)
		}
	}
	// etcd-backup.service may read the variables of etcd.service, which therefore comes first.
	slices.SortStableFunc(starts, func(a, b etcdStart) int { return len(a.service) - len(b.service) })
	return starts
}

// etcdPods returns the members in static pods. In those of kOps, etcd-manager starts them.
func (f Files) etcdPods() (starts []etcdStart) {
	pods, _ := f.manifestCommands("etcd") // installedEtcd finds a member whose manifest is broken
	for _, c := range pods {
		starts = append(starts, f.newEtcdStart(c, c.manifest))
	}
	managers, _ := f.manifestCommands("etcd-manager")
	for _, c := range managers {
		port := portOf(hostOf(c.flags["client-urls"]))
		if port == "" {
			continue
		}
		values := map[string]string{"listen-client-urls": "https://0.0.0.0:" + port}
		starts = append(starts, etcdStart{command: c, values: values, config: c.manifest})
	}
	return starts
}

// installedEtcd returns the member that the file of an installer names, if there is one.
func (f Files) installedEtcd() []etcdStart {
	for _, layout := range f.Layouts() {
		if !f.exists(layout.Etcd) {
			continue
		}
		c := f.readEtcdCommand(layout.Etcd)
		if isProxy := c.flags["endpoints"] != ""; isProxy {
			continue
		}
		s := f.newEtcdStart(c, layout.Etcd)
		s.layout = layout
		return []etcdStart{s}
	}
	return nil
}

// readEtcdCommand reads a file that configures etcd. What cannot be read is left out.
func (f Files) readEtcdCommand(file string) command {
	switch filepath.Ext(file) {
	case ".yaml":
		return command{} // etcdPods reads manifests
	case ".service":
		c := f.readUnitCommand(file, "etcd")
		c.service = strings.TrimSuffix(filepath.Base(file), ".service")
		return c
	case ".env":
		content, _ := f.Read(file)
		return command{variables: parseEnvironmentFile(string(content))}
	}
	return command{flags: map[string]string{"config-file": file}}
}

// namedPurposes returns those that are found in the names of services, manifests and data directories.
func namedPurposes() []health.EtcdPurpose {
	purposes := []health.EtcdPurpose{health.EventsEtcd, "leases"}
	for _, a := range addon.All {
		if a.MayRunEtcd {
			purposes = append(purposes, health.EtcdPurpose(a.Name))
		}
	}
	return purposes
}

func (s *etcdStart) purposeByName() health.EtcdPurpose {
	words := strings.FieldsFunc(s.service+" "+s.config+" "+s.data(), func(r rune) bool { return !unicode.IsLetter(r) })
	for _, purpose := range namedPurposes() {
		if slices.Contains(words, string(purpose)) {
			return purpose
		}
	}
	return health.MainEtcd
}
