package hardware

import (
	"cmp"
	"errors"
	"slices"
	"time"
)

// maxSleepingAge is the time for which the last report of a sleeping disk is shown.
const maxSleepingAge = 24 * time.Hour

// An inventory remembers the disks that the node has had, so that a missing disk can be reported. A disk that is marked as permanent stays
// in it until another disk replaces it, or until the user removes its file.
type inventory struct {
	dir     string // the directory with a file for each permanent disk; "" if the inventory is only in memory
	loaded  bool
	entries []*entry
	owners  map[string][]nameOwner // by the name of a block device
}

// An entry is a disk in the inventory. The exported fields are stored in the disk's file.
type entry struct {
	Model        string    `json:"model"`
	Serial       string    `json:"serial"`
	KernelSerial string    `json:"kernel_serial"` // as the kernel reports it; behind an adapter, it can differ from Serial
	Device       string    `json:"device"`
	Path         string    `json:"path"`
	Use          string    `json:"use"`
	Identified   bool      `json:"identified"`     // Model and Serial were read from the disk by smartctl
	HadHealth    bool      `json:"had_health"`     // the last report had health data
	Permanent    bool      `json:"permanent"`      // the disk is reported if it is missing, and not forgotten
	Added        time.Time `json:"added,omitzero"` // when the disk was first seen; zero once it has replaced another disk
	// WorkedWith keeps a disk that has run beside this one from counting as its replacement. It is the Added time of the newest disk that
	// was present while this disk was asleep or had no health data. A disk that gives reports does not need it, because a replacement must
	// also be newer than readAt.
	WorkedWith time.Time    `json:"worked_with,omitzero"`
	IOErrors   ioErrorCount `json:"io_errors,omitzero"`

	readAt         time.Time // the time of the last report; stored as the modification time of the file
	state          DiskState
	report         []byte
	denied         bool
	usb            bool
	harmlessErrors bool
	probeErr       error
	leftMount      bool // the disk is gone, and its file system is still mounted
	controller     string
	file           savedFile
}

// update takes the probes of a reading, and returns all disks, including the missing ones. An error is only about the files of the
// inventory: the returned disks are valid anyway.
func (inv *inventory) update(probes []probe, logged KernelErrors, now time.Time) ([]Disk, error) {
	loadErr := inv.load()
	for _, e := range inv.entries {
		e.state = DiskMissing
		e.denied = false
		e.dropFutureTimes(now)
		if inv.fileWasRemoved(e) {
			e.IOErrors.Count = 0 // the user has repaired their cause
		}
	}

	// Match the best identified probes first. A probe without a serial number can then match only an entry that is still left.
	slices.SortStableFunc(probes, func(a, b probe) int { return cmp.Compare(a.certainty(), b.certainty()) })
	for _, p := range probes {
		e := inv.find(p)
		if e == nil {
			e = &entry{Model: p.Model, Serial: p.Serial, Added: now}
			inv.entries = append(inv.entries, e)
		} else if e.state != DiskMissing {
			inv.noteNames(e, p.blockNames)
			continue // a second path to the disk, for example through a RAID controller
		}
		e.update(p, now)
		inv.noteNames(e, p.blockNames)
	}
	inv.countIOErrors(logged, now)
	inv.noteSignsOfLife()

	var kept, forgotten []*entry
	for _, e := range inv.entries {
		if e.state == DiskMissing && inv.isGoneOnPurpose(e, probes) {
			forgotten = append(forgotten, e)
			continue
		}
		kept = append(kept, e)
	}
	inv.entries = kept
	return inv.disks(), errors.Join(loadErr, inv.save(forgotten))
}

// disks returns the disks as of the last update.
func (inv *inventory) disks() (disks []Disk) {
	for _, e := range inv.entries {
		// If the exporter may not open a disk and has never read it, leave it out. If the disk was read before, keep it in the list,
		// because its alerts would otherwise end.
		if !e.denied || !e.readAt.IsZero() {
			disks = append(disks, e.disk())
		}
	}
	return disks
}

// dropFutureTimes corrects times that lie in the future, because they were stored while the clock was ahead. With such times, the disk
// would count as the replacement of any other disk that fails. And if it failed itself, no new disk would count as its replacement.
func (e *entry) dropFutureTimes(now time.Time) {
	isAhead := func(at time.Time) bool { return at.Round(0).Sub(now) > time.Minute }
	if isAhead(e.Added) {
		e.Added = time.Time{}
		e.WorkedWith = now // so that no disk which is already present counts as the replacement of this one
	}
	if isAhead(e.WorkedWith) {
		e.WorkedWith = now
	}
	if isAhead(e.IOErrors.Last) {
		e.IOErrors.Last = now
	}
	if isAhead(e.readAt) {
		e.readAt = now
	}
}

// noteSignsOfLife updates WorkedWith of the disks that are asleep or have no health data. A disk can sleep for months without a new
// report. Without WorkedWith, a disk that was added in those months would later count as its replacement.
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

// certainty ranks a probe by how well it identifies its disk. A lower number is better.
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

// find returns the entry of the probed disk, or nil for a new disk. It matches by the serial number from smartctl, then by that from the
// kernel, and last by the path. The path is the last resort, because names such as sda can change at each boot.
//
// During inventory.update, the state DiskMissing means that no probe has matched the entry yet.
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
		case identified && e.Identified: // both have a serial number from smartctl, and the first loop found no match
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

// update stores the result of a probe in the entry of its disk.
func (e *entry) update(p probe, now time.Time) {
	e.Device = p.Device
	e.Path = p.Path
	e.KernelSerial = cmp.Or(p.kernelSerial, e.KernelSerial)

	e.denied = p.denied != ""
	e.usb = p.usb
	e.controller = p.controller
	e.state = e.stateAfter(p)
	e.probeErr = p.err
	e.harmlessErrors = p.harmlessErrors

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
	isPortable := p.usb && hasOnlyMounts(p.Use) && !p.partialUse
	hasNoHealthData := p.State == DiskNoData || p.State == DiskVirtual
	switch {
	case isPortable && p.State == DiskVirtual && !e.Permanent:
		return DiskVirtual // the disk was ejected, or taken out of its dock
	case e.HadHealth && hasNoHealthData:
		return DiskUnreadable // a disk that has lost its health data is failing
	case isPortable && p.State == DiskNoData:
		return DiskVirtual // a USB stick, for example
	}
	return p.State
}

// shouldBePermanent reports whether the disk must be reported if it disappears. That is so for a disk in use, and for a physical disk
// that is not on USB. USB disks that are unused or only mounted, as for backups, come and go in normal operation, and so do LUNs.
func (e *entry) shouldBePermanent() bool {
	isPortable := e.usb && hasOnlyMounts(e.Use)
	if e.state == DiskVirtual || isPortable {
		return false
	}
	isBroken := e.state == DiskUnreadable && !e.denied
	isSleepingDisk := e.state == DiskAsleep && e.KernelSerial != ""
	isPhysical := e.HadHealth || isBroken || isSleepingDisk
	isBuiltIn := isPhysical && !e.usb
	return e.Use != "" || isBuiltIn
}

// isGoneOnPurpose reports whether a missing disk can be forgotten: it is neither permanent nor still mounted, the user has removed its
// file, or another disk has replaced it.
//
// If it finds a replacement, it also clears the field Added of that new disk, so that the new disk cannot replace a second missing one.
func (inv *inventory) isGoneOnPurpose(e *entry, probes []probe) bool {
	if !e.Permanent {
		return !e.leftMount
	}
	if inv.fileWasRemoved(e) {
		return true
	}
	if e.Serial == "" && slices.ContainsFunc(probes, func(p probe) bool { return p.Path == e.Path && p.Report != nil }) {
		return true // the disk was known only by its path, and a disk at that path now gives a report
	}

	// A replacement is a working disk that was added after the last sign of life of the missing one, and has the same use. A disk without
	// a use must be replaced at the same path.
	for _, other := range inv.entries {
		isEqualWithoutHealth := other.state == DiskNoData && !e.HadHealth // the missing disk had no health data either
		works := other.state == DiskOK || isEqualWithoutHealth
		isNew := other.Added.After(e.readAt) && other.Added.After(e.Added) && other.Added.After(e.WorkedWith)
		isInSamePlace := other.Path == e.Path && !other.usb // a USB disk gets the first free name, so its path proves nothing
		hasUseOrSamePlace := e.Use != "" || isInSamePlace
		if works && isNew && isSameUse(e.Use, other.Use) && hasUseOrSamePlace {
			other.Added = time.Time{}
			return true
		}
	}
	return false
}

func (e *entry) disk() Disk {
	d := Disk{Device: e.Device, Path: e.Path, Use: e.Use, Model: e.Model, Serial: e.Serial, State: e.state, ReadAt: e.readAt}
	d.IOErrors = e.IOErrors.Count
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
