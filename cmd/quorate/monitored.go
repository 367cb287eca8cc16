package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/command/whatif"
	"github.com/quorate/quorate/internal/exporter"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/connect"
	"github.com/quorate/quorate/provision/connect/machine"
)

// monitoredFlags are the flags of a command that also works with what `quorate connect` has set up on this machine.
type monitoredFlags struct {
	*connectionFlags
	name *string
}

func newMonitoredFlags(c *kingpin.CmdClause, formats ...string) monitoredFlags {
	return monitoredFlags{
		connectionFlags: newRunningClusterFlags(c, formats...),
		name:            c.Flag("name", "Use this one of the clusters that `quorate connect` has set up on this machine.").PlaceHolder("NAME").String(),
	}
}

// connectRecords returns a run of `quorate connect` that can only read the files of this machine.
func connectRecords(redact *ui.Redactor) *connect.Run {
	return &connect.Run{Machine: &machine.Machine{Log: slog.New(slog.DiscardHandler)}, Commands: describeCopy(), Redact: redact}
}

// monitored returns the clusters of `quorate connect` that the command can mean. It returns none if --host or a cluster file names the
// cluster. On a node, it returns one only with --name.
func (f monitoredFlags) monitored() ([]connect.Monitored, error) {
	hasOtherFlag := *f.host != "" || *f.file != defaultFile
	switch {
	case *f.name != "" && hasOtherFlag:
		return nil, &operation.UsageError{Text: "--name, --host and --file each name a cluster: use one of them"}
	case *f.name == "" && (hasOtherFlag || describesCluster(*f.file) || exporter.Exists(pve.DefaultFilesRoot)):
		return nil, nil
	}

	all, err := connectRecords(&ui.Redactor{}).Monitored()
	if err != nil || *f.name == "" {
		return all, err
	}
	one, err := findMonitored(all, *f.name)
	return []connect.Monitored{one}, err
}

// chosen returns the cluster of `quorate connect` that the command means, or nil if there is none.
func (f monitoredFlags) chosen(stderr io.Writer) (*connect.Monitored, error) {
	all, err := f.monitored()
	if len(all) == 0 || err != nil {
		return nil, err
	}
	one, err := chooseMonitored(all, os.Stdin, stderr)
	return &one, err
}

// findMonitored returns the cluster with a name, or else that of the instance with this name.
func findMonitored(all []connect.Monitored, name string) (connect.Monitored, error) {
	i := slices.IndexFunc(all, func(m connect.Monitored) bool { return m.Name == name })
	if i < 0 {
		i = slices.IndexFunc(all, func(m connect.Monitored) bool { return m.Instance == name })
	}
	switch {
	case len(all) == 0:
		return connect.Monitored{}, &operation.UsageError{Text: "`quorate connect` has set up no cluster on this machine: leave out --name"}
	case i < 0:
		return connect.Monitored{}, &operation.UsageError{Text: fmt.Sprintf("this machine monitors no cluster %q: use %s", name, human.Either(namesOf(all)))}
	}
	return all[i], nil
}

func namesOf(all []connect.Monitored) (names []string) {
	for _, m := range all {
		names = append(names, m.Name)
	}
	return slices.Sorted(slices.Values(names))
}

// chooseMonitored returns the only cluster, or asks for one. A question that goes into a file or a pipe may never be seen.
func chooseMonitored(all []connect.Monitored, stdin *os.File, stderr io.Writer) (connect.Monitored, error) {
	if len(all) == 1 {
		return all[0], nil
	}

	names := namesOf(all)
	terminal := &provision.Terminal{In: stdin, Out: stderr}
	for ui.IsTerminal(stdin) && isTerminal(stderr) {
		answer, err := terminal.Ask("Which cluster (" + human.Either(names) + ")")
		if answer == "" || err != nil {
			break
		}
		if one, err := findMonitored(all, answer); err == nil {
			return one, nil
		}
	}
	text := "this machine monitors the clusters " + strings.Join(names, ", ") + ": select one, as with --name " + names[0]
	return connect.Monitored{}, &operation.UsageError{Text: text}
}

// lookupFailure returns the exit code for an error of monitored or chosen.
func lookupFailure(err error) (int, error) {
	if _, isUsage := errors.AsType[*operation.UsageError](err); isUsage {
		return exitSyntax, err
	}
	return exitFailed, err
}

// reportFromExporter asks the exporter of a cluster, and writes the report that convert makes of its answer.
func (f monitoredFlags) reportFromExporter(
	stdout io.Writer, m *connect.Monitored, query url.Values, convert func(nodestatus.Answer) (runner.Report, error),
) (int, error) {
	ctx, cancel := context.WithTimeout(context.Background(), *f.timeout)
	defer cancel()
	answer, err := m.Status(ctx, query)
	if err != nil {
		return exitUnreachable, err
	}

	report, err := convert(answer)
	if errors.Is(err, whatif.ErrNoForecast) {
		return exitUnreachable, err
	}
	if err != nil {
		return lookupFailure(err)
	}
	if err := f.writeResult(stdout, report); err != nil {
		return exitFailed, err
	}
	if !report.OK() {
		return exitVerify, nil
	}
	return 0, nil
}
