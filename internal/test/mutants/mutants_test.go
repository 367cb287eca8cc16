package mutants

import (
	"flag"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"testing"
)

var (
	plant = flag.Bool("plant", false, "run the random-fault test with each fault")
	only  = flag.String("only", "", "plant only the faults whose name matches this regular expression")
	seed  = flag.Int("seed", 1, "seed of the first sequence")
	runs  = flag.Int("runs", 100, "most sequences for each fault")
	jobs  = flag.Int("jobs", 1, "number of faults that are tested at the same time")
)

func moduleRoot(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestMutants(t *testing.T) {
	if !*plant {
		t.Skip("builds and runs the random-fault test for each fault: use `make mutants`")
	}
	pattern, err := regexp.Compile(*only)
	if err != nil {
		t.Fatalf("ONLY: %v", err)
	}
	var faults []Fault
	for _, f := range Faults() {
		if pattern.MatchString(f.Name) {
			faults = append(faults, f)
		}
	}
	r := Runner{Root: moduleRoot(t), Package: "internal/test/chaos", Seed: *seed, Runs: *runs, Jobs: *jobs}
	if err := r.Run(t.Context(), os.Stdout, faults); err != nil {
		t.Fatal(err)
	}
}

func TestEachFaultChangesOnePlace(t *testing.T) {
	names := map[string]bool{}
	for _, f := range Faults() {
		if _, err := f.apply(moduleRoot(t)); err != nil {
			t.Errorf("%s: %v", f.Name, err)
		}
		if f.Old == f.New {
			t.Errorf("%s: the new text is the old one", f.Name)
		}
		if names[f.Name] {
			t.Errorf("%s: two faults have this name", f.Name)
		}
		names[f.Name] = true
	}
}

func TestEachFaultCompilesOrLoads(t *testing.T) {
	if !*plant && os.Getenv("QUORATE_SOAK") == "" {
		t.Skip("compiles each fault: set QUORATE_SOAK=1, or run `make mutants`")
	}

	root := moduleRoot(t)
	for _, f := range Faults() {
		t.Run(f.Name, func(t *testing.T) {
			dir := t.TempDir()
			overlay, err := f.writeOverlay(root, dir)
			if err != nil {
				t.Fatal(err)
			}
			changed := filepath.Join(dir, path.Base(f.File))
			var check []string
			switch path.Dir(f.File) {
			case "alerts/rules":
				check = []string{"promtool", "check", "rules", changed}
			case "packaging/alertmanager":
				check = []string{"amtool", "check-config", changed}
			default:
				check = []string{"go", "build", "-overlay", overlay, "./" + path.Dir(f.File)}
			}
			if _, err := exec.LookPath(check[0]); err != nil {
				t.Skip(err)
			}
			if output, err := runCommand(t.Context(), buildTimeout, root, check[0], check[1:]...); err != nil {
				t.Errorf("%v\n%s", err, output)
			}
		})
	}
}
