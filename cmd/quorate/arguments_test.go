package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"

	"github.com/quorate/quorate/internal/test/testkit"
)

// inDirWith changes to a new directory with these files.
func inDirWith(t *testing.T, files map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	for name, text := range files {
		saveFile(t, name, text)
	}
}

func saveFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func wantExpansion(t *testing.T, line, text string, want ...string) {
	t.Helper()
	saveFile(t, "flags", text)
	words := strings.Fields(line)
	got, err := expandFiles(append(words, "@flags"))
	if err != nil || !slices.Equal(got[len(words):], want) {
		t.Errorf("%q gives %q, %v; want %q", text, got, err, want)
	}
}

func TestTheExampleOfFlagsMeansTheSameHoweverItIsSaved(t *testing.T) {
	example, err := os.ReadFile("../../examples/systemd/flags")
	if err != nil {
		t.Fatal(err)
	}
	inDirWith(t, nil)

	for name, data := range testkit.Saved(string(example)) {
		t.Run(name, func(t *testing.T) {
			wantExpansion(t, "serve", string(data), "--pve.url=https://pve1:8006", "--pve.url=https://pve2:8006", "--pve.url=https://pve3:8006",
				"--pve.ca-file=ca.pem", "--pve.token-file=token", "--web.listen-address=localhost:9921")
		})
	}
}

func TestAFlagInAFileIsReadAsPeopleTypeIt(t *testing.T) {
	inDirWith(t, map[string]string{"ca.pem": ""})
	for _, form := range []string{
		"%s %s", "%s\t%s", "%s\u00a0%s", "%s = %s", "%s= %s", "%s =%s", "  %s=%s", "\t%s=%s \t", "  # mine\n%s=%s", `%s="%s"`, "%s '%s'", "%s=“%s”",
		"%s=%s # rack 1", "%s=%s\t#rack --pve.url", `%s="%s" # "new"`, `%s %s \`, "%s # next line\n  %s ", "%s=%s # B\xfcro",
	} {
		for flag, value := range map[string]string{"--pve.url": "https://pve1:8006", "--pve.ca-file": "ca.pem", "--collector.timeout": "5s"} {
			wantExpansion(t, "serve", fmt.Sprintf(form, flag, value), flag+"="+value)
		}
	}

	wantExpansion(t, "serve", " --no-collector.ceph  # none \n--pve.etc ''\n--corosync.config= # none", "--no-collector.ceph", "--pve.etc=", "--corosync.config=")
	wantExpansion(t, "serve", `--state.dir "new #2" # is created`+"\n--pve.node @a", "--state.dir=new #2", "--pve.node=@a")
	wantExpansion(t, "", " status \n-v\n-o json", "status", "-v", "--output=json")
	wantExpansion(t, "silence add", "--comment new disk", "--comment=new disk")
}

func TestAMistakeInAFileHasItsLineAndFlagButNoValue(t *testing.T) {
	inDirWith(t, map[string]string{"inner": "\n--web.max-requests=s3cret"})
	for text, want := range map[string]string{
		"":                                     "flags: the file has no argument",
		"# s3cret\n \n":                        "flags: the file has no argument",
		"\n\ns3cret":                           "flags:3: the line is not a flag",
		"–pve.url=s3cret":                      "The line contains the dash U+2013",
		"#\r--pve.ulr s3cret":                  "flags:2: unknown flag --pve.ulr: did you mean --pve.url?",
		"-pve.url=s3cret":                      "flags:1: unknown flag -pve.url: did you mean --pve.url?",
		"--pve.url:s3cret":                     "flags:1: write = between --pve.url and its value",
		"--pve.url=a --pve.url=s3cret":         "flags:1: another flag follows --pve.url",
		"--collector.ceph --pve.url s3cret":    "flags:1: another flag follows --collector.ceph",
		"--collector.ceph=s3cret":              "flags:1: --collector.ceph takes no value",
		"--pve.url\n\n--pve.node=s3cret":       "flags:1: --pve.url needs a value",
		"\n--pve.url":                          "flags:2: --pve.url needs a value",
		"--cluster-scope=s3cret":               "flags:1: --cluster-scope: the value is not valid: use all, leader or none",
		"--collector.timeout\ns3cret":          "flags:2: --collector.timeout: the value is not valid: write it as in --collector.timeout=3s",
		"--pve.node=s3cret\n--pve.node=s3cret": "flags:2: --pve.node is also in flags:1",
		"--state.dir=s3cret":                   "flags:1: --state.dir is also on the command line",
		"@inner":                               "inner:2: --web.max-requests: the value is not valid",
		"@s3cret":                              "flags:1: read the file after @: no such file",
		"@flags":                               "flags:1: the file includes itself",
	} {
		saveFile(t, "flags", text)
		wantMistake(t, []string{"serve", "@flags", "--state.dir=state", "--help"}, want)
	}

	saveFile(t, "flags", "--comment s3cret #2")
	wantMistake(t, []string{"silence", "add", "@flags"}, "flags:1: --comment: quotes, # and \\ can be part of the text")
	saveFile(t, "flags", "pve1\ns3cret")
	wantMistake(t, []string{"drill", "network", "@flags"}, "flags:2: the line is not a valid <link>")
}

// meaning returns the commands, flags and arguments that kingpin finds in a command line, with their values.
func meaning(app *kingpin.Application, args []string) (all []string, err error) {
	parsed, err := app.ParseContext(args)
	if err != nil {
		return nil, err
	}

	for _, e := range parsed.Elements {
		switch clause := e.Clause.(type) {
		case *kingpin.CmdClause:
			all = append(all, clause.FullCommand())
		case *kingpin.FlagClause:
			all = append(all, "--"+clause.Model().Name+"="+*e.Value)
		case *kingpin.ArgClause:
			all = append(all, clause.Model().Name+" "+*e.Value)
		}
	}
	return all, nil
}

// An argument is a flag, or with the name "" a positional argument, and values with which it works.
type argument struct {
	name   string
	values []string
}

// randomFile returns a file with some of the arguments, in the forms that kingpin reads.
func randomFile(random *rand.Rand, arguments []argument) string {
	pick := func(all ...string) string { return all[random.IntN(len(all))] }
	var lines []string
	for _, i := range random.Perm(len(arguments))[:1+random.IntN(len(arguments))] {
		a := arguments[i]
		if a.values == nil {
			lines = append(lines, a.name)
			continue
		}

		value := pick(a.values...)
		fitsOwnLine := strings.TrimSpace(value) != "" && !strings.ContainsAny(value[:1], "-@#")
		switch {
		case a.name == "":
			lines = append(lines, value)
		case fitsOwnLine && random.IntN(2) == 0:
			lines = append(lines, a.name, pick("", "# between"), value)
		case len(a.name) == 2:
			lines = append(lines, a.name+value)
		default:
			lines = append(lines, a.name+"="+value)
		}
		lines = append(lines, pick("", "", " \t", "#--pve.url=off", "# B\xfcro", "--"))
	}
	return strings.Join(lines, pick("\n", "\r\n"))
}

func TestEachFileThatWorksWithKingpinMeansTheSame(t *testing.T) {
	testkit.Slow(t)
	existing := []string{"token", "a b", "a", "a # b", "space ", " space", `"quoted"`, `slash \`, "x --pve.url", "B\xfcro", "so\u00adft", "a=b"}
	files := map[string]string{"inner": "--log.level=debug\n", "value": "pve1\n"}
	for _, name := range existing {
		files[name] = ""
	}
	inDirWith(t, files)

	paths := append([]string{"new", "new dir/x", "new #2", "new # 2", "-new", "@new", "#new", "it's", "N\xe4"}, existing...)
	texts := append([]string{`"a" and "b"`, "'a'", "  # 2", "rack #3 ", " --for=1h", " @home", "a\u200bb", "\u00a0", ""}, paths...)
	commands := []struct {
		path      string
		arguments []argument
	}{
		{"serve", []argument{
			{"--pve.url", []string{"pve1", "https://pve1:8006/", "fd00::1", "https://[fd00::1]:8006/api2/json"}},
			{"--pve.url", []string{"pve2"}},
			{"--pve.token-file", existing},
			{"--state.dir", paths},
			{"--pve.etc", []string{""}},
			{"--web.prometheus-url", []string{`http://me:a'b#c"=@localhost:9090`}},
			{"--link-probe.port", []string{"9921", "0x10"}},
			{"--collector.timeout", []string{"3s", "1h30m"}},
			{"--no-collector.ceph", nil},
			{"@inner", nil},
		}},
		{"silence add", []argument{{"--comment", texts}, {"--node\n@value", nil}, {"--for", []string{"2h"}}, {"-v", nil}}},
		{"status", []argument{{"--accept", []string{"A,B", "A, B"}}, {"-f", paths}}},
		{"status", []argument{{"-vojson", nil}, {"--host", []string{"pve1", "[fd00::1]:22"}}}},
		{"status -vo", []argument{{"", []string{"json"}}}},
		{"", []argument{{"backup\nshow\n" + existing[3], nil}}},
		{"bundle remove", []argument{{"", existing}, {"", existing}, {"--write", nil}}},
	}

	app, _ := newApplication()
	program := describe(app)
	random := rand.New(rand.NewPCG(139, 1))
	for range 2000 {
		c := commands[random.IntN(len(commands))]
		text := randomFile(random, c.arguments)
		saveFile(t, "flags", text)
		args := append(strings.Fields(c.path), "@flags")
		want, err := meaning(app, args)
		if err != nil {
			t.Fatalf("kingpin refuses %q: %v", text, err)
		}

		expanded, err := program.Expand(args, fileSystem())
		if err != nil {
			t.Fatalf("%q: %v", text, err)
		}
		if got, err := meaning(app, expanded); err != nil || !slices.Equal(got, want) {
			t.Fatalf("%q means %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestNoRandomFileLeaksAValueOrLeavesAFileToKingpin(t *testing.T) {
	testkit.Slow(t)
	inDirWith(t, nil)
	pieces := []string{"--pve.url=", "--pve.node ", "--comment ", "--web.max-requests ", "-f", "-v ", "--", "-", "@", "=", " ", "\n", "\n", "#", `"`, `\`,
		"\u200b", "\u00a0", "\xff", "\x00", ":s3cret", " s3cret"}
	app, _ := newApplication()
	program := describe(app)
	random := rand.New(rand.NewPCG(139, 2))
	for range 3000 {
		text := ""
		for range random.IntN(8) {
			text += pieces[random.IntN(len(pieces))]
		}
		saveFile(t, "flags", text)

		path := []string{"", "serve", "silence add", "bundle remove", "what-if"}[random.IntN(5)]
		expanded, err := program.Expand(append(strings.Fields(path), "@flags"), fileSystem())
		if err == nil {
			_, err = meaning(app, expanded)
			if err != nil || slices.ContainsFunc(expanded, func(word string) bool { return strings.HasPrefix(word, "@") }) {
				t.Fatalf("%s: %q gives %q: %v", path, text, expanded, err)
			}
		} else if !strings.HasPrefix(err.Error(), "flags:") || strings.Contains(err.Error(), "s3cret") {
			t.Fatalf("%s: %q: %v", path, text, err)
		}
	}
}
