package silences

import (
	"context"
	"slices"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

// routes is the configuration of Alertmanager as its API has it, with the defaults of each receiver filled in.
type routes struct {
	top       *amroute.Route
	receivers []*yaml.Node
}

// readRoutes returns the default times of Alertmanager if its configuration cannot be read.
func (s *stack) readRoutes(ctx context.Context) routes {
	status, _ := s.Status(ctx)
	return parseRoutes(status.Config.Original)
}

func parseRoutes(text string) routes {
	config, _ := yamledit.Parse([]byte(text))
	if route := yamledit.Get(config, "route"); route != nil {
		if top, err := amroute.Read(route); err == nil {
			return routes{top, yamledit.Items(config, "receivers")}
		}
	}
	return routes{top: &amroute.Route{}}
}

// groupInterval returns the longest time for which Alertmanager holds back a change of an alert.
func (r routes) groupInterval(alert amroute.Labels) (longest time.Duration) {
	for _, route := range r.top.Find(alert) {
		longest = max(longest, route.Duration("group_interval"), route.Duration("group_wait"))
	}
	return longest
}

// needsFiringCopy reports whether a receiver of an alert ignores ended ones. It is false if the copy would have a message of its own
// about its end, because that would be a false all-clear.
func (r routes) needsFiringCopy(alert amroute.Labels) (needs bool) {
	for _, route := range r.top.Find(alert) {
		sendsEnds := r.sendResolved(route.Receiver())
		isAlone := slices.ContainsFunc(yamledit.Items(route.Setting("group_by")), func(n *yaml.Node) bool { return n.Value == "..." })
		if isAlone && slices.Contains(sendsEnds, true) {
			return false
		}
		needs = needs || slices.Contains(sendsEnds, false)
	}
	return needs
}

// sendResolved returns that setting of each integration of a receiver.
func (r routes) sendResolved(name string) (all []bool) {
	for _, receiver := range r.receivers {
		if yamledit.Text(receiver, "name") != name {
			continue
		}
		for _, list := range receiver.Content {
			for _, integration := range yamledit.Items(list) {
				all = append(all, yamledit.Text(integration, "send_resolved") == "true")
			}
		}
	}
	return all
}
