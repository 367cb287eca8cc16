package hardware

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// maxSleepingAge is the time for which the last report of a sleeping disk is shown.
const maxSleepingAge = 24 * time.Hour

// An inventory has the disks that the node has had. A disk stays in it until it is replaced, or until the user removes its file.
type inventory struct {
	dir     string // "" if it is only in memory
	loaded  bool
	entries []*entry
}

// An entry is a disk in the inventory. The exported fields are in its file.
type entry struct {
	Model        string    `json:"model"`
	Serial       string    `json:"serial"`
	KernelSerial string    `json:"kernel_serial"` // behind an adapter, it can differ from Serial
	Device       string    `json:"device"`
	Path         string    `json:"path"`
	Use          string    `json:"use"`
	Identified   bool      `json:"identified"` // Model and Serial are from the disk itself
	HadHealth    bool      `json:"had_health"`
	Permanent    bool      `json:"permanent"`      // it is reported if it is missing
	Added        time.Time `json:"added,omitzero"` // zero once it has replaced another disk
	// WorkedWith is Added of the newest disk beside which this one has answered without a report, for example asleep.
	WorkedWith time.Time `json:"worked_with,omitzero"`

	readAt     time.Time // the modification time of the file
	state      DiskState
	report     []byte
	denied     bool
	usb        bool
	controller string
	file       savedFile
}

// update notes the result of a reading, and returns all disks. An error is about the files: the disks are valid.
func (inv *inventory) update(probes []probe, now time.Time) ([]Disk, error) {
	loadErr := inv.load()
	for _, e := range inv.entries {
		e.state = DiskMissing
		e.denied = false
		e.dropFutureTimes(now)
	}

	// Disks that have given their serial number come first. The others can then be only those that are left.
	slices.SortStableFunc(probes, func(a, b probe) int { return cmp.Compare(a.certainty(), b.certainty()) })
	for _, p := range probes {
		e := inv.find(p)
		if e == nil {
			e = &entry{Model: p.Model, Serial: p.Serial, Added: now}
			inv.entries = append(inv.entries, e)
		} else if e.state != DiskMissing {
			continue // a second path to the disk, for example through a RAID controller
		}
		e.update(p, now)
	}
	inv.noteSignsOfLife()

	var disks []Disk
	var kept, forgotten []*entry
	for _, e := range inv.entries {
		if e.state == DiskMissing && inv.isGoneOnPurpose(e, probes) {
			forgotten = append(forgotten, e)
			continue
		}
		kept = append(kept, e)
		if !e.denied || !e.readAt.IsZero() { // a disk that leaves the list ends its alerts
			disks = append(disks, e.disk())
		}
	}
	inv.entries = kept
	return disks, errors.Join(loadErr, inv.save(forgotten))
}

// dropFutureTimes corrects the times of a clock that was ahead. Until then, the disk would count as the replacement of each other one
// that fails, and could not be replaced itself.
func (e *entry) dropFutureTimes(now time.Time) {
	isAhead := func(at time.Time) bool { return at.Round(0).Sub(now) > time.Minute }
	if isAhead(e.Added) {
		e.Added = time.Time{}
		e.WorkedWith = now // an older disk has not replaced it
	}
	if isAhead(e.WorkedWith) {
		e.WorkedWith = now
	}
	if isAhead(e.readAt) {
		e.readAt = now
	}
}

// noteSignsOfLife sets WorkedWith. A disk can sleep for months, and a disk that was added meanwhile has not replaced it.
func (inv *inventory) noteSignsOfLife() {
	for _, e := range inv.entries {
		if e.state != DiskAsleep && e.state != DiskNoData {
			continue
		}
		for _, other := range inv.entries {
			if other.Added.After(e.WorkedWith) {
				e.WorkedWith = other.Added
			}
		}
	}
}

// certainty orders probes by how well they identify their disk, the best first.
func (p probe) certainty() int {
	switch {
	case p.State == DiskOK:
		return 0
	case p.Report != nil:
		return 1
	case p.kernelSerial != "":
		return 2
	}
	return 3
}

// find returns the entry of the disk that was probed, or nil. Names such as sda count only if there is no serial number, because they
// can change at each boot.
func (inv *inventory) find(p probe) *entry {
	identified := p.Report != nil && p.Serial != ""
	for _, e := range inv.entries {
		if identified && e.Serial == p.Serial && e.Model == p.Model {
			return e
		}
	}

	var byPath *entry
	for _, e := range inv.entries {
		switch {
		case identified && e.Identified: // another disk
		case p.kernelSerial != "" && e.KernelSerial != "":
			// Cheap USB adapters all have the same serial number. So a USB disk does not match an entry that another probe has taken.
			isTakenByOtherUSBDisk := p.usb && e.state != DiskMissing
			if p.kernelSerial == e.KernelSerial && !isTakenByOtherUSBDisk {
				return e
			}
		case e.state == DiskMissing && e.Path == p.Path:
			if byPath == nil || e.readAt.After(byPath.readAt) {
				byPath = e
			}
		}
	}
	return byPath
}

// update notes a probe of the disk.
func (e *entry) update(p probe, now time.Time) {
	e.Device = p.Device
	e.Path = p.Path
	e.KernelSerial = cmp.Or(p.kernelSerial, e.KernelSerial)

	e.denied = p.denied != ""
	e.usb = p.usb
	e.controller = p.controller
	e.state = e.stateAfter(p)

	// Keep the old use if the new one can be incomplete. The volumes of a dead disk can disappear before the disk does.
	isUseReliable := e.state != DiskUnreadable && !p.partialUse
	if isUseReliable || e.Use == "" {
		e.Use = p.Use
	}

	switch {
	case p.Report != nil && e.state != DiskUnreadable:
		if p.Serial != "" || !e.Identified {
			e.Model = p.Model
			e.Serial = p.Serial
		}
		e.Identified = e.Serial != ""
		e.HadHealth = e.state == DiskOK
		e.report = p.Report
		e.readAt = now
	case e.state != DiskAsleep || now.Sub(e.readAt) > maxSleepingAge:
		e.report = nil
	}

	e.Permanent = e.shouldBePermanent()
}

// stateAfter returns the state of the disk after a probe. It can differ from the state in the probe, which ignores the disk's history.
func (e *entry) stateAfter(p probe) DiskState {
	isUnusedUSB := p.usb && p.Use == "" && !p.partialUse
	hasNoHealthData := p.State == DiskNoData || p.State == DiskVirtual
	switch {
	case isUnusedUSB && p.State == DiskVirtual && !e.Permanent:
		return DiskVirtual // the disk was ejected, or taken out of its dock
	case e.HadHealth && hasNoHealthData:
		return DiskUnreadable // a disk that has lost its health data is failing
	case isUnusedUSB && p.State == DiskNoData:
		return DiskVirtual // a USB stick, for example
	}
	return p.State
}

// shouldBePermanent reports whether the disk must be reported if it disappears. That is so for a disk in use, and for a physical disk
// that is not on USB. Unused USB disks, such as those for backups, come and go in normal operation, and so do LUNs.
func (e *entry) shouldBePermanent() bool {
	if e.state == DiskVirtual {
		return false
	}
	isBroken := e.state == DiskUnreadable && !e.denied
	isSleepingDisk := e.state == DiskAsleep && e.KernelSerial != ""
	isPhysical := e.HadHealth || isBroken || isSleepingDisk
	isBuiltIn := isPhysical && !e.usb
	return e.Use != "" || isBuiltIn
}

// isGoneOnPurpose returns whether a missing disk is to be forgotten.
func (inv *inventory) isGoneOnPurpose(e *entry, probes []probe) bool {
	if !e.Permanent || inv.fileWasRemoved(e) {
		return true
	}
	if e.Serial == "" && slices.ContainsFunc(probes, func(p probe) bool { return p.Path == e.Path && p.Report != nil }) {
		return true // it was known only by its path
	}

	// A disk that came after the last sign of life of this one, and does the same work, has replaced it.
	for _, other := range inv.entries {
		isEqualWithoutHealth := other.state == DiskNoData && !e.HadHealth // the missing disk had no health data either
		works := other.state == DiskOK || isEqualWithoutHealth
		isNew := other.Added.After(e.readAt) && other.Added.After(e.Added) && other.Added.After(e.WorkedWith)
		isInSamePlace := other.Path == e.Path && !other.usb // a USB disk gets the first free name, so its path proves nothing
		hasUseOrSamePlace := e.Use != "" || isInSamePlace
		if works && isNew && other.Use == e.Use && hasUseOrSamePlace {
			other.Added = time.Time{}
			return true
		}
	}
	return false
}

func (e *entry) disk() Disk {
	d := Disk{Device: e.Device, Path: e.Path, Use: e.Use, Model: e.Model, Serial: e.Serial, State: e.state, ReadAt: e.readAt}
	if e.denied {
		d.State = DiskDenied
		return d
	}
	d.Asleep = e.state == DiskAsleep
	if e.state != DiskMissing {
		d.Report = e.report
	}
	return d
}
