package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"
	promslogflag "github.com/prometheus/common/promslog/flag"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/check/promcheck"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/connect"
)

func newCheckCommand(app *kingpin.Application) subcommand {
	c := app.Command("check", "Check what the exporter can read. Shows each source that it cannot read, with a command that repairs it. "+
		"Without flags, it checks the service of this machine: quorate@NAME with a token, or quorate on a node. Changes nothing.")
	var api exporter.PVEConfig
	addAPIFlags(c, &api)
	f := newMonitoredFlags(c, provision.FormatText, provision.FormatJSON)
	all := c.Flag("all", "Check all nodes of the cluster over SSH. --host and --file do this too. A node without a fault gets one line; --verbose shows each check.").Bool()
	prometheus := c.Flag("prometheus", "Check the targets, the rules and the Alertmanager of this Prometheus instead. Runs on any machine.").PlaceHolder("URL").String()
	alertmanager := c.Flag("alertmanager", "With --prometheus: read Alertmanager at this address (default: the address that Prometheus uses).").PlaceHolder("URL").String()
	testAlert := c.Flag("test-alert", "Check Prometheus, send a critical test alert for each cluster through your routes, and wait until Alertmanager has sent it. "+
		"It needs --prometheus, except after `quorate connect`.").Bool()
	flags := c.Arg("serve-flags", "Check with these flags of `quorate serve` (default: the flags of the service). Write them after --.").Strings()

	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		apiFlags := givenAPIFlags(&api)
		*flags = append(apiFlags, *flags...)
		overSSH := *all || *f.host != "" || *f.file != defaultFile
		hasExporterFlags := overSSH || len(*flags) > 0

		var monitored []connect.Monitored
		var err error
		if hasOwnTarget := hasExporterFlags || *prometheus != ""; hasOwnTarget && *f.name != "" {
			return exitSyntax, errors.New("--name selects what to check: leave out --prometheus, --all, --host, --file and the flags of quorate serve")
		} else if !hasOwnTarget {
			if monitored, err = f.monitored(); err != nil {
				return lookupFailure(err)
			}
		}

		switch {
		case *prometheus != "" && hasExporterFlags:
			return exitSyntax, errors.New("--prometheus checks no exporter: leave out --all, --host, --file and the flags of quorate serve")
		case *prometheus != "":
			return f.checkPrometheus(stdout, stderr, prom.Proxied(*prometheus, *alertmanager).WithLocalLogins(), *testAlert)
		case *testAlert && *f.name != "":
			return exitSyntax, errors.New("--test-alert checks Prometheus, which all clusters share: leave out --name")
		case *testAlert && len(monitored) > 0 && monitored[0].Prometheus != "":
			return f.checkPrometheus(stdout, stderr, prom.Direct(monitored[0].Prometheus, *alertmanager).WithLocalLogins(), true)
		case *alertmanager != "":
			return exitSyntax, errors.New("--alertmanager needs --prometheus")
		case *testAlert:
			return exitSyntax, errors.New("--test-alert needs --prometheus")
		case len(monitored) > 0:
			return f.checkMonitored(stdout, monitored)
		case overSSH && apiFlags != nil:
			return exitSyntax, errors.New("--pve.* checks the API from this machine: leave out --all, --host and --file")
		case overSSH:
			return f.withConnection(stderr, func(ctx context.Context, conn connection) (int, error) {
				reports := check.Nodes(ctx, conn.spec.NodeNames(), observeForNotice(conn.fleet, stderr))
				return f.writeChecks(stdout, check.Overview(reports, *f.verbose), reports...)
			})
		}

		return f.checkThisMachine(stdout, *flags)
	}}
}

// checkMonitored checks the exporters of `quorate connect`, also those that are turned off. Without --name, it checks all exporters with
// a token, and asks no question: a script that checks this machine must not miss one.
func (f monitoredFlags) checkMonitored(stdout io.Writer, monitored []connect.Monitored) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()

	services := check.TokenServices(ctx, check.TokenServicesDir)
	if *f.name != "" {
		services = slices.DeleteFunc(services, func(s check.TokenService) bool { return s.Unit != monitored[0].Unit() })
	}
	for _, m := range monitored {
		if !slices.ContainsFunc(services, func(s check.TokenService) bool { return s.Unit == m.Unit() }) {
			services = append(services, check.TokenService{Unit: m.Unit(), State: "dead", Dir: m.Dir()})
		}
	}
	return f.checkTokenServices(ctx, stdout, services)
}

// checkThisMachine checks an exporter with these flags of `quorate serve`. Without flags, it checks the services of this machine.
func (f *connectionFlags) checkThisMachine(stdout io.Writer, flags []string) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()
	if len(flags) == 0 {
		flags = check.ServiceFlags(ctx)
	}

	// On a node, `quorate check --all` asks for the exporter of the package, also if that is stopped.
	if len(flags) == 0 && !exporter.Exists(pve.DefaultFilesRoot) {
		if services := check.TokenServices(ctx, check.TokenServicesDir); services != nil {
			return f.checkTokenServices(ctx, stdout, services)
		}
	}

	program, err := parseServeFlags(flags)
	if errors.Is(err, errWrongURL) {
		return f.writeItems(stdout, check.WrongFlags(err))
	}
	if err != nil {
		return exitSyntax, fmt.Errorf("flags of quorate serve: %w", err)
	}

	r, err := check.Here(ctx, *program)
	if err != nil {
		return exitFailed, err
	}
	return f.writeChecks(stdout, r.Text(), r)
}

// checkTokenServices writes a report for each service. In JSON it writes one report with the items of all, because scripts read one document.
func (f *connectionFlags) checkTokenServices(ctx context.Context, stdout io.Writer, services []check.TokenService) (int, error) {
	var reports []check.Report
	var texts []string
	var items []check.Item
	for _, s := range services {
		r := s.Report(checkTokenService(ctx, s))
		reports = append(reports, r)
		texts = append(texts, r.Text())
		items = append(items, r.Items...)
	}

	if *f.format == provision.FormatJSON {
		return f.writeItems(stdout, items...)
	}
	return f.writeChecks(stdout, strings.Join(texts, "\n"), reports...)
}

// writeItems writes items as the report of this machine.
func (f *connectionFlags) writeItems(stdout io.Writer, items ...check.Item) (int, error) {
	machine, err := new(exporter.PVEConfig).NodeName()
	if err != nil {
		return exitFailed, err
	}

	r := check.Report{Machine: machine, Items: items}
	return f.writeChecks(stdout, r.Text(), r)
}

// checkTokenService checks an exporter with the flags of a service. It changes the working directory, because they have relative paths.
func checkTokenService(ctx context.Context, s check.TokenService) (check.Report, error) {
	if err := os.Chdir(s.Dir); err != nil {
		return check.Report{}, err
	}
	program, err := parseServeFlags(s.Flags())
	if err != nil {
		return check.Report{}, err
	}
	return check.Here(ctx, *program)
}

// parseServeFlags uses the parser of `quorate serve`, so that a check reads exactly what an exporter with these flags would read.
func parseServeFlags(flags []string) (*exporter.Program, error) {
	args, err := expandFiles(append([]string{"serve"}, flags...))
	if err != nil {
		return nil, err
	}

	serve := kingpin.New("quorate", "")
	log := &promslog.Config{}
	promslogflag.AddFlags(serve, log)
	_, program := newServeCommand(serve, log)
	program.Sources.FlagsFile = firstFlagsFile(flags)
	_, err = serve.Parse(args)
	return program, err
}

// givenAPIFlags returns the flags of addAPIFlags that the user has set, as arguments for `quorate serve`.
func givenAPIFlags(p *exporter.PVEConfig) (flags []string) {
	for _, url := range p.URLs {
		flags = append(flags, "--pve.url="+url)
	}
	for _, fingerprint := range p.Fingerprints {
		flags = append(flags, "--pve.fingerprint="+fingerprint)
	}
	if p.TokenGiven {
		flags = append(flags, "--pve.token-file="+p.TokenFile)
	}
	if p.CAGiven {
		flags = append(flags, "--pve.ca-file="+p.CAFile)
	}
	return flags
}

// checkPrometheus is `quorate check --prometheus`. It prints each progress line once, and then the report.
func (f *connectionFlags) checkPrometheus(stdout, stderr io.Writer, p prom.Client, testAlert bool) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()
	p.Timeout = 20 * time.Second // queries can be slow, because some rules read weeks of data
	shown := ""
	r, err := promcheck.Run(ctx, p, testAlert, func(line string) {
		if line != shown {
			printText(stderr, "%s\n", line)
		}
		shown = line
	})
	if err != nil {
		return exitFailed, err
	}
	return f.writeChecks(stdout, r.Text(), r)
}

// writeChecks writes the reports as JSON if --output asks for that. Otherwise it writes text, which is the same reports for people. The
// exit code is exitVerify if a report has a problem.
func (f *connectionFlags) writeChecks(w io.Writer, text string, all ...check.Report) (code int, _ error) {
	var verdicts []ui.Highlight
	for _, r := range all {
		verdicts = append(verdicts, r.Highlights()...)
		if !r.OK() {
			code = exitVerify
		}
	}
	if *f.format != provision.FormatJSON {
		return code, f.writeText(w, text, verdicts)
	}
	for _, r := range all {
		if err := r.WriteJSON(w); err != nil {
			return exitFailed, err
		}
	}
	return code, nil
}
