package steps

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/provision/spec"
)

func TestDocumentationListsEveryStepWithItsNeeds(t *testing.T) {
	b, err := os.ReadFile("../../docs/guides/build-cluster.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(b), "## Steps\n")
	all := All(&Env{Spec: &spec.Cluster{}})
	for _, s := range all {
		if !strings.Contains(table, "`"+string(s.Name)+"`") {
			t.Errorf("docs/guides/build-cluster.md does not list the step %s", s.Name)
		}
	}
	for _, line := range strings.Split(table, "\n") {
		cells := strings.Split(line, "|")
		if len(cells) < 4 || !strings.HasPrefix(line, "| `") {
			continue
		}
		name := strings.Fields(strings.ReplaceAll(cells[1], "`", ""))
		for _, s := range all {
			if len(name) != 1 || string(s.Name) != name[0] {
				continue
			}
			for _, n := range s.Needs {
				if !strings.Contains(cells[2], "`"+string(n)+"`") {
					t.Errorf("docs/guides/build-cluster.md does not say that %s needs %s", s.Name, n)
				}
			}
		}
	}
}

func TestOnlyThreeStepsHaveWorkForAnEmptyFile(t *testing.T) {
	e := &Env{Spec: &spec.Cluster{}}
	for _, s := range All(e) {
		always := s.Name == "cluster-create" || s.Name == "join" || s.Name == "hosts"
		if s.Unused == always {
			t.Errorf("%s: unused is %t", s.Name, s.Unused)
		}
	}
}
