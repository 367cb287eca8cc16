package audit

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
)

// A host holds what an audit knows about one node: parts of the inventory, and settings that only an audit reads.
type host struct {
	name      string
	network   pve.Network // nil if it was not read
	hostsFile string
	links     map[int]string // the node's address for each corosync link, by link number
	ofCeph    []netip.Addr   // where its monitors and OSDs listen
	err       error          // why network or the fields below could not be read

	units                map[string]nodes.Unit
	hasPendingNetwork    bool              // /etc/network/interfaces.new exists
	hasPersistentJournal bool              // the journal is stored on disk
	nameRules            string            // the lines of systemd, udev and the kernel command line that fix the names of ports
	bootStatus           string            // the output of `proxmox-boot-tool status`; "" if the node does not use that tool
	unsafeBonds          map[string]string // the bonds whose mode is unsafe for corosync, with a description of the mode
	hasPager             bool              // the node runs a pager
	hasHeartbeat         bool              // the pager has a heartbeat address
}

func timeUnits() []string {
	return []string{"chrony", "systemd-timesyncd", "ntpsec", "ntp", "openntpd"}
}

func clusterUnits() []string { return []string{"corosync", "pve-cluster"} }

func haUnits() []string { return []string{"pve-ha-crm", "pve-ha-lrm"} }

func readHosts(ctx context.Context, set nodes.Set, inventory nodes.Inventory) []host {
	all, _ := parallel.Map(inventory.Nodes, func(m nodes.Machine) (host, error) {
		h := host{name: m.Name, network: m.Network.Or(nil), hostsFile: m.Hosts.Or(nodes.Hosts{}).Data}
		h.links = inventory.Ring.Or(nil)[m.Name].Rings
		for _, d := range inventory.Ceph.Addresses() {
			if d.Node == m.Name {
				h.ofCeph = slices.Concat(h.ofCeph, d.Public, d.Cluster)
			}
		}
		h.err = errors.Join(m.Network.Err(), h.read(ctx, set.Shell(m.Name)))
		return h, nil
	})
	return all
}

// read reads the node's services, journal, port names, boot partitions, pager and bonds over SSH.
func (h *host) read(ctx context.Context, shell nodes.Shell) (err error) {
	if h.units, err = nodes.ReadUnits(ctx, shell, slices.Concat(timeUnits(), clusterUnits(), haUnits())...); err != nil {
		return err
	}

	exist, err := nodes.PathsExist(ctx, shell,
		"/etc/network/interfaces.new", "/var/log/journal", "/etc/kernel/proxmox-boot-uuids", pager.AlertmanagerUnitFile)
	if err != nil {
		return err
	}
	h.hasPendingNetwork = exist[0]
	hasJournalDirectory := exist[1]
	usesBootTool := exist[2]
	h.hasPager = exist[3]

	storage, err := grep(ctx, shell, "^Storage=", "/etc/systemd/journald.conf", "/etc/systemd/journald.conf.d")
	if err != nil {
		return err
	}
	h.hasPersistentJournal = isPersistent(storage, hasJournalDirectory)

	// A port name can be fixed in three places: Name= in a link file of systemd, NAME="…" in a udev rule, and net.naming-scheme= on
	// the kernel command line.
	h.nameRules, err = grep(ctx, shell, `^Name=|^[^#]*NAME="|net\.naming.scheme=`,
		"/etc/systemd/network", "/usr/local/lib/systemd/network", "/etc/udev/rules.d", "/proc/cmdline")
	if err != nil {
		return err
	}

	if usesBootTool {
		out, err := shell.Run(ctx, nodes.Query("proxmox-boot-tool", "status"))
		if err != nil {
			return err
		}
		h.bootStatus = out.Stdout + out.Stderr
	}

	if h.hasPager {
		// Print only the word "heartbeat", because the rest of the line is a secret address.
		found, err := grep(ctx, shell, `^\s*heartbeat\s`, "--only-matching", pager.NotifyFile)
		if err != nil {
			return err
		}
		h.hasHeartbeat = found != ""
	}
	return h.readBonds(ctx, shell)
}

// grep returns the lines on a node that match a pattern. It is no error if nothing matches (exit code 1), or if a file is missing (2).
func grep(ctx context.Context, shell nodes.Shell, pattern string, args ...string) (string, error) {
	found, err := nodes.Run(ctx, shell, nodes.Query(append([]string{"grep", "-RhsE", pattern}, args...)...))
	if nodes.ExitedWith(err, 1, 2) && nodes.Stderr(err) == "" {
		return found, nil
	}
	return found, err
}

// isPersistent reports whether journald stores the journal on disk. settings has the Storage= lines of its configuration; the last one
// counts. With the default, "auto", the journal is on disk if /var/log/journal exists.
func isPersistent(settings string, hasDirectory bool) bool {
	lines := strings.Split(strings.TrimSpace(settings), "\n")
	switch strings.TrimSpace(strings.TrimPrefix(lines[len(lines)-1], "Storage=")) {
	case "persistent":
		return true
	case "volatile", "none":
		return false
	}
	return hasDirectory
}

// readBonds finds the active bonds whose mode is unsafe for corosync. It reads sysfs, because the API does not show the LACP rate.
func (h *host) readBonds(ctx context.Context, shell nodes.Shell) error {
	h.unsafeBonds = map[string]string{}
	for name, i := range h.network {
		if i.Kind != "bond" || i.Rest["active"] != "1" {
			continue
		}

		dir := "/sys/class/net/" + name + "/bonding/"
		text, err := nodes.Run(ctx, shell, nodes.Query("cat", dir+"mode", dir+"lacp_rate"))
		if err != nil {
			return err
		}

		switch words := strings.Fields(text); {
		case len(words) == 0:
			return fmt.Errorf("%smode is empty", dir)
		case strings.HasPrefix(words[0], "balance-"):
			h.unsafeBonds[name] = "the mode " + words[0]
		case words[0] == "802.3ad" && !slices.Contains(words, "fast"):
			h.unsafeBonds[name] = "LACP at the slow rate, which needs 90 s to drop a port"
		}
	}
	return nil
}

// checkHost adds the findings about one node: port names, a pending network change, boot partitions, services and the journal.
func (r *Report) checkHost(h host, usesHA bool) {
	if h.err != nil {
		first, _, _ := strings.Cut(h.err.Error(), "\n")
		r.notRead("%s: its network, services and boot configuration: %s", h.name, first)
		return
	}

	if ports := h.unpinnedPorts(); ports != nil {
		r.add(PortNamesNotPinned, h.name, "%s has no pinned name for the %s %s", h.name, human.Plural(len(ports), "port", "ports"), human.ShortList(ports))
	}
	if h.hasPendingNetwork {
		repair := ""
		if h.awaitsPinnedNames() {
			repair = "reboot " + h.name + "; do not apply the change before, because the ports get their pinned names at boot"
		}
		r.addWithRepair(NetworkChangePending, h.name, h.name+" has /etc/network/interfaces.new", repair)
	}

	if stale := staleBoot(h.bootStatus); stale != "" {
		r.add(BootPartitionStale, h.name, "on %s, %s", h.name, stale)
	}

	needed := clusterUnits()
	if usesHA {
		needed = append(needed, haUnits()...)
	}
	if disabled := slices.DeleteFunc(needed, func(unit string) bool { return h.units[unit].Enabled }); len(disabled) > 0 {
		r.add(ServiceNotEnabled, h.name, "%s does not start %s at boot", h.name, strings.Join(disabled, ", "))
	}

	if !slices.ContainsFunc(timeUnits(), func(unit string) bool { return h.units[unit].Active }) {
		r.add(NoTimeService, h.name, "no time service runs on %s", h.name)
	}
	if !h.hasPersistentJournal {
		r.add(JournalNotPersistent, h.name, "%s keeps its journal only in memory", h.name)
	}
}

// staleBoot returns the problem that the output of `proxmox-boot-tool status` shows, or "" if there is none. A problem is a warning of the
// tool, or boot partitions with different contents.
func staleBoot(status string) string {
	var contents []string
	for line := range strings.Lines(status) {
		if warning, is := strings.CutPrefix(line, "WARN: "); is {
			warning, _, _ = strings.Cut(warning, " - ")
			return strings.TrimSpace(warning)
		}
		if _, content, is := strings.Cut(line, " is configured with:"); is {
			contents = append(contents, strings.TrimSpace(content))
		}
	}
	if len(slices.Compact(contents)) > 1 {
		return "the boot partitions have different kernels or boot loaders"
	}
	return ""
}

// checkHeartbeat adds a finding if a node runs a pager that has no heartbeat address.
func (r *Report) checkHeartbeat(hosts []host) {
	if slices.ContainsFunc(hosts, func(h host) bool { return h.err == nil && h.hasPager && !h.hasHeartbeat }) {
		r.add(NoHeartbeat, "", "the pager has no heartbeat")
	}
}
