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
	migrationPoll       = 200 * time.Millisecond // short, because the test VM has only a few MiB to send
)

// A CutMigration says what became of a VM whose node was lost during its migration.
type CutMigration struct {
	Guest  string `json:"guest"`
	Source string `json:"source"`
	Target string `json:"target"`
	UPID   string `json:"upid"`
	// Interrupted says whether the migration was still running when the node was lost. It is nil if that is unknown.
	Interrupted *bool `json:"interrupted,omitempty"`

	// Node, Status and Lock describe the VM at the end of the drill. If they could not be read, they are empty, and Unknown has the error.
	Node    string  `json:"node,omitempty"`
	Status  string  `json:"status,omitempty"` // as QEMU reports it: running, inmigrate, paused, stopped, …
	Lock    *string `json:"lock,omitempty"`   // "" if the VM has no lock
	Unknown string  `json:"unknown,omitempty"`
	// Stray is the PID of a QEMU process on the target node that still waits for the migration, although the VM is on another node.
	Stray string `json:"strayProcess,omitempty"`
	// StrayEnded is true if the drill has ended the process in Stray.
	StrayEnded bool `json:"strayProcessEnded,omitempty"`

	name string // the name of the VM
}

// beginMigration requests a live migration of the test VM, and returns as soon as QEMU sends the VM's memory.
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
		// The HA manager can take a while to start the migration, so check meanwhile that the cluster stays healthy. Once the
		// migration runs, skip this check, because the migration could end while the check still reads the cluster.
		if cut.UPID == "" {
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

// endedEarly returns the error for a migration that has ended before the node was reset. If the task has failed, the error says why.
func (d *nodeDrill) endedEarly(ctx context.Context, upid string) error {
	const text = "the migration of the test VM has ended before the node could be reset"
	tasks := d.c.Tasks(operation.TaskLimit)
	if s, err := tasks.Status(ctx, upid); err == nil && s.Failed() {
		return fmt.Errorf("%s: %w", text, tasks.Failure(ctx, upid, s.Exit))
	}
	return fmt.Errorf("%s; see the task %s", text, upid)
}

// isTransferLine reports whether a line of a migration's task log shows that the transfer of memory starts or runs. The texts are from
// QemuMigrate.pm.
func isTransferLine(line string) bool {
	return strings.Contains(line, "start migrate command to") || strings.Contains(line, "migration active")
}

// checkMigrationWasCut notes whether the loss of the node has interrupted the migration. It must run right after the node has gone offline.
// A VM's configuration moves only at the end of a migration, so the migration was interrupted if the VM is still on the source.
func (d *nodeDrill) checkMigrationWasCut(ctx context.Context) {
	cut := d.report.Cut
	if cut == nil {
		return
	}
	guests, _ := pve.ReadGuests(ctx, d.c.Nodes.API(d.report.Observer)) // after an error, Interrupted stays nil: unknown
	for _, g := range guests {
		if g.VMID == d.vm.guest.VMID {
			cut.Interrupted = new(g.Node == d.Node)
		}
	}
}

// finishMigration reads the state of the test VM after an interrupted migration, and fails the drill if that state is wrong. The HA state
// is not enough: HA counts any QEMU process as running, even one that only waits for a migration.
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

// endStrayProcess ends the QEMU process that still waits on the target of the migration. A reset of the source does not close the migration
// tunnel, so the process keeps waiting. While it runs, the disk of the test VM cannot be removed.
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

// readMigratedVM fills in the node, status and lock of the test VM, and looks for a stray QEMU process on the target.
func (d *nodeDrill) readMigratedVM(ctx context.Context, cut *CutMigration) error {
	g, err := d.c.FindGuest(ctx, d.vm.guest.VMID)
	if err != nil {
		return err
	}
	if g.Node != cut.Target {
		out, err := nodes.Run(ctx, d.c.Nodes.Shell(cut.Target), nodes.FindQEMU(g.VMID))
		if err != nil && !nodes.ExitedWith(err, 1) { // exit code 1 means that there is no such process
			return err
		}
		cut.Stray = strings.Join(strings.Fields(out), " ")
	}
	cut.Node = g.Node
	cut.Status = string(g.Exact().Status)
	cut.Lock = new(string(g.Lock))
	return nil
}

// rows returns the lines of the report about the interrupted migration, or none if m is nil.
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
