package opchaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/ui"
)

// A process is one run of the program quorate.
type process struct {
	w     *world
	id    int
	node  *node // nil on a workstation
	unit  *unit // may be nil
	args  []string
	began time.Duration

	signal   context.CancelCauseFunc
	alive    context.Context // ends with SIGKILL
	die      context.CancelFunc
	killed   bool // it reaches nothing any more
	gotCtrlC bool
	ended    bool
	exit     int
	output   string
}

// Signals, and the exit code after SIGKILL.
var (
	errCtrlC      = errors.New("SIGINT")
	errTerminated = errors.New("SIGTERM")
)

const exitKilled = 137

// run starts the program.
func (w *world) run(n *node, u *unit, args ...string) *process {
	ctx, signal := context.WithCancelCause(context.Background())
	w.lastPID++
	p := &process{w: w, id: w.lastPID, node: n, unit: u, args: args, began: w.now, signal: signal}
	p.alive, p.die = context.WithCancel(context.Background())
	w.processes = append(w.processes, p)
	w.note("%s: quorate %s", p, strings.Join(args, " "))
	w.processStarted(p)
	w.goroutines.Go(func() {
		defer signal(nil)
		defer p.die()
		exit, output := p.main(ctx)
		w.locked(func() {
			if !p.killed {
				p.end(exit, output)
			}
		})
	})
	return p
}

func (p *process) String() string {
	if p.node == nil {
		return fmt.Sprintf("[%d workstation]", p.id)
	}
	return fmt.Sprintf("[%d %s]", p.id, p.node.name)
}

// Own implements operation.Processes.
func (p *process) Own() int { return p.id }

// HasEnded implements operation.Processes.
func (p *process) HasEnded(pid int) (ended bool) {
	p.w.locked(func() {
		ended = !slices.ContainsFunc(p.w.processes, func(o *process) bool { return o.id == pid && o.node == p.node && !o.ended })
	})

	return ended
}

func (p *process) hasEnded() bool { return p.ended }

func (p *process) end(exit int, output string) {
	p.ended = true
	p.exit = exit
	p.output = output
	p.w.note("%s: exit %d %s", p, exit, strings.TrimSpace(output))
	p.w.processEnded(p)
}

// kill ends a process at once. Its goroutines go on until they notice it, but have no effect.
func (p *process) kill() {
	if !p.ended {
		p.killed = true
		p.signal(errTerminated)
		p.die()
		p.end(exitKilled, "")
	}
}

// observe writes the changes and warnings of the product into the diary.
func (p *process) observe(e ui.Event) {
	p.w.locked(func() {
		switch {
		case p.killed:
		case e.Event == ui.EventProgress:
			p.w.trace(p, "%s %s", e.Node, e.Text)
		case e.Text != "":
			p.w.note("%s: %s", p, strings.TrimSpace(e.Node+" "+e.Text))
		}
	})
}

// runProgram plays the program as a command.
func (s *shell) runProgram(args []string) (string, error) {
	switch {
	case !s.exists(program):
		return "", exitStatus{exitNotFound, "quorate: not found"}
	case strings.Join(args, " ") == "operation check":
		return runner.ReadyText(programVersion), nil
	}
	p := s.run(s.n, s.unit, args...)
	if s.unit != nil {
		s.unit.process = p
	}
	s.a.until(p.hasEnded)
	if p.exit != 0 {
		return "", exitStatus{p.exit, p.output}
	}
	return p.output, nil
}
