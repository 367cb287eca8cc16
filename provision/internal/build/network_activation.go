package build

import (
	"errors"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// The changes of a node are made whole or not at all. Proxmox VE stages each one in a file, and the last change activates that file. From
// the first write until the tests of the new network have passed, a timer on the node is ready to undo all of it.

// stage adds a change of an interface. Proxmox VE only stages it, until the network is activated.
func (p *networkPlan) stage(c engine.Change) {
	write := c.Do
	c.IsStaged = true
	c.Do = p.Do(func(o *op.Op) error {
		if p.timer == nil {
			if err := p.arm(o); err != nil {
				return err
			}
		}

		err := write(o.Ctx, o.Report)
		if err == nil {
			err = p.Interrupted()
		}
		return p.undo(o, err, "")
	})
	p.changes = append(p.changes, c)
}

// arm notes what works in the old network, and starts the timer.
func (p *networkPlan) arm(o *op.Op) (err error) {
	// The plan can be minutes old, if the run has waited for other nodes.
	pending, err := nodes.ReadPendingNetwork(o.Ctx, o.Nodes.Shell(p.node))
	if err != nil {
		return err
	}
	if pending != "" {
		return errors.New(pendingRefusal(pending))
	}
	if p.links, err = nodes.ReadLinks(o.Ctx, o.Nodes.Shell(p.node)); err != nil {
		return err
	}
	if c, err := p.checkGuests(o, engine.Change{}); err != nil {
		return err
	} else if c.Action == engine.Forbidden {
		return errors.New(c.Note)
	}

	if p.old, err = o.Output(p.node, nodes.ReadFile(nodes.InterfacesFile)); err != nil {
		return err
	}
	if p.reached, err = p.findReachedAddresses(o); err != nil {
		return err
	}

	if !p.isRestore { // the record keeps the file from before the run
		if err := o.Keep(p.node+"-interfaces", p.old); err != nil {
			return err
		}
	}
	p.timer, err = nodes.ArmDeadMan(o.Ctx, o.Nodes.Shell(p.node))
	return err
}

// activate activates the staged network configuration, tests it, and stops the timer.
func (p *networkPlan) activate(o *op.Op) error {
	if err := p.timer.Renew(o.Ctx); err != nil {
		return p.undo(o, err, "")
	}

	if err := o.Start(p.node, "PUT", "/nodes/"+p.node+"/network", nil); err != nil {
		// The reload may still be running, so the restore must not start now. The timer repeats the removal if it fails here.
		_ = p.dropStaged(o)
		return p.leaveToTimer(err, "")
	}

	if advice, err := p.test(o); err != nil && o.Ctx.Err() != nil {
		return p.leaveToTimer(err, "")
	} else if err != nil {
		// The error loses its type, because another attempt would only cut the node off again.
		return p.undoAfterTest(o, errors.New(err.Error()), advice)
	}

	err := p.timer.Release(o.Ctx)
	if err == nil {
		err = p.checkNotRestored(o)
	}
	if errors.Is(err, nodes.ErrRestored) {
		return p.checkRestore(o, err, p.switchAdvice())
	}
	if err == nil {
		p.step.activated = append(p.step.activated, p)
	}
	return op.Advise(err, p.node, "unless its timer was stopped, the node restores its old network within %s", nodes.DeadManTime)
}

// undoAfterTest is undo after a failed test. If large packets were lost, it then restores the earlier nodes that this test was for too.
func (p *networkPlan) undoAfterTest(o *op.Op, err error, advice string) error {
	err = p.undo(o, err, advice)
	if result, ok := errors.AsType[*operation.Advice](err); ok && p.dropsLargePackets {
		result.Do = strings.Join(append(p.step.restoreUntested(o), result.Do), "; ")
	}
	return err
}

// checkNotRestored fails if the node has its old configuration. systemd still stops a timer whose restore has begun.
func (p *networkPlan) checkNotRestored(o *op.Op) error {
	now, err := o.Output(p.node, nodes.ReadFile(nodes.InterfacesFile))
	if err == nil && now == p.old {
		return nodes.ErrRestored
	}
	return err
}
