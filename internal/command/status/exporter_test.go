package status

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestStatusSaysWhatItCouldNotReadFromAnExporter(t *testing.T) {
	const failing = `quorate_scrape_collector_success{collector="pools"} 0` + "\n"
	for _, tt := range []struct {
		name    string
		answer  string
		rule    pvesim.Rule
		healthy bool
		want    string
	}{
		{name: "other nodes have none", healthy: true, want: "halted VMs of pve1, pve3: `quorate setup` installs"},
		{name: "it has crashed", rule: pvesim.Rule{Command: "find-exporter", Status: 1}, want: "halted VMs of pve2: the exporter does not run"},
		{
			name:    "another user has started one",
			healthy: true,
			rule:    pvesim.Rule{Node: 1, Command: "find-exporter", Status: 1, Body: "4711\n"},
			want:    "of pve1: the exporter is not asked, because any user can have started it; start it as root or from a system service",
		},
		{
			name: "it has crashed, and another process has its name",
			rule: pvesim.Rule{Command: "find-exporter", Status: 1, Body: "4711\n"},
			want: "of pve2: the exporter does not run",
		},
		{name: "it hangs", rule: pvesim.Rule{Command: "=disk", Status: curlTimedOut}, want: "? unknown: the disks of pve2: the collector disk does not answer"},
		{name: "a collector fails", answer: failing, want: "? unknown: the local pools of pve2: the collector pools fails"},
		{name: "it sends something else", answer: "<html>\n", want: "? unknown: the halted VMs of pve2: the collector migration sends no valid metrics"},
		{name: "it needs a login", rule: pvesim.Rule{Command: "collect[]", Status: 22}, healthy: true, want: "the halted VMs, disks, local pools, ports of pve2: "},
		{
			name:   "it reports its root file system",
			answer: `quorate_root_filesystem_failed{node="pve2"} 1` + "\n",
			want:   "the root file system of pve2 is read-only or has errors",
		},
		{
			name:   "it reports a port",
			answer: `quorate_network_port_up{node="pve2",device="eno2",bond="bond0"} 0` + "\n",
			want:   "bond0 of pve2 has lost its port eno2",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := newLab(t, pvesim.V92)
			serveExporter(t, l, tt.answer)
			if tt.rule.Command != "" {
				l.Fake.Inject(tt.rule)
			}
			if r, text := statusOf(t, l); r.OK() != tt.healthy || !strings.Contains(text, tt.want) {
				t.Errorf("OK is %t; want %t and %q:\n%s", r.OK(), tt.healthy, tt.want, text)
			}
		})
	}
}

// serveExporter gives pve2 an exporter whose collectors all have the same answer.
func serveExporter(t *testing.T, l *lab, answer string) {
	t.Helper()
	l.StartExporter(2)
	l.Fake.ServeLocal(2, func(string) (string, error) { return answer, nil })
}

func TestStatusWithoutAPagerShowsACrashedGuestThatDoesNotStartAtBoot(t *testing.T) {
	l := newLab(t, pvesim.V92)
	l.Fake.KillGuest(200)
	const off = `quorate_guest_off_timestamp_seconds{node="pve2",id="qemu/200",name="build",cause="ended"} %d` + "\n"
	serveExporter(t, l, fmt.Sprintf(off, l.Cluster.Clock.Now().Unix()))
	l.Fake.Advance(4 * time.Minute)
	if r, text := statusOf(t, l); !r.OK() || !strings.Contains(text, "vm:200 (build) has crashed, or was shut down from inside") {
		t.Errorf("OK is %t:\n%s", r.OK(), text)
	}
}

func TestStatusWithoutAPagerNamesAGuestThatAFaultHasStopped(t *testing.T) {
	for _, cause := range []string{"interrupted", "oom_kill"} {
		l := newLab(t, pvesim.V92)
		l.Fake.KillGuest(200)
		const off = `quorate_guest_off_timestamp_seconds{node="pve2",id="qemu/200",name="build",cause=%q} %d` + "\n"
		serveExporter(t, l, fmt.Sprintf(off, cause, l.Cluster.Clock.Now().Unix()))
		l.Fake.Advance(4 * time.Minute)

		if r, text := statusOf(t, l); r.OK() || !strings.Contains(text, "vm:200 (build) does not run, although no task has stopped it") {
			t.Errorf("%s: OK is %t:\n%s", cause, r.OK(), text)
		}
	}
}
