package main

import (
	"errors"
	"io"
	"io/fs"

	"github.com/quorate/quorate/internal/operation"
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

	file, err := connectRecords(conn.redact).AlertsFile(hosts)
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
