package main

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// command runs the program.
func command(args ...string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	code = run(args, &out, &errs)
	return code, out.String(), errs.String()
}

func TestGuestsAreMovedAndDrillsRefusedFromTheCommandLine(t *testing.T) {
	testkit.Slow(t)
	file, w := labFile(t)
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	if err := w.Fake.AddVM(pvesim.Guest{VMID: 200, Node: 1, Name: "off", Stopped: true}); err != nil {
		t.Fatal(err)
	}
	if err := w.Fake.AddVM(pvesim.Guest{VMID: 201, Node: 3, Name: "alone"}); err != nil {
		t.Fatal(err)
	}
	w.Fake.Advance(10 * time.Second) // the cluster knows the name of a guest after a round of pvestatd
	w.Fake.Start(t.Context())        // the program waits in real time
	for _, tt := range []struct {
		name string
		args []string
		code int
		says string
	}{
		{"moved", []string{"migrate", "200", "pve2", "-f", file}, 0, "off) moved from pve1 to pve2 (offline migration)"},
		{"there already", []string{"migrate", "200", "pve2", "-f", file, "-o", "json"}, 0, `"moved": false`},
		{"over its budget", []string{"migrate", "200", "pve3", "-f", file, "--budget", "duration=1s", "-o", "jsonl"}, exitVerify, `"overBudget":["duration: `},
		{"refused", []string{"migrate", "200", "pve9", "-f", file}, operation.ExitPreflight, "the cluster has no node pve9"},
		{"a budget for nothing", []string{"migrate", "200", "pve2", "-f", file, "--budget", "speed=1s"}, exitSyntax, "downtime, gap, duration"},
		{"a guest as HA writes it", []string{"migrate", "vm:200", "pve3", "-f", file}, 0, "is already on pve3"},
		{"a guest as metrics write it", []string{"migrate", "qemu/200", "pve3", "-f", file}, 0, "is already on pve3"},
		{"a guest by its name", []string{"migrate", "off", "pve3", "-f", file}, 0, "vm:200 (off) is already on pve3"},
		{"a guest of the other kind", []string{"migrate", "ct:200", "pve3", "-f", file}, operation.ExitPreflight, "no guest ct:200, but it has vm:200"},
		{"a name that no guest has", []string{"migrate", "nobody", "pve2", "-f", file}, operation.ExitPreflight, "the cluster has no guest nobody"},
		{"a bench of a guest that is off", []string{"migrate", "--bench", "1", "vm:200", "pve2", "pve3", "-f", file}, operation.ExitPreflight, "is not a running VM"},
		{"neither an ID nor a name", []string{"migrate", "vm:dns", "pve2", "-f", file}, exitSyntax, `"vm:dns" is not a guest`},
		{"an OSD as Ceph writes it", []string{"drill", "osd", "osd.99", "-f", file}, operation.ExitPreflight, "Ceph has no osd.99"},
		{"no OSD", []string{"drill", "osd", "mon.1", "-f", file}, exitSyntax, `"mon.1" is not an OSD`},
		{"a drill nobody means", []string{"drill", "node-down", "pve3", "-f", file}, exitSyntax, "--i-understand"},
		{"a drill of another node", []string{"drill", "node-down", "pve3", "-f", file, "--i-understand", "pve2"}, exitSyntax, "add --i-understand pve3"},
		{"a drill that would cost a guest", []string{"drill", "node-down", "pve3", "-f", file, "--i-understand", "pve3"}, operation.ExitPreflight, "stay off until pve3 is back: vm:201"},
		{"a drill of an OSD that is not there", []string{"drill", "osd", "99", "-f", file}, operation.ExitPreflight, "Ceph has no osd.99"},
		{"a drill of a link that is not there", []string{"drill", "network", "pve3", "7", "-f", file}, operation.ExitPreflight, "corosync has no link 7 on this node"},
		{"a load above its limit", []string{"drill", "storage", "-f", file, "--rate", "501"}, exitSyntax, "from 1 to 500"},
		{"a drill of a storage that is not there", []string{"drill", "storage", "-f", file, "--storage", "nas"}, operation.ExitPreflight, "storage of type rbd"},
		{"a budget that a drill of a link has not", []string{"drill", "network", "pve3", "1", "-f", file, "--budget", "clean=1s"}, exitSyntax, "the names are down, up"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := command(tt.args...)
			if code != tt.code || !strings.Contains(out+errs, tt.says) {
				t.Errorf("exit %d, want %d and %q\n%s\n%s", code, tt.code, tt.says, out, errs)
			}
			if strings.Contains(out+errs, "canary") {
				t.Error("a secret is shown")
			}
			if strings.Contains(strings.Join(tt.args, " "), "jsonl") {
				for line := range strings.Lines(out) {
					if !json.Valid([]byte(line)) {
						t.Errorf("not JSON: %s", line)
					}
				}
			}
		})
	}
}
