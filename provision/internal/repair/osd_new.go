package repair

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/ceph/copies"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// A newDisk is the disk that the user has named for the new OSD.
type newDisk struct {
	pve.Disk
	name     string            // see nodedisk.Inventory.StableName; "" if the user has named none
	osd      *ceph.OSD         // the new OSD, if it exists on this disk already
	creating bool              // a task that an interrupted run has started is still creating the OSD
	refusal  operation.Reasons // why it cannot be used, and what to do
}

// isFree returns whether an OSD can be created on the disk now.
func (d newDisk) isFree() bool { return d.name != "" && len(d.refusal) == 0 && d.Empty() }

// findNewDisk looks up the disk of --disk, and checks whether the new OSD can be created on it or exists there already. A reason against
// the disk is returned in the field refusal, not as an error.
func (r *OSDReplacement) findNewDisk(o *op.Op, v osdView) (d newDisk, err error) {
	if r.Disk == "" {
		return d, nil
	}
	if d.Disk, d.refusal = v.disks.Named(r.Disk); len(d.refusal) > 0 {
		return d, nil
	}

	d.name = v.disks.StableName(d.Disk)
	tasks, err := op.OfNode(o, v.Node, pve.RunningTasks)
	if err != nil {
		return d, err
	}
	d.creating = slices.ContainsFunc(tasks, func(t pve.Task) bool { return t.Type == "cephcreateosd" && "/dev/"+string(t.ID) == d.Dev })

	volumes := v.disks.VolumesOn(d.Disk)
	for _, volume := range volumes {
		osd, inCluster := v.data.WithUUID(volume.UUID)
		isNew := volume.UUID != v.UUID && !slices.Contains(v.Earlier, volume.UUID)
		if inCluster && isNew {
			d.osd = &osd
			return d, nil
		}
	}

	uses := v.uses.Of(d.Disk)
	// A disk that has only the old OSD can be used again, because that OSD is erased before the new one is created.
	hasOnlyOldOSD := len(uses) == 1 && len(volumes) == 1 && volumes[0].UUID == v.UUID && v.Data.Partition == ""
	if !d.Empty() && !hasOnlyOldOSD && !d.creating {
		d.refusal = operation.Because(diskNotEmpty, "the new disk (%s) is not empty: it has %s; name another disk of the node; %s",
			nodedisk.Text(d.Disk), cmp.Or(strings.Join(uses, ", "), string(d.Used)), v.disks.EmptyDisks())
		return d, nil
	}
	if d.Size.V < v.Data.Bytes-v.Data.Bytes/10 { // allow 10 % less, because disks of the same nominal size differ slightly
		d.refusal = operation.Because(diskTooSmall,
			"the new disk has %d GB, but the old OSD had %d GB; use a disk of about this size or a larger one",
			d.Size.V/1e9, v.Data.Bytes/1e9)
		return d, nil
	}
	_, d.refusal = r.createParams(v.osdRecord, v.disks, d.Disk)
	return d, nil
}

// checkStillUsable returns an error if the new disk has passed the checks earlier in this run, but fails them now or was exchanged. The
// error makes the read of the view fail, and so stops every step. A disk that has never passed is no error here: planRecord refuses it, and
// no step runs.
func (r *OSDReplacement) checkStillUsable(v osdView) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	why := v.target.refusal
	if r.accepted == nil {
		if len(why) == 0 {
			r.accepted = &v.target.Disk
		}
		return nil
	}

	if len(why) == 0 {
		isSameDisk := nodedisk.SerialOf(v.target.Disk) == nodedisk.SerialOf(*r.accepted) && v.target.WWN == r.accepted.WWN
		if isSameDisk {
			return nil
		}
		why = operation.Because(diskChanged, "%s is another disk now (%s)", r.Disk, nodedisk.Text(v.target.Disk))
	}
	err := fmt.Errorf("the new OSD cannot be created any more: %s", why)
	return op.Advise(err, v.Node, "check the disks of the node, and run the command again")
}

// checkNewDisks reads the node again, and returns an error if the new OSD exists but is down, or if Proxmox VE would refuse to create it.
// It runs right before the old OSD is destroyed, because the drain can take hours, and the checks of the plan are outdated by then.
func (r *OSDReplacement) checkNewDisks(o *op.Op) error {
	v, err := r.read(o)
	if err != nil {
		return err
	}
	if osd := v.target.osd; osd != nil && !bool(osd.Up) {
		return op.Advise(errors.New(cephop.OSDName(osd.ID)+" on the new disk is down"), v.Node, "check `journalctl -u %s` on this node", cephop.OSDUnit(osd.ID))
	}
	why, err := r.whyNoNewOSD(o, v)
	return cmp.Or(err, op.ErrorOf(why))
}

// createParams returns the parameters of the API request that creates the new OSD, with the present device names of the disks. If the
// request cannot be made, why has the reason.
func (r *OSDReplacement) createParams(record osdRecord, disks nodedisk.Inventory, data pve.Disk) (p pve.Params, why operation.Reasons) {
	p = pve.Params{"dev": data.Dev}
	op.AddOptional(p, "crush-device-class", record.Class)
	op.AddOptional(p, "encrypted", record.Encrypted)

	if record.DB == nil && r.DBDisk != "" {
		return nil, operation.Because(osdHadNoDB, "the old OSD had no disk for its DB; leave out --db-disk")
	}
	for _, place := range r.dbPlaces(record, disks) {
		if len(place.missing) > 0 && !record.isOnDBDisk(place.old) {
			return nil, operation.Because(dbDiskMissing, "the disk for the WAL (%s) is not there; put it back, or %s", place.old, r.manualSteps())
		}
		if len(place.missing) > 0 {
			return nil, operation.Because(dbDiskMissing,
				"the disk for the DB or WAL (%s) is not there; name a disk for the DB with --db-disk: %s", place.old, place.missing)
		}
		if place.disk.Dev == data.Dev {
			return nil, operation.Because(dbDiskIsDataDisk, "the new disk is also the disk for the DB or WAL; name another")
		}

		p[place.old.kind+"_dev"] = place.device()
		p[place.old.kind+"_dev_size"] = place.old.newGiB()
	}
	return p, nil
}

// planNewFirst plans to create the new OSD before the drain. That is done if the other OSDs have no room for the data.
func (r *OSDReplacement) planNewFirst(o *op.Op, v osdView) ([]engine.Change, error) {
	if v.old == nil || !v.newFirst || v.target.osd != nil {
		return nil, nil
	}
	c := r.newOSDChange(o, v)
	c.Note = "first, because " + cmp.Or(v.noRoom.String(), "an earlier run has begun it") + "; it gets another ID"
	return []engine.Change{c}, nil
}

// planNewAfterDrain plans to create the new OSD before the old one is destroyed, if the drain has left copies that have no other place.
func (r *OSDReplacement) planNewAfterDrain(o *op.Op, v osdView) ([]engine.Change, error) {
	if !v.needsNewOSDAfterDrain() {
		return nil, nil
	}
	c := r.newOSDChange(o, v)
	c.Note = "first, because " + unplacedText(v.data.Stranded(v.ids)) + "; it gets another ID"
	return []engine.Change{c}, nil
}

// planCreate plans to free the ID of the destroyed OSD, and to create the new OSD unless an earlier step does that.
func (r *OSDReplacement) planCreate(o *op.Op, v osdView) ([]engine.Change, error) {
	if v.doneReason != "" || len(v.target.refusal) > 0 || r.Disk == "" {
		return nil, nil
	}
	var changes []engine.Change
	if v.old != nil || v.placeholder {
		changes = append(changes, engine.Change{
			Node: v.Node, Text: "remove the destroyed " + cephop.OSDName(r.ID) + " from the CRUSH map", Path: cephop.OSDName(r.ID) + "/id", From: "destroyed", To: "free",
			Action: engine.Update, Risk: engine.Medium, Do: o.Do(func(o *op.Op) error { return r.freeID(o, v) }),
		})
	}
	createdBeforeDrain := v.old != nil && v.newFirst
	if v.target.osd == nil && !createdBeforeDrain && !v.needsNewOSDAfterDrain() {
		changes = append(changes, r.newOSDChange(o, v))
	}
	return changes, nil
}

// freeID purges the destroyed OSD from Ceph. Proxmox VE gives a new OSD the lowest free ID, so the new OSD usually gets the same one.
func (r *OSDReplacement) freeID(o *op.Op, v osdView) error {
	ceph := cephop.Shell{Op: o, Node: v.cephNode}
	if err := o.Run(v.Node, nodes.Change("systemctl", "disable", cephop.OSDUnit(r.ID))); err != nil {
		return err
	}
	// Reset the unit. If the old OSD has crashed several times, systemd would otherwise refuse to start the new OSD with the same ID.
	err := o.Run(v.Node, nodes.Change("systemctl", "reset-failed", cephop.OSDUnit(r.ID)))
	if err != nil && !strings.Contains(nodes.Stderr(err), "not loaded") {
		return err
	}

	m, err := ceph.OSDMap()
	if err != nil {
		return err
	}
	if osd, _ := m.OSD(r.ID); !osd.Destroyed() {
		return errors.New(cephop.OSDName(r.ID) + " is not a destroyed OSD")
	}
	return ceph.Purge(r.ID)
}

func (r *OSDReplacement) newOSDChange(o *op.Op, v osdView) engine.Change {
	settings := v.settings()
	walIsInDB := len(r.dbPlaces(v.osdRecord, v.disks)) < len(v.dbDevices())
	if walIsInDB {
		record := v.osdRecord
		record.WAL = nil
		settings = record.settings() + ", which includes the WAL"
	}
	return op.WithDetails(engine.Change{
		Node: v.Node, Text: "create an OSD on the new disk", Path: "osd/" + v.target.name,
		To: settings, Action: engine.Create, Risk: engine.Medium, Do: o.Do(func(o *op.Op) error { return r.create(o, v) }),
	}, nodedisk.Text(v.target.Disk)+"; "+settings)
}

// create creates the new OSD, and waits until it is up and in. It looks the disks up again by their serial numbers, because device names
// can change.
func (r *OSDReplacement) create(o *op.Op, v osdView) error {
	disks, err := nodedisk.Read(o, v.Node)
	if err != nil {
		return err
	}
	disk, why := disks.Named(v.target.name)
	if len(why) > 0 {
		return op.ErrorOf(why)
	}
	p, why := r.createParams(v.osdRecord, disks, disk)
	if len(why) > 0 {
		return op.ErrorOf(why)
	}

	if !disk.Empty() {
		return fmt.Errorf("the new disk is not empty any more (%s); name another disk", disk.Used)
	}
	for _, place := range r.dbPlaces(v.osdRecord, disks) {
		if why, err := nodedisk.WhyNoDB(o, v.Node, place.device()); err != nil || len(why) > 0 {
			return cmp.Or(err, op.ErrorOf(why))
		}
	}

	if err := o.Start(v.Node, "POST", "/nodes/"+v.Node+"/ceph/osd", p); err != nil {
		return err
	}
	_, err = r.waitForNewOSD(o, v)
	return err
}

// waitForNewOSD returns the OSD on the new disk, when it is up and in.
func (r *OSDReplacement) waitForNewOSD(o *op.Op, v osdView) (osd ceph.OSD, err error) {
	disks, err := nodedisk.Read(o, v.Node)
	if err != nil {
		return osd, err
	}
	disk, _ := disks.Named(v.target.name)
	volumes := disks.VolumesOn(disk)
	if len(volumes) == 0 {
		return osd, fmt.Errorf("the new disk %s has no OSD", v.target.name)
	}

	err = o.Wait("the new OSD to be up and in", op.CephLimit, func(o *op.Op) (bool, string, error) {
		if err := o.Interrupted(); err != nil {
			return false, "", err
		}
		m, err := cephop.Shell{Op: o, Node: v.cephNode}.OSDMap()
		osd, _ = m.WithUUID(volumes[0].UUID)
		return osd.Serves(), cephop.OSDName(volumes[0].OSD) + " is down or out", err
	})
	return osd, op.Advise(err, v.Node, "check `journalctl -u %s` on this node", cephop.OSDUnit(volumes[0].OSD))
}

// replacedByHand returns whether the user has created a new OSD without this command: the old OSD is gone, another one has its ID, and this
// run has no --disk.
func (r *OSDReplacement) replacedByHand(v osdView) bool {
	_, exists := v.data.OSD(r.ID)
	return r.Disk == "" && v.old == nil && exists && !v.placeholder
}

// planFill plans the last step: to wait until Ceph has filled the new OSD, and to remove the record.
func (r *OSDReplacement) planFill(o *op.Op, v osdView) ([]engine.Change, error) {
	c := engine.Change{Path: cephop.OSDName(r.ID) + "/record", From: "open", To: "finished", Action: engine.Update}
	switch {
	case v.doneReason != "" || len(v.target.refusal) > 0:
		return nil, nil
	case r.replacedByHand(v):
		c.Text = "remove the record of an earlier replacement, because another OSD is " + cephop.OSDName(r.ID) + " now"
		c.Do = o.Do(func(o *op.Op) error { return removeRecord(o, op.OSDRecordName(r.ID)) })
	case r.Disk == "":
		return []engine.Change{infoLine("", cephop.OSDName(r.ID)+"/record", "the new OSD is created by a later run with --disk")}, nil
	default:
		c.Text = "wait until Ceph has filled the new OSD"
		c.Note = "this can take hours; Ceph continues if you stop the command then"
		c.Do = o.Do(func(o *op.Op) error { return r.finish(o, v) })
	}
	return []engine.Change{c}, nil
}

// finish waits until Ceph has moved data to the new OSD, and then removes the record.
func (r *OSDReplacement) finish(o *op.Op, v osdView) error {
	osd, err := r.waitForNewOSD(o, v)
	if err != nil {
		return err
	}

	// waitForData fails if an OSD in v.others goes down. That must include the new OSD.
	v.others = append(slices.Clone(v.others), osd.ID)
	var rest restTimer
	filled := func(data copies.Cluster) (bool, error) {
		if len(inButDownOSDs(data.OSDMap)) > 0 { // while another OSD is down, not all placement groups can become clean
			return data.Serves(osd.ID) && data.Progress().Moving == 0, nil
		}
		if data.Progress().Unclean == 0 {
			return true, nil
		}
		// Some placement groups are not clean. If Ceph has stopped moving data, it has found no OSD for them, and waiting does not help.
		if !rest.observe(o.Clock.Now(), data.Serves(osd.ID) && data.AtRest(nil)) {
			return false, nil
		}
		if unplaced := data.Undersized(nil); unplaced > 0 {
			o.Report.Warning("", "", unplacedText(unplaced)+"; "+undersizedAdvice, nil)
		}
		return true, nil
	}

	if err := v.waitForData(o, "Ceph to fill "+cephop.OSDName(osd.ID), filled); err != nil {
		return err
	}
	return removeRecord(o, op.OSDRecordName(r.ID))
}

// inButDownOSDs returns the OSDs that are down, but still marked in.
func inButDownOSDs(m ceph.OSDMap) []int {
	var ids []int
	for _, osd := range m.OSDs {
		if osd.In && !osd.Up {
			ids = append(ids, osd.ID)
		}
	}
	return ids
}

// Next implements steps.Job. It tells the user which disk to pull, how to continue, and what to change in the cluster file.
func (r *OSDReplacement) Next() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.last
	if v.UUID == "" {
		return nil
	}
	if r.replacedByHand(v) {
		return []string{"`" + r.Again + "` replaces the OSD that is " + cephop.OSDName(r.ID) + " now"}
	}

	var next []string
	old, whyGone := v.disks.Named(v.Data.Name)
	present := len(whyGone) == 0
	pull := cmp.Or(v.whyKeepOldDisk(), "pull the old disk of "+v.Node+" ("+v.Data.String()+")")
	switch {
	case r.Disk == "" && present && v.lostDBDisk():
		next = append(next, "the disk of the DB is gone: put in a new one, and run `"+r.Again+" --disk SERIAL --db-disk SERIAL`; "+
			"--disk can be the old data disk ("+v.Data.String()+")")
	case r.Disk == "":
		next = append(next, pull, "put in the new disk, and run `"+r.Again+" --disk SERIAL` with its serial number")
	case present && old.Dev != v.target.Dev:
		next = append(next, pull)
	}

	if r.Disk == "" {
		if n := v.data.Undersized([]int{r.ID}); n > 0 {
			next = append(next, "do that soon, because a copy of "+human.Count(n, "placement group")+" is missing")
		}
	} else if edit := fileEditForDisk(r.file, v); edit != "" {
		next = append(next, edit)
	}

	down := slices.DeleteFunc(inButDownOSDs(v.data.OSDMap), func(id int) bool { return id == r.ID })
	if len(down) > 0 {
		next = append(next, cephop.OSDNames(down)+" is still down, so some data has too few copies: start or replace that too")
	}
	return next
}

// Faults implements steps.Job. It returns nothing, because each fault ends a replacement with an error.
func (*OSDReplacement) Faults() []string { return nil }

// fileEditForDisk returns advice on how to edit the cluster file for the new disk, or "" if no edit is needed.
func fileEditForDisk(file *spec.Cluster, v osdView) string {
	node, listed := file.Node(v.Node)
	if file.File() == "" || !listed {
		return ""
	}

	old := pve.Disk{Dev: v.Data.Dev, Serial: pve.Text(v.Data.Serial)}
	if disk, why := v.disks.Named(v.Data.Name); len(why) == 0 {
		old = disk
	}
	entry := diskEntry(v.target.Disk)
	where := "in " + file.File() + ", under osds: of node " + v.Node + ", "
	for _, want := range node.OSDs {
		if found, _ := want.Choose([]pve.Disk{v.target.Disk}, map[string]bool{}); len(found) > 0 {
			return "" // an entry of the file matches the new disk already
		}
	}

	for _, want := range node.OSDs {
		if found, _ := want.Choose([]pve.Disk{old}, map[string]bool{}); len(found) > 0 && want.Match == nil {
			return where + "replace `" + entryOf(want) + "` with `" + entry + "`"
		}
	}
	return where + "replace the old disk (" + v.Data.String() + ") with `" + entry + "`"
}

// diskEntry returns how a cluster file names a disk.
func diskEntry(d pve.Disk) string {
	return entryOf(spec.OSD{Dev: d.Dev, ByID: strings.TrimPrefix(d.ByID, nodedisk.ByIDFolder)})
}

func entryOf(o spec.OSD) string {
	if o.ByID != "" {
		return "byId: " + o.ByID
	}
	return "dev: " + o.Dev
}
