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

// A file is a file that was read from a node: either to be shown in the report, or only to learn which secrets to remove.
type file struct{ name, text string }

// syntaxOf reports whether the report shows a file, and returns its syntax if so. The report shows only the files listed here.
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

// readOwnFiles reads the node's configuration files, and the files with secrets that have to be removed from the report. /etc/pve/priv
// is read on each node, because without quorum the copies can differ. That directory is read with a separate command, so that the
// other files are not lost if /etc/pve hangs. Private keys are not read: the scrubber recognizes them by their form.
func (n *node) readOwnFiles(ctx context.Context) {
	const weaker = "Secrets from there were removed only if their form or their name shows them"
	own, err := n.readFiles(ctx, "/etc/corosync/corosync.conf", "/etc/network/interfaces", "/etc/network/interfaces.d", "/etc/hosts",
		"/etc/default/pve-ha-manager", "/etc/quorate/pve-token", secure.LoginFile, pager.NotifyFile, pagerLogin, remoteLogin,
		pager.PasswordFile)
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

// readClusterFiles reads /etc/pve, without its secrets, from the first node on which that works. It returns nil if all tries fail.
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

// readFiles reads files and directories from the node; args are arguments of tar. A missing file is no error. It returns the files read so
// far even with an error.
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

// learnSecrets gives the scrubber the secrets in the files of all nodes, because a secret of one node can appear in the journal of another.
func (r *Report) learnSecrets() {
	for _, n := range r.nodes {
		for _, f := range n.files {
			_, shown := syntaxOf(f.name)
			hasOnlySecrets := matchesAny(path.Base(f.name), "*.pw", "*.secret") ||
				matchesAny(f.name, secure.PasswordFile, secure.LoginFile, pagerLogin, remoteLogin, pager.PasswordFile)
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
