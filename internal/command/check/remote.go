package check

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/pve/remote"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// RemoteRepair says how to find out why a running exporter with only a token does not read its cluster.
const RemoteRepair = "run `quorate check` as root on its machine, or read `journalctl -e -u 'quorate@*'`; " +
	"in Compose, run `docker compose exec exporter quorate check`; otherwise read its log, or run `quorate check -- FLAGS` with its flags"

// isOfCluster reports whether a collector reads the state of the cluster through the API.
func isOfCluster(c collector.Spec) bool {
	return slices.Contains([]string{"pve", "ha", "ceph"}, c.Name)
}

// remoteItems returns the items for the scrape of an exporter with only a token, if its flags are unknown.
func (s Scrape) remoteItems() (items []Item) {
	for _, c := range collector.Specs() {
		switch {
		case s.Errors[c.Name] != nil:
			items = append(items, Item{title(c.Name), Failed, s.Errors[c.Name].Error(), RemoteRepair})
		case c.Name == "pve" && s.Is(metricname.RemoteUp, 0):
			items = append(items, Item{title(c.Name), Failed, "the running exporter reads no node", RemoteRepair})
		case isOfCluster(c) && s.hasSeries(c):
			items = append(items, Item{title(c.Name), OK, s.summary(c.Name), ""})
		}
	}
	return items
}

// checkRemote checks what an exporter with the flags of p reads from a cluster of which this machine is not a node.
func checkRemote(ctx context.Context, p exporter.Program, root *privsep.Client, m Machine, log *slog.Logger) []Item {
	cluster, err := p.Sources.PVE.RemoteCluster(ctx, root, log)
	if err != nil {
		return []Item{{"flags", Failed, err.Error(), ""}}
	}
	defer cluster.Close()
	defer context.AfterFunc(ctx, cluster.Close)()

	var items []Item
	if fault := p.Sources.PVE.CAFileFault(); fault != "" {
		found := p.Sources.PVE.CAFile + " " + fault + ", so this check uses the system's CAs"
		repair := "copy /etc/pve/pve-root-ca.pem from a node; for certificates of a public CA, leave out --pve.ca-file; " +
			"then restart the exporter (the unit quorate@ reads nothing while the file is missing)"
		items = append(items, Item{"CA file", Warning, found, repair})
	}

	views := cluster.Views()
	choice := slices.IndexFunc(views, func(v remote.View) bool { return v.Err == nil })
	for _, v := range views {
		items = append(items, urlItem(v, choice >= 0))
		if v.Err == nil {
			items = append(items, checkAPICertificate(ctx, v.Client.Address())...)
		}
	}
	if choice < 0 {
		return append(items, unreadCollectors(m)...)
	}
	items = slices.Concat(items, checkTrustedCAs(views), checkCoverage(views), checkStandalone(views))

	api := views[choice].Client
	if err := remote.CheckRights(ctx, api); err != nil {
		return append(items, remoteFailure(rightsItem, err))
	}
	items = append(items, checkHiddenPaths(ctx, api))
	return slices.Concat(items, checkRemoteToken(ctx, api), remoteCollectors(ctx, m), checkBackupServers(ctx, p, root, api, m.Running))
}

// checkTrustedCAs warns if a CA of --pve.ca-file ends within a month. Proxmox VE 9.3 renews the cluster's CA, but not a copy of it.
func checkTrustedCAs(views []remote.View) []Item {
	const warnBefore = 30 * 24 * time.Hour
	for _, v := range views {
		if end := v.Client.TrustedCAEnd(); !end.IsZero() && time.Until(end) < warnBefore {
			found := "the CA of " + v.Client.Address() + " expires on " + end.Format(time.DateOnly)
			repair := "copy /etc/pve/pve-root-ca.pem from a node, or your own CA, to the file of --pve.ca-file again, and restart the exporter"
			return []Item{{"CA file", Warning, found, repair}}
		}
	}
	return nil
}

// withRemoteAdvice replaces the advice in the items about the running exporter, which is for a node.
func withRemoteAdvice(items []Item) []Item {
	for i, item := range items {
		if item.Repair != "" {
			items[i].Repair = "read the log of the exporter, and check its job on the page Targets of your Prometheus"
		}
	}
	return items
}

// urlItem returns the item of a URL. One that does not answer is only a warning while another works, because its node may be off.
func urlItem(v remote.View, anyWorks bool) Item {
	name := v.Client.Address()
	switch f := v.Failure(); {
	case f != nil && f.IsSilent() && anyWorks:
		return Item{name, Warning, f.Cause, f.Repair()}
	case f != nil:
		return remoteFailure(name, v.Err)
	case !v.Quorate:
		return Item{name, OK, "node " + v.Members.Node + ", no quorum", ""}
	case v.Members.Name == "":
		return Item{name, OK, "standalone node " + v.Members.Node, ""}
	}
	return Item{name, OK, "node " + v.Members.Node + " of " + v.Members.Name + ", quorum", ""}
}

func remoteFailure(name string, err error) Item {
	if f, ok := errors.AsType[*remote.Failure](err); ok {
		return Item{name, Failed, f.Cause, f.Repair()}
	}
	return Item{name, Failed, err.Error(), ""}
}

// checkCoverage warns if the nodes without a URL could have quorum by themselves. It is silent while the node of a URL is unknown.
func checkCoverage(views []remote.View) []Item {
	if slices.ContainsFunc(views, func(v remote.View) bool { return v.Err != nil }) {
		return nil
	}

	all := views[0].Members.Nodes
	var without []string
	for _, n := range all {
		if !slices.ContainsFunc(views, func(v remote.View) bool { return v.Members.Node == n.Name }) {
			without = append(without, n.Name)
		}
	}
	if 2*len(without) < len(all) {
		return nil
	}

	slices.Sort(without)
	found := "none for " + human.ShortList(without) + ", so the loss of the others looks like the loss of the cluster"
	return []Item{{"URLs", Warning, found, "repeat --pve.url for each node; use no load balancer, which can answer from a node without quorum"}}
}

// checkStandalone warns if the URLs lead to different standalone hosts. They accept the same token if one is a copy of the other.
func checkStandalone(views []remote.View) []Item {
	var hosts []string
	for _, v := range views {
		if v.Quorate && v.Members.Name == "" && !slices.Contains(hosts, v.Members.Node) {
			hosts = append(hosts, v.Members.Node)
		}
	}
	if len(hosts) < 2 {
		return nil
	}

	found := human.ShortList(hosts) + " are standalone hosts, and only one of them is read"
	return []Item{{"URLs", Warning, found, "give each host its own exporter, and its own label cluster"}}
}

// unreadCollectors returns the items of the collectors that each cluster has, if no URL works. Scripts look for these names.
func unreadCollectors(m Machine) (items []Item) {
	for _, c := range m.Specs {
		if c.Name == "pve" || c.Name == "ha" {
			items = append(items, Item{title(c.Name), Failed, "not read, because no URL works", ""})
		}
	}
	return items
}

// remoteCollectors runs the collectors of the cluster in this process. An exporter on this machine may read another cluster, so its
// values are not used, only its failures.
func remoteCollectors(ctx context.Context, m Machine) []Item {
	running := m.Running
	m.Running = nil
	m.Remote = true
	m.Specs = slices.DeleteFunc(m.Specs, func(c collector.Spec) bool { return !isOfCluster(c) })

	items := m.Collectors(ctx)
	if running == nil {
		return items
	}

	for _, c := range m.Specs {
		i := slices.IndexFunc(items, func(item Item) bool { return item.Name == title(c.Name) && item.State == OK })
		lacksAPI := c.Name == "pve" && !running.hasSeries(c) // another cluster can be without Ceph or HA
		if i >= 0 && (running.Errors[c.Name] != nil || lacksAPI) {
			items[i] = Item{title(c.Name), Failed, notReadByRunning, "read the log of the exporter, and restart it with the flags of this check"}
		}
	}
	return items
}

// isNewRemote reports whether the scrape is of an exporter with only a token that is younger than the longest scrape interval.
func (s Scrape) isNewRemote() bool {
	started, known := s.One("process_start_time_seconds")
	return known && s.isRemote() && time.Since(time.Unix(int64(started), 0)) < time.Minute
}
