package provisionproof

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
)

// savedPlan makes a plan, and returns the file with it.
func savedPlan(t *testing.T, s *provision.Session) (code int, text string, err error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "plan.json")
	code, err = s.Plan(t.Context(), file, true)
	b, rerr := os.ReadFile(file)
	if rerr != nil {
		t.Fatal(code, err, rerr)
	}
	return code, string(b), err
}

// newSession is a start of the program in w's world.
func newSession(t *testing.T, w *World, format string) (s *provision.Session, out, err *bytes.Buffer) {
	t.Helper()
	fleet, ferr := w.Fleet()
	if ferr != nil {
		t.Fatal(ferr)
	}
	t.Cleanup(func() { _ = fleet.Close() })
	redact := &ui.Redactor{}
	redact.Add(RootPassword) // as provision.Connect does, which resolves it
	out, err = &bytes.Buffer{}, &bytes.Buffer{}
	return &provision.Session{
		Spec: w.Spec, Nodes: fleet, Clock: w, Resolver: Secrets{}, Files: w.Files, Program: w.Program, Redact: redact, StateDir: t.TempDir(),
		Out: out, Err: err, Format: format, Verbose: true, Options: engine.Options{Parallel: 2},
	}, out, err
}

// unwell builds the cluster and raises a health check of its Ceph.
func unwell(t *testing.T, w *World, s *provision.Session) {
	t.Helper()
	if code, err := s.Apply(t.Context(), nil); code != 0 {
		t.Fatal(code, err)
	}
	output(t, w, 1, "ceph osd set-group noout pve1")
}

func TestARunEndsWithTheDocumentedExitCode(t *testing.T) {
	for _, tt := range []struct {
		name string
		do   func(t *testing.T, w *World, s *provision.Session) (int, error)
		want int
		says string
	}{
		{"plan with changes", func(t *testing.T, _ *World, s *provision.Session) (int, error) { return s.Plan(t.Context(), "", true) }, operation.ExitChanges, ""},
		{"plan with changes, nobody asked", func(t *testing.T, _ *World, s *provision.Session) (int, error) {
			return s.Plan(t.Context(), "", false)
		}, operation.ExitOK, ""},
		{"a node is off", func(t *testing.T, w *World, s *provision.Session) (int, error) {
			if err := w.Fake.SetNodeDown(2, true); err != nil {
				t.Fatal(err)
			}
			return s.Plan(t.Context(), "", false)
		}, operation.ExitUnreachable, "pve2"},
		{"a wrong password", func(t *testing.T, w *World, s *provision.Session) (int, error) {
			w.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/access/ticket", Status: 401, Reason: "authentication failure"})
			return s.Plan(t.Context(), "", false)
		}, operation.ExitUnreachable, "authentication failure"},
		{"a preflight check fails", func(t *testing.T, w *World, s *provision.Session) (int, error) {
			nameDisks(w.Spec)
			if err := w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdb", Used: "ext4"}); err != nil {
				t.Fatal(err)
			}
			s.Preflight, s.Ignore = true, []string{"CephVersion"}
			return s.Apply(t.Context(), nil)
		}, operation.ExitPreflight, "DisksEmpty"},
		{"not confirmed", func(t *testing.T, _ *World, s *provision.Session) (int, error) {
			s.Confirm = func(string) (bool, error) { return false, nil }
			return s.Apply(t.Context(), nil)
		}, operation.ExitError, "nothing was changed"},
		{"a disk that is in use", func(t *testing.T, w *World, s *provision.Session) (int, error) {
			nameDisks(w.Spec)
			if err := w.Fake.SetDisk(1, pvesim.Disk{Dev: "/dev/sdb", Used: "ext4"}); err != nil {
				t.Fatal(err)
			}
			return s.Apply(t.Context(), nil)
		}, operation.ExitError, "--allow-wipe"},
		{"an unknown step", func(t *testing.T, _ *World, s *provision.Session) (int, error) {
			s.Options.Target = []string{"pools"}
			return s.Plan(t.Context(), "", false)
		}, operation.ExitUsage, "ceph-pools"},
		{"interrupted before it begins", func(t *testing.T, _ *World, s *provision.Session) (int, error) {
			stop := make(chan struct{})
			close(stop)
			s.Options.Stop = stop
			return s.Apply(t.Context(), nil)
		}, operation.ExitInterrupted, "interrupted: nothing was changed"},
		{"half way", func(t *testing.T, w *World, s *provision.Session) (int, error) {
			w.Fake.Inject(pvesim.Rule{TaskType: "clusterjoin", TaskStatus: "Check if node may join a cluster failed!", Times: 1})
			return s.Apply(t.Context(), nil)
		}, operation.ExitPartial, "record of the run"},
		{"applied, and Ceph is not well", func(t *testing.T, w *World, s *provision.Session) (int, error) {
			unwell(t, w, s)
			if code, err := s.Verify(t.Context(), nil); code != operation.ExitVerify {
				t.Errorf("verify: exit code %d with %v", code, err)
			}
			if code, err := s.Verify(t.Context(), []string{"OSD_FLAGS"}); code != operation.ExitOK {
				t.Errorf("verify, accepted: exit code %d with %v", code, err)
			}
			return s.Apply(t.Context(), nil)
		}, operation.ExitVerify, "some checks failed"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(t, pvesim.V93)
			s, out, _ := newSession(t, w, provision.FormatText)
			code, err := tt.do(t, w, s)
			if code != tt.want || tt.says != "" && (err == nil || !strings.Contains(err.Error(), tt.says)) {
				t.Errorf("exit code %d with %v, want %d and %q\n%s", code, err, tt.want, tt.says, out.String())
			}
		})
	}
}

func TestARunThatStopsAfterAJoinHasBegunSaysHowToGoOn(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	s, _, progress := newSession(t, w, provision.FormatText)
	w.Fake.Inject(pvesim.Rule{TaskType: "clusterjoin", TaskStatus: "Check if node may join a cluster failed!", Times: 1})
	code, err := s.Apply(t.Context(), nil)
	for _, want := range []string{"changes made", "failed: join", "not started: ", "ceph-osds", "next: correct the cause and run the same command again", "record of the run: "} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("exit %d: %v\nwant %q", code, err, want)
		}
	}
	if !strings.Contains(progress.String(), "Check if node may join") {
		t.Errorf("progress lacks the reason:\n%s", progress)
	}
}

// A join may lose the certificate that it has made. While it is missing no other node can join.
func TestACertificateThatAJoinHasLostIsMadeAgain(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	s, _, progress := newSession(t, w, provision.FormatText)
	works := w.Fake.Inject(pvesim.Rule{Command: "pvecm updatecerts", Status: 255, Reason: "no quorum - unable to update files"})
	if code, err := s.Apply(t.Context(), nil); code != operation.ExitPartial || !strings.Contains(progress.String(), "the certificate of pve2") {
		t.Fatalf("exit %d: %v\n%s", code, err, progress)
	}
	works()
	if code, plan, err := savedPlan(t, s); code != operation.ExitChanges || !strings.Contains(plan, "create the missing certificate") {
		t.Errorf("exit %d: %v; the plan does not say it\n%s", code, err, plan)
	}
	if code, err := s.Apply(t.Context(), nil); code != 0 {
		t.Fatalf("exit %d: %v\n%s", code, err, progress)
	}
}

func TestAppliesAPlanThatStillHoldsAndNoOther(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	s, _, _ := newSession(t, w, provision.FormatText)
	code, text, err := savedPlan(t, s)
	if code != operation.ExitChanges {
		t.Fatal(code, err)
	}
	read := func() *engine.Plan {
		p, err := engine.ReadPlan(strings.NewReader(text))
		if err != nil {
			t.Fatal(err)
		}
		return p
	}
	s.Confirm = func(string) (bool, error) {
		return false, errors.New("a plan that was made before is not asked about again")
	}
	if code, err := s.Apply(t.Context(), read()); code != 0 {
		t.Fatal(code, err)
	}
	if code, err := s.Apply(t.Context(), read()); code != operation.ExitError || !errors.Is(err, engine.ErrChanged) {
		t.Errorf("the same plan again: exit code %d, %v; want %v", code, err, engine.ErrChanged)
	}
}

func TestAPlanIsMadeAfterANetworkOnTrialIsBack(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	s, _, progress := newSession(t, w, provision.FormatText)
	if code, err := s.Apply(t.Context(), nil); code != 0 {
		t.Fatal(code, err)
	}
	// A run arms the switch, changes the network and is killed: the node has what nobody has confirmed.
	fleet, err := w.Fleet()
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()
	if _, err := nodes.ArmDeadMan(t.Context(), fleet.Shell("pve2")); err != nil {
		t.Fatal(err)
	}
	s.Confirm = func(string) (bool, error) { return true, nil }
	before := w.Now()
	if code, err := s.Apply(t.Context(), nil); code != 0 {
		t.Fatalf("exit code %d, %v", code, err)
	}
	if waited := w.Now().Sub(before); waited < nodes.DeadManTime-10*time.Second {
		t.Errorf("apply ended %s after the switch was armed, before it had run", waited)
	}
	if !strings.Contains(progress.String(), "pve2 to restore its old network") {
		t.Errorf("nobody was told what is awaited:\n%s", progress)
	}
	if _, err := fleet.Shell("pve2").Run(t.Context(), nodes.RestoreArmed()); err == nil {
		t.Error("the switch is armed after apply")
	}
}

func TestOutputIsOfTheFormatAskedFor(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	s, out, _ := newSession(t, w, provision.FormatJSON)
	if code, err := s.Plan(t.Context(), "", false); code != 0 {
		t.Fatal(code, err)
	}
	if !json.Valid(out.Bytes()) {
		t.Errorf("plan -o json: %s", out.String())
	}
	s, out, _ = newSession(t, w, provision.FormatJSONL)
	if code, err := s.Apply(t.Context(), nil); code != 0 {
		t.Fatal(code, err)
	}
	kinds := map[string]int{}
	for _, line := range strings.Split(strings.TrimSpace(out.String()), "\n") {
		var e struct {
			Event string `json:"event"`
		}
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		kinds[e.Event]++
	}
	for _, k := range []string{ui.EventStart, ui.EventChange, ui.EventTask, ui.EventProgress, ui.EventDone, ui.EventEnd, "verify"} {
		if kinds[k] == 0 {
			t.Errorf("no event of kind %s in %v", k, kinds)
		}
	}
	s, out, _ = newSession(t, w, provision.FormatJUnit)
	if code, err := s.Verify(t.Context(), nil); code != 0 {
		t.Fatal(code, err)
	}
	var suite struct {
		Tests int `xml:"tests,attr"`
		Cases []struct {
			Name string `xml:"name,attr"`
		} `xml:"testcase"`
	}
	if err := xml.Unmarshal(out.Bytes(), &suite); err != nil || suite.Tests < 11 || len(suite.Cases) != suite.Tests {
		t.Errorf("JUnit: %d tests, %d cases, %v\n%s", suite.Tests, len(suite.Cases), err, out.String())
	}
}

func TestWhoeverIsAskedSeesThePlan(t *testing.T) {
	for _, format := range []string{provision.FormatText, provision.FormatJSON, provision.FormatJSONL} {
		s, out, err := newSession(t, newWorld(t, pvesim.V93), format)
		seen := ""
		s.Confirm = func(string) (bool, error) { seen = out.String() + err.String(); return false, nil }
		if _, err := s.Apply(t.Context(), nil); err == nil || !strings.Contains(seen, "create the cluster homelab-cluster") {
			t.Errorf("%s: asked (%v) after showing:\n%s", format, err, seen)
		}
		if format != provision.FormatText && out.Len() > 0 {
			t.Errorf("%s: the output for programs holds %q", format, out)
		}
	}
}
