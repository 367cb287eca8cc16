package repair

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/copies"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
)

// A retirement takes OSDs out of service without the loss of data. `osd replace` and `node remove` share it.
type retirement struct {
	cephNode string // the node that runs the ceph commands
	ids      []int  // the OSDs that leave
	others   []int  // the other OSDs that were up when the command started
}

const (
	// backfillMargin is subtracted from Ceph's backfillfull ratio when the fill level after a drain is estimated. The margin is needed
	// because CRUSH fills OSDs unevenly.
	backfillMargin = 0.05

	dataPollInterval = 5 * time.Second
	stallTimeout     = 5 * time.Minute // a wait for data fails if no placement group has moved for this long
	settleTimeout    = 5 * time.Minute // how long checkCopies waits for peering, and for the recovery of the last writes
)

func newRetirement(cephNode string, ids []int, m ceph.OSDMap) retirement {
	others := slices.DeleteFunc(m.Up(), func(id int) bool { return slices.Contains(ids, id) })
	return retirement{cephNode: cephNode, ids: ids, others: others}
}

// whyNoRoom returns why the data of the leaving OSDs cannot move to the other OSDs, or no reason if it can.
func (r retirement) whyNoRoom(o *op.Op, data copies.Cluster) (operation.Reasons, error) {
	layout, err := cephop.Shell{Op: o, Node: r.cephNode}.Layout()
	if err != nil {
		return nil, err
	}
	if pools := copies.Homeless(layout, r.ids); len(pools) > 0 {
		return operation.Because(op.NoPlaceForCopies, "the rule of pool %s has no other place for a copy", strings.Join(pools, ", ")), nil
	}
	if full := data.Progress().TooFull; full > 0 {
		return operation.Because(osdsTooFull, "%s cannot move because an OSD is too full", human.Count(full, "placement group")), nil
	}

	bytesDown := data.BytesDown(layout)
	in := r.stillIn(data.OSDMap)
	if len(in) < len(r.ids) {
		// Some of the OSDs are out already, so Ceph has chosen the new places of their data, and the check needs no backfillMargin. With
		// the margin, a second run could refuse the drain that the first run has begun.
		if fill := addPlannedMoves(layout, data); fill > layout.BackfillFull {
			return wouldBeFull(fill), nil
		}
	}
	if len(in) == 0 {
		return nil, nil
	}

	r.addUseOfDead(layout, bytesDown)
	if fill := forecast.FillWithout(layout, r.ids); fill > layout.BackfillFull-backfillMargin {
		return wouldBeFull(fill), nil
	}
	return nil, nil
}

func wouldBeFull(fill float64) operation.Reasons {
	return operation.Because(op.OSDsWouldBeFull, "other OSDs would be %.0f %% full", 100*fill)
}

// addPlannedMoves updates the used bytes of each OSD in layout to what they will be after the moves that Ceph has planned. It returns the
// fill level, from 0 to 1, of the fullest OSD that gains data.
func addPlannedMoves(layout *crush.Layout, data copies.Cluster) (fill float64) {
	growth := data.Growth(layout)
	for i := range layout.OSDs {
		osd := &layout.OSDs[i]
		osd.Used = max(osd.Used+growth[osd.ID], 0)
		if growth[osd.ID] > 0 && osd.Size > 0 {
			fill = max(fill, osd.Used/osd.Size)
		}
	}
	return fill
}

// addUseOfDead estimates the used bytes of the leaving OSDs that are down, and enters them in layout as if these OSDs were up. bytesDown is
// the size of the copies on all OSDs that are down, and each OSD gets a share of it by its CRUSH weight. An estimate from the weight alone
// would be too low for a small host that has a copy of all data.
func (r retirement) addUseOfDead(layout *crush.Layout, bytesDown float64) {
	weightDown := 0.0
	for _, osd := range layout.OSDs {
		if !osd.Up {
			weightDown += osd.Weight
		}
	}
	for i := range layout.OSDs {
		if osd := &layout.OSDs[i]; !osd.Up && osd.Weight > 0 && slices.Contains(r.ids, osd.ID) {
			osd.Up = true
			osd.Used = bytesDown * osd.Weight / weightDown
		}
	}
}

// stillIn returns those of the leaving OSDs that exist and are not marked out.
func (r retirement) stillIn(m ceph.OSDMap) []int {
	return slices.DeleteFunc(slices.Clone(r.ids), func(id int) bool {
		osd, exists := m.OSD(id)
		return !exists || !bool(osd.In)
	})
}

// whyNotDestroyable returns why the leaving OSDs must not be destroyed, with advice. moves is true if they are drained first. Too few
// copies on the other OSDs are then no reason, because the drain makes new ones.
func (r retirement) whyNotDestroyable(data copies.Cluster, moves bool) operation.Reasons {
	if flags := data.Hindrances(); len(flags) > 0 {
		return operation.Because(cluster.HarmfulOSDFlag, "Ceph has the flag %s; remove it with `%s`", flagNames(flags), flags[0].Unset)
	}
	verdict := data.Without(r.ids, data.Up())
	switch {
	case verdict.Damaged != "":
		return operation.Because(dataDamaged, "%s; repair that first, see `ceph health detail`", verdict.Damaged)
	case verdict.Lacking != "" && !moves:
		return operation.Because(op.TooFewCopies, "%s; %s", verdict.Lacking, lackAdvice(data.OSDMap, r.ids))
	}
	return nil
}

func flagNames(flags []ceph.Hindrance) string {
	var names []string
	for _, f := range flags {
		names = append(names, f.Flag)
	}
	return strings.Join(names, ", ")
}

// lackAdvice returns how the data gets enough copies on other OSDs than those that leave.
func lackAdvice(m ceph.OSDMap, leaving []int) string {
	const start = "start the OSDs that are down and still work (`ceph osd tree down`)"
	held := slices.DeleteFunc(inButDownOSDs(m), func(id int) bool { return slices.Contains(leaving, id) || !m.HasNoout(id) })
	if len(held) == 0 {
		return start + ", or add an OSD, and wait for the recovery"
	}
	return start + ". Ceph makes no new copies of the data of " + cephop.OSDNames(held) + ", because noout is set, as during maintenance; " +
		"if that data is lost, run `ceph osd out " + strings.Join(cephop.Numbers(held), " ") + "`; " +
		"if no other OSD can take the copies, also add one on the same node, or on a new node"
}

// checkOthersRun returns an error if one of the OSDs that stay has failed since the command started. running lists the OSDs that run now.
func (r retirement) checkOthersRun(running []int) error {
	lost := slices.DeleteFunc(slices.Clone(r.others), func(id int) bool { return slices.Contains(running, id) })
	if len(lost) == 0 {
		return nil
	}
	return op.Advise(fmt.Errorf("%s failed while this command ran", cephop.OSDNames(lost)), "", "check `ceph health detail`, and repair that first")
}

// waitForData polls Ceph until done returns true. It fails if another OSD goes down, or if no data has moved for stallTimeout.
func (r retirement) waitForData(o *op.Op, what string, done func(copies.Cluster) (bool, error)) error {
	lastMoved := o.Clock.Now()
	p := wait.Poll{Clock: o.Clock, What: what, Every: dataPollInterval, Limit: op.DataLimit, Again: nodes.Passing, Show: o.ReportWait}
	return o.Until(p, func(context.Context) (bool, string, error) {
		if err := o.Interrupted(); err != nil {
			return false, "", err
		}

		data, err := cephop.Shell{Op: o, Node: r.cephNode}.Data()
		if err != nil {
			return false, "", err
		}
		if err := r.checkOthersRun(data.Up()); err != nil {
			return false, "", err
		}

		progress := data.Progress()
		if finished, err := done(data); err != nil || finished {
			return finished, "", err
		}

		state := progress.String()
		// Show flags such as nobackfill. The placement groups that they hold back still count as moving, so the wait does not fail.
		if flags := data.Hindrances(); len(flags) > 0 {
			state += "; Ceph has the flag " + flagNames(flags)
		}
		if progress.Moving > 0 {
			lastMoved = o.Clock.Now()
		}
		if o.Clock.Now().Sub(lastMoved) > stallTimeout {
			return false, "", op.Advise(fmt.Errorf("no data has moved for %s: %s", stallTimeout, state), "", "check `ceph health detail`")
		}
		return false, state, nil
	})
}

// checkCopies returns nil if all data has enough complete copies on OSDs that stay and that answer. It runs right before each command that
// destroys an OSD or its data, and no option of quorate skips it.
func (r retirement) checkCopies(o *op.Op) error {
	ceph := cephop.Shell{Op: o, Node: r.cephNode}
	p := wait.Poll{Clock: o.Clock, What: "complete copies on other OSDs than " + cephop.OSDNames(r.ids), Limit: settleTimeout, Show: o.ReportWait}
	return o.Until(p, func(context.Context) (bool, string, error) {
		data, err := ceph.Data()
		if err != nil {
			return false, "", err
		}
		if err := r.checkOthersRun(data.Up()); err != nil {
			return false, "", err
		}
		if why := r.whyNotDestroyable(data, false); len(why) > 0 {
			return false, "", op.ErrorOf(why)
		}
		if why := data.Without(r.ids, data.Up()).Reason(); why != "" {
			return false, why, nil
		}

		// The OSD map shows an OSD as up for some time after its node has failed, so repeat the check with the OSDs that answer now.
		answering, err := ceph.Answering()
		if err != nil {
			return false, "", err
		}
		if err := r.checkOthersRun(answering); err != nil {
			return false, "", err
		}
		why := data.Without(r.ids, answering).Reason()
		return why == "", why, nil
	})
}

// stopAndCheck stops the leaving OSDs on their node. It runs checkCopies and extraChecks both before and after the stop. If the stop or the
// second round of checks fails, it starts the OSDs again, because their copies may be needed now. An OSD that was down before is not
// started.
func (r retirement) stopAndCheck(o *op.Op, node string, extraChecks ...func(*op.Op) error) error {
	check := func() error {
		// checkCopies can wait for minutes, so it runs first. The results of the other checks are then up to date.
		if err := r.checkCopies(o); err != nil {
			return err
		}
		for _, extraCheck := range extraChecks {
			if err := extraCheck(o); err != nil {
				return err
			}
		}
		return nil
	}
	if err := check(); err != nil {
		return err
	}

	ceph := cephop.Shell{Op: o, Node: r.cephNode}
	before, err := ceph.OSDMap()
	if err != nil {
		return err
	}
	if err = r.stop(o, node); err == nil {
		err = check()
	}
	if err == nil {
		return nil
	}

	for _, id := range r.ids {
		if slices.Contains(before.Up(), id) && o.Ctx.Err() == nil {
			o.Report.Progress(node, "starting "+cephop.OSDName(id)+" again")
			// Reset systemd's start limit. The error can be ignored: if the reset was needed, the start reports the failure.
			_ = o.Run(node, nodes.ResetOSDStarts(id))
			err = errors.Join(err, o.Run(node, nodes.Change("systemctl", "start", cephop.OSDUnit(id))))
		}
	}
	return err
}

// stop stops the services of the leaving OSDs, and waits until Ceph shows them as down.
func (r retirement) stop(o *op.Op, node string) error {
	for _, id := range r.ids {
		if err := o.Run(node, nodes.Change("systemctl", "stop", cephop.OSDUnit(id))); err != nil {
			return err
		}
	}
	return o.Wait(cephop.OSDNames(r.ids)+" to be down", op.AnswerLimit, func(o *op.Op) (bool, string, error) {
		m, err := cephop.Shell{Op: o, Node: r.cephNode}.OSDMap()
		up := slices.DeleteFunc(m.Up(), func(id int) bool { return !slices.Contains(r.ids, id) })
		return len(up) == 0, cephop.OSDNames(up) + " is up", err
	})
}
