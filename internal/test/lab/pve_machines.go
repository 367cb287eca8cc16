package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	poll "github.com/quorate/quorate/internal/wait"
)

// machines lets the simulated nodes of an operable lab act on their real daemons. Its goroutines are tasks of its server.
type machines struct {
	ctx     context.Context // of the server; the simulator calls without one
	s       *pveServer
	l       *Lab
	program string // the quorate that units run; "": there is none

	questions *cephShell // not that of the API, which must not wait for a manager

	startingUnit    sync.Mutex
	changingMembers sync.Mutex
}

func newMachines(ctx context.Context, s *pveServer) *machines {
	return &machines{ctx: ctx, s: s, l: s.l, program: s.l.program(), questions: &cephShell{l: s.l}}
}

// prepare gives the nodes what operations need: an update with a reboot, disks, and the program.
func (m *machines) prepare() error {
	c := m.s.c
	for _, node := range m.l.Nodes() {
		c.SetUpdates(node,
			pvesim.Update{Package: "pve-docs", From: "9.2.1", To: "9.2.2"},
			pvesim.Update{Package: "proxmox-kernel-6.14.11-1-pve-signed", To: "6.14.11-1"})
		c.WakeOnLAN(node)
	}
	if m.l.o.Ceph {
		c.KeepManagers(cephMgrs)
		if err := c.PutOSDsOnDisks(); err != nil {
			return err
		}
	}
	return m.prepareUnits()
}

// start begins to boot nodes, and to follow Ceph.
func (m *machines) start() {
	wereUp := m.l.nodesUp()
	m.every(500*time.Millisecond, func() error {
		err := m.l.bootDueNodes(m.ctx)
		up := m.l.nodesUp()
		for _, node := range up {
			if !slices.Contains(wereUp, node) {
				err = errors.Join(err, m.booted(node))
			}
		}
		wereUp = up
		return err
	})
	if m.l.o.Ceph {
		m.s.tasks.Go(func() {
			defer m.questions.close()
			_, err := m.questions.run(m.ctx, "json", "osd stat") // it connects
			m.s.report(err)
			<-m.ctx.Done()
		})
		m.every(5*time.Second, func() error {
			_ = m.s.c.FollowCeph() // without monitors, the last state stays
			return nil
		})
	}
}

func (m *machines) every(pause time.Duration, do func() error) {
	m.s.tasks.Go(func() {
		for poll.Sleep(m.ctx, pause) == nil && m.l.exists() == nil {
			m.s.report(do())
		}
	})
}

// Command implements pvesim.RealMachines. Only programs that stay inside the namespaces of a node run for real.
func (m *machines) Command(node int, argv []string) pvesim.Process {
	line := strings.Join(argv, " ")
	switch {
	case usesCeph(argv) && m.l.o.Ceph:
		return m.cephCommand(node, argv)
	case argv[0] == "nft", argv[0] == "corosync-cfgtool":
		return m.process(node, argv...)
	case strings.HasPrefix(line, "qm stop "):
		return m.stopVM(argv[2])
	}
	return m.unitCommand(node, argv)
}

// process runs a program on a node.
func (m *machines) process(node int, argv ...string) pvesim.Process {
	return func(ctx context.Context, stdin io.Reader, stdout, stderr io.Writer) int {
		cmd := m.l.Command(ctx, node, argv...)
		cmd.Env = append(cmd.Env, "HOME="+m.l.RootHome(), "LC_ALL=C.UTF-8")
		cmd.Stdout, cmd.Stderr = stdout, stderr
		cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) } // with its children
		input, err := cmd.StdinPipe()
		if err == nil {
			err = cmd.Start()
		}
		if err != nil {
			return exitOf(err, stderr)
		}
		m.s.tasks.Go(func() { // until the session ends, which can be later than the program
			_, _ = io.Copy(input, stdin) // a program need not read all of it
			_ = input.Close()
		})
		return exitOf(cmd.Wait(), stderr)
	}
}

// exitOf is the exit status of a shell for the result of a command.
func exitOf(err error, stderr io.Writer) int {
	if err == nil {
		return 0
	}
	ended, ran := errors.AsType[*exec.ExitError](err)
	switch {
	case !ran:
		fmt.Fprintln(stderr, err)
		return 1
	case !ended.Exited():
		return 128 + int(syscall.SIGKILL)
	}
	return ended.ExitCode()
}

// workOf returns what a task does with the cluster or with the daemons of Ceph, or nil.
func (m *machines) workOf(w pvesim.Work) func(context.Context, pvesim.Work) error {
	switch w.Type {
	case "clusterjoin":
		return m.join
	case "cephcreatemon":
		return func(ctx context.Context, w pvesim.Work) error { return m.l.MakeMon(ctx, w.Node) }
	case "cephcreatemgr":
		return func(ctx context.Context, w pvesim.Work) error { return m.l.MakeMgr(ctx, w.Node) }
	case "cephcreateosd":
		return func(ctx context.Context, w pvesim.Work) error {
			_, err := m.l.MakeOSD(ctx, w.Node)
			return err
		}
	}
	return nil
}

// stopVM is `qm stop` for a real VM, and nil for another guest.
func (m *machines) stopVM(vmid string) pvesim.Process {
	id, _ := strconv.Atoi(vmid) // there is no VM 0
	if _, err := m.l.vm(id); err != nil {
		return nil
	}
	return func(ctx context.Context, _ io.Reader, _, stderr io.Writer) int {
		return exitOf(m.l.StopVM(ctx, id), stderr)
	}
}

// switchOSD is pvesim.Options.PerformOSD.
func (m *machines) switchOSD(w pvesim.OSDWork) error {
	ctx, cancel := context.WithTimeout(m.ctx, commandTimeout)
	defer cancel()
	return m.l.SwitchOSD(ctx, w)
}

// SwitchOSD starts, stops or erases an OSD, as a simulated node asks for.
func (l *Lab) SwitchOSD(ctx context.Context, w pvesim.OSDWork) error {
	name := fmt.Sprint("osd.", w.OSD)
	switch {
	case w.Verb == "stop":
		return l.StopDaemon(ctx, w.Node, name, syscall.SIGTERM)
	case w.Verb == "erase":
		return l.EraseOSD(ctx, w.Node, w.OSD)
	case l.Running(w.Node, name):
		return nil
	}
	return l.StartOSD(ctx, w.Node, w.OSD)
}
