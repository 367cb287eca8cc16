package connect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"sync"
	"syscall"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/ui/cli"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// A Request has the arguments of the command. An empty field keeps what an earlier run has set.
type Request struct {
	Node        string // a host name, an address or an alias of SSH; with a token also HOST:PORT
	Name        string // of the instance, and the value of the label cluster
	PageAddress string // the host in the link to the status page
	Prometheus  string // the URL of a Prometheus that runs elsewhere
	Fingerprint string // of the certificate of Node, confirmed by the user
	CAFile      string // has the CA of the certificates of the nodes

	PBSTokenFile string // has tokens of Proxmox Backup Server

	Notify           []string
	Heartbeat        string
	ReplaceRules     bool
	EditManagedFiles bool
}

// A Run is one run of the command.
type Run struct {
	Request
	Machine   *machine.Machine
	Program   string      // the path of the running program
	Commands  cli.Program // its commands and flags, for the files of flags
	FirstPort int         // of the first instance

	// LogIn prepares the SSH connection to a node, whose API it reaches with pvesh. The Run closes it.
	LogIn func(ctx context.Context, node string) (*nodes.Fleet, error)
	// ReadToken returns the user's token as ID=SECRET. If it is set, the Run uses no SSH.
	ReadToken func(context.Context) (string, error)
	// AskPBSToken asks for a secret. If it is set, the Run asks for the token of each Proxmox Backup Server.
	AskPBSToken func(ctx context.Context, question string) (string, error)
	LookupHost  func(ctx context.Context, host string) ([]string, error) // for the addresses of messages
	ConfirmKeys func([]nodes.HostKey) error
	Confirm     func(question string) (bool, error)   // nil: the plan needs no confirmation
	Ask         func(question string) (string, error) // nil: each question gets its default
	Stop        <-chan struct{}                       // closing it ends the run after the current change; can be nil

	Out, Err                  io.Writer // results, and progress
	Redact                    *ui.Redactor
	Terminal, Colour, Verbose bool

	fleet   *nodes.Fleet // nil before the login over SSH
	touched bool         // the run may have changed something

	isForAll   bool // the run sets up each cluster, one after the other
	isDeclined bool // a plan was not confirmed
}

// Connect sets up or upgrades one cluster, or all, and returns the exit code.
func (r *Run) Connect(ctx context.Context) (int, error) { return r.exclusively(ctx, r.connect) }

// Remove undoes what Connect has done for an instance, and returns the exit code.
func (r *Run) Remove(ctx context.Context) (int, error) { return r.exclusively(ctx, r.remove) }

// exclusively calls do while no other run can start. The error has no secret.
func (r *Run) exclusively(ctx context.Context, do func(context.Context) error) (int, error) {
	if err := checkNode(r.Node); err != nil {
		return r.fail(err)
	}
	r.Node = plainNode(r.Node)
	if err := r.check(ctx); err != nil {
		return r.fail(err)
	}

	lock, err := os.OpenFile(r.Machine.Path("/run/quorate-connect.lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return r.fail(err)
	}
	defer lock.Close() // the kernel also releases the lock when the process is killed
	if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) != nil {
		return operation.ExitPreflight, errors.New("another run of this command is changing this machine: wait until it has ended")
	}

	err = do(ctx)
	r.logOut()
	return r.fail(err)
}

// logOut closes the connection over SSH, if there is one.
func (r *Run) logOut() {
	if r.fleet != nil {
		_ = r.fleet.Close() // never fails
	}
	r.fleet = nil
}

// validName is short enough for the user quorate-NAME of the unit.
var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,22}$`)

// usage returns the error for arguments that are wrong, or do not suffice.
func usage(text string) error { return &operation.UsageError{Text: text} }

// check returns an error if the command cannot run on this machine.
func (r *Run) check(ctx context.Context) error {
	if !r.Machine.Exists("/run/systemd/system") {
		return errors.New("this machine does not run systemd: docs/guides/containers.md describes the setup with Docker Compose")
	}

	const oldestSystemd = 252 // for the credentials of the unit
	version, err := r.Machine.SystemdVersion(ctx)
	if err != nil {
		return err
	}
	if version < oldestSystemd {
		return fmt.Errorf("this machine has systemd %d, and the service needs %d or newer, as in Debian 12: use a newer system", version, oldestSystemd)
	}

	ofPackage, err := r.Machine.Unit(ctx, "quorate.service")
	if err != nil {
		return err
	}
	if ofPackage.Exists {
		return errors.New("this machine has quorate.service, the exporter of a node, whose program would be replaced: " +
			"use a machine outside the cluster")
	}
	return nil
}

// fail returns the exit code for an error, and the error without secrets. err can be nil.
func (r *Run) fail(err error) (int, error) {
	code := engine.ExitCode(err, r.touched, isUnreachable)
	if err != nil && r.isStopped() { // a question or a login that was interrupted fails with another error
		code = operation.ExitInterrupted
	}

	switch {
	case err == nil:
		return code, nil
	case code == operation.ExitInterrupted && !r.touched:
		return code, errors.New("interrupted: nothing was changed")
	}
	return code, errors.New(r.Redact.Clean(err.Error()))
}

func (r *Run) isStopped() bool {
	select {
	case <-r.Stop:
		return true
	default:
		return false
	}
}

// println writes a line of the result. The program that reads the output may have closed the pipe, so errors are ignored.
func (r *Run) println(line string) {
	_, _ = io.WriteString(r.Redact.Writer(r.Out), plaintext.Lines(line)+"\n")
}

// report writes a line of the progress.
func (r *Run) report(line string) {
	_, _ = io.WriteString(r.Redact.Writer(r.Err), plaintext.Lines(line)+"\n")
}

// confirm shows the plan of some steps, and asks whether to apply it.
func (r *Run) confirm(ctx context.Context, cluster string, steps []engine.Step) (*engine.Plan, error) {
	ctx, cancel := engine.UntilStop(ctx, r.Stop)
	defer cancel()
	plan, err := engine.MakePlan(ctx, steps, r.options(cluster))
	if err != nil {
		return nil, err
	}
	if err := plan.WriteText(r.Redact.Writer(r.Out), r.Colour); err != nil {
		return nil, err
	}
	if err := plan.Blocked(); err != nil {
		return nil, err
	}
	if plan.Writes() == 0 || r.Confirm == nil {
		return plan, nil
	}

	yes, err := r.Confirm("Apply this plan?")
	if err == nil && !yes {
		err = errors.New("not confirmed: nothing was changed")
	}
	r.isDeclined = err != nil
	return plan, err
}

// apply makes the changes of the steps, and shows the progress.
func (r *Run) apply(ctx context.Context, plan *engine.Plan, steps []engine.Step) error {
	printer := &ui.Printer{Out: r.Redact.Writer(r.Err), Terminal: r.Terminal, Verbose: r.Verbose, Percent: true}
	defer printer.Close()
	refreshing, stop := context.WithCancel(ctx)
	var refresh sync.WaitGroup
	refresh.Go(func() { printer.Refresh(refreshing) })
	defer refresh.Wait()
	defer stop()

	opt := r.options(plan.Cluster)
	opt.Shown = plan
	opt.OnEvent = printer.Print
	result, err := engine.Apply(ctx, steps, nil, opt)
	r.touched = r.touched || result.Touched
	const next = "run the same command again; it continues where this run stopped"
	switch {
	case err == nil, !result.Touched:
		return err
	case r.isStopped(): // Ctrl-C also ends the program of the current change, such as apt-get
		return operation.ErrInterrupted
	case len(result.Failed) > 0: // the errors are on the screen already
		return errors.New("the run stopped in the step " + result.Failed[0].Step + "\nnext: correct the cause and " + next)
	}
	return fmt.Errorf("%w\nnext: %s", err, next)
}

func (r *Run) options(cluster string) engine.Options {
	return engine.Options{Cluster: cluster, Clock: r.Machine.Clock, Stop: r.Stop}
}

// inOrder lets each step need all steps before it, so that a run ends at its first error.
func inOrder(steps []engine.Step) []engine.Step {
	for i := 1; i < len(steps); i++ {
		steps[i].Needs = append(steps[i].Needs, steps[i-1].Name)
	}
	return steps
}
