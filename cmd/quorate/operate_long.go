package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/quorate/quorate/internal/operation/runner"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
)

// runLongOperation connects to the cluster, runs an operation as a systemd unit if it can, and writes the result.
func runLongOperation[O any](f *connectionFlags, stdout, stderr io.Writer, o runner.Operation[O], call runner.Call[O]) (int, error) {
	return withDisplay(f, stdout, stderr, func(ctx context.Context, d *display) (int, error) {
		result, err := o.Run(ctx, d.client(), call)
		if err != nil {
			return d.fail(err)
		}
		return d.write(result)
	})
}

// client returns a runner.Client, which starts and follows long operations, for the connection of the display.
func (d *display) client() runner.Client {
	return runner.Client{
		Cluster:       d.cluster,
		Transport:     d.options.Via,
		Redact:        d.redact,
		Stderr:        d.stderr,
		Interrupt:     d.interrupt,
		Interruptible: d.interruptible,
	}
}

// write writes the result of a long operation in the format of --output, and returns the exit code and the error of that operation.
func (d *display) write(r runner.Result) (int, error) {
	d.printer.Close()
	if d.format != provision.FormatText {
		fmt.Fprint(d.stderr, plaintext.Lines(r.Note))
	}

	var err error
	switch d.format {
	case provision.FormatText:
		_, err = io.WriteString(ui.Screen(d.stdout), plaintext.Lines(r.Text))
	case provision.FormatJSONL:
		_, err = io.WriteString(d.stdout, r.JSONLine)
	default:
		_, err = io.WriteString(d.stdout, r.JSON)
	}

	if err != nil {
		r.Exit = exitFailed
	}
	if r.Error != "" {
		err = errors.Join(errors.New(r.Error), err)
	}
	return r.Exit, err
}
