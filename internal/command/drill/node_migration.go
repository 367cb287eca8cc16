package drill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
)

const (
	migrationStartLimit = 2 * time.Minute
	migrationPoll       = 200 * time.Millisecond // the test VM has only some MiB to send
)

// A CutMigration says what became of a VM whose node was lost during its migration.
type CutMigration struct {
	Guest  string `json:"guest"`
	Source string `json:"source"`
	Target string `json:"target"`
	UPID   string `json:"upid"`
	// Interrupted is false if the migration had ended before the node was lost, and missing if that is unknown.
	Interrupted *bool `json:"interrupted,omitempty"`

	// The VM at the end of the drill. These are missing if Unknown says why.
	Node    string  `json:"node,omitempty"`
	Status  string  `json:"status,omitempty"` // as QEMU reports it: running, inmigrate, paused, stopped, …
	Lock    *string `json:"lock,omitempty"`   // "" if it has none
	Unknown string  `json:"unknown,omitempty"`
	// Stray is the QEMU process on the target that still waits for the VM, although the VM is on another node.
	Stray string `json:"strayProcess,omitempty"`
	// StrayEnded is true if the drill has ended that process.
	StrayEnded bool `json:"strayProcessEnded,omitempty"`

	name string // of the VM
}

// beginMigration requests the migration of the test VM, and returns while QEMU sends its memory.
func (d *nodeDrill) beginMigration(ctx context.Context) error {
	s, err := d.c.ReadState(ctx)
	if err != nil {
		return err
	}
	before, err := d.viewWithCeph(ctx)
	if err != nil {
		return err
	}

	g := d.vm.guest
	g.Status = pve.StatusRunning
	target, why, err := migrate.FindTarget(ctx, d.c, s, g, d.Accept)
	if err != nil {
		return err
	}
	if target == "" {
		return errors.New("the test VM cannot migrate: " + why)
	}

	cut := &CutMigration{Guest: g.SID(), Source: d.Node, Target: target, name: g.Name}
	d.report.Cut = cut
	d.log.Change(d.Node, fmt.Sprintf("start a live migration of %s to %s", g, target))
	api := d.c.Nodes.API(d.Node)
	if err := api.Do(ctx, "POST", fmt.Sprintf("/nodes/%s/qemu/%d/migrate", d.Node, g.VMID), pve.Params{"target": target, "online": true}, nil); err != nil {
		return err
	}

	p := wait.Poll{
		Clock: d.c.Clock, What: "the migration of " + g.String(), Every: migrationPoll, Limit: migrationStartLimit,
		Show: d.log.ShowWait(d.Node),
	}
	return p.Until(ctx, func(ctx context.Context) (bool, string, error) {
		if cut.UPID == "" { // the HA manager takes its time; later, a check could take longer than the migration
			now, err := d.viewWithCeph(ctx)
			if err != nil {
				return false, "", err
			}
			if why := describeDeterioration(before, now); why != "" {
				return false, "", errors.New("the cluster has changed since the checks: " + why)
			}
		}

		tasks, err := pve.Read[[]pve.Task](ctx, api, fmt.Sprintf("/nodes/%s/tasks?source=active&typefilter=qmigrate&vmid=%d", d.Node, g.VMID))
		if err != nil {
			return false, "", err
		}
		i := slices.IndexFunc(tasks, pve.Task.Runs)
		switch {
		case i < 0 && cut.UPID == "":
			return false, "the HA manager has not started it", nil
		case i < 0:
			return false, "", d.endedEarly(ctx, cut.UPID)
		}

		cut.UPID = tasks[i].UPID
		const lastLines = 50
		lines, err := d.c.Tasks(operation.TaskLimit).Log(cut.UPID, lastLines).Read(ctx)
		return err == nil && slices.ContainsFunc(lines, isTransferLine), "QEMU has not started to send", err
	})
}

// endedEarly is the error if the migration has ended before the reset.
func (d *nodeDrill) endedEarly(ctx context.Context, upid string) error {
	const text = "the migration of the test VM has ended before the node could be reset"
	tasks := d.c.Tasks(operation.TaskLimit)
	if s, err := tasks.Status(ctx, upid); err == nil && s.Failed() {
		return fmt.Errorf("%s: %w", text, tasks.Failure(ctx, upid, s.Exit))
	}
	return fmt.Errorf("%s; see the task %s", text, upid)
}

// isTransferLine reports whether QemuMigrate.pm logs a line when the transfer starts or runs.
func isTransferLine(line string) bool {
	return strings.Contains(line, "start migrate command to") || strings.Contains(line, "migration active")
}

// checkMigrationWasCut runs when the node has gone offline. The configuration of a VM moves at the end of its migration.
func (d *nodeDrill) checkMigrationWasCut(ctx context.Context) {
	cut := d.report.Cut
	if cut == nil {
		return
	}
	guests, _ := pve.ReadGuests(ctx, d.c.Nodes.API(d.report.Observer)) // after an error it stays unknown
	for _, g := range guests {
		if g.VMID == d.vm.guest.VMID {
			cut.Interrupted = new(g.Node == d.Node)
		}
	}
}

// finishMigration reads what became of the test VM. HA counts each QEMU process as running, also one that waits for a migration.
func (d *nodeDrill) finishMigration(ctx context.Context) {
	cut := d.report.Cut
	if cut == nil {
		return
	}
	if err := d.readMigratedVM(ctx, cut); err != nil {
		cut.Unknown = err.Error()
	}
	d.endStrayProcess(ctx, cut)
	for _, row := range cut.rows() {
		if row.Mark == "FAIL" {
			d.report.Failed = append(d.report.Failed, row.Text)
		}
	}
}

// endStrayProcess ends the process on the target. A reset does not close the tunnel of a migration, so that process waits on, and it keeps
// the disk of the test VM from being removed.
func (d *nodeDrill) endStrayProcess(ctx context.Context, cut *CutMigration) {
	if cut.Stray == "" {
		return
	}
	d.log.Change(cut.Target, "end the QEMU process that still waits for "+d.vm.guest.String())
	if err := d.c.Run(ctx, cut.Target, nodes.EndQEMU(d.vm.guest.VMID)); err != nil {
		d.log.Progress(cut.Target, "cannot end it: "+err.Error())
		return
	}
	cut.StrayEnded = true
}

func (d *nodeDrill) readMigratedVM(ctx context.Context, cut *CutMigration) error {
	g, err := d.c.FindGuest(ctx, d.vm.guest.VMID)
	if err != nil {
		return err
	}
	if g.Node != cut.Target {
		out, err := nodes.Run(ctx, d.c.Nodes.Shell(cut.Target), nodes.FindQEMU(g.VMID))
		if err != nil && !nodes.ExitedWith(err, 1) { // 1: there is no such process
			return err
		}
		cut.Stray = strings.Join(strings.Fields(out), " ")
	}
	cut.Node = g.Node
	cut.Status = string(g.Exact().Status)
	cut.Lock = new(string(g.Lock))
	return nil
}

// rows are the lines of the report. m can be nil.
func (m *CutMigration) rows() (rows []Row) {
	if m == nil {
		return nil
	}
	guest := cluster.Guest{ID: m.Guest, Name: m.name}
	add := func(ok bool, name, format string, args ...any) {
		rows = append(rows, Row{Mark: markOf(ok), Name: name, Text: fmt.Sprintf(format, args...), noTime: true})
	}

	switch {
	case m.Interrupted == nil:
		add(false, "migration", "it is unknown whether the loss interrupted the migration of %s; run the drill again", guest)
	case !*m.Interrupted:
		add(false, "migration", "%s had arrived on %s before the loss, so no migration was interrupted; run the drill again", guest, m.Target)
	case m.Lock != nil && pve.GuestStatus(m.Status).Activity() == pve.Running:
		add(true, "migration", "the loss interrupted the migration of %s to %s; the VM has booted again on %s", guest, m.Target, m.Node)
	case m.Lock != nil:
		add(false, "migration", "the loss interrupted the migration of %s to %s; the VM does not run, its state on %s is %s", guest, m.Target, m.Node, m.Status)
	}

	switch {
	case m.Lock == nil:
		add(false, "lock", "the state and the lock of %s are unknown: %s", guest, m.Unknown)
	case *m.Lock == "":
		add(true, "lock", "%s is no longer locked", guest)
	default:
		add(false, "lock", "%s is still locked (%s); HA removes the lock only if it fences the node, so such a guest needs `qm unlock`", guest, *m.Lock)
	}

	switch {
	case m.StrayEnded:
		text := fmt.Sprintf("a QEMU process on %s still waited for %s, and the drill has ended it; after a real loss, you have to do that", m.Target, guest)
		rows = append(rows, Row{Mark: "-", Name: "target", Text: text, noTime: true})
	case m.Stray != "":
		add(false, "target", "a QEMU process on %s still waits for %s; end it there with `kill %s`", m.Target, guest, m.Stray)
	}
	return rows
}
