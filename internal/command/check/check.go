// Package check is `quorate check`. It reports what the exporter of this machine can read, and which command repairs what it cannot read.
// It first examines a scrape of the running exporter. Collectors that are missing there, or have failed, run again in this process to find
// the cause.
package check

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/internal/ui"
)

// A State is the result of one check.
type State string

// The states of an item.
const (
	OK      State = "ok"
	Failed  State = "failed"
	Absent  State = "absent"  // this machine does not have the component
	Unknown State = "unknown" // the component cannot be read, for example without root

	// Untested means that the result is known only after a further test that the user has to request. It is no fault: a healthy setup has
	// untested items too.
	Untested State = "untested"

	// Warning means that Quorate works, but that a setting of the user has an effect that may not be intended. It is no fault.
	Warning State = "warning"
)

// An Item is one line of a report: what was checked, the result, and how to repair a fault.
type Item struct {
	Name   string `json:"name"`
	State  State  `json:"state"`
	Found  string `json:"found"`
	Repair string `json:"repair,omitempty"` // a command or an instruction
}

// A Scrape holds the metrics of one scrape of an exporter, and the state of its collectors.
type Scrape struct {
	collector.MetricSet
	Errors map[string]error // by collector
	Off    map[string]bool  // collectors that have nothing to read
}

// A Machine holds what is needed to check the collectors of one machine.
type Machine struct {
	// Specs are the collectors that are turned on.
	Specs []collector.Spec
	// Running is a scrape of the running exporter, or nil if there is none.
	Running *Scrape
	// Read runs the named collectors in this process.
	Read func(ctx context.Context, collectors []string) (Scrape, error)

	Root    bool             // this process runs as root
	Node    bool             // the machine is a Proxmox VE node
	Remote  bool             // the machine is not a node, and reads a cluster through its API
	CephKey cephconf.KeyType // the type of the exporter's Ceph key; "" if it was not read
}

const notReadByRunning = "available, but the running exporter does not read it"

// Collectors returns the items for all collectors. If the running exporter has no data from a collector, Collectors runs that
// collector in this process. If it fails here too, the item shows the cause. If it works here, the exporter only needs a restart.
func (m Machine) Collectors(ctx context.Context) (items []Item) {
	var missing []string // the collectors from which the running exporter has no data
	for _, c := range m.Specs {
		if m.Running == nil || !m.Running.isComplete(c) {
			missing = append(missing, c.Name)
		}
	}

	var own Scrape
	if missing != nil {
		var err error
		if own, err = m.Read(ctx, missing); err != nil {
			return []Item{m.failed("exporter", "", fmt.Errorf("cannot start: %w", err))}
		}
	}

	for _, c := range m.Specs {
		if !slices.Contains(missing, c.Name) {
			items = append(items, m.judge(*m.Running, c)...)
			continue
		}

		found := m.judge(own, c)
		switch {
		case m.Running == nil:
		case found[0].State == OK:
			found = []Item{{title(c.Name), Failed, notReadByRunning, "systemctl restart quorate"}}
		case found[0].State == Absent && m.Running.isRemote() && m.Running.Errors[c.Name] != nil:
			// Only the flags of that exporter say where its cluster is.
			found = []Item{{title(c.Name), Failed, m.Running.Errors[c.Name].Error(), RemoteRepair}}
		}
		items = append(items, found...)
	}
	return items
}

// isComplete reports whether the scrape has enough data of a collector, so that the collector need not run again in this process.
func (s Scrape) isComplete(c collector.Spec) bool {
	// The link probe cannot run a second time, because the running exporter holds its port. So the scrape counts as complete if it has
	// any metric at all.
	if c.Name == "links" {
		return len(s.MetricSet) > 0
	}
	return s.Errors[c.Name] == nil && !s.Off[c.Name] && s.hasSeries(c)
}

// isRemote reports whether the scrape is from an exporter that reads a cluster only through its API.
func (s Scrape) isRemote() bool { return s.count(metricname.RemoteUp) > 0 }

// hasSeries reports whether the scrape has at least one series of a collector.
func (s Scrape) hasSeries(c collector.Spec) bool {
	return slices.ContainsFunc(c.Families, func(f *collector.Family) bool { return s.count(f.Name) > 0 })
}

func (s Scrape) count(metric string) int { return len(s.MetricSet[metric].GetMetric()) }

// judge returns the items for one collector in a scrape: failed, absent, or ok with a summary.
func (m Machine) judge(s Scrape, c collector.Spec) []Item {
	name := title(c.Name)
	absent := "not found on this machine"
	switch err := s.Errors[c.Name]; {
	case err != nil:
		return []Item{m.failed(name, c.Name, err)}
	case s.Off[c.Name] && m.Node && c.Name == "pve":
		return []Item{{name, Failed, "no API token", repair(c.Name, "token")}}
	case c.Name == "links" && !s.Off[c.Name]:
		return s.links()
	case m.Remote:
		absent = "not found in the cluster"
	case c.Name == "backup" && !s.Off[c.Name]:
		absent = "no backup yet (see quorate backup --help)"
	case c.Name == "pager" && !s.Off[c.Name]:
		absent = "none from this node"
	}

	lacksQuorumState := c.Name == "corosync" && s.count(metricname.CorosyncQuorate) == 0
	if s.Off[c.Name] || !s.hasSeries(c) || lacksQuorumState {
		return []Item{{name, Absent, absent, ""}}
	}

	items := []Item{{name, OK, s.summary(c.Name), ""}}
	if c.Name == "ceph" {
		items = append(items, m.cephKey(s)...)
	}
	return items
}

// failed returns the item for the error of a collector. If access is denied and this process is not root, the state is only unknown.
func (m Machine) failed(name, collector string, err error) Item {
	first, _, _ := strings.Cut(strings.TrimSpace(err.Error()), "\n") // show only the first error, because one fault can cause several
	reason := source.Reason(err)
	// The missing first letter matches both "Permission denied" and "permission denied".
	denied := reason == "access" || reason == "denied" || strings.Contains(err.Error(), "ermission denied")
	if !m.Root && denied {
		return Item{name, Unknown, first, "sudo quorate check"}
	}
	if m.Remote {
		return Item{name, Failed, first, "pvecm status; ceph -s   # on a node"}
	}
	return Item{name, Failed, first, repairOf(collector, err)}
}

func (s Scrape) summary(collector string) string {
	health, _ := s.One(metricname.CephHealthStatus)
	switch collector {
	case "corosync":
		quorum := "no quorum"
		if s.Is(metricname.CorosyncQuorate, 1) {
			quorum = "quorum"
		}
		return fmt.Sprintf("%s, %d of %d nodes", quorum, s.Sum(metricname.CorosyncMemberUp), s.count(metricname.CorosyncMemberUp))
	case "ceph":
		return []string{"HEALTH_OK", "HEALTH_WARN", "HEALTH_ERR"}[min(int(health), 2)]
	case "pve":
		return fmt.Sprintf("%d nodes, %d guests", s.count(metricname.PVENodeInfo), s.count(metricname.PVEGuestInfo))
	}
	return "readable"
}

// links returns an item for each corosync link to each other node. It uses the counter of sent probes, because that is the only metric that
// exists for a peer that has never answered. The counter is 0 for such a peer.
func (s Scrape) links() (items []Item) {
	for series, sent := range s.Each(metricname.CorosyncLinkProbeSentTotal) {
		name := fmt.Sprintf("link %s to %s", series.Label("link"), series.Label("peer"))
		if sent == 0 {
			items = append(items, Item{name, Failed, "no answer to the link probe", repair("links", "silent")})
		} else {
			items = append(items, Item{name, OK, "measured", ""})
		}
	}
	if items == nil {
		items = []Item{{title("links"), Absent, "no other nodes", ""}}
	}
	return items
}

// repairs has the advice for an error, by collector and then by the reason of the error. At both levels, "" is the fallback. Each command
// must be harmless to run.
var repairs = map[string]map[string]string{
	"corosync": {
		"not_built":  "install the Debian package of quorate (`make deb` builds it)",
		"no_library": "apt install --reinstall libcmap4 libquorum5 libvotequorum8",
		"stopped":    "systemctl start corosync",
		"access":     "systemctl restart quorate   # it must run as root",
		"":           "journalctl -u corosync -n 50",
	},
	"links": {
		"silent": "allow UDP port 9921 or ICMP between the ring addresses of the nodes; corosync-cfgtool -n shows the links",
	},
	"ceph": {
		"not_built":  "install the Debian package of quorate (`make deb` builds it)",
		"no_library": "apt install --reinstall librados2",
		"keyring":    "quorate setup",
		"refused":    "quorate setup   # if the key is not the cause: ceph auth caps client.quorate mon 'allow r' mgr 'allow r'",
		"no_mgr":     "systemctl start ceph-mgr.target   # on a node with a manager",
		"":           "ceph -s",
	},
	"pve": {"token": "quorate setup", "": "systemctl status pveproxy pvedaemon"},
	"": {
		"malformed":        "quorate setup",
		"unauthorized":     "quorate setup --rotate-token",
		"forbidden":        "quorate setup",
		"refused":          "systemctl start pveproxy",
		"tls":              "systemctl restart pveproxy   # if it still uses an old certificate; to trust another CA, set --pve.ca-file",
		"node_unreachable": "pvecm status",
		"no_quorum":        "pvecm status",
		"not_mounted":      "systemctl start pve-cluster",
		"":                 "journalctl -u quorate -n 50",
	},
}

// title returns the name under which a report shows a collector.
func title(collector string) string {
	return cmp.Or(map[string]string{
		"ceph": "Ceph", "ha": "HA manager", "pve": "Proxmox VE's API", "pve-node": "this node in /etc/pve", "tasks": "task log",
		"backup": "configuration backup", "migration": "QEMU's monitors", "links": "link probe", "disk": "disks", "hwmon": "sensors",
		"pools": "local pools and md arrays", "schedules": "backup jobs", "updates": "list of updates", "forecast": "HA guests in /etc/pve",
		"boot": "journal", "network": "ports", "pager": "sent messages",
	}[collector], collector)
}

// renewal returns the command that renews a certificate of the API, which depends on who issued it.
func renewal(c *x509.Certificate) string {
	if pve.IsFromClusterCA(c) {
		return pve.RenewCommand
	}
	return "pvenode acme cert renew   # or install a new certificate: pvenode cert set FILE KEY --force --restart"
}

// repairOf returns the advice for the error of a collector. A rejected certificate from the cluster's own CA has to be renewed.
func repairOf(collector string, err error) string {
	if refused, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		chain := refused.UnverifiedCertificates
		if len(chain) > 0 && pve.IsFromClusterCA(chain[0]) {
			return pve.RenewCommand
		}
	}
	return repair(collector, source.Reason(err))
}

// repair looks up the most specific advice in repairs. An error without a known reason gets the general advice.
func repair(collector, reason string) string {
	if reason == "" {
		collector = ""
	}
	return cmp.Or(repairs[collector][reason], repairs[""][reason], repairs[collector][""], repairs[""][""])
}

// A Report has the results of all checks of one machine, or of one Prometheus.
type Report struct {
	Machine string `json:"machine"`
	Items   []Item `json:"items"`
}

// OK reports whether at least one item is ok, and none is failed or unknown.
func (r Report) OK() bool {
	n := r.count()
	return n[OK] > 0 && n[Failed]+n[Unknown] == 0
}

func (r Report) count() map[State]int {
	n := map[State]int{}
	for _, i := range r.Items {
		n[i.State]++
	}
	return n
}

// WriteJSON writes the report as indented JSON.
func (r Report) WriteJSON(w io.Writer) error { return ui.WriteJSON(w, r) }

// Nodes runs `quorate check` on nodes, and returns their reports in the same order.
func Nodes(ctx context.Context, names []string, set nodes.Set) []Report {
	reports, _ := parallel.Map(names, func(node string) (Report, error) { // never fails: an error becomes an item
		r := Report{Machine: node}
		out, err := set.Shell(node).Run(ctx, nodes.Change("quorate", "check", "--output=json"))
		// An exit code other than 0 only means that a check has failed. The output is still a report then.
		var exited *nodes.CommandError
		if err != nil && !errors.As(err, &exited) {
			r.Items = []Item{Machine{Root: true}.failed("node", "", err)}
			r.Items[0].Repair = "quorate status"
		} else if json.Unmarshal([]byte(out.Stdout), &r) != nil {
			r.Items = []Item{{"exporter", Failed, "quorate is not installed or too old", "quorate setup"}}
		}
		return r, nil
	})
	return reports
}
