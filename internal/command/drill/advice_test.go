package drill

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A refusedDrill is a drill of pve3 whose options a case changes.
type refusedDrill struct {
	*guestLab
	NodeDown
}

func newRefusedDrill(t *testing.T, way string) *refusedDrill {
	t.Helper()
	t.Parallel()
	w, _ := newDrillLab(t, pvesim.V93, time.Minute)
	return &refusedDrill{w, NodeDown{Node: "pve3", Way: way}}
}

func (d *refusedDrill) try() error {
	_, err := RunNodeDown(d.T.Context(), d.Cluster, d.NodeDown)
	return err
}

func (d *refusedDrill) accept(r advice.Reason)     { d.Accept = append(d.Accept, r.Accept()...) }
func (d *refusedDrill) loseGuests(r advice.Reason) { d.LoseGuests = r.Names("--lose-guests") }
func (d *refusedDrill) useWay(r advice.Reason)     { d.Way = r.Value("--way") }

func (d *refusedDrill) useAnotherWay(r advice.Reason) {
	if r.Names("another --way") {
		d.Way = WayHard
	}
}

func TestTheAdviceAboutTheGuestsOfADrillWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("a guest without HA", func(t *testing.T) {
		d := newRefusedDrill(t, WayHard)
		if err := d.Fake.AddVM(pvesim.Guest{VMID: 400, Node: 3}); err != nil {
			t.Fatal(err)
		}
		d.Fake.Advance(20 * time.Second)
		advice.Follow(t, "HA does not restart these guests", d.try, d.loseGuests)
	})
	t.Run("no HA guest, with a test VM", func(t *testing.T) {
		d := newRefusedDrill(t, WayHard)
		d.Node = "pve2"
		advice.Follow(t, "no failover can be tested", d.try, func(r advice.Reason) { d.VM = r.Names("--vm") })
	})
	t.Run("no HA guest, without one", func(t *testing.T) {
		d := newRefusedDrill(t, WayHard)
		d.Node = "pve2"
		advice.Follow(t, "no failover can be tested", d.try, func(r advice.Reason) { d.Any = r.Names("--any") })
	})
	t.Run("a lock", func(t *testing.T) {
		d := newRefusedDrill(t, WayHard)
		d.Fake.SetLock(110, "snapshot")
		advice.Follow(t, "--accept tasks", d.try, d.accept)
	})
	t.Run("a backup", func(t *testing.T) {
		d := newRefusedDrill(t, WayHard)
		d.Fake.AddTask(3, "vzdump", "110", "root@pam", "", time.Minute, 0)
		advice.Follow(t, "a task is running", d.try, d.accept)
	})
	t.Run("an unknown forecast", func(t *testing.T) {
		d := newRefusedDrill(t, WayHard)
		d.Fake.SetConfig(110, "net0", "virtio,bridge=vmbr0")
		d.Fake.Inject(pvesim.Rule{Command: "/sys/class/net/", Status: 255})
		d.Fake.Inject(pvesim.Rule{Path: "/nodes/*/network", Status: 403, Reason: "Permission check failed"})
		advice.Follow(t, "it is unknown whether the HA guests of", d.try, d.accept)
	})
	t.Run("HA is disarmed", func(t *testing.T) {
		d := newRefusedDrill(t, WayHard)
		d.Fake.RunCommand(1, "pvesh create /cluster/ha/status/disarm-ha --resource-mode freeze", "")
		d.Fake.Advance(2 * time.Minute)
		advice.Follow(t, "--accept ha", d.try, d.accept)
	})
	t.Run("frozen guests", func(t *testing.T) {
		d := newRefusedDrill(t, WayShutdown)
		d.setPolicy(t, "freeze")
		advice.Follow(t, "freeze, so these guests stay off", d.try, d.loseGuests)
	})
	t.Run("a frozen test VM", func(t *testing.T) {
		d := newRefusedDrill(t, WayShutdown)
		d.setPolicy(t, "freeze")
		d.VM = true
		advice.Follow(t, "freeze, so the test VM would not start", d.try, d.useAnotherWay)
	})
}

func TestTheAdviceAboutTheWayOfADrillWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("no nft", func(t *testing.T) {
		d := newRefusedDrill(t, WayIsolate)
		install := d.Fake.Inject(pvesim.Rule{Command: "nft ", Status: 127, Reason: "nft: command not found"})
		advice.Follow(t, "the drill needs nft", d.try, func(r advice.Reason) {
			r.Command("apt install nftables")
			install()
		})
	})
	t.Run("no rules for bridges", func(t *testing.T) {
		d := newRefusedDrill(t, WayDisconnect)
		d.Fake.Inject(pvesim.Rule{Command: "nft --check", Status: 1, Reason: "Operation not supported"})
		advice.Follow(t, "cannot load the firewall rules", d.try, d.useWay)
	})
	t.Run("a mesh", func(t *testing.T) {
		d := newRefusedDrill(t, WayDisconnect)
		d.Fake.SetFile(3, "/etc/frr/frr.conf", "router openfabric 1\n")
		advice.Follow(t, "has the network setting", d.try, d.useAnotherWay)
	})
	t.Run("a router", func(t *testing.T) {
		d := newRefusedDrill(t, WayDisconnect)
		d.Fake.SetFile(3, "/proc/sys/net/ipv4/conf/all/forwarding", "1\n")
		advice.Follow(t, "forwards IP packets", d.try, d.accept)
	})
	t.Run("a quorum device on another port", func(t *testing.T) {
		d := &refusedDrill{newPairLab(t), NodeDown{Node: "pve1", Way: WayIsolate, Any: true}}
		d.Fake.Inject(pvesim.Rule{Path: "/cluster/config/qdevice", Status: 200, Body: `{"data":{"QNetd host":"10.0.10.5:15403","State":"Connected"}}`})
		advice.Follow(t, "does not use port", d.try, d.useWay)
	})
}

func TestTheAdviceAboutTheMeasurementsOfADrillWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("no writer", func(t *testing.T) {
		d := newRefusedDrill(t, WayHard)
		d.Budget = operation.Budget{BudgetPause: time.Minute}
		d.Fake.Inject(pvesim.Rule{Command: "python3", Status: 127, Reason: "No such file or directory"})
		advice.Follow(t, "from --budget", d.try, func(r advice.Reason) { delete(d.Budget, r.Value("remove")) })
	})
	t.Run("no answer to the probe", func(t *testing.T) {
		d := newRefusedDrill(t, WayHard)
		d.Probe = &operatelab.FakeProbe{Err: errors.New("no route")}
		advice.Follow(t, "correct --probe, or omit it", d.try, func(advice.Reason) { d.Probe = nil })
	})
}
