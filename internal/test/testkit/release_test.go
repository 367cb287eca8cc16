package testkit

import (
	"go/ast"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// A testName is a test with the folder of its package.
type testName struct{ dir, name string }

// linesOfCI returns the fields of each line in some lists of .ci, without the comments.
func linesOfCI(t *testing.T, glob string) (all [][]string) {
	t.Helper()
	lists, err := filepath.Glob(filepath.Join(root, ".ci", glob))
	if err != nil || len(lists) == 0 {
		t.Fatalf("no file matches .ci/%s: %v", glob, err)
	}

	for _, list := range lists {
		text, err := os.ReadFile(list)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			if fields := strings.Fields(line); len(fields) > 0 && !strings.HasPrefix(line, "#") {
				all = append(all, fields)
			}
		}
	}
	return all
}

// listedTests returns the tests in the lists of the release check. A line for some rows of a test does not count, because only the line
// without rows runs the others.
func listedTests(t *testing.T) (all []testName) {
	t.Helper()
	for _, fields := range linesOfCI(t, "release-tests/*") {
		if len(fields) != 5 || !isLimit(fields[1]) {
			t.Fatalf(".ci/release-tests: write LANE LIMIT PACKAGE TEST SUBJECTS, not %q", fields)
		}
		if test, rows, _ := strings.Cut(fields[3], "/"); fields[2] != "make" && rows == "" {
			all = append(all, testName{fields[2], test})
		}
	}
	return all
}

// isLimit refuses 0, which turns the limit off.
func isLimit(text string) bool {
	limit, err := time.ParseDuration(text)
	return err == nil && limit > 0
}

// testsThatCall returns the tests that reach one of some functions. It follows calls within a package by their name.
func testsThatCall(t *testing.T, functions ...string) (all []testName) {
	t.Helper()
	uses := map[testName][]string{}
	for _, f := range testCode(t) {
		for _, declaration := range f.ast.Decls {
			if function, ok := declaration.(*ast.FuncDecl); ok && f.dir != "internal/test/testkit" {
				name := testName{f.dir, function.Name.Name}
				uses[name] = append(uses[name], namesIn(function)...)
			}
		}
	}

	asking := map[testName]bool{}
	for before := -1; len(asking) > before; {
		before = len(asking)
		for function, names := range uses {
			asks := func(name string) bool {
				return slices.Contains(functions, name) || asking[testName{function.dir, name}]
			}
			if slices.ContainsFunc(names, asks) {
				asking[function] = true
			}
		}
	}

	for function := range maps.Keys(asking) {
		if strings.HasPrefix(function.name, "Test") {
			all = append(all, function)
		}
	}
	return all
}

// namesIn returns the names that a function uses. For x.y, these are "x.y", "x" and "y".
func namesIn(function *ast.FuncDecl) (names []string) {
	ast.Inspect(function, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.Ident:
			names = append(names, node.Name)
		case *ast.SelectorExpr:
			if x, ok := node.X.(*ast.Ident); ok {
				names = append(names, x.Name+"."+node.Sel.Name)
			}
		}
		return true
	})
	return names
}

func TestEachTestThatCIDoesNotRunWholeIsInOneList(t *testing.T) {
	listed := listedTests(t)
	wanted := testsThatCall(t, "testkit.ReleaseOnly", "testkit.InReleaseCheck", "testkit.Effort", "testkit.InTurn", "host.Start")

	for _, test := range wanted {
		if !slices.Contains(listed, test) {
			t.Errorf("%s of %s never runs whole: add it to a list in .ci/release-tests", test.name, test.dir)
		}
	}

	for i, test := range listed {
		if !slices.Contains(wanted, test) {
			t.Errorf("%s of %s does not exist, or CI runs it whole: remove it from .ci/release-tests", test.name, test.dir)
		}
		if slices.ContainsFunc(listed[:i], func(other testName) bool { return other.name == test.name }) {
			t.Errorf("the name %s is twice in .ci/release-tests", test.name)
		}
	}
}

// With a wrong name, a change would not repeat the tests that depend on it.
func TestTheListsOfCINameSubjectsAndPathsThatExist(t *testing.T) {
	wantPath := func(path string) {
		if _, err := os.Stat(filepath.Join(root, path)); err != nil {
			t.Errorf("a list in .ci names %s: %v", path, err)
		}
	}

	isSubject := map[string]bool{"all": true}
	for _, fields := range linesOfCI(t, "subjects") {
		isSubject[fields[0]] = true
		for _, path := range fields[1:] {
			wantPath(path)
		}
	}

	packages := linesOfCI(t, "slow-tests")
	for _, fields := range packages {
		wantPath(fields[0])
	}
	for _, fields := range slices.Concat(packages, linesOfCI(t, "release-tests/*")) {
		for subject := range strings.SplitSeq(fields[len(fields)-1], ",") {
			if strings.Contains(subject, "/") {
				wantPath(subject)
			} else if !isSubject[subject] {
				t.Errorf("%q has the subject %s, which .ci/subjects lacks", fields, subject)
			}
		}
	}
}

// A test that reads the variable by itself would escape the check of the lists.
func TestOnlyTheKitReadsTheVariableOfTheReleaseCheck(t *testing.T) {
	for _, f := range testCode(t) {
		if strings.Contains(string(f.text), `"QUORATE_RELEASE"`) && f.dir != "internal/test/testkit" {
			t.Errorf("%s reads QUORATE_RELEASE: use testkit.ReleaseOnly or testkit.InReleaseCheck", f.name)
		}
	}
}
