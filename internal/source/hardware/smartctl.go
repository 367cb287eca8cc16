package hardware

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// The exit status of smartctl is a sum of these bits, and of others about the health of the disk.
const (
	badArguments  = 1 // also set if smartctl does not know the type of the device
	notOpened     = 2 // the device could not be opened or identified
	commandFailed = 4
)

// exitAsleep is the exit status that smartctl is told to use for a disk in standby, with --nocheck=standby,3.
const exitAsleep = 3

// The messages of smartctl that say why it has read nothing.
var (
	deniedMessage = lazyregexp.New(`Permission denied|Operation not permitted`)
	// smartctl reports the mode SLEEP if the disk does not answer the request for its mode.
	noModeMessage      = lazyregexp.New(`is in SLEEP mode`)
	unsupportedMessage = lazyregexp.New(`(?i)please try adding|requires option|USB bridge|specify device type|unsupported`)
)

// A smartctlAnswer has the device list of a scan, and the exit status and messages that show whether smartctl could read a device.
type smartctlAnswer struct {
	Devices []scannedDevice
	Status  struct {
		Exit     int `json:"exit_status"`
		Messages []struct{ String string }
	} `json:"smartctl"`
}

// A scannedDevice is an entry in the output of smartctl --scan.
type scannedDevice struct{ Name, Type string }

// message returns the first message that matches, or "".
func (a smartctlAnswer) message(pattern *lazyregexp.Regexp) string {
	for _, m := range a.Status.Messages {
		if pattern.MatchString(m.String) {
			return m.String
		}
	}
	return ""
}

// noHealthError returns the reason for an answer without health data.
func (a smartctlAnswer) noHealthError() error {
	parts := []string{fmt.Sprintf("smartctl got no health data (exit status %d)", a.Status.Exit)}
	for _, m := range a.Status.Messages {
		parts = append(parts, m.String)
	}
	return errors.New(strings.Join(parts, ": "))
}

// errNotStarted is a fault of the node, and says nothing about the disk that smartctl should have read.
var errNotStarted = errors.New("smartctl does not start")

// exitNotLoaded is the exit status of the dynamic linker if it cannot load a library.
const exitNotLoaded = 127

// A probe is the result of asking one device with smartctl. If there is no Report, Model and Serial come from the kernel.
type probe struct {
	Disk
	kernelSerial   string
	usb            bool
	remote         bool  // the device is on a storage server
	err            error // why there is no health data
	blockNames     map[string]time.Duration
	harmlessErrors bool
	controller     string // the PCI address of the disk's controller
	partialUse     bool   // a directory could not be read, so Use can be wrong
	denied         string // the message of smartctl if the exporter may not open the device, otherwise ""
}

// probe runs smartctl for one device, and derives the state of the disk. all is the whole result of smartctl --scan.
func (r *DiskReader) probe(ctx context.Context, device scannedDevice, all []scannedDevice) probe {
	var p probe
	p.Device = strings.ReplaceAll(strings.TrimPrefix(device.Name, "/dev/"), "/", "_")
	p.Path = device.Name
	kind := device.Type
	switch {
	case strings.Contains(kind, ","): // a disk behind a RAID controller
		p.Device += "_" + strings.ReplaceAll(kind, ",", "_")
		p.Path += " -d " + kind
	case readText(r.root, "sys/block", p.Device, "device/vendor") == "ATA":
		kind = "sat" // name the type, because smartctl's own detection could wake the disk
	case kind == "scsi":
		kind = "auto" // let smartctl detect the type: the device can be behind a USB bridge, for example
	}

	bus := r.busOf(p.Device)
	p.usb = isUSB(bus)
	p.controller = r.controllerOf(p.Device)
	p.Model, p.kernelSerial = r.kernelIdentity(p.Device)
	p.Serial = p.kernelSerial

	answer, output, err := r.querySMART(ctx, p.Disk, kind, device.Name)
	exit := answer.Status.Exit
	switch {
	case err != nil:
		p.State = DiskUnreadable
	case exit == exitAsleep:
		p.State = DiskAsleep
	case exit&(badArguments|notOpened) == 0:
		p.setReport(output)
	case exit == badArguments || answer.message(unsupportedMessage) != "":
		p.State = DiskNoData
	default:
		p.State = DiskUnreadable
		p.denied = answer.message(deniedMessage)
	}

	if p.State != DiskOK {
		p.err = cmp.Or(err, answer.noHealthError())
	}

	// USB adapters reject the commands of smartctl with many different errors. If the kernel can still use the disk, it only lacks health
	// data.
	rejected := err == nil && p.State == DiskUnreadable && p.denied == ""
	if p.usb && rejected && readText(r.root, "sys/block", p.Device, "device/state") == "running" {
		p.State = DiskNoData
	}

	// A LUN counts as virtual even if it has health data, because many storage servers report a health status for their LUNs.
	hasNoHealthData := p.State == DiskNoData || p.State == DiskUnreadable
	p.remote = r.isRemote(p, bus)
	if p.remote {
		p.State = DiskVirtual
	} else if hasNoHealthData && r.isVirtual(p, bus, all) {
		p.State = DiskVirtual
	}
	return p
}

// busOf returns the path of a disk in /sys, which shows how it is connected.
func (r *DiskReader) busOf(device string) string {
	path, _ := filepath.EvalSymlinks(filepath.Join(r.root, "sys/block", device))
	return strings.TrimPrefix(path, filepath.Join(r.root, "sys"))
}

func isUSB(bus string) bool { return strings.Contains(bus, "/usb") }

// setReport takes the state and the names from the output of smartctl for a device that it could open.
func (p *probe) setReport(output []byte) {
	report, err := NewReport(output)
	identified := report.Text("model_name", "scsi_model_name", "scsi_product", "serial_number") != ""
	switch {
	case err == nil && report.hasHealth():
		p.State = DiskOK
	case err == nil && identified:
		p.State = DiskNoData
	default: // with --tolerance=verypermissive, smartctl also continues if the disk answers nothing
		p.State = DiskUnreadable
		return
	}
	p.Report = output
	p.Model = report.Model()
	p.Serial = report.Text("serial_number")
}

// querySMART runs smartctl for one disk, without waking a disk that is in standby. kind and name are the device type and the device file
// for smartctl.
func (r *DiskReader) querySMART(ctx context.Context, d Disk, kind, name string) (smartctlAnswer, []byte, error) {
	args := []string{"--info", "--health", "--attributes", "--tolerance=verypermissive", "--format=brief", "--log=error"}
	rotational := readText(r.root, "sys/block", d.Device, "queue/rotational")
	if rotational != "1" {
		args = append(args, "--log=devstat,7") // page 7 of the device statistics has the wear of an SSD
	}

	run := func(nocheck string) (smartctlAnswer, []byte, error) {
		return r.run(ctx, d.Path, slices.Concat(args, []string{"--nocheck=" + nocheck, "--device=" + kind, name})...)
	}
	if rotational == "0" {
		return run("never") // skip the standby check: an SSD has no motor to start, and some always report standby
	}

	answer, output, err := run(fmt.Sprintf("standby,%d", exitAsleep))
	if err != nil || answer.message(noModeMessage) == "" {
		return answer, output, err
	}

	// The disk has not answered the request for its power mode, so it may be broken instead of asleep. Ask again without the check.
	answer, output, err = run("never")
	if err == nil && answer.Status.Exit == exitAsleep {
		err = errors.New("the disk does not report its power mode")
	}
	return answer, output, err
}

// kernelIdentity returns the model and the serial number that the kernel has read when it found the disk.
func (r *DiskReader) kernelIdentity(device string) (model, serial string) {
	if strings.HasPrefix(device, "nvme") {
		dir := filepath.Join(r.root, "sys/class/nvme", device)
		return cmp.Or(readText(dir, "model"), "unknown"), readText(dir, "serial")
	}
	dir := filepath.Join(r.root, "sys/block", device)
	facts := r.udev(readText(dir, "dev"))
	return cmp.Or(readText(dir, "device/model"), "unknown"), cmp.Or(facts["ID_SCSI_SERIAL"], facts["ID_SERIAL_SHORT"])
}

var (
	remoteBus     = lazyregexp.New(`/(session\d+|rport-[^/]+)/`) // iSCSI and Fibre Channel
	scsiHost      = lazyregexp.New(`/host(\d+)/`)
	virtualVendor = lazyregexp.New(`^(QEMU|VMware|Msft)`)
)

// isRemote returns whether a device is on a storage server. bus is its path in /sys.
func (r *DiskReader) isRemote(p probe, bus string) bool {
	transport := readText(r.root, "sys/class/nvme", p.Device, "transport")
	isNVMeOverFabrics := transport != "" && transport != "pcie"
	return remoteBus.MatchString(bus) || isNVMeOverFabrics
}

// isVirtual is for a local device without health data. It reports whether the device is no physical disk, but the disk of a VM, an empty
// USB drive, or a RAID volume. bus is the device's path in /sys.
func (r *DiskReader) isVirtual(p probe, bus string, all []scannedDevice) bool {
	dir := filepath.Join(r.root, "sys/block", p.Device)
	if virtualVendor.MatchString(readText(dir, "device/vendor")) {
		return true
	}
	if p.usb && readText(dir, "size") == "0" {
		return true // a card reader, or the virtual drive of a BMC, without a medium
	}
	// A volume of a MegaRAID controller answers, but has no health data. That is no problem if smartctl can read the physical disks of the
	// controller instead. It lists those as /dev/bus/N, where N is the number of the SCSI host.
	host := scsiHost.FindStringSubmatch(bus)
	return host != nil && p.State == DiskNoData &&
		slices.ContainsFunc(all, func(d scannedDevice) bool { return d.Name == "/dev/bus/"+host[1] })
}

// run runs smartctl with args, and returns its parsed and its raw output. disk is the Path of the disk, or "" for a scan. While an
// earlier smartctl for the same disk hangs, run starts no new one and returns an error.
func (r *DiskReader) run(ctx context.Context, disk string, args ...string) (a smartctlAnswer, output []byte, err error) {
	flight := r.running[disk]
	if flight == nil {
		flight = source.NewFlight[[]byte](source.NewStats("smartctl "+disk, nil), 2*r.limit)
		r.running[disk] = flight
	}

	output, err = flight.Do(ctx, func() ([]byte, error) {
		limited, cancel := context.WithTimeout(context.Background(), r.limit)
		defer cancel()
		return r.execute(limited, args)
	})
	if err != nil {
		return a, nil, err
	}

	output = output[max(bytes.IndexByte(output, '{'), 0):] // before version 7.3, a line of text can precede the JSON
	err = json.Unmarshal(output, &a)
	return a, output, err
}

// execute returns the output of smartctl. An exit status other than 0 is no error here: the caller reads it from the JSON.
func (r *DiskReader) execute(ctx context.Context, args []string) ([]byte, error) {
	out, err := exec.CommandContext(ctx, r.smartctl, append([]string{"--json=c"}, args...)...).Output()
	exit, started := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return out, nil
	case !started, exit.ExitCode() == exitNotLoaded && len(out) == 0:
		return nil, fmt.Errorf("%w: %w", errNotStarted, err)
	case exit.Exited():
		return out, nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("smartctl did not end within %s: %w", r.limit, ctx.Err())
	}
	return nil, fmt.Errorf("smartctl: %w", err)
}
