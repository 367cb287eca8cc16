package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/user"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/internal/command/silence"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/operate"
	"github.com/quorate/quorate/provision"
)

func newSilenceCommands(app *kingpin.Application) []subcommand {
	c := app.Command("silence", "Add, list and end silences of alerts. A silence holds back the messages about an alert, a node or a guest for some time.")
	return []subcommand{newSilenceAdd(c), newSilenceList(c), newSilenceEnd(c)}
}

// silenceFlags find an Alertmanager.
type silenceFlags struct {
	*connectionFlags
	alertmanager *string
}

func newSilenceFlags(c *kingpin.CmdClause, formats ...string) silenceFlags {
	return silenceFlags{
		newLivingFlags(c, formats...),
		c.Flag("alertmanager", "Use this Alertmanager (default: that of a pager).").PlaceHolder("URL").String(),
	}
}

// withPager calls do with the first pager whose Alertmanager answers, and with its silences.
func (f silenceFlags) withPager(stderr io.Writer, do func(context.Context, pager.Chain, []silence.Silence) error) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()
	if *f.alertmanager != "" {
		own := pager.Chain{Alertmanager: *f.alertmanager, Client: &http.Client{Transport: &http.Transport{Proxy: http.ProxyFromEnvironment}}}
		all, err := own.Silences().List(ctx)
		if err != nil {
			return exitUnreachable, err
		}
		return 0, do(ctx, own, all)
	}
	if *f.host == "" && *f.file == defaultFile && !describesCluster(*f.file) {
		here := pager.LocalChain(&http.Client{Transport: &http.Transport{}}, nil)
		if all, err := here.Silences().List(ctx); err == nil { // otherwise the pager of another node is used
			return 0, do(ctx, here, all)
		}
	}
	return f.withConnection(stderr, func(ctx context.Context, l connection) (int, error) {
		failures := []error{errors.New("no pager answers: install it with `quorate pager install`, or use --alertmanager")}
		for _, node := range l.spec.NodeNames() {
			one := &operate.Cluster{Names: []string{node}, Nodes: l.fleet, Clock: wait.WallClock{}}
			chain := one.FindPager(ctx, "")
			if chain == nil {
				continue
			}
			all, err := chain.Silences().List(ctx)
			if err == nil {
				return 0, do(ctx, *chain, all)
			}
			failures[0] = errors.New("no pager answers: check `journalctl -u quorate-alertmanager` on its nodes")
			failures = append(failures, fmt.Errorf("%s: %w", node, err))
		}
		return exitUnreachable, errors.Join(failures...)
	})
}

// where returns the flags with which another command finds the same Alertmanager. Its URL can have a password.
func (f silenceFlags) where() string {
	if *f.alertmanager != "" {
		return " --alertmanager URL"
	}
	return f.connectionFlags.where()
}

// selectorFlags have all values of each flag, so that a flag that is empty or repeated does not change a silence unnoticed.
type selectorFlags struct{ alert, node, guest, labels *[]string }

func newSelectorFlags(c *kingpin.CmdClause) selectorFlags {
	return selectorFlags{
		alert:  c.Flag("alert", "Only the alert with this name.").PlaceHolder("NAME").Strings(),
		node:   c.Flag("node", "Only alerts that name this node, also those about its links, OSDs and disks.").PlaceHolder("NODE").Strings(),
		guest:  c.Flag("guest", "Only alerts about this guest.").PlaceHolder("VMID").Strings(),
		labels: c.Flag("label", "Only alerts with this label, such as serial=S3Z9NB0K. Repeat the flag to add more.").PlaceHolder("NAME=VALUE").Strings(),
	}
}

func (f selectorFlags) parse() (s silence.Selector, err error) {
	var guest string
	for _, flag := range []struct {
		name   string
		values []string
		into   *string
	}{{"alert", *f.alert, &s.Alert}, {"node", *f.node, &s.Node}, {"guest", *f.guest, &guest}} {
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
		if s.Guest, err = silence.ParseGuest(guest); err != nil {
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
	var r silence.Request
	duration := c.Flag("for", "End the silence after this time, such as 30m or 3d.").Default("2h").String()
	c.Flag("comment", "The reason, for others who see the silence.").PlaceHolder("TEXT").StringVar(&r.Comment)
	f := newSilenceFlags(c, provision.FormatText, provision.FormatJSON)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		period, err := model.ParseDuration(*duration)
		if err != nil || time.Duration(period) < time.Minute {
			return exitSyntax, fmt.Errorf("--for: %q is not a duration of at least a minute: write it as 30m or 3d", *duration)
		}
		if r.Selector, err = selector.parse(); err != nil {
			return exitSyntax, err
		}
		return f.withPager(stderr, func(ctx context.Context, chain pager.Chain, _ []silence.Silence) error {
			if err := chain.CheckSelector(ctx, r.Selector); err != nil {
				return err
			}
			r.By = author()
			r.Begins = time.Now().Truncate(time.Second)
			r.Ends = r.Begins.Add(time.Duration(period))
			added, err := chain.Silences().Add(ctx, r)
			if err != nil {
				return err
			}
			if *f.format == provision.FormatJSON {
				return ui.WriteJSONLine(stdout, added)
			}
			say(stdout, "Added the silence %s\n", added.Describe(time.Now()))
			saySilenced(ctx, stdout, chain.Silences(), added)
			say(stdout, "To end it earlier: quorate silence end %s%s\n", added.ID(), f.where())
			return nil
		})
	}}
}

// saySilenced lists the alerts that a new silence matches. The silence exists also if they cannot be read.
func saySilenced(ctx context.Context, w io.Writer, client silence.Client, s silence.Silence) {
	switch alerts, err := client.Silenced(ctx, s); {
	case err != nil:
		say(w, "Cannot %s\n", err)
	case len(alerts) == 0:
		say(w, "It matches no alert that fires now.\n")
	default:
		say(w, "It matches %s now:\n", ui.Count(len(alerts), "alert"))
		for _, a := range alerts {
			say(w, "  %s\n", plaintext.Line(a))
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
		return f.withPager(stderr, func(_ context.Context, _ pager.Chain, all []silence.Silence) error {
			if *f.format == provision.FormatJSON {
				return ui.WriteJSONLine(stdout, append([]silence.Silence{}, all...))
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
		return f.withPager(stderr, func(ctx context.Context, chain pager.Chain, all []silence.Silence) error {
			chosen, err := silence.Find(all, *ids...)
			if err != nil {
				return err
			}
			for _, s := range chosen {
				if err := chain.Silences().End(ctx, s); err != nil {
					return err
				}
				say(stdout, "Ended the silence %s for %s.\n", s.ID(), plaintext.Line(s.Subject()))
			}
			return nil
		})
	}}
}
