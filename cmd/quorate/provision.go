package main

import (
	"bytes"
	"context"
	"errors"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/textfile"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

// The exit codes of commands that work on a cluster, beside 0 and exitFailed. The manual lists them.
const (
	exitUnreachable = 3  // a node does not answer, or refuses the login
	exitPreflight   = 4  // a check before the first change found an error
	exitVerify      = 6  // the command ran to its end, and found a problem
	exitSyntax      = 64 // wrong flags
)

func newProvisionCommand(app *kingpin.Application) []subcommand {
	c := app.Command("provision", "Build and change a cluster from one file.")
	return []subcommand{
		newProvisionInit(c),
		newProvisionValidate(c),
		newProvisionSchema(c),
		newProvisionPreflight(c),
		newProvisionPlan(c),
		newProvisionApply(c),
		newProvisionVerify(c),
		newProvisionImport(c),
	}
}

const (
	defaultFile = "cluster.yaml"
	rotateHelp  = "Create a new secret for the API token, if the old one is lost or is no longer accepted."
)

func specFlag(c *kingpin.CmdClause) *string {
	return c.Flag("file", "The cluster file (default: cluster.yaml).").Short('f').Default(defaultFile).PlaceHolder("FILE").String()
}

func newProvisionVerify(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("verify", "Check the cluster against the cluster file. The plan must be empty, and the cluster healthy. Also lists what only the cluster has. Read-only.")
	f := newProvisionFlags(c, "text", "json", "junit")
	accept := c.Flag("accept", "Ignore these health checks of Ceph (separated by commas). The name nodes allows nodes to be offline.").PlaceHolder("CODE,…").String()
	strict := c.Flag("strict", "Also fail if the cluster has guests, disks or other objects that the file lacks.").Bool()
	f.addTokenFlags(c)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return f.withSession(stdout, stderr, func(ctx context.Context, s *provisionSession) (int, error) {
			s.Strict = *strict
			return s.Verify(ctx, splitList(*accept))
		})
	}}
}

func newProvisionPreflight(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("preflight", "Check the cluster file and the machines. `plan` and `apply` do this too. Read-only.")
	f := newProvisionFlags(c, "text", "json")
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return f.withSession(stdout, stderr, func(ctx context.Context, s *provisionSession) (int, error) {
			report, err := s.Check(ctx)
			if errors.Is(err, operation.ErrInterrupted) {
				return operation.ExitInterrupted, err
			}
			if err != nil {
				return exitSyntax, err
			}
			return writeReport(stdout, *f.format, *f.file, report)
		})
	}}
}

func newProvisionPlan(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("plan", "Show how the cluster differs from the cluster file. These are the changes that `quorate provision apply` makes. Read-only.")
	f := newProvisionFlags(c, "text", "json")
	out := c.Flag("out", "Also save the plan to this file, for apply --plan.").PlaceHolder("PLAN.json").String()
	prune := pruneFlag(c)
	accept := acceptRefusalsFlag(c)
	rotateCA := rotateCAFlag(c)
	detailed := c.Flag("detailed-exitcode", "Return exit code 2 if there are changes.").Bool()
	f.addTokenFlags(c)
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return f.withSession(stdout, stderr, func(ctx context.Context, s *provisionSession) (int, error) {
			s.Prune = *prune
			s.Accept = splitList(*accept)
			s.RotateCA = *rotateCA
			return s.Plan(ctx, *out, *detailed)
		})
	}}
}

func newProvisionImport(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("import", "Print a cluster file for an existing cluster. Run it on a node, or give --host or -f. Read-only.")
	f := newProvisionFlags(c, "yaml")
	f.host = hostFlag(c)

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		return f.withSession(stdout, stderr, func(ctx context.Context, s *provisionSession) (int, error) {
			cluster, err := s.Import(ctx)
			if errors.Is(err, operation.ErrInterrupted) {
				return operation.ExitInterrupted, err
			}
			if err != nil {
				return exitUnreachable, err
			}

			text, err := spec.Marshal(cluster)
			if err != nil {
				return 0, err
			}
			if _, err := stdout.Write(text); err != nil {
				return 0, err
			}

			next := "It must show no changes."
			if cluster.Metadata.Name == spec.NoCluster {
				next = "It creates a cluster: write its name in metadata:, and add the other nodes."
			}
			printText(stderr, "\nNext: save this text as %s, then run `quorate provision plan`. %s\n", defaultFile, next)
			return 0, nil
		})
	}}
}

func newProvisionApply(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("apply", "Change the cluster to match the cluster file. Shows the plan, asks, makes the changes, and verifies the result. After an interruption, run it again to continue.")
	f := newProvisionFlags(c, "text", "json", "jsonl")
	f.addApplyFlags(c)
	plan := c.Flag("plan", "Apply this plan, saved by plan --out, without asking. Stop if the cluster or the file has changed since.").PlaceHolder("PLAN.json").String()
	wipe := c.Flag("allow-wipe", "Erase the disks that have wipe: true in the cluster file.").Bool()
	prune := pruneFlag(c)
	accept := acceptRefusalsFlag(c)
	rotate := c.Flag("rotate-token", rotateHelp).Bool()
	rotateCA := rotateCAFlag(c)
	repair := c.Flag("repair-join", "Repair an interrupted join: remove the node from the cluster, and join it again. The node must have no guests.").Bool()

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		want, err := readPlan(*plan)
		if err != nil {
			return exitFailed, err
		}

		return f.withSession(stdout, stderr, func(ctx context.Context, s *provisionSession) (int, error) {
			s.AllowWipe = *wipe
			s.Prune = *prune
			s.Accept = splitList(*accept)
			s.RotateToken = *rotate
			s.RepairJoin = *repair
			s.RotateCA = *rotateCA

			isPartial := len(s.Options.Target) > 0 || len(s.Options.Nodes) > 0
			s.Next = afterApply(s.Spec, f.clusterFlags(), isPartial)
			if s.RotateCA && !isPartial && s.Spec.Spec.Monitoring.Exporter.Install {
				s.Next = afterNewCA(f.clusterFlags())
			}
			code, err := s.Apply(ctx, want)
			if err == nil && !isPartial && s.Spec.Spec.Monitoring.Exporter.Install {
				printExporterAccess(ctx, stdout, stderr, s)
			}
			return code, err
		})
	}}
}

// afterApply returns the next step for the user after `provision apply`. clusterFlags are the flags with which another command finds
// the cluster. isPartial is true for a run with --target or --nodes.
func afterApply(c *spec.Cluster, clusterFlags string, isPartial bool) string {
	exporter := c.Spec.Monitoring.Exporter
	switch {
	case isPartial:
		return "`quorate provision plan" + clusterFlags + "` shows the changes that are left"
	case !exporter.Install:
		return "if the cluster has no monitoring yet, `quorate setup" + clusterFlags + "` installs it"
	case len(c.Spec.Monitoring.Pager.Nodes) > 0:
		return "`quorate pager test" + clusterFlags + "` sends a test alert"
	}
	return afterSetup(clusterFlags)
}

// afterSetup returns the next step for the user of a cluster that has exporters, but no pager.
func afterSetup(clusterFlags string) string {
	return "open the status page. For alerts, add /usr/share/doc/quorate/examples/core.yaml and the job below to your Prometheus, " +
		"or run `quorate pager install" + clusterFlags + " --notify ADDRESS`"
}

// readPlan reads a plan that `provision plan --out` has saved. It returns nil if name is empty.
func readPlan(name string) (*engine.Plan, error) {
	if name == "" {
		return nil, nil
	}
	data, err := textfile.Read(name, textfile.MaxPlan)
	if err != nil {
		return nil, err
	}
	return engine.ReadPlan(bytes.NewReader(data))
}
