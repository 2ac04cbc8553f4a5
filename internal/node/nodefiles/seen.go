package nodefiles

import (
	"context"
	"encoding/json"
	"maps"
	"path/filepath"
	"sync"

	"github.com/grapevine-mesh/grapevine/internal/base/savedfile"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
)

// Seen remembers with which settings the services of this node were started. So a service that does not run
// is known, too, even if no file of the node shows its settings.
type Seen struct {
	file    string
	changed chan struct{} // has a value if the file has to be written

	mu       sync.Mutex
	services map[string]seenService // by program; its further services by "PROGRAM SERVICE"
}

// seenService has only the settings that are needed. Others may be secrets.
type seenService struct {
	Service  string            `json:"service"` // without the suffix ".service"
	Settings map[string]string `json:"settings"`
}

// seenFile is the format of the file. Programs that do not know its version ignore the file.
type seenFile struct {
	Version  int                    `json:"version"`
	Services map[string]seenService `json:"services"`
}

const seenVersion = 1

// LoadSeen returns what an earlier run has saved in a file. It also does so with an error, which says why that is nothing.
func LoadSeen(file string) (*Seen, error) {
	s := &Seen{file: file, changed: make(chan struct{}, 1), services: make(map[string]seenService)}
	saved, err := savedfile.Load[seenFile](file)
	if saved.Version == seenVersion && saved.Services != nil {
		s.services = saved.Services
	}
	return s, err
}

// Save writes the file whenever something has changed, until ctx ends. It passes errors to report.
func (s *Seen) Save(ctx context.Context, report func(error)) {
	for wake.Wait(ctx, s.changed) {
		s.mu.Lock()
		content, err := json.MarshalIndent(seenFile{Version: seenVersion, Services: s.services}, "", "  ")
		s.mu.Unlock()
		if err == nil {
			err = savedfile.Replace(s.file, append(content, '\n'))
		}
		if err != nil {
			report(err)
		}
	}
}

func (s *Seen) add(program string, seen seenService) {
	if s == nil || seen.Service == "" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.services[program]
	if known.Service == seen.Service && maps.Equal(known.Settings, seen.Settings) {
		return
	}
	s.services[program] = seen
	wake.Up(s.changed)
}

func (s *Seen) get(program string) (seenService, bool) {
	if s == nil {
		return seenService{}, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	seen, ok := s.services[program]
	return seen, ok
}

// addOneOfSeveral is add for a program that may run in several services.
func (s *Seen) addOneOfSeveral(program string, seen seenService) {
	if first, isTaken := s.get(program); isTaken && first.Service != seen.Service {
		program += " " + seen.Service
	}
	s.add(program, seen)
}

// ofService returns what addOneOfSeveral was given.
func (s *Seen) ofService(program, service string) (seenService, bool) {
	if first, _ := s.get(program); first.Service == service {
		return first, true
	}
	return s.get(program + " " + service)
}

// enabledUnit returns the file that exists while a service is enabled.
func enabledUnit(service string) string {
	return filepath.Join("/etc/systemd/system/multi-user.target.wants", service+".service")
}

// startedWith returns the settings with which a program was started: those of its running process or, if there is
// none, those of the service that ran it last, as long as that is enabled. names are as in command.settings.
func (f Files) startedWith(program string, names []string) (settings map[string]string, isKnown bool) {
	if running := f.runningCommands(program); len(running) > 0 {
		process := running[0]
		settings := process.pathsOnNode(process.settings("", names))
		f.Seen.add(program, seenService{Service: process.service, Settings: settings})
		return maps.Clone(settings), true
	}
	seen, isKnown := f.Seen.get(program)
	if !isKnown || !f.exists(enabledUnit(seen.Service)) {
		return nil, false
	}
	return maps.Clone(seen.Settings), true
}
