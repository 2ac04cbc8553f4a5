package main

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/prometheus/procfs"

	"github.com/grapevine-mesh/grapevine/test/machine"
)

const mb = 1e6

// target is a program on one machine, which is scraped while the cost of all its processes is measured.
type target struct {
	name      string
	machine   *machine.Machine
	url       string
	scraper   *scraper
	processes []procfs.Proc

	samples   []sample // one after each scrape
	isElected bool     // it follows the objects of the cluster for all agents
}

// sample is what the kernel reports about the processes of a target.
type sample struct {
	at       time.Time
	cpu      time.Duration // since they started
	heap     float64       // anonymous memory in MB, which includes stacks
	resident float64       // MB
}

// cost is the mean use of a target.
type cost struct {
	cpu      float64 // percent of one core
	heap     float64
	resident float64
}

func newTarget(name string, m *machine.Machine, port int) *target {
	s := newScraper()
	s.client.Transport = &http.Transport{DisableCompression: true, DialContext: m.Host.Dial}
	return &target{name: name, machine: m, url: fmt.Sprintf("http://%s:%d", m.Address, port), scraper: s}
}

func (t *target) String() string { return t.name + " on " + t.machine.Name }

// scrape requests the metrics as Prometheus does, and adds a sample.
func (t *target) scrape(ctx context.Context) error {
	if _, _, err := t.scraper.scrape(ctx, t.url+"/metrics", "gzip"); err != nil {
		return err
	}
	s := sample{at: time.Now()}
	for _, p := range t.processes {
		cpu, err := processorTime(p.PID)
		if err != nil {
			return err
		}
		status, err := p.NewStatus()
		if err != nil {
			return err
		}
		s.cpu += cpu
		s.heap += float64(status.RssAnon) / mb
		s.resident += float64(status.VmRSS) / mb
	}
	t.samples = append(t.samples, s)
	return nil
}

// cost needs two samples or more.
func (t *target) cost() cost {
	first := t.samples[0]
	last := t.samples[len(t.samples)-1]
	c := cost{cpu: 100 * (last.cpu - first.cpu).Seconds() / last.at.Sub(first.at).Seconds()}
	for _, s := range t.samples {
		c.heap += s.heap / float64(len(t.samples))
		c.resident += s.resident / float64(len(t.samples))
	}
	return c
}

// measureTargets replaces the samples of all targets by those of the next duration.
func measureTargets(ctx context.Context, targets []*target, duration, interval time.Duration) error {
	for _, t := range targets {
		t.samples = nil
	}
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for remaining := duration; ; remaining -= interval {
		for _, t := range targets {
			if err := t.scrape(ctx); err != nil {
				return fmt.Errorf("measuring %s: %w", t, err)
			}
		}
		if remaining < interval {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}
