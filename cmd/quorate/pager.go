package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/pager/relay"
	"github.com/quorate/quorate/internal/pager/remote"
	"github.com/quorate/quorate/internal/pager/selftest"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

func newPagerCommands(app *kingpin.Application) []subcommand {
	c := app.Command("pager", "Send alerts from the nodes of the cluster, with Prometheus and Alertmanager.")
	return []subcommand{newPagerInstall(c), newPagerTest(c), newPagerRelay(c), newPagerTargets(c), newPagerRepairSilences(c)}
}

func newPagerInstall(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("install", "Install Prometheus and Alertmanager on three nodes. Run it again to change the addresses for alerts. Shows the changes first and asks. docs/03-alerts.md describes the addresses.")
	f := newSetupFlags(c, newRunningClusterFlags(c, "text", "json", "jsonl"))
	f.addApplyFlags(c)
	on := c.Flag("on", "Install the pager on these nodes, separated by commas (default: the nodes with a pager or, if there are none, the first three by name).").PlaceHolder("NODE,…").String()
	addresses := c.Flag("notify", "Send alerts to this e-mail address, to ntfy://HOST/TOPIC, or to the addresses in a file, one in each line. Repeat the flag to add more. The new addresses replace the installed ones, and the plan names each one that is removed. The heartbeat stays. Without this flag, the installed addresses stay.").PlaceHolder("ADDRESS|FILE").Strings()
	heartbeat := c.Flag("heartbeat", "Request this URL once a minute. A service outside the cluster, such as healthchecks.io, can alert you when the requests stop. Later runs keep it; none removes it.").PlaceHolder("URL|none").String()
	settings := pagerSettingFlags(c)
	undo := c.Flag("undo", "Remove the pager and its data from every node that answers. The Debian packages stay installed.").Bool()

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		flags := settings()
		// Check the flags before connecting. --remote-write-replica-label needs a URL for remote write, and the cluster may have one stored
		// from an earlier run. The stored settings are not read yet, so assume that it has.
		assumed := install.Settings{RemoteWrite: "stored"}
		if _, err := assumed.With(install.SettingFlags(flags), provision.OSFiles{}.Read); err != nil {
			return exitSyntax, err
		}

		return f.withSession(stdout, stderr, func(ctx context.Context, s *provisionSession) (int, error) {
			if *undo {
				s.Undo = steps.UndoPager
				return s.Apply(ctx, nil)
			}

			p := &s.Spec.Spec.Monitoring.Pager
			if nodes := splitList(*on); len(nodes) > 0 {
				p.Nodes = nodes
			}
			if len(p.Nodes) == 0 {
				var err error
				if p.Nodes, err = s.PagerNodes(ctx); err != nil {
					return exitUnreachable, err
				}
			}
			if len(*addresses) > 0 {
				p.Notify = *addresses
			}
			p.Heartbeat = cmp.Or(*heartbeat, p.Heartbeat)

			s.Preflight = false
			s.Options.Target = []string{"pager"}
			s.Pager = flags
			s.Next = "run `quorate pager test" + f.clusterFlags() + "` and check that the messages arrive"

			code, err := s.Apply(ctx, nil)
			if err != nil || s.Confirm == nil || s.Format != provision.FormatText {
				return code, err
			}
			if yes, err := s.Confirm("Send a test message to each address now?"); err != nil || !yes {
				return code, nil // no error: the installation has succeeded, and the test is optional
			}
			return testPagers(ctx, stdout, s.Spec, s.Nodes)
		})
	}}
}

// pagerSettingFlags adds the flags whose values the cluster stores for later runs. The returned function gives their values, after the
// command line was parsed.
func pagerSettingFlags(c *kingpin.CmdClause) func() steps.PagerFlags {
	var f steps.PagerFlags
	c.Flag("retention", "Keep the data for this time, such as 90d (default: auto, which is 30d). Later runs keep this setting and the next five.").PlaceHolder("TIME|auto").StringVar(&f.Retention)
	c.Flag("disk-limit", "Limit the data of Prometheus on each node, such as 20G (default: auto, which follows the size of the cluster and the free space).").PlaceHolder("SIZE|auto").StringVar(&f.DiskLimit)
	c.Flag("memory-limit", "Limit the memory of Prometheus, such as 2G (default: auto, which follows the size of the cluster).").PlaceHolder("SIZE|auto").StringVar(&f.MemoryLimit)
	var keepGiven bool
	keep := c.Flag("keep-all-series", "In a large cluster, also store the metrics that no rule, dashboard or command reads.").IsSetByUser(&keepGiven).Bool()
	c.Flag("remote-write", "Also send the data to a store such as VictoriaMetrics, Mimir or Thanos. Write a URL with a password into a file.").PlaceHolder("URL|FILE|none").StringVar(&f.RemoteWrite)
	c.Flag("remote-write-replica-label", "Give the data of each pager this label, by which the store removes the copies, such as __replica__ for Mimir.").PlaceHolder("LABEL|none").StringVar(&f.ReplicaLabel)
	return func() steps.PagerFlags {
		if keepGiven {
			f.KeepAllSeries = keep
		}
		return f
	}
}

func newPagerTest(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("test", "Send a test alert from each node with a pager. Checks each step on its way: Prometheus, Alertmanager, and the service or mail server of each address.")
	f := newRunningClusterFlags(c)
	here := c.Flag("here", "Test only the pager of this node.").Bool()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		if *here {
			ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
			defer cancel()
			return 0, selftest.Local(func(line string) { printText(stdout, "%s\n", line) }).Test(ctx)
		}
		return f.withConnection(stderr, func(ctx context.Context, conn connection) (int, error) {
			return testPagers(ctx, stdout, conn.spec, conn.fleet)
		})
	}}
}

// testPagers runs `pager test --here` on every node that has a pager, at the same time.
func testPagers(ctx context.Context, stdout io.Writer, c *spec.Cluster, set nodes.Set) (int, error) {
	var mu sync.Mutex // guards stdout and tested
	var tested []string
	err := parallel.Each(c.NodeNames(), func(node string) error {
		program, err := remote.ProgramOf(ctx, set.Shell(node))
		if err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
		if program == "" {
			return nil
		}
		out, err := set.Shell(node).Run(ctx, nodes.Change(program, "pager", "test", "--here"))

		mu.Lock()
		defer mu.Unlock()
		tested = append(tested, node)
		for line := range strings.Lines(out.Stdout) {
			printText(stdout, "%s: %s", node, line)
		}

		if failed, ok := errors.AsType[*nodes.CommandError](err); ok {
			err = errors.New(strings.TrimSpace(failed.Stderr))
		}
		if err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
		return nil
	})

	if err != nil {
		return exitFailed, err
	}
	if len(tested) == 0 {
		return exitFailed, errors.New("no node has a pager: install it with `quorate pager install`")
	}

	slices.Sort(tested)
	printText(stdout, "The test messages of %s were accepted or queued. Check that they arrive, one from each node.\n", strings.Join(tested, ", "))
	return 0, nil
}

// newPagerRelay adds the hidden command that quorate-relay.service runs.
func newPagerRelay(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("relay", "Send the messages of Alertmanager to their addresses. The service quorate-relay runs this.").Hidden()
	file := c.Flag("notify", "Read the addresses from this file, one in each line.").Required().String()
	datacenter := c.Flag("datacenter", "Read the sender of e-mail from this copy of datacenter.cfg.").Default(notify.DatacenterConfig).String()
	state := c.Flag("state", "Write the receivers that get no messages to this file.").String()
	// The unit passes these two values as environment variables. If it passed them as flags, it could not start an earlier version of the
	// program, which does not know these flags.
	stateDir := c.Flag("state-dir", "Keep critical messages that were not sent yet in this directory.").Envar("STATE_DIRECTORY").String()
	credentials := c.Flag("credentials-dir", "Read the passwords from this directory.").Envar("CREDENTIALS_DIRECTORY").String()

	return subcommand{c, func(_, stderr io.Writer) (int, error) {
		text, err := textfile.Read(*file, textfile.MaxConfig)
		if err != nil {
			return exitFailed, err
		}

		password, err := prom.ReadPassword(*credentials + "/" + install.PasswordCredential)
		if err != nil {
			return exitFailed, err
		}

		log := slog.New(slog.NewTextHandler(stderr, nil))
		to := notify.WithoutTeams(notify.ParseInstalled(string(text)))
		for _, a := range to {
			if a.Problem() != "" {
				log.Error("an address gets no messages", "err", a.Problem())
			}
		}

		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
		defer stop()
		go stopWhenReplaced(ctx, stop)
		listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:"+strconv.Itoa(pager.RelayPort))
		if err != nil {
			return exitFailed, err
		}

		sender, proxy := notify.ReadDatacenter(*datacenter)
		r := relay.New(relay.Config{
			Notify:   to,
			Password: password,
			Now:      time.Now,
			Log:      log,
			Sender:   sender,
			Client:   notify.NewClient(proxy),
			State:    *state,
			Shutdown: shutdown.MetricsFile,
		})
		http.DefaultTransport = r.Client.Transport // shoutrrr accepts no client for most services, and they need the proxy too
		r.Prometheus = fmt.Sprint("http://127.0.0.1:", pager.PrometheusPort)
		r.Alertmanager = fmt.Sprint("http://127.0.0.1:", pager.AlertmanagerPort)
		r.Exporters = relay.NewExporterClient(*credentials+"/"+install.ExportersCredential, install.CAFile)
		host, _ := os.Hostname() // after an error, messages only lack the name of this node
		r.Node, _, _ = strings.Cut(host, ".")
		hosts, _ := os.ReadFile("/etc/hosts") // after an error, the full name is unknown
		r.FullName = notify.FullName(host, string(hosts))
		if *stateDir != "" {
			r.Storage = relay.OpenStateDir(*stateDir)
		} else {
			log.Warn("the service has no state directory, so a reset can lose a message: run `quorate setup`")
		}

		err = r.Serve(ctx, listener)
		return 0, err
	}}
}

// newPagerTargets adds the hidden command that quorate-targets.service runs.
func newPagerTargets(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("targets", "Keep the list of exporters equal to the nodes of the cluster. The service quorate-targets runs this.").Hidden()
	return subcommand{c, func(_, stderr io.Writer) (int, error) {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
		defer stop()
		go stopWhenReplaced(ctx, stop)
		log := slog.New(slog.NewTextHandler(stderr, nil))
		install.Follower{File: install.TargetsFile, Members: pve.FromFiles("/etc/pve", pve.ReadMembersFile), Log: log}.Run(ctx)
		return 0, nil
	}}
}

// newPagerRepairSilences adds the hidden command that quorate-alertmanager.service runs after each end of Alertmanager.
func newPagerRepairSilences(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("repair-silences", "Repair a file of silences that a full disk has cut off.").Hidden()
	file := c.Arg("file", "Alertmanager's file of silences.").Required().String()
	return subcommand{c, func(stdout, _ io.Writer) (int, error) {
		repaired, err := install.RepairSilences(*file)
		if repaired {
			fmt.Fprintln(stdout, "The file of silences was cut off, and is repaired. Some may be lost: check `quorate silence list`.")
		}
		return 0, err
	}}
}

// stopWhenReplaced calls stop when the file of this program has been replaced by an upgrade. systemd then starts the new version.
func stopWhenReplaced(ctx context.Context, stop func()) {
	tick := time.NewTicker(10 * time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		// Linux appends " (deleted)" to this link once the file of the running program was removed or replaced.
		if program, err := os.Readlink("/proc/self/exe"); err == nil && strings.HasSuffix(program, " (deleted)") {
			stop()
			return
		}
	}
}
