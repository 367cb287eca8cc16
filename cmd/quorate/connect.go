package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/connect"
	"github.com/quorate/quorate/provision/connect/machine"
)

// connectFlags are the flags of `quorate connect`.
type connectFlags struct {
	connect.Request
	tokenFile                                          string
	askPBSToken                                        bool
	askToken, remove, acceptHostKeys, noColor, verbose bool
	yes                                                *bool
	timeout                                            *time.Duration
}

func newConnectCommand(app *kingpin.Application, log *promslog.Config) subcommand {
	c := app.Command("connect", "Monitor a cluster from this machine. Creates a read-only API token, starts the exporter, "+
		"sets up Prometheus and Alertmanager, and sends a test message. Shows the changes first and asks. "+
		"Run it as root, and again after an upgrade or for a new node.")
	f := &connectFlags{}
	c.Arg("node", "Log in to this node over SSH as root. A later run needs none, and is then for all clusters.").StringVar(&f.Node)
	c.Flag("notify", "Send the alerts to this address, such as ntfy://ntfy.sh/TOPIC. Mail, ntfy, Slack, Telegram and Discord work. "+
		"Repeat the flag for more addresses. Later runs keep them.").PlaceHolder("URL").StringsVar(&f.Notify)
	c.Flag("heartbeat", "Request this URL once a minute, so that a service outside notices if this machine fails. Later runs keep it; none removes it.").
		PlaceHolder("URL").StringVar(&f.Heartbeat)
	f.yes = yesFlag(c)
	c.Flag("remove", "Undo what this command has done for a cluster. Debian's packages stay installed.").BoolVar(&f.remove)
	c.Flag("replace-rules", "Replace core.yaml even if you have edited it. A copy is kept.").BoolVar(&f.ReplaceRules)
	c.Flag("edit-managed-files", "Edit prometheus.yml and alertmanager.yml even if they say that a tool such as Ansible writes them. Later runs keep it.").
		BoolVar(&f.EditManagedFiles)
	c.Flag("name", "Run only for the cluster or instance with this name. A new cluster gets it as its instance and as the label cluster (default: its own name; the first instance is pve).").
		PlaceHolder("NAME").StringVar(&f.Name)
	c.Flag("page-address", "Link to the status page with this host name or IP address (default: the address from which this machine reaches the cluster). Later runs keep it.").
		PlaceHolder("HOST").StringVar(&f.PageAddress)
	c.Flag("prometheus", "Your Prometheus runs elsewhere, at this URL: change only the exporter, and show what to add there. Later runs keep it.").
		PlaceHolder("URL").StringVar(&f.Prometheus)
	c.Flag("ask-token", "Use no SSH, and ask for an API token that you have created.").BoolVar(&f.askToken)
	c.Flag("token-file", "Use no SSH, and read the API token USER@REALM!NAME=SECRET from this file.").PlaceHolder("FILE").StringVar(&f.tokenFile)
	c.Flag("fingerprint", "With a token: accept the node's certificate with this SHA-256 fingerprint without asking.").
		PlaceHolder("SHA256").StringVar(&f.Fingerprint)
	c.Flag("ca-file", "Trust the CA in this file for the certificates of the nodes, so that they can be renewed. Later runs keep it.").
		PlaceHolder("FILE").StringVar(&f.CAFile)
	c.Flag("ask-pbs-token", "Check the backups on Proxmox Backup Server: show the commands that create a token there, and ask for it. Later runs keep it.").
		BoolVar(&f.askPBSToken)
	c.Flag("pbs-token-file", "Read that token from this file. For several servers, each line has a server and its USER@REALM!NAME=SECRET.").
		PlaceHolder("FILE").StringVar(&f.PBSTokenFile)
	c.Flag("accept-new-host-keys", "Accept the SSH host key of a new node without asking. A changed key is still refused.").BoolVar(&f.acceptHostKeys)
	f.timeout = durationFlag(c.Flag("timeout", "Stop the command after this time.").Default("60m"))
	c.Flag("no-color", "Do not use colors. The environment variable NO_COLOR does the same.").BoolVar(&f.noColor)
	c.Flag("verbose", "Also show the progress of each change.").Short('v').BoolVar(&f.verbose)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		if err := f.check(); err != nil {
			return exitSyntax, err
		}
		if runtime.GOOS != "linux" || os.Geteuid() != 0 {
			return exitFailed, errors.New("this command installs services: run it as root, on a Linux machine with systemd")
		}
		return f.run(stdout, stderr, log)
	}}
}

func (f *connectFlags) check() error {
	hasToken := f.askToken || f.tokenFile != ""
	hasSettings := len(f.Notify) > 0 || f.Heartbeat != "" || f.PageAddress != "" || f.Prometheus != "" || f.EditManagedFiles || f.CAFile != ""
	switch {
	case f.askToken && f.tokenFile != "":
		return errors.New("use either --ask-token or --token-file")
	case f.askPBSToken && f.PBSTokenFile != "":
		return errors.New("use either --ask-pbs-token or --pbs-token-file")
	case f.Fingerprint != "" && !hasToken:
		return errors.New("--fingerprint needs --token-file or --ask-token")
	case f.remove && (hasSettings || hasToken || f.askPBSToken || f.PBSTokenFile != ""):
		return errors.New("--remove takes only a node or --name: leave out the other settings")
	case f.Prometheus == "":
		return nil
	}
	if url, _ := nodes.ParsePrometheusFlag(f.Prometheus); url == "" {
		return errors.New("--prometheus needs a URL without a login, such as http://prometheus.example.org:9090")
	}
	return nil
}

func (f *connectFlags) run(stdout, stderr io.Writer, log *promslog.Config) (int, error) {
	program, err := os.Executable()
	if err != nil {
		return exitFailed, err
	}

	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()
	stop := runner.UntilHangup(runner.WatchInterrupts(ctx, cancel))
	// A program that reads the output, such as tee, ends at the same signal. The current change must still end.
	defer context.AfterFunc(stop, func() { signal.Ignore(syscall.SIGPIPE) })()

	redact := &ui.Redactor{}
	log.Writer = redact.Writer(stderr)
	logger := promslog.New(log)
	terminal := &provision.Terminal{In: os.Stdin, Out: stderr, Stop: stop.Done()}

	r := &connect.Run{
		Request:     f.Request,
		Machine:     &machine.Machine{Run: machine.Exec, Clock: wait.WallClock{}, Log: logger},
		Program:     program,
		Commands:    describeCopy(),
		FirstPort:   nodes.ExporterPort,
		LogIn:       sshLogin(terminal, redact, logger, f.acceptHostKeys),
		LookupHost:  net.DefaultResolver.LookupHost,
		ConfirmKeys: terminal.HostKeys(false),
		Stop:        stop.Done(),
		Out:         stdout,
		Err:         stderr,
		Redact:      redact,
		Terminal:    isTerminal(stderr),
		Colour:      (&connectionFlags{noColor: &f.noColor}).colour(stdout),
		Verbose:     f.verbose,
	}
	if !*f.yes {
		r.Confirm = terminal.Confirm
	}
	if !*f.yes && ui.IsTerminal(terminal.In) {
		r.Ask = terminal.Ask
	}
	if f.askToken || f.tokenFile != "" {
		r.ReadToken = func(ctx context.Context) (string, error) { return f.readToken(ctx, terminal) }
	}
	if f.askPBSToken {
		if !ui.IsTerminal(terminal.In) {
			return exitSyntax, errors.New("no terminal to ask for the token: use --pbs-token-file")
		}
		r.AskPBSToken = terminal.Prompt
	}

	if f.remove {
		return r.Remove(ctx)
	}
	return r.Connect(ctx)
}

// sshLogin returns the function that logs in to a node, with the keys that `quorate setup --host` uses.
func sshLogin(terminal *provision.Terminal, redact *ui.Redactor, log *slog.Logger, acceptHostKeys bool) func(context.Context, string) (*nodes.Fleet, error) {
	return func(ctx context.Context, node string) (*nodes.Fleet, error) {
		return provision.LogInToNode(ctx, node, terminal, redact, provision.Connection{
			Via:       nodes.ViaSSH,
			AgentSock: os.Getenv("SSH_AUTH_SOCK"),
			Now:       time.Now,
			Confirm:   terminal.HostKeys(acceptHostKeys),
			Log:       log,
		})
	}
}

// readToken returns the user's token as ID=SECRET. No error has a part of it.
func (f *connectFlags) readToken(ctx context.Context, terminal *provision.Terminal) (string, error) {
	if f.askToken {
		if !ui.IsTerminal(terminal.In) {
			return "", errors.New("no terminal to ask for the token: use --token-file")
		}
		text, err := terminal.Prompt(ctx, "API token (USER@REALM!NAME=SECRET)")
		if err != nil {
			return "", err
		}
		id, secret, err := pve.ParseToken(text)
		if err != nil {
			return "", fmt.Errorf("the token is not valid: %w", err)
		}
		return id + "=" + secret, nil
	}

	if _, _, err := pve.ParseToken(f.tokenFile); err == nil {
		return "", errors.New("--token-file takes the name of a file: write the token into one, or use --ask-token")
	}
	data, err := textfile.Read(f.tokenFile, textfile.MaxConfig)
	if err != nil {
		return "", fmt.Errorf("read the token: %w", err)
	}
	return pve.ParseTokenFile(f.tokenFile, data)
}
