package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// workTimeout is the time limit of one task or command on the real daemons, also during an election on a busy machine.
const workTimeout = 5 * time.Minute

// A Coupling does the work of a simulated Proxmox VE on the real daemons of a bare lab (Options.Bare), and lets the real
// Ceph answer. Tasks run one after the other. A task ends when its work has ended.
type Coupling struct {
	l    *Lab
	ctx  context.Context // of the simulator's calls, which have none
	logf func(format string, args ...any)
	wake chan struct{}

	mu    sync.Mutex
	queue []pvesim.Work // the first one is being done
	done  map[string]int
	idle  chan struct{} // closed while the queue is empty
}

// NewCoupling returns a coupling that ends with ctx. Call Configure before the simulator is made, and Run after that.
// logf gets a line for each task and command.
func (l *Lab) NewCoupling(ctx context.Context, logf func(format string, args ...any)) *Coupling {
	c := &Coupling{l: l, ctx: ctx, logf: logf, wake: make(chan struct{}, 1), done: map[string]int{}, idle: make(chan struct{})}
	close(c.idle)
	return c
}

// Configure makes a simulator hand its work to the coupling.
func (c *Coupling) Configure(o *pvesim.Options) {
	o.Refuse = c.l.checkBuildable
	o.Perform = c.enqueue
	o.PerformCommand = c.runCommand
	o.PerformOSD = c.switchOSD
	o.AskCeph = c.askCeph
}

// Run does the tasks of the simulator until the context of the coupling ends. report gets an error if the simulator and
// the real daemons disagree about a task.
func (c *Coupling) Run(sim *pvesim.Cluster, report func(error)) {
	for c.ctx.Err() == nil {
		w, ok := c.first()
		if !ok {
			select {
			case <-c.wake:
			case <-c.ctx.Done():
			}
			continue
		}
		status := c.doTask(w)
		if err := sim.FinishTask(w.UPID, status); err != nil {
			report(err)
		} else if simulated, _ := sim.TaskStatus(w.UPID); status == "" && simulated != "OK" {
			report(fmt.Errorf("%s was done on the real daemons, but ended in the simulator with %q", w.UPID, simulated))
		}
		c.dequeue(status == "")
	}
}

// WaitIdle returns when no task is left.
func (c *Coupling) WaitIdle(ctx context.Context) error {
	c.mu.Lock()
	idle := c.idle
	c.mu.Unlock()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Done counts the successful tasks by their type, and the commands of Ceph by their first three words.
func (c *Coupling) Done() map[string]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.done)
}

// enqueue is pvesim.Options.Perform.
func (c *Coupling) enqueue(w pvesim.Work) bool {
	if taskWork(w.Type) == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.queue) == 0 {
		c.idle = make(chan struct{})
	}
	c.queue = append(c.queue, w)
	select {
	case c.wake <- struct{}{}:
	default: // Run will look at the queue anyway
	}
	return true
}

func (c *Coupling) first() (pvesim.Work, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.queue) == 0 {
		return pvesim.Work{}, false
	}
	return c.queue[0], true
}

func (c *Coupling) dequeue(succeeded bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if succeeded {
		c.done[c.queue[0].Type]++
	}
	c.queue = slices.Delete(c.queue, 0, 1)
	if len(c.queue) == 0 {
		close(c.idle)
	}
}

// doTask does the work of a task, and returns its status for pvesim.Cluster.FinishTask.
func (c *Coupling) doTask(w pvesim.Work) (status string) {
	ctx, cancel := context.WithTimeout(c.ctx, workTimeout)
	defer cancel()
	began := time.Now()
	if err := taskWork(w.Type)(c.l, ctx, w); err != nil {
		status = strings.ReplaceAll(err.Error(), "\n", "; ")
	}
	c.logf("%-14s %-14s on %s: %.1f s %s", w.Type, w.ID, NodeName(w.Node), time.Since(began).Seconds(), status)
	return status
}

// runCommand is pvesim.Options.PerformCommand: the command runs on the node, as the real client.admin.
func (c *Coupling) runCommand(asked pvesim.CephCommand) (pvesim.Reply, bool) {
	ctx, cancel := context.WithTimeout(c.ctx, workTimeout)
	defer cancel()
	// The simulator is locked meanwhile, and without quorum the command would wait for minutes.
	if _, err := c.l.electedMon(ctx); err != nil {
		return pvesim.Reply{Stderr: err.Error(), Exit: 1}, true
	}
	began := time.Now()
	reply := c.l.replyTo(ctx, asked)
	c.mu.Lock()
	c.done[strings.Join(asked.Argv[:min(3, len(asked.Argv))], " ")]++
	c.mu.Unlock()
	c.logf("%s on %s: %.1f s, exit %d", strings.Join(asked.Argv, " "), NodeName(asked.Node), time.Since(began).Seconds(), reply.Exit)
	return reply, true
}

// replyTo runs a command of Ceph. The ceph program needs a second of CPU time to start, so questions go to the lab's client first.
func (l *Lab) replyTo(ctx context.Context, asked pvesim.CephCommand) pvesim.Reply {
	if question, ok := jsonQuestion(asked.Argv); ok {
		if answer, err := l.ceph.run(ctx, "json", question); err == nil { // else the program shows the error in its own words
			return pvesim.Reply{Stdout: answer + "\n"}
		}
	}
	var stdout, stderr bytes.Buffer
	cmd := l.Command(ctx, asked.Node, asked.Argv...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	reply := pvesim.Reply{Stdout: stdout.String(), Stderr: stderr.String()}
	if ended, ok := errors.AsType[*exec.ExitError](err); ok && ended.Exited() {
		reply.Exit = ended.ExitCode()
	} else if err != nil {
		reply = pvesim.Reply{Stderr: err.Error(), Exit: 255}
	}
	return reply
}

// jsonQuestion returns the arguments of a call of ceph that only reads, and that monitors or managers answer in JSON.
func jsonQuestion(argv []string) (question string, ok bool) {
	args, isCeph := strings.CutPrefix(strings.Join(argv, " "), "ceph ")
	question, inJSON := strings.CutSuffix(args, " --format json")
	return question, isCeph && !strings.HasPrefix(args, "tell ") && (inJSON || strings.HasPrefix(args, "osd ok-to-stop "))
}

// switchOSD is pvesim.Options.PerformOSD.
func (c *Coupling) switchOSD(w pvesim.OSDWork) error {
	ctx, cancel := context.WithTimeout(c.ctx, workTimeout)
	defer cancel()
	switch w.Verb {
	case "start":
		return c.l.StartOSD(ctx, w.Node, w.OSD)
	case "stop":
		return c.l.StopDaemon(ctx, w.Node, fmt.Sprint("osd.", w.OSD), syscall.SIGTERM)
	}
	return c.l.EraseOSD(ctx, w.Node, w.OSD)
}

// askCeph is pvesim.Options.AskCeph. Until the first monitor exists, the simulator answers.
func (c *Coupling) askCeph(command string) ([]byte, error) {
	if c.Done()[taskCreateMon] == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(c.ctx, workTimeout)
	defer cancel()
	return c.l.AskCeph(ctx, command)
}
