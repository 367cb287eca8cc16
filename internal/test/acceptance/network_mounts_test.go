package acceptance

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/testkit"
)

// deadMount mounts a network file system whose server never answers, and makes it busy. The unit witness stops after the mount unit,
// and notes whether the mount still exists.
const deadMount = `mkdir "/mnt/my nas"
systemd-run --quiet --unit=server -p DefaultDependencies=no sh -c 'exec 3<>/dev/fuse
mount -i -c -t fuse.ceph-fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 nas "/mnt/my nas" && exec sleep infinity'
timeout 120 sh -c 'until grep -q ceph-fuse /proc/mounts; do sleep 0.2; done'
systemd-run --quiet --unit=user -p DefaultDependencies=no ls "/mnt/my nas"
cat >/run/systemd/system/witness.service <<'END'
[Unit]
DefaultDependencies=no
Conflicts=shutdown.target
Before=shutdown.target mnt-my\x20nas.mount
[Service]
RemainAfterExit=yes
ExecStart=true
ExecStop=sh -c 'grep -c ceph-fuse /proc/mounts >/result/new; mv /result/new /result/mounts'
END
systemctl start witness`

// The fault is a mount whose server is off, under a real systemd.
func TestLabSystemdKeepsOwnMountsUntilTheNodeGoesOff(t *testing.T) {
	testkit.ReleaseOnly(t)
	result := t.TempDir()
	b := bootMachine(t, "pve1", exec.Command, "--private-network", "--bind=/dev/fuse", "--bind="+result+":/result")
	b.sh(t, deadMount)
	prepare := func() {
		t.Helper()
		b.sh(t, "rm -f /run/undone")
		for _, c := range []nodes.Command{nodes.UnmountAtPowerOff(true, nodes.Query("test", "-e", "/run/undone")), nodes.FlushNetworkMounts()} {
			if _, err := b.Run(t.Context(), c); err != nil {
				t.Fatal(err)
			}
		}
	}
	wantMount := func(after string) {
		t.Helper()
		if !strings.Contains(b.sh(t, "cat /proc/mounts"), "ceph-fuse") {
			t.Fatalf("the mount is gone after %s", after)
		}
	}
	prepare()
	wantMount("the preparation")
	b.sh(t, `systemctl is-active quorate-unmount; touch /run/undone
timeout 120 sh -c 'while systemctl list-units --all | grep -q quorate-unmount; do sleep 0.2; done'`)
	wantMount("the end of the shutdown")
	prepare()
	b.sh(t, "systemctl stop quorate-unmount")
	wantMount("a stop of the unit")
	prepare()
	prepare()                                                        // as a second worker does
	_, _ = b.Run(t.Context(), nodes.Change("systemctl", "poweroff")) // the machine can end before the command
	poll := testkit.Poll{Every: 200 * time.Millisecond, Limit: patience}
	poll.Until(t, "the node to go off", func() bool {
		count, err := os.ReadFile(filepath.Join(result, "mounts"))
		if err == nil && string(count) != "0\n" {
			t.Error("the mount still exists when the node goes off")
		}
		return err == nil
	})
}
