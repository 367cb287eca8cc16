package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	poll "github.com/quorate/quorate/internal/wait"
)

// How long a node is away.
const (
	rebootTime = 15 * time.Second
	// resetTime is that of a server that tests its memory. HA recovers its guests on other nodes meanwhile, and NodeDown fires.
	resetTime    = 170 * time.Second
	minResetTime = 45 * time.Second // if the HA manager is faster than in reality
)

// offRecord is on disk while a node has switched itself off. It is not in the list of faults, whose lock a repair holds for minutes.
type offRecord struct {
	Node  int
	Since time.Time
	Until time.Time // zero: until somebody switches it on
}

func (l *Lab) offPath(node string) string { return filepath.Join(l.o.Dir, "off", node+".json") }

func (l *Lab) offRecords() []offRecord {
	if !l.o.Operable {
		return nil
	}
	all, err := readAll[offRecord](l.offPath("*"))
	if err != nil {
		l.log.Error("read which nodes are off", "err", err)
	}
	return all
}

// switchedOff has a fault for each node that has switched itself off.
func (l *Lab) switchedOff() (faults []ActiveFault) {
	for _, r := range l.offRecords() {
		faults = append(faults, ActiveFault{Name: faultNodeDown, Args: []string{strconv.Itoa(r.Node)}, Since: r.Since})
	}
	return faults
}

// byCommands are faults with the effect of what commands of quorate have done to nodes.
func (l *Lab) byCommands() []ActiveFault {
	faults := l.switchedOff()
	for _, o := range l.outsiders() {
		faults = append(faults, o.fault())
	}
	return faults
}

// IsOn fails if the lab has no such node, or if the node has switched itself off.
func (l *Lab) IsOn(node int) error {
	for _, o := range l.outsiders() {
		if o.Node == node && !o.Reinstalled {
			return errors.New(l.advice(o))
		}
	}
	for _, r := range l.offRecords() {
		switch {
		case r.Node != node:
		case r.Until.IsZero():
			return fmt.Errorf("%s is off (switch it on with: quorate-lab power-on)", NodeName(node))
		default:
			return fmt.Errorf("%s boots, and is back in %s", NodeName(node), max(time.Until(r.Until), time.Second).Round(time.Second))
		}
	}
	return l.Has(node)
}

// lockHardware keeps others from switching cables and power, which the nodes of an operable lab do at any time.
func (l *Lab) lockHardware(ctx context.Context) (unlock func(), err error) {
	if !l.o.Operable {
		return func() {}, nil
	}
	return lockFile(ctx, l.NodeDir(1))
}

// Power implements pvesim.RealMachines.
func (m *machines) Power(node int, change pvesim.PowerChange) {
	m.s.tasks.Go(func() {
		ctx, cancel := context.WithTimeout(m.ctx, faultTimeout)
		defer cancel()
		if change == pvesim.Wake {
			m.s.report(m.l.PowerOn(ctx, node))
			return
		}
		if change == pvesim.PowerOff || change == pvesim.Reboot {
			m.s.report(m.l.stopServices(ctx, node))
		}
		var away time.Duration
		switch change {
		case pvesim.Reboot:
			away = rebootTime
		case pvesim.Reset:
			away = max(resetTime/time.Duration(max(m.l.o.HAPace, 1)), minResetTime)
		}
		m.s.report(m.l.switchOff(ctx, node, away))
	})
}

// stopServices ends the processes of a node as systemd does: commands and units first, then guests, and at last the daemons that
// these need. So the OSDs report their end to the monitors, and corosync leaves the cluster.
func (l *Lab) stopServices(ctx context.Context, node int) error {
	records, err := l.records(node)
	if err != nil {
		return err
	}
	for _, r := range records {
		if strings.HasPrefix(r.Name, unitPrefix) && r.Once {
			_ = r.signal(syscall.SIGTERM) // its script does not start the program again; it may have ended
		}
	}
	commands, err := l.quorateProcesses(node)
	errs := []error{err, each(commands, func(p quorateProcess) error { return p.stop(ctx, syscall.SIGTERM) })}
	for _, prefix := range []string{"vm-", "osd.", "mgr.", "mon.", corosyncName} {
		errs = append(errs, each(records, func(r record) error {
			if !strings.HasPrefix(r.Name, prefix) {
				return nil
			}
			return r.stop(ctx, syscall.SIGTERM)
		}))
	}
	return errors.Join(errs...)
}

// switchOff takes the power of a node, for some time. With 0 it stays off.
func (l *Lab) switchOff(ctx context.Context, node int, away time.Duration) error {
	r := offRecord{Node: node, Since: time.Now()}
	if away > 0 {
		r.Until = r.Since.Add(away)
	}
	if err := writeJSON(l.offPath(strconv.Itoa(node)), r); err != nil {
		return err
	}
	return l.cutPower(ctx, node)
}

// cutPower cuts the cables of a node that is recorded as off, and kills its processes.
func (l *Lab) cutPower(ctx context.Context, node int) error {
	return errors.Join(l.rewire(ctx), powerOff(ctx, l, ActiveFault{Args: []string{strconv.Itoa(node)}}))
}

// PowerOn switches nodes on that have switched themselves off; without nodes, all of them. It returns when their daemons start.
func (l *Lab) PowerOn(ctx context.Context, nodes ...int) error {
	if err := each(nodes, l.Has); err != nil {
		return err
	}
	changed := false
	for _, r := range l.offRecords() {
		if len(nodes) > 0 && !slices.Contains(nodes, r.Node) {
			continue
		}
		// The simulator has to see that the node was off.
		if err := poll.Sleep(ctx, time.Until(r.Since.Add(2*time.Second))); err != nil {
			return err
		}
		if err := os.Remove(l.offPath(strconv.Itoa(r.Node))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		changed = true
	}
	if !changed {
		return nil
	}
	if err := l.rewire(ctx); err != nil {
		return err
	}
	return l.revive(ctx)
}

// bootDueNodes switches the nodes on whose reboot has lasted long enough.
func (l *Lab) bootDueNodes(ctx context.Context) error {
	var due []int
	for _, r := range l.offRecords() {
		if !r.Until.IsZero() && time.Now().After(r.Until) {
			due = append(due, r.Node)
		}
	}
	if len(due) == 0 {
		return nil
	}
	return l.PowerOn(ctx, due...)
}
