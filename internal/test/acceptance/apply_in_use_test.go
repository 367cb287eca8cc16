package acceptance

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// TestLabApplyKeepsAPoolWritable changes a pool of a real Ceph on three nodes, while a client writes. Proxmox VE is simulated, and no
// guest runs.
func TestLabApplyKeepsAPoolWritable(t *testing.T) {
	testkit.ReleaseOnly(t)
	r := newRepairLab(t, 1, "pve1", 16)

	r.stage("racks in a partial run", func() {
		r.editFile("name: pve1,", "name: pve1, rack: a,", "name: pve2,", "name: pve2, rack: b,", "name: pve3,", "name: pve3, rack: c,",
			"name: data,", "name: data, minSize: 2, failureDomain: rack,")
		r.applyPart([]string{"ceph-pools"}, nil, operation.ExitError, "would need 3 racks with OSDs, but Ceph would have 0")
		r.applyPart(nil, []string{"pve1"}, operation.ExitError, "would need 3 racks with OSDs, but Ceph would have 1")
		r.wantPool(0, 2)
		r.waitForWrites()
	})

	r.stage("the whole change to racks", func() {
		r.applyPart(nil, nil, operation.ExitOK, "5 changes made")
		r.wantPool(1, 2)
		r.waitForWrites()
	})

	r.stage("a lower min_size in an emergency", func() {
		r.setMinSize(1)
		second, third := r.on("S00201"), r.on("S00301")
		r.kill(second, false)
		r.kill(third, false)
		polling.Eventually(t, func() error {
			if s := askCeph[cephStatus](t, r.l, "status"); s.OSDs.Up != 1 {
				return fmt.Errorf("Ceph is %+v, want one OSD up", s)
			}
			return nil
		})

		const refusal = "fewer than 2 copies would become inactive"
		r.applyPart([]string{"ceph-pools"}, nil, operation.ExitError, refusal)
		r.applyPart(nil, nil, operation.ExitError, refusal)
		r.wantPool(1, 1)
		r.waitForWrites()
		r.revive(second)
		r.revive(third)
	})

	r.stage("the old min_size after the recovery", func() {
		r.applyPart([]string{"ceph-pools"}, nil, operation.ExitOK, "1 change made")
		r.wantPool(1, 2)
		r.waitForWrites()
	})
}

// poolsUse is the answer of `ceph df`.
type poolsUse struct {
	Pools []struct {
		Name  string
		Stats struct{ Objects int }
	}
}

func (u poolsUse) objects(pool string) int {
	for _, p := range u.Pools {
		if p.Name == pool {
			return p.Stats.Objects
		}
	}
	return 0
}

// waitForWrites returns when the client has written more objects. It writes one after the other, so a single write that hangs stops it.
func (r *repairLab) waitForWrites() {
	before := askCeph[poolsUse](r.t, r.l, "df").objects("data")
	polling.Eventually(r.t, func() error {
		if now := askCeph[poolsUse](r.t, r.l, "df").objects("data"); now < max(before, r.written)+200 {
			return fmt.Errorf("the pool has %d objects, and had %d", now, before)
		}
		return nil
	})
}

// editFile replaces texts in the cluster file, each as an old and a new one.
func (r *repairLab) editFile(edits ...string) {
	var err error
	if r.w.Spec, err = spec.Parse("cluster.yaml", []byte(strings.NewReplacer(edits...).Replace(r.file))); err != nil {
		r.t.Fatal(err)
	}
}

// applyPart runs `apply --yes` with --target and --nodes, which must end with an exit code and say something.
func (r *repairLab) applyPart(target, names []string, want int, says string) {
	r.t.Helper()
	code, said, err := start(r.t, r.w, func(s nodes.Set) nodes.Set { return s }, func(s *provision.Session) (int, error) {
		s.Options.Target = target
		s.Options.Nodes = names
		return s.Apply(r.t.Context(), nil)
	})
	if code != want || !strings.Contains(said, says) {
		r.t.Fatalf("exit code %d, want %d and %q: %v\n%s", code, want, says, err, said)
	}
}

// setMinSize changes the pool as an administrator does in the web interface.
func (r *repairLab) setMinSize(n int) {
	fleet, err := r.w.Fleet()
	if err != nil {
		r.t.Fatal(err)
	}
	defer fleet.Close()
	tasks := operation.Tasks{Nodes: fleet, Clock: r.w, Limit: cephAnswers}
	silent := operation.Reporter{Send: func(ui.Event) {}}
	if err := tasks.Start(r.t.Context(), "pve1", "PUT", "/nodes/pve1/ceph/pool/data", pve.Params{"min_size": n}, silent); err != nil {
		r.t.Fatal(err)
	}
}

// wantPool checks the ID of the pool's rule and its min_size in the real Ceph.
func (r *repairLab) wantPool(rule, minSize int) {
	r.t.Helper()
	dump := askCeph[struct {
		Pools []struct {
			Name    string `json:"pool_name"`
			Rule    int    `json:"crush_rule"`
			MinSize int    `json:"min_size"`
		}
	}](r.t, r.l, "osd dump")
	for _, p := range dump.Pools {
		if p.Name == "data" && p.Rule == rule && p.MinSize == minSize {
			return
		}
	}
	r.t.Fatalf("the pools are %+v; want data with rule %d and min_size %d", dump.Pools, rule, minSize)
}
