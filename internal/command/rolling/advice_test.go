package rolling

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A refusedUpdate is an update of pve1 whose options a case changes.
type refusedUpdate struct {
	*lab
	Update
}

func newRefusedUpdate(t *testing.T, v pvesim.Version, change ...func(*pvesim.Options)) *refusedUpdate {
	t.Helper()
	t.Parallel()
	return &refusedUpdate{newRollingLab(t, v, change...), Update{Nodes: []string{"pve1"}}}
}

func (u *refusedUpdate) try() error {
	_, err := Run(u.T.Context(), u.Cluster, u.Update)
	return err
}

func (u *refusedUpdate) accept(r advice.Reason) { u.Accept = append(u.Accept, r.Accept()...) }

func TestTheAdviceAgainstAnUpdateWorks(t *testing.T) {
	testkit.Slow(t)
	t.Run("a new major version", func(t *testing.T) {
		u := newRefusedUpdate(t, pvesim.V84)
		u.Fake.SetUpdates(1, pvesim.Update{Package: "pve-manager", From: "8.4.14", To: "9.0.3"})
		advice.Follow(t, "or restore the repositories of version", u.try, func(r advice.Reason) {
			u.Fake.SetUpdates(1, pvesim.Update{Package: "pve-manager", From: "8.4.14", To: r.Value("repositories of version") + ".4.15"})
		})
	})
	t.Run("a guest that cannot move", func(t *testing.T) {
		u := newRefusedUpdate(t, pvesim.V93)
		u.addPassthroughVM(1)
		advice.Follow(t, "not all guests can move", u.try, func(r advice.Reason) { u.Leave = r.Numbers("use --leave") })
	})
	t.Run("a pending network", func(t *testing.T) {
		u := newRefusedUpdate(t, pvesim.V93)
		active, _, _ := u.Fake.FileOf(1, nodes.InterfacesFile)
		u.Fake.SetFile(1, nodes.PendingInterfacesFile, active+"\tmtu 1400\n")
		advice.Follow(t, "which its reboot would activate", u.try, u.accept)
	})
	t.Run("the OSDs of an offline node", func(t *testing.T) {
		u := newRefusedUpdate(t, pvesim.V93, withFiveNodes)
		err := u.Fake.SetMembership(5, []int{5}, false)
		for i := 1; i <= 4 && err == nil; i++ {
			err = u.Fake.SetMembership(i, []int{1, 2, 3, 4}, true)
		}
		if err != nil {
			t.Fatal(err)
		}
		u.Fake.Advance(5 * time.Minute)
		u.Update = Update{Nodes: []string{"pve3"}, Accept: []string{"nodes"}}
		advice.Follow(t, "--accept offline-osds", u.try, u.accept)
	})
}
