package bootreason

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source/boot/journal"
)

func TestKilledGuests(t *testing.T) {
	const kill = "oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),cpuset=qemu.slice,mems_allowed=0,global_oom,task_memcg="
	for line, want := range map[string]string{
		"kernel " + kill + "/qemu.slice/100.scope,task=kvm,pid=5,uid=0":                       "qemu/100",
		"kernel " + kill + "/lxc/101/ns/init.scope,task=systemd,pid=5,uid=100000":             "lxc/101",
		"kernel " + kill + "/lxc/101/ns,task=init,pid=5,uid=100000":                           "lxc/101",
		"kernel " + kill + "/lxc/101/ns/system.slice/db.service,task=mysqld,pid=5,uid=100000": "",
		"kernel " + kill + "/qemu.slice/100.scope,task=swtpm,pid=5,uid=0":                     "",
		"kernel " + kill + "/system.slice/pveproxy.service,task=kvm,pid=5,uid=0":              "",
		"~kernel " + kill + "/qemu.slice/100.scope,task=kvm,pid=5,uid=0":                      "",
		"~systemd 100.scope: A process of this unit has been killed by the OOM killer.":       "",
		"systemd 100.scope: Deactivated successfully.":                                        "",
	} {
		e := entries("1 " + line)[0]
		e.Unit = "100.scope"
		got := ""
		if id, killed := KilledGuest(e); killed {
			got = id.Label()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}

func TestShutdownsThatAreHardToSee(t *testing.T) {
	shutdown := entries("1 systemd Reached target shutdown.target - System Shutdown.")
	stopped := entries("1 systemd Stopped target sysinit.target - System Initialization.")
	stopped[0].Unit = "sysinit.target"
	oldRecord := entries("1 kernel BERT: Error records from previous boot:", "1 kernel [Hardware Error]: event severity: fatal")
	for name, tt := range map[string]struct {
		end, start []journal.Entry
		want       Code
	}{
		"/var/log is unmounted before the target": {stopped, nil, Orderly},
		"the firmware repeats an old error":       {shutdown, oldRecord, Orderly},
		"a power loss after a soft reboot":        {slices.Concat(shutdown, entries("5 systemd Reached target sysinit.target - System Initialization.")), nil, Unknown},
	} {
		if got := Explain(tt.end, tt.start).Code; got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
	}
}

func TestEntriesThatDoNotMatterChangeNothing(t *testing.T) {
	lines := entries("0 kernel eno1: NIC Link is Down", "0 pmxcfs node lost quorum", "0 CRON session closed", "0 kernel tap100i0: entered promiscuous mode",
		"0 watchdog-mux client watchdog is about to expire", "0 watchdog-mux client watchdog was updated before expiring", "0 watchdog-mux clean exit",
		"0 watchdog-mux client watchdog expired", "0 kernel Kernel panic - not syncing: x", "0 systemd-pstore moved|Kernel panic - not syncing: Fatal machine check",
		"0 systemd Reached target shutdown.target", "0 systemd Reached target sysinit.target", "0 kernel BERT: Error records from previous boot:",
		"0 kernel [Hardware Error]: event severity: fatal")
	r := rand.New(rand.NewPCG(1, 2))
	some := func() (all, kept []journal.Entry) {
		for i := range 1 + r.IntN(6) {
			e := lines[r.IntN(len(lines))]
			e.Uptime = time.Duration(i) * 20 * time.Second
			if all = append(all, e); Matters(e) {
				kept = append(kept, e)
			}
		}
		return all, append(kept, journal.Entry{Uptime: all[len(all)-1].Uptime})
	}
	for range 3000 {
		end, keptEnd := some()
		start, keptStart := some()
		if want, got := Explain(end, start), Explain(keptEnd, keptStart); !reflect.DeepEqual(got, want) || !got.Summary().Valid() {
			t.Fatalf("%+v, %+v: %+v, want %+v", end, start, got, want)
		}
	}
}
