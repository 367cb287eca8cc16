package steps

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
)

// run runs commands on a node, until one fails.
func (o *Op) run(node string, commands ...nodes.Command) error {
	for _, c := range commands {
		if _, err := o.output(node, c); err != nil {
			return err
		}
	}
	return nil
}

// output runs a command and returns its standard output, also if it fails.
func (o *Op) output(node string, c nodes.Command) (string, error) {
	out, err := o.Nodes.Shell(node).Run(o.ctx, c)
	return out.Stdout, err
}

// commandFailed returns whether a command was run and failed, as opposed to an error of the connection.
func commandFailed(err error) bool {
	_, ok := errors.AsType[*nodes.CommandError](err)
	return ok
}

// exitedWith returns whether a command ended with one of some exit codes.
func exitedWith(err error, codes ...int) bool {
	failed, ok := errors.AsType[*nodes.CommandError](err)
	return ok && slices.Contains(codes, failed.Code)
}

// stderrOf returns the error output of a command that failed, or "".
func stderrOf(err error) string {
	if failed, ok := errors.AsType[*nodes.CommandError](err); ok {
		return failed.Stderr
	}
	return ""
}

// noSuchFile is in the message of a program about a file that does not exist. Commands run in the C locale.
const noSuchFile = "No such file"

// readFile returns the content of a file on a node, or "" if it does not exist.
func (o *Op) readFile(node, path string) (string, error) {
	text, err := o.output(node, nodes.ReadFile(path))
	if strings.Contains(stderrOf(err), noSuchFile) {
		return "", nil
	}
	return text, err
}

// sums returns the SHA-256 sums of files on a node, by path. Files that do not exist are missing. A file that cannot be read is
// an error.
func (o *Op) sums(node string, paths ...string) (map[string]string, error) {
	text, err := o.output(node, nodes.Query(append([]string{"sha256sum"}, paths...)...))
	sums := map[string]string{}
	answered := strings.Count(stderrOf(err), noSuchFile)
	for _, line := range strings.Split(text, "\n") {
		if sum, path, ok := strings.Cut(line, "  "); ok {
			sums[path] = sum
			answered++
		}
	}
	if err != nil && (!exitedWith(err, 1) || answered < len(paths)) {
		return nil, err
	}
	return sums, nil
}

// Sum returns the SHA-256 sum as sha256sum(1) prints it.
func Sum(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// existing returns those of some files that exist on a node.
func (o *Op) existing(node string, paths ...string) ([]string, error) {
	sums, err := o.sums(node, paths...)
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

// packageVersion returns the version of a Debian package on a node, or "" if it is not installed.
func (o *Op) packageVersion(node, name string) (string, error) {
	state, err := o.output(node, nodes.PackageVersion(name))
	if strings.Contains(stderrOf(err), "no packages found") {
		return "", nil
	}
	version, installed := strings.CutPrefix(state, "installed ")
	if err != nil || !installed {
		return "", err
	}
	return strings.TrimSpace(version), nil
}

// hasPackage returns whether a Debian package is installed on a node.
func (o *Op) hasPackage(node, name string) (bool, error) {
	version, err := o.packageVersion(node, name)
	return version != "", err
}

// isActive returns whether a unit of systemd is active on a node.
func (o *Op) isActive(node, unit string) (bool, error) {
	return activeFrom(o.run(node, nodes.Query("systemctl", "is-active", unit)))
}

// activeFrom interprets the result of `systemctl is-active`. It exits with 3 if the unit is not active, and newer releases with 4
// if it does not exist. Other codes mean that systemd was not asked.
func activeFrom(err error) (bool, error) {
	if exitedWith(err, 3, 4) {
		return false, nil
	}
	return err == nil, err
}
