package main

import (
	"context"
	"errors"
	"io"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/firewall"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/steps"
)

func newSetupCommand(app *kingpin.Application) subcommand {
	c := app.Command("setup", "Install or upgrade the exporter on all nodes. Also upgrades the pager, if there is one. Shows the changes first and asks. On a node of the cluster, no flags are needed.")
	f := newSetupFlags(c, newRunningClusterFlags(c, "text", "json", "jsonl"))
	f.addApplyFlags(c)
	undo := c.Flag("undo", "Remove what setup and pager install have installed, from every node that answers.").Bool()
	rotate := c.Flag("rotate-token", rotateHelp).Bool()
	var secureGiven bool
	secured := c.Flag("secure", "Turn on TLS and a login for the status page and the metrics of all nodes. This is the default for a new installation. --no-secure turns them off. Later runs keep the choice.").IsSetByUser(&secureGiven).Bool()
	rotateCA := rotateCAFlag(c)
	dropOldCA := c.Flag("drop-old-ca", "Finish what --rotate-ca has begun: give all exporters a certificate from the new CA, and remove the old CA from the nodes.").Bool()
	var prometheusGiven bool
	prometheus := c.Flag("prometheus", "Let the status pages read alerts, history and charts from your own Prometheus. All nodes must reach this URL without a login. Later runs keep it; none removes it.").IsSetByUser(&prometheusGiven).PlaceHolder("URL").String()
	deb := c.Flag("package", "Install this Debian package of quorate on the nodes. The default is the program that runs.").PlaceHolder("FILE").String()

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		installsAllNodes := *f.nodes == "" && !*undo
		if secureGiven && !installsAllNodes {
			return exitSyntax, errors.New("--secure and --no-secure change all nodes: use them without --nodes and --undo")
		}
		if prometheusGiven {
			if !installsAllNodes {
				return exitSyntax, errors.New("--prometheus changes all nodes: use it without --nodes and --undo")
			}
			if _, err := nodes.ParsePrometheusFlag(*prometheus); err != nil {
				return exitSyntax, err
			}
		}
		if *rotateCA && *dropOldCA {
			return exitSyntax, errors.New("use --rotate-ca first, and --drop-old-ca when your browsers and your own Prometheus have the new CA")
		}
		changesCA := *rotateCA || *dropOldCA
		canChangeCA := installsAllNodes && !secureGiven
		if changesCA && !canChangeCA {
			return exitSyntax, errors.New("--rotate-ca and --drop-old-ca change all nodes of a secure cluster: use them without --nodes, --undo, --secure and --no-secure")
		}

		return f.withSession(stdout, stderr, func(ctx context.Context, s *provisionSession) (int, error) {
			if *undo {
				s.Next = "`quorate setup" + f.clusterFlags() + "` installs the exporters again"
				s.Spec.Spec.Monitoring = provision.Exporters(s.TokenFile(), true)
				s.Undo = steps.Undo
				return s.Apply(ctx, nil)
			}

			if err := s.PrepareSetup(ctx, *deb); err != nil {
				if _, doesNotFit := errors.AsType[*operation.UsageError](err); doesNotFit {
					return exitSyntax, err
				}
				return exitUnreachable, err
			}
			s.Prometheus = *prometheus
			s.RotateToken = *rotate
			s.RotateCA = *rotateCA
			s.DropOldCA = *dropOldCA
			if secureGiven {
				s.Secure = secured
			}

			s.Next = nextAfterSetup(s, f.clusterFlags())

			code, err := s.Apply(ctx, nil)
			if err == nil {
				printExporterAccess(ctx, stdout, stderr, s)
			}
			if err == nil && len(s.Spec.Spec.Nodes) > 1 && s.Format == provision.FormatText {
				printFirewallAdvice(ctx, stdout, s)
				printRiskCount(ctx, stdout, s, f.clusterFlags())
			}
			return code, err
		})
	}}
}

// nextAfterSetup returns the next step for the user after `quorate setup`. clusterFlags are the flags with which another command finds
// the cluster.
func nextAfterSetup(s *provisionSession, clusterFlags string) string {
	switch {
	case s.DropOldCA:
		return "remove the old Quorate CA from your browsers, and copy " + secure.CAFile + " again to your own Prometheus and Grafana: it now has only the new CA"
	case s.RotateCA:
		return afterNewCA(clusterFlags)
	case s.Prometheus != "" && s.Prometheus != "none":
		return "open the status page, and check that it shows alerts and history"
	case len(s.Spec.Spec.Monitoring.Pager.Nodes) > 0:
		return "`quorate pager test" + clusterFlags + "` sends a test alert"
	}
	return afterSetup(clusterFlags)
}

// afterNewCA returns the next step for the user after a run with --rotate-ca.
func afterNewCA(clusterFlags string) string {
	return "copy " + secure.CAFile + " from a node to your browsers, your own Prometheus and Grafana. Then run `quorate setup --drop-old-ca" + clusterFlags + "`"
}

// printFirewallAdvice writes the advice about the firewall for the port of the exporter. A failed check does not fail the command.
func printFirewallAdvice(ctx context.Context, w io.Writer, s *provisionSession) {
	ctx, cancel := context.WithTimeout(ctx, setupCheckLimit)
	defer cancel()
	name := s.Spec.NodeNames()[0]
	from := nodes.Target{Name: name, API: s.Nodes.API(name), Shell: s.Nodes.Shell(name)}
	advice, err := firewall.Advice(ctx, from, s.Spec.Spec.Monitoring.Exporter.Port)
	if err != nil {
		printText(w, "The firewall was not checked: %v. docs/02-install.md lists the ports.\n", err)
		return
	}
	printText(w, "%s", advice)
}

// rotateCAFlag adds --rotate-ca. Each command that can give a node a certificate has it.
func rotateCAFlag(c *kingpin.CmdClause) *bool {
	return c.Flag("rotate-ca", "Create a new CA for the exporters. Browsers need this to accept a node with a new name or address; Prometheus does not. The old CA stays trusted until `quorate setup --drop-old-ca`. docs/guides/tls.md describes it.").Bool()
}
