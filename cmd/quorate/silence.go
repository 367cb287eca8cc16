package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/silence"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager/remote"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/connect"
)

func newSilenceCommands(app *kingpin.Application) []subcommand {
	c := app.Command("silence", "Add, list and end silences of alerts. A silence holds back the messages about an alert, a node or a guest for some time.")
	return []subcommand{newSilenceAdd(c), newSilenceList(c), newSilenceEnd(c)}
}

// silenceFlags are the flags with which the silence commands find an Alertmanager.
type silenceFlags struct {
	monitoredFlags
	alertmanager *string
}

func newSilenceFlags(c *kingpin.CmdClause, formats ...string) silenceFlags {
	return silenceFlags{
		newMonitoredFlags(c, formats...),
		c.Flag("alertmanager", "Use this Alertmanager (default: that of `quorate connect`, or of a pager).").Envar(alertmanagerVariable).PlaceHolder("URL").String(),
	}
}

// A silenceFunc works with an Alertmanager and its current silences.
type silenceFunc func(context.Context, prom.Client, []prom.Silence) error

// withAlertmanager calls do with the Alertmanager of --alertmanager, or else with that of the clusters of `quorate connect`, which all
// share one. Without such clusters, it uses a pager. The silences have no names of guests, because each cluster has its own.
func (f silenceFlags) withAlertmanager(stderr io.Writer, monitored []connect.Monitored, do silenceFunc) (code int, err error) {
	if *f.alertmanager == "" && len(monitored) == 0 {
		return f.withPager(stderr, do)
	}
	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()

	p := prom.Proxied("", *f.alertmanager).WithLocalLogins()
	if *f.alertmanager == "" {
		if p, err = monitored[0].Client(ctx); err != nil {
			return exitUnreachable, err
		}
		p.Prometheus = ""
	}
	all, err := p.Silences(ctx)
	if err != nil {
		return exitUnreachable, err
	}
	return 0, do(ctx, p, all)
}

// served returns the clusters of `quorate connect` that the command can mean. --alertmanager excludes them if it names another
// Alertmanager than theirs, and --name does not say otherwise.
func (f silenceFlags) served() ([]connect.Monitored, error) {
	all, err := f.monitored()
	if *f.alertmanager == "" || *f.name != "" {
		return all, err
	}
	if err != nil || len(all) == 0 { // the flag alone is enough
		return nil, nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()
	if own, err := all[0].Client(ctx); err != nil || plainAddress(own.Alertmanager) != plainAddress(*f.alertmanager) {
		return nil, nil
	}
	return all, nil
}

// plainAddress returns an address without the parts in which two spellings of it can differ.
func plainAddress(address string) string {
	address = strings.TrimSuffix(strings.TrimPrefix(prom.WithoutLogin(address), "http://"), "/")
	return strings.Replace(address, "localhost:", "127.0.0.1:", 1)
}

// clusterOf returns the cluster of `quorate connect` that a new silence is for, or nil.
func (f silenceFlags) clusterOf(s silence.Selection, served []connect.Monitored, stderr io.Writer) (*connect.Monitored, error) {
	label := s.Labels["cluster"]
	i := slices.IndexFunc(served, func(m connect.Monitored) bool { return m.Name == label })
	namesObject := s.Node != "" || s.Guest != (pve.GuestSelector{})
	switch {
	case len(served) == 0:
		return nil, nil
	case i >= 0:
		return &served[i], nil
	case label != "" && *f.name != "":
		return nil, &operation.UsageError{Text: "--name and --label name different clusters: leave out --label cluster=" + label}
	case label != "": // the same Prometheus can have further clusters
		other := served[0]
		other.Name = label
		return &other, nil
	case *f.alertmanager != "" && *f.name == "" && !namesObject: // the user's own alerts need not have a cluster
		return nil, nil
	}
	one, err := chooseMonitored(served, os.Stdin, stderr)
	return &one, err
}

// withPager calls do with the first pager that answers. It tries the pager of this node first, unless --host or a cluster file selects a
// cluster. Then it tries the pagers of all nodes over SSH.
func (f silenceFlags) withPager(stderr io.Writer, do silenceFunc) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()

	if *f.host == "" && *f.file == defaultFile && !describesCluster(*f.file) {
		here := prom.Here()
		all, err := here.Silences(ctx)
		switch { // after another error, the pagers of all nodes are tried below
		case err == nil:
			return 0, do(ctx, here, all)
		case errors.Is(err, fs.ErrPermission):
			return exitUnreachable, err
		}
	}

	return f.withConnection(stderr, func(ctx context.Context, conn connection) (int, error) {
		advice := errors.New("no pager answers: install it with `quorate pager install`, or use --alertmanager")
		var failures []error
		for _, node := range conn.spec.NodeNames() {
			chain := remote.FindPager(ctx, conn.fleet, node)
			if chain == nil {
				continue
			}

			all, err := chain.Silences(ctx)
			if err == nil {
				return 0, do(ctx, *chain, all)
			}
			advice = errors.New("no pager answers: check `journalctl -u quorate-alertmanager` on its nodes")
			failures = append(failures, fmt.Errorf("%s: %w", node, err))
		}
		return exitUnreachable, errors.Join(advice, errors.Join(failures...))
	})
}

// clusterFlags returns the flags to add to a suggested command, so that it finds the same Alertmanager. They have the placeholder URL
// instead of the real URL, because that can contain a password.
func (f silenceFlags) clusterFlags() string {
	if *f.alertmanager != "" {
		return " --alertmanager URL"
	}
	if *f.name != "" {
		return " --name " + *f.name
	}
	return f.connectionFlags.clusterFlags()
}

// selectorFlags are the flags that select the alerts of a silence. Each is a list, even if only one value is allowed, so that parse can
// refuse an empty or a repeated flag. With such a flag, the silence could match other alerts than the user means.
type selectorFlags struct{ alert, node, guest, labels *[]string }

func newSelectorFlags(c *kingpin.CmdClause) selectorFlags {
	const nodeHelp = "Only alerts about this node, its links, OSDs and disks. Those about its guests need --alert or --guest. " +
		"After `quorate connect`, or with --label cluster=NAME in your own Alertmanager, also the warnings that its absence causes."
	return selectorFlags{
		alert:  c.Flag("alert", "Only the alert with this name.").PlaceHolder("NAME").Strings(),
		node:   c.Flag("node", nodeHelp).PlaceHolder("NODE").Strings(),
		guest:  c.Flag("guest", "Only alerts about this guest: its ID or its name.").PlaceHolder("GUEST").Strings(),
		labels: c.Flag("label", "Only alerts with this label, such as serial=S3Z9NB0K. Repeat the flag to add more.").PlaceHolder("NAME=VALUE").Strings(),
	}
}

func (f selectorFlags) parse() (s silence.Selection, err error) {
	var guest string
	singleValued := []struct {
		name   string
		values []string
		into   *string
	}{
		{"alert", *f.alert, &s.Alert},
		{"node", *f.node, &s.Node},
		{"guest", *f.guest, &guest},
	}
	for _, flag := range singleValued {
		switch {
		case len(flag.values) == 0:
		case len(flag.values) > 1:
			return s, fmt.Errorf("--%s has several values: add a silence for each", flag.name)
		case flag.values[0] == "":
			return s, fmt.Errorf("--%s is empty: give it a value, or leave it out", flag.name)
		default:
			*flag.into = flag.values[0]
		}
	}

	if guest != "" {
		if s.Guest, err = pve.ParseGuestSelector(guest); err != nil {
			return s, fmt.Errorf("--guest: %w", err)
		}
	}
	if s.Labels, err = silence.ParseLabels(*f.labels); err != nil {
		return s, fmt.Errorf("--label: %w", err)
	}
	return s, s.Check()
}

func newSilenceAdd(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("add", "Silence an alert, a node or a guest for some time. An alert must meet all conditions. `quorate status` still shows it.")
	selector := newSelectorFlags(c)
	var r prom.NewSilence
	duration := c.Flag("for", "End the silence after this time, such as 30m or 3d.").Default("2h").String()
	from := c.Flag("from", `Begin the silence at this time, such as 22:00, "Sat 08:00" or "2027-03-06 08:00" (default: now). --for counts from then.`).
		PlaceHolder("TIME").IsSetByUser(&r.Scheduled).String()
	c.Flag("comment", "The reason, for others who see the silence.").PlaceHolder("TEXT").StringVar(&r.Comment)
	f := newSilenceFlags(c, provision.FormatText, provision.FormatJSON)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		period, err := human.ParseDuration(*duration)
		if err != nil || period < time.Minute {
			return exitSyntax, fmt.Errorf("--for: %q is not a duration of at least a minute: write it as 30m or 3d", *duration)
		}
		r.Begins = time.Now().Truncate(time.Second)
		if r.Scheduled {
			if r.Begins, err = human.ParseFutureTime(*from, r.Begins); err != nil {
				return exitSyntax, fmt.Errorf("--from: %w", err)
			}
		}
		selection, err := selector.parse()
		if err != nil {
			return exitSyntax, err
		}
		served, err := f.served()
		if err != nil {
			return lookupFailure(err)
		}
		cluster, err := f.clusterOf(selection, served, stderr)
		if err != nil {
			return lookupFailure(err)
		}
		if selection.Guest.Name != "" && *f.alertmanager != "" && cluster == nil {
			return exitSyntax, errors.New("--guest: Alertmanager has no names of guests: write its VMID, or leave out --alertmanager")
		}

		return f.withAlertmanager(stderr, served, func(ctx context.Context, chain prom.Client, _ []prom.Silence) error {
			if cluster == nil {
				r.Selector, err = selection.Resolve(ctx, chain)
			} else {
				chain.Prometheus = cluster.Prometheus
				chain = chain.WithBundleNames().WithCluster(cluster.Name)
				r.Selector, err = selection.ResolveIn(ctx, prom.Direct(cluster.Prometheus, "").WithBundleNames(), cluster.Name)
			}
			if errors.Is(err, silence.ErrUnchecked) {
				printText(stderr, "note: %s\n", errorText(err))
			} else if err != nil {
				return err
			}

			r.By = author()
			r.Ends = r.Begins.Add(period)
			added, err := chain.AddSilence(ctx, r)
			if err != nil {
				return err
			}

			if *f.format == provision.FormatJSON {
				return writeCompactJSON(stdout, added)
			}
			printText(stdout, "Added the silence %s\n", added.Describe(time.Now()))
			if *f.alertmanager != "" && cluster == nil {
				printClusterOfSilence(stdout, selection, r.Selector)
			}
			printNodeOfSilence(stdout, r.Selector)
			if !added.BeginsAfter(time.Now()) {
				printSilencedAlerts(ctx, stdout, chain, added)
			}
			printText(stdout, "To end it earlier: quorate silence end %s%s\n", added.ID(), f.clusterFlags())
			return nil
		})
	}}
}

// printClusterOfSilence says to which clusters of the user's own Alertmanager a silence applies, unless the user has named one.
func printClusterOfSilence(w io.Writer, typed silence.Selection, s prom.Selector) {
	switch cluster := s.Labels["cluster"]; {
	case typed.Labels["cluster"] != "":
	case cluster != "":
		printText(w, "It applies only to the cluster %s, because no other one has an alert now. For another one, use --label cluster=NAME.\n",
			plaintext.Line(cluster))
	case typed.IsWholeNode():
		printText(w, "It applies to each cluster that has a node %s, and does not cover the warnings that its absence causes, such as degraded PGs.\n"+
			"To cover them, and only one cluster, end it and add it again with --label cluster=NAME.\n", plaintext.Line(s.Node))
	default:
		printText(w, "It applies to each cluster in this Alertmanager. To limit a silence to one, use --label cluster=NAME.\n")
	}
}

// printNodeOfSilence says how a silence for a node differs from all alerts that name this node.
func printNodeOfSilence(w io.Writer, s prom.Selector) {
	if s.Absence {
		printText(w, "It also covers the warnings that the absence of %s causes: quorum at risk, degraded PGs, Ceph's flag noout, "+
			"a missing standby MDS, and a chassis or rack that is down.\n", plaintext.Line(s.Node))
	}
	if s.SparesGuests() {
		printText(w, "It covers the node itself. Alerts about its guests are still sent, such as HAFailoverFailed.\n")
	}
}

// printSilencedAlerts lists the alerts that a new silence matches. If they cannot be read, it only says so, because the silence was added.
func printSilencedAlerts(ctx context.Context, w io.Writer, p prom.Client, s prom.Silence) {
	switch alerts, err := silence.Matched(ctx, p, s); {
	case err != nil:
		printText(w, "Cannot %s\n", err)
	case len(alerts) == 0:
		printText(w, "It matches no alert that fires now.\n")
	default:
		printText(w, "It matches %s now:\n", human.Count(len(alerts), "alert"))
		for _, a := range alerts {
			printText(w, "  %s\n", plaintext.Line(a))
		}
	}
}

// author returns USER@HOST, as far as it is known.
func author() string {
	name := "quorate"
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	host, _ := os.Hostname() // empty after an error
	return name + "@" + cmp.Or(host, "unknown")
}

func newSilenceList(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("list", "List the silences that have not ended.")
	f := newSilenceFlags(c, provision.FormatText, provision.FormatJSON)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		served, err := f.served()
		if err != nil {
			return lookupFailure(err)
		}
		return f.withAlertmanager(stderr, served, func(_ context.Context, _ prom.Client, all []prom.Silence) error {
			if *f.name != "" {
				all = silence.OfCluster(all, served[0].Name)
			}
			if *f.format == provision.FormatJSON {
				return writeCompactJSON(stdout, append([]prom.Silence{}, all...))
			}
			return silence.WriteTable(stdout, all, time.Now())
		})
	}}
}

func newSilenceEnd(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("end", "End silences now. Alerts that still fire are sent then.")
	ids := c.Arg("id", "The IDs from `quorate silence list`.").Required().Strings()
	f := newSilenceFlags(c)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		served, err := f.served()
		if err != nil {
			return lookupFailure(err)
		}
		return f.withAlertmanager(stderr, served, func(ctx context.Context, chain prom.Client, all []prom.Silence) error {
			chosen, err := silence.Find(all, *ids...)
			if err != nil {
				return err
			}
			for _, s := range chosen {
				if err := chain.EndSilence(ctx, s); err != nil {
					return err
				}
				printText(stdout, "Ended the silence %s for %s.\n", s.ID(), plaintext.Line(s.Subject))
			}
			return nil
		})
	}}
}
