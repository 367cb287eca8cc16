package provisionproof

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// runningWorld returns a cluster of three nodes that was built by hand, with its imported file.
func runningWorld(t *testing.T, guests int) *World {
	t.Helper()
	fake, login, err := RunningCluster(3, guests, pvesim.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)

	w := &World{Fake: fake, Files: &MemFiles{}, Program: standIn, Certificates: &nodes.Certificates{}}
	if w.Spec, err = spec.Parse("login.yaml", []byte(login)); err != nil {
		t.Fatal(err)
	}
	if w.Spec, err = spec.Parse("imported.yaml", []byte(importedBySession(t, w))); err != nil {
		t.Fatal(err)
	}
	return w
}

// commandSession returns a session as the command line makes it.
func commandSession(t *testing.T, w *World) (*provision.Session, fmt.Stringer) {
	t.Helper()
	s, out, _ := newSession(t, w, provision.FormatText)
	s.Preflight = true
	s.BySSH = w.BySSH
	return s, out
}

func importedBySession(t *testing.T, w *World) string {
	t.Helper()
	s, _ := commandSession(t, w)
	c, err := s.Import(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	text, err := spec.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTheRequestsForEachVM(t *testing.T) {
	testkit.Slow(t)
	const fewVMs, manyVMs = 9, 18
	few, many := runningWorld(t, fewVMs*4/3), runningWorld(t, manyVMs*4/3)

	for _, test := range []struct {
		command string
		bySSH   bool
		perVM   int
		others  int // at most
	}{
		{"plan", false, 1, 150},
		{"plan", true, 0, 150},
		{"verify", false, 1, 100},
		{"verify", true, 0, 100},
		{"import", false, 1, 100},
		{"import", true, 0, 100},
		// The preflight with the plan that is shown, the plan under the lock, and the step before and after its change.
		{"apply", false, 4, 550},
	} {
		run := func(w *World) (configs, others int) {
			w.BySSH = test.bySSH
			s, out := commandSession(t, w)
			before := len(w.Fake.Calls())
			var code int
			var err error
			switch test.command {
			case "plan":
				code, err = s.Plan(t.Context(), "", true)
			case "verify":
				code, err = s.Verify(t.Context(), nil)
			case "import":
				_, err = s.Import(t.Context())
			case "apply":
				w.Spec.Spec.Guests = append(w.Spec.Spec.Guests, spec.Guest{VMID: 999, Name: "new", Node: "pve1", Memory: 512})
				code, err = s.Apply(t.Context(), nil)
			}
			if code != 0 || err != nil {
				t.Fatalf("%+v: exit code %d: %v\n%s", test, code, err, out)
			}

			for _, c := range w.Fake.Calls()[before:] {
				if strings.Contains(c.Path, "/qemu/1") && strings.Contains(c.Path, "/config") {
					configs++
				} else {
					others++
				}
			}
			return configs, others
		}

		fewConfigs, fewOthers := run(few)
		manyConfigs, manyOthers := run(many)
		if fewConfigs != fewVMs*test.perVM || manyConfigs != manyVMs*test.perVM {
			t.Errorf("%+v: reads %d configurations of %d VMs, and %d of %d", test, fewConfigs, fewVMs, manyConfigs, manyVMs)
		}
		if fewOthers != manyOthers || manyOthers > test.others {
			t.Errorf("%+v: sends %d other requests with few VMs, and %d with many", test, fewOthers, manyOthers)
		}
	}
}

func TestTheFilesOfVMsGiveTheSameImportAsTheAPI(t *testing.T) {
	w := runningWorld(t, 8)
	output(t, w, 1, "pvesh set /nodes/pve1/qemu/100/config --tags web --net0 virtio,bridge=vmbr0,tag=5 --agent 1 --onboot 1 --output-format json")
	byAPI := importedBySession(t, w)
	w.BySSH = true
	if bySSH := importedBySession(t, w); bySSH != byAPI || !strings.Contains(bySSH, "tags: [web]") {
		t.Errorf("over SSH:\n%s\nwith the API:\n%s", bySSH, byAPI)
	}
}

func TestApplyDoesNotUseTheRepliesOfAnEarlierPlan(t *testing.T) {
	w := runningWorld(t, 4)
	s, out := commandSession(t, w)
	if code, err := s.Plan(t.Context(), "", true); code != 0 {
		t.Fatal(code, err, out)
	}

	output(t, w, 1, "pvesh set /nodes/pve1/qemu/100/config --cores 7 --output-format json")
	if code, err := s.Apply(t.Context(), nil); code != 0 || !strings.Contains(out.String(), "cores 7 → 1") {
		t.Error(code, err, out)
	}
}
