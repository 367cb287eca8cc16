package opchaos

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"
)

// cfs is the cluster file system, without the files that are made from other parts of the model.
type cfs struct {
	files map[string]string   // by absolute name
	locks map[string]*cfsLock // by the name of the directory
}

// A cfsLock is a directory below lockDir.
type cfsLock struct {
	writer  *node
	renewed time.Duration
}

const (
	etcPVE      = "/etc/pve"
	lockDir     = etcPVE + "/priv/lock"
	lockTimeout = 120 * time.Second
	maxCFSFile  = 1 << 20
)

var (
	errNoFile = errors.New("No such file or directory") //lint:ignore ST1005 the text of the C library
	errDenied = errors.New("Permission denied")         //lint:ignore ST1005 the text of the C library
	errExists = errors.New("File exists")               //lint:ignore ST1005 the text of the C library
)

func isBelow(name, dir string) bool { return strings.HasPrefix(name, dir+"/") }

// filesOf returns /etc/pve as a node sees it.
func (w *world) filesOf(n *node) map[string]string {
	if n.staleCFS != nil {
		return n.staleCFS
	}
	return w.cfs.files
}

func (w *world) readFile(n *node, name string) (string, error) {
	files := n.files
	switch {
	case name == "/proc/sys/kernel/random/boot_id":
		return fmt.Sprintf("%08x-0000-4000-8000-%012x\n", n.boots, n.id), nil
	case name == "/proc/uptime":
		return fmt.Sprintf("%.2f 0.00\n", (w.now - n.bootedAt).Seconds()), nil
	case !isBelow(name, etcPVE):
	case !n.pmxcfs:
		return "", errNoFile
	case name == etcPVE+"/.members":
		return w.membersFile(n), nil
	case name == etcPVE+"/ha/crm_commands":
		return w.queuedStops(), nil
	case w.lrmStatusOf(name) != nil:
		text, err := json.Marshal(w.lrmFile(w.lrmStatusOf(name)))
		return string(text), err
	default:
		files = w.filesOf(n)
	}
	if text, ok := files[name]; ok {
		return text, nil
	}
	if ext := path.Ext(name); isBelow(name, etcPVE) && (ext == ".cfg" || ext == ".conf") {
		if text, ok := w.configFiles()[name]; ok {
			return text, nil
		}
	}
	return "", errNoFile
}

// writableFiles returns the file system of a name, if the node can change it.
func (w *world) writableFiles(n *node, name string) (map[string]string, error) {
	switch {
	case !isBelow(name, etcPVE):
		return n.files, nil
	case !n.pmxcfs:
		return nil, errNoFile
	case !w.quorate(n):
		return nil, errDenied
	}
	return w.cfs.files, nil
}

func (w *world) writeFile(n *node, name, text string) error {
	files, err := w.writableFiles(n, name)
	if err != nil {
		return err
	}
	if isBelow(name, etcPVE) && len(text) > maxCFSFile {
		return errors.New("the file is too large")
	}
	if o := w.lrmStatusOf(name); o != nil {
		return w.setLRMMode(o, text)
	}
	files[name] = text
	n.written[name] = w.now
	return nil
}

// lrmStatusOf returns the node whose file lrm_status has this name, or nil.
func (w *world) lrmStatusOf(name string) *node {
	if path.Base(name) != "lrm_status" {
		return nil
	}
	return w.node(path.Base(path.Dir(name)))
}

func (w *world) setLRMMode(n *node, file string) error {
	var written struct{ Mode string }
	err := json.Unmarshal([]byte(file), &written)
	status := w.ha.lrms[n]
	status.mode = written.Mode
	w.ha.lrms[n] = status
	return err
}

func (w *world) removeFile(n *node, name string) error {
	if _, err := w.readFile(n, name); err != nil {
		return err
	}
	files, err := w.writableFiles(n, name)
	delete(files, name)
	return err
}

// makeDir creates a lock. Other directories exist when they are needed.
func (w *world) makeDir(n *node, dir string) error {
	if _, err := w.writableFiles(n, dir); err != nil {
		return err
	}
	if dir == lockDir || w.cfs.locks[dir] != nil {
		return errExists
	}
	if path.Dir(dir) == lockDir {
		w.cfs.locks[dir] = &cfsLock{writer: n, renewed: w.now}
	}
	return nil
}

func (w *world) removeDir(n *node, dir string) error {
	if _, err := w.writableFiles(n, dir); err != nil || path.Dir(dir) != lockDir {
		return err
	}
	if w.cfs.locks[dir] == nil {
		return errNoFile
	}
	delete(w.cfs.locks, dir)
	return nil
}

// renewLock sets the time of a lock. Only the node that has created it can do that.
func (w *world) renewLock(n *node, dir string) error {
	l := w.cfs.locks[dir]
	switch {
	case l == nil || !n.pmxcfs:
		return errNoFile
	case l.writer != n || !w.quorate(n):
		return errDenied
	}
	l.renewed = w.now
	return nil
}

// expireLock removes a lock that was not renewed. The member with the lowest ID decides, and counts from its own start.
func (w *world) expireLock(n *node, dir string) {
	l := w.cfs.locks[dir]
	if l == nil || !w.quorate(n) {
		return
	}
	leader := find(w.nodes, func(n *node) bool { return n.member })
	if w.now-max(l.renewed, leader.memberSince) > lockTimeout {
		delete(w.cfs.locks, dir)
	}
}

// takeLock creates or renews a lock, as the HA manager does.
func (w *world) takeLock(n *node, name string) bool {
	dir := lockDir + "/" + name
	if w.renewLock(n, dir) == nil {
		return true
	}
	w.expireLock(n, dir)
	return w.makeDir(n, dir) == nil
}

func (w *world) releaseLock(n *node, name string) {
	dir := lockDir + "/" + name
	if l := w.cfs.locks[dir]; l != nil && l.writer == n && w.quorate(n) {
		delete(w.cfs.locks, dir)
	}
}

// sees reports whether corosync on a node has another one as a member.
func (n *node) sees(o *node) bool { return n == o || n.member && o.member }

func (n *node) address() string { return fmt.Sprintf("192.0.2.%d", n.id) }

func (w *world) membersFile(n *node) string {
	var rows []string
	for _, o := range w.nodes {
		rows = append(rows, fmt.Sprintf(`"%s":{"id":%d,"online":%d,"ip":"%s"}`, o.name, o.id, bit(n.sees(o)), o.address()))
	}
	return fmt.Sprintf(`{"nodename":%q,"version":9,"cluster":{"name":%q,"version":3,"nodes":%d,"quorate":%d},"nodelist":{%s}}`+"\n",
		n.name, clusterName, len(w.nodes), bit(w.quorate(n)), strings.Join(rows, ","))
}

// configFiles are the files of /etc/pve that are made from the model.
func (w *world) configFiles() map[string]string {
	files := map[string]string{
		etcPVE + "/corosync.conf":  "totem {\n  cluster_name: " + clusterName + "\n}\n",
		etcPVE + "/datacenter.cfg": "ha: shutdown_policy=" + w.shape.policy + "\n",
	}
	add := func(file, kind, name string, values object, except ...string) {
		files[etcPVE+"/"+file] += kind + ": " + name + "\n" + values.lines("\t%s %v\n", except...) + "\n"
	}
	for _, s := range w.storages() {
		add("storage.cfg", fmt.Sprint(s["type"]), fmt.Sprint(s["storage"]), s, "type", "storage")
	}
	for _, g := range w.guests {
		files[g.configFile()] = g.config().lines("%s: %v\n")
		if g.haState == "" {
			continue
		}
		add("ha/resources.cfg", g.sidType(), fmt.Sprint(g.vmid), w.haResource(g), "sid", "type")
		switch {
		case g.only == nil:
		case w.shape.version == version8:
			add("ha/groups.cfg", "group", g.ruleName(), g.haGroup(), "group", "type")
		default:
			add("ha/rules.cfg", "node-affinity", g.ruleName(), g.haRule(), "rule", "type")
		}
	}
	return files
}
