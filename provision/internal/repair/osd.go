package repair

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/copies"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// An OSDReplacement is the job of `quorate osd replace`.
//
// It destroys the old OSD, but keeps its ID and its place in the CRUSH map until the new disk is there. So no data moves twice,
// and the alert about the OSD does not end before the repair.
type OSDReplacement struct {
	ID     int
	Disk   string // serial number or path of the new disk; "" if it is not there yet
	DBDisk string // a new disk for the DB, and for the WAL if that was on the old DB's disk; "" keeps the old disk
	Again  string // the command line without --disk, for the advice of Next

	mu       sync.Mutex
	decision *osdDecision
	accepted *pve.Disk // the new disk, as it was when it first passed all checks; nil before that
	last     osdView   // the latest view that describes the old OSD, for Next
	file     *spec.Cluster
}

// An osdDecision says whether OSDs are drained before they are destroyed, and whether a new OSD is created first. It is made only once, so
// that a run does what its plan has shown.
type osdDecision struct {
	retirement
	noRoom   operation.Reasons // why the data cannot move to the other OSDs
	newFirst bool              // the new OSD is created first, and gets the data
}

// drains returns whether the data moves before the old OSD is destroyed.
func (d osdDecision) drains() bool { return len(d.noRoom) == 0 || d.newFirst }

// finalState returns the value of Change.To for the destruction of an OSD. It appends "without a drain" if there is none. That must be in
// To and not in a note: the engine ignores notes when it compares two plans, and a plan without a drain must not match one with a drain.
func (d osdDecision) finalState(state string) string {
	if d.drains() {
		return state
	}
	return state + " without a drain"
}

// An osdView is the state of Ceph, of the node's disks and of the record, as the steps of `osd replace` need them.
type osdView struct {
	osdDecision
	osdRecord
	saved      bool   // the record was read from /etc/pve, so the replacement has begun
	doneReason string // why there is nothing to replace, or ""
	data       copies.Cluster
	disks      nodedisk.Inventory
	uses       nodedisk.Uses
	sharers    []int // the other OSDs on a data disk that LVM cannot read; only before the replacement has begun

	old         *ceph.OSD // the OSD to replace; nil once it is destroyed
	placeholder bool      // the OSD map still has the ID, in the state "destroyed"
	target      newDisk
}

// canCreateNewFirst returns whether the new OSD can be created while the old one still works. This is not tried for an OSD with a separate
// DB or WAL, because their disk seldom has room for one more.
func (v osdView) canCreateNewFirst() bool {
	return v.old != nil && bool(v.old.Up) && v.target.isFree() && v.DB == nil && v.WAL == nil
}

// needsNewOSDAfterDrain returns whether the new OSD is created between the drain and the destruction of the old one. That is the case if
// the drain has left copies on the old OSD for which Ceph finds no other place.
func (v osdView) needsNewOSDAfterDrain() bool {
	return v.canCreateNewFirst() && v.drains() && !v.newFirst && !bool(v.old.In) && v.data.Stranded(v.ids) > 0
}

// Steps implements steps.Job.
func (r *OSDReplacement) Steps(e *op.Env) []engine.Step {
	view := &sharedView[osdView]{read: r.read}
	// resume waits until an OSD is created, if an interrupted run has started the task for that.
	resume := e.Do(func(o *op.Op) error {
		v, err := view.get(o)
		if err != nil || v.doneReason != "" {
			return err
		}
		return o.Tasks().Resume(o.Ctx, []string{v.Node}, o.Report, "cephcreateosd")
	})

	waitForDrain := e.Do(func(o *op.Op) error {
		v, err := view.get(o)
		if err != nil || v.old == nil || !v.drains() {
			return err
		}
		_, err = v.drain(o, v.canCreateNewFirst())
		return err
	})

	// If the new OSD was created after the drain, waitForRest waits until the remaining copies have moved to it.
	waitForRest := e.Do(func(o *op.Op) error {
		v, err := view.get(o)
		if err != nil || v.old == nil || !v.drains() || v.target.osd == nil || v.newFirst {
			return err
		}
		_, err = v.drain(o, false)
		return err
	})

	return inOrder(
		view.step(e, engine.Step{Name: "osd-record", Title: "disk and settings of " + cephop.OSDName(r.ID)}, r.planRecord),
		view.step(e, engine.Step{Name: "osd-add", Title: "new OSD beside the old one", Resume: resume}, r.planNewFirst),
		view.step(e, engine.Step{Name: "osd-drain", Title: "new copies of the data", Wait: waitForDrain}, r.planDrain),
		view.step(e, engine.Step{Name: "osd-rest", Title: "copies without another place", Resume: resume, Wait: waitForRest}, r.planNewAfterDrain),
		view.step(e, engine.Step{Name: "osd-destroy", Title: "old OSD"}, r.planDestroy),
		view.step(e, engine.Step{Name: "osd-erase", Title: "volumes of the old OSD"}, r.planErase),
		view.step(e, engine.Step{Name: "osd-group", Title: "volume group for the new DB"}, r.planGroups),
		view.step(e, engine.Step{Name: "osd-create", Title: "new OSD"}, r.planCreate),
		view.step(e, engine.Step{Name: "osd-fill", Title: "data on the new OSD"}, r.planFill),
	)
}

// read reads the state of the replacement: the record, Ceph, the disks of the node, and the new disk.
func (r *OSDReplacement) read(o *op.Op) (v osdView, err error) {
	m, err := quorateMember(o)
	if err != nil {
		return v, err
	}
	ceph := cephop.Shell{Op: o}
	if ceph.Node, err = cephop.FindNode(o, m, ""); err != nil || ceph.Node == "" {
		return v, cmp.Or(err, errNoCeph)
	}

	record, err := readRecord[osdRecord](o, m.Node, op.OSDRecordName(r.ID), "uuid")
	if err != nil {
		return v, err
	}
	if v.data, err = ceph.Data(); err != nil {
		return v, err
	}
	v.saved = record != nil
	if v.saved {
		v.osdRecord = *record
		v.disks, err = disksOfMember(o, m, v.Node)
	} else {
		err = r.readWithoutRecord(ceph, m, &v)
	}
	if err != nil || v.doneReason != "" {
		return v, err
	}

	if osd, exists := v.data.WithUUID(v.UUID); exists {
		v.old = &osd
	}
	osd, _ := v.data.OSD(r.ID)
	v.placeholder = osd.Destroyed()
	if v.uses, err = nodedisk.ReadUses(o, v.disks, v.data.OSDMap); err != nil {
		return v, err
	}

	if v.target, err = r.findNewDisk(o, v); err != nil {
		return v, err
	}
	if err := r.checkStillUsable(v); err != nil {
		return v, err
	}
	err = r.decide(ceph, &v)
	return v, err
}

func disksOfMember(o *op.Op, m pve.Members, node string) (nodedisk.Inventory, error) {
	if _, online := m.Has(node); !online {
		return nodedisk.Inventory{}, fmt.Errorf("the OSD is on %s, which is not online; start the node, or see `quorate node --help` if it is dead", node)
	}
	return nodedisk.Read(o, node)
}

// readWithoutRecord fills in v if /etc/pve has no record. There are two cases. If the replacement has not begun, it makes the record from
// the OSD. If the replacement has ended, it sets v.doneReason.
func (r *OSDReplacement) readWithoutRecord(ceph cephop.Shell, m pve.Members, v *osdView) error {
	osd, exists := v.data.OSD(r.ID)
	if !exists {
		return r.findFinished(ceph.Op, m, v)
	}
	if osd.Destroyed() {
		return fmt.Errorf("%s was destroyed by hand, so its settings are not known; step 5 of `quorate runbook replace-disk` shows how to create the new OSD", cephop.OSDName(r.ID))
	}

	meta, err := readOSDMetadata(ceph, r.ID)
	if err != nil {
		return err
	}
	if v.disks, err = disksOfMember(ceph.Op, m, meta.Host); err != nil {
		return err
	}
	if v.osdRecord, err = describeOSD(ceph, osd, meta, v.disks); err != nil {
		return err
	}

	if _, isReadable := v.volume("block"); !isReadable {
		if v.sharers, err = osdsOnSameDisk(ceph, r.ID, meta, v.data.OSDMap); err != nil {
			return err
		}
	}

	// The new OSD usually gets the ID of the old one. If the user repeats the command after its end, it must not destroy the new OSD.
	if disk, why := v.disks.Named(r.Disk); len(why) == 0 && v.disks.StableName(disk) == v.Data.Name {
		v.doneReason = fmt.Sprintf("%s is on the disk %s already; to create it again on the same disk, first run the command without --disk", cephop.OSDName(r.ID), r.Disk)
	}
	return nil
}

// findFinished is called if the OSD to replace does not exist. If the disk that --disk names has an OSD of this cluster, the replacement
// has ended and the new OSD has got another ID. findFinished then sets v.doneReason. Otherwise it returns an error.
func (r *OSDReplacement) findFinished(o *op.Op, m pve.Members, v *osdView) error {
	for _, node := range o.Names() {
		if _, online := m.Has(node); !online || r.Disk == "" {
			continue
		}
		disks, err := nodedisk.Read(o, node)
		if err != nil {
			return err
		}
		disk, _ := disks.Named(r.Disk)
		for _, volume := range disks.VolumesOn(disk) {
			if osd, ours := v.data.WithUUID(volume.UUID); ours {
				v.doneReason = fmt.Sprintf("%s does not exist any more, and the disk %s of %s has %s", cephop.OSDName(r.ID), r.Disk, node, cephop.OSDName(osd.ID))
				return nil
			}
		}
	}
	return fmt.Errorf("there is no %s; `ceph osd tree` lists the OSDs", cephop.OSDName(r.ID))
}

// decide sets v.osdDecision. The first call makes the decision, and later calls use the same one. It also saves the view in r.last, for the
// method Next.
func (r *OSDReplacement) decide(ceph cephop.Shell, v *osdView) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.decision == nil {
		var leaving []int
		if v.old != nil || v.placeholder { // otherwise the ID is free, or belongs to the new OSD already
			leaving = []int{r.ID}
		}
		d := osdDecision{retirement: newRetirement(ceph.Node, leaving, v.data.OSDMap)}
		if v.old != nil {
			if d.noRoom, err = d.whyNoRoom(ceph.Op, v.data); err != nil {
				return err
			}
			newOSDMakesRoom := len(d.noRoom) > 0 && v.canCreateNewFirst()
			d.newFirst = v.target.creating || newOSDMakesRoom
		}
		r.decision = &d
	}

	v.osdDecision = *r.decision
	// The method Next needs a view of the old OSD. After the last step the record is gone, and v describes the new OSD with the same ID. So
	// r.last is not replaced by a view with another UUID.
	if r.last.UUID == "" || r.last.UUID == v.UUID {
		r.last = *v
	}
	r.file = ceph.Op.Spec
	return nil
}

// planRecord plans the first step. The plan shows which disk is replaced. If there is a reason against the replacement, the plan refuses
// it. Otherwise its change saves the record.
func (r *OSDReplacement) planRecord(o *op.Op, v osdView) ([]engine.Change, error) {
	name := cephop.OSDName(r.ID)
	if v.doneReason != "" {
		return []engine.Change{infoLine("", name, v.doneReason)}, nil
	}

	changes := []engine.Change{infoLine(v.Node, name+"/disk", "the old disk of "+name+": "+v.Data.String()+r.oldDiskLocation(v))}
	if uses := usesBesideOSD(v.uses, v.osdRecord); len(uses) > 0 {
		changes = append(changes, infoLine(v.Node, name+"/others", "the disk also has "+strings.Join(uses, ", ")+"; that is not changed"))
	}
	if v.target.osd != nil {
		changes = append(changes, infoLine(v.Node, name+"/new", "the new disk has "+cephop.OSDName(v.target.osd.ID)+" already, so no OSD is created"))
	}

	c := engine.Change{Node: v.Node, Path: name + "/record", From: v.UUID, To: v.settings(), Action: engine.Create}
	c.Text = "save the settings of " + name
	c = op.WithDetails(c, v.settings())
	c.Do = o.Do(func(o *op.Op) error { return writeRecord(o, op.OSDRecordName(r.ID), v.osdRecord) })

	why, err := r.whyNotReplaceable(o, v)
	if err != nil {
		return nil, err
	}
	if len(why) > 0 {
		c.Text = "replace " + name
		return append(changes, op.Refused(c, why)), nil
	}
	if !v.saved {
		changes = append(changes, c)
	}
	return changes, nil
}

// whyNotReplaceable runs the checks of a replacement, and returns the reasons of the first one that fails.
func (r *OSDReplacement) whyNotReplaceable(o *op.Op, v osdView) (operation.Reasons, error) {
	if why := r.whyUnsupported(v); len(why) > 0 {
		return why, nil
	}
	if why := v.target.refusal; len(why) > 0 {
		return why, nil
	}

	destroysData := v.old != nil || len(v.disks.VolumesOf(v.UUID)) > 0 // the old OSD or its volumes still exist
	if destroysData {
		drains := v.old != nil && v.drains()
		if why := v.whyNotDestroyable(v.data, drains); len(why) > 0 {
			return why, nil
		}
	}
	return r.whyNoNewOSD(o, v)
}

func (r *OSDReplacement) oldDiskLocation(v osdView) string {
	if disk, why := v.disks.Named(v.Data.Name); len(why) == 0 {
		return "; it is " + disk.Dev + " now"
	}
	return "; the node does not see it any more"
}

// whyKeepOldDisk returns why the old disk must stay in the node, or "" if it can be pulled.
func (v osdView) whyKeepOldDisk() string {
	uses := usesBesideOSD(v.uses, v.osdRecord)
	if len(uses) == 0 {
		return ""
	}
	return "do not pull the old disk: it also has " + strings.Join(uses, ", ")
}

func (r *OSDReplacement) planDrain(o *op.Op, v osdView) ([]engine.Change, error) {
	name := cephop.OSDName(r.ID)
	note := drainNote
	if v.canCreateNewFirst() && !v.newFirst {
		note = "this can take hours; if Ceph finds no other OSD for some data, the new OSD is created first, with another ID"
	}

	switch {
	case v.old == nil:
		return nil, nil
	case !v.drains():
		c := infoLine("", name+"/data", "the data cannot move first: "+v.noRoom.String())
		c.Note = "it has one copy less until the new OSD is filled"
		return []engine.Change{c}, nil
	case !bool(v.old.In):
		c := infoLine("", name+"/data", name+" is out; it is destroyed when Ceph has moved its data")
		c.Note = note
		return []engine.Change{c}, nil
	}

	return []engine.Change{{
		Text: "mark " + name + " out, and wait until Ceph has moved its data", Path: name + "/data", From: "in", To: "out",
		Action: engine.Update, Risk: engine.Medium, Note: note, Do: o.Do(v.markOut),
	}}, nil
}

func (r *OSDReplacement) planDestroy(o *op.Op, v osdView) ([]engine.Change, error) {
	if v.old == nil {
		return nil, nil
	}
	return []engine.Change{{
		Node: v.Node, Text: "stop and destroy " + cephop.OSDName(r.ID), Path: cephop.OSDName(r.ID), From: v.UUID, To: v.finalState("destroyed"),
		Action: engine.Update, Risk: engine.High, Note: "only if all data has enough complete copies on other OSDs then",
		Do: o.Do(func(o *op.Op) error { return r.destroy(o, v) }),
	}}, nil
}

// destroy stops the old OSD and marks it as destroyed. Its ID and its place in the CRUSH map stay.
func (r *OSDReplacement) destroy(o *op.Op, v osdView) error {
	ceph := cephop.Shell{Op: o, Node: v.cephNode}
	if err := v.stopAndCheck(o, v.Node, r.checkNewDisks); err != nil {
		return err
	}
	// Without a drain, set noout. Ceph would otherwise mark the OSD out after ten minutes, and overfill the other OSDs of the node.
	if !v.drains() {
		if err := ceph.Change("osd", "add-noout", cephop.OSDName(r.ID)); err != nil {
			return err
		}
	}

	m, err := ceph.OSDMap()
	if err != nil {
		return err
	}
	if osd, _ := m.OSD(r.ID); osd.UUID != v.UUID {
		return errors.New(cephop.OSDName(r.ID) + " is not the OSD of the plan any more")
	}
	if err := v.checkOthersRun(m.Up()); err != nil {
		return err
	}

	return ceph.Change("osd", "destroy", strconv.Itoa(r.ID), "--yes-i-really-mean-it")
}

func (r *OSDReplacement) planErase(o *op.Op, v osdView) ([]engine.Change, error) {
	var places []string
	for _, volume := range v.disks.VolumesOf(v.UUID) {
		place := volume.Kind + " on " + strings.Join(volume.Devices, ", ")
		if disk, _, found := v.disks.Under(volume); found {
			place = volume.Kind + " on " + v.disks.StableName(disk)
		}
		places = append(places, place)
	}
	if len(places) == 0 || v.doneReason != "" {
		return nil, nil
	}

	slices.Sort(places)
	list := strings.Join(places, "; ")
	if slices.ContainsFunc(v.disks.VolumesOf(v.UUID), v.disks.SharesID) { // a dead disk can come back at a boot
		text := "the old volumes (" + list + ") are not erased, because another OSD with their ID runs on the node"
		return []engine.Change{infoLine(v.Node, cephop.OSDName(r.ID)+"/volumes", text)}, nil
	}

	summary := "erase the volumes of " + cephop.OSDName(r.ID)
	return []engine.Change{{
		Node: v.Node, Text: summary + " (" + list + ")", Summary: summary, Path: cephop.OSDName(r.ID) + "/volumes",
		From: list, To: "erased", Action: engine.Update, Risk: engine.High, ErasesDisk: true,
		Do: o.Do(func(o *op.Op) error { return r.erase(o, v) }),
	}}, nil
}

// erase erases the volumes of the destroyed OSD. They are selected by the UUID of the OSD, so it does not matter if device names have
// changed.
func (r *OSDReplacement) erase(o *op.Op, v osdView) error {
	if v.old != nil {
		return errors.New(cephop.OSDName(r.ID) + " is not destroyed yet")
	}
	if err := v.checkCopies(o); err != nil {
		return err
	}

	var devices []string
	for _, volume := range v.disks.VolumesOf(v.UUID) {
		devices = append(devices, volume.Devices...)
	}
	err := nodedisk.Zap(o, v.Node, nodes.EraseOSD(v.UUID), devices...)
	if !op.CommandFailed(err) {
		return err
	}
	if keep := v.whyKeepOldDisk(); keep != "" {
		return op.Advise(err, v.Node, "look for errors of the disk with `dmesg -T`, but %s", keep)
	}
	return op.Advise(err, v.Node, "if the old disk cannot be written, pull it (%s) and run the command again", v.Data)
}
