package provision

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// Verify checks whether the cluster is healthy and matches the file. It only reads. accept lists health checks of Ceph to ignore, such as
// POOL_NO_REDUNDANCY.
func Verify(ctx context.Context, e *steps.Env, accept []string) Report {
	r, _ := verify(ctx, e, accept, false)
	return r
}

// verify also returns the state of Ceph that it has judged. changed says that apply has just changed the cluster.
func verify(ctx context.Context, e *steps.Env, accept []string, changed bool) (Report, *cluster.Ceph) {
	r := Report{Cluster: e.Spec.Metadata.Name, At: e.Clock.Now().UTC()}
	// check adds a check. read returns what was found, and whether this is correct.
	check := func(name, want string, read func() (ok bool, found string, err error)) {
		c := Check{Name: name, Want: want, Result: OK}
		began := e.Clock.Now()
		ok, found, err := read()
		c.Found, c.Took = found, e.Clock.Now().Sub(began).Seconds()
		if err != nil {
			c.Result, c.Found = Unknown, err.Error()
		} else if !ok {
			c.Result = Failed
		}
		r.Checks = append(r.Checks, c)
	}

	// none adds a check that passes if the list is empty.
	none := func(needed bool, name, want, prefix string, list func(context.Context) ([]string, error)) {
		if needed {
			check(name, want, func() (bool, string, error) {
				found, err := list(ctx)
				if len(found) == 0 {
					return true, "all", err
				}
				return false, prefix + strings.Join(found, ", "), err
			})
		}
	}

	file := e.Spec.Spec
	s, err := e.State(ctx)
	check("quorate", "cluster "+r.Cluster+" has quorum", func() (bool, string, error) {
		switch {
		case err != nil:
			return false, "", err
		case s.Name == "":
			return false, s.Reader + " is not in a cluster", nil
		case !*s.Quorate:
			return false, "cluster " + s.Name + " has no quorum", nil
		}
		return s.Name == r.Cluster, "cluster " + s.Name + " has quorum", nil
	})

	check("votes", "all votes are present", func() (bool, string, error) {
		if s.Votes == nil {
			return false, "", cmp.Or(err, s.Unread[cluster.PartVotes])
		}
		return s.Votes.Present == s.Votes.Expected && s.Votes.Present > 0, fmt.Sprintf("%d of %d", s.Votes.Present, s.Votes.Expected), nil
	})
	none(true, "nodes-online", "all nodes of the cluster file", "offline: ", func(context.Context) ([]string, error) {
		return slices.DeleteFunc(e.Spec.NodeNames(), func(name string) bool { n, _ := s.Node(name); return n.Online }), err
	})

	// ceph adds a check of Ceph.
	ceph := func(name, want string, read func(v *cluster.Ceph) (ok bool, found string)) {
		if file.Ceph.Declared() {
			check(name, want, func() (bool, string, error) {
				if err := cmp.Or(err, s.Unread[cluster.PartCeph]); err != nil || !s.Ceph.Runs() {
					return false, "Ceph is not installed", err
				}
				ok, found := read(s.Ceph)
				return ok, found, nil
			})
		}
	}

	health := "HEALTH_OK"
	if len(accept) > 0 {
		health += ", or only " + strings.Join(accept, ", ")
	}
	ceph("ceph-health", health, func(v *cluster.Ceph) (bool, string) {
		accept := accept
		if changed && onlyMoves(v, changed) {
			accept = append(slices.Clone(accept), cephhealth.PGDegraded)
		}
		found := strings.TrimSpace(v.Health + " " + strings.Join(v.Codes(), ", "))
		if slices.ContainsFunc(v.Checks, func(k cluster.Check) bool { return !k.Muted && cephhealth.CheckNamed(k.Code).KeyType }) {
			found += " (the checks about key types do not count here; see `quorate runbook CephKeysInsecure`)"
		}
		return len(s.Accept(accept).Ceph.Codes()) == 0, found
	})

	ceph("ceph-monitors", "all in quorum", func(v *cluster.Ceph) (bool, string) {
		missing := slices.DeleteFunc(slices.Clone(file.Ceph.Monitors), func(n string) bool { return slices.Contains(v.Quorum, n) })
		if len(missing) > 0 {
			return false, "not in quorum: " + strings.Join(missing, ", ")
		}
		return true, "in quorum: " + strings.Join(v.Quorum, ", ")
	})

	osds := spec.CountOSDs(file.Nodes...)
	if s.Ceph.Runs() { // OSDs that the file does not list must run too
		osds = max(osds, s.Ceph.Num)
	}
	ceph("ceph-osds", fmt.Sprintf("%d OSDs, all up and in", osds), func(v *cluster.Ceph) (bool, string) {
		return v.Up == v.Num && v.In == v.Num && v.Num >= osds, fmt.Sprintf("%d OSDs, %d up, %d in", v.Num, v.Up, v.In)
	})

	ceph("ceph-placement-groups", "all active and clean", func(v *cluster.Ceph) (bool, string) {
		if onlyMoves(v, changed) {
			return true, fmt.Sprintf("all %d are active, and data still moves: %s", v.PGs, strings.Join(v.States, ", "))
		}
		if v.Unclean > 0 {
			return false, fmt.Sprintf("%d of %d are not active and clean: %s", v.Unclean, v.PGs, strings.Join(v.States, ", "))
		}
		return true, fmt.Sprintf("all %d", v.PGs)
	})

	haGuests := slices.ContainsFunc(file.Guests, func(g spec.Guest) bool { return g.HA != nil })
	none(true, "same-view", "every node reports all other nodes online", "", e.Problems(steps.DifferentViews))
	none(len(file.Storage) > 0, "storages", "active on all their nodes", "not active: ", e.Problems(steps.InactiveStorages))
	none(len(file.Guests) > 0, "guest-disks", "all disks are on the storages of the cluster file", "", e.Problems(steps.MisplacedDisks))
	none(haGuests, "ha-services", "all HA guests are started", "", e.Problems(steps.HANotStarted))
	if haGuests {
		check("ha-master", "an active HA manager", func() (bool, string, error) {
			if s.HA == nil || s.HA.Arming == pve.HAStandby {
				return false, "none", cmp.Or(err, s.Unread[cluster.PartHA])
			}
			return true, s.HA.Master, nil
		})
	}
	none(len(file.Backup.Jobs) > 0, "backup-jobs", "enabled, with a next run time", "", e.Problems(steps.JobsOff))
	none(file.Monitoring.Exporter.Install, "exporters", "running on all nodes", "not running on ", e.Problems(steps.ExportersDown))
	return r, s.Ceph
}

// Verify checks whether the cluster is healthy and matches the file, and returns the exit code. accept lists health checks of Ceph to
// ignore.
func (s *Session) Verify(ctx context.Context, accept []string) (int, error) {
	e := s.env(nodes.ReadOnly(s.nodes()))
	if err := e.Connect(ctx, false); err != nil {
		if _, serr := e.State(ctx); serr != nil { // if at least one node answers, the report names the others
			return s.fail(err, false)
		}
	}

	r := Verify(ctx, e, accept).redacted(s.Redact)
	var err error
	switch s.Format {
	case FormatJSON, FormatJSONL:
		err = engine.WriteJSON(s.Out, r)
	case FormatJUnit:
		err = r.WriteJUnit(s.Out)
	default:
		if err = r.WriteText(s.Out); err == nil && !r.OK() {
			file := " -f " + s.Spec.File()
			err = s.writeNext("`quorate status" + file + "` shows the faults of the cluster; " +
				"`quorate provision apply" + file + "` corrects differences from the cluster file")
		}
	}

	switch {
	case err != nil:
		return engine.ExitError, err
	case !r.OK():
		return engine.ExitVerify, nil
	}
	return engine.ExitOK, nil
}
