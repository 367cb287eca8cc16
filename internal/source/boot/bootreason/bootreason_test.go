package bootreason

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source/boot/journal"
)

// entries reads lines of the form "SECONDS PROGRAM MESSAGE". A program that begins with "~" runs as a user.
func entries(lines ...string) (all []journal.Entry) {
	for _, line := range lines {
		parts := strings.SplitN(line, " ", 3)
		seconds, _ := strconv.Atoi(parts[0])
		program, user := strings.CutPrefix(parts[1], "~")
		e := journal.Entry{Uptime: time.Duration(seconds) * time.Second, Program: program, PID: 900, Root: !user, Kernel: parts[1] == "kernel"}
		e.Message, e.File, _ = strings.Cut(parts[2], "|")
		if parts[1] == "systemd" {
			e.PID = 1
		}
		if unit, ok := strings.CutPrefix(e.Message, "Reached target "); ok {
			e.Unit = strings.Fields(unit)[0]
		}
		all = append(all, e)
	}
	return all
}

func TestReasons(t *testing.T) {
	const warning, shutdown = "watchdog-mux client (PID 7) watchdog is about to expire", "systemd Reached target shutdown.target - System Shutdown."
	for _, tt := range []struct {
		name       string
		end, start []string
		want       Code
	}{
		{"no journal", nil, nil, Unknown},
		{"the journal just ends", []string{"1 CRON session closed"}, nil, Unknown},
		{"a shutdown that did not finish", []string{"1 systemd-logind System is rebooting."}, nil, Unknown},
		{"root logs out", []string{"1 systemd-user Reached target shutdown.target - Shutdown."}, nil, Unknown},
		{"fence", []string{"1 watchdog-mux client watchdog expired - disable watchdog updates"}, nil, Watchdog},
		{"fence whose last lines are lost", []string{"1 " + warning, "3 pvescheduler no quorum!"}, nil, Watchdog},
		{"HA daemon died", []string{"1 watchdog-mux client did not stop watchdog - disable watchdog updates"}, nil, Watchdog},
		{"near miss", []string{"1 " + warning, "4 watchdog-mux client (PID 7) watchdog was updated before expiring"}, nil, Unknown},
		{"near miss of the other daemon", []string{"1 " + warning, "4 watchdog-mux client (PID 8) watchdog was updated before expiring"}, nil, Watchdog},
		{"the node outlived its watchdog", []string{"1 watchdog-mux client watchdog expired", "500 CRON session closed"}, nil, Unknown},
		{"reboot in time", []string{"1 " + warning, "5 " + shutdown}, nil, Orderly},
		{"fence during a shutdown", []string{"1 watchdog-mux client watchdog expired", "5 " + shutdown}, nil, Watchdog},
		{"a user writes the lines", []string{"1 ~watchdog-mux watchdog expired", "1 ~kernel Kernel panic - not syncing: x", "1 ~" + shutdown}, nil, Unknown},
		{"panic", []string{"1 kernel Kernel panic - not syncing: Fatal exception"}, nil, Panic},
		{"pstore without a panic", nil, []string{"1 systemd-pstore PStore dmesg-efi-1 moved|Oops#1 Part1"}, Unknown},
		{"machine check", nil, []string{"1 systemd-pstore PStore x|Kernel panic - not syncing: Fatal machine check"}, HardwareError},
		{"record of the firmware", nil, []string{"1 kernel BERT: Error records from previous boot:", "1 kernel [Hardware Error]: event severity: fatal"}, HardwareError},
		{"corrected error", []string{"1 kernel mce: [Hardware Error]: Machine check events logged"}, nil, Unknown},
	} {
		if got := Explain(entries(tt.end...), entries(tt.start...)); got.Code != tt.want || (got.Evidence.Message == "") != (tt.want == Unknown) {
			t.Errorf("%s: %+v, want %s", tt.name, got, tt.want)
		}
	}
}

func TestSignsAreTheRecentFaults(t *testing.T) {
	reason := Explain(entries(
		"1 kernel Out of memory: Killed process 5 (kvm)",
		"900 kernel e1000e 0000:00:1f.6 eno1: NIC Link is Down",
		"901 corosync [KNET  ] host: host: 2 has no active links",
		"902 corosync [KNET  ] host: host: 3 has no active links",
		"903 kernel ata1: SATA link down (SStatus 0)",
		"905 pmxcfs [status] notice: node lost quorum",
		"965 watchdog-mux client watchdog expired - disable watchdog updates"), nil)
	var got []string
	for _, s := range reason.Before {
		got = append(got, s.Entry.Uptime.String()+" "+s.What)
	}
	want := []string{"15m0s a network port lost its link", "15m2s corosync had no link to a node", "15m5s the node lost quorum"}
	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestFaultsAloneAreNeverAReason(t *testing.T) {
	faults := entries("0 kernel eno1: NIC Link is Down", "0 pmxcfs node lost quorum", "0 kernel I/O error, dev sda", "0 corosync not scheduled",
		"0 kernel watchdog: BUG: soft lockup", "0 sshd Invalid user watchdog expired", "0 pvedaemon Kernel panic - not syncing", "0 nginx Shutting down.")
	r := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		end := make([]journal.Entry, r.IntN(10))
		for i := range end {
			end[i] = faults[r.IntN(len(faults))]
			end[i].Uptime = time.Duration(i*10+r.IntN(10)) * time.Second
		}
		if got := Explain(end, end); got.Code != Unknown {
			t.Fatalf("%+v: %+v", end, got)
		}
	}
}

func TestTheStartOfCorosyncIsNoSign(t *testing.T) {
	const noLink = " corosync [KNET  ] host: host: 2 has no active links"
	for second, want := range map[string]int{"11": 0, "40": 1} {
		end := entries("10 corosync   [MAIN  ] Corosync Cluster Engine 3.1.7 starting up", second+noLink, "191 CRON session closed")
		if got := Explain(end, nil).Before; len(got) != want || !Matters(end[0]) {
			t.Errorf("no link at second %s: signs %v, want %d", second, got, want)
		}
	}
}
