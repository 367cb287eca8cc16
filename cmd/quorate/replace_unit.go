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

// A replacementInput is what the command sends to the unit of a replacement. It contains secrets, so it is never written to a disk. Its
// format can change freely, because the command and the unit have the same version.
type replacementInput struct {
	Call        *replacement
	Confirmed   *engine.Plan // nil with --yes
	Ignore      []string     // the preflight checks whose errors are only warnings
	Password    string       // the password of root on the new machine
	APIPassword string       // from the cluster file; for the join, because the new machine may have no SSH access to members
	ProgramPath string       // the path of the command's program; it decides whether the nodes get a package or a copy
	FileName    string       // the name of the cluster file, or "" if the command uses none
	FileText    []byte

	WorkDir, StateDir string            // set only if the command runs on the node of the unit
	Files             map[string][]byte // otherwise: the files that the command has read for its plan, by path
}

// replacementWork returns the function that the unit of a replacement runs. It first makes the plan again. If that fails, the cause is
// probably on this node, because the command could make the plan. The unit then reports Result.Declined, and the command does the work
// itself.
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
		return runner.Rendered{Result: runner.Result{Declined: true, Exit: exitFailed, Error: n.redact.Clean(errorText(err))}}, nil
	}
}

// A replacementUnit is the provision.JobRunner in the systemd unit of a replacement.
type replacementUnit struct {
	request runner.Request
	in      replacementInput
	node    string
	// do runs the changes with the context, the job and the event function of the unit.
	do     func(runner.Work) (runner.Report, error)
	report runner.Report // nil if the work has not begun
}

// plan makes the plan of the replacement again, with the logins of this node. The session then calls u.Run with that plan.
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
	c.options.SSHPassword = u.in.Password
	c.options.Confirm = u.in.confirmHostKeys
	if c.fleet, err = provision.Connect(ctx, c.spec, c.terminal, c.redact, c.options); err != nil {
		return err
	}
	defer c.fleet.Close()
	_, err = u.in.Call.run(ctx, c, u.session)
	return err
}

// session returns the provisioning session of the unit. Its output is discarded: the command has already shown the plan, and gets the
// events and the result from the files of the unit.
func (u *replacementUnit) session(c connection) *provisionSession {
	s := &provisionSession{
		Spec:      c.spec,
		Nodes:     c.fleet,
		Clock:     wait.WallClock{},
		Resolver:  c.terminal,
		Redact:    c.redact,
		Files:     provision.OSFiles{},
		StateDir:  u.in.StateDir,
		RecordDir: filepath.Join(c.stateDir, "operations", u.request.ID),
		Ignore:    u.in.Ignore,
		Wait:      u.request.Wait,
		Out:       io.Discard,
		Err:       io.Discard,
		Runner:    u,
		Flags:     steps.Flags{BySSH: c.options.Via == nodes.ViaSSH, RotateCA: u.in.Call.RotateCA, JoinPassword: pve.NewSecret(u.in.APIPassword)},
		Options:   engine.Options{Parallel: jobParallel},
	}
	if s.StateDir == "" { // the command runs on another machine
		s.StateDir = c.stateDir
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

// Prepare does nothing, because the command has already chosen the node and shown the plan.
func (*replacementUnit) Prepare(context.Context, *engine.Plan) {}

// Run makes the changes, if they are those that the user has confirmed.
func (u *replacementUnit) Run(ctx context.Context, job provision.PlannedJob) (_ int, err error) {
	if u.in.Confirmed != nil && !job.Plan.Matches(u.in.Confirmed) {
		return exitFailed, errors.New("its plan differs from the confirmed one")
	}
	u.report, err = u.do(job.Work(ctx, u.in.Confirmed, u.node))
	return 0, err
}

// clusterFile returns the user's cluster file, adapted for use on this node. own is the description of the cluster that this node has read
// from /etc/pve; its logins and addresses replace those of the file. If the command has no cluster file, clusterFile returns own.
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
		n.Endpoint = spec.Endpoint{} // the user's endpoint can be a tunnel that exists only on the user's machine
		if member, ok := own.Node(n.Name); ok && member.Management != n.Management {
			n.Endpoint = spec.Endpoint{API: net.JoinHostPort(member.Host(), pve.DefaultPort), SSH: member.Host()}
		}
	}
	return file, nil
}

// confirmHostKeys decides about unknown SSH host keys in place of the user. It accepts only the key of the new machine that the user
// has confirmed.
func (in replacementInput) confirmHostKeys(keys []nodes.HostKey) error {
	for _, k := range keys {
		if k.Fingerprint != in.Call.HostKey {
			return fmt.Errorf("the SSH host key %s was not confirmed", k.Fingerprint)
		}
	}
	return nil
}
