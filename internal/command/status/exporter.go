package status

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve/migration"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/text/promtext"
)

// exporterFacts names, for messages, what only the exporter of a node can report.
const exporterFacts = "the disks, local pools, ports and halted VMs"

// curlTimedOut is the exit code of curl if the server does not answer in time.
const curlTimedOut = 28

// collectorOff is part of curl's error message if the requested collector is turned off in the exporter.
const collectorOff = "returned error: 400"

// readExporter reads the disks, the local pools, the ports and the halted VMs of a node.
func (n *nodeReport) readExporter(ctx context.Context, shell nodes.Shell, node string) {
	process, err := shell.Run(ctx, nodes.ExporterProcess())
	noSuchProcess := nodes.ExitedWith(err, 1) && strings.TrimSpace(nodes.Stderr(err)) == ""
	if noSuchProcess {
		n.readWhyNoExporter(ctx, shell, node, process.Stdout != "")
		return
	}
	if err != nil {
		n.skip(fmt.Sprintf("%s of %s: %v", exporterFacts, node, err))
		return
	}

	exporter := nodes.FindExporter(ctx, shell, process.Stdout)
	n.exporter = &exporter

	var refused []string
	read := func(name, what string) collector.MetricSet {
		facts, isRefused := n.readCollector(ctx, exporter, node, name, what)
		if isRefused {
			refused = append(refused, what)
		}
		return facts
	}

	vms := read("migration", "halted VMs")
	n.halted = vms.HaltedVMs()
	n.migrations = migration.Samples(node, vms)
	n.disks = read("disk", "disks").ClusterDisks()
	local := read("pools", "local pools").ClusterState(time.Time{})
	n.pools = local.LocalPools
	n.failedRoots = local.FailedRoots
	n.rootUse = local.RootUse[node]
	n.zfsCache = local.Headroom.ZFSCache
	n.readReasons(ctx, exporter)
	network := read("network", "ports")
	n.networks = network.ClusterNetworks()
	n.badPorts = network.ClusterBadPorts()

	if refused != nil {
		n.skip(fmt.Sprintf("the %s of %s: the collector is off or needs a login; run `quorate check` there", strings.Join(refused, ", "), node))
	}
}

// readCollector returns the metrics of the named collector of an exporter. what describes these metrics in messages, such as "disks".
// isRefused is true if the user has turned the collector off or requires a login. Any other failure is a fault of the exporter, and is
// added to n.blind.
func (n *nodeReport) readCollector(
	ctx context.Context, exporter nodes.Exporter, node, name, what string,
) (facts collector.MetricSet, isRefused bool) {
	addBlind := func(why string) {
		n.blind = append(n.blind, cluster.BlindExporter{Node: node, What: "the " + what, Why: why})
	}

	out, err := exporter.Read(ctx, name)
	if failed, ok := errors.AsType[*nodes.CommandError](err); ok && failed.Code != curlTimedOut {
		// If the user has set up their own login, the exporter may refuse the request, and that is no fault. After `quorate setup
		// --secure`, the login and the certificate must work, so each refusal is a fault unless the collector is turned off.
		if !exporter.Secure || strings.Contains(failed.Stderr, collectorOff) {
			return nil, true
		}
		reason, _, _ := strings.Cut(failed.Stderr, "\n")
		addBlind("the exporter cannot be read (" + reason + ")")
		return nil, false
	}

	facts, err = parseCollector(out.Stdout, err)
	if err != nil {
		addBlind("the collector " + name + " " + err.Error())
	}
	return facts, false
}

// parseCollector returns the metrics in the answer of a collector. A collector that fails can still have some.
func parseCollector(answer string, readErr error) (collector.MetricSet, error) {
	if readErr != nil {
		return nil, errors.New("does not answer")
	}
	families, err := promtext.Parse(answer)
	if err != nil {
		return nil, fmt.Errorf("sends no valid metrics (%w)", err)
	}
	facts := collector.MetricSet(families)
	if facts.Is(metricname.ScrapeCollectorSuccess, 0) {
		return facts, errors.New("fails")
	}
	return facts, nil
}

// readWhyNoExporter handles a node without an exporter process. If the systemd unit is enabled, the exporter should run, which is a
// problem. Otherwise the exporter counts as not installed. A process of another user than root with its name is only mentioned: any
// user can start one, so it must not change the exit code.
func (n *nodeReport) readWhyNoExporter(ctx context.Context, shell nodes.Shell, node string, runsAsOtherUser bool) {
	const unit = "quorate"
	units, err := nodes.ReadUnits(ctx, shell, unit)
	switch {
	case units[unit].Enabled:
		n.blind = append(n.blind, cluster.BlindExporter{Node: node, What: exporterFacts, Why: "the exporter does not run"})
	case runsAsOtherUser:
		const why = "the exporter is not asked, because any user can have started it; start it as root or from a system service"
		n.skip(fmt.Sprintf("%s of %s: %s", exporterFacts, node, why))
	case err != nil:
		n.skip(fmt.Sprintf("%s of %s: %v", exporterFacts, node, err))
	default:
		n.noExporter = true
	}
}

// skip records something that could not be read. It does not make the cluster unhealthy, because nothing shows that the node has a fault.
func (n *nodeReport) skip(text string) {
	n.notRead = append(n.notRead, text)
	n.unchecked = append(n.unchecked, text)
}
