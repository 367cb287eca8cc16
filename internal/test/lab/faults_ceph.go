package lab

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/google/uuid"
)

const osdFlags = "nobackfill nodeep-scrub nodown noin noout norebalance norecover noscrub nosnaptrim notieragent noup pause"

func ceph(l *Lab) error {
	if !l.o.Ceph {
		return errors.New("this lab has no Ceph (start one with it)")
	}
	return nil
}

// cephHosts is for faults of PGs whose replicas are on three hosts.
func cephHosts(l *Lab) error { return errors.Join(ceph(l), threeNodes(l)) }

// selected returns the ids of some daemons of Ceph.
func (l *Lab) selected(kind string, wanted func(cephDaemon) bool) (all []daemonID, err error) {
	for _, d := range l.cephDaemons(kind) {
		if wanted(d) {
			all = append(all, daemonID{d.Node, d.name()})
		}
	}
	return all, nil
}

func allOf(kind string) func(context.Context, *Lab, []string) ([]daemonID, error) {
	return func(_ context.Context, l *Lab, _ []string) ([]daemonID, error) {
		return l.selected(kind, func(cephDaemon) bool { return true })
	}
}

func osds(_ context.Context, l *Lab, ids []string) ([]daemonID, error) {
	return l.selected("osd", func(d cephDaemon) bool { return slices.Contains(ids, d.ID) })
}

func osdsOnNodes(_ context.Context, l *Lab, nodes []string) ([]daemonID, error) {
	return l.selected("osd", func(d cephDaemon) bool { return slices.Contains(nodes, strconv.Itoa(d.Node)) })
}

func lastOSD(ctx context.Context, l *Lab, _ []string) ([]daemonID, error) {
	return osds(ctx, l, []string{strconv.Itoa(len(l.cephDaemons("osd")) - 1)})
}

func spareMon(_ context.Context, l *Lab, nodes []string) ([]daemonID, error) {
	mons := len(l.cephDaemons("mon"))
	if mons < 3 {
		return nil, fmt.Errorf("with %d monitors, none can be missing (use mon-quorum-lost)", mons)
	}
	found, err := l.selected("mon", func(d cephDaemon) bool { return slices.Contains(nodes, strconv.Itoa(d.Node)) })
	if len(found) == 0 {
		return nil, fmt.Errorf("node %s has no monitor", strings.Join(nodes, " "))
	}
	return found, err
}

func mostMons(ctx context.Context, l *Lab, _ []string) ([]daemonID, error) {
	mons, err := allOf("mon")(ctx, l, nil)
	return mons[len(mons)/2:], err
}

func activeMgr(ctx context.Context, l *Lab, _ []string) ([]daemonID, error) {
	mgr, err := l.activeMgr(ctx)
	return []daemonID{{mgr.Node, mgr.name()}}, err
}

// osdsDown returns nil when the OSDs are down in the OSD map and the PGs have their new state.
func osdsDown(ctx context.Context, l *Lab, _ ActiveFault) error {
	if err := l.flushPGs(ctx); err != nil {
		return err
	}
	s, err := l.cephStatus(ctx)
	if err != nil {
		return err
	}
	if running := len(l.answeringOSDs()); s.OSDMap.Up > running || s.pgsWith("peering")+s.pgsWith("activating") > 0 {
		return fmt.Errorf("%d OSDs run, %d are up in the OSD map, PGs: %+v", running, s.OSDMap.Up, s.PGMap.ByState)
	}
	return nil
}

func monDown(ctx context.Context, l *Lab, f ActiveFault) error {
	s, err := l.cephStatus(ctx)
	if err == nil && (slices.Contains(s.QuorumNames, NodeName(f.Stops[0].Node)) || !s.check("MON_DOWN")) {
		err = fmt.Errorf("the monitors still have quorum with %s", strings.Join(s.QuorumNames, ", "))
	}
	return err
}

func noMonQuorum(ctx context.Context, l *Lab, _ ActiveFault) error {
	if node, err := l.quorumMon(ctx); err == nil {
		return fmt.Errorf("the monitor of %s still has a quorum", NodeName(node))
	}
	return nil
}

// mgrsReplaced returns nil when the monitors have replaced the stopped managers, or have none left. They would notice it
// by themselves, but only after the grace of each manager.
func mgrsReplaced(ctx context.Context, l *Lab, f ActiveFault) error {
	for _, mgr := range f.Stops {
		if err := l.cephDo(ctx, "mgr fail "+strings.TrimPrefix(mgr.Name, "mgr.")); err != nil {
			return err
		}
	}
	left := len(l.cephDaemons("mgr")) - len(f.Stops)
	s, err := l.cephStatus(ctx)
	if err == nil && (s.MgrMap.Available != (left > 0) || s.MgrMap.Standbys > max(0, left-1) || left == 0 && !s.check("MGR_DOWN")) {
		err = fmt.Errorf("managers: %+v", s.MgrMap)
	}
	return err
}

// allowSilentMgr makes the monitors call a manager available that does not answer. By default they do so for 30 s.
func allowSilentMgr(ctx context.Context, l *Lab, _ ActiveFault) error {
	_, uptime, err := readSystem()
	if err != nil {
		return err
	}
	// With a grace that is longer than the machine is up, they would take all managers for dead.
	return l.cephDo(ctx, fmt.Sprint("config set mon mon_mgr_beacon_grace ", min(24*60*60, int(uptime.Seconds())/2)))
}

// refuseSilentMgr waits for statistics first: without them, the monitors would replace the manager at that moment.
func refuseSilentMgr(ctx context.Context, l *Lab, _ ActiveFault) error {
	return errors.Join(l.flushPGs(ctx), l.cephDo(ctx, normalBeaconGrace))
}

// slowBackfill takes an OSD out. The backfill then moves one object a minute, so that it lasts for an hour.
func slowBackfill(ctx context.Context, l *Lab, f ActiveFault) error {
	return errors.Join(
		l.setOSDs(ctx, "osd_recovery_sleep", 60),
		l.setOSDs(ctx, "osd_recovery_max_active", 1), // an operation that sleeps keeps its slot
		l.cephDo(ctx, "osd out "+f.Args[0]))
}

// setOSDs sets an option, and returns when all OSDs use it.
func (l *Lab) setOSDs(ctx context.Context, option string, value int) error {
	if err := l.cephDo(ctx, fmt.Sprintf("config set osd %s %d", option, value)); err != nil {
		return err
	}
	return wait(ctx, func() error {
		for _, osd := range l.answeringOSDs() {
			reply, err := l.tellDaemon(ctx, osd, "config get", map[string]any{"var": option}) // {"osd_recovery_sleep":"60.000000"}
			if err != nil {
				return err
			}
			if used := strings.NewReplacer(".000000", "", " ", "").Replace(string(reply)); !strings.Contains(used, fmt.Sprintf(`:"%d"`, value)) {
				return fmt.Errorf("%s has not %s = %d: %s", osd.name(), option, value, reply)
			}
		}
		return nil
	})
}

func backfilling(ctx context.Context, l *Lab, _ ActiveFault) error {
	l.reportPGs(ctx)
	s, err := l.cephStatus(ctx)
	if err != nil {
		return err
	}
	if s.OSDMap.In == s.OSDMap.Total || s.pgsWith("backfilling") == 0 {
		return fmt.Errorf("no PG backfills (%+v)", s.PGMap.ByState)
	}
	if s.pgs(func(state pgState) bool { return !state.has("active") }) > 0 {
		return fmt.Errorf("some PGs are still peering (%+v)", s.PGMap.ByState)
	}
	return nil
}

// normalBackfill takes the OSD in first: the PGs then find their data where it was.
func normalBackfill(ctx context.Context, l *Lab, f ActiveFault) error {
	return l.cephDo(ctx, "osd in "+f.Args[0], "config rm osd osd_recovery_sleep", normalRecoverySlots)
}

// A fault of PGs makes a pool with so many PGs and changes nothing else. The pool has the name of the fault.
func faultPool(f ActiveFault) string { return "fault-" + f.Name }

// makePool makes the pool of a fault and returns when its PGs are clean and have enough objects.
func (l *Lab) makePool(ctx context.Context, f ActiveFault, pgs int, enough func(pgRow) bool) error {
	pool := faultPool(f)
	err := l.cephDo(ctx, fmt.Sprintf("osd pool create %s %d %[2]d replicated", pool, pgs), fmt.Sprintf("osd pool application enable %s lab", pool))
	if err == nil {
		err = l.waitPool(ctx, pool, pgs, pgRow.clean, nil)
	}
	if err == nil && enough != nil {
		err = l.fillPool(ctx, pool, pgs, enough)
	}
	return err
}

// removePool does nothing if there is no pool.
func removePool(ctx context.Context, l *Lab, f ActiveFault) error {
	return l.cephDo(ctx, fmt.Sprintf("osd pool rm %[1]s %[1]s --yes-i-really-really-mean-it", faultPool(f)))
}

// pgsBecome gives commands for the pool of a fault, and waits until all its PGs are as wanted.
func (l *Lab) pgsBecome(ctx context.Context, f ActiveFault, wanted func(pgRow) bool, commands ...string) error {
	if err := l.cephDo(ctx, commands...); err != nil {
		return err
	}
	if err := l.waitPool(ctx, faultPool(f), numbers(f.Args)[0], wanted, nil); err != nil {
		return err
	}
	return l.flushPGs(ctx)
}

// undersizedPGs asks for one replica more than there are hosts.
func undersizedPGs(ctx context.Context, l *Lab, f ActiveFault) error {
	if err := l.makePool(ctx, f, numbers(f.Args)[0], pgRow.hasObjects); err != nil {
		return err
	}
	return l.pgsBecome(ctx, f, func(row pgRow) bool { return row.State.has("active", "undersized", "degraded") },
		fmt.Sprintf("osd pool set %s size %d", faultPool(f), l.o.Nodes+1))
}

// inactivePGs also forbids access to PGs with fewer replicas.
func inactivePGs(ctx context.Context, l *Lab, f ActiveFault) error {
	if err := undersizedPGs(ctx, l, f); err != nil {
		return err
	}
	return l.pgsBecome(ctx, f, func(row pgRow) bool { return row.State.has("peered") },
		fmt.Sprintf("osd pool set %s min_size %d", faultPool(f), l.o.Nodes+1))
}

// misplacedPGs moves a replica of each PG to the other OSD of its host, while no backfill is allowed.
func misplacedPGs(ctx context.Context, l *Lab, f ActiveFault) error {
	pgs := numbers(f.Args)[0]
	if err := l.makePool(ctx, f, pgs, pgRow.trimmedLog); err != nil {
		return err
	}
	rows, err := l.poolPGs(ctx, faultPool(f), pgs)
	if err != nil {
		return err
	}
	commands := []string{"osd set nobackfill"}
	for _, row := range rows {
		from := row.Up[len(row.Up)-1]
		commands = append(commands, fmt.Sprintf("osd pg-upmap-items %s %d %d", row.ID, from, from^1)) // the OSDs 2k and 2k+1 are on one host
	}
	return l.pgsBecome(ctx, f, func(row pgRow) bool { return row.State.has("remapped") && row.Stats.Misplaced > 0 }, commands...)
}

func removePoolAndFlag(ctx context.Context, l *Lab, f ActiveFault) error {
	return errors.Join(removePool(ctx, l, f), l.cephDo(ctx, "osd unset nobackfill"))
}

// inconsistentPGs truncates an object of each PG on its second OSD, without the knowledge of the first.
func inconsistentPGs(ctx context.Context, l *Lab, f ActiveFault) error {
	pgs := numbers(f.Args)[0]
	if err := l.makePool(ctx, f, pgs, pgRow.hasObjects); err != nil {
		return err
	}
	rows, err := l.poolPGs(ctx, faultPool(f), pgs)
	if err != nil {
		return err
	}
	for _, row := range rows {
		objects, err := l.cephTool(ctx, "rados", "--pgid", row.ID, "ls")
		if err != nil {
			return err
		}
		object, _, _ := strings.Cut(strings.TrimSpace(objects), "\n")
		replica := l.cephDaemons("osd")[row.Acting[1]]
		if _, err := l.tellDaemon(ctx, replica, "truncobj", map[string]any{"pool": faultPool(f), "objname": strings.TrimSpace(object), "len": 1}); err != nil {
			return err
		}
	}
	return l.commandPGs(ctx, f, "pg deep-scrub", func(row pgRow) bool { return row.State.has("inconsistent") })
}

// commandPGs gives a command to all PGs of the fault's pool until they are as wanted.
func (l *Lab) commandPGs(ctx context.Context, f ActiveFault, command string, wanted func(pgRow) bool) error {
	err := l.waitPool(ctx, faultPool(f), numbers(f.Args)[0], wanted, func(rest []pgRow) error {
		var commands []string
		for _, row := range rest {
			commands = append(commands, command+" "+row.ID)
		}
		return l.cephDo(ctx, commands...)
	})
	if err != nil {
		return err
	}
	return l.flushPGs(ctx)
}

func repairPGs(ctx context.Context, l *Lab, f ActiveFault) error {
	if _, err := l.poolPGs(ctx, faultPool(f), numbers(f.Args)[0]); err == nil { // else nothing is damaged yet
		if err := l.commandPGs(ctx, f, "pg repair", pgRow.clean); err != nil {
			return err
		}
	}
	return removePool(ctx, l, f)
}

// lowerRatios sets the first n ratios below what the empty OSDs use. They must stay in order, else Ceph warns about that.
func lowerRatios(n int) action {
	return func(ctx context.Context, l *Lab, _ ActiveFault) error {
		return l.cephDo(ctx, []string{"osd set-nearfull-ratio 0.0001", "osd set-backfillfull-ratio 0.0002", "osd set-full-ratio 0.0003"}[:n]...)
	}
}

func normalRatios(ctx context.Context, l *Lab, _ ActiveFault) error {
	return l.cephDo(ctx, "osd set-full-ratio 0.95", "osd set-backfillfull-ratio 0.90", "osd set-nearfull-ratio 0.85")
}

// full returns nil when all OSDs and their pools are so. On the way to "full", an OSD may report "backfillfull".
func full(state string) action {
	return func(ctx context.Context, l *Lab, _ ActiveFault) error {
		s, err := l.cephStatus(ctx)
		if err == nil && (s.Health.Checks["OSD_"+state].Summary.Count < len(l.answeringOSDs()) || !s.check("POOL_"+state)) {
			err = errors.New(s.complaints())
		}
		return err
	}
}

// health returns nil when the health shows a check.
func health(check string) action {
	return func(ctx context.Context, l *Lab, _ ActiveFault) error {
		l.reportPGs(ctx)
		s, err := l.cephStatus(ctx)
		if err == nil && !s.check(check) {
			err = fmt.Errorf("the health does not show %s (%s)", check, s.complaints())
		}
		return err
	}
}

func flags(change string) action {
	return func(ctx context.Context, l *Lab, f ActiveFault) error {
		var commands []string
		for _, flag := range f.Args {
			commands = append(commands, "osd "+change+" "+flag)
		}
		return l.cephDo(ctx, commands...)
	}
}

const slowWriter = "ceph-slow-writer"

// writeSlowly starts a client whose writes will wait for the OSD that the fault stops. That OSD must stay up in the OSD
// map: writes to an inactive PG wait in the client, and Ceph does not count these as slow.
func writeSlowly(ctx context.Context, l *Lab, f ActiveFault) error {
	if err := l.makePool(ctx, f, 16, nil); err != nil {
		return err
	}
	if err := errors.Join(l.cephDo(ctx, "osd set nodown"), l.setOSDs(ctx, "osd_op_complaint_time", 1)); err != nil {
		return err
	}
	return l.StartDaemon(ctx, Daemon{Node: 1, Name: slowWriter, Log: filepath.Join(l.cephDir(), slowWriter+".log"),
		Argv: []string{"rados", "-c", l.CephConf(), "bench", "3600", "write", "-p", faultPool(f), "-b", "4096", "-t", "16", "--no-cleanup"}})
}

// stopWriting removes nodown last: until the OSD sends heartbeats, the others would report it as down.
func stopWriting(ctx context.Context, l *Lab, f ActiveFault) error {
	if err := l.StopDaemon(ctx, 1, slowWriter, syscall.SIGKILL); err != nil {
		return err
	}
	err := l.waitCeph(ctx, func(s cephStatus) error {
		if s.check("SLOW_OPS") {
			return errors.New(s.complaints())
		}
		return nil
	})
	return errors.Join(err, removePool(ctx, l, f), l.cephDo(ctx, "config rm osd osd_op_complaint_time", "osd unset nodown"))
}

// postCrash posts a report like those that ceph-crash finds in /var/lib/ceph/crash.
func postCrash(ctx context.Context, l *Lab, _ ActiveFault) error {
	stamp, report := time.Now().UTC().Format("2006-01-02T15:04:05.000000Z"), filepath.Join(l.cephDir(), "crash.json")
	err := writeJSON(report, map[string]any{
		"crash_id": stamp + "_" + uuid.NewString(), "timestamp": stamp,
		"process_name": "ceph-osd", "entity_name": "osd.0", "ceph_version": "16.2.15",
		"utsname_hostname": NodeName(1), "utsname_sysname": "Linux", "utsname_release": "lab",
		"utsname_version": "lab", "utsname_machine": "x86_64",
		"os_name": "Debian GNU/Linux", "os_id": "12", "os_version_id": "12", "os_version": "12 (bookworm)",
		"backtrace": []string{"(made by the lab)"},
	})
	if err != nil {
		return err
	}
	_, err = l.CephCLI(ctx, "crash", "post", "-i", report)
	return err
}

func archiveCrashes(ctx context.Context, l *Lab, _ ActiveFault) error {
	return l.cephDo(ctx, "crash archive-all")
}

func exceedQuota(ctx context.Context, l *Lab, f ActiveFault) error {
	if err := l.makePool(ctx, f, 4, nil); err != nil {
		return err
	}
	if err := l.writeObjects(ctx, faultPool(f), 20); err != nil {
		return err
	}
	return l.cephDo(ctx, "osd pool set-quota "+faultPool(f)+" max_objects 5")
}
