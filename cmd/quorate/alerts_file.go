package main

import (
	"errors"
	"io"
	"io/fs"
	"log/slog"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/provision/connect"
	"github.com/quorate/quorate/provision/connect/machine"
)

// localAlertsFile returns the alerts file of the exporter that monitors the cluster from this machine, or nil.
func localAlertsFile(f *connectionFlags, conn connection, stderr io.Writer) *operation.AlertsFile {
	var hosts []string
	if f.host != nil && *f.host != "" {
		hosts = append(hosts, *f.host)
	}
	for _, n := range conn.spec.Spec.Nodes {
		hosts = append(hosts, n.Management.String())
	}

	r := connect.Run{
		Machine:  &machine.Machine{Log: slog.New(slog.DiscardHandler)},
		Commands: describeCopy(),
		Redact:   conn.redact,
	}
	file, err := r.AlertsFile(hosts)
	switch {
	case errors.Is(err, fs.ErrPermission):
		printText(stderr, "note: if this machine has an alerts file for the cluster, run the command as root to follow it\n")
	case err != nil:
		printText(stderr, "note: the alerts file on this machine is not followed: %v\n", err)
	default:
		return file
	}
	return nil
}
