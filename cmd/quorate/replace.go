package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/command/status"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// A replacement is a call of `osd replace`, `node add` or `node remove`. The command makes the plan and asks the user. Then it sends
// this value, with the user's answers, as JSON to a systemd unit on a node, which plans again and makes the changes.
type replacement struct {
	OSD *steps.OSDReplacement // for `osd replace`

	Address string // for `node add`
	NICs    []spec.NIC
	HostKey string // the fingerprint of the new machine's SSH host key, once the user has confirmed it

	Node string // the node that leaves or joins
	// StaysOff is the name with which the user confirms that a dead node stays off.
	StaysOff string
	Package  string
	RotateCA bool
	Accept   []string
}

// describe returns the kind of the operation, and its command line as messages show it.
func (r *replacement) describe() (progress.Kind, string) {
	switch {
	case r.OSD != nil:
		return progress.OSD, fmt.Sprint("osd replace ", r.OSD.ID) + listFlag("--disk", splitList(r.OSD.Disk)) + listFlag("--db-disk", splitList(r.OSD.DBDisk))
	case r.Address != "":
		return progress.Node, "node add " + r.Address + listFlag("--accept", r.Accept)
	}
	return progress.Node, "node remove " + r.Node + listFlag("--accept", r.Accept)
}

// run makes the plan of the replacement, in a session that it gets from the parameter session. The session then passes the plan to its
// provision.JobRunner, which carries it out. In the command that is a replacementStarter, and in the systemd unit a replacementUnit.
func (r *replacement) run(ctx context.Context, conn connection, session func(connection) *provisionSession) (int, error) {
	switch {
	case r.OSD != nil:
		return session(conn).ReplaceOSD(ctx, r.OSD)
	case r.Address == "":
		return session(conn).RemoveNode(ctx, r.nodeChange(conn.terminal), r.Accept)
	}
	return r.addNode(ctx, conn, session)
}

// addNode finds the new machine, and then runs `node add` over a second connection, which includes that machine.
func (r *replacement) addNode(ctx context.Context, conn connection, session func(connection) *provisionSession) (int, error) {
	if ssh := &conn.spec.Spec.Access.SSH; ssh.Password.IsZero() && os.Getenv(rootPasswordVariable) != "" {
		ssh.Password = spec.SecretEnv(rootPasswordVariable)
	}
	machine, err := session(conn).FindMachine(ctx, r.Address, conn.options)
	if err != nil {
		return exitUnreachable, errors.New(conn.redact.Clean(err.Error()))
	}
	r.Node = machine.Name
	r.HostKey = machine.HostKey

	if conn.fleet, err = provision.Connect(ctx, provision.WithNode(conn.spec, machine), conn.terminal, conn.redact, conn.options); err != nil {
		return exitUnreachable, err
	}
	defer conn.fleet.Close()
	s := session(conn)
	s.Accept = r.Accept
	return s.AddNode(ctx, r.nodeChange(conn.terminal), machine, r.NICs)
}

// nodeChange returns the options for adding or removing the node. If the session asks the user to confirm that a dead node stays off, the
// answer is stored in r.StaysOff, because the unit cannot ask again.
func (r *replacement) nodeChange(terminal *provision.Terminal) provision.NodeChange {
	ask := func(question string) (_ string, err error) {
		r.StaysOff, err = terminal.Ask(question)
		return r.StaysOff, err
	}
	return provision.NodeChange{Node: r.Node, StaysOff: r.StaysOff, Ask: ask, Package: r.Package}
}

// runReplacement shows the plan of a replacement, asks, and runs the replacement as a long operation.
func (f *provisionFlags) runReplacement(stdout, stderr io.Writer, r *replacement) (int, error) {
	return f.withConnection(stderr, func(ctx context.Context, conn connection) (int, error) {
		d, end := newDisplay(ctx, f.connectionFlags, conn, stdout, stderr, true)
		defer end()
		if d.format == provision.FormatJSON {
			d.cluster.OnEvent = func(ui.Event) {} // like `provision apply`, show no progress with JSON output
		}

		// `node add` calls newSession again with a connection that includes the new machine. The display must use that one too.
		newSession := func(conn connection) *provisionSession {
			d.connection = conn
			d.cluster.Nodes = conn.fleet
			s := f.session(stdout, stderr, conn)
			files := &runner.FileRecorder{Files: s.Files}
			s.Files = files
			s.RotateCA = r.RotateCA
			s.Runner = &replacementStarter{display: d, call: r, session: s, fileText: f.fileText, files: files}
			return s
		}
		return r.run(ctx, conn, newSession)
	})
}

// A replacementStarter is the provision.JobRunner in the command that the user has typed. It hands the confirmed plan to a unit on a
// node.
type replacementStarter struct {
	*display
	call     *replacement
	session  *provisionSession
	fileText []byte
	files    *runner.FileRecorder
	host     runner.Host
}

// Prepare chooses the node that runs the unit, and shows the critical problems of the cluster below the plan. It first removes the node
// that leaves or joins from s.cluster, so that this node does not run the unit or write the progress record in /etc/pve.
func (s *replacementStarter) Prepare(ctx context.Context, p *engine.Plan) {
	s.cluster.Names = slices.DeleteFunc(s.session.Spec.NodeNames(), func(name string) bool { return name == s.call.Node })
	if s.cluster.OwnNode == s.call.Node {
		s.cluster.OwnNode = ""
	}

	changes := p.Changes(engine.Create, engine.Update)
	if len(changes) == 0 {
		return
	}

	// If a change writes a file on the user's machine and that is not a node, a unit cannot make it. Leave s.host empty then, so that the
	// work runs in this process.
	localWrite := slices.IndexFunc(changes, steps.WritesLocalFile)
	if localWrite >= 0 && s.cluster.OwnNode == "" {
		s.client().WarnAttached("only this machine can " + changes[localWrite].Text + "; to avoid that, run the command on a node that stays")
	} else {
		s.host = s.client().ChooseHost("")
	}
	s.showCriticalProblems(ctx)
}

// showCriticalProblems prints the critical problems of the cluster, after the plan and after the result. It writes to stderr, so that
// JSON on stdout stays valid.
func (s *replacementStarter) showCriticalProblems(ctx context.Context) {
	text := status.CriticalText(status.CriticalProblems(ctx, s.cluster))
	fmt.Fprint(s.stderr, s.redact.Clean(text))
}

// Run starts the unit and follows it. If no unit can do the work, this process does it.
func (s *replacementStarter) Run(ctx context.Context, job provision.PlannedJob) (int, error) {
	var confirmed *engine.Plan
	if s.session.Confirm != nil {
		confirmed = job.Plan
	}

	r := runner.Request{ID: runner.NewID(time.Now()), Name: replacementName, Transport: s.options.Via, Who: runner.Caller(), Wait: s.session.Wait}
	r.Kind, r.Command = s.call.describe()
	var err error
	if r.Input, err = s.input(confirmed); err != nil {
		return s.fail(err)
	}

	client := s.client()
	result, ran := client.RunUnit(ctx, s.host, r, func(e ui.Event) {
		job.Record(e)
		s.cluster.OnEvent(e)
	})
	if !ran {
		result = client.RunAttached(r, job.Work(ctx, confirmed, client.Machine()))
	}

	code, err := s.write(result)
	if s.interruptible.Err() == nil {
		s.showCriticalProblems(s.interruptible)
	}
	return code, err
}

// input returns the replacementInput for the unit, as JSON.
func (s *replacementStarter) input(confirmed *engine.Plan) (_ []byte, err error) {
	in := replacementInput{Call: s.call, Confirmed: confirmed, Ignore: s.session.Ignore, FileName: s.spec.File(), FileText: s.fileText}
	if in.ProgramPath, err = os.Executable(); err != nil {
		return nil, err
	}

	if s.call.Address != "" { // only `node add` needs passwords
		in.APIPassword = s.fleet.APIPassword()
		in.Password = cmp.Or(s.fleet.SSHPassword(), s.terminal.Answered(nodes.PasswordQuestion("root")))
	}

	// A unit on another machine gets copies of the files that the plan has read. A unit on this node reads the files itself.
	if s.cluster.OwnNode == "" {
		in.Files = s.files.Recorded()
	} else {
		in.StateDir = s.stateDir
		in.WorkDir, _ = os.Getwd() // it fails for a removed directory, which has no files to read anyway
	}
	return json.Marshal(in)
}
