package rolling

import (
	"context"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
)

// setNoout keeps Ceph from copying the data of the node to other nodes during the reboot.
func (v *nodeRun) setNoout(ctx context.Context, s cluster.State) error {
	switch {
	case v.ownsNoout && s.Ceph.HasNoout():
		return nil
	case s.Ceph.HasNoout():
		return v.adoptNoout(ctx, s)
	case !slices.ContainsFunc(s.Ceph.OSDs, func(o pve.OSD) bool { return o.Node == v.Node }):
		return nil
	}
	v.log.Change(v.Node, "set the OSD flag noout")
	v.ownsNoout = true // set before the request, because the request can take effect even if it returns an error
	if err := v.save(ctx); err != nil {
		return err
	}
	return v.writeNoout(ctx, s, true)
}

// adoptNoout decides whether this update has to remove the flag noout, and notes that in v.ownsNoout. It has to if the flag is set and
// claimsNoout is true. If somebody else has set the flag, it adds a note that the flag stays.
func (v *nodeRun) adoptNoout(_ context.Context, s cluster.State) error {
	isSet := s.Ceph.HasNoout()
	v.ownsNoout = isSet && v.claimsNoout()

	const note = "the OSD flag noout was already set before the update, and stays set"
	if isSet && !v.ownsNoout && !slices.Contains(v.Notes, note) {
		v.Notes = append(v.Notes, note)
	}
	return nil
}

// claimsNoout reports whether the flag noout, if it is set, belongs to this update. An interrupted run has saved whether it set the
// flag. Early releases saved no record of the node. So if a node is resumed without a record, the flag counts as set by this update.
func (v *nodeRun) claimsNoout() bool {
	resumedWithoutRecord := v.Resumed && v.earlier == nil
	return v.ownsNoout || resumedWithoutRecord
}

// unsetNoout removes the flag if it belongs to this update.
func (v *nodeRun) unsetNoout(ctx context.Context, s cluster.State) error {
	if !v.ownsNoout {
		return nil
	}
	v.log.Change(v.Node, "remove the OSD flag noout")
	if err := v.writeNoout(ctx, s, false); err != nil {
		return err
	}

	// Save at once that the flag is no longer ours. If a person sets it while the guests move back, a resumed run must not remove it.
	v.ownsNoout = false
	return v.saveOwnership(ctx)
}

func (v *nodeRun) writeNoout(ctx context.Context, s cluster.State, on bool) error {
	return v.c.Nodes.API(s.SourceNode).Do(ctx, "PUT", "/cluster/ceph/flags/noout", pve.Params{"value": on}, nil)
}

// waitCeph waits until Ceph has recovered. It needs two good reads in a row, because the states of the placement groups are some
// seconds old.
func (v *nodeRun) waitCeph(ctx context.Context, _ cluster.State) error {
	recovered := false
	recoveredTwice := func(_ context.Context, s cluster.State) (bool, string, error) {
		missing := notRecovered(s, v.Node, v.acceptedRisks()).String()
		recoveredBefore := recovered
		recovered = missing == ""
		done := recoveredBefore && recovered
		if done {
			v.noteCephWarnings(s)
		}
		return done, missing, nil
	}
	return v.clusterWithLog().WaitState(ctx, "Ceph to recover after the update of "+v.Node, recoveryInterval, recoveryLimit, recoveredTwice)
}

// noteCephWarnings notes the health checks of Ceph that the update does not wait for.
func (v *nodeRun) noteCephWarnings(s cluster.State) {
	for _, note := range s.Ceph.HarmlessWarnings() {
		if !slices.Contains(v.Notes, note) {
			v.Notes = append(v.Notes, note)
		}
	}
}

// notRecovered returns why the node or Ceph has not recovered from the node's update yet. It is empty if both have.
func notRecovered(s cluster.State, node string, accept []string) operation.Reasons {
	if n, _ := s.Node(node); !n.Usable() && n.HA != pve.HANodeMaintenance {
		return operation.Because(cluster.NodeNotOnlineInHA, "the HA state of the node is %q", n.HA)
	}
	if !s.Ceph.Runs() {
		return nil
	}

	var missing operation.Reasons
	if up := len(s.Ceph.Quorum); up < s.Ceph.Monitors {
		missing.Add(operation.MonitorDown, "%d of %d monitors in quorum", up, s.Ceph.Monitors)
	}
	for _, o := range s.Ceph.OSDs {
		if o.Node == node && o.In && !o.Up {
			missing.Add(operation.OSDDown, "%s is down", pve.OSDID(o.ID))
		}
	}

	if s.Ceph.Unclean > 0 {
		states := strings.Join(s.Ceph.States, ", ")
		missing.Add(cluster.PGsNotClean, "%d of %d placement groups not clean (%s)", s.Ceph.Unclean, s.Ceph.PGs, states)
	}
	for _, k := range s.Accept(accept).Accept(s.MaintenanceChecks(node)).Ceph.Checks {
		if k.Blocks() {
			missing.Add(cluster.CephNotHealthy, "%s: %s", k.Code, k.Message)
		}
	}
	return missing
}
