package provisionproof

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/steps"
)

// How keys of the two types begin.
const oldKey, newKey = "AQ", "Ag"

// updatedWorld has exporters with a key of the old type. Then the monitors and some nodes got Ceph 19.2.6.
func updatedWorld(t *testing.T, nodes ...int) *World {
	t.Helper()
	w := newWorld(t, pvesim.V93)
	apply(t, w)
	w.Target = []string{"exporter"}
	if err := w.Fake.UpdateCephMonitors(); err != nil {
		t.Fatal(err)
	}
	for _, i := range nodes {
		w.Fake.UpdateCephPackages(i)
	}
	return w
}

// wantKey checks that all exporters run with Ceph's key, and that a further run changes nothing. It returns the key.
func wantKey(t *testing.T, w *World, prefix string) string {
	t.Helper()
	_, keyring, _ := w.Fake.RunCommand(1, "ceph auth get client.quorate", "")
	key := regexp.MustCompile(`key = (\S+)`).FindStringSubmatch(keyring)[1]
	if !strings.HasPrefix(key, prefix) {
		t.Errorf("the key is %s, want %s…", key, prefix)
	}
	for i := 1; i <= 3; i++ {
		if file, _, _ := w.Fake.FileOf(i, w.Spec.Spec.Monitoring.Cephx.Keyring); !strings.Contains(string(file), key) {
			t.Errorf("pve%d has the keyring %q", i, file)
		}
		if _, runs := w.Fake.Runs(i, "quorate"); !runs {
			t.Errorf("the exporter of pve%d does not run", i)
		}
	}
	if run := apply(t, w); run.Writes > 0 {
		t.Errorf("a further run makes %d changes", run.Writes)
	}
	return key
}

func countWrites(writes []string, part string) (n int) {
	for _, write := range writes {
		if strings.Contains(write, part) {
			n++
		}
	}
	return n
}

func TestAnOldCephKeyIsReplaced(t *testing.T) {
	w := updatedWorld(t, 1, 2, 3)
	before := len(w.Writes())
	var events strings.Builder
	if _, err := w.Apply(t.Context(), func(e ui.Event) { fmt.Fprintln(&events, e) }); err != nil {
		t.Fatal(err)
	}
	key := wantKey(t, w, newKey)
	if n := countWrites(w.Writes()[before:], "restart quorate"); n != 3 {
		t.Errorf("%d exporters were restarted: %q", n, w.Writes()[before:])
	}
	if strings.Contains(events.String(), key) {
		t.Errorf("the key is shown:\n%s", events.String())
	}

	t.Run("a new user gets the new type at once", func(t *testing.T) {
		w.Fake.RunCommand(1, "ceph auth rm client.quorate", "")
		apply(t, w)
		if wantKey(t, w, newKey) == key {
			t.Error("the user was not created again")
		}
	})
}

func TestAnInterruptedReplacementOfTheCephKeyIsFinished(t *testing.T) {
	for _, fault := range []pvesim.Rule{
		{Command: "auth rotate", Status: 1},
		{Command: "systemctl stop quorate", Status: 1},
		{Command: "/dev/stdin /etc/quorate/ceph.client.quorate.keyring", Status: 1, Nth: 2},
		{Command: "systemctl restart quorate", Status: 1},
	} {
		t.Run(fault.Command, func(t *testing.T) {
			t.Parallel()
			w := updatedWorld(t, 1, 2, 3)
			w.Fake.Inject(fault)
			if _, err := w.Apply(t.Context(), nil); err == nil {
				t.Fatal("no error")
			}
			w.Fake.ClearFaults()
			apply(t, w)
			wantKey(t, w, newKey)
		})
	}
}

func TestAnOldCephKeyStaysIfAUserCannotGetTheNewOne(t *testing.T) {
	w := updatedWorld(t, 1, 3)
	stays := func(reason string) {
		t.Helper()
		plan, err := w.Plan(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(plan.Changes(engine.Noop), func(c engine.Change) bool { return strings.Contains(c.Text, reason) }) {
			t.Errorf("the plan does not say %q: %v", reason, plan.Changes(engine.Noop))
		}
		apply(t, w)
		wantKey(t, w, oldKey)
	}
	stays("pve2 needs librados2 19.2.6 or 20.2.4 or later")

	w.Fake.SetPackage(2, "librados2", "19.2.6-pve1")
	stays("the manager pve2 does not run Ceph 19.2.6")

	w.Fake.UpdateCephPackages(2)
	w.Change = func(e *steps.Env) { e.SomeNodes = true }
	stays("without --nodes")

	w.Change = nil
	w.Spec.Spec.Monitoring.Exporter.Install = false
	stays("does not install the exporters")

	w.Spec.Spec.Monitoring.Exporter.Install = true
	w.Fake.RunCommand(1, "ceph auth rm client.quorate", "")
	w.Fake.RunCommand(1, "ceph auth get-or-create client.quorate mon 'allow r' mgr 'allow r' osd 'allow rw'", "")
	stays("other programs may use it")
}
