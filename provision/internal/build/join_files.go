package build

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
)

// acceptKeyLoss is the value of --accept for a join that deletes an encryption key of backups.
const acceptKeyLoss = "key-loss"

const backupKeys = "backup encryption keys"

// joinLosses are the names of the entries and files that a join removes, by subject.
type joinLosses map[string][]string

// lostConfiguration returns what a node has in /etc/pve, and the cluster of member does not. It looks at all files, so it also finds those
// of later releases and of other programs. Storages are left to storageMerge.
func lostConfiguration(o *op.Op, member, node string) (joinLosses, error) {
	files, err := nodes.ListClusterFiles(o.Ctx, o.Nodes.Shell(node))
	if err != nil {
		return nil, err
	}

	lost := joinLosses{}
	for _, file := range files {
		if file == "storage.cfg" || isGeneratedFile(file) {
			continue
		}
		names, err := lostOfFile(o, member, node, file)
		if err != nil {
			return nil, err
		}
		if subject := subjectOfFile(file); len(names) > 0 {
			lost[subject] = append(lost[subject], names...)
		}
	}
	return lost, nil
}

// notices returns a line of the plan for each subject.
func (lost joinLosses) notices(node string) (notices []engine.Change) {
	for _, subject := range slices.Sorted(maps.Keys(lost)) {
		text := "the join removes its " + subject + ": " + strings.Join(lost[subject], ", ")
		notices = append(notices, joinNotice(node, "lost/"+strings.ReplaceAll(subject, " ", "-"), text))
	}
	return notices
}

// forbidKeyLoss returns the join c as a refusal if it deletes a key without which backups cannot be read, unless the user has accepted that.
func (lost joinLosses) forbidKeyLoss(e *op.Env, c engine.Change) engine.Change {
	var keys []string
	for _, file := range lost[backupKeys] {
		if path.Ext(file) == ".enc" { // the file of a master key has only its public half
			keys = append(keys, file)
		}
	}
	if len(keys) == 0 {
		return c
	}
	return e.UnlessAccepted(c, acceptKeyLoss, "the join deletes %s, and encrypted backups cannot be restored without their key; "+
		"first keep a copy outside this machine", strings.Join(keys, ", "))
}

// lostOfFile returns the names of the entries of a file that member does not have in the same form. A file without a parser is one entry.
// Only its checksum is read, because it can contain secrets.
func lostOfFile(o *op.Op, member, node, file string) ([]string, error) {
	full := "/etc/pve/" + file
	parse := entryParser(file, node)
	if parse == nil {
		own, err := o.Sums(node, full)
		if err != nil {
			return nil, err
		}
		ofCluster, err := o.Sums(member, full)
		if err != nil || maps.Equal(own, ofCluster) {
			return nil, err
		}
		return []string{full}, nil
	}

	own, err := o.ReadFile(node, full)
	if err != nil {
		return nil, err
	}
	ofCluster, err := o.ReadFile(member, full)
	if err != nil {
		return nil, err
	}
	return missingEntries(parse(own), parse(ofCluster)), nil
}

// isGeneratedFile returns whether a file of /etc/pve is a key or a state that each installation creates by itself.
func isGeneratedFile(file string) bool {
	return matchesFile(file,
		"cluster-id", "authkey.pub*", "priv/authkey.key", "pve-www.key", "pve-root-ca.pem", "priv/pve-root-ca.*", "priv/known_hosts*",
		"nodes/*/pve-ssl.*", "nodes/*/ssh_known_hosts", "nodes/*/lrm_status*", "ha/manager_status*", "ha/crm_commands",
		"sdn/mac-cache.json", "priv/macs.db", "priv/lock", "priv/quorate-lock.json")
}

// subjectOfFile returns what a file of /etc/pve configures.
func subjectOfFile(file string) string {
	for _, s := range []struct{ subject, patterns string }{
		{"users and permissions", "user.cfg"},
		{"passwords and token secrets", "priv/shadow.cfg priv/token.cfg"},
		{"two-factor settings", "priv/tfa.cfg"},
		{"realms", "domains.cfg priv/realm priv/ldap"},
		{"authorized SSH keys", "priv/authorized_keys"},
		{"datacenter options", "datacenter.cfg"},
		{"jobs", "jobs.cfg vzdump.cron replication.cfg"},
		{"firewall settings", "firewall nodes/*/host.fw"},
		{"notification settings", "notifications.cfg priv/notifications.cfg notification-templates"},
		{"certificates and ACME settings", "nodes/*/pveproxy-ssl.* priv/acme"},
		{"node options", "nodes/*/config"},
		{"SDN settings", "sdn priv/ipam.db priv/wg-keys.cfg"},
		{"metric servers", "status.cfg priv/metricserver"},
		{"resource mappings", "mapping"},
		{"HA settings", "ha"},
		{"Ceph settings and keys", "ceph* priv/ceph*"},
		{backupKeys, "priv/storage/*.enc priv/storage/*.master.pem"},
		{"storage passwords", "priv/storage"},
	} {
		if matchesFile(file, strings.Fields(s.patterns)...) {
			return s.subject
		}
	}
	return "other files"
}

// matchesFile returns whether a file, or a directory above it, matches one of the patterns.
func matchesFile(file string, patterns ...string) bool {
	for ; file != path.Dir(file); file = path.Dir(file) {
		for _, pattern := range patterns {
			if matches, _ := path.Match(pattern, file); matches { // the patterns are valid constants
				return true
			}
		}
	}
	return false
}
