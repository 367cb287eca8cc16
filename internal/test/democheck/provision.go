package democheck

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// provisionEntries are those of `quorate provision`: first in the running cluster, then on empty machines.
func provisionEntries() []Entry {
	return slices.Concat([]Entry{
		{Command: "provision schema", Run: provisionSchema},
		{Command: "provision init", Run: provisionTemplate},
		{Command: "provision import", Run: provisionImport},
		{Command: "provision validate", Run: withImportedFile("validate", " 0 errors")},
		{Command: "provision preflight", Run: withImportedFile("preflight", " 0 errors")},
		{Command: "provision plan", Run: provisionPlan},
		{Command: "provision apply", Run: provisionApply},
		{Command: "provision verify", Run: provisionVerify},
	}, emptyEntries())
}

const importedFile = "imported.yaml"

// importCluster writes importedFile, and returns its text.
func importCluster(t *testing.T, d *Demo) string {
	t.Helper()
	text := d.Quorate(t, "provision", "import").Want(t, 0).Stdout
	if err := os.WriteFile(filepath.Join(d.Dir, importedFile), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return text
}

// withImportedFile returns the check that a command accepts the file of import, and prints some texts.
func withImportedFile(command string, texts ...string) func(*testing.T, *Demo) {
	return func(t *testing.T, d *Demo) {
		importCluster(t, d)
		d.Quorate(t, "provision", command, "-f", importedFile).Want(t, 0, texts...)
	}
}

func provisionSchema(t *testing.T, d *Demo) {
	var schema struct {
		Types map[string]struct{ Properties map[string]json.RawMessage } `json:"$defs"`
	}
	err := json.Unmarshal([]byte(d.Quorate(t, "provision", "schema").Want(t, 0).Stdout), &schema)
	if err != nil || schema.Types["Cluster"].Properties["spec"] == nil {
		t.Errorf("the schema does not describe spec: %v", err)
	}
}

// provisionTemplate also checks that the template does not hide the cluster of the node.
func provisionTemplate(t *testing.T, d *Demo) {
	d.Quorate(t, "provision", "init").Want(t, 0, "cluster.yaml was written")
	t.Cleanup(func() {
		if err := os.Remove(filepath.Join(d.Dir, "cluster.yaml")); err != nil {
			t.Error(err)
		}
	})
	d.Quorate(t, "provision", "validate").Want(t, 0, " 0 errors")
	Contains(t, d.Quorate(t, "status").Text(), "Cluster quorate-lab:")
}

func provisionImport(t *testing.T, d *Demo) {
	Contains(t, importCluster(t, d), "name: quorate-lab", "name: pve3", "monitors: [pve1, pve2, pve3]", "name: db1")
}

func provisionPlan(t *testing.T, d *Demo) {
	importCluster(t, d)
	d.Quorate(t, "provision", "plan", "-f", importedFile, "--detailed-exitcode").Want(t, 0)
}

func provisionApply(t *testing.T, d *Demo) {
	importCluster(t, d)
	d.Quorate(t, "provision", "apply", "-f", importedFile, "--yes").Want(t, 0, "0 changes made")
}

func provisionVerify(t *testing.T, d *Demo) {
	importCluster(t, d)
	d.Quorate(t, "provision", "verify", "-f", importedFile).Want(t, 0, "checks passed")
	d.Tool(t, "fault", "osd-down", "4").Want(t, 0)
	d.Quorate(t, "provision", "verify", "-f", importedFile).Want(t, 6, "6 OSDs, 5 up, 6 in (expected: 6 OSDs, all up and in)")
}
