package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/promslog"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/compose"
	"github.com/quorate/quorate/internal/exporter"
)

// newContainerCommands adds the hidden commands that the container image and examples/compose run.
func newContainerCommands(app *kingpin.Application, log *promslog.Config) []subcommand {
	parent := app.Command("container", "Commands that the container image and Compose run.").Hidden()
	return []subcommand{newHealthCommand(parent), newPrepareCommand(parent, log)}
}

func newHealthCommand(parent *kingpin.CmdClause) subcommand {
	c := parent.Command("health", "Check that the exporter of this container answers.").Hidden()
	return subcommand{c, func(_, _ io.Writer) (int, error) {
		program, err := parseServeFlags(check.ContainerFlags())
		if err != nil {
			return exitFailed, err
		}
		return 0, check.Answers(context.Background(), *program)
	}}
}

func newPrepareCommand(parent *kingpin.CmdClause, log *promslog.Config) subcommand {
	c := parent.Command("prepare", "Write the files with which the containers of Compose start.").Hidden()
	var s compose.Settings
	c.Flag("root", "Find the mounts below this directory.").Default("/").StringVar(&s.Root)
	c.Flag("cluster", "Set the label cluster.").Envar("QUORATE_CLUSTER").StringVar(&s.Cluster)
	c.Flag("listen-address", "Reach the exporter at this address.").Envar(exporter.ListenVariable).StringVar(&s.ListenAddress)
	c.Flag("page-address", "Link to this host name or IP address.").Envar("QUORATE_PAGE_ADDRESS").StringVar(&s.PageHost)
	c.Flag("heartbeat", "Load the heartbeat for ALERTMANAGER_CONFIG: on or off.").Envar("QUORATE_HEARTBEAT").StringVar(&s.Heartbeat)

	return subcommand{c, func(_, stderr io.Writer) (int, error) {
		program, err := parseServeFlags([]string{"@flags"})
		if err != nil {
			return exitSyntax, fmt.Errorf("QUORATE_FLAGS in .env: %w", err)
		}
		if *program.Web.WebConfigFile != "" || program.Sources.LoginHost != "" {
			return exitSyntax, errors.New("QUORATE_FLAGS in .env: remove --web.config.file and --web.login, because Compose sets up TLS and a login")
		}

		log.Writer = stderr
		s.Log = promslog.New(log)
		s.NodeURLs = program.Sources.PVE.URLs
		ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
		defer cancel()
		return 0, compose.WriteFiles(ctx, s)
	}}
}
