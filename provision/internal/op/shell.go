package op

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/wait"
)

// Run runs commands on a node, until one fails.
func (o *Op) Run(node string, commands ...nodes.Command) error {
	_, err := nodes.Run(o.Ctx, o.Nodes.Shell(node), commands...)
	return err
}

// Output runs a command and returns its standard output, also if it fails.
func (o *Op) Output(node string, c nodes.Command) (string, error) {
	return nodes.Run(o.Ctx, o.Nodes.Shell(node), c)
}

// CommandFailed returns whether a command was run and failed, as opposed to an error of the connection.
func CommandFailed(err error) bool {
	_, ok := errors.AsType[*nodes.CommandError](err)
	return ok
}

// ReadFile returns the content of a file on a node, or "" if it does not exist.
func (o *Op) ReadFile(node, path string) (string, error) {
	text, err := nodes.Read(o.Ctx, o.Nodes.Shell(node), path)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return text, err
}

// Sums returns the SHA-256 sums of files on a node, by path. Files that do not exist are left out.
func (o *Op) Sums(node string, paths ...string) (map[string]string, error) {
	return nodes.Sums(o.Ctx, o.Nodes.Shell(node), paths...)
}

// Sum returns the SHA-256 sum as sha256sum(1) prints it.
func Sum(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// Existing returns those of paths that exist as files on a node.
func (o *Op) Existing(node string, paths ...string) ([]string, error) {
	sums, err := o.Sums(node, paths...)
	if err != nil {
		return nil, err
	}
	var found []string
	for _, p := range paths {
		if sums[p] != "" {
			found = append(found, p)
		}
	}
	return found, nil
}

// PackageVersion returns the version of a Debian package on a node, or "" if it is not installed.
func (o *Op) PackageVersion(node, name string) (string, error) {
	state, err := o.Output(node, nodes.PackageVersion(name))
	if strings.Contains(nodes.Stderr(err), "no packages found") {
		return "", nil
	}
	version, installed := strings.CutPrefix(state, "installed ")
	if err != nil || !installed {
		return "", err
	}
	return strings.TrimSpace(version), nil
}

// HasPackage returns whether a Debian package is installed on a node.
func (o *Op) HasPackage(node, name string) (bool, error) {
	version, err := o.PackageVersion(node, name)
	return version != "", err
}

// IsActive returns whether a unit of systemd is active on a node.
func (o *Op) IsActive(node, unit string) (bool, error) {
	return ActiveFrom(o.Run(node, nodes.Query("systemctl", "is-active", unit)))
}

// IsActiveAfterRestart is like IsActive, but waits some seconds for a unit that systemd is about to start again. That unit must then
// stay active for 3 seconds, because one that crashes at each start is active for a moment too.
func (o *Op) IsActiveAfterRestart(node, unit string) (active bool, err error) {
	samplesLeft := 0
	poll := wait.Poll{Clock: o.Clock, What: "the restart of " + unit + " on " + node, Every: time.Second, Limit: 15 * time.Second, Show: o.ReportWait}
	err = poll.Until(o.Ctx, func(context.Context) (bool, string, error) {
		state, err := o.Output(node, nodes.Query("systemctl", "is-active", unit))
		active, err = ActiveFrom(err)
		samplesLeft--
		if strings.TrimSpace(state) == "activating" {
			samplesLeft = 4
		}
		return samplesLeft <= 0, "", err
	})
	if errors.Is(err, wait.ErrTimeout) {
		return false, nil
	}
	return active, err
}

// ActiveFrom interprets the error of `systemctl is-active`. That command exits with 3 if the unit is not active, and in newer releases with
// 4 if the unit does not exist. After any other error, the state of the unit is unknown.
func ActiveFrom(err error) (bool, error) {
	if nodes.ExitedWith(err, 3, 4) {
		return false, nil
	}
	return err == nil, err
}

// Pings returns whether a node gets a reply from an address. ping exits with 1 without a reply, and with 2 without a route.
func (o *Op) Pings(node string, to netip.Addr) (bool, error) {
	err := o.Run(node, nodes.Query("ping", "-n", "-c", "1", "-W", "2", to.String()))
	if nodes.ExitedWith(err, 1, 2) {
		return false, nil
	}
	return err == nil, err
}
