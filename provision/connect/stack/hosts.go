package stack

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// hostname returns the name of this machine.
func (s *Stack) hostname() (string, error) {
	name, err := s.m.Read("/proc/sys/kernel/hostname")
	return cmp.Or(strings.TrimSpace(string(name)), "localhost"), err
}

// readHosts returns the names that always mean this machine.
func (s *Stack) readHosts() ([]string, error) {
	name, err := s.hostname()
	hosts := []string{"localhost", "127.0.0.1", "::1", "0.0.0.0", name}
	for _, c := range append(slices.Clone(s.stored.Clusters), cluster{PageURL: s.settings.PageURL}) {
		if host := c.pageHost(); host != "" {
			hosts = append(hosts, host)
		}
	}
	return hosts, err
}

func (c cluster) pageHost() string {
	u, err := url.Parse(c.PageURL)
	if err != nil {
		return ""
	}
	return u.Hostname()
}

// countAlertmanagers returns to how many Alertmanagers on this machine, and on others, the user's Prometheus sends its alerts. A service
// discovery counts as one on another machine.
func (s *Stack) countAlertmanagers() (here, others int, err error) {
	if s.prometheus.config == "" {
		return 0, 0, nil
	}
	text, err := s.m.Read(s.prometheus.config)
	if text == nil || err != nil {
		return 0, 0, err
	}
	root, err := yamledit.Theirs(text)
	if err != nil {
		return 0, 0, fmt.Errorf("%s: %w", s.prometheus.config, err)
	}

	for _, entry := range yamledit.Items(root, "alerting", "alertmanagers") {
		if yamledit.Get(entry, "static_configs") == nil {
			others++
		}
		for _, target := range bundle.StaticTargets(entry) {
			if host, _, _ := net.SplitHostPort(target); slices.Contains(s.hosts, host) {
				here++
			} else {
				others++
			}
		}
	}
	return here, others, nil
}

// addOwnHosts adds the further names and addresses by which prometheus.yml means this machine, for an Alertmanager or an exporter.
func (s *Stack) addOwnHosts(ctx context.Context) {
	// The step for Prometheus reports a file that cannot be read.
	text, _ := s.m.Read(s.prometheus.config)
	text, _ = s.withoutOurEntries(text)
	root, err := yamledit.Parse(text)
	if err != nil {
		return
	}

	var targets []string
	for _, entry := range yamledit.Items(root, "alerting", "alertmanagers") {
		targets = append(targets, bundle.StaticTargets(entry)...)
	}
	for _, c := range append(slices.Clone(s.stored.Clusters), cluster{Port: s.settings.Port}) {
		for _, target := range scrapeTargets(root) {
			if strings.HasSuffix(target, ":"+strconv.Itoa(c.Port)) {
				targets = append(targets, target)
			}
		}
	}

	slices.Sort(targets)
	for _, target := range slices.Compact(targets) {
		if host, _, err := net.SplitHostPort(target); err == nil && !slices.Contains(s.hosts, host) && s.m.IsOwnHost(ctx, host) {
			s.hosts = append(s.hosts, host)
		}
	}
}

// scrapeTargets returns the static targets of all jobs of a prometheus.yml.
func scrapeTargets(root *yaml.Node) (targets []string) {
	for _, job := range yamledit.Items(root, "scrape_configs") {
		targets = append(targets, bundle.StaticTargets(job)...)
	}
	return targets
}
