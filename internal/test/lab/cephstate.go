package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"
)

// cephStatus is the part of "ceph status" that the lab needs.
type cephStatus struct {
	Health struct {
		Status string
		Checks map[string]struct {
			Summary struct {
				Message string
				Count   int
			}
		}
	}
	QuorumNames []string `json:"quorum_names"`
	OSDMap      struct {
		Total int `json:"num_osds"`
		Up    int `json:"num_up_osds"`
		In    int `json:"num_in_osds"`
	}
	PGMap struct {
		Total   int `json:"num_pgs"`
		ByState []struct {
			Name  pgState `json:"state_name"`
			Count int
		} `json:"pgs_by_state"`
	}
	MgrMap struct {
		Available bool
		Standbys  int `json:"num_standbys"`
	}
}

// pgState is a PG's state: names with plus signs between them.
type pgState string

func (s pgState) has(names ...string) bool {
	all := strings.Split(string(s), "+")
	return !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(all, name) })
}

// clean is true also while the PG is scrubbed, as for "ceph health".
func (s pgState) clean() bool {
	return s.has("active", "clean") && !slices.ContainsFunc(strings.Split(string(s), "+"), func(name string) bool {
		return !slices.Contains([]string{"active", "clean", "scrubbing", "deep"}, name)
	})
}

// pgs counts the PGs in some states.
func (s cephStatus) pgs(in func(pgState) bool) int {
	n := 0
	for _, state := range s.PGMap.ByState {
		if in(state.Name) {
			n += state.Count
		}
	}
	return n
}

func (s cephStatus) pgsWith(name string) int {
	return s.pgs(func(state pgState) bool { return state.has(name) })
}

func (s cephStatus) check(name string) bool { _, raised := s.Health.Checks[name]; return raised }

// healthy returns what is missing, or nil. HEALTH_OK is not enough: just after a start there are no statistics, and a
// missing standby manager is no health check.
func (s cephStatus) healthy(daemons []cephDaemon) error {
	count := map[string]int{}
	for _, d := range daemons {
		count[d.Kind]++
	}
	clean := s.pgs(pgState.clean)
	for _, part := range []struct {
		name       string
		have, want int
	}{
		{"monitors in quorum", len(s.QuorumNames), count["mon"]},
		{"standby managers", s.MgrMap.Standbys, count["mgr"] - 1},
		{"OSDs up", s.OSDMap.Up, count["osd"]},
		{"OSDs in", s.OSDMap.In, count["osd"]},
		{"PGs active+clean", clean, s.PGMap.Total},
	} {
		if part.have != part.want {
			return fmt.Errorf("%d of %d %s", part.have, part.want, part.name)
		}
	}
	switch {
	case !s.MgrMap.Available:
		return errors.New("no manager is active")
	case clean == 0:
		return errors.New("no PGs yet")
	case s.Health.Status != "HEALTH_OK":
		return errors.New(s.complaints())
	}
	return nil
}

// complaints is the health in one line.
func (s cephStatus) complaints() string {
	var checks []string
	for name, check := range s.Health.Checks {
		checks = append(checks, name+" ("+check.Summary.Message+")")
	}
	slices.Sort(checks)
	return s.Health.Status + ": " + strings.Join(checks, ", ")
}

func (l *Lab) cephStatus(ctx context.Context) (cephStatus, error) {
	return askCeph[cephStatus](ctx, l, "status")
}

// waitCeph returns when ready accepts the status of Ceph.
func (l *Lab) waitCeph(ctx context.Context, ready func(cephStatus) error) error {
	return wait(ctx, func() error {
		l.reportPGs(ctx)
		s, err := l.cephStatus(ctx)
		if err != nil {
			return err
		}
		return ready(s)
	})
}

// WaitCephHealthy returns when all daemons take part, all PGs are active+clean and the health is HEALTH_OK, with
// statistics from after the call. It starts a daemon again that has crashed.
func (l *Lab) WaitCephHealthy(ctx context.Context) error {
	daemons := l.cephDaemons("")
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	restarts := map[cephDaemon]int{}
	healthy := func(s cephStatus) error {
		if err := l.restartCrashed(ctx, daemons, restarts); err != nil {
			return err
		}
		return s.healthy(daemons)
	}

	err := l.waitCeph(ctx, healthy)
	if err == nil {
		// After a restart of all daemons, the monitors still show an OSD as up that is booting and refuses commands.
		err = wait(ctx, func() error { return l.flushPGs(ctx) })
	}
	if err == nil {
		err = l.waitCeph(ctx, healthy)
	}
	if err == nil {
		return nil
	}
	errs := []error{fmt.Errorf("wait for a healthy Ceph: %w", err)}
	for _, d := range daemons {
		if !l.Running(d.Node, d.name()) {
			log := l.cephLog(d)
			errs = append(errs, fmt.Errorf("%s does not run: %s", d.name(), cmp.Or(crashReport(log), lastLine(log))))
		}
	}
	return errors.Join(errs...)
}

// flushPGs returns when the manager has passed on the state of all PGs as the OSDs know it now. Before that, "ceph
// status" may show the time before the last change.
func (l *Lab) flushPGs(ctx context.Context) error {
	dump, err := askCeph[struct{ OSDs []struct{ OSD, Up int } }](ctx, l, "osd dump")
	if err != nil {
		return err
	}
	sent := map[string]uint64{}
	for _, osd := range l.answeringOSDs() {
		if !slices.ContainsFunc(dump.OSDs, func(o struct{ OSD, Up int }) bool { return fmt.Sprint(o.OSD) == osd.ID && o.Up == 1 }) {
			continue
		}
		// The reply comes when the OSD has the newest map.
		if _, err := l.tellDaemon(ctx, osd, "get_latest_osdmap", nil); err != nil {
			return err
		}
		if sent[osd.ID], err = askDaemon[uint64](ctx, l, osd, "flush_pg_stats"); err != nil {
			return err
		}
	}
	return wait(ctx, func() error {
		for id, sequence := range sent {
			answer, err := l.ceph.run(ctx, "plain", "osd last-stat-seq "+id) // it has no answer in JSON
			if err != nil {
				return err
			}
			if known, err := strconv.ParseUint(answer, 10, 64); err != nil || known < sequence {
				return fmt.Errorf("the manager has not passed on the statistics of osd.%s", id)
			}
		}
		return nil
	})
}

// reportPGs makes the OSDs report to the manager now, not with their next report.
func (l *Lab) reportPGs(ctx context.Context) {
	for _, osd := range l.answeringOSDs() {
		_, _ = l.tellDaemon(ctx, osd, "flush_pg_stats", nil) // an OSD that starts or ends has no socket
	}
}

// answeringOSDs are the OSDs that run and do not hang.
func (l *Lab) answeringOSDs() []cephDaemon {
	return slices.DeleteFunc(l.cephDaemons("osd"), func(d cephDaemon) bool {
		return !l.Running(d.Node, d.name()) || l.hangs(d.Node, d.name())
	})
}

// pgRow is a PG in "ceph pg ls-by-pool".
type pgRow struct {
	ID       string `json:"pgid"`
	State    pgState
	Up       []int
	Acting   []int
	LogStart string `json:"log_start"`
	Stats    struct {
		Objects   int `json:"num_objects"`
		Misplaced int `json:"num_objects_misplaced"`
	} `json:"stat_sum"`
}

func (p pgRow) clean() bool      { return p.State.clean() }
func (p pgRow) hasObjects() bool { return p.Stats.Objects > 0 }

// trimmedLog returns whether an OSD that is new to the PG has to backfill, because the log does not go back to the first
// write.
func (p pgRow) trimmedLog() bool { return p.LogStart != "0'0" }

// poolPGs are the PGs of a pool. It fails if the manager does not know all of them yet.
func (l *Lab) poolPGs(ctx context.Context, pool string, count int) ([]pgRow, error) {
	l.reportPGs(ctx)
	list, err := askCeph[struct {
		Rows []pgRow `json:"pg_stats"`
	}](ctx, l, "pg ls-by-pool "+pool)
	if err == nil && len(list.Rows) != count {
		err = fmt.Errorf("pool %s: the manager knows %d of %d PGs", pool, len(list.Rows), count)
	}
	return list.Rows, err
}

// waitPool returns when all PGs of a pool are as wanted. Until then it calls again, if that is not nil, with those that
// are not, every few seconds: a busy PG may refuse or forget a command.
func (l *Lab) waitPool(ctx context.Context, pool string, count int, wanted func(pgRow) bool, again func([]pgRow) error) error {
	var last time.Time
	return wait(ctx, func() error {
		rows, err := l.poolPGs(ctx, pool, count)
		if err != nil {
			return err
		}
		rest := slices.DeleteFunc(rows, wanted)
		if len(rest) == 0 {
			return nil
		}
		if again != nil && time.Since(last) > 5*time.Second {
			err = again(rest)
			last = time.Now()
		}
		return errors.Join(fmt.Errorf("pool %s: %d of %d PGs are not ready (%s: %s)", pool, len(rest), count, rest[0].ID, rest[0].State), err)
	})
}

// fillPool writes objects until all PGs have enough. The name of an object decides its PG, so that may take several
// rounds.
func (l *Lab) fillPool(ctx context.Context, pool string, count int, enough func(pgRow) bool) error {
	return wait(ctx, func() error {
		if err := l.writeObjects(ctx, pool, objectsPerPG*count); err != nil {
			return err
		}
		rows, err := l.poolPGs(ctx, pool, count)
		if err == nil && slices.ContainsFunc(rows, func(row pgRow) bool { return !enough(row) }) {
			err = fmt.Errorf("pool %s: a PG has too few objects", pool)
		}
		return err
	})
}

// writeObjects writes about n small objects with new names.
func (l *Lab) writeObjects(ctx context.Context, pool string, n int) error {
	_, err := l.cephTool(ctx, "rados", "bench", "20", "write", "-p", pool, "-b", "4096", "-t", "16",
		"--max-objects", fmt.Sprint(n), "--no-cleanup", "--run-name", "lab-"+uuid.NewString())
	return err
}
