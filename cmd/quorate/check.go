package main

import (
	"context"
	"fmt"
	"io"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"
	promslogflag "github.com/prometheus/common/promslog/flag"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
)

func newCheckCommand(app *kingpin.Application) subcommand {
	c := app.Command("check", "Check what the exporter can read. Shows each source that it cannot read on this machine, with a command that repairs it. Changes nothing. The exit code is 6 if something is wrong.")
	f := newLivingFlags(c, provision.FormatText, provision.FormatJSON)
	all := c.Flag("all", "Check all nodes of the cluster over SSH. --host and --file do this too.").Bool()
	flags := c.Arg("serve-flags", "Check with these flags of `quorate serve` (default: the flags of the service). Write them after --.").Strings()
	return subcommand{c, func(stdout, stderr io.Writer) (int, error) {
		if *all || *f.host != "" || *f.file != defaultFile {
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
