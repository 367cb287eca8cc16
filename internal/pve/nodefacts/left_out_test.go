package nodefacts_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestEachChangeOfWhyAReadIsLeftOutIsLoggedOnce(t *testing.T) {
	s := newSite(t, pvesim.Options{})
	s.sim.SetZFSPools(2, pvesim.ZFSPool{Name: "rpool", Health: "ONLINE"})
	for _, change := range []func(){
		func() {},
		func() { s.node.Online = false },
		func() { s.node.Online = true; s.node.Silent = true },
		func() { s.node.Silent = false },
		func() { s.store.err = errors.New("no space left on device") },
		func() { s.store.err = nil },
		func() { s.sim.Inject(pvesim.Rule{Path: "/nodes/pve2/disks/zfs", Times: 1, LoseReply: true}) },
		func() { s.sim.HangPrograms(2, "zpool") },
		func() { s.sim.HangPrograms(2); s.node.Uptime = 1 },
	} {
		change()
		s.play(9 * time.Minute)
	}

	got := strings.Join(s.log.lines(`left out" node=pve2 fact="ZFS pools"`), "\n")
	want(t, "the log", strings.ReplaceAll(got, ` node=pve2 fact="ZFS pools"`, ""), `msg="a read is left out" reason="the node is offline"
msg="a read is left out" reason="pvestatd reports nothing, so a disk may hang"
msg="a read is no longer left out"
msg="a read is left out" reason="the state directory cannot be written"
msg="a read is no longer left out"
msg="a read is left out" reason="an earlier request was cut off, and is sent once more first"
msg="a read is no longer left out"
msg="a read is left out" reason="an earlier request got no answer, and may still block a worker of pvedaemon"
msg="a read is no longer left out"`)

	want(t, "why the holds have ended", strings.Join(s.log.lines("no longer blocks"), "\n"),
		`msg="a request no longer blocks a worker of pvedaemon" node=pve2 fact="ZFS pools" reason="the same request was answered"
msg="a request no longer blocks a worker of pvedaemon" node=pve2 fact="ZFS pools" reason="the node has booted"`)
}
