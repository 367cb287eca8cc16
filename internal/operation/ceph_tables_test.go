package operation_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// wantRefusal checks the reasons against a maintenance of pve1, a drill with it, and a drill with its osd.0. "" is none.
func wantRefusal(t *testing.T, l *operatelab.Lab, what string, accept []string, code cluster.Code, text string) {
	t.Helper()
	s := l.State()
	for name, check := range map[string]func() (operation.Reasons, error){
		"maintenance": func() (operation.Reasons, error) { return l.Cluster.LossReasons(t.Context(), s, "pve1", accept...) },
		"drill osd":   func() (operation.Reasons, error) { return l.Cluster.OSDLossReasons(t.Context(), s, 0, accept...) },
		"drill node": func() (operation.Reasons, error) {
			reasons, _, err := l.Cluster.CrashReasons(t.Context(), s, "pve1", accept...)
			return reasons, err
		},
	} {
		got, err := check()
		isOther := func(r operation.Reason) bool { return r.Code != code || !strings.Contains(r.Text, text) }
		if err != nil || (len(got) == 0) != (code == "") || slices.ContainsFunc(got, isOther) {
			t.Errorf("%s, %s: got %+v, %v; want %q with %q", what, name, got, err, code, text)
		}
	}
}

func raise(t *testing.T, l *operatelab.Lab, code, summary string) {
	t.Helper()
	if err := l.Fake.SetCephHealth("HEALTH_WARN", map[string]string{code: summary}); err != nil {
		t.Fatal(err)
	}
}

func TestEachOSDFlagInTheChecksOfOperations(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	accept := []string{"OSDMAP_FLAGS"}
	unset := map[string]string{
		"nodown": "nodown", "noup": "noup", "norecover": "norecover", "nobackfill": "nobackfill", "pauserec": "pauserec",
		"pause": "pause", "pauserd": "pause", "pausewr": "pause", "full": "full",
	}
	for _, f := range cephhealth.Flags() {
		raise(t, l, "OSDMAP_FLAGS", f.Name+" flag(s) set")
		if name, harms := unset[f.Name]; harms {
			wantRefusal(t, l, f.Name, accept, cluster.HarmfulOSDFlag, "`ceph osd unset "+name+"`")
		} else {
			wantRefusal(t, l, f.Name, accept, "", "")
		}
	}

	raise(t, l, "OSDMAP_FLAGS", "noout,nonew flag(s) set")
	wantRefusal(t, l, "a new flag", accept, operation.LossUnknown, "the OSD flag nonew is set, and its effect is unknown")
}

func TestEachFlagOfAGroupInTheChecksOfOperations(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	run := func(command string) {
		if exit, _, stderr := l.Fake.RunCommand(1, command, ""); exit != 0 {
			t.Fatal(stderr)
		}
	}
	accept := []string{"OSD_FLAGS"}
	for flag, harms := range map[string]bool{"nodown": true, "noup": true, "noin": false, "noout": false} {
		for group, hasOSD0 := range map[string]bool{"osd.0": true, "pve1": true, "ssd": true, "osd.2": false, "pve3": false} {
			words := flag + " " + group
			run("ceph osd set-group " + words)
			if harms && hasOSD0 {
				wantRefusal(t, l, words, accept, cluster.HarmfulOSDFlag, "`ceph osd unset-group "+words+"`")
			} else {
				wantRefusal(t, l, words, accept, "", "")
			}
			run("ceph osd unset-group " + words)
		}
	}

	raise(t, l, "OSD_FLAGS", "1 OSDs have flags set")
	wantRefusal(t, l, "no details", accept, operation.LossUnknown, "it is unknown which flags are set")
}

// The tests of package cluster have the expected value of each row. Here it must arrive in each operation.
func TestEachHealthCheckInTheChecksOfOperations(t *testing.T) {
	testkit.Slow(t)
	l := operatelab.New(t, pvesim.V93)
	for _, row := range append(cephhealth.Checks(), cephhealth.Check{Code: "A_NEW_CHECK"}) {
		if row.Code == "OSD_FLAGS" { // it needs details
			continue
		}
		raise(t, l, row.Code, "a text")
		if row.Harmless {
			wantRefusal(t, l, row.Code, nil, "", "")
			continue
		}
		wantRefusal(t, l, row.Code, nil, cluster.CephNotHealthy, "--accept "+row.Code)
		wantRefusal(t, l, row.Code+", accepted", []string{row.Code}, "", "")
	}
}
