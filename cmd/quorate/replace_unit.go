package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// replacementName is the name of a replacement in a runner.Request.
const replacementName = "replacement"

// A replacementInput is what a unit gets from the command. It has secrets, and is never stored. Both programs have the same version.
type replacementInput struct {
	Call        *replacement
	Confirmed   *engine.Plan // nil with --yes
	Ignore      []string     // preflight checks
	Password    string       // of root on the new machine
	APIPassword string       // of the cluster file, for the join; the new machine may not reach the members over SSH
	ProgramPath string       // of the command; it decides whether the nodes get a package or a copy
	FileName    string       // of the cluster file, or ""
	FileText    []byte

	WorkDir, StateDir string            // of a command on the node of the unit
	Files             map[string][]byte // that a command on another machine has read for its plan
}

// replacementWork returns the operation of a unit. The command has made a plan, so an error before this unit has the same plan is
// probably one of this node. The unit then leaves the work to the command.
func (n nodeConnector) replacementWork(r runner.Request) runner.Work {
	return func(stoppable context.Context, job operation.Job, onEvent func(ui.Event)) (runner.Report, error) {
		// A change that has begun must be completed. So ctx ends only at the deadline, and not with a request to stop.
		deadline, _ := stoppable.Deadline()
		ctx, cancel := context.WithDeadline(context.WithoutCancel(stoppable), deadline)
		defer cancel()

		u := &replacementUnit{request: r}
		u.do = func(work runner.Work) (runner.Report, error) { return work(stoppable, job, onEvent) }
		c, err := n.describe(ctx, r.Transport)
		if err == nil {
			err = u.plan(ctx, c)
		}

		switch {
		case u.report != nil:
			return u.report, nil
		case stoppable.Err() != nil:
			return nil, fmt.Errorf("%w: nothing was changed", stoppable.Err())
		}
		return runner.Rendered{Result: runner.Result{Declined: true, Exit: exitFailed, Error: n.redact.Clean(plain(err))}}, nil
	}
}

// A replacementUnit is the provision.JobRunner of the unit.
type replacementUnit struct {
	request runner.Request
	in      replacementInput
	node    string
	do      func(runner.Work) (runner.Report, error)
	report  runner.Report // nil if the work has not begun
}

// plan makes the plan again, with the logins of this node. The session then calls Run.
func (u *replacementUnit) plan(ctx context.Context, c connection) (err error) {
	if err := json.Unmarshal(u.request.Input, &u.in); err != nil {
		return fmt.Errorf("read the input of the unit: %w", err)
	}
	if err := os.Chdir(cmp.Or(u.in.WorkDir, ".")); err != nil {
		return err
	}

	u.node = runner.OwnNode(ctx, localMembers, c.spec.Metadata.Name, c.spec.NodeNames())
	if c.spec, err = u.in.clusterFile(c.spec); err != nil {
		return err
	}

	c.redact.Add(u.in.APIPassword)
	c.how.SSHPassword = u.in.Password
	c.how.Confirm = u.in.confirmHostKeys
	if c.fleet, err = provision.Connect(ctx, c.spec, c.terminal, c.redact, c.how); err != nil {
		return err
	}
	defer c.fleet.Close()
	_, err = u.in.Call.run(ctx, c, u.session)
	return err
}

// session has no output: the command has shown the plan, and gets the events and the result from the runner.
func (u *replacementUnit) session(c connection) *provisionSession {
	s := &provisionSession{
		Spec:      c.spec,
		Nodes:     c.fleet,
		Clock:     wait.WallClock{},
		Resolver:  c.terminal,
		Redact:    c.redact,
		Files:     provision.OSFiles{},
		StateDir:  u.in.StateDir,
		RecordDir: filepath.Join(c.dir, "operations", u.request.ID),
		Ignore:    u.in.Ignore,
		Wait:      u.request.Wait,
		Out:       io.Discard,
		Err:       io.Discard,
		Runner:    u,
		Flags:     steps.Flags{BySSH: c.how.Via == nodes.ViaSSH, RotateCA: u.in.Call.RotateCA, JoinPassword: pve.NewSecret(u.in.APIPassword)},
		Options:   engine.Options{Parallel: jobParallel},
	}
	if s.StateDir == "" { // the command runs on another machine
		s.StateDir = c.dir
		s.Files = runner.NewFileCopies(u.in.Files)
	}

	// The plan must equal that of the command, so it uses the path of the command's program, and not that of the unit.
	own := steps.RunningProgram()
	s.Program = func() (steps.Program, error) {
		p, err := own()
		p.Path = u.in.ProgramPath
		return p, err
	}
	return s
}

func (*replacementUnit) Prepare(context.Context, *engine.Plan) {}

// Run makes the changes, if they are those that the user has confirmed.
func (u *replacementUnit) Run(ctx context.Context, job provision.PlannedJob) (_ int, err error) {
	if u.in.Confirmed != nil && !job.Plan.Matches(u.in.Confirmed) {
		return exitFailed, errors.New("its plan differs from the confirmed one")
	}
	u.report, err = u.do(job.Work(ctx, u.in.Confirmed, u.node))
	return 0, err
}

// clusterFile returns the cluster file of the user with the logins and addresses of own, the file of this node.
func (in replacementInput) clusterFile(own *spec.Cluster) (*spec.Cluster, error) {
	if in.FileName == "" {
		return own, nil
	}
	file, err := spec.Parse(in.FileName, in.FileText)
	if err != nil {
		return nil, err
	}
	file.Spec.Access = own.Spec.Access
	for i := range file.Spec.Nodes {
		n := &file.Spec.Nodes[i]
		n.Endpoint = spec.Endpoint{} // it can be a tunnel on the machine of the command
		if member, ok := own.Node(n.Name); ok && member.Management != n.Management {
			n.Endpoint = spec.Endpoint{API: net.JoinHostPort(member.Host(), pve.DefaultPort), SSH: member.Host()}
		}
	}
	return file, nil
}

// confirmHostKeys accepts only the key of the new machine that the user has confirmed.
func (in replacementInput) confirmHostKeys(keys []nodes.HostKey) error {
	for _, k := range keys {
		if k.Fingerprint != in.Call.HostKey {
			return fmt.Errorf("the SSH host key %s was not confirmed", k.Fingerprint)
		}
	}
	return nil
}
