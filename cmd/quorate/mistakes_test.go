package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
)

func wantMistake(t *testing.T, args []string, want string) {
	t.Helper()
	code, out, errs := command(args...)
	if code != 64 || out != "" || !strings.Contains(errs, want) || !strings.HasSuffix(errs, " --help`.\n") || strings.Contains(errs, "s3cret") {
		t.Errorf("%q: exit code %d, output %q, error %q; want 64 and %q", args, code, out, errs, want)
	}
}

func TestWrongNameOfEachCommandAndFlagGetsASuggestion(t *testing.T) {
	testkit.Slow(t)
	for _, c := range described().Root.All()[1:] {
		words := slices.Clip(strings.Fields(c.Path)[1:])
		wantMistake(t, strings.Fields(c.Path + "x")[1:], "did you mean `"+c.Path+"`?")
		wantMistake(t, append(words, "--frobnicate"), "unknown flag --frobnicate\nSee `"+c.Path+" --help`.")
		if len(c.Commands) > 0 {
			wantMistake(t, words, "needs a command: "+c.Commands[0].Name())
		}
		for _, f := range c.Flags {
			if !f.Hidden {
				wantMistake(t, append(words, "--"+f.Name+"x=s3cret"), "did you mean --"+f.Name+"?")
			}
		}
	}
}

func TestWrongArgumentsAreExplained(t *testing.T) {
	for line, want := range map[string]string{
		"frobnicate":                        `unknown command "frobnicate"`,
		"provison plan --detailed-exitcode": "did you mean `quorate provision`?",
		"help stauts":                       "did you mean `quorate status`?",
		"plan":                              "did you mean `quorate provision plan`?",
		"update":                            "did you mean `quorate rolling-update`?",
		"node delete pve1":                  `unknown command "delete": use add or remove`,
		"--host pve1 status":                "--host is not valid here: write it after the command",
		"status -host pve1":                 "unknown flag -host: did you mean --host?",
		"status --json":                     "did you mean --output=json?",
		"status -o=json":                    "write a space after -o instead of =",
		"status @missing":                   "open missing: no such file",
		"status -x":                         "unknown flag -x",
		"status --host":                     "--host needs a value: write --host=NODE",
		"status -voyaml":                    `--output cannot be "yaml": use text or json`,
		"serve --cluster-scope=one":         "use all, leader or none",
		"setup --parallel many":             `--parallel: "many" is not a number`,
		"setup --yes=true":                  "--yes takes no value",
		"pager install s3cret":              "too many arguments: write `quorate pager install [<flags>]`",
		"bundle write":                      "<dir> is missing",
		"bundle kubernetes dir":             "--label is missing",
	} {
		wantMistake(t, strings.Fields(line), want)
	}
}

func TestNoLineOfAnArgumentFileIsRepeated(t *testing.T) {
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, []byte("s3cret\ns3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"":                 file + ":1: `quorate` needs a command",
		"status":           file + ":1: the line is not a flag",
		"status --host":    "To pass the name of the file instead of its lines, remove the @",
		"status --output":  file + ":1: --output: the value is not valid: use text or json",
		"setup --parallel": file + ":1: --parallel: the value is not valid",
	} {
		wantMistake(t, append(strings.Fields(line), "@"+file), want)
	}
}
