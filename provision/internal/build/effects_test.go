package build

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// harmlessUpdates says for some files why their changes of existing objects need no engine.Effect.
func harmlessUpdates() map[string]string {
	return map[string]string{
		"ceph_config.go":       "the effect of an option of Ceph cannot be forecast; the old value is recorded",
		"guests_cloud_init.go": "cloud-init runs at the next start",
		"hosts.go":             "running guests and daemons do not read /etc/hosts",
		"join*.go":             "the node has no guests, and the step has its own checks of quorum and storages",
		"network_*.go":         "the change is only staged; its activation has the effect",
		"options.go":           "the options count for later migrations and shutdowns",
		"repositories.go":      "a disabled repository installs nothing",
		"upgrade.go":           "only a node outside the cluster is upgraded",
		"watchdog.go":          "the module is loaded at the next boot",
	}
}

// A function that plans to change an existing object must declare an Effect for the gate, or its file must be listed as harmless.
func TestEachUpdateHasAnEffectOrIsListedAsHarmless(t *testing.T) {
	updates := regexp.MustCompile(`Action(: +| = )engine\.Update\b|\bop\.Object\(|\b[eop]\.Remove\(`)
	declares := regexp.MustCompile(`\bEffect(: +| = )`)
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}

	unused := harmlessUpdates()
	declared := 0
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		for function, text := range functionsIn(t, name) {
			switch pattern := harmlessPattern(name); {
			case !updates.MatchString(text):
			case declares.MatchString(text):
				declared++
			case pattern == "":
				t.Errorf("%s: %s changes an existing object: set Change.Effect, or list the file in harmlessUpdates", name, function)
			default:
				delete(unused, pattern)
			}
		}
	}

	for pattern := range unused {
		t.Errorf("%s has no update without an effect: remove it from harmlessUpdates", pattern)
	}
	if declared == 0 {
		t.Error("no effect was found")
	}
}

func harmlessPattern(name string) string {
	for pattern := range harmlessUpdates() {
		if matches, _ := filepath.Match(pattern, name); matches {
			return pattern
		}
	}
	return ""
}

// functionsIn returns the source of each function of a file, by its name.
func functionsIn(t *testing.T, name string) map[string]string {
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, text, 0)
	if err != nil {
		t.Fatal(err)
	}

	all := map[string]string{}
	for _, d := range file.Decls {
		if f, isFunction := d.(*ast.FuncDecl); isFunction {
			all[f.Name.Name] += string(text[files.Position(f.Pos()).Offset:files.Position(f.End()).Offset])
		}
	}
	return all
}
