package spec

import (
	"fmt"
	"net/netip"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/lazyregexp"
	"github.com/quorate/quorate/internal/text/textfile"
)

type validator struct {
	c    *Cluster
	errs Errors
}

// Validate checks names, references between parts of the file, and values that exclude each other. It stops after 101 mistakes. It does not
// check whether the cluster is well designed: package preflight does that.
func (c *Cluster) Validate() Errors {
	v := &validator{c: c}
	v.forms(reflect.ValueOf(c).Elem())
	v.access()
	v.networks()
	v.nodes()
	v.ceph()
	v.qdevice()
	v.storages()
	v.ha()
	v.guests()
	v.containers()
	v.backup()
	v.monitoring()
	return v.errs.sorted()
}

// require adds a mistake at the field path unless ok is true. fix is the advice for the user, or "", and format and args give the message.
func (v *validator) require(ok bool, path, fix, format string, args ...any) {
	if !ok && !v.errs.isFull() {
		p := v.c.Position(path)
		v.errs.add(Error{File: v.c.file, Line: p.Line, Column: p.Column, Path: path, Message: fmt.Sprintf(format, args...), Fix: fix})
	}
}

// requireUnique adds a mistake for each item of a list whose key an earlier item has too. list is the path of the list, and field the name
// of the key in the file. Empty keys are not compared.
func requireUnique[T any](v *validator, list string, items []T, field string, key func(T) string) {
	first := map[string]int{}
	for i, item := range items {
		k := key(item)
		if j, used := first[k]; used && k != "" {
			v.require(false, fmt.Sprintf("%s[%d].%s", list, i, field), "", "%s is already used in %s[%d]", k, list, j)
			continue
		}
		first[k] = i
	}
}

func (v *validator) requireNodes(path string, names []string) {
	for i, name := range names {
		if v.errs.isFull() {
			return
		}
		at := fmt.Sprintf("%s[%d]", path, i)
		v.requireNode(at, name)
		v.require(!slices.Contains(names[:i], name), at, "", "%s is listed twice", name)
	}
}

func (v *validator) requireNode(path, name string) {
	if _, ok := v.c.Node(name); !ok && !v.errs.isFull() {
		v.require(false, path, suggest(name, v.c.NodeNames()), "there is no node %q", name)
	}
}

func (v *validator) access() {
	a := v.c.Spec.Access
	v.require(a.API.TLS.Pin != "ca" || a.API.TLS.CAFile != "", "spec.access.api.tls.pin", "add caFile: with a copy of /etc/pve/pve-root-ca.pem", "pin: ca needs the file of the CA")
	v.require(a.SSH.User == "root", "spec.access.ssh.user", "write root", "%q is not possible: pvesh, pveceph and apt need root", a.SSH.User)
	v.require(a.SSH.KeyPassphrase.IsZero() || a.SSH.KeyFile != "", "spec.access.ssh.keyPassphrase", "add keyFile:", "a passphrase needs a private key")
}

func (v *validator) networks() {
	// once requires that only one network has a role, such as "migration". used says whether the network with this name has it.
	uses := map[string]string{} // the name of the network, by role
	once := func(use, name, at string, used bool) {
		if used {
			other, twice := uses[use]
			v.require(!twice, at, "remove one of them", "the networks %s and %s both have %s", other, name, use)
			uses[use] = name
		}
	}

	for _, name := range v.c.NetworkNames() {
		n := v.c.Spec.Networks[name]
		at := "spec.networks." + name
		id := forms["id"]
		v.require(id.pattern.MatchString(name), at, id.fix, "%q %s", name, id.problem)
		v.require(n.CIDR.IsValid() && n.CIDR == n.CIDR.Masked(), at+".cidr", "write "+n.CIDR.Masked().String(), "%s is an address, not a network", n.CIDR)
		v.require(!n.Gateway.IsValid() || n.Reaches(n.Gateway), at+".gateway", "", "the gateway %s is not in the network %s", n.Gateway, n.CIDR)

		once("the gateway of IPv4", name, at+".gateway", n.Gateway.Is4())
		once("the gateway of IPv6", name, at+".gateway", n.Gateway.Is6())
		once("migration", name, at+".migration", n.Migration)
		once("Ceph's public network", name, at+".ceph", strings.Contains(n.Ceph, "public"))
		once("Ceph's cluster network", name, at+".ceph", strings.Contains(n.Ceph, "cluster"))
		if n.CorosyncLink != nil {
			once(fmt.Sprintf("corosync link %d", *n.CorosyncLink), name, at+".corosyncLink", true)
		}
	}

	if v.c.Spec.Ceph.Declared() {
		public, _ := v.c.CephNetworks()
		v.require(public.IsValid(), "spec.networks", "add ceph: public+cluster to a network", "Ceph needs a public network")
	}
}

func (v *validator) nodes() {
	nodes := v.c.Spec.Nodes
	v.require(len(nodes) > 0, "spec.nodes", "add the nodes", "the list of nodes is empty")
	requireUnique(v, "spec.nodes", nodes, "name", func(n Node) string { return strings.ToLower(n.Name) }) // /etc/hosts and SSH ignore case
	requireUnique(v, "spec.nodes", nodes, "management", func(n Node) string { return n.Management.String() })

	owner := map[netip.Addr]string{}
	managed := map[netip.Addr]bool{}
	for i, n := range nodes {
		at := fmt.Sprintf("spec.nodes[%d]", i)
		v.require(n.Fingerprint != "" || v.c.Spec.Access.API.TLS.Pin != "fingerprint", at, "add fingerprint:", "pin: fingerprint needs the fingerprint of %s", n.Name)
		for _, name := range sortedKeys(n.NICs) {
			nic := n.NICs[name]
			at := at + ".nics." + name
			net, ok := v.c.Spec.Networks[name]
			v.require(ok, at, suggest(name, v.c.NetworkNames()), "there is no network %q", name)
			inside := !ok || nic.Unmanaged || net.CIDR.Contains(nic.Address)
			v.require(inside, at+".address", "", "the address %s is not in the network %s", nic.Address, net.CIDR)
			v.require(!nic.Unmanaged || nic.Port == "", at+".port", "remove port: or unmanaged:", "an unmanaged address has no port")

			// Networks can overlap, so a node may have the same address in several of them. Only one of these entries may configure the
			// address; the others must be unmanaged.
			other, used := owner[nic.Address]
			configuredTwice := !nic.Unmanaged && managed[nic.Address]
			sharedWithinNode := other == n.Name && !configuredTwice
			free := !used || sharedWithinNode
			v.require(free, at+".address", "", "the address %s is already used by %s", nic.Address, other)
			owner[nic.Address] = n.Name
			managed[nic.Address] = managed[nic.Address] || !nic.Unmanaged
		}

		v.wiring(n, at)
		v.osds(n, at+".osds")
		v.rack(n, at+".rack")
	}
}

// rack checks the name of a node's rack. Ceph would refuse a bad name only after the OSDs have been created. Racks, hosts, OSDs and the
// root share one namespace in the CRUSH map.
func (v *validator) rack(n Node, at string) {
	if n.Rack == "" || len(n.OSDs) == 0 {
		return
	}
	const other = "choose another name, such as rack1"
	host, _ := v.c.Node(n.Rack)
	osd, err := pve.ParseOSDID(n.Rack)
	isOSD := err == nil && osd.String() == n.Rack
	v.require(!strings.Contains(n.Rack, "+"), at, "use letters, digits, -, _ and .", "Ceph allows no + in the name of a rack")
	v.require(n.Rack != "default", at, other, "default is the root of the CRUSH map, so it cannot be a rack")
	v.require(len(host.OSDs) == 0, at, other, "%s is a node in the CRUSH map, so it cannot be a rack", n.Rack)
	v.require(!isOSD, at, other, "%s is the name of an OSD, so it cannot be a rack", n.Rack)
}

func (v *validator) osds(n Node, list string) {
	seen := map[string]bool{}
	for i, o := range n.OSDs {
		at := fmt.Sprintf("%s[%d]", list, i)
		given := 0
		for _, disk := range []string{o.Dev, o.ByID} {
			if disk != "" {
				given++
				v.require(!seen[disk], at, "", "the disk %s is listed twice", disk)
				seen[disk] = true
			}
		}
		if m := o.Match; m != nil {
			given++
			v.require(m.MaxSize == 0 || m.MinSize <= m.MaxSize, at+".match.maxSize", "", "%s is smaller than minSize %s", m.MaxSize, m.MinSize)
		}
		v.require(given == 1, at, "remove or add one of them", "an OSD needs exactly one of dev:, byId: and match:")
		v.require(o.DBSize == 0 || o.DB != "", at+".dbSize", "add db:", "dbSize needs a disk for the database")
		v.require(o.PerDevice() == 1 || o.DB == "", at+".osdsPerDevice", "remove db: or osdsPerDevice:", "Proxmox VE gives no DB to several OSDs on one disk")
		v.require(o.PerDevice() == 1 || LogicalVolume(o.Dev) == "", at+".osdsPerDevice", "list a volume for each OSD", "a logical volume has only one OSD")

		for _, volume := range []string{LogicalVolume(o.Dev), LogicalVolume(o.DB)} {
			isShared := seen[volume] || o.Match != nil && o.Match.Count > 1
			v.require(volume == "" || !isShared, at, "give each OSD and each DB a volume of its own", "the logical volume %s is used twice", volume)
			seen[volume] = true
		}
	}
	v.require(len(n.OSDs) == 0 || v.c.Spec.Ceph.Declared(), list, "add spec.ceph", "OSDs need a Ceph cluster")
}

var (
	cephSection = regexp.MustCompile(`^(global|mon|mgr|osd|mds|client)(\.[A-Za-z0-9_.-]+)?(/[a-z]+:[A-Za-z0-9_.-]+)?$`)
	cephOption  = regexp.MustCompile(`^[a-z][a-z0-9_/]+$`)
)

func (v *validator) ceph() {
	c := v.c.Spec.Ceph
	v.requireNodes("spec.ceph.monitors", c.Monitors)
	v.requireNodes("spec.ceph.managers", c.Managers)
	v.requireNodes("spec.ceph.mds", c.MDS)
	for _, section := range sortedKeys(c.Config) {
		at := "spec.ceph.config." + section
		v.require(cephSection.MatchString(section), at, "use global, mon, mgr, osd, mds, client, or a single daemon such as osd.3", "%q is not a section of the Ceph configuration", section)
		for _, key := range sortedKeys(c.Config[section]) {
			v.require(cephOption.MatchString(key), at+"."+key, "write the words with _ between them, as `ceph config ls` shows them", "%q is not the name of a Ceph option", key)
		}
	}
	requireUnique(v, "spec.ceph.pools", c.Pools, "name", func(p Pool) string { return p.Name })
	requireUnique(v, "spec.ceph.filesystems", c.Filesystems, "name", func(f Filesystem) string { return f.Name })
	v.require(len(c.Filesystems) == 0 || len(c.MDS) > 0, "spec.ceph.filesystems", "add mds: with two nodes", "CephFS needs a metadata server")
}

func (v *validator) qdevice() {
	const at = "spec.corosync.qdevice"
	if !v.c.HasQDevice() {
		return
	}
	q := v.c.Spec.Corosync.QDevice
	a, err := netip.ParseAddr(q)
	v.require(err == nil, at, "write the address of the host with corosync-qnetd, or none", "%q is not an IP address", q)
	for _, n := range v.c.Spec.Nodes {
		v.require(err != nil || n.Management != a, at, "use a machine outside the cluster", "%s is the address of node %s: a quorum device on a node does not help if this node fails", q, n.Name)
	}
}

// A storageType says which fields and content types a type of storage has.
type storageType struct {
	need           []string // fields that must be given
	optional       []string // other fields that are supported
	content        []string // supported content types
	defaultContent []string // the default content types
}

// storageTypes has the supported types of storage, by name.
var storageTypes = map[string]storageType{
	StorageRBD: {
		need:           []string{"pool"},
		optional:       []string{"krbd"},
		content:        []string{"images", "rootdir", "vm-vol", "vm-state", "ct-vol"},
		defaultContent: []string{"images", "rootdir"},
	},
	StorageCephFS: {
		need:           []string{"filesystem"},
		optional:       []string{"prune"},
		content:        []string{"backup", "iso", "vztmpl", "snippets", "import"},
		defaultContent: []string{"backup", "iso", "vztmpl"},
	},
	StoragePBS: {
		need:           []string{"server", "datastore", "username", "password"},
		optional:       []string{"namespace", "fingerprint", "prune"},
		content:        []string{"backup"},
		defaultContent: []string{"backup"},
	},
	StorageNFS: {
		need:     []string{"server", "export"},
		optional: []string{"options", "prune"},
		content:  []string{"images", "rootdir", "vm-vol", "vm-state", "ct-vol", "backup", "iso", "vztmpl", "snippets", "import"},
	},
	StorageDir: {
		need:     []string{"path"},
		optional: []string{"shared", "prune"},
		content:  []string{"images", "rootdir", "vm-vol", "vm-state", "ct-vol", "backup", "iso", "vztmpl", "snippets", "import"},
	},
}

func (v *validator) storages() {
	requireUnique(v, "spec.storage", v.c.Spec.Storage, "id", func(s Storage) string { return s.ID })
	for i, s := range v.c.Spec.Storage {
		at := fmt.Sprintf("spec.storage[%d]", i)
		kind := storageTypes[s.Type]
		fields := reflect.ValueOf(s)
		v.requireNodes(at+".nodes", s.Nodes)

		supported := slices.Concat([]string{"id", "type", "content", "nodes"}, kind.need, kind.optional)
		for i, name := range yamlKeys(fields.Type()) {
			given := !fields.Field(i).IsZero()
			v.require(given || !slices.Contains(kind.need, name), at, "add "+name+":", "a storage of type %s needs %s", s.Type, name)
			v.require(!given || slices.Contains(supported, name), at+"."+name, "remove it", "a storage of type %s does not support %s", s.Type, name)
		}

		v.require(len(s.Content) > 0, at, "add content: with one or more of "+strings.Join(kind.content, ", "), "no content types given")
		for j, content := range s.Content {
			// Backups on RBD are accepted here, because a preflight check reports them with advice on what to use instead.
			isBackupOnRBD := s.Type == StorageRBD && content == "backup"
			ok := slices.Contains(kind.content, content) || isBackupOnRBD
			v.require(ok, fmt.Sprintf("%s.content[%d]", at, j), suggest(content, kind.content), "a storage of type %s supports %s, not %q", s.Type, strings.Join(kind.content, ", "), content)
		}

		if s.Type == StorageRBD && s.Pool != "" {
			_, ok := v.c.Pool(s.Pool)
			v.require(ok, at+".pool", "add it to spec.ceph.pools", "there is no pool %q", s.Pool)
		}
		if s.Type == StorageCephFS && s.Filesystem != "" {
			ok := slices.ContainsFunc(v.c.Spec.Ceph.Filesystems, func(f Filesystem) bool { return f.Name == s.Filesystem })
			v.require(ok, at+".filesystem", "add it to spec.ceph.filesystems", "there is no CephFS file system %q", s.Filesystem)
		}
	}
}

// requireStorage adds a mistake at path if the file has the storage id, but without a content type. Any other storage can exist on the
// nodes, so package preflight checks it.
func (v *validator) requireStorage(path, id, content string) {
	s, inFile := v.c.Storage(id)
	isBackupOnRBD := s.Type == StorageRBD && content == "backup" // the preflight check RBDNoBackupContent reports this
	if !inFile || slices.Contains(installerStorages, id) || isBackupOnRBD {
		return
	}
	v.require(pve.Content(s.Content).Allows(content), path, "use a storage with the content type "+content, "storage %s does not support %s, only %s", id, content, strings.Join(s.Content, ", "))
}

// installerStorages are the storages that the installer of Proxmox VE creates.
var installerStorages = []string{"local", "local-lvm", "local-zfs"}

func (v *validator) ha() {
	requireUnique(v, "spec.ha.groups", v.c.Spec.HA.Groups, "name", func(g HAGroup) string { return g.Name })
	for i, g := range v.c.Spec.HA.Groups {
		at := fmt.Sprintf("spec.ha.groups[%d].nodes", i)
		v.require(len(g.Nodes) > 0, at, "example: {pve1: 2, pve2: 1}", "the group has no nodes")
		for _, name := range sortedKeys(g.Nodes) {
			v.requireNode(at+"."+name, name)
		}
	}
}

func (v *validator) guests() {
	guests := v.c.Spec.Guests
	requireUnique(v, "spec.guests", guests, "vmid", func(g Guest) string { return strconv.Itoa(g.VMID) })
	for i, g := range guests {
		at := fmt.Sprintf("spec.guests[%d]", i)
		v.requireNode(at+".node", g.Node)
		v.require(g.Memory >= 64, at+".memory", fmt.Sprintf("write %dG for GiB", g.Memory), "%d MiB is too small for a VM", g.Memory)

		v.tags(g.Tags, at+".tags")

		requireUnique(v, at+".disks", g.Disks, "bus", func(d Disk) string { return d.Bus })
		for j, d := range g.Disks {
			at := fmt.Sprintf("%s.disks[%d]", at, j)
			roundedGB := max(1, (d.Size+5e8)/1e9)
			v.require(d.Size > 0 && d.Size%mebi == 0, at+".size", fmt.Sprintf("write %dG", roundedGB),
				"the size of a disk of a VM is a whole number of MiB, not %d bytes", d.Size)
			v.requireStorage(at+".storage", d.Storage, "images")
			supportsIOThread := strings.HasPrefix(d.Bus, "scsi") || strings.HasPrefix(d.Bus, "virtio")
			v.require(!d.IOThread || supportsIOThread, at+".iothread", "use a scsi or virtio disk", "%s does not support I/O threads", d.Bus)
		}

		v.guestHA(g.HA, at+".ha")
		v.cloudInit(g, at+".cloudInit")
		v.require(g.Template.Import == "" || len(g.Disks) > 0, at+".template.import", "add disks:", "the import needs a disk")
		if _, image, ok := strings.Cut(g.Template.Import, ":import/"); ok {
			v.require(slices.Contains([]string{".qcow2", ".raw", ".vmdk"}, path.Ext(image)), at+".template.import", "rename the file; a cloud image with the name .img usually has the format qcow2",
				"Proxmox VE imports only files with the names .qcow2, .raw and .vmdk, not %s", image)
		}
	}
}

func (v *validator) containers() {
	containers := v.c.Spec.Containers
	requireUnique(v, "spec.containers", containers, "vmid", func(c Container) string { return strconv.Itoa(c.VMID) })
	vms := v.c.VMIDs()
	for i, c := range containers {
		at := fmt.Sprintf("spec.containers[%d]", i)
		v.require(!vms[c.VMID], at+".vmid", "remove one of the two entries", "a VM in spec.guests has the VMID %d too", c.VMID)
		v.guestHA(c.HA, at+".ha")
	}
}

func (v *validator) guestHA(ha *GuestHA, at string) {
	if ha != nil && ha.Group != "" {
		_, ok := v.c.Group(ha.Group)
		v.require(ok, at+".group", "add it to spec.ha.groups", "there is no group %q", ha.Group)
	}
}

// tags checks the tags of a guest. By default, Proxmox VE stores them in lower case.
func (v *validator) tags(tags []string, list string) {
	seen := map[string]bool{}
	for i, tag := range tags {
		at := fmt.Sprintf("%s[%d]", list, i)
		v.require(!seen[strings.ToLower(tag)], at, "", "%s is listed twice", tag)
		seen[strings.ToLower(tag)] = true
	}
}

func (v *validator) backup() {
	jobs := v.c.Spec.Backup.Jobs
	requireUnique(v, "spec.backup.jobs", jobs, "id", func(j BackupJob) string { return j.ID })
	for i, j := range jobs {
		at := fmt.Sprintf("spec.backup.jobs[%d]", i)
		v.requireStorage(at+".storage", j.Storage, "backup")
		if j.Node != "" {
			v.requireNode(at+".node", j.Node)
		}
		hasList := len(j.VMIDs) > 0
		v.require(j.All != hasList, at, "remove or add one of them", "a backup job needs either all: true or vmids: with a list")
		v.require(j.All || len(j.Exclude) == 0, at+".exclude", "remove it, or write all: true", "exclude needs all: true")
	}
}

func (v *validator) monitoring() {
	const at = "spec.monitoring"
	m := v.c.Spec.Monitoring
	for i, n := range m.Pager.Nodes {
		v.requireNode(fmt.Sprintf("%s.pager.nodes[%d]", at, i), n)
	}
	hasAddresses := len(m.Pager.Notify) > 0 || m.Pager.Heartbeat != ""
	v.require(len(m.Pager.Nodes) > 0 || !hasAddresses, at+".pager", "add nodes: [pve1, pve2, pve3]", "the pager has no nodes")
	if !m.Declared() {
		hasOnlyPager := reflect.DeepEqual(m, Monitoring{Pager: m.Pager})
		v.require(hasOnlyPager, at, "add exporter: {install: true}, or user: monitoring@pve for only an API account", "monitoring needs a user or the exporter")
		return
	}
	v.require(m.Token.SecretOut != "" || m.Exporter.Install, at+".token", "add secretOut: with a file on this machine", "the API token needs a file for its secret")
	v.require(m.Exporter.Package == "" || m.Exporter.Install, at+".exporter.package", "add install: true", "the package is not installed without install: true")
	v.require(m.Exporter.Secure == nil || m.Exporter.Install, at+".exporter.secure", "add install: true", "secure has no effect without install: true")
}

// A form is the allowed syntax of a text field. The field names its form in the struct tag `form`. A text needs a form if it reaches
// commands or configuration files on the nodes, so that it cannot contain characters that are special there.
type form struct {
	pattern *lazyregexp.Regexp
	problem string // the error message after the quoted value
	fix     string
}

// forms has each form by the name that the struct tag `form` uses. A text field without this tag can contain all characters except control
// characters.
var forms = map[string]form{
	"host":        {lazyregexp.New(`^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?$`), "is not a valid name", "use letters, digits and -, without a domain, and begin with a letter or digit"},
	"guest":       {lazyregexp.New(`^[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?(\.[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?)*$`), "is not a valid name", "use letters, digits and -, and begin with a letter or digit"},
	"id":          {lazyregexp.New(`^[a-zA-Z][a-zA-Z0-9_-]+$`), "is not a valid name", "use letters, digits, - and _, and begin with a letter"},
	"job":         {lazyregexp.New(`^[a-zA-Z0-9][a-zA-Z0-9_-]*$`), "is not a valid name", "use letters, digits, - and _"},
	"storage":     {lazyregexp.New(`^[a-zA-Z][a-zA-Z0-9_.-]*[a-zA-Z0-9]$`), "is not a valid storage name", "use letters, digits, -, _ and ., and begin with a letter"},
	"word":        {lazyregexp.New(`^[A-Za-z0-9_][A-Za-z0-9_.+-]*$`), "is not a valid name", "use letters, digits, -, _, + and ."},
	"tag":         {lazyregexp.New(`^[A-Za-z0-9_][A-Za-z0-9_.+-]*$`), "is not a valid tag", "use letters, digits, -, _, + and ., and list each tag by itself: [web, no-alert]"},
	"user":        {lazyregexp.New(`^[\p{L}\p{N}_][\p{L}\p{N}_.+-]*@[a-zA-Z][a-zA-Z0-9._-]+$`), "is not a user with a realm", "example: root@pam"},
	"account":     {lazyregexp.New(`^[\p{L}\p{N}_][\p{L}\p{N}_.+-]*@[a-zA-Z][a-zA-Z0-9._-]+(![a-zA-Z0-9_][a-zA-Z0-9_.-]*)?$`), "is not a user with a realm, or a token", "example: backup@pbs or backup@pbs!token"},
	"interface":   {lazyregexp.New(`^[a-zA-Z][a-zA-Z0-9_.]{1,14}$`), "is not a valid name of a network interface", "example: vmbr0 or eno1"},
	"certificate": {lazyregexp.New(`^([0-9A-Fa-f]{2}:){31}[0-9A-Fa-f]{2}$`), "is not a SHA-256 fingerprint of the form AA:BB:…", "`pvenode cert info` shows that of a node, `proxmox-backup-manager cert info` that of a backup server"},
	"hostkey":     {lazyregexp.New(`^SHA256:[A-Za-z0-9+/]{43}$`), "is not a fingerprint of the form SHA256:…", "`ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` on the node shows it"},
	"endpoint":    {lazyregexp.New(`^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9][A-Za-z0-9.-]*):[0-9]{1,5}$`), "is not HOST:PORT", "example: pve1.example.org:8006"},
	"server":      {lazyregexp.New(`^([A-Za-z0-9][A-Za-z0-9.-]*|[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*)$`), "is not a valid name or address of a server", "write it without https:// and without a port, for example 10.0.10.50"},
	"device":      {lazyregexp.New(`^/dev(/[A-Za-z0-9#+:=@_-][A-Za-z0-9#+.:=@_-]*)+$`), "is not a device name", "example: /dev/sdb"},
	"disk":        {lazyregexp.New(`^(/dev/disk/by-id/)?[A-Za-z0-9#+:=@_-][A-Za-z0-9#+.:=@_-]*$`), "is not a name in /dev/disk/by-id", "`ls /dev/disk/by-id` on the node shows the names"},
	"path":        {lazyregexp.New(`^(/[A-Za-z0-9+:=@_-][A-Za-z0-9+.:=@_-]*)+$`), "is not a valid path on a node", "use an absolute path with letters, digits and - _ . + : = @"},
	"export":      {lazyregexp.New(`^(/|(/[\p{L}\p{N}+:=@_-][\p{L}\p{N}+.:=@_-]*)+)$`), "is not a valid path on a server", "example: /srv/nfs"},
	"namespace":   {lazyregexp.New(`^[A-Za-z0-9_][A-Za-z0-9_.-]*(/[A-Za-z0-9_][A-Za-z0-9_.-]*)*$`), "is not a valid namespace", "example: site/rack"},
	"mount":       {lazyregexp.New(`^[A-Za-z0-9_.:/=+-]+(,[A-Za-z0-9_.:/=+-]+)*$`), "is not a valid list of mount options", "example: vers=4.2,soft"},
	"volume":      {lazyregexp.New(`^[a-zA-Z][a-zA-Z0-9_.-]*:[A-Za-z0-9_][A-Za-z0-9_.+/@~:-]*$`), "is not a volume of a storage", "example: local:iso/debian.iso"},
	"bus":         {lazyregexp.New(`^(ide[0-3]|sata[0-5]|scsi(\d|[12]\d|30)|virtio(\d|1[0-5]))$`), "is not a valid bus for a disk", "example: scsi0"},
	"card":        {lazyregexp.New(`^net([0-9]|[12][0-9]|3[01])$`), "is not a valid name of a network card", "example: net1"},
	"login":       {lazyregexp.New(`^[a-zA-Z_][a-zA-Z0-9_.-]{0,31}$`), "is not a valid user name", "use up to 32 letters, digits, -, _ and ., and begin with a letter"},
	"ipconfig":    {lazyregexp.New(`^([Dd][Hh][Cc][Pp]|[0-9A-Fa-f.:]+/[0-9]{1,3})$`), "is neither dhcp nor an address with a prefix length", "write dhcp, or for example 10.0.10.50/24"},
	"heartbeat":   {lazyregexp.New(`^(none|https?://[A-Za-z0-9.:\[\]-]+(/[A-Za-z0-9._~/=&?%+@:,-]*)?)$`), "is not a URL", "example: https://hc-ping.com/…, or none"},
	"mac":         {lazyregexp.New(`^[0-9A-Fa-f][02468aceACE](:[0-9A-Fa-f]{2}){5}$`), "is not a MAC address for a single machine", "example: BC:24:11:00:00:01"},
	"calendar":    {lazyregexp.New(`^[A-Za-z0-9*][A-Za-z0-9 *,./:~-]*$`), "is not a calendar event", "example: 02:00 or sun 03:00"},
	"cephx":       {lazyregexp.New(`^client\.[A-Za-z0-9_][A-Za-z0-9_.-]*$`), "is not the name of a Ceph user", "example: client.quorate"},
	"variable":    {lazyregexp.New(`^[A-Za-z_][A-Za-z0-9_]*$`), "is not a valid name of an environment variable", "example: PVE_PASSWORD"},
}

// forms checks the syntax of all texts in the file or in a part of it, including the keys of maps.
func (v *validator) forms(part reflect.Value) {
	walk("", part, "", func(path string, value reflect.Value, tag reflect.StructTag) {
		switch x := value.Interface().(type) {
		case Secret:
			form := ""
			if x.kind == "env" {
				form = "variable"
			}
			v.text(path, x.place, form)
		case netip.Addr:
			v.require(x.Zone() == "", path, "remove the % and the text after it", "the address cannot have a zone")
		}

		switch value.Kind() {
		case reflect.String:
			v.text(path, value.String(), tag.Get("form"))
		case reflect.Map:
			for _, key := range value.MapKeys() {
				v.text(joinPath(path, key.String()), key.String(), "")
			}
		}
	})
}

// text checks that a text has no control characters. If tag is the name of a form, it also checks that the text matches this form.
func (v *validator) text(path, text, tag string) {
	if text == "" || v.errs.isFull() {
		return
	}
	if isPrivateKey(text) {
		v.require(false, path, "remove it; for cloudInit, "+pasteKey, "this is a private key, which must not be in the file")
		return
	}
	if i := strings.IndexFunc(text, isControl); i >= 0 {
		v.require(false, path, "write the text in one line, without control characters", "the text contains the control character %q", text[i:i+1])
		return
	}
	f, ok := forms[tag]
	if !ok || f.pattern.MatchString(text) {
		return
	}
	if cause := textfile.Cause(text); cause != "" {
		f.fix = "it " + cause
	}
	v.require(false, path, f.fix, "%q %s", text, f.problem)
}

// isControl returns whether a character is forbidden in all texts of a cluster file: a control character, or the one that stands for
// invalid UTF-8.
func isControl(r rune) bool { return unicode.IsControl(r) || r == unicode.ReplacementChar }

func hasControl(text string) bool { return strings.ContainsFunc(text, isControl) }
