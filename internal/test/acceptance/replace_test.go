package acceptance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// TestLabReplaceOSDs replaces OSDs of a real Ceph on three nodes, while a client writes. Proxmox VE and LVM are simulated.
func TestLabReplaceOSDs(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Run("one OSD on each node", func(t *testing.T) {
		r := newRepairLab(t, 1, "pve1", 16)
		r.stage("living, in place", func() {
			old := r.on("S00101")
			r.replace(old, "", operation.ExitOK, "has no other place for a copy")
			r.replace(old, "S00102", operation.ExitOK)
		})
		dead := r.on("S00201")
		r.lose(dead)
		r.stage("dead", func() { r.replace(dead, "S00202", operation.ExitOK, "has no other place for a copy") })
		r.stage("living, new disk first", func() { r.replace(r.on("S00301"), "S00302", operation.ExitOK, "it gets another ID") })
		r.stage("a second OSD dies", func() {
			old, second := r.on("S00102"), r.on("S00202")
			r.before("systemctl stop", func() { r.kill(second, false) })
			r.replace(old, "", operation.ExitPartial, fmt.Sprintf("osd.%d failed while this command ran", second.ID))
			r.replace(old, "", operation.ExitError, "has 1 of the 2 complete copies")
			r.revive(second)
		})
	})
	t.Run("two OSDs on each node", func(t *testing.T) {
		r := newRepairLab(t, 2, "pve1", 16)
		r.stage("living", func() { r.replace(r.on("S00101"), "S00103", operation.ExitOK, "wait until Ceph has moved its data") })
		dead := r.on("S00201")
		r.lose(dead)
		r.stage("dead", func() { r.replace(dead, "S00203", operation.ExitOK, "wait until Ceph has moved its data") })
		r.stage("a second OSD dies", func() {
			old, second := r.on("S00301"), r.on("S00102")
			r.before("safe-to-destroy", func() { r.kill(second, true) })
			r.replace(old, "S00303", operation.ExitPartial, fmt.Sprintf("osd.%d failed while this command ran", second.ID))
			if now := r.on("S00301"); !now.Up {
				t.Fatalf("the old OSD is %+v", now)
			}
			r.replace(second, "S00101", operation.ExitOK)
			r.replace(old, "S00303", operation.ExitOK)
		})
	})
}

// TestLabReplaceTheLargerOSD has OSDs of weight 4 and 1 on each of three nodes. With the larger one out, CRUSH finds no third OSD for
// some placement groups, and `ceph osd safe-to-destroy` never agrees.
func TestLabReplaceTheLargerOSD(t *testing.T) {
	testkit.ReleaseOnly(t)
	r := newRepairLab(t, 2, "pve1", 128)
	ceph := func(command string) {
		if _, err := r.l.CephCLI(t.Context(), strings.Fields(command)...); err != nil {
			t.Fatal(err)
		}
	}
	ceph("config set osd osd_crush_initial_weight 4") // of the new disks
	ceph("config set osd osd_max_backfills 16")
	ceph("osd crush reweight-subtree default 1")
	for _, serial := range []string{"S00101", "S00201", "S00301"} {
		ceph(fmt.Sprintf("osd crush reweight osd.%d 4", r.on(serial).ID))
	}
	polling.Eventually(t, func() error {
		if s := askCeph[cephStatus](t, r.l, "status"); !s.well() {
			return fmt.Errorf("with the new weights, Ceph is %+v", s)
		}
		return nil
	})
	const stuck = "Ceph found no OSD for a copy of"
	r.stage("living", func() { r.replace(r.on("S00101"), "S00103", operation.ExitOK, stuck) })
	dead := r.on("S00201")
	r.lose(dead)
	r.stage("dead", func() { r.replace(dead, "S00203", operation.ExitOK, stuck) })
	var weights []float64
	for _, osd := range askCeph[struct {
		Nodes []struct {
			Weight float64 `json:"crush_weight"`
		}
	}](t, r.l, "osd df").Nodes {
		weights = append(weights, osd.Weight)
	}
	slices.Sort(weights)
	if !slices.Equal(weights, []float64{1, 1, 1, 4, 4, 4}) {
		t.Errorf("the weights are %v", weights)
	}
}

// TestLabRemoveADeadNode removes a node with a monitor, a manager and an OSD from a real Ceph, while a client writes.
func TestLabRemoveADeadNode(t *testing.T) {
	testkit.ReleaseOnly(t)
	r := newRepairLab(t, 1, "pve1, pve2, pve3", 16)
	r.osds, r.degraded = 2, true
	remove := func() (int, string) {
		code, said, err := start(t, r.w, func(s nodes.Set) nodes.Set { return s }, func(s *provision.Session) (int, error) {
			return s.RemoveNode(t.Context(), provision.NodeChange{Node: "pve3", StaysOff: "pve3"}, nil)
		})
		return code, fmt.Sprint(said, err)
	}
	r.stage("dead node", func() {
		osd := r.on("S00301")
		if err := r.w.Fake.SetNodeDown(3, true); err != nil {
			t.Fatal(err)
		}
		r.w.Fake.Advance(time.Minute)
		if code, said := remove(); code != operation.ExitError || !strings.Contains(said, "is up, its Ceph monitor is in quorum") {
			t.Fatalf("while its daemons run: exit code %d\n%s", code, said)
		}
		for _, name := range []string{fmt.Sprint("osd.", osd.ID), "mgr.pve3", "mon.pve3"} {
			if err := r.l.StopDaemon(t.Context(), 3, name, syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
		}
		polling.Eventually(t, func() error {
			if code, said := remove(); code != operation.ExitOK { // it refuses until Ceph has noticed
				return fmt.Errorf("exit code %d\n%s", code, said)
			}
			return nil
		})
	})
	for _, question := range []string{"mon dump", "osd tree", "auth ls", "node ls osd"} {
		if answer := askCeph[json.RawMessage](t, r.l, strings.Fields(question)...); strings.Contains(string(answer), "pve3") {
			t.Errorf("ceph %s still has pve3", question)
		}
	}
}

// A repairLab is a real Ceph behind a simulated Proxmox VE, and a client.
type repairLab struct {
	t       *testing.T
	l       *lab.Lab
	w       *provisionproof.World
	c       *coupling
	file    string // the text of the cluster file
	osds    int
	written int // objects, in earlier stages
	hookAt  string
	hook    func()

	degraded bool // no host is left for the third copy
}

func newRepairLab(t *testing.T, osds int, monitors string, pgs int) *repairLab {
	text := `apiVersion: quorate/v1
kind: Cluster
metadata: {name: repair}
spec:
  access: {api: {password: {env: PVE_ROOT_PASSWORD}}}
  networks:
    mgmt: {cidr: 10.77.0.0/24, bridge: vmbr0, corosyncLink: 0}
    storage: {cidr: 10.77.1.0/24, corosyncLink: 1, ceph: public+cluster}
  ceph: {monitors: [` + monitors + `], pools: [{name: data, pgNum: ` + fmt.Sprint(pgs) + `}]}
  nodes:
`
	for i := 1; i <= 3; i++ {
		text += fmt.Sprintf("    - {name: pve%d, management: 10.77.0.%[1]d, osds: [{match: {count: %d}}],\n"+
			"       nics: {mgmt: {address: 10.77.0.%[1]d, port: eno1}, storage: {address: 10.77.1.%[1]d, port: eno2}}}\n", i, osds)
	}
	cluster, err := spec.Parse("cluster.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	r := &repairLab{t: t, l: newLab(t, lab.Options{Nodes: 3, Ceph: true, Bare: true}), file: text, osds: 3 * osds}
	r.w, r.c = coupled(t, r.l, cluster)
	r.w.Parallel = 1
	if code, said, err := apply(t, r.w); code != operation.ExitOK {
		t.Fatalf("apply: exit code %d, %v\n%s", code, err, said)
	}
	r.w.Idle = func(ctx context.Context) error { // the real Ceph needs time between two looks
		return errors.Join(r.c.wait(ctx), wait.Sleep(ctx, time.Second))
	}
	return r
}

// on returns the OSD on the disk with a serial number.
func (r *repairLab) on(serial string) pvesim.OSD {
	all := r.w.Fake.OSDs()
	i := slices.IndexFunc(all, func(o pvesim.OSD) bool { return o.Serial == serial })
	if i < 0 {
		r.t.Fatalf("no OSD is on %s: %+v", serial, all)
	}
	return all[i]
}

func (r *repairLab) nodeOf(o pvesim.OSD) int {
	return 1 + slices.IndexFunc(r.l.Nodes(), func(n int) bool { return lab.NodeName(n) == o.Node })
}

// kill ends an OSD with SIGKILL. With dead, its data is gone too. It does not wait until Ceph has noticed.
func (r *repairLab) kill(o pvesim.OSD, dead bool) {
	err := r.l.StopDaemon(r.t.Context(), r.nodeOf(o), fmt.Sprint("osd.", o.ID), syscall.SIGKILL)
	if dead {
		err = errors.Join(err, r.l.EraseOSD(r.t.Context(), r.nodeOf(o), o.ID))
	}
	if err := errors.Join(err, r.w.Fake.CrashOSD(o.ID, dead)); err != nil {
		r.t.Fatal(err)
	}
}

// lose kills an OSD with its data, and waits until Ceph has marked it down. Until then, the command refuses it, and says to wait.
// It also waits out the OSD's read lease, for which Ceph can block the writes to its placement groups.
func (r *repairLab) lose(o pvesim.OSD) {
	const readLease = 16 * time.Second
	r.kill(o, true)
	time.Sleep(readLease)

	type state struct{ OSD, Up int }
	polling.Until(r.t, fmt.Sprintf("osd.%d to be down", o.ID), func() bool {
		return slices.Contains(askCeph[struct{ OSDs []state }](r.t, r.l, "osd dump").OSDs, state{OSD: o.ID})
	})
}

func (r *repairLab) revive(o pvesim.OSD) {
	if code, _, stderr := r.w.Fake.RunCommand(r.nodeOf(o), fmt.Sprint("systemctl start ceph-osd@", o.ID), ""); code != 0 {
		r.t.Fatal(stderr)
	}
}

// before calls do once, before the next command that contains a text.
func (r *repairLab) before(command string, do func()) { r.hookAt, r.hook = command, do }

type hookedSet struct {
	nodes.Set
	r *repairLab
}

type hookedShell struct {
	nodes.Shell
	r *repairLab
}

func (s hookedSet) Shell(node string) nodes.Shell { return hookedShell{s.Set.Shell(node), s.r} }

func (s hookedShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if !c.OfLock() && strings.Contains(c.String(), s.r.hookAt) && s.r.hook != nil {
		s.r.hook()
		s.r.hook = nil
	}
	return s.Shell.Run(ctx, c)
}

// replace runs `quorate osd replace`, which must end with an exit code and say some things.
func (r *repairLab) replace(old pvesim.OSD, disk string, want int, says ...string) {
	r.t.Helper()
	wrap := func(s nodes.Set) nodes.Set { return hookedSet{s, r} }
	code, said, err := start(r.t, r.w, wrap, func(s *provision.Session) (int, error) {
		return s.ReplaceOSD(r.t.Context(), &steps.OSDReplacement{ID: old.ID, Disk: disk, Again: "quorate osd replace"})
	})
	said += fmt.Sprint(err)
	if code != want || slices.ContainsFunc(says, func(text string) bool { return !strings.Contains(said, text) }) {
		r.t.Fatalf("exit code %d, want %d and %q\n%s", code, want, says, said)
	}
	for line := range strings.Lines(said) {
		if slices.ContainsFunc(says, func(text string) bool { return strings.Contains(line, text) }) {
			r.t.Log(strings.TrimSpace(line))
		}
	}
}

// client writes objects until its input ends. Then it reads each one whose write was acknowledged, of this and of earlier runs.
const client = `
import hashlib, select, sys, rados
cluster = rados.Rados(conffile=sys.argv[1], name="client.admin")
cluster.connect(timeout=60)
pool = cluster.open_ioctx("data")
content = lambda i: hashlib.sha256(b"%d" % i).digest() * 512
first = count = max([0] + [1 + int(o.key) for o in pool.list_objects()])
while not select.select([sys.stdin], [], [], 0.05)[0]:
    pool.write_full(str(count), content(count))
    count += 1
wrong = [i for i in range(count) if pool.read(str(i), 1 << 20) != content(i)]
print(first, count, len(wrong))
`

// stage does something while the client writes. Afterwards Ceph must be healthy, with all its OSDs and all writes.
func (r *repairLab) stage(name string, do func()) {
	t := r.t
	t.Helper()
	began := time.Now()
	var out, errs strings.Builder
	cmd := r.l.Command(t.Context(), 1, "/usr/bin/python3", "-c", client, r.l.CephConf())
	cmd.Stdout, cmd.Stderr = &out, &errs
	in, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	do()
	polling.Eventually(t, func() error {
		if s := askCeph[cephStatus](t, r.l, "status"); !s.well() && !r.degraded || s.OSDs.All != r.osds {
			return fmt.Errorf("%s: Ceph is %+v, want it healthy with %d OSDs", name, s, r.osds)
		}
		return nil
	})
	var first, count, wrong int
	err = errors.Join(in.Close(), cmd.Wait())
	if _, scanErr := fmt.Sscan(out.String(), &first, &count, &wrong); err != nil || scanErr != nil {
		t.Fatalf("%s: the client: %v\n%s", name, errors.Join(err, scanErr), errs.String())
	}
	if first != r.written || count-first < 50 || wrong > 0 {
		t.Fatalf("%s: %d objects of the earlier %d were there, %d were written, %d are wrong", name, first, r.written, count-first, wrong)
	}
	r.written = count
	t.Logf("%s: %s, %d writes acknowledged, all %d objects read back", name, time.Since(began).Round(time.Second), count-first, count)
}
