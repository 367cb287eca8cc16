package alertpath

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/prom"
)

// probeTargets checks that Prometheus has its Alertmanager. It returns the address that each one has from this machine.
func (p *prober) probeTargets(ctx context.Context) (addresses []string, _ finding) {
	all, err := p.client.Alertmanagers(ctx)
	if err != nil {
		p.cfg.Log.Debug("the Alertmanagers of Prometheus are not judged", "err", err)
		return nil, p.unread(err, p.faultsOfTargets()...)
	}

	// Prometheus can know this machine by any name, so only the port is compared.
	own, _ := url.Parse(p.cfg.Settings.Stack.AlertmanagerURL)
	hasTarget := false
	for _, target := range all {
		address, _ := p.client.AddressFromHere(*target)
		addresses = append(addresses, prom.WithoutLogin(address))
		hasTarget = hasTarget || own == nil || own.Host == "" || own.Port() == target.Port()
	}
	if p.isBroken(NoAlertmanager, hasTarget) {
		return nil, finding{code: NoAlertmanager}
	}
	return addresses, finding{}
}

// faultsOfTargets returns the faults that only show if Prometheus lists its Alertmanagers.
func (p *prober) faultsOfTargets() []Code {
	if p.cfg.Settings.Stack.AlertmanagerURL != "" {
		return []Code{NoAlertmanager}
	}
	return []Code{NoAlertmanager, AlertmanagerDown, NoRoute}
}

// probeAlertmanagers checks the Alertmanager of the settings, or else the targets of Prometheus. One of them that works is enough.
func (p *prober) probeAlertmanagers(ctx context.Context, targets []string) (found finding) {
	if own := p.cfg.Settings.Stack.AlertmanagerURL; own != "" {
		found, _ = p.probeAlertmanager(ctx, own)
		return found
	}

	var known []string
	hasOther := false
	for _, address := range targets {
		one, answers := p.probeAlertmanager(ctx, address)
		if !answers && !slices.Contains(p.memory.Alertmanagers, address) {
			p.cfg.Log.Debug("an Alertmanager is not judged, because it has never answered this machine", "address", address)
			hasOther = true
			continue
		}
		known = append(known, address)
		hasOther = hasOther || one.code == ""
		found = one
	}

	if targets != nil {
		p.memory.Alertmanagers = known
	}
	if hasOther {
		return finding{}
	}
	return found
}

func (p *prober) probeAlertmanager(ctx context.Context, address string) (_ finding, answers bool) {
	c := p.client
	c.Alertmanager = address
	status, err := c.Status(ctx)
	switch {
	case prom.NeedsLogin(err) && p.cfg.Settings.Stack.Password != "":
		return finding{code: LoginRejected}, false
	case prom.NeedsLogin(err):
		p.cfg.Log.Debug("the routes of Alertmanager are not judged, because it needs a login of the user")
		return finding{}, false
	case err != nil:
		return finding{code: AlertmanagerDown, cause: causeOf(err)}, false
	}

	if p.routes.config != status.Config.Original {
		p.routes = routeCache{status.Config.Original, hasRoute(status.Config.Original, p.cfg.Settings.Stack.Receiver)}
	}
	if p.isBroken(NoRoute, p.routes.hasRoute) {
		return finding{code: NoRoute}, true
	}
	return finding{}, true
}

// A routeCache has the result of hasRoute for the last configuration.
type routeCache struct {
	config   string
	hasRoute bool
}

// hasRoute reports whether a configuration of Alertmanager can send a critical alert to an address, and has a route to the receiver of
// `quorate connect`, which can be "". A configuration that this program cannot read counts as right, because Alertmanager has loaded it.
func hasRoute(config, receiver string) bool {
	root, err := yamledit.Parse([]byte(config))
	if err != nil || yamledit.Get(root, "route") == nil {
		return true
	}
	top, err := amroute.Read(yamledit.Get(root, "route"))
	if err != nil {
		return true
	}

	sends := func(r *amroute.Route) bool { return hasAddress(root, r.Receiver()) }
	isOwn := func(r *amroute.Route) bool { return r.Receiver() == receiver && sends(r) }
	if receiver != "" && !slices.ContainsFunc(top.All(), isOwn) {
		return false
	}
	sample := amroute.Labels{"alertname": string(cluster.ClusterQuorumLost), "severity": "critical", "subject": "quorum"}
	return slices.ContainsFunc(top.MayFind(sample), sends)
}

// hasAddress reports whether a receiver has an integration, such as email_configs.
func hasAddress(root *yaml.Node, name string) bool {
	for _, receiver := range yamledit.Items(root, "receivers") {
		if yamledit.Text(receiver, "name") != name {
			continue
		}
		for pair := range slices.Chunk(receiver.Content, 2) {
			if strings.HasSuffix(pair[0].Value, "_configs") {
				return true
			}
		}
	}
	return false
}
