package provisionproof

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
)

// The files in testdata/plans were written by released versions, for the states of this test: format1 by commit e515c1a, and
// format2 by e4aa08b. Never write them again with a newer version.
func TestPlansOfReleasedVersionsAreAppliedOnlyIfTheyMatch(t *testing.T) {
	for _, format := range []string{"format1", "format2"} {
		t.Run(format, func(t *testing.T) {
			w := newWorld(t, pvesim.V93)
			applyPlan := func(name string) error {
				saved, err := engine.ReadPlan(strings.NewReader(planFile(t, format+"-"+name)))
				if err != nil {
					t.Fatalf("plan %s: %v", name, err)
				}
				s, _, _ := newSession(t, w, provision.FormatText)
				_, err = s.Apply(t.Context(), saved)
				return err
			}
			accepted := func(name string) {
				t.Helper()
				if err := applyPlan(name); err != nil {
					t.Fatalf("plan %s: %v", name, err)
				}
			}
			refused := func(name, why string) {
				t.Helper()
				before := len(w.Writes())
				if err := applyPlan(name); !errors.Is(err, engine.ErrChanged) || len(w.Writes()) > before {
					t.Fatalf("plan %s, although %s: error %v, writes %q", name, why, err, w.Writes()[before:])
				}
			}
			w.Spec.Spec.Monitoring.Exporter.Secure = nil
			refused("new", "new exporters have TLS and a login now")
			w.Spec.Spec.Monitoring.Exporter.Secure = new(false)
			accepted("new")
			refused("new", "the cluster exists now")
			accepted("finished")

			withOtherValues(t, w)
			refused("finished", "the file was edited")
			w.Spec.Spec.Guests[0].Memory = 8192
			refused("edited", "the file has another value")
			w.Spec.Spec.Guests[0].Memory = 4096
			w.Fake.SetConfig(100, "memory", "1024")
			refused("edited", "the cluster has another value")
			w.Fake.SetConfig(100, "memory", "2048")

			// Format 1 and 2 have different numbers of files for the pager.
			w.Spec.Spec.Monitoring.Pager.Nodes = w.Spec.NodeNames()
			w.Spec.Spec.Monitoring.Pager.Notify = []string{"me@example.com"}
			refused("edited", "the file has a pager now")
			accepted("pager")
			if _, _, installed := w.Fake.FileOf(3, pager.NotifyFile); !installed {
				t.Error("the pager was not installed")
			}
		})
	}
}

func TestAnEditedPlanOfAReleasedVersionIsRefused(t *testing.T) {
	for _, name := range []string{"format1-edited", "format2-edited"} {
		edited := strings.Replace(planFile(t, name), `"to": "256"`, `"to": "512"`, 1)
		if _, err := engine.ReadPlan(strings.NewReader(edited)); err == nil || !strings.Contains(err.Error(), "was edited") {
			t.Errorf("%s: error %v", name, err)
		}
	}
}

func planFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("testdata/plans/" + name + ".json")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
