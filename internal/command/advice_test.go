package command_test

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/command/maintenance"
	"github.com/quorate/quorate/internal/command/migrate"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A refusedMove is a migration to pve2 whose options a case changes.
type refusedMove struct {
	*guestLab
	migrate.Move
}

func newRefusedMove(t *testing.T, vmid int) *refusedMove {
	t.Helper()
	t.Parallel()
	return &refusedMove{newGuestLab(t, pvesim.V92), migrate.Move{VMID: vmid, Target: "pve2"}}
}

func (m *refusedMove) try() error {
	_, err := migrate.Run(m.T.Context(), m.c, m.Move)
	return err
}

func (m *refusedMove) accept(r advice.Reason) { m.Accept = append(m.Accept, r.Accept()...) }

func (w *guestLab) mustRun(command string) {
	w.T.Helper()
	if code, _, stderr := w.Fake.RunCommand(1, command, ""); code != 0 {
		w.T.Fatalf("%s: %s", command, stderr)
	}
	w.Fake.Advance(2 * time.Minute)
}

func (w *guestLab) addBigVM(ha bool) {
	w.T.Helper()
	err := w.Fake.AddVM(pvesim.Guest{VMID: 202, Node: 1, Name: "big", MemoryBytes: 1 << 40, Storage: "vm-storage"})
	if err == nil && ha {
		err = w.Fake.AddHAResource(pvesim.HAResource{SID: "vm:202"})
	}
	if err != nil {
		w.T.Fatal(err)
	}
	w.Fake.Advance(time.Minute)
}

const disarmHA = "pvesh create /cluster/ha/status/disarm-ha --resource-mode freeze"

func TestTheAdviceAgainstAMigrationWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("too little memory", func(t *testing.T) {
		m := newRefusedMove(t, 202)
		m.addBigVM(false)
		advice.Follow(t, "of memory, but", m.try, m.accept)
	})
	t.Run("unknown memory", func(t *testing.T) {
		m := newRefusedMove(t, 200)
		m.Fake.RunCommand(2, "systemctl stop pvestatd", "")
		m.Fake.Advance(6 * time.Minute)
		advice.Follow(t, "; try again in a minute", m.try, m.accept)
	})
	t.Run("HA is disarmed", func(t *testing.T) {
		m := newRefusedMove(t, 101)
		m.mustRun(disarmHA)
		advice.Follow(t, "and does not move guests", m.try, func(r advice.Reason) {
			r.Command("ha-manager crm-command arm-ha")
			m.mustRun("pvesh create /cluster/ha/status/arm-ha") // what that command calls
		})
	})
	t.Run("a bridge that may be missing", func(t *testing.T) {
		m := newRefusedMove(t, 200)
		m.Fake.SetConfig(200, "net0", "virtio,bridge=vmbr0")
		m.Fake.Inject(pvesim.Rule{Command: "/sys/class/net/", Status: 255})
		m.Fake.Inject(pvesim.Rule{Path: "/nodes/pve2/network", Status: 403, Reason: "Permission check failed"})
		advice.Follow(t, "--accept failover", m.try, m.accept)
	})
	t.Run("a node that cannot be read", func(t *testing.T) {
		m := newRefusedMove(t, 200)
		m.Fake.SetConfig(200, "net0", "virtio,bridge=vmbr0")
		m.Fake.Inject(pvesim.Rule{Command: "/sys/class/net/", Status: 255})
		m.Fake.Inject(pvesim.Rule{Path: "/nodes/pve2/network", Status: 500, Reason: "got timeout"})
		advice.Follow(t, "to continue without this check", m.try, m.accept)
	})
	t.Run("another CPU", func(t *testing.T) {
		m := newRefusedMove(t, 200)
		m.Fake.SetConfig(200, "cpu", "host")
		for node, cpu := range map[string]string{"pve1": `"model":"A","flags":"fpu lm avx2"`, "pve2": `"model":"B","flags":"fpu lm"`} {
			m.Fake.Inject(pvesim.Rule{Path: "/nodes/" + node + "/status", Status: 200, Body: `{"data":{"cpuinfo":{` + cpu + `}}}`})
		}
		advice.Follow(t, "the VM has the CPU type host", m.try, m.accept)
	})
	t.Run("a device of an HA guest", func(t *testing.T) {
		m := newRefusedMove(t, 101)
		m.Fake.SetConfig(101, "usb0", "host=1234:5678")
		advice.Follow(t, "may not have", m.try, m.accept)
	})
	t.Run("a local disk", func(t *testing.T) {
		m := newRefusedMove(t, 200)
		m.preconditions(`{"data":{"running":1,"local_disks":[{"volid":"local-lvm:vm-200-disk-1"}],"local_resources":[],"allowed_nodes":["pve2"]}}`)
		advice.Follow(t, "so the migration would copy it", m.try, m.accept)
	})
	t.Run("no guest agent", func(t *testing.T) {
		m := newRefusedMove(t, 200)
		m.Fake.Inject(pvesim.Rule{Command: "qm guest cmd", Status: 255, Reason: "QEMU guest agent is not running"})
		b := migrate.MigrationBench{VMID: 200, Nodes: [2]string{"pve1", "pve2"}, Rounds: 1, Rates: []int{50}}
		try := func() error {
			_, err := migrate.Bench(t.Context(), m.c, b)
			return err
		}
		advice.Follow(t, "or omit --writes", try, func(advice.Reason) { b.Rates = []int{0} })
	})
}

// A refusedMaintenance is a maintenance of pve1 whose options a case changes.
type refusedMaintenance struct {
	*guestLab
	maintenance.Request
}

func newRefusedMaintenance(t *testing.T, change ...func(*pvesim.Options)) *refusedMaintenance {
	t.Helper()
	t.Parallel()
	return &refusedMaintenance{newGuestLab(t, pvesim.V92, change...), maintenance.Request{Node: "pve1"}}
}

func (m *refusedMaintenance) try() error {
	_, err := maintenance.Enable(m.T.Context(), m.c, m.Request)
	return err
}

func (m *refusedMaintenance) accept(r advice.Reason) { m.Accept = append(m.Accept, r.Accept()...) }

func TestTheAdviceAgainstAMaintenanceWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("too little memory", func(t *testing.T) {
		m := newRefusedMaintenance(t)
		m.addBigVM(true)
		advice.Follow(t, "--accept memory", m.try, m.accept)
	})
	t.Run("another node in maintenance, accepted", func(t *testing.T) {
		m := newRefusedMaintenance(t)
		m.mustRun("ha-manager crm-command node-maintenance enable pve2")
		advice.Follow(t, "--accept nodes", m.try, m.accept)
	})
	t.Run("another node in maintenance, ended", func(t *testing.T) {
		m := newRefusedMaintenance(t)
		m.mustRun("ha-manager crm-command node-maintenance enable pve2")
		advice.Follow(t, "pve2 is in maintenance mode", m.try, func(r advice.Reason) {
			if _, err := maintenance.Disable(t.Context(), m.c, maintenance.Request{Node: r.Value("quorate maintenance disable")}); err != nil {
				t.Fatal(err)
			}
		})
	})
	t.Run("a guest that cannot move", func(t *testing.T) {
		m := newRefusedMaintenance(t)
		m.Fake.SetConfig(200, "usb0", "host=1234:5678")
		m.addBigVM(true)
		advice.Follow(t, "not all guests can move", m.try, func(r advice.Reason) { m.Leave = r.Numbers("use --leave") })
	})
	t.Run("a locked guest that is to stay", func(t *testing.T) {
		m := newRefusedMaintenance(t)
		m.Fake.SetLock(200, "snapshot")
		m.Leave = []int{200}
		advice.Follow(t, "and could not start again", m.try, m.accept)
	})
	t.Run("a health check of Ceph", func(t *testing.T) {
		m := newRefusedMaintenance(t)
		if err := m.Fake.SetCephHealth("HEALTH_WARN", map[string]string{"MON_CLOCK_SKEW": "skew", "SLOW_OPS": "slow"}); err != nil {
			t.Fatal(err)
		}
		advice.Follow(t, "Ceph is HEALTH_WARN", m.try, m.accept)
	})
}
