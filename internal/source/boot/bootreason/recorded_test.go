package bootreason

import (
	"os"
	"slices"
	"testing"

	"github.com/quorate/quorate/internal/source/boot/journal"
)

// recorded returns entries that `make test-vm` has recorded with Linux 6.12 and systemd 257. Only the line of watchdog-mux is played.
func recorded(t *testing.T, name string) []journal.Entry {
	t.Helper()
	output, err := os.ReadFile("testdata/" + name + ".jsonl")
	if err != nil {
		t.Fatal(err)
	}

	all, damaged := journal.Parse(string(output))
	if len(all) == 0 || damaged > 0 {
		t.Fatalf("%s has %d entries, and %d other lines", name, len(all), damaged)
	}
	return all
}

func TestReasonsOfRealBoots(t *testing.T) {
	for _, want := range []Code{Orderly, Panic, Watchdog, Unknown} {
		end := recorded(t, string(want)+"-end")
		slices.Reverse(end)
		if got := Explain(end, recorded(t, string(want)+"-start")); got.Code != want {
			t.Errorf("%+v, want %s", got, want)
		}
	}
}

func TestTheKernelAndSystemdBothReportARealKill(t *testing.T) {
	var got []string
	for _, e := range recorded(t, "oom") {
		if id, killed := KilledGuest(e); killed {
			got = append(got, e.Program+" "+id.Label())
		}
	}

	slices.Sort(got)
	if want := []string{"kernel qemu/100", "systemd qemu/100"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
