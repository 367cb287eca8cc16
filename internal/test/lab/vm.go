package lab

import (
	"cmp"
	"context"
	_ "embed" // the boot sector of the guest
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

const (
	qemuProgram = "qemu-system-x86_64"
	vmRunDir    = "/var/run/qemu-server" // as in Proxmox VE; private in each node
)

// VMOptions describe a virtual machine. Its guest is a small program that sends a byte on the serial line every 5 ms (a
// beat) and writes to memory at a given rate.
type VMOptions struct {
	ID              int    // 100 or higher, as in Proxmox VE
	Name            string // empty: vmID
	MemoryMiB       int    // 0: 64
	WorkingSetPages int    // pages of 4 KiB that the guest uses; 0: 4096
	DirtyPagesPerMs int    // pages of these that it writes each millisecond
	MigrateSpeed    int64  // limits the migrations that Proxmox VE starts, in MiB per second; 0: no limit
	Pool            string // of its disk in Ceph; empty: rbd
	LocalDisk       bool   // the disk is a file, also if the lab has Ceph
}

// VM is a virtual machine of a lab.
type VM struct {
	VMOptions
	Node  int
	Drive string // as QEMU names the disk: a path, or rbd:…
}

// VMRequirements names the Debian packages that virtual machines need and this machine does not have.
func VMRequirements() error { return missing(map[string]string{qemuProgram: "qemu-system-x86"}) }

func vmDaemon(id int) string { return fmt.Sprintf("vm-%d", id) }

func (l *Lab) vmPath(id string) string { return filepath.Join(l.NodeDir(0), "vms", id+".json") }

// vmFile is a file in a node's vmRunDir, as seen on the machine: qmp, serial0 or pid.
func (l *Lab) vmFile(node, id int, kind string) string {
	return filepath.Join(l.NodeDir(node), "run/qemu-server", fmt.Sprintf("%d.%s", id, kind))
}

// VMs are the virtual machines of the lab, running or not.
func (l *Lab) VMs() ([]VM, error) { return readAll[VM](l.vmPath("*")) }

func (l *Lab) vm(id int) (VM, error) {
	vm, err := readJSON[VM](l.vmPath(strconv.Itoa(id)))
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("no VM %d (start one with: quorate-lab vm start): %w", id, fs.ErrNotExist)
	}
	return vm, err
}

func (l *Lab) saveVM(vm VM) error { return writeJSON(l.vmPath(strconv.Itoa(vm.ID)), vm) }

// VMPid is the process id of a VM on the machine; 0: it does not run.
func (l *Lab) VMPid(id int) int {
	vm, _ := l.vm(id)
	return l.Pid(vm.Node, vmDaemon(id))
}

// lockVM keeps other processes from starting, stopping or migrating a VM.
func (l *Lab) lockVM(ctx context.Context, id int) (unlock func(), err error) {
	if err := l.exists(); err != nil {
		return nil, err
	}
	path := filepath.Join(l.NodeDir(0), "vms", strconv.Itoa(id)+".lock")
	if err := createJSON(path, id); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	return lockFile(ctx, path)
}

// StartVM starts a VM on a node and returns when its guest runs. A VM that was stopped starts again on the same node.
func (l *Lab) StartVM(ctx context.Context, node int, o VMOptions) error {
	o.Name = cmp.Or(o.Name, fmt.Sprintf("vm%d", o.ID))
	o.MemoryMiB, o.WorkingSetPages = cmp.Or(o.MemoryMiB, 64), cmp.Or(o.WorkingSetPages, 4096)
	if err := errors.Join(l.Has(node), o.check(), VMRequirements()); err != nil {
		return err
	}
	unlock, err := l.lockVM(ctx, o.ID)
	if err != nil {
		return err
	}
	defer unlock()
	vm, err := l.vm(o.ID)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case err == nil && vm.Node != node:
		return fmt.Errorf("VM %d is on %s", o.ID, NodeName(vm.Node))
	case l.Running(node, vmDaemon(o.ID)):
		return fmt.Errorf("VM %d runs already on %s", o.ID, NodeName(node))
	}
	if vm.VMOptions != o {
		vm = VM{VMOptions: o, Node: node}
		if vm.Drive, err = l.makeDisk(ctx, o); err != nil {
			return fmt.Errorf("disk of VM %d: %w", o.ID, err)
		}
	}
	if _, err := l.callPVE(ctx, "guest", pveCall{VM: o, Node: node, DiskSize: diskBytes}); err != nil {
		return err
	}
	if err := l.saveVM(vm); err != nil {
		return err
	}
	if err := l.startQEMU(ctx, vm, node); err != nil {
		return err
	}
	beats := &heartbeat{}
	defer beats.stop()
	if err := beats.listen(ctx, node, l.vmFile(node, vm.ID, "serial0")); err != nil {
		return err
	}
	if err := beats.await(ctx, node); err != nil {
		return errors.Join(err, l.StopDaemon(context.WithoutCancel(ctx), node, vmDaemon(vm.ID), syscall.SIGKILL))
	}
	return l.reportProcess(ctx, vm)
}

// startQEMU starts a VM's process on a node and returns when its monitor answers.
func (l *Lab) startQEMU(ctx context.Context, vm VM, node int, more ...string) error {
	if err := os.MkdirAll(filepath.Dir(l.vmFile(node, vm.ID, "qmp")), 0o755); err != nil {
		return err
	}
	if err := l.removeVMFiles(node, vm.ID); err != nil {
		return err
	}
	return l.StartDaemon(ctx, Daemon{Node: node, Name: vmDaemon(vm.ID), Argv: append(vm.argv(), more...), Ready: func(string) error {
		return qmp(ctx, l.vmFile(node, vm.ID, "qmp"), "query-status", nil, nil)
	}})
}

// removeVMFiles removes the files that a killed process has left.
func (l *Lab) removeVMFiles(node, id int) error {
	for _, kind := range []string{"qmp", "serial0", "pid"} {
		if err := os.Remove(l.vmFile(node, id, kind)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// argv has the options of qemu-server for the monitor and the pid file.
func (vm VM) argv() []string {
	socket := func(id string) string {
		return fmt.Sprintf("socket,id=%s,path=%s/%d.%[1]s,server=on,wait=off", id, vmRunDir, vm.ID)
	}
	return []string{qemuProgram, "-name", vm.Name + ",debug-threads=on", "-no-shutdown",
		"-chardev", socket("qmp"), "-mon", "chardev=qmp,mode=control",
		"-pidfile", fmt.Sprintf("%s/%d.pid", vmRunDir, vm.ID),
		// Without KVM, so that it runs on any machine. The guest is small, and so is the cache of translated code.
		"-machine", "pc", "-accel", "tcg,tb-size=8", "-smp", "1", "-m", strconv.Itoa(vm.MemoryMiB), "-nodefaults", "-display", "none",
		"-chardev", socket("serial0"), "-device", "isa-serial,chardev=serial0",
		"-drive", "file=" + vm.Drive + ",if=ide,id=drive-ide0,format=raw"}
}

// StopVM ends a VM's process. Its disk and configuration stay.
func (l *Lab) StopVM(ctx context.Context, id int) error {
	unlock, err := l.lockVM(ctx, id)
	if err != nil {
		return err
	}
	defer unlock()
	vm, err := l.vm(id)
	if err != nil {
		return err
	}
	if err := l.StopDaemon(ctx, vm.Node, vmDaemon(id), syscall.SIGTERM); err != nil {
		return err
	}
	return l.reportProcess(ctx, vm)
}

// DirtyVM sets how many pages the guest of a running VM writes each millisecond.
func (l *Lab) DirtyVM(ctx context.Context, id int, pages byte) error {
	vm, err := l.vm(id)
	if err != nil {
		return err
	}
	conn, err := connectUnix(ctx, l.vmFile(vm.Node, id, "serial0"))
	if err != nil {
		return err
	}
	_, err = conn.Write([]byte{pages})
	return errors.Join(err, conn.Close())
}

// guestSector is qemuguest/guest.asm, assembled.
//
//go:embed qemuguest/guest.bin
var guestSector []byte

const (
	guestFirst   = 4 << 20 // address of the guest's working set
	guestParams  = 480     // offset of its parameters in the boot sector
	guestTick    = 3580    // one millisecond of the ACPI timer, which has 3.579545 MHz
	guestBeat    = 5       // ticks between two beats
	guestPage    = 4096
	guestReserve = 8 << 20 // memory for the BIOS and below the working set

	imageBytes = 1 << 20
	diskBytes  = 1 << 30 // size for Proxmox VE and RBD
)

func guestImage(o VMOptions) []byte {
	image := make([]byte, imageBytes)
	copy(image, guestSector)
	for i, value := range []int{guestFirst, guestFirst + o.WorkingSetPages*guestPage, o.DirtyPagesPerMs, guestTick, guestBeat} {
		binary.LittleEndian.PutUint32(image[guestParams+4*i:], uint32(value))
	}
	return image
}

// makeDisk makes the disk of a VM and returns its name for QEMU. It is an RBD image if the lab has Ceph and QEMU supports
// RBD, else a file that all nodes see.
func (l *Lab) makeDisk(ctx context.Context, o VMOptions) (drive string, err error) {
	path := filepath.Join(l.NodeDir(0), "vms", fmt.Sprintf("vm-%d-disk-0.raw", o.ID))
	if err := writeFile(path, guestImage(o), 0o644); err != nil {
		return "", err
	}
	if !l.o.Ceph || o.LocalDisk || !qemuHasRBD() {
		return path, nil
	}
	image := fmt.Sprintf("%s/vm-%d-disk-0", cmp.Or(o.Pool, cephRBDPool), o.ID)
	_, _ = l.cephTool(ctx, "rbd", "rm", "--no-progress", image) // of an earlier VM
	if _, err := l.cephTool(ctx, "rbd", "import", "--no-progress", path, image); err != nil {
		return "", err
	}
	if _, err := l.cephTool(ctx, "rbd", "resize", "--no-progress", "--size", fmt.Sprintf("%dM", diskBytes>>20), image); err != nil {
		return "", err
	}
	return fmt.Sprintf("rbd:%s:id=admin:conf=%s:keyring=%s", image, escapeDrive(l.CephConf()), escapeDrive(l.keyring("client.admin"))), nil
}

// escapeDrive escapes the characters that separate options in an rbd: name.
func escapeDrive(path string) string {
	return strings.NewReplacer(`\`, `\\`, ":", `\:`, "=", `\=`).Replace(path)
}

// qemuHasRBD returns whether Debian's package qemu-block-extra is installed.
func qemuHasRBD() bool {
	found, err := filepath.Glob("/usr/lib/*/qemu/block-rbd.so")
	return err == nil && len(found) > 0
}

// check refuses options with which the guest would not run.
func (o VMOptions) check() error {
	pages := (o.MemoryMiB<<20 - guestReserve) / guestPage
	for _, option := range []struct {
		name           string
		value, low, up int
	}{
		{"the VMID", o.ID, 100, 999_999_999},
		{"the memory in MiB", o.MemoryMiB, 16, 1024},
		{"the working set in pages", o.WorkingSetPages, 1, pages},
		{"the number of pages written each millisecond", o.DirtyPagesPerMs, 0, 10_000},
	} {
		if option.value < option.low || option.value > option.up {
			return fmt.Errorf("VM %d: %s is %d, not from %d to %d", o.ID, option.name, option.value, option.low, option.up)
		}
	}
	return nil
}

func (l *Lab) runningVM(args []string) (VM, error) {
	vm, err := l.vm(numbers(args)[0])
	if err == nil && !l.Running(vm.Node, vmDaemon(vm.ID)) {
		err = fmt.Errorf("VM %d does not run", vm.ID)
	}
	return vm, err
}

func (l *Lab) vmState(ctx context.Context, id int) (string, error) {
	vm, err := l.vm(id)
	if err != nil {
		return "", err
	}
	var state struct{ Status string }
	err = l.qmp(ctx, vm.Node, id, "query-status", nil, &state)
	return state.Status, err
}

// demoVMs are a quiet VM, and one that writes so fast that its migrations take several passes and about ten seconds.
func demoVMs() []VMOptions {
	return []VMOptions{
		{ID: 110, Name: "quiet"},
		// Without a limit, its migration takes a second, and cannot be watched.
		{ID: 111, Name: "busy", MemoryMiB: 96, WorkingSetPages: 16384, DirtyPagesPerMs: 2, MigrateSpeed: 8},
	}
}

// nextNode is the next node that is up, or the same one if there is no other.
func (l *Lab) nextNode(node int) int {
	up := l.nodesUp()
	for i := range l.o.Nodes {
		if next := 1 + (node+i)%l.o.Nodes; slices.Contains(up, next) {
			return next
		}
	}
	return node
}
