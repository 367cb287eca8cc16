package hardware

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/wait"
)

const (
	// diskInterval is the time between two readings of all disks.
	diskInterval = 5 * time.Minute
	// changeCheckInterval is the time between two checks whether a disk or an OSD has appeared or disappeared. Such a change starts a
	// reading at once, so that a dead disk is known before the alert about its OSD fires.
	changeCheckInterval = 15 * time.Second
	// smartctlTimeout is the time after which smartctl is killed. A disk with bad sectors can need 10 s. The kill has no effect while the
	// kernel waits for the disk, so a smartctl that still runs after twice this time counts as hung.
	smartctlTimeout = 30 * time.Second
	// maxReadingAge is the age at which the last reading of all disks is no longer shown. It allows for a slow reading in which 30 disks
	// hang, and each delays it by a minute.
	maxReadingAge = 40 * time.Minute
)

// A DiskState says whether there is health data for a disk, or why there is none.
type DiskState string

// The states of a disk.
const (
	DiskOK         DiskState = "ok"         // the disk has answered with health data, good or bad
	DiskAsleep     DiskState = "asleep"     // the disk is in standby, and was not woken
	DiskNoData     DiskState = "no_data"    // the disk has never had health data, for example because of its controller
	DiskVirtual    DiskState = "virtual"    // needs no health data: a LUN, a USB stick, or a RAID volume whose disks are read
	DiskUnreadable DiskState = "unreadable" // the kernel lists the disk, but it does not answer, or has lost its health data
	DiskMissing    DiskState = "missing"    // the kernel no longer lists the disk
	DiskDenied     DiskState = "denied"     // the disk has answered before, but the exporter may no longer open it
	DiskUnknown    DiskState = "unknown"    // the disk was there before, and the last reading has failed as a whole
)

// IsLost reports whether the disk is gone or does not answer.
func (s DiskState) IsLost() bool { return s == DiskMissing || s == DiskUnreadable }

// IsUnknown reports whether the exporter could not ask the disk.
func (s DiskState) IsUnknown() bool { return s == DiskUnknown || s == DiskDenied }

// A Disk is a disk with the last output of smartctl. A missing disk keeps the Device and Path that it had when it was last seen.
type Disk struct {
	Node   string // name of this node
	Device string // the value of the label "device", as in smartctl_exporter: sda, nvme0, bus_0_megaraid_1
	Path   string // the arguments that select the disk in smartctl: /dev/sda, /dev/bus/0 -d megaraid,1
	Use    string // what the disk is used for: osd.4, ZFS pool rpool, …
	Model  string
	Serial string
	State  DiskState
	ReadAt time.Time // when smartctl last returned a report; zero if it never did
	Asleep bool      // the disk is in standby, and Report is from before that
	Report []byte    // the JSON output of smartctl; nil if there is no current report

	// IOErrors counts the failed reads and writes in the kernel's log. It is 0 again after a week without one.
	IOErrors      int
	IOErrorsKnown bool
}

// withoutReading returns what is known about disks while they cannot be read. A disk that was lost stays lost.
func withoutReading(disks []Disk) (all []Disk) {
	for _, d := range disks {
		if !d.State.IsLost() {
			d.State = DiskUnknown
		}
		d.Asleep = false
		d.Report = nil
		all = append(all, d)
	}
	return all
}

// A DiskReader reads all disks regularly.
type DiskReader struct {
	smartctl  string
	node      string
	root      string        // the root of the file system: "/", except in tests
	limit     time.Duration // the time limit of one run of smartctl
	now       func() time.Time
	stats     *source.Stats
	running   map[string]*source.Flight[[]byte] // one Flight for each disk, by its Path; the key "" is for smartctl --scan
	inventory inventory
	logged    func() KernelErrors
	log       *slog.Logger
	reasons   map[string]*source.ChangeLog // logs why a disk is unreadable, by its Path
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
		logged: func() KernelErrors { return KernelErrors{} },
		log:    slog.New(slog.DiscardHandler), reasons: map[string]*source.ChangeLog{},
	}
	r.last.Store(&result{at: r.now()})
	return r
}

// RememberIn makes the DiskReader keep a file for each disk in dir, so that it also finds disks that are missing after a reboot. Call it
// before Run.
func (r *DiskReader) RememberIn(dir string) { r.inventory.dir = dir }

// CountErrorsFrom makes the DiskReader count the kernel's I/O errors for each disk. Call it before Run.
func (r *DiskReader) CountErrorsFrom(logged func() KernelErrors) { r.logged = logged }

// LogTo makes the DiskReader log why a disk is unreadable. Call it before Run.
func (r *DiskReader) LogTo(log *slog.Logger) { r.log = log }

// Status returns the state of the last reading.
func (r *DiskReader) Status() source.Status { return r.stats.Status() }

// Disks returns the disks of the last reading. If it also returns an error, the list can be incomplete.
func (r *DiskReader) Disks(context.Context) ([]Disk, error) {
	last := r.last.Load()
	disks, err := slices.Clone(last.disks), last.err
	if age := r.now().Sub(last.at); age > maxReadingAge {
		disks = withoutReading(disks)
		err = fmt.Errorf("read the disks: no reading has ended for %s (look for I/O errors with dmesg)", age.Round(time.Minute))
	}

	isLogRead := r.logged().Current
	for i, d := range disks {
		// The kernel has no device for a disk behind a RAID controller, and so logs no errors for it.
		isCounted := isLogRead && !d.State.IsUnknown() && !strings.Contains(d.Path, " -d ")
		disks[i].IOErrorsKnown = isCounted || d.IOErrors > 0
	}
	return disks, err
}

// Run reads the disks until ctx ends.
func (r *DiskReader) Run(ctx context.Context) {
	for ctx.Err() == nil {
		before := r.watchedNames()
		disks, err := r.read(ctx)
		r.stats.Record(err)
		r.last.Store(&result{disks: disks, err: err, at: r.now()})

		// Wait for the next regular reading, but stop waiting after a change.
		for range diskInterval / changeCheckInterval {
			if wait.Sleep(ctx, changeCheckInterval) != nil || !slices.Equal(before, r.watchedNames()) {
				break
			}
		}
	}
}

// watchedNames returns the names of the kernel's disks and arrays, of the running OSDs, and of the disks that are mounted or have had I/O
// errors, so that Run can notice a change. It ignores errors, because a missed change only delays the next reading.
func (r *DiskReader) watchedNames() []string {
	namespaces, _ := namesIn(filepath.Join(r.root, "sys/block"), "nvme")
	osds, _ := namesIn(filepath.Join(r.root, `sys/fs/cgroup/system.slice/system-ceph\x2dosd.slice`), "ceph-osd@")
	arrays, _ := namesIn(filepath.Join(r.root, "sys/block"), "md")
	names := slices.Concat(r.kernelDisks(), namespaces, osds, arrays, slices.Sorted(maps.Keys(r.logged().Uptimes)))

	mounts, _ := r.deviceMounts()
	for _, m := range mounts {
		if strings.HasPrefix(m.source, "/dev/sd") || strings.HasPrefix(m.source, "/dev/nvme") { // not the volumes of guests
			names = append(names, m.source)
		}
	}
	return names
}

// kernelDisks returns the SCSI and SATA disks and the NVMe controllers that the kernel lists now. It ignores errors.
func (r *DiskReader) kernelDisks() []string {
	scsi, _ := namesIn(filepath.Join(r.root, "sys/block"), "sd")
	nvme, _ := namesIn(filepath.Join(r.root, "sys/class/nvme"), "nvme")
	return append(scsi, nvme...)
}

// read returns all disks that the node has or had.
func (r *DiskReader) read(ctx context.Context) ([]Disk, error) {
	disks, err := r.readAll(ctx)
	if disks == nil && err != nil {
		err = errors.Join(err, r.inventory.load())
		disks = withoutReading(r.inventory.disks())
	}

	for i := range disks {
		disks[i].Node = r.node
	}
	return disks, err
}

// scan returns the devices that smartctl finds, and the USB disks. smartctl leaves out those whose adapter it does not know.
func (r *DiskReader) scan(ctx context.Context) ([]scannedDevice, error) {
	list, _, err := r.run(ctx, "", "--scan")
	if err != nil {
		return nil, fmt.Errorf("list the disks: %w", err)
	}

	for _, disk := range r.kernelDisks() {
		name := "/dev/" + disk
		isListed := slices.ContainsFunc(list.Devices, func(d scannedDevice) bool { return d.Name == name })
		if _, err := os.Stat(filepath.Join(r.root, name)); err == nil && !isListed && isUSB(r.busOf(disk)) {
			list.Devices = append(list.Devices, scannedDevice{Name: name, Type: "scsi"})
		}
	}
	if len(list.Devices) == 0 {
		return nil, r.checkNoDisks()
	}
	return list.Devices, nil
}

// readAll reads one disk after the other, and compares them with the inventory. If smartctl does not work, it returns no disks.
func (r *DiskReader) readAll(ctx context.Context) ([]Disk, error) {
	before := r.kernelDisks()
	devices, err := r.scan(ctx)
	if err != nil {
		return nil, err
	}

	osds, osdErr := r.findOSDs()
	mountPoints, mountErr := r.findMountPoints()
	var probes []probe
	var denied, useErr error
	for _, device := range devices {
		p := r.probe(ctx, device, devices)
		if errors.Is(p.err, errNotStarted) {
			return nil, fmt.Errorf("read the disks: %w", p.err)
		}
		p.blockNames = r.blockNames(p.Device)
		p.Use, err = r.findUse(p.Device, osds, mountPoints)
		if slices.Contains(before, p.Device) && !slices.Contains(r.kernelDisks(), p.Device) {
			continue // the disk has disappeared during this reading, so its bus and its use could not be read
		}

		// A USB disk counts as used only while something on it is active. An installer stick has a boot loader, and a backup disk can
		// have an exported ZFS pool, but the node does not depend on either.
		if p.usb && !r.isInUse(p.Use) {
			p.Use = ""
		}
		if err := cmp.Or(osdErr, mountErr, err); err != nil {
			p.partialUse = true
			useErr = fmt.Errorf("find what the disks are used for (install the unit quorate.service of this version): %w", err)
		}
		p.harmlessErrors = r.hasHarmlessErrors(p)
		probes = append(probes, p)
		if p.denied != "" {
			denied = fmt.Errorf("read the disks: %s (run the exporter as root, with the unit quorate.service of this version)", p.denied)
		}
	}

	if err := ctx.Err(); err != nil {
		return nil, err // the remaining probes were cancelled, and would wrongly mark their disks as unreadable
	}
	r.allowRemovals()
	r.markLeftMounts()
	disks, err := r.inventory.update(probes, r.logged(), r.now())
	r.logReasons()
	return disks, errors.Join(denied, useErr, err)
}

// logReasons logs each disk that has become unreadable, or answers again.
func (r *DiskReader) logReasons() {
	for _, e := range r.inventory.entries {
		if r.reasons[e.Path] == nil {
			r.reasons[e.Path] = source.NewChangeLog(r.log.With("disk", e.Path), "disk is unreadable", "disk answers again")
		}

		if e.state == DiskUnreadable {
			r.reasons[e.Path].Report(e.probeErr)
		} else if e.state != DiskMissing {
			r.reasons[e.Path].Report(nil)
		}
	}
}

// checkNoDisks is called when smartctl has found no disks. If the kernel does list disks, the exporter lacks access to them, and
// checkNoDisks returns an error.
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
