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

// installedPeers returns the addresses of the other Alertmanagers, from the service on this node.
func installedPeers() (peers []string) {
	text, _ := os.ReadFile(pager.AlertmanagerUnitFile) // the test reports it if there is no pager
	for _, found := range peerFlag.FindAllStringSubmatch(string(text), -1) {
		peers = append(peers, found[1])
	}
	return peers
}

// ReportNeighbors reports the exporters and Alertmanagers of other nodes that this node cannot reach. Messages still arrive, but false
// ones can be among them, and a message can come several times.
func (c Chain) ReportNeighbors(ctx context.Context) {
	targets, err := c.Targets(ctx)
	if err != nil {
		c.Report("WARNING: cannot read the targets of Prometheus: " + err.Error())
	}

	unread, address := map[string][]string{}, map[string]string{} // by reason
	for _, t := range targets {
		if t.Health != "down" || slices.Contains([]string{pager.RelayJob, pager.PrometheusJob, pager.AlertmanagerJob}, string(t.Labels["job"])) {
			continue
		}
		reason := strings.TrimSpace(t.LastError[strings.LastIndex(t.LastError, ":")+1:])
		_, rest, _ := strings.Cut(t.ScrapeURL, "://")
		address[reason], _, _ = strings.Cut(rest, "/")
		node, _, _ := net.SplitHostPort(string(t.Labels["instance"]))
		if !slices.Contains(unread[reason], node) { // there are two scrapes of each exporter
			unread[reason] = append(unread[reason], node)
		}
	}

	for reason, names := range unread {
		slices.Sort(names)
		c.Report(fmt.Sprintf("WARNING: Prometheus cannot read the exporter of %s: %s. %s", strings.Join(names, ", "), reason, access(address[reason], reason)))
	}

	status, err := c.Status(ctx)
	if err != nil {
		return // the test of the chain reports it
	}
	connected := map[string]bool{}
	for _, p := range status.Cluster.Peers {
		connected[p.Address] = true
		if len(c.Peers) > 0 && p.Name != status.Cluster.Name && !slices.Contains(c.Peers, p.Address) {
			c.Report(fmt.Sprintf("WARNING: %s is connected to Alertmanager and can silence alerts, but is not a pager of this cluster. "+
				"Run `quorate pager install`, and block port %d for other machines in the firewall.", p.Address, pager.GossipPort))
		}
	}

	for _, address := range c.Peers {
		if !connected[address] {
			c.Report(fmt.Sprintf("WARNING: Alertmanager has no connection to %s, so each message can come several times. %s", address, access(address, "")))
		}
	}
}

// access returns what to do if a program of another node cannot be reached.
func access(address, reason string) string {
	if strings.Contains(reason, "status 40") || strings.Contains(reason, "HTTPS client") || strings.Contains(reason, "certificate") {
		return "Run `quorate setup`: the pager and the exporter have different settings for TLS or the login."
	}
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return ""
	}
	source := to.Addr().String()
	networks, _ := net.InterfaceAddrs() // without them, the address has to do
	for _, n := range networks {
		if p, err := netip.ParsePrefix(n.String()); err == nil && p.Contains(to.Addr()) {
			source = p.Masked().String()
		}
	}
	return fmt.Sprintf("If the node is online and the service runs there, allow port %d in the firewall: "+
		"for p in tcp udp; do pvesh create /cluster/firewall/rules --type in --action ACCEPT --enable 1 --proto $p --dport %d --source %s; done",
		to.Port(), to.Port(), source)
}
