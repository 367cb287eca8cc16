package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/quorate/quorate/internal/test/pvesim"
)

// The nodes of an operable lab can leave the cluster, be installed again, and join.

// outsider is on disk while a node is no working member of the cluster.
type outsider struct {
	Node        int
	Removed     bool // from corosync.conf
	Reinstalled bool // else its old system has to stay off
}

// faultOutsider stands for a node that was installed again and has not joined yet.
const faultOutsider = "outsider"

func (l *Lab) outsiderPath(node string) string {
	return filepath.Join(l.o.Dir, "outsiders", node+".json")
}

func (l *Lab) outsiders() []outsider {
	if !l.o.Operable {
		return nil
	}
	all, err := readAll[outsider](l.outsiderPath("*"))
	if err != nil {
		l.log.Error("read which nodes have left the cluster", "err", err)
	}
	return all
}

// editOutsider changes the record of a node, or makes it.
func (l *Lab) editOutsider(node int, edit func(*outsider)) error {
	path := l.outsiderPath(strconv.Itoa(node))
	o, err := readJSON[outsider](path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	o.Node = node
	edit(&o)
	return writeJSON(path, o)
}

// fault has the effect of the record on cables and daemons.
func (o outsider) fault() ActiveFault {
	if o.Reinstalled {
		return ActiveFault{Name: faultOutsider, Stops: []daemonID{{o.Node, corosyncName}}}
	}
	return ActiveFault{Name: faultNodeDown, Args: []string{strconv.Itoa(o.Node)}}
}

// advice says how the node becomes a member again.
func (l *Lab) advice(o outsider) string {
	add := "quorate node add " + l.Addr(o.Node, Link0).String()
	if o.Reinstalled {
		return fmt.Sprintf("%s was installed again (add it on another node with: %s)", NodeName(o.Node), add)
	}
	return fmt.Sprintf("%s was removed from the cluster (run quorate-lab reinstall %d, and on another node: %s)", NodeName(o.Node), o.Node, add)
}

// needAllMembers fails if a node is outside the cluster.
func (l *Lab) needAllMembers() error {
	var errs []error
	for _, o := range l.outsiders() {
		errs = append(errs, errors.New("cannot repair that "+l.advice(o)))
	}
	return errors.Join(errs...)
}

// listed are the nodes in corosync.conf.
func (l *Lab) listed() []int {
	outsiders := l.outsiders()
	return slices.DeleteFunc(l.Nodes(), func(node int) bool {
		return slices.ContainsFunc(outsiders, func(o outsider) bool { return o.Node == node && o.Removed })
	})
}

// reconfigure gives corosync a new list of nodes, which has at least one that runs.
func (l *Lab) reconfigure(ctx context.Context, nodes []int) error {
	i := slices.IndexFunc(nodes, func(node int) bool { return l.Running(node, corosyncName) })
	if i < 0 {
		return errors.New("corosync runs on no node")
	}
	// The first node has the newest version of the file.
	text, err := os.ReadFile(l.confPath(nodes[i]))
	if err == nil {
		err = writeFile(l.confPath(nodes[0]), text, 0o644)
	}
	if err == nil {
		err = l.configureCorosync(nodes, "")
	}
	if err == nil {
		_, err = l.Run(ctx, nodes[i], "corosync-cfgtool", "-R")
	}
	return err
}

// Removed implements pvesim.RealMachines.
func (m *machines) Removed(node int) {
	m.s.tasks.Go(func() {
		m.changingMembers.Lock()
		defer m.changingMembers.Unlock()
		m.s.report(m.l.removeMember(m.ctx, node))
	})
}

// removeMember is `pvecm delnode`, which also ends the corosync of that node.
func (l *Lab) removeMember(ctx context.Context, node int) error {
	if err := l.editOutsider(node, func(o *outsider) { o.Removed = true }); err != nil {
		return err
	}
	if !slices.Contains(l.nodesUp(), node) {
		if err := l.cutPower(ctx, node); err != nil {
			return err
		}
	}
	return l.reconfigure(ctx, l.listed())
}

// join adds a node that was installed again to corosync, and returns when it has quorum.
func (m *machines) join(ctx context.Context, w pvesim.Work) error {
	m.changingMembers.Lock()
	defer m.changingMembers.Unlock()
	l := m.l
	nodes := append(l.listed(), w.Node)
	slices.Sort(nodes)
	if err := l.reconfigure(ctx, slices.Compact(nodes)); err != nil {
		return err
	}
	if err := os.Remove(l.outsiderPath(strconv.Itoa(w.Node))); err != nil {
		return err
	}
	if err := l.startCorosync(ctx, w.Node); err != nil {
		return err
	}
	return l.waitMembers(ctx)
}

// Reinstall installs Proxmox VE again on the boot disk of a node, and switches it on. A node that runs loses its power first. The
// disks of its OSDs stay as they are. `quorate node add` lets it join the cluster.
func (l *Lab) Reinstall(ctx context.Context, node int) error {
	if err := l.Has(node); err != nil {
		return err
	}
	if !l.o.Operable || l.o.QDevice || l.o.Nodes < 3 {
		return errors.New("this needs a lab with Proxmox VE, at least 3 nodes and no QDevice (start one with: quorate-lab up --pve)")
	}
	if slices.ContainsFunc(l.outsiders(), func(o outsider) bool { return o.Node != node }) {
		return errors.Join(errors.New("only one node at a time can be outside the cluster"), l.needAllMembers())
	}
	unlock, err := l.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if err := l.switchOff(ctx, node, 0); err != nil {
		return err
	}
	if err := l.eraseBootDisk(ctx, node); err != nil {
		return err
	}
	if err := l.editOutsider(node, func(o *outsider) { o.Reinstalled = true }); err != nil {
		return err
	}
	if _, err := l.callPVE(ctx, "reinstall", pveCall{Node: node}); err != nil {
		return err
	}
	if err := l.saveFaults(withoutNodeDown(l.Active(), node)); err != nil {
		return err
	}
	return l.PowerOn(ctx, node)
}

// withoutNodeDown returns faults that leave a node on.
func withoutNodeDown(faults []ActiveFault, node int) (rest []ActiveFault) {
	for _, f := range faults {
		f.Off = slices.DeleteFunc(f.Off, func(off int) bool { return off == node })
		if f.Name == faultNodeDown {
			f.Args = slices.DeleteFunc(f.Args, func(arg string) bool { return arg == strconv.Itoa(node) })
		}
		if f.Name != faultNodeDown || len(f.Args) > 0 {
			rest = append(rest, f)
		}
	}
	return rest
}

// eraseBootDisk removes the monitor and the manager of a node that is off. Its corosync, OSDs and VMs do not start any more.
func (l *Lab) eraseBootDisk(ctx context.Context, node int) error {
	for _, d := range l.cephDaemons("") {
		if d.Node == node && d.Kind != "osd" {
			if err := l.forgetCeph(ctx, d); err != nil {
				return err
			}
		}
	}
	records, err := l.records(node)
	errs := []error{err}
	for _, r := range records {
		if r.Name == corosyncName || strings.HasPrefix(r.Name, "osd.") || strings.HasPrefix(r.Name, "vm-") {
			errs = append(errs, os.Remove(l.recordPath(node, r.Name)))
		}
	}
	return errors.Join(errs...)
}

// forgetCeph ends a daemon that is no part of Ceph any more, and removes its data.
func (l *Lab) forgetCeph(ctx context.Context, d cephDaemon) error {
	unlock, err := l.lockHardware(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	if err := l.StopDaemon(ctx, d.Node, d.name(), syscall.SIGKILL); err != nil {
		return err
	}
	m, err := l.made()
	if err != nil {
		return err
	}
	m.Daemons = slices.DeleteFunc(m.Daemons, func(other cephDaemon) bool { return other == d })
	return errors.Join(os.RemoveAll(l.cephData(d)), l.saveMade(m), l.configureCeph(m))
}
