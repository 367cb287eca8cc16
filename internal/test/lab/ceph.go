package lab

import (
	"cmp"
	"context"
	"crypto/rand"
	_ "embed" // ceph.conf
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/google/uuid"
)

const (
	cephMons        = 3 // on the first nodes, as in hyperconverged clusters
	cephMgrs        = 2
	cephOSDsPerNode = 2
	cephPGs         = 32 // of the rbd pool, by default
	cephECPGs       = 8
	cephRBDPool     = "rbd"
	cephECPool      = "ecpool"
	cephClient      = "client.quorate"
	maxSocketPath   = 107 // of a Unix socket
)

// cephDaemon is a monitor, manager or OSD. Its name, such as "osd.3", is also its name as a Daemon of the lab.
type cephDaemon struct {
	Kind, ID string
	Node     int
}

func (d cephDaemon) name() string { return d.Kind + "." + d.ID }

// usualCeph are the daemons of a lab that is not bare, in the order of their start.
func usualCeph(nodes []int) []cephDaemon {
	var all []cephDaemon
	for _, node := range nodes[:min(cephMons, len(nodes))] {
		all = append(all, cephDaemon{"mon", NodeName(node), node})
	}
	for _, node := range nodes[:min(cephMgrs, len(nodes))] {
		all = append(all, cephDaemon{"mgr", NodeName(node), node})
	}
	for i := range cephOSDsPerNode * len(nodes) {
		all = append(all, cephDaemon{"osd", strconv.Itoa(i), nodes[i/cephOSDsPerNode]})
	}
	return all
}

// cephDaemons are the daemons of a kind: mon, mgr or osd. Without a kind they are all.
func (l *Lab) cephDaemons(kind string) []cephDaemon {
	m, _ := l.made() // an error is reported by the next change
	return slices.DeleteFunc(m.Daemons, func(d cephDaemon) bool { return kind != "" && d.Kind != kind })
}

func (l *Lab) cephDir() string { return filepath.Join(l.o.Dir, "ceph") }

// cephData is the directory of a daemon. Its admin socket and its log are beside it.
func (l *Lab) cephData(d cephDaemon) string {
	return filepath.Join(l.NodeDir(d.Node), "ceph", d.name())
}

// CephConf is the path of ceph.conf, on the machine and on each node.
func (l *Lab) CephConf() string { return filepath.Join(l.cephDir(), "ceph.conf") }

// CephKeyring is the path of the keyring of client.quorate, which may only read from monitors and managers.
func (l *Lab) CephKeyring() string { return l.keyring(cephClient) }

func (l *Lab) keyring(user string) string { return filepath.Join(l.cephDir(), "ceph."+user+".keyring") }

// cephAddr is a node's address for Ceph. A bare lab has no network for storage.
func (l *Lab) cephAddr(node int) string {
	if l.o.Bare {
		return l.Addr(node, Link1).String()
	}
	return l.Addr(node, Storage).String()
}

// monAddrs is a monitor's address in both protocols.
func (l *Lab) monAddrs(node int) string {
	return fmt.Sprintf("[v2:%[1]s:3300,v1:%[1]s:6789]", l.cephAddr(node))
}

// failureDomain is what replicas are spread over. With fewer than three nodes it cannot be the hosts.
func (l *Lab) failureDomain() (name string, count int) {
	if l.o.Nodes >= 3 {
		return "host", l.o.Nodes
	}
	return "osd", cephOSDsPerNode * l.o.Nodes
}

//go:embed ceph.conf
var cephTemplate string

func (l *Lab) cephConf(m made) (string, error) {
	t, err := template.New("ceph.conf").Parse(cephTemplate)
	if err != nil {
		return "", err
	}
	var mons []string
	var daemons []map[string]string
	for _, d := range m.Daemons {
		if d.Kind == "mon" {
			mons = append(mons, l.monAddrs(d.Node))
		}
		if len(l.cephData(d)+".asok") > maxSocketPath {
			return "", fmt.Errorf("admin socket %s.asok: the path is too long for a Unix socket (choose a shorter lab directory)", l.cephData(d))
		}
		daemons = append(daemons, map[string]string{"Name": d.name(), "Kind": d.Kind, "Host": NodeName(d.Node), "Addr": l.cephAddr(d.Node), "Data": l.cephData(d)})
	}
	domain, count := l.failureDomain()
	replicas, chooseleaf := min(3, count), 1
	if domain == "osd" {
		chooseleaf = 0
	}
	var b strings.Builder
	err = t.Execute(&b, map[string]any{
		"FSID": m.FSID, "MonHost": strings.Join(mons, ","), "Network": l.cephAddr(0) + "/24", "Dir": l.cephDir(),
		"Replicas": replicas, "MinReplicas": max(1, replicas-1), "Chooseleaf": chooseleaf, "Daemons": daemons, "Services": l.o.Services,
	})
	return b.String(), err
}

// configureCeph writes ceph.conf for all nodes.
func (l *Lab) configureCeph(m made) error {
	text, err := l.cephConf(m)
	errs := []error{err, writeFile(l.CephConf(), []byte(text), 0o644)}
	for _, node := range l.Nodes() {
		errs = append(errs, writeFile(filepath.Join(l.NodeDir(node), "ceph-etc/ceph.conf"), []byte(text), 0o644))
	}
	return errors.Join(errs...)
}

// cephCaps are the rights of users and daemons. client.quorate has those that the documentation of the exporter names.
func cephCaps(name string) []string {
	kind, _, _ := strings.Cut(name, ".")
	switch {
	case name == "mon.":
		return []string{"mon", "allow *"}
	case name == cephClient:
		return []string{"mon", "allow r", "mgr", "allow r"}
	case kind == "mgr":
		return []string{"mon", "allow profile mgr", "osd", "allow *", "mds", "allow *"}
	case kind == "osd":
		return []string{"mon", "allow profile osd", "mgr", "allow profile osd", "osd", "allow *"}
	}
	return []string{"mon", "allow *", "mgr", "allow *", "osd", "allow *", "mds", "allow *"}
}

// makeKeys writes the keyrings of the first start. In a bare lab and in one with services, others make client.quorate.
func (l *Lab) makeKeys(ctx context.Context, daemons []cephDaemon) error {
	key, err := l.Run(ctx, 0, "ceph-authtool", "--gen-print-key") // monitors of Ceph 20 refuse the older kind of key
	if err != nil {
		return err
	}
	files := map[string]string{l.keyring("client.admin"): "client.admin", l.keyring("mon."): "mon."}
	if !l.o.Bare && !l.o.Services {
		files[l.CephKeyring()] = cephClient
	}
	for _, d := range daemons {
		if d.Kind != "mon" {
			files[filepath.Join(l.cephData(d), "keyring")] = d.name()
		}
	}
	all := ""
	for path, name := range files {
		text, err := keyringOf(name, key)
		if err != nil {
			return err
		}
		all += text
		errs := []error{writeFile(path, []byte(text), 0o600)}
		for _, node := range l.Nodes() {
			if strings.HasPrefix(name, "client.") {
				errs = append(errs, writeFile(filepath.Join(l.NodeDir(node), "ceph-etc", filepath.Base(path)), []byte(text), 0o600))
			}
		}
		if err := errors.Join(errs...); err != nil {
			return err
		}
	}
	return writeFile(l.keyring("initial"), []byte(all), 0o600)
}

// keyHead is the size of a cephx key before its secret: type, creation time and length.
const keyHead = 2 + 8 + 2

// keyringOf makes a keyring with a new key of the same kind as one that Ceph has made.
func keyringOf(name, key string) (string, error) {
	raw, err := base64.StdEncoding.DecodeString(strings.TrimSpace(key))
	if err != nil || len(raw) <= keyHead {
		return "", fmt.Errorf("%q is not a key of Ceph", key)
	}
	_, _ = rand.Read(raw[keyHead:]) // never fails
	text := fmt.Sprintf("[%s]\n\tkey = %s\n", name, base64.StdEncoding.EncodeToString(raw))
	for caps := range slices.Chunk(cephCaps(name), 2) {
		text += fmt.Sprintf("\tcaps %s = %q\n", caps[0], caps[1])
	}
	return text, nil
}

// The normal values of settings that faults change. The monitors keep them, because ceph.conf would have priority.
const (
	normalBeaconGrace   = "config set mon mon_mgr_beacon_grace 8"     // default: 30 s
	normalRecoverySlots = "config set osd osd_recovery_max_active 64" // enough beside operations that still sleep after osd-out-backfill
)

// cephUp makes a Ceph cluster and returns when it is healthy. It has a replicated and an erasure coded pool with objects.
func (l *Lab) cephUp(ctx context.Context) error {
	if !l.o.Ceph {
		return nil
	}
	if err := l.prepareCeph(ctx, made{FSID: uuid.NewString(), Daemons: usualCeph(l.Nodes())}); err != nil {
		return err
	}
	osds, ids := l.cephDaemons("osd"), map[string]string{}
	var commands []string
	for _, osd := range osds {
		ids[osd.ID] = uuid.NewString()
		commands = append(commands, fmt.Sprintf("osd new %s %s", ids[osd.ID], osd.ID))
	}
	err := each([]func() error{
		func() error {
			if err := l.firstMons(ctx); err != nil {
				return err
			}
			return l.cephDo(ctx, commands...)
		},
		func() error {
			return each(osds, func(osd cephDaemon) error { return l.formatOSD(ctx, osd, ids[osd.ID]) })
		},
	}, func(do func() error) error { return do() })
	if err == nil {
		err = each(osds, func(osd cephDaemon) error { return l.startCeph(ctx, osd, nil) })
	}
	if err == nil {
		err = l.makePools(ctx)
	}
	if err == nil {
		err = l.WaitCephHealthy(ctx)
	}
	return err
}

// prepareCeph writes the files of a new cluster.
func (l *Lab) prepareCeph(ctx context.Context, m made) error {
	return errors.Join(l.saveMade(m), l.configureCeph(m), l.makeKeys(ctx, m.Daemons), os.MkdirAll(filepath.Join(l.cephDir(), "crash/posted"), 0o755))
}

// firstMons starts the monitors and managers of a new cluster, and returns when there is quorum.
func (l *Lab) firstMons(ctx context.Context) error {
	m, err := l.made()
	if err != nil {
		return err
	}
	version, err := l.Run(ctx, 0, "ceph-mon", "--version") // ceph version 16.2.15 (…) pacific (stable)
	if err != nil {
		return err
	}
	release, _, _ := strings.Cut(strings.TrimPrefix(version, "ceph version "), ".") // monitors refuse a map that is more than two releases older
	argv := []string{"monmaptool", "--create", "--clobber", "--fsid", m.FSID, "--set-min-mon-release", release, "--enable-all-features"}
	mons := l.cephDaemons("mon")
	for _, mon := range mons {
		argv = append(argv, "--addv", mon.ID, l.monAddrs(mon.Node))
	}
	if _, err := l.Run(ctx, 0, append(argv, l.monmap())...); err != nil {
		return err
	}
	if err := each(mons, func(mon cephDaemon) error { return l.formatMon(ctx, mon) }); err != nil {
		return err
	}
	// All at once: a monitor that is late costs an election. A manager needs long to load its modules.
	if err := each(append(mons, l.cephDaemons("mgr")...), func(d cephDaemon) error { return l.startCeph(ctx, d, nil) }); err != nil {
		return err
	}
	if err := wait(ctx, func() error { _, err := l.quorumMon(ctx); return err }); err != nil {
		return err
	}
	// What acts by itself is disabled: the balancer moves PGs, and devicehealth makes a pool.
	return l.cephDo(ctx,
		"config set mgr mgr/devicehealth/enable_monitoring false --force",
		"config set mgr mgr/balancer/active false --force",
		"config set mgr mgr/prometheus/scrape_interval 2 --force",
		normalBeaconGrace, normalRecoverySlots)
}

func (l *Lab) monmap() string { return filepath.Join(l.cephDir(), "monmap") }

// formatMon makes the store of a monitor that is in the monmap, or finds the others by it.
func (l *Lab) formatMon(ctx context.Context, mon cephDaemon) error {
	if err := os.MkdirAll(l.cephData(mon), 0o755); err != nil {
		return err
	}
	_, err := l.Run(ctx, mon.Node, l.cephProgram(mon, "--mkfs", "--monmap", l.monmap(), "--keyring", l.keyring("initial"))...)
	return err
}

// formatOSD makes the store of an OSD, a sparse file.
func (l *Lab) formatOSD(ctx context.Context, osd cephDaemon, disk string) error {
	_, err := l.Run(ctx, osd.Node, l.cephProgram(osd, "--mkfs", "--osd-uuid", disk, "--no-mon-config")...)
	return err
}

func (l *Lab) cephProgram(d cephDaemon, more ...string) []string {
	return append([]string{"ceph-" + d.Kind, "-i", d.ID, "-c", l.CephConf()}, more...)
}

// startCeph starts a daemon, and returns when it is ready. Without ready it returns when the program runs.
func (l *Lab) startCeph(ctx context.Context, d cephDaemon, ready func() error) error {
	// The managers' modules need bcrypt only for passwords of the dashboard. Each module has its own interpreter, and the
	// bcrypt of Debian 13 works in one only. With an empty module in its place, all start.
	python := filepath.Join(l.cephDir(), "python")
	if err := writeFile(filepath.Join(python, "bcrypt.py"), nil, 0o644); err != nil {
		return err
	}
	daemon := Daemon{Node: d.Node, Name: d.name(), Argv: l.cephProgram(d, "-f"), Env: []string{"PYTHONPATH=" + python}, Log: l.cephData(d) + ".out"}
	if ready != nil {
		daemon.Ready = func(string) error { return ready() }
	}

	for restarts := 0; ; restarts++ {
		logged := l.cephLog(d)
		err := l.StartDaemon(ctx, daemon)
		crashed := crashReport(strings.TrimPrefix(l.cephLog(d), logged)) != ""
		if err == nil || !crashed || restarts == maxCephRestarts {
			return err
		}
		l.logCrash(d)
	}
}

const (
	objectsPerPG = 16  // on average
	maxFilledPGs = 256 // in a pool whose PGs all get objects
)

// makePools makes the pools of a healthy lab. Each PG gets more objects than its log has entries, so that a lost OSD
// degrades objects, and an OSD that is out causes backfills. With very many PGs, only some get objects.
func (l *Lab) makePools(ctx context.Context) error {
	pgs := cmp.Or(l.o.CephPGs, cephPGs)
	pools := map[string]int{cephRBDPool: pgs}
	commands := []string{
		fmt.Sprintf("osd pool create %s %d %[2]d replicated", cephRBDPool, pgs),
		fmt.Sprintf("osd pool application enable %s rbd", cephRBDPool),
	}
	if domain, count := l.failureDomain(); count >= 3 && !l.o.NoErasure {
		pools[cephECPool] = cephECPGs
		commands = append(commands,
			"osd erasure-code-profile set lab-ec k=2 m=1 crush-failure-domain="+domain,
			fmt.Sprintf("osd pool create %s %d %[2]d erasure lab-ec", cephECPool, cephECPGs),
			fmt.Sprintf("osd pool application enable %s lab", cephECPool))
	}
	if err := l.cephDo(ctx, commands...); err != nil {
		return err
	}
	tasks := []func() error{func() error {
		_, err := l.cephTool(ctx, "rbd", "create", "--size", "256", cephRBDPool+"/vm-100-disk-0")
		return err
	}}
	for pool, pgs := range pools {
		tasks = append(tasks, func() error {
			if pgs > maxFilledPGs {
				return l.writeObjects(ctx, pool, objectsPerPG*maxFilledPGs)
			}
			return l.fillPool(ctx, pool, pgs, pgRow.trimmedLog)
		})
	}
	return each(tasks, func(do func() error) error { return do() })
}
