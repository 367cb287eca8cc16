package repair

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/ceph/copies"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// A drain marks OSDs out, and ends when Ceph has moved as much of their data as it can. That need not be all of it. With hosts of unequal
// size, CRUSH may find no new OSD for some placement groups, and `ceph osd safe-to-destroy` then never agrees. For example, with three
// nodes that each have disks of 4 TB and 1 TB, this hits about 3 % of the placement groups when a larger disk is out. A CRUSH weight of 0
// would make the case rarer, but not prevent it, so a drain does not change the weights.

// minRestDuration is how long Ceph must have moved no data before a wait concludes that it has finished. A single read is not enough,
// because the states of the placement groups lag some seconds behind the OSD map.
const minRestDuration = time.Minute

// drainNote is shown in the plan next to a drain, if no new OSD can be created for the data that finds no other place.
const drainNote = "this can take hours; placement groups for which Ceph finds no other OSD continue with one copy less"

// markOut marks the leaving OSDs out, so that Ceph moves their data. It refuses if another OSD has failed since the start.
func (r retirement) markOut(o *op.Op) error {
	ceph := cephop.Shell{Op: o, Node: r.cephNode}
	m, err := ceph.OSDMap()
	if err != nil {
		return err
	}
	if err := r.checkOthersRun(m.Up()); err != nil {
		return err
	}
	return ceph.Change(append([]string{"osd", "out"}, cephop.Numbers(r.ids)...)...)
}

// drain waits until Ceph has copied as much data of the leaving OSDs to other OSDs as it can. unplaced is the number of placement groups
// for which Ceph has found no new OSD; checkCopies decides later whether their other copies are enough.
//
// newOSDFollows is true if the caller can create the new OSD next. Copies that are stuck on the leaving OSDs then cause only a warning,
// because they can move to the new OSD.
func (r retirement) drain(o *op.Op, newOSDFollows bool) (unplaced int, err error) {
	var rest restTimer
	err = r.waitForData(o, "the data of "+cephop.OSDNames(r.ids)+" to move", func(data copies.Cluster) (bool, error) {
		if in := r.stillIn(data.OSDMap); len(in) > 0 {
			return false, fmt.Errorf("%s was marked in again while this command ran", cephop.OSDNames(in))
		}
		ceph := cephop.Shell{Op: o, Node: r.cephNode}
		if safe, err := ceph.SafeToDestroy(r.ids); safe || err != nil {
			return safe, err
		}
		if !rest.observe(o.Clock.Now(), data.AtRest(r.ids)) {
			return false, nil
		}

		// Ceph has stopped moving data, but the OSDs are not safe to destroy. If another OSD is down, that OSD may be the only place for
		// the remaining copies. So fail if the leaving OSDs still have a complete copy, instead of giving it up.
		if down := inButDownOSDs(data.OSDMap); len(down) > 0 && slices.ContainsFunc(r.ids, data.Serves) {
			err := fmt.Errorf("some data of %s has no other place while %s is down", cephop.OSDNames(r.ids), cephop.OSDNames(down))
			return false, op.Advise(err, "", "start or replace %s first", cephop.OSDNames(down))
		}
		// A stranded placement group keeps a copy on a leaving OSD, because CRUSH has found no other OSD for it.
		if stranded := data.Stranded(r.ids); stranded > 0 {
			if newOSDFollows {
				o.Report.Warning("", "", unplacedText(stranded)+", so the new OSD is created first; it gets another ID", nil)
				return true, nil
			}
			if lacking := data.Without(r.ids, data.Up()).Lacking; lacking != "" {
				err := fmt.Errorf("%s, and %s", unplacedText(stranded), lacking)
				return false, op.Advise(err, "", "add an OSD first, or give CRUSH more tries; see `quorate runbook CephPGsUndersized`")
			}
		}
		unplaced = data.Undersized(r.ids)
		return true, nil
	})

	if err != nil {
		o.Report.Warning("", "", fmt.Sprintf("this command does not mark %s in again; to give up, run `ceph osd in %s`; no CRUSH weight was changed",
			cephop.OSDNames(r.ids), strings.Join(cephop.Numbers(r.ids), " ")), nil)
		return 0, err
	}
	if unplaced > 0 {
		o.Report.Warning("", "", unplacedText(unplaced)+"; the command continues if the other copies are enough", nil)
	}
	return unplaced, nil
}

const undersizedAdvice = "if `ceph pg ls undersized` lists any when no data moves, see `quorate runbook CephPGsUndersized`"

func unplacedText(groups int) string {
	return "Ceph found no OSD for a copy of " + human.Count(groups, "placement group")
}

// A restTimer measures for how long Ceph has been at rest, that is, has moved no data.
type restTimer struct{ since time.Time }

// observe records whether Ceph is at rest now, and returns whether it has been so without a break for minRestDuration.
func (t *restTimer) observe(now time.Time, atRest bool) bool {
	if !atRest {
		t.since = time.Time{}
		return false
	}
	if t.since.IsZero() {
		t.since = now
	}
	return now.Sub(t.since) >= minRestDuration
}
