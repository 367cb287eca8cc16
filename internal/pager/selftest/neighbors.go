package selftest

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/pager"
)

var peerFlag = regexp.MustCompile(`--cluster\.peer=(\S+)`)

// installedPeers returns the addresses of the other Alertmanagers, from the systemd unit of this node's Alertmanager.
func installedPeers() (peers []string) {
	text, _ := os.ReadFile(pager.AlertmanagerUnitFile) // if this node has no pager, Test reports that
	for _, found := range peerFlag.FindAllStringSubmatch(string(text), -1) {
		peers = append(peers, found[1])
	}
	return peers
}

// ReportNeighbors warns of the exporters and Alertmanagers on other nodes that this node cannot reach. It returns no error, because
// messages still arrive. However, some of these messages can be false alarms or duplicates.
func (c Chain) ReportNeighbors(ctx context.Context) {
	c.reportUnreadExporters(ctx)
	c.reportAlertmanagerPeers(ctx)
}

// reportUnreadExporters reports the exporters that Prometheus cannot scrape, in one line for each reason.
func (c Chain) reportUnreadExporters(ctx context.Context) {
	targets, err := c.Targets(ctx)
	if err != nil {
		c.Report("WARNING: cannot read the targets of Prometheus: " + err.Error())
	}

	pagerJobs := []string{pager.RelayJob, pager.PrometheusJob, pager.AlertmanagerJob}
	nodesByReason := map[string][]string{}
	addressByReason := map[string]string{} // of one of these nodes, for the advice
	for _, t := range targets {
		if t.Health != "down" || slices.Contains(pagerJobs, string(t.Labels["job"])) {
			continue
		}
		// Group the nodes by the last part of the error, such as "connection refused". The whole error differs, because it has the address.
		reason := strings.TrimSpace(t.LastError[strings.LastIndex(t.LastError, ":")+1:])
		_, rest, _ := strings.Cut(t.ScrapeURL, "://")
		addressByReason[reason], _, _ = strings.Cut(rest, "/")
		node, _, _ := net.SplitHostPort(string(t.Labels["instance"]))
		if !slices.Contains(nodesByReason[reason], node) { // Prometheus has two targets for each exporter
			nodesByReason[reason] = append(nodesByReason[reason], node)
		}
	}

	for reason, names := range nodesByReason {
		slices.Sort(names)
		advice := accessAdvice(addressByReason[reason], reason)
		c.Report(fmt.Sprintf("WARNING: Prometheus cannot read the exporter of %s: %s. %s", strings.Join(names, ", "), reason, advice))
	}
}

// reportAlertmanagerPeers reports the peers of Alertmanager that are not pagers of this cluster, and the pagers that are not connected.
func (c Chain) reportAlertmanagerPeers(ctx context.Context) {
	status, err := c.Status(ctx)
	if err != nil {
		return // Test reports an Alertmanager that does not answer
	}

	connected := map[string]bool{}
	for _, p := range status.Cluster.Peers {
		connected[p.Address] = true
		isSelf := p.Name == status.Cluster.Name
		if len(c.Peers) > 0 && !isSelf && !slices.Contains(c.Peers, p.Address) {
			c.Report(fmt.Sprintf("WARNING: %s is connected to Alertmanager and can silence alerts, but is not a pager of this cluster. "+
				"Run `quorate pager install`, and block port %d for other machines in the firewall.", p.Address, pager.GossipPort))
		}
	}

	for _, address := range c.Peers {
		if !connected[address] {
			advice := "If a run of `quorate setup` was interrupted, repeat it. " + accessAdvice(address, "")
			c.Report(fmt.Sprintf("WARNING: Alertmanager has no connection to %s, so each message can come several times. %s", address, advice))
		}
	}
}

// accessAdvice returns what the user should do if the program at address cannot be reached. reason is the error of the scrape, or "".
func accessAdvice(address, reason string) string {
	if strings.Contains(reason, "status 40") || strings.Contains(reason, "HTTPS client") || strings.Contains(reason, "certificate") {
		return "Run `quorate setup`: the pager and the exporter have different settings for TLS or the login."
	}
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return ""
	}

	// The firewall rule allows the local network that contains the address, or only that address if there is no such network.
	source := to.Addr().String()
	networks, _ := net.InterfaceAddrs() // after an error, the rule allows only the one address
	for _, n := range networks {
		if p, err := netip.ParsePrefix(n.String()); err == nil && p.Contains(to.Addr()) {
			source = p.Masked().String()
		}
	}
	return fmt.Sprintf("If the node is online and the service runs there, allow port %d in the firewall: "+
		"for p in tcp udp; do pvesh create /cluster/firewall/rules --type in --action ACCEPT --enable 1 --proto $p --dport %d --source %s; done",
		to.Port(), to.Port(), source)
}
