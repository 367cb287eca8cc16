package hardware

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	diskInterval = 5 * time.Minute
	// changeCheckInterval is the time between two checks for a reason to read early. A dead disk must be known before the alert about its OSD.
	changeCheckInterval = 15 * time.Second
	// smartctlTimeout is the time limit of smartctl. A disk with bad sectors can need 10 s. If the kernel waits for the disk, it
	// cannot end the process. After twice this time, smartctl counts as hung.
	smartctlTimeout = 30 * time.Second
	// maxReadingAge is the age at which a reading of all disks is no longer shown. It allows for 30 disks that begin to hang at once.
	maxReadingAge = 40 * time.Minute
)

// A DiskState says whether there is health data for a disk, or why there is none.
type DiskState string

// The states of a disk.
const (
	DiskOK         DiskState = "ok"         // it has answered with health data, which can be bad
	DiskAsleep     DiskState = "asleep"     // it is in standby, and was not woken
	DiskNoData     DiskState = "no_data"    // it has never had health data, for example because of its controller
	DiskVirtual    DiskState = "virtual"    // it needs none: a LUN, a USB stick, or a RAID volume whose disks are read
	DiskUnreadable DiskState = "unreadable" // the kernel lists it, but it does not answer, or no longer has health data
	DiskMissing    DiskState = "missing"    // the kernel no longer lists it
	DiskDenied     DiskState = "denied"     // it has answered before, but the exporter may no longer open it
)

// A Disk is a disk with the last output of smartctl. A missing disk has the names that it had last.
type Disk struct {
	Node   string // name of this node
	Device string // the label device of smartctl_exporter: sda, nvme0, bus_0_megaraid_1
	Path   string // the arguments that select it in smartctl: /dev/sda, /dev/bus/0 -d megaraid,1
	Use    string // osd.4, ZFS pool rpool, …
	Model  string
	Serial string
	State  DiskState
	ReadAt time.Time // of the last report; zero if there never was one
	Asleep bool      // Report is from before it fell asleep
	Report []byte    // JSON; nil if there is no current one
}

// A DiskReader reads all disks regularly.
type DiskReader struct {
	smartctl  string
	node      string
	root      string // "/"
	limit     time.Duration
	now       func() time.Time
	stats     *source.Stats
	running   map[string]*source.Flight[[]byte] // by Path of the disk, "" for the list
	inventory inventory
	last      atomic.Pointer[result]
}

// A result is the outcome of reading all disks.
type result struct {
	disks []Disk
	err   error
	at    time.Time
}

// NewDiskReader returns a DiskReader that uses this smartctl on this node.
func NewDiskReader(smartctl, node string) *DiskReader {
	r := &DiskReader{
		smartctl: smartctl, node: node, root: "/", limit: smartctlTimeout, now: time.Now,
		stats: source.NewStats("smartctl", nil), running: map[string]*source.Flight[[]byte]{},
	}
	r.last.Store(&result{at: r.now()})
	return r
}

// RememberIn makes the reader keep a file for each disk in dir, so that it also finds disks that are missing after a reboot.
// Call it before Run.
func (r *DiskReader) RememberIn(dir string) { r.inventory.dir = dir }

// Status returns the state of the last reading.
func (r *DiskReader) Status() source.Status { return r.stats.Status() }

// Disks returns the disks as they were read last. Beside an error, some can be left out.
func (r *DiskReader) Disks(context.Context) ([]Disk, error) {
	last := r.last.Load()
	if age := r.now().Sub(last.at); age > maxReadingAge {
		return nil, fmt.Errorf("read the disks: no reading has ended for %s (look for I/O errors with dmesg)", age.Round(time.Minute))
	}
	return last.disks, last.err
}

// Run reads the disks until ctx ends.
func (r *DiskReader) Run(ctx context.Context) {
	for ctx.Err() == nil {
		before := r.disksAndOSDs()
		disks, err := r.read(ctx)
		r.stats.Record(err)
		r.last.Store(&result{disks: disks, err: err, at: r.now()})

		for range diskInterval / changeCheckInterval {
			if wait.Sleep(ctx, changeCheckInterval) != nil || !slices.Equal(before, r.disksAndOSDs()) {
				break
			}
		}
	}
}

// disksAndOSDs returns the disks of the kernel and the units of the OSDs that run. An error only delays the next reading.
func (r *DiskReader) disksAndOSDs() []string {
	namespaces, _ := namesIn(filepath.Join(r.root, "sys/block"), "nvme")
	osds, _ := namesIn(filepath.Join(r.root, `sys/fs/cgroup/system.slice/system-ceph\x2dosd.slice`), "ceph-osd@")
	return slices.Concat(r.kernelDisks(), namespaces, osds)
}

// kernelDisks returns the devices that the kernel has now, as far as they can be read.
func (r *DiskReader) kernelDisks() []string {
	scsi, _ := namesIn(filepath.Join(r.root, "sys/block"), "sd")
	nvme, _ := namesIn(filepath.Join(r.root, "sys/class/nvme"), "nvme")
	return append(scsi, nvme...)
}

// read reads one disk after the other, and compares them with the inventory.
func (r *DiskReader) read(ctx context.Context) ([]Disk, error) {
	before := r.kernelDisks()
	list, _, err := r.run(ctx, "", "--scan")
	if err != nil {
		return nil, fmt.Errorf("list the disks: %w", err)
	}
	if len(list.Devices) == 0 {
		if err := r.checkNoDisks(); err != nil {
			return nil, err
		}
	}

	osds, osdErr := r.findOSDs()
	var probes []probe
	var denied, useErr error
	for _, device := range list.Devices {
		p := r.probe(ctx, device, list.Devices)
		p.Use, err = r.findUse(p.Device, osds)
		if slices.Contains(before, p.Device) && !slices.Contains(r.kernelDisks(), p.Device) {
			continue // it has gone during this reading, so its bus and its use are not known
		}

		if p.usb && !r.isInUse(p.Use) { // an installer has a boot loader, and a disk for backups can have an exported pool
			p.Use = ""
		}
		if err := cmp.Or(osdErr, err); err != nil {
			p.partialUse = true
			useErr = fmt.Errorf("find what the disks are used for (install the unit quorate.service of this version): %w", err)
		}
		probes = append(probes, p)
		if p.denied != "" {
			denied = fmt.Errorf("read the disks: %s (run the exporter as root, with the unit quorate.service of this version)", p.denied)
		}
	}

	if err := ctx.Err(); err != nil {
		return nil, err // the disks that were not asked are not unreadable
	}
	r.allowRemovals()
	disks, err := r.inventory.update(probes, r.now())
	for i := range disks {
		disks[i].Node = r.node
	}
	return disks, errors.Join(denied, useErr, err)
}

// checkNoDisks returns an error unless the kernel has no disks that smartctl supports.
func (r *DiskReader) checkNoDisks() error {
	scsi, scsiErr := namesIn(filepath.Join(r.root, "sys/block"), "sd")
	nvme, nvmeErr := namesIn(filepath.Join(r.root, "sys/class/nvme"), "nvme")
	if err := cmp.Or(scsiErr, nvmeErr); err != nil {
		return fmt.Errorf("list the disks of the kernel: %w", err)
	}
	if len(scsi)+len(nvme) > 0 {
		return errors.New("smartctl finds no disks in /dev: the service needs access to them (install the unit quorate.service of this version)")
	}
	return nil
}
