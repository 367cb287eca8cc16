package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/command/report/scrub"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/internal/secure"
)

const (
	packedBytes   = 8 << 20
	unpackedBytes = 32 << 20
	cephConfig    = "/etc/pve/ceph.conf"
	pagerLogin    = pager.Dir + "/exporters"
	remoteLogin   = pager.Dir + "/remote-write"
)

// A file is a configuration file, or one with secrets.
type file struct{ name, text string }

// syntaxOf returns the syntax of the files that the report shows. It shows no others.
func syntaxOf(name string) (syntax scrub.Syntax, shown bool) {
	switch {
	case name == cephConfig:
		return scrub.INI, true
	case matchesAny(name, "/etc/pve/storage.cfg", "/etc/pve/jobs.cfg", "/etc/pve/replication.cfg", "/etc/pve/notifications.cfg",
		"/etc/pve/status.cfg", "/etc/pve/ha/resources.cfg", "/etc/pve/ha/groups.cfg", "/etc/pve/ha/rules.cfg"):
		return scrub.Sections, true
	}
	return scrub.Settings, matchesAny(name, "/etc/pve/corosync.conf", "/etc/pve/datacenter.cfg", "/etc/pve/nodes/*/qemu-server/*.conf",
		"/etc/pve/nodes/*/lxc/*.conf", "/etc/corosync/corosync.conf", "/etc/network/interfaces", "/etc/network/interfaces.d/*",
		"/etc/hosts", "/etc/default/pve-ha-manager")
}

func matchesAny(name string, patterns ...string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		ok, _ := path.Match(pattern, name) // the patterns are valid
		return ok
	})
}

// readOwnFiles reads the files of the node, and its secrets. Those in /etc/pve are read on each node, because the copies
// can differ without quorum. They are read apart, because /etc/pve can hang. Private keys are recognised by their form.
func (n *node) readOwnFiles(ctx context.Context) {
	const weaker = "Secrets from there were removed only if their form or their name shows them"
	own, err := n.readFiles(ctx, "/etc/corosync/corosync.conf", "/etc/network/interfaces", "/etc/network/interfaces.d", "/etc/hosts",
		"/etc/default/pve-ha-manager", "/etc/quorate/pve-token", secure.LoginFile, pager.NotifyFile, pagerLogin, remoteLogin)
	if err != nil {
		n.addGap("files in /etc: %v. %s", err, weaker)
	}
	const priv = "/etc/pve/priv/"
	private, err := n.readFiles(ctx, priv+"token.cfg", priv+"notifications.cfg", priv+"storage", priv+"ceph",
		priv+"ceph.client.admin.keyring", priv+"ceph.mon.keyring", priv+"metricserver", priv+"realm", priv+"ldap", priv+"acme/plugins.cfg",
		secure.PasswordFile, secure.SecretsFile, install.SettingsFile)
	if err != nil {
		n.addGap("/etc/pve/priv: %v. %s", err, weaker)
	}
	n.files = append(own, private...)
}

// readClusterFiles reads /etc/pve from the first node that has it. It returns nil if none has.
func readClusterFiles(ctx context.Context, from []*node) []file {
	from = from[:min(len(from), sharedTries)]
	for i, n := range from {
		files, err := n.readFiles(ctx, "--exclude=etc/pve/priv", "--exclude=*.key", "--exclude=etc/pve/.clusterlog", "--exclude=etc/pve/.rrd", "/etc/pve")
		if err == nil {
			n.files = append(n.files, files...)
			return files
		}
		if i == len(from)-1 {
			n.addGap("configuration of the cluster: %v", err)
		}
	}
	return nil
}

// readFiles reads files and directories. Those that do not exist are no error. It returns what it has read also beside an error.
func (n *node) readFiles(ctx context.Context, args ...string) ([]file, error) {
	out, runErr := n.run(ctx, commandLimit, packedBytes, nodes.PackFiles(args...).Argv...)
	files, err := unpack(out.Stdout)
	isUnmounted := errors.Is(runErr, nodes.ErrNotMounted)
	isCutByRunError := err != nil && runErr != nil
	if isUnmounted || isCutByRunError {
		return files, runErr
	}

	// Otherwise ignore runErr: tar also exits with 1 if a file has only changed while it was read. Its stderr names the files that
	// it could not read.
	return files, cmp.Or(nodes.NotPacked(out.Stderr), err)
}

func unpack(archive string) (files []file, err error) {
	packed, err := nodes.Unpack(archive, unpackedBytes)
	for _, f := range packed {
		files = append(files, file{f.Path, f.Text})
	}
	if errors.Is(err, nodes.ErrArchiveTooLarge) {
		err = fmt.Errorf("%w: more than %d MiB", errCut, unpackedBytes>>20)
	}
	return files, err
}

// learnSecrets learns from the files of all nodes, because the secret of one can be in the journal of another.
func (r *Report) learnSecrets() {
	for _, n := range r.nodes {
		for _, f := range n.files {
			_, shown := syntaxOf(f.name)
			hasOnlySecrets := matchesAny(path.Base(f.name), "*.pw", "*.secret") ||
				matchesAny(f.name, secure.PasswordFile, secure.LoginFile, pagerLogin, remoteLogin)
			isLocal := !strings.HasPrefix(f.name, "/etc/pve/")
			isPrivate := strings.HasPrefix(f.name, "/etc/pve/priv/")
			switch {
			case hasOnlySecrets:
				r.secrets.LearnFile(f.text)
			case shown || isLocal || isPrivate || matchesAny(f.name, "/etc/pve/sdn/*.cfg"):
				r.secrets.Learn(f.text)
			}
		}
	}
}
