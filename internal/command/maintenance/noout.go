package maintenance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/wait"
)

// osdStartLimit is how long the end of a maintenance waits for the OSDs of the node.
const osdStartLimit = 3 * time.Minute

// cephExitInvalid is EINVAL, the exit code of `ceph osd set-group` for a name that the CRUSH map does not have.
const cephExitInvalid = 22

// setNoout keeps Ceph from copying the data of the node to other nodes while the node is off. It sets the flag noout for the node's
// host in the CRUSH map. An OSD that is in another bucket gets the flag itself. changed is false if all OSDs had the flag already.
func (l *GuestList) setNoout(ctx context.Context, s cluster.State, log *operation.EventLog) (changed bool, err error) {
	if s.Ceph != nil && s.Ceph.Silent {
		log.Warning(l.node, "", "cannot set the OSD flag noout, because Ceph does not answer; run this command again when it does", nil)
	}
	if len(osdsWithoutNoout(s, l.node)) == 0 {
		return false, nil
	}

	log.Change(l.node, "set the OSD flag noout for "+l.node)
	if !s.Ceph.GroupHasNoout(l.node) {
		if err := l.setNooutFor(ctx, s, l.node); err != nil && !isUnknownGroup(err) {
			return true, err
		}
		if s, err = operation.ReadStateWithin(ctx, l.c, haStateLimit); err != nil {
			return true, err
		}
	}

	for _, osd := range osdsWithoutNoout(s, l.node) {
		if err := l.setNooutFor(ctx, s, osd); err != nil {
			return true, err
		}
	}
	return true, nil
}

// setNooutFor sets the flag for one group of OSDs. It first saves that the flag has to be removed.
func (l *GuestList) setNooutFor(ctx context.Context, s cluster.State, group string) error {
	if !slices.Contains(l.Noout, group) {
		l.Noout = append(slices.Clone(l.Noout), group)
	}
	if err := l.save(ctx); err != nil {
		return err
	}
	return l.c.Run(ctx, s.Ceph.Node, nodes.Change("ceph", "osd", "set-group", cephhealth.NoOut, group))
}

func isUnknownGroup(err error) bool {
	refused, ok := errors.AsType[*nodes.CommandError](err)
	return ok && refused.Code == cephExitInvalid
}

// osdsWithoutNoout returns the names of the OSDs of a node that are in no group with the flag noout. The flag of the whole cluster
// does not count, because its owner can remove it while the node is off.
func osdsWithoutNoout(s cluster.State, node string) (names []string) {
	if !s.Ceph.Runs() {
		return nil
	}
	for _, o := range s.Ceph.OSDs {
		keepsIn := func(g cephhealth.GroupFlag) bool { return g.Name == cephhealth.NoOut && slices.Contains(g.OSDs, o.ID) }
		if o.Node == node && !slices.ContainsFunc(s.Ceph.GroupFlags, keepsIn) {
			names = append(names, pve.OSDID(o.ID).String())
		}
	}
	return names
}

// downOSDs returns the names of the OSDs of a node that are down, and that Ceph would mark out without the flag noout.
func downOSDs(s cluster.State, node string) (names []string) {
	if !s.Ceph.Runs() {
		return nil
	}
	for _, o := range s.Ceph.OSDs {
		if o.Node == node && o.In && !o.Up {
			names = append(names, pve.OSDID(o.ID).String())
		}
	}
	return names
}

// waitOSDs waits until the OSDs of the node are up. Ceph counts the time that an OSD is down also while noout is set, so without the
// flag it would at once mark an OSD out that is still starting. A timeout is only a warning: Ceph has to replace the copies of an OSD
// that stays down.
func (l *GuestList) waitOSDs(ctx context.Context, log *operation.EventLog) error {
	if len(l.Noout) == 0 {
		return nil
	}

	var down []string
	areUp := func(_ context.Context, s cluster.State) (bool, string, error) {
		if s.Ceph == nil || s.Ceph.Silent {
			return false, "Ceph does not answer", nil
		}
		down = downOSDs(s, l.node)
		return down == nil, "down: " + strings.Join(down, ", "), nil
	}
	err := l.c.ShownIn(log, l.node).WaitState(ctx, "the OSDs of "+l.node+" to start", operation.PollEvery, osdStartLimit, areUp)
	if errors.Is(err, wait.ErrTimeout) && down != nil {
		log.Warning(l.node, "", "still down: "+strings.Join(down, ", ")+"; check with `ceph osd tree`", nil)
		return nil
	}
	return err
}

// unsetNoout removes the flags that setNoout has set.
func (l *GuestList) unsetNoout(ctx context.Context, log *operation.EventLog) error {
	if len(l.Noout) == 0 {
		return nil
	}
	s, err := operation.ReadStateWithin(ctx, l.c, haStateLimit)
	if err != nil {
		return err
	}
	if s.Ceph == nil || s.Ceph.Silent {
		return fmt.Errorf("cannot remove the OSD flag noout for %s: Ceph does not answer", l.node)
	}

	for _, group := range l.Noout {
		if s.Ceph.Absent {
			break
		}
		log.Change(l.node, "remove the OSD flag noout for "+group)
		err := l.c.Run(ctx, s.Ceph.Node, nodes.Change("ceph", "osd", "unset-group", cephhealth.NoOut, group))
		if err != nil && !isUnknownGroup(err) {
			return err
		}
	}
	l.Noout = nil
	return l.save(ctx)
}
