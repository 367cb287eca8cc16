package main

import (
	"flag"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/ui/cli"
)

var update = flag.Bool("update", false, "write the generated files instead of comparing them")

func described() cli.Program {
	app, _ := newApplication()
	return describe(app)
}

func TestReferenceAndManPagesAreCurrent(t *testing.T) {
	if !clib.Supported || runtime.GOOS != "linux" {
		t.Skip("the pages describe the program of the package, whose exporter has other defaults")
	}
	const man = "../../packaging/man/"
	p := described()
	files := map[string]string{"../../docs/reference/commands.md": p.Reference()}
	for name, text := range p.ManPages() {
		files[man+name] = text
	}
	for name, want := range files {
		if *update {
			if err := os.WriteFile(name, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if have, err := os.ReadFile(name); err != nil || string(have) != want {
			t.Errorf("%s is not current: run `make docs` (%v)", name, err)
		}
	}
	pages, _ := filepath.Glob(man + "*")
	for _, name := range pages {
		if files[name] == "" {
			t.Errorf("%s is the page of no command: remove it", name)
		}
	}
}

func TestExitCodesAndExamplesBelongToCommands(t *testing.T) {
	root := described().Root
	for name := range specialExitCodes() {
		if root.Find(name) == nil {
			t.Errorf("%q has an exit code, but is no command", name)
		}
	}
	for _, example := range root.Examples {
		app, _ := newApplication()
		if _, err := app.Parse(strings.Fields(example.Term)[1:]); err != nil {
			t.Errorf("%s: %v", example.Term, err)
		}
	}
}

func TestHelpOfEachCommandIsPlainAndHasItsOwnFlagsFirst(t *testing.T) {
	for _, c := range described().Root.All() {
		words := strings.Fields(c.Path)[1:]
		code, help, _ := command(append(words, "--help")...)
		if _, same, _ := command(append([]string{"help"}, words...)...); code != 0 || same != help || !strings.HasPrefix(help, "usage: "+c.Path) {
			t.Errorf("%s: exit code %d\n%s\nand with the command help:\n%s", c.Path, code, help, same)
		}
		if strings.Contains(help, "](") {
			t.Errorf("%s has a link in Markdown:\n%s", c.Path, help)
		}
		own, _, _ := strings.Cut(help, "\nCommon flags:\n")
		if strings.Contains(own, "--transport=") {
			t.Errorf("%s has a common flag among its own:\n%s", c.Path, help)
		}
	}
	if _, help, _ := command("history", "-h"); !strings.Contains(help, "\nFlags:\n      --since=") {
		t.Error(help)
	}
}
