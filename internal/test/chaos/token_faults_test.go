package chaos

import (
	"maps"
	"slices"
	"testing"
	"time"
)

// A tokenResult is what the core fires for a row if the exporter has only a token.
type tokenResult struct {
	alerts []wantedAlert // all that fire in tokenRowLasts, except the warning about an unexpected boot
	limit  string        // why a fault has no alert, or no critical one
}

// The reasons for a missing alert. /nodes/{node}/journal needs Sys.Syslog.
const (
	causeIsUnseen = "the token may not read the journal"
	coreLacksIt   = "the core has no alert for it"
	bootIsUnseen  = "without pve-cluster the node has no API, and looks as if it were still off"
)

func fires(alerts ...wantedAlert) tokenResult { return tokenResult{alerts: alerts} }

func (r tokenResult) because(limit string) tokenResult {
	r.limit = limit
	return r
}

// withToken returns the result of a row. It is that of the package, unless tokenDifferences has another.
func (f singleFault) withToken() tokenResult {
	if result, differs := tokenDifferences()[f.name()]; differs {
		return result
	}
	return fires(f.alerts...)
}

// tokenDifferences returns, by the name of a row, each result that is not that of the package with the full set.
func tokenDifferences() map[string]tokenResult {
	all := map[string]tokenResult{}
	for _, part := range []map[string]tokenResult{tokenNodeRows(), tokenServiceRows(), tokenCephRows(), tokenGuestRows(), tokenWeekRows()} {
		maps.Copy(all, part)
	}
	return all
}

// The others see a node without corosync or pmxcfs as one that is off.
func tokenNodeRows() map[string]tokenResult {
	atRisk := warns("ClusterQuorumAtRisk", 16)
	down := pages("NodeDown", 2, "pve2")
	noAgent := warns("HALRMDead", 5, "pve2")
	return map[string]tokenResult{
		"node resets, and boots in 45 s":                          fires(down),
		"node resets, and boots in 45 s, and a VM does not start": fires(down, pages("GuestDown", 5, plainGuestName)),

		"corosync is dead on a node without HA guests": fires(down, atRisk),
		"corosync hangs on a node without HA guests":   fires(down, atRisk),
		"corosync does not start at boot":              fires(pages("NodeDown", 5, "pve2"), atRisk),

		"pve-cluster is dead":                             fires(down),
		"pve-cluster hangs":                               fires(pages("NodeDown", 3, "pve2")),
		"pve-cluster is dead on a node without HA guests": fires(down, atRisk),
		"pve-cluster hangs on a node without HA guests":   fires(noAgent, warns("NodeStatusUnknown", 8, "pve2"), warns("QuorateSourceDown", 8, "pve_urls")),
		"pve-cluster does not start at boot":              fires(warns("NodeNotBack", 14, "pve2"), warns("ClusterQuorumAtRisk", 14)).because(bootIsUnseen),
		"pve-cluster does not start after a power loss":   fires(down, atRisk),

		"pve-ha-crm is dead on the HA master": fires(down),
		"pve-ha-crm hangs on the HA master":   fires(pages("NodeDown", 3, "pve2")),
		"pve-ha-lrm is dead":                  fires(down),
		"pve-ha-lrm hangs":                    fires(pages("NodeDown", 3, "pve2")),
		"watchdog-mux is dead":                fires(down),
		"watchdog-mux hangs":                  fires(down),

		"pve-ha-lrm does not start at boot":   fires(pages("GuestDown", 6, haGuestName), noAgent),
		"watchdog-mux does not start at boot": fires(pages("GuestDown", 6, haGuestName), noAgent),
	}
}

func tokenServiceRows() map[string]tokenResult {
	all := map[string]tokenResult{
		"pvescheduler hangs":                      fires().because(onlyLateJobs),
		"chrony hangs and the clock is 50 ms off": fires(warns("CephHealthWarning", 16, "MON_CLOCK_SKEW")),
		"server of the quorum device is dead":     fires(warns("CorosyncQdeviceLost", 7), warns("ClusterQuorumAtRisk", 16)),
	}
	for _, how := range []failureMode{unitDead, unitHangs, failsAtBoot} {
		all["pveproxy "+string(how)] = fires(warns("QuorateSourceDown", 9, "pve_urls"))
		all["pvedaemon "+string(how)] = fires(warns("QuorateSourceDown", 9, "pve_urls"))
		all["corosync-qdevice "+string(how)] = fires(warns("CorosyncQdeviceLost", 7))
	}

	all["corosync-qdevice "+string(unitHangs)] = fires(warns("CorosyncQdeviceLost", 8)) // two checks must time out
	for u, minutes := range map[unit]time.Duration{unitScheduler: 16, unitTime: 16, unitCRM: 11} {
		all[string(u)+" "+string(unitDead)] = fires(warns("NodeServiceDown", minutes, string(u)))
		all[string(u)+" "+string(failsAtBoot)] = fires(warns("NodeServiceDown", 10, string(u)))
	}
	return all
}

// The core has no alert for a lost reserve of Ceph.
func tokenCephRows() map[string]tokenResult {
	all := map[string]tokenResult{}
	for _, how := range []failureMode{unitDead, unitHangs, failsAtBoot} {
		all["ceph-mon "+string(how)] = fires(warns("CephMonDown", 16, "mon.pve2"))
		all["ceph-mgr "+string(how)] = fires().because(coreLacksIt)
		all["ceph-osd "+string(how)] = fires(warns("CephOSDDown", 7, "osd.2"))
		all["ceph-mds "+string(how)] = fires(warns("CephHealthWarning", 16, "MDS_INSUFFICIENT_STANDBY"))
	}

	all["ceph-osd "+string(failsAtBoot)] = fires(warns("CephOSDDown", 14, "osd.2")) // the wait for a reboot is not over yet
	return all
}

// Proxmox VE repeats the last status of a lost storage for 5 minutes.
func tokenGuestRows() map[string]tokenResult {
	all := map[string]tokenResult{
		"NAS with the disks of all guests is lost": fires(pages("GuestStorageLost", 9), warns("StorageUnavailable", 21, "nas")),
		"NAS hangs, and pvestatd with it":          fires(pages("GuestStorageLost", 5), warns("NodeStatusUnknown", 8).forEachNode()),
		"VM is halted by an I/O error":             fires(pages("VMStoppedByError", 3, "101")),
	}
	for _, guest := range []string{"VM", "container"} {
		all["HA "+guest+" crashes twice in a day"] = fires().because(coreLacksIt)
		all["HA "+guest+" is killed for lack of memory"] = fires().because(causeIsUnseen)
		all["HA "+guest+" does not start at boot"] = fires(pages("GuestDown", 5, haGuestName))
		all[guest+" is killed for lack of memory"] = fires(pages("GuestDown", 5, plainGuestName))
		all[guest+" does not start at boot"] = fires(pages("GuestDown", 6, plainGuestName))
	}
	return all
}

func TestEachDifferenceOfTheTokenIsOfARow(t *testing.T) {
	rows := slices.Concat(singleFaults(), weekRows())
	for name := range tokenDifferences() {
		if !slices.ContainsFunc(rows, func(row singleFault) bool { return row.name() == name }) {
			t.Errorf("no row has the name %q", name)
		}
	}
}

func TestEachFaultThatOnlyThePackageReportsHasAReason(t *testing.T) {
	for _, row := range singleFaults() {
		if result := row.withToken(); row.alerts != nil && result.alerts == nil && result.limit == "" {
			t.Errorf("%s: the table does not say why a token gives no alert", row.name())
		}
	}
}
