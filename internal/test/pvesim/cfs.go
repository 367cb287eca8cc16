package pvesim

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// cfs is the content of pmxcfs. All nodes with quorum see the same one. A node without quorum sees the last one that it had,
// and cannot write.
type cfs struct {
	objects map[string][]*object // by table
	guests  map[int]*guestConf
	ha      haState
	options map[string]string // datacenter.cfg
	version int               // of the list of guests: it grows with each change
	private map[string]string // files that were written over SSH, by path
	locks   map[string]*cfsLock
	key     []byte // signs tickets
}

func newCFS(c *Cluster) *cfs {
	f := &cfs{
		objects: map[string][]*object{roles: newRoles()}, guests: map[int]*guestConf{}, options: map[string]string{}, private: map[string]string{},
		locks: map[string]*cfsLock{}, version: 1, key: newKey(c.rnd),
		ha: haState{nodes: map[string]string{}, services: map[string]*service{}, maintenance: map[string]bool{}, lrm: map[string]*lrmStatus{}},
	}
	f.add(users, "", rootUser, map[string]string{"password": c.opt.RootPassword})
	f.add(storages, "dir", "local", map[string]string{"path": "/var/lib/vz", "content": "images,snippets,rootdir,backup,iso,vztmpl", "prune-backups": "keep-all=1"})
	return f
}

// clone copies everything that changes later.
func (f *cfs) clone() *cfs {
	out := *f
	out.objects = map[string][]*object{}
	for table, all := range f.objects {
		for _, o := range all {
			out.objects[table] = append(out.objects[table], o.clone())
		}
	}
	out.guests = cloneEach(f.guests, func(g *guestConf) { g.conf = maps.Clone(g.conf) })
	out.options, out.private = maps.Clone(f.options), maps.Clone(f.private)
	out.locks = cloneEach(f.locks, func(*cfsLock) {})
	out.ha.nodes, out.ha.maintenance = maps.Clone(f.ha.nodes), maps.Clone(f.ha.maintenance)
	out.ha.services = cloneEach(f.ha.services, func(s *service) { s.failedNodes = slices.Clone(s.failedNodes) })
	out.ha.lrm = cloneEach(f.ha.lrm, func(l *lrmStatus) { l.results = maps.Clone(l.results) })
	return &out
}

// cloneEach copies a map and its values; deeper copies what the values point to.
func cloneEach[K comparable, V any](m map[K]*V, deeper func(*V)) map[K]*V {
	out := map[K]*V{}
	for k, v := range m {
		copied := *v
		deeper(&copied)
		out[k] = &copied
	}
	return out
}

// etcPVE are the files below /etc/pve as a node sees them, without ceph.conf.
func (n *node) etcPVE() map[string]string {
	if n.unmounted {
		return nil
	}
	c, f := n.c, n.view()
	rules := choose(c.opt.Version == V84, haGroups, haRules)
	files := map[string]string{
		".members": n.membersFile(), ".vmlist": f.vmlistFile(), "datacenter.cfg": settingLines("%s: %s\n", f.options), "ha/crm_commands": "",
		"pve-root-ca.pem": n.authority().pem(), "user.cfg": f.userFile(),
	}
	for _, table := range []string{storages, backupJobs, haResources, rules} {
		files[table] = f.text(table)
	}
	maps.Copy(files, f.private)
	if n.inCluster() {
		files["corosync.conf"] = c.corosyncText()
	}
	if f.ha.master != "" {
		files["ha/manager_status"] = string(encode(f.ha.managerStatus()))
	}
	for _, m := range c.nodes {
		if m.ssh != nil && m.inCluster() {
			files["nodes/"+m.name+"/ssh_known_hosts"] = m.name + " " + m.files[hostKey].content
		}
	}
	for name, l := range f.ha.lrm {
		files["nodes/"+name+"/lrm_status"] = string(encode(l.answer()))
	}
	for _, g := range f.guests {
		files[g.configPath()] = g.text()
	}
	if c.newFields {
		addNewKeys(files)
	}
	return files
}

// membersFile has the layout of pmxcfs, which does not write it with a JSON library.
func (n *node) membersFile() string {
	var rows []string
	for _, m := range n.mates() {
		ip := choose(n.hasAddressOf(m), fmt.Sprintf(", \"ip\": %q", m.ip), "")
		rows = append(rows, fmt.Sprintf("  %q: { \"id\": %d, \"online\": %d%s}", m.name, m.nodeID, bit(n.members[m.id]), ip))
	}
	text := fmt.Sprintf("{\n\"nodename\": %q,\n\"version\": %d", n.name, len(rows)*3)
	if n.inCluster() {
		text += fmt.Sprintf(",\n\"cluster\": { \"name\": %q, \"version\": %d, \"nodes\": %d, \"quorate\": %d },\n\"nodelist\": {\n%s\n  }",
			n.c.clusterName, n.c.confVersion, len(rows), bit(n.quorate), strings.Join(rows, ",\n"))
	}
	return text + "\n}\n"
}

func (f *cfs) vmlistFile() string {
	var rows []string
	for _, g := range f.sortedGuests() {
		rows = append(rows, fmt.Sprintf("\n\"%d\": { \"node\": %q, \"type\": %q, \"version\": %d }", g.vmid, g.node.name, g.typ(), g.version))
	}
	return fmt.Sprintf("{\n\"version\": %d,\n\"ids\": {%s}\n\n}\n", f.version, strings.Join(rows, ","))
}

// WriteEtcPVE writes /etc/pve as node i sees it below dir, and removes the files of an earlier view. Files have mode 0640 and
// the simulation's time, as in pmxcfs.
func (c *Cluster) WriteEtcPVE(i int, dir string) error {
	c.mu.Lock()
	n := c.node(i)
	files, now, earlier := n.etcPVE(), c.now, n.written
	if files != nil {
		files[".version"] = n.versions.file(n, files)
	}
	n.written = map[string]bool{}
	for name := range files {
		n.written[name] = true
	}
	c.mu.Unlock()
	versions := takeVersions(files)
	errs := []error{writeFiles(dir, files, now)}
	for name := range earlier {
		if _, stays := files[name]; !stays && versions[name] == "" {
			errs = append(errs, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	for _, part := range []string{"nodes", "ha"} { // such as the configuration of a guest that has moved
		errs = append(errs, filepath.WalkDir(filepath.Join(dir, part), func(p string, d fs.DirEntry, err error) error {
			name, relErr := filepath.Rel(dir, p)
			if _, ok := files[filepath.ToSlash(name)]; err != nil || relErr != nil || ok || d.IsDir() {
				return errors.Join(err, relErr)
			}
			return os.Remove(p)
		}))
	}
	errs = append(errs, writeFiles(dir, versions, now))
	return errors.Join(errs...)
}

// writeFiles replaces each file in one step, because a program under test may be reading it. Files whose content is the same keep
// their time.
func writeFiles(dir string, files map[string]string, at time.Time) error {
	var errs []error
	for name, content := range files {
		path := filepath.Join(dir, name)
		if old, err := os.ReadFile(path); err == nil && string(old) == content {
			continue
		}
		errs = append(errs, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path+".tmp", []byte(content), 0o640))
		errs = append(errs, os.Chtimes(path+".tmp", at, at), os.Rename(path+".tmp", path))
	}
	return errors.Join(errs...)
}

// WriteTaskFiles writes /var/log/pve/tasks of node i below dir: active, index and the logs. A node without power writes nothing.
func (c *Cluster) WriteTaskFiles(i int, dir string) error {
	c.mu.Lock()
	n, now := c.node(i), c.now
	up, files := n.up, n.taskFiles()
	c.mu.Unlock()
	if !up {
		return nil
	}
	// The order is that of Proxmox VE: a list has the end of a task only when its log is complete.
	index, active := map[string]string{"index": files["index"]}, map[string]string{"active": files["active"]}
	delete(files, "index")
	delete(files, "active")
	return errors.Join(writeFiles(dir, files, now), writeFiles(dir, index, now), writeFiles(dir, active, now))
}

// taskFiles has the formats of Proxmox VE: index is "UPID END STATUS" in the order in which tasks ended, the last 1000, and active
// is "UPID SAVED [END STATUS]" with the newest first.
func (n *node) taskFiles() map[string]string {
	files := map[string]string{}
	var ended []*task
	var index, active strings.Builder
	for _, t := range n.c.tasks {
		if t.node != n {
			continue
		}
		if !t.running() {
			ended = append(ended, t)
		}
		if len(t.log) > 0 { // the folder has the last digit of the start
			files[fmt.Sprintf("%X/%s", t.start&15, t.upid())] = strings.Join(t.log, "\n") + "\n"
		}
	}
	slices.SortStableFunc(ended, func(a, b *task) int { return cmp.Compare(a.end, b.end) })
	for _, t := range ended[max(0, len(ended)-1000):] {
		fmt.Fprintf(&index, "%s %08X %s\n", t.upid(), t.end, t.status)
	}
	for _, t := range n.broadcast() {
		active.WriteString(t.upid() + choose(t.running(), " 0\n", fmt.Sprintf(" 1 %08X %s\n", t.end, t.status)))
	}
	files["index"], files["active"] = index.String(), active.String()
	return files
}

// EtcPVE returns the files below /etc/pve as node i sees them.
func (c *Cluster) EtcPVE(i int) map[string]string {
	return read(c, func() map[string]string { return c.node(i).etcPVE() })
}
