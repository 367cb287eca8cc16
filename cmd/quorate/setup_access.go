package main

import (
	"context"
	"io"
	"net"
	"strconv"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/provision"
)

// printExporterAccess writes how a browser and the user's Prometheus read the exporters that a run has installed. With a JSON format, it
// writes to stderr. A failed read does not fail the command, because all changes are made.
func printExporterAccess(ctx context.Context, stdout, stderr io.Writer, s *provisionSession) {
	w := stdout
	if s.Format != provision.FormatText {
		w = stderr
	}

	isSecure, err := s.IsSecure(ctx)
	if err != nil {
		printText(w, "The scrape job is not shown: %v. Run the command again to get it.\n", s.Redact.Clean(err.Error()))
		return
	}

	job := bundle.CoreJob{Cluster: s.Spec.Metadata.Name, Port: s.Spec.Spec.Monitoring.Exporter.Port, Secure: isSecure}
	for _, n := range s.Spec.Spec.Nodes {
		job.Nodes = append(job.Nodes, bundle.CoreTarget{Name: n.Name, Host: n.Host()})
	}
	first := job.Nodes[0].Host
	address := net.JoinHostPort(first, strconv.Itoa(job.Port))

	if isSecure {
		printText(w, "\nStatus page: https://%s/\nLog in as %s. The password is in %s on each node.\n", address, secure.User, secure.PasswordFile)
		printText(w, "Your browser warns of the certificate until you import %s.\n", secure.CAFile)
		printText(w, "\nFor your own Prometheus, run as root on its machine:\n")
		printUnwrapped(w, bundle.CopyLoginFiles(job.Cluster, first))
	} else {
		printText(w, "\nStatus page: http://%s/\n", address)
	}
	printText(w, "\nFor core.yaml, put this job below scrape_configs in prometheus.yml, in place of any other job for this cluster:\n")
	printUnwrapped(w, job.Text())
	printText(w, "\nA bundle has its own jobs. docs/04-prometheus.md describes both ways.\n")
}

// printUnwrapped writes text that the user copies. printText would break its long lines on a narrow terminal.
func printUnwrapped(w io.Writer, text string) {
	_, _ = io.WriteString(w, plaintext.Lines(text)) // the program that reads the output may have closed the pipe
}
