package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/internal/test/testkit"
)

var panelDataDir = flag.String("panel-data", "", "keep the results of the dashboards' queries in this directory, given as an absolute path")

func TestPanelsInTheLibrariesOfGrafana(t *testing.T) {
	testkit.ReleaseOnly(t)
	work := t.TempDir()
	if err := os.CopyFS(work, os.DirFS("testdata/grafana")); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(filepath.Join(work, "dashboards"), dashboardjson.Files()); err != nil {
		t.Fatal(err)
	}
	files := writePanelData(t, cmp.Or(*panelDataDir, work))
	for _, version := range []string{"oldest", "newest"} {
		t.Run(version, func(t *testing.T) {
			dir := filepath.Join(work, version)
			runIn(t, dir, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefer-offline")
			t.Log(runIn(t, dir, "node", append([]string{"../panels.js", "../dashboards"}, files...)...))
		})
	}
}

// writePanelData writes a file for each situation, and for each state of the recorded lab.
func writePanelData(t *testing.T, dir string) (files []string) {
	t.Helper()
	b := testBundle(t)
	write := func(ctx context.Context, name string, r panelReader) error {
		data, err := r.readAll(ctx)
		if err != nil {
			return err
		}
		text, err := json.Marshal(data)
		if err != nil {
			return err
		}
		file := filepath.Join(dir, name+".json")
		files = append(files, file)
		return os.WriteFile(file, text, 0o644)
	}
	for _, si := range situations() {
		si.play(t, b, func(t *testing.T, r panelReader) error { return write(t.Context(), si.name, r) })
	}
	replayWalk(t, b, func(state string, r panelReader) error { return write(t.Context(), "lab, "+state, r) })
	return files
}

func runIn(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", program, err, out)
	}
	return string(out)
}
