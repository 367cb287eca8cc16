package main

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

// connectionFlags are the flags for the connection to a cluster, and for the output.
type connectionFlags struct {
	file, transport, state, format   *string
	timeout                          *time.Duration
	noColor, verbose, acceptHostKeys *bool
	wait                             *bool         // --wait for another run; nil for a command that changes nothing
	host                             *string       // --host; nil for a command that needs a cluster file
	machines                         *spec.Cluster // set by `provision init`: connect to these new machines, and read no cluster file
	isFileNamed                      bool          // -f was given
	fileText                         []byte        // the content of the cluster file, if the connection uses one
	tokenFile, caFile                string        // replace the login and the CA of the cluster file, unless they are ""
}

// newConnectionFlags adds the flags of a command that needs a cluster file. formats are the values of --output, the first being the
// default; without formats, there is no such flag.
func newConnectionFlags(c *kingpin.CmdClause, formats ...string) *connectionFlags {
	f := &connectionFlags{
		file:           specFlag(c),
		transport:      c.Flag("transport", "How to reach the Proxmox VE API: api (HTTPS) or ssh (pvesh over SSH). Without a password or token in the cluster file, api logs in with SSH as root.").Default(nodes.ViaAPI).Enum(nodes.ViaAPI, nodes.ViaSSH),
		state:          c.Flag("state-dir", "Directory for the records of runs (default ~/.local/state/quorate).").PlaceHolder("DIR").String(),
		timeout:        durationFlag(c.Flag("timeout", "Stop the command after this time.").Default("60m")),
		acceptHostKeys: c.Flag("accept-new-host-keys", "Accept the SSH host keys of new machines without asking. A changed key is still refused.").Bool(),
		noColor:        c.Flag("no-color", "Do not use colors. The environment variable NO_COLOR does the same.").Bool(),
		verbose:        c.Flag("verbose", "Also show tasks and their progress.").Short('v').Bool(),
	}
	c.GetFlag("file").IsSetByUser(&f.isFileNamed)
	if len(formats) > 0 {
		f.format = outputFlag(c, formats...)
	}
	return f
}

// addTokenFlags adds the flags with which a command that only reads can use another login than that of the cluster file.
func (f *connectionFlags) addTokenFlags(c *kingpin.CmdClause) {
	c.Flag("token-file", "Log in with the API token in this file (USER@REALM!ID=SECRET), and use no SSH. Replaces the logins of the cluster file.").PlaceHolder("FILE").StringVar(&f.tokenFile)
	c.Flag("ca-file", "Verify the certificates of the API with this copy of /etc/pve/pve-root-ca.pem.").PlaceHolder("FILE").StringVar(&f.caFile)
}

func outputFlag(c *kingpin.CmdClause, formats ...string) *string {
	return c.Flag("output", "Output format: "+strings.Join(formats, ", ")+".").Short('o').Default(formats[0]).Enum(formats...)
}

// hostFlag adds --host, for commands that need no cluster file. They read the list of nodes from the cluster.
func hostFlag(c *kingpin.CmdClause) *string {
	return c.Flag("host", "Connect to this node over SSH as root, and read the list of nodes there. Not needed on a node of the cluster.").PlaceHolder("NODE").String()
}

// newRunningClusterFlags adds the connection flags and --host, for commands that work on a running cluster and need no cluster file.
func newRunningClusterFlags(c *kingpin.CmdClause, formats ...string) *connectionFlags {
	f := newConnectionFlags(c, formats...)
	f.host = hostFlag(c)
	return f
}

// newClusterChangeFlags adds the flags of newRunningClusterFlags and --wait, for commands that change the cluster.
func newClusterChangeFlags(c *kingpin.CmdClause, formats ...string) *connectionFlags {
	f := newRunningClusterFlags(c, formats...)
	f.wait = waitFlag(c)
	return f
}

func waitFlag(c *kingpin.CmdClause) *bool {
	return c.Flag("wait", "If another run is changing the cluster, wait until it ends.").Bool()
}

// A connection is the access of a command to all nodes of a cluster.
type connection struct {
	spec      *spec.Cluster
	fleet     *nodes.Fleet
	terminal  *provision.Terminal
	redact    *ui.Redactor
	stateDir  string          // the state directory, for the records of runs
	interrupt context.Context // ends at the first SIGINT or SIGTERM; the second signal ends the context of the command
	options   provision.Connection
}

// clusterFlags returns the flags to add to a suggested command, so that it finds the same cluster: " --host NODE", " -f FILE" or "".
func (f *connectionFlags) clusterFlags() string {
	if f.host != nil && *f.host != "" {
		return " --host " + *f.host
	}
	if !describesCluster(*f.file) {
		return ""
	}
	return " -f " + *f.file
}

// withConnection finds the cluster, prepares the connections to its nodes, and calls do. The context of do ends at --timeout or at the
// second signal. It returns the exit code and the error of the command.
func (f *connectionFlags) withConnection(stderr io.Writer, do func(context.Context, connection) (int, error)) (code int, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()
	stop := runner.WatchInterrupts(ctx, cancel)

	dir, err := f.stateDir()
	if err != nil {
		return exitFailed, err
	}

	redact := &ui.Redactor{}
	terminal := &provision.Terminal{In: os.Stdin, Out: stderr, Stop: stop.Done()}
	level := slog.LevelWarn
	if *f.verbose {
		level = slog.LevelInfo
	}
	how := provision.Connection{
		Via:       *f.transport,
		AgentSock: os.Getenv("SSH_AUTH_SOCK"),
		StateDir:  dir,
		Now:       time.Now,
		Confirm:   terminal.HostKeys(*f.acceptHostKeys),
		Log:       slog.New(slog.NewTextHandler(stderr, &slog.HandlerOptions{Level: level})),
	}

	c := f.machines
	if c == nil {
		reading, endReading := engine.UntilStop(ctx, stop.Done())
		c, code, err = f.cluster(reading, terminal, redact, &how)
		endReading()
		if err != nil && stop.Err() != nil {
			return operation.ExitInterrupted, operation.ErrInterrupted
		}
		if err != nil {
			return code, err
		}
	}

	if f.tokenFile != "" {
		if how.Via == nodes.ViaSSH {
			return exitSyntax, errors.New("--token-file uses no SSH: remove --transport ssh")
		}
		c.UseToken(spec.SecretFile(f.tokenFile))
	}
	if f.caFile != "" {
		c.UseCA(f.caFile)
	}

	fleet, err := provision.Connect(ctx, c, terminal, redact, how)
	// ./cluster.yaml names a secret that is not set. If this command also works without a cluster file (it has --host), try the login of
	// root on this node instead.
	if errors.Is(err, spec.ErrNotSet) && f.host != nil && c.File() == defaultFile {
		if err = useLoginOfNode(ctx, c, provision.OnThisNode(), dir, err); err == nil {
			how.Tickets = true
			fleet, err = provision.Connect(ctx, c, terminal, redact, how)
		}
	}
	if err != nil {
		return exitUnreachable, err
	}
	defer fleet.Close()

	return do(ctx, connection{spec: c, fleet: fleet, terminal: terminal, redact: redact, stateDir: dir, interrupt: stop, options: how})
}

var errNoCluster = errors.New("no cluster found: run the command on a node of the cluster, or use --host NODE or -f FILE")

// cluster returns the description of the cluster. It reads it from the node of --host if that is given, else from the cluster file, and
// else from the node on which the command runs.
//
// Without a cluster file there is no password, so it sets how.Tickets: root then logs in to the API over SSH. The returned exit code
// applies only if there is an error.
func (f *connectionFlags) cluster(ctx context.Context, terminal *provision.Terminal, redact *ui.Redactor, how *provision.Connection) (*spec.Cluster, int, error) {
	if f.host != nil && *f.host != "" {
		how.Tickets = true
		c, err := provision.FileFromNode(ctx, *f.host, terminal, redact, *how)
		return c, exitUnreachable, err
	}

	c, text, err := readSpecAndText(*f.file)
	needsFile := f.host == nil
	if needsFile || *f.file != defaultFile || describesCluster(*f.file) {
		f.fileText = text
		if err == nil && !needsFile && !f.isFileNamed {
			if err := checkFileIsOfThisNode(ctx, c, localMembers); err != nil {
				return nil, exitSyntax, err
			}
		}
		return c, exitFailed, err
	}

	// There is neither --host nor a cluster file, so this machine has to be a node.
	how.Tickets = true
	c, err = provision.FileFromCluster(ctx, provision.OnThisNode(), how.StateDir)
	if _, serr := os.Stat(pve.DefaultFilesRoot); err != nil && errors.Is(serr, fs.ErrNotExist) {
		return nil, exitFailed, errNoCluster
	}
	return c, exitFailed, err
}

func (f *connectionFlags) colour(w io.Writer) bool {
	return isTerminal(w) && !*f.noColor && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
}

func (f *connectionFlags) stateDir() (string, error) {
	if *f.state != "" {
		return *f.state, nil
	}
	return defaultStateDir()
}

func defaultStateDir() (string, error) {
	base, err := stateHome()
	if err != nil {
		return "", errors.New("no home directory found: use --state-dir")
	}
	return filepath.Join(base, "quorate"), nil
}

// stateHome returns the directory in which the user's programs keep their state.
func stateHome() (string, error) {
	if base := os.Getenv("XDG_STATE_HOME"); base != "" {
		return base, nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(home, ".local", "state"), nil
}

func isTerminal(w io.Writer) bool {
	f, ok := w.(interface{ Fd() uintptr })
	return ok && ui.IsTerminal(f)
}
