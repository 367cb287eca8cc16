package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"
	promslogflag "github.com/prometheus/common/promslog/flag"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/check/promcheck"
	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
)

func newCheckCommand(app *kingpin.Application) subcommand {
	c := app.Command("check", "Check what the exporter can read. Shows each source that it cannot read on this machine, with a command that repairs it. Changes nothing.")
	f := newLivingFlags(c, provision.FormatText, provision.FormatJSON)
	all := c.Flag("all", "Check all nodes of the cluster over SSH. --host and --file do this too.").Bool()
	prometheus := c.Flag("prometheus", "Check the targets, the rules and the Alertmanager of this Prometheus instead. Runs on any machine.").PlaceHolder("URL").String()
	alertmanager := c.Flag("alertmanager", "With --prometheus: read Alertmanager at this address (default: the address that Prometheus uses).").PlaceHolder("URL").String()
	flags := c.Arg("serve-flags", "Check with these flags of `quorate serve` (default: the flags of the service). Write them after --.").Strings()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		overSSH := *all || *f.host != "" || *f.file != defaultFile
		switch {
		case *prometheus != "" && (overSSH || len(*flags) > 0):
			return exitSyntax, errors.New("--prometheus checks no exporter: leave out --all, --host, --file and the flags of quorate serve")
		case *prometheus != "":
			return checkPrometheus(stdout, stderr, client.Proxied(*prometheus, *alertmanager), *f.format, *f.timeout)
		case *alertmanager != "":
			return exitSyntax, errors.New("--alertmanager needs --prometheus")
		case overSSH:
			return f.withConnection(stderr, func(ctx context.Context, l connection) (int, error) {
				return writeChecks(stdout, *f.format, check.Nodes(ctx, l.spec.NodeNames(), l.fleet)...)
			})
		}
		ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
		defer cancel()
		if len(*flags) == 0 {
			*flags = check.ServiceFlags(ctx)
		}
		serve := kingpin.New("quorate", "")
		log := &promslog.Config{}
		promslogflag.AddFlags(serve, log)
		_, program := newServeCommand(serve, log)
		if _, err := serve.Parse(append([]string{"serve"}, *flags...)); err != nil {
			return exitSyntax, fmt.Errorf("flags of quorate serve: %w", err)
		}
		r, err := check.Here(ctx, *program)
		if err != nil {
			return exitFailed, err
		}
		return writeChecks(stdout, *f.format, r)
	}}
}

func checkPrometheus(stdout, stderr io.Writer, p client.Pager, format string, timeout time.Duration) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	p.Timeout = 20 * time.Second // some rules read weeks of data
	shown := ""
	r, err := promcheck.Run(ctx, p, func(line string) {
		if line != shown {
			say(stderr, "%s\n", line)
		}
		shown = line
	})
	if err != nil {
		return exitFailed, err
	}
	return writeChecks(stdout, format, r)
}

func writeChecks(w io.Writer, format string, all ...check.Report) (int, error) {
	code := 0
	for _, r := range all {
		err := error(nil)
		if format == provision.FormatJSON {
			err = r.WriteJSON(w)
		} else {
			err = r.WriteText(provision.Screen(w))
		}
		if err != nil {
			return exitFailed, err
		}
		if !r.OK() {
			code = engine.ExitVerify
		}
	}
	return code, nil
}
