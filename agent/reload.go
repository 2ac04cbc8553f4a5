package agent

import (
	"context"
	"errors"
	"os"

	"github.com/go-kit/log/level"

	"github.com/grapevine-mesh/grapevine/agent/config"
	"github.com/grapevine-mesh/grapevine/agent/schedule"
	"github.com/grapevine-mesh/grapevine/collectors"
	"github.com/grapevine-mesh/grapevine/collectors/notifications"
	"github.com/grapevine-mesh/grapevine/internal/base/wake"
	"github.com/grapevine-mesh/grapevine/internal/health"
)

// Reload reads the configuration file, the keys and the certificates again, and restarts the checks whose
// settings have changed. If the file is invalid, the old settings stay in use.
func (a *Agent) Reload() error {
	a.reloading.Lock()
	defer a.reloading.Unlock()
	keysErr := a.mesh.Reload()
	configuration, configErr := config.Load(a.cfg.ConfigFile, collectors.Checks)
	if configErr == nil {
		a.applyConfiguration(configuration)
	}
	a.reloadSuccessful.Set(health.BoolValue(configErr == nil))
	if err := errors.Join(configErr, keysErr); err != nil {
		level.Error(a.cfg.Logger).Log("msg", "reloading failed: what is invalid is still used as it was before", "err", err)
		return err
	}
	level.Info(a.cfg.Logger).Log("msg", "configuration reloaded", "file", a.cfg.ConfigFile)
	return nil
}

// reloadOnHangup reloads the configuration at each signal until ctx ends.
func (a *Agent) reloadOnHangup(ctx context.Context, hangups <-chan os.Signal) {
	for wake.Wait(ctx, hangups) {
		_ = a.Reload() // it has logged the error
	}
}

// applyConfiguration runs the checks that are enabled, as they are configured.
func (a *Agent) applyConfiguration(configuration *config.Configuration) {
	var jobs []schedule.Job
	for _, c := range collectors.Checks {
		isEnabled, byName := a.cfg.Collectors[c.Name]
		if !byName {
			isImplied := c.Name == notifications.Check.Name && len(a.receivers()) > 0
			isEnabled = isImplied || !a.cfg.NoDefaultCollectors
		}
		if isEnabled {
			job := configuration.Job(c, a.cfg.Node)
			job.Required = byName
			jobs = append(jobs, job)
		}
	}
	a.schedule.SetJobs(jobs)
	a.settings.Store(&configuration.Settings)
}
