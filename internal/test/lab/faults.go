package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/incidents"
)

const faultTimeout = 10 * time.Minute // to make or repair one fault; Ceph recovers slowly on a busy machine

// Faults that other parts of the lab refer to.
const (
	faultNodeDown       = "node-down"
	faultPartition      = "partition"
	faultPartitionLinks = "partition-links"
	faultLinkDown       = "link-down"
	faultSwitchDown     = "switch-down"
	faultLinkDelay      = "link-delay"
	faultLinkLoss       = "link-loss"
	faultWaitForAll     = "wait-for-all"
)

// A Fault is something that the lab can break and repair. Lab.Inject does this, in this order:
//
//  1. It calls choose, and records the fault. Cables and the simulated Proxmox VE follow the records.
//  2. It calls begin.
//  3. It sends a signal to the daemons that stops returns.
//  4. It waits until seen returns nil.
//
// Lab.Heal marks the record, starts and continues all daemons that no other fault stops, calls end, and waits until the
// lab is healthy.
type Fault struct {
	Name string
	Args string // names of the arguments, as checkArg knows them. "…" after the last: it can be repeated
	Help string

	needs  func(*Lab) error               // returns what the lab lacks
	choose func(*Lab, *ActiveFault) error // sets Off and Service
	begin  action
	stops  func(ctx context.Context, l *Lab, args []string) ([]daemonID, error)
	signal syscall.Signal
	seen   action
	end    action // also called if begin has failed
}

type action = func(ctx context.Context, l *Lab, f ActiveFault) error

type daemonID struct {
	Node int
	Name string
}

// ActiveFault is a fault that was made and not repaired.
type ActiveFault struct {
	Name    string
	Args    []string
	Since   time.Time
	Stops   []daemonID // that do not run as long as the fault lasts
	Off     []int      // the nodes whose power an incident has cut
	Service string     // the HA service that cannot start because of an incident
	Healing bool       // its repair has begun, so that it has no effect any more
}

// String is the fault as on the command line: "link-down 3 0".
func (f ActiveFault) String() string { return strings.Join(append([]string{f.Name}, f.Args...), " ") }

// Faults are all faults that a lab knows.
func Faults() []Fault {
	const kill, term, stop = syscall.SIGKILL, syscall.SIGTERM, syscall.SIGSTOP
	all := incidentFaults()
	for _, part := range []struct {
		needs  func(*Lab) error
		faults []Fault
	}{
		{nothing, []Fault{
			{Name: faultNodeDown, Args: "NODE…", begin: powerOff,
				Help: "Power off nodes: cables dead, every process killed."},
			{Name: faultPartition, Args: "GROUP…",
				Help: `Cut the corosync links and the storage network between groups of nodes, such as "1" "2,3"; unnamed nodes form one more.`},
			{Name: faultPartitionLinks, Args: "GROUP…",
				Help: "Like partition, but only corosync's two links; storage stays whole."},
			{Name: faultLinkDown, Args: "NODE LINK",
				Help: "Turn off a node's switch port. LINK is 0 or 1 (corosync) or 2 (storage)."},
			{Name: faultLinkDelay, Args: "NODE LINK MS [JITTER_MS]",
				Help: "Delay a node's frames by MS each way, and up to JITTER_MS more."},
			{Name: faultLinkLoss, Args: "NODE LINK PERCENT",
				Help: "Lose a share of a node's frames, each way."},
			{Name: faultSwitchDown, Args: "LINK",
				Help: "Turn off the switch of a network: the ports of all nodes lose their carrier."},
			{Name: "mtu", Args: "NODE LINK BYTES", begin: setNodeMTU, end: resetNodeMTU,
				Help: "Give a node's interface a smaller MTU than the 1500 of the others."},
			{Name: "switch-mtu", Args: "NODE LINK BYTES", begin: setSwitchMTU, end: resetSwitchMTU,
				Help: "Give a node's switch port a smaller MTU: full-size packets are lost, and TCP does not adapt."},
			{Name: "probes-blocked", Args: "NODE", begin: blockProbes, end: allowProbes,
				Help: "Let a firewall on a node drop ICMP on the storage network. Ceph is not affected."},
			{Name: "corosync-stop", Args: "NODE", stops: daemon(corosyncName), signal: term,
				Help: "Stop corosync cleanly: the node leaves."},
			{Name: "corosync-kill", Args: "NODE", stops: daemon(corosyncName), signal: kill,
				Help: "Kill corosync: the others notice when the token is lost."},
			{Name: "corosync-hang", Args: "NODE", stops: daemon(corosyncName), signal: stop,
				Help: "Freeze corosync (SIGSTOP): its sockets stay open, but it does not answer."},
			{Name: "expected-votes", Args: "VOTES", begin: forceVotes, end: resetVotes,
				Help: "Force the expected votes, as `pvecm expected N` does after nodes were lost."},
		}},
		{threeNodes, []Fault{
			{Name: faultWaitForAll, begin: restartCorosync, stops: lastCorosync, signal: kill, end: restartCorosync,
				Help: "Set wait_for_all and restart corosync on all nodes but the last: enough votes, yet no quorum."},
		}},
		{qdevice, []Fault{
			{Name: "qnetd-down", stops: qnetd, signal: kill, Help: "Kill the qnetd server."},
			{Name: "qdevice-down", Args: "NODE", stops: daemon(qdeviceName), signal: term, Help: "Stop corosync-qdevice on a node."},
		}},
		{ceph, []Fault{
			{Name: "osd-down", Args: "OSD", stops: osds, signal: kill, seen: osdsDown, Help: "Kill an OSD."},
			{Name: "host-down", Args: "NODE", stops: osdsOnNodes, signal: kill, seen: osdsDown, Help: "Kill all OSDs of a node."},
			{Name: "hosts-down", Args: "NODE NODE", stops: osdsOnNodes, signal: kill, seen: osdsDown,
				Help: "Kill all OSDs of two nodes; with three nodes every PG becomes inactive."},
			{Name: "mon-down", Args: "NODE", stops: spareMon, signal: kill, seen: monDown,
				Help: "Kill a node's monitor; the others keep quorum."},
			{Name: "mon-hang", Args: "NODE", stops: spareMon, signal: stop, seen: monDown,
				Help: "Stop a node's monitor with SIGSTOP; the others keep quorum."},
			{Name: "mon-quorum-lost", stops: mostMons, signal: kill, seen: noMonQuorum,
				Help: "Kill so many monitors that the rest has no quorum."},
			{Name: "mons-down", stops: allOf("mon"), signal: kill, seen: noMonQuorum, Help: "Kill all monitors."},
			{Name: "mgr-down", stops: allOf("mgr"), signal: kill, seen: mgrsReplaced, Help: "Kill all managers."},
			{Name: "mgr-failover", stops: activeMgr, signal: kill, seen: mgrsReplaced,
				Help: "Kill the active manager and let a standby take over."},
			{Name: "mgr-hang", begin: allowSilentMgr, stops: activeMgr, signal: stop, end: refuseSilentMgr,
				Help: "Stop the active manager with SIGSTOP and keep it active."},
			{Name: "nearfull", begin: lowerRatios(1), seen: full("NEARFULL"), end: normalRatios,
				Help: "Make every OSD nearfull, by lowering the ratios."},
			{Name: "backfillfull", begin: lowerRatios(2), seen: full("BACKFILLFULL"), end: normalRatios,
				Help: "Make every OSD backfillfull, by lowering the ratios."},
			{Name: "full", begin: lowerRatios(3), seen: full("FULL"), end: normalRatios,
				Help: "Make every OSD full, by lowering the ratios."},
			{Name: "flags", Args: "FLAG…", begin: flags("set"), seen: health("OSDMAP_FLAGS"), end: flags("unset"),
				Help: "Set flags of the OSD map, e.g. noout norebalance."},
			{Name: "slow-ops", begin: writeSlowly, stops: lastOSD, signal: stop, seen: health("SLOW_OPS"), end: stopWriting,
				Help: "Stop an OSD that may not be marked down while a client writes."},
			{Name: "crash", begin: postCrash, seen: health("RECENT_CRASH"), end: archiveCrashes,
				Help: "Post the crash report of a daemon."},
			{Name: "pool-quota", begin: exceedQuota, seen: health("POOL_FULL"), end: removePool,
				Help: "Make a pool that is over its quota."},
		}},
		{cephHosts, []Fault{
			{Name: "osd-out-backfill", Args: "OSD", begin: slowBackfill, seen: backfilling, end: normalBackfill,
				Help: "Take an OSD out and slow down the backfill that follows, so that it lasts."},
			{Name: "pgs-undersized", Args: "PGS", begin: undersizedPGs, end: removePool,
				Help: "Make so many PGs active+undersized+degraded."},
			{Name: "pgs-inactive", Args: "PGS", begin: inactivePGs, end: removePool,
				Help: "Make so many PGs undersized+degraded+peered, which serve nobody."},
			{Name: "pgs-misplaced", Args: "PGS", begin: misplacedPGs, end: removePoolAndFlag,
				Help: "Make so many PGs active+clean+remapped with misplaced objects, by upmap and the flag nobackfill."},
			{Name: "pgs-inconsistent", Args: "PGS", begin: inconsistentPGs, end: repairPGs,
				Help: "Damage a replica of one object in so many PGs and let deep scrubs find it."},
		}},
		{simulatedPVE, []Fault{ // it makes them when it reads the records
			{Name: faultHAError, Args: "VMID", begin: needHAGuest, end: waitHA,
				Help: "A guest under HA crashes and does not start again: its service ends in error after about a minute."},
			{Name: faultHAMaintenance, Args: "NODE", end: waitHA,
				Help: "Node maintenance of HA: the services move away, and back when it is over. No fault at all."},
			{Name: faultMigrationFail, end: waitHA, Help: "Migrations fail, and one is asked for at once."},
			{Name: faultBackup, Args: "NODE",
				Help: "A backup of the guests of a node runs, and locks them. No fault at all."},
			{Name: faultBackupFail, Args: "NODE", end: waitHA,
				Help: "The backup of a guest of a node ends with an error. Healing saves the guest."},
			{Name: "watchdog-reset", Args: "NODE", begin: resetByWatchdog, end: ageBoot,
				Help: "The watchdog resets a node, which is back within seconds. Its journal has the fence; its guests do not notice."},
			{Name: "watchdog-near-miss", Args: "NODE", begin: nearMiss,
				Help: "The watchdog of a node nearly expires. Healing leaves it in the journal."},
		}},
		{nothing, []Fault{
			{Name: "qemu-hung", Args: "VMID", stops: vmProcess, signal: stop, end: waitMonitor,
				Help: "Freeze the QEMU of a VM (SIGSTOP): its monitor accepts connections but does not answer."},
			{Name: "qemu-killed", Args: "VMID", stops: vmProcess, signal: kill, end: waitMonitor,
				Help: "Kill a VM's QEMU: its monitor's socket stays and refuses."},
			{Name: "qmp-held", Args: "VMID", begin: holdMonitor, end: releaseMonitor,
				Help: "Hold a VM's monitor, which has room for one client."},
			{Name: "vm-paused", Args: "VMID", begin: migratePaused, end: resumeVM,
				Help: "Migrate a VM to the next node and leave it paused there, as when Proxmox VE cannot resume it."},
		}},
	} {
		for _, f := range part.faults {
			f.needs = part.needs
			all = append(all, f)
		}
	}
	return all
}

func findFault(name string) (Fault, error) {
	var known []string
	for _, f := range Faults() {
		if f.Name == name {
			return f, nil
		}
		known = append(known, f.Name)
	}
	return Fault{}, usageError{fmt.Errorf("fault %q is unknown (one of: %s)", name, strings.Join(known, ", "))}
}

// Inject makes a fault, and returns when the lab shows it. If that fails, it repairs the fault.
func (l *Lab) Inject(ctx context.Context, name string, args ...string) error {
	f, err := findFault(name)
	if err != nil {
		return err
	}
	if err := l.checkArgs(f, args); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, faultTimeout)
	defer cancel()
	unlock, err := l.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	fault := ActiveFault{Name: name, Args: args, Since: time.Now()}
	active := l.Active()
	if slices.ContainsFunc(active, func(a ActiveFault) bool { return a.String() == fault.String() }) {
		return fmt.Errorf("fault %s is active already", fault)
	}
	if f.choose != nil {
		if err := f.choose(l, &fault); err != nil {
			return fmt.Errorf("%s: %w", fault, err)
		}
	}
	if f.stops != nil {
		if fault.Stops, err = f.stops(ctx, l, args); err != nil {
			return fmt.Errorf("%s: %w", fault, err)
		}
	}
	if err := l.saveFaults(append(active, fault)); err != nil {
		return err
	}
	l.log.Info("make a fault", "fault", fault.String())
	if err := l.begin(ctx, f, fault); err != nil {
		undo, cancel := context.WithTimeout(context.WithoutCancel(ctx), faultTimeout)
		defer cancel()
		return errors.Join(fmt.Errorf("%s: %w", fault, err), l.end(undo, fault))
	}
	return nil
}

func (l *Lab) begin(ctx context.Context, f Fault, fault ActiveFault) error {
	if err := l.rewire(ctx); err != nil {
		return err
	}
	if f.begin != nil {
		if err := f.begin(ctx, l, fault); err != nil {
			return err
		}
	}
	for _, d := range fault.Stops {
		r, err := l.record(d.Node, d.Name)
		if err == nil && f.signal == syscall.SIGSTOP {
			err = r.signal(f.signal)
		} else if err == nil {
			err = r.stop(ctx, f.signal)
		}
		if err != nil {
			return fmt.Errorf("stop %s: %w", d.Name, err)
		}
	}
	if f.seen == nil {
		return nil
	}
	return wait(ctx, func() error { return f.seen(ctx, l, fault) })
}

// Heal repairs active faults, the latest first, and returns when the lab is healthy. A name is that of a fault
// ("link-down") or has its arguments ("link-down 3 0"). Without names, it repairs all faults. In an operable lab, it also
// repairs what commands of quorate have left.
func (l *Lab) Heal(ctx context.Context, names ...string) error {
	for _, name := range names {
		if _, err := findFault(strings.Fields(name + " ?")[0]); err != nil {
			return err
		}
	}

	lostQuorum := slices.ContainsFunc(l.Active(), func(f ActiveFault) bool { return f.Name == incidents.QuorumLost })
	if err := l.endFaults(ctx, names); err != nil {
		return err
	}
	if len(names) == 0 && len(l.outsiders()) > 0 {
		return l.needAllMembers()
	}
	if !l.o.Operable || len(l.inEffect()) > 0 {
		return nil
	}

	if err := l.repairCluster(ctx); err != nil {
		return err
	}
	if lostQuorum {
		return l.restoreGuests(ctx)
	}
	return nil
}

// endFaults repairs the faults with some names, or all.
func (l *Lab) endFaults(ctx context.Context, names []string) error {
	unlock, err := l.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if l.o.Operable {
		if err := l.repairMachines(ctx, names); err != nil {
			return err
		}
	}
	active := l.Active()
	slices.Reverse(active)
	for _, f := range active {
		if len(names) > 0 && !slices.Contains(names, f.Name) && !slices.Contains(names, f.String()) {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, faultTimeout)
		err := l.end(ctx, f)
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// end repairs one fault. If that fails, the record stays.
func (l *Lab) end(ctx context.Context, fault ActiveFault) error {
	f, err := findFault(fault.Name)
	if err != nil {
		return err
	}
	l.log.Info("repair a fault", "fault", fault.String())
	active := l.Active()
	i := slices.IndexFunc(active, func(a ActiveFault) bool { return a.String() == fault.String() })
	if i < 0 {
		return nil
	}
	active[i].Healing = true
	err = l.saveFaults(active)
	for _, step := range []func(context.Context) error{
		l.rewire, l.revive,
		func(ctx context.Context) error {
			if f.end == nil {
				return nil
			}
			return f.end(ctx, l, fault)
		},
		l.waitMembers,
		func(ctx context.Context) error {
			if !l.o.Ceph || l.o.Bare || l.o.Operable || len(l.inEffect()) > 0 { // other faults or commands may keep it from becoming healthy
				return nil
			}
			return l.WaitCephHealthy(ctx)
		},
	} {
		if err == nil {
			err = step(ctx)
		}
	}
	if err != nil {
		return fmt.Errorf("repair %s: %w", fault, err)
	}
	return l.saveFaults(slices.Delete(active, i, i+1))
}

// revive starts and continues the daemons of all nodes, except those that an active fault or StopDaemon has stopped.
func (l *Lab) revive(ctx context.Context) error {
	unlock, err := l.lockHardware(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	nodes := l.nodesUp()
	if l.o.QDevice {
		nodes = append(nodes, qnetdNode)
	}
	return each(nodes, func(node int) error {
		records, err := l.records(node)
		if err != nil {
			return err
		}
		corosyncHasEnded := !l.Running(node, corosyncName)
		for _, r := range records { // corosync is before its QDevice
			// corosync-qdevice can outlive its corosync, and never registers with the next one. On a node, systemd stops both.
			if r.Name == qdeviceName && corosyncHasEnded && r.alive() {
				if err := r.stop(ctx, syscall.SIGKILL); err != nil {
					return err
				}
			}

			stopped := slices.ContainsFunc(l.inEffect(), func(f ActiveFault) bool { return slices.Contains(f.Stops, daemonID{node, r.Name}) })
			switch {
			case r.Stopped || r.Outside || stopped:
				continue
			case r.alive():
				err = r.signal(syscall.SIGCONT)
			case r.Name == qdeviceName:
				err = l.corosyncAnswers(ctx, node)
				fallthrough
			default:
				if err == nil {
					err = l.StartDaemon(ctx, r.Daemon)
				}
			}
			if err != nil && !errors.Is(err, os.ErrProcessDone) {
				return err
			}
		}
		return nil
	})
}

// Active are the faults that were made and not repaired, the oldest first.
func (l *Lab) Active() []ActiveFault {
	active, err := readJSON[[]ActiveFault](l.faultsPath())
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		l.log.Error("read the active faults", "err", err)
	}
	return active
}

// inEffect are the active faults whose repair has not begun. A node that has switched itself off counts as one, and so do
// the nodes that an incident has switched off.
func (l *Lab) inEffect() []ActiveFault {
	var all []ActiveFault
	for _, f := range l.Active() {
		if f.Healing {
			continue
		}
		all = append(all, f)
		if len(f.Off) > 0 {
			all = append(all, f.powerLoss())
		}
	}
	return append(all, l.byCommands()...)
}

func (l *Lab) faultsPath() string { return filepath.Join(l.o.Dir, "faults.json") }

func (l *Lab) saveFaults(active []ActiveFault) error { return writeJSON(l.faultsPath(), active) }

// usageError is an ErrUsage with the text of another error.
type usageError struct{ error }

func (u usageError) Unwrap() []error { return []error{u.error, ErrUsage} }

// checkArgs returns an error if the lab cannot make the fault with these arguments.
func (l *Lab) checkArgs(f Fault, args []string) error {
	usage := func(format string, details ...any) error {
		return usageError{fmt.Errorf("fault %s: %s (usage: %s)", f.Name, fmt.Sprintf(format, details...), strings.TrimSpace(f.Name+" "+f.Args))}
	}
	if err := f.needs(l); err != nil {
		return err
	}
	names := strings.Fields(f.Args)
	var nodes []string // also those of groups
	for i, arg := range args {
		if len(names) == 0 || i >= len(names) && !strings.HasSuffix(f.Args, "…") {
			return usage("%q is too much", arg)
		}
		name := strings.Trim(names[min(i, len(names)-1)], "[]…")
		if err := l.checkArg(name, arg); err != nil {
			return usage("%s", err)
		}
		if name == "NODE" || name == "GROUP" || name == "FLAG" {
			for _, word := range groupWords(arg) {
				if slices.Contains(nodes, word) {
					return usage("%s is named twice", word)
				}
				nodes = append(nodes, word)
			}
		}
	}
	if len(args) < len(names) && !strings.HasPrefix(names[len(args)], "[") {
		return usage("%s is missing", strings.Trim(names[len(args)], "…"))
	}
	return nil
}

func (l *Lab) checkArg(name, arg string) error {
	switch name {
	case "FLAG":
		if !slices.Contains(strings.Fields(osdFlags), arg) {
			return fmt.Errorf("there is no OSD flag %q (one of: %s)", arg, osdFlags)
		}
		return nil
	case "GROUP":
		if len(groupWords(arg)) == 0 {
			return fmt.Errorf("GROUP %q names no node", arg)
		}
		return each(groupWords(arg), func(word string) error { return l.checkArg("NODE", word) })
	}
	limits := map[string][2]int{
		"NODE": {1, l.o.Nodes}, "LINK": {Link0, Storage}, "VOTES": {1, 1000}, "OSD": {0, len(l.cephDaemons("osd")) - 1}, "PGS": {1, 128},
		"VMID": {100, 999_999_999}, "MS": {0, 60_000}, "JITTER_MS": {0, 60_000}, "PERCENT": {0, 100}, "BYTES": {1280, normalMTU - 1},
	}[name]
	v, err := strconv.ParseFloat(arg, 64)
	fits, kind := err == nil && v >= float64(limits[0]) && v <= float64(limits[1]), "number" // NaN does not fit
	if !slices.Contains([]string{"MS", "JITTER_MS", "PERCENT"}, name) {
		fits, kind = fits && arg == strconv.Itoa(int(v)), "whole number"
	}
	if !fits {
		return fmt.Errorf("%s %q is not a %s from %d to %d", name, arg, kind, limits[0], limits[1])
	}
	return nil
}
