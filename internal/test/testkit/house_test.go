package testkit

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
)

const (
	root   = "../../.."
	module = "github.com/quorate/quorate/"
)

// file is one Go file.
type file struct {
	name    string // from the project's root
	dir     string
	text    []byte
	ast     *ast.File
	imports []string
}

// files returns the Go files whose names do not end with _test.go.
func files(t *testing.T) []file {
	t.Helper()
	return parseFiles(t, func(name string) bool { return !strings.HasSuffix(name, "_test.go") })
}

// testCode returns the tests, and all files below internal/test.
func testCode(t *testing.T) []file {
	t.Helper()
	return parseFiles(t, func(name string) bool {
		return strings.HasSuffix(name, "_test.go") || strings.Contains(name, "/internal/test/")
	})
}

// wholeTree is parsed once, because that takes a second.
var wholeTree = sync.OnceValues(parseTree)

func parseFiles(t *testing.T, isWanted func(name string) bool) (wanted []file) {
	t.Helper()
	all, err := wholeTree()
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range all {
		if isWanted("/" + f.name) {
			wanted = append(wanted, f)
		}
	}
	if len(wanted) < 10 {
		t.Fatalf("only %d files found below %s", len(wanted), root)
	}
	return wanted
}

func parseTree() ([]file, error) {
	var all []file
	err := filepath.WalkDir(root, func(p string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && strings.HasPrefix(d.Name(), ".") && p != root {
			return filepath.SkipDir
		}
		if d.IsDir() || !strings.HasSuffix(p, ".go") {
			return nil
		}
		text, err := os.ReadFile(p)
		if err != nil {
			return err
		}
		syntax, err := parser.ParseFile(token.NewFileSet(), p, text, parser.ParseComments)
		if err != nil {
			return err
		}
		name, err := filepath.Rel(root, p)
		if err != nil {
			return err
		}
		f := file{name: filepath.ToSlash(name), text: text, ast: syntax}
		f.dir = path.Dir(f.name)
		for _, i := range syntax.Imports {
			target, err := strconv.Unquote(i.Path.Value)
			if err != nil {
				return err
			}
			f.imports = append(f.imports, target)
		}
		all = append(all, f)
		return nil
	})
	return all, err
}

// Only quorate-lab and tests may use what is below internal/test.
func TestProductImportsNothingFromTest(t *testing.T) {
	allowed := regexp.MustCompile(`^(cmd/quorate-lab|internal/test)(/|$)`)
	for _, f := range files(t) {
		for _, i := range f.imports {
			if strings.HasPrefix(i, module+"internal/test") && !allowed.MatchString(f.dir) {
				t.Errorf("%s imports %s", f.name, i)
			}
		}
	}
}

// A file with cgo would make the build depend on a compiler and on headers.
func TestOnlyTheSourcesOfCorosyncAndCephCallC(t *testing.T) {
	importers := map[string]*regexp.Regexp{
		"C":                             regexp.MustCompile(`^$`),
		"github.com/ceph/go-ceph/rados": regexp.MustCompile(`^internal/source/ceph/handle_goceph\.go$`),
		"github.com/ebitengine/purego":  regexp.MustCompile(`^internal/source/clib/load\.go$`),
	}
	for _, f := range files(t) {
		for _, i := range f.imports {
			if allowed := importers[i]; allowed != nil && !allowed.MatchString(f.name) {
				t.Errorf("%s imports %s", f.name, i)
			}
		}
		if bytes.Contains(f.text, []byte("clib.Func(")) && !isIn(f.dir, "internal/source/ceph", "internal/source/corosync") {
			t.Errorf("%s calls a C library", f.name)
		}
	}
}

func TestNoInitFunctions(t *testing.T) {
	for _, f := range files(t) {
		for _, d := range f.ast.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Recv == nil && fn.Name.Name == "init" {
				t.Errorf("%s has an init function", f.name)
			}
		}
	}
}

func TestFilesAreShort(t *testing.T) {
	for _, f := range files(t) {
		if n := bytes.Count(f.text, []byte("\n")); n > 800 {
			t.Errorf("%s has %d lines; split it: a file has one subject and at most 800 lines", f.name, n)
		}
	}
}

func TestPackagesSayWhatTheyAreFor(t *testing.T) {
	documented := map[string]bool{}
	for _, f := range files(t) {
		documented[f.dir] = documented[f.dir] || f.ast.Doc != nil
	}
	for dir, ok := range documented {
		if !ok {
			t.Errorf("package in %s has no package comment", dir)
		}
	}
}

// What CONTRIBUTING.md sends people to is there.
func TestContributingNamesWhatExists(t *testing.T) {
	text, err := os.ReadFile("../../../CONTRIBUTING.md")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{}
	for _, f := range files(t) {
		all[f.name] = string(f.text)
	}
	named := regexp.MustCompile("`([A-Za-z]+)\\(\\)` in `([^`]+)`").FindAllStringSubmatch(string(text), -1)
	if len(named) < 3 {
		t.Fatalf("only %d functions are named with their files", len(named))
	}
	for _, n := range named {
		if !strings.Contains(all[n[2]], "func "+n[1]+"(") {
			t.Errorf("there is no func %s in %s", n[1], n[2])
		}
	}
	for _, p := range regexp.MustCompile("`((?:collector|docs|internal|provision)/[^` ]*)`").FindAllStringSubmatch(string(text), -1) {
		if _, err := os.Stat("../../../" + p[1]); err != nil {
			t.Error(err)
		}
	}
}
