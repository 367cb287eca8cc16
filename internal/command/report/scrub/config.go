package scrub

import (
	"net/netip"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Syntax is the format of a configuration file.
type Syntax int

// The formats.
const (
	Settings Syntax = iota // "name: value" or "name value": guests, datacenter.cfg, corosync.conf, interfaces, hosts
	Sections               // "type: id", and indented settings: storage.cfg and most other files of /etc/pve
	INI                    // "name = value": ceph.conf
)

// harmlessName matches the names of the settings whose values are shown. Before matching, "_" and spaces in a name are replaced by "-".
var harmlessName = lazyregexp.New(`^(?:` + strings.Join([]string{
	// Guests.
	`(?:scsi|sata|ide|virtio|efidisk|tpmstate|unused|mp|net|hostpci|usb|serial|numa|ipconfig|dev|virtiofs|rng|audio)\d+`,
	`name|hostname|rootfs|agent|arch|bios|boot|bootdisk|cpu|affinity|features|hotplug|hugepages|lock|machine|memory|meta|ostype|parent`,
	`scsihw|snapstate|startup|tags|vga|vmstate|watchdog|nameserver|searchdomain`,
	// Storages, jobs, notifications, HA and datacenter.cfg.
	`path|content|nodes?|pool|data-pool|namespace|monhost|server|portal|target|export|share|datastore|vgname|thinpool|base|mountpoint`,
	`fs-name|format|prune-backups|preallocation|blocksize|smbversion|schedule|storage|mode|compress|vmid|exclude|source|notification-mode`,
	`match-severity|match-field|match-calendar|method|state|group|resources|type|ha|crs|migration|replication|bwlimit|fencing|keyboard|next-id`,
	// corosync.conf.
	`ring\d-addr|cluster-name|ip-version|link-mode|transport|knet-transport|crypto-cipher|crypto-hash|provider|model|host|algorithm|tie-breaker`,
	// ceph.conf.
	`mon-host|(?:public|cluster)-(?:network|addr)|auth-(?:cluster|service|client)-required|keyring|mds-standby-for-name`,
	// interfaces.
	`auto|iface|allow-[a-z0-9]+|address|netmask|gateway|(?:bridge|bond|vlan|vxlan)-[a-z-]+|ovs-(?:type|bridge|ports|bonds|options)|hwaddress`,
	`watchdog-module`,
}, "|") + `)$`)

var (
	harmlessValue = lazyregexp.New(`^(?i:-?[\d.]+[KMGT]?|yes|no|on|off|true|false)$`)
	structure     = lazyregexp.New(`^\s*(?:\[[\w.:$ -]+\]|\w+\s*\{|\})\s*$`)
	sectionHead   = lazyregexp.New(`^[a-z-]+:\s*[\w.:-]+\s*$`)
	plainSetting  = lazyregexp.New(`^(\s*)([a-z][\w.-]*|[A-Z_]+)(:\s*|=|\s+)(\S.*)$`)
	iniSetting    = lazyregexp.New(`^(\s*)([a-z][\w. /-]*?)(\s*=\s*)(\S.*)$`)
	loneFlag      = lazyregexp.New(`^\s+(?:disable|shared|krbd|sparse|enabled|strict|restricted|nofailback)\s*$`)
	comment       = lazyregexp.New(`(?:^|\s)[#;].*`)
)

// Config scrubs a configuration file. It keeps only the values that are known to be harmless, and puts Mark in place of all others.
// Comments are removed because Proxmox VE stores the notes of a guest as comments, and people keep passwords there.
func (s *Scrubber) Config(text string, syntax Syntax) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\r\n")
		code := comment.ReplaceAllString(line, "")
		switch {
		case strings.TrimSpace(line) == "":
			b.WriteString("\n")
		case strings.TrimSpace(code) != "":
			b.WriteString(s.configLine(code, syntax) + "\n")
		}
	}
	return b.String()
}

// configLine scrubs one line of a configuration file, which must not be empty. A line that it cannot parse is replaced by Mark.
func (s *Scrubber) configLine(line string, syntax Syntax) string {
	_, addressErr := netip.ParseAddr(strings.Fields(line)[0])
	isHostsEntry := addressErr == nil
	isSectionHead := syntax == Sections && sectionHead.MatchString(line)
	if isHostsEntry || isSectionHead || structure.MatchString(line) || loneFlag.MatchString(line) {
		return s.Text(line)
	}

	pattern := plainSetting
	if syntax == INI {
		pattern = iniSetting
	}
	m := pattern.FindStringSubmatch(line)
	if m == nil {
		return Mark
	}

	indent, rawName, separator := m[1], m[2], m[3]
	name := strings.NewReplacer("_", "-", " ", "-").Replace(strings.ToLower(rawName))
	value := strings.TrimSpace(m[4])
	start := indent + s.Text(rawName) + separator
	switch {
	case name == "token" && smallNumber.MatchString(value): // corosync's token timeout, not a secret
		return start + value
	case endsWithSecretName.MatchString(name), name == "comment", name == "description":
		return start + Mark
	case harmlessName.MatchString(name), harmlessValue.MatchString(value):
		return start + s.Text(value)
	}
	return start + Mark
}
