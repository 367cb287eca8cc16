package ammerge

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
)

const (
	hook    = "receivers: [{name: a, webhook_configs: [{url: 'http://localhost/hunter2'}]}, {name: b}]\n"
	minimal = "route: {receiver: a}\n" + hook
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func sample(name string) string { return string(must(os.ReadFile("testdata/" + name + ".yml"))) }

// mergeTwice also checks that a second run, without flags, changes nothing.
func mergeTwice(t *testing.T, text string, choice Choice) *Result {
	t.Helper()
	r := must(Merge([]byte(text), choice))
	if !bytes.Equal(must(Merge(r.Text, Choice{})).Text, r.Text) {
		t.Errorf("a second run changes the result of\n%s", text)
	}
	return r
}

func TestAmtoolAcceptsAndRoutesTheResult(t *testing.T) {
	if _, err := exec.LookPath("amtool"); err != nil && os.Getenv("QUORATE_LAB") != "required" {
		t.Skip(err)
	}
	for text, own := range map[string]string{
		minimal:           "a",
		sample("typical"): "chat,mail",
		sample("pasted"):  "page",
		"\ufeff" + strings.ReplaceAll(sample("typical"), "\n", "\r\n"): "chat,mail",
	} {
		file := filepath.Join(t.TempDir(), "alertmanager.yml")
		if err := os.WriteFile(file, mergeTwice(t, text, Choice{}).Text, 0o600); err != nil {
			t.Fatal(err)
		}
		for subject, want := range map[string]string{"quorum": "quorate-page", "hardware": own} {
			out, err := exec.CommandContext(t.Context(), "amtool", "config", "routes", "test", "--config.file="+file,
				"--verify.receivers="+want, "alertname=NodeDown", "severity=critical", "subject="+subject).CombinedOutput()
			if err != nil {
				t.Errorf("%v: %s\n%s", err, out, text)
			}
		}
	}
}

// inhibitions returns each pair of alerts that a rule connects, with the further conditions.
func inhibitions(root *yaml.Node, all []alert) map[string]bool {
	pairs := map[string]bool{}
	for _, rule := range yamledit.Items(root, "inhibit_rules") {
		source, target := must(amroute.ReadMatchers(rule, "source_")), must(amroute.ReadMatchers(rule, "target_"))
		conditions := yamledit.Canonical(yamledit.Get(rule, "equal"))
		for _, m := range slices.Concat(source, target) {
			if all[0][m.Label] == "" {
				conditions += m.String()
			}
		}
		for _, s := range filter(all, source.MayMatch) {
			for _, t := range filter(all, target.MayMatch) {
				pairs[s["alertname"]+s["subject"]+t["alertname"]+t["subject"]+conditions] = true
			}
		}
	}
	return pairs
}

func TestOurAlertsBehaveAsInTheExampleAndOthersAsBefore(t *testing.T) {
	example, all := must(readExample()), must(ourAlerts())
	root := must(yamledit.Parse(mergeTwice(t, minimal, Choice{}).Text))
	tree := must(amroute.Read(yamledit.Get(root, "route")))
	var foreign []alert
	for _, a := range all {
		got, want := tree.Find(a)[0], example.route.Find(a)[0]
		if got.Receiver() != "quorate-"+want.Receiver() {
			t.Errorf("%v goes to %s", a, got.Receiver())
		}
		for _, r := range append(example.route.Children, example.route) {
			if r.Matchers.Match(a) != r.Matchers.MayMatch(a) {
				t.Fatalf("the route in line %d of the example cannot be flattened", r.Node.Line)
			}
		}
		for pair := range slices.Chunk(slices.Concat(want.Node.Content, example.route.Node.Content), 2) {
			key := pair[0].Value
			if !slices.Contains([]string{"matchers", "receiver", "routes"}, key) && yamledit.Canonical(got.Setting(key)) != yamledit.Canonical(want.Setting(key)) {
				t.Errorf("%v has another %s", a, key)
			}
		}
		for _, change := range []alert{{"alertname": "Mine"}, {"subject": "mine"}, {"subject": "ceph"}, {"severity": "page"}} {
			other := maps.Clone(a)
			maps.Copy(other, change)
			if !maps.Equal(other, a) {
				foreign = append(foreign, other)
			}
		}
	}
	if caught := filter(foreign, func(a alert) bool { return tree.Find(a)[0] != tree }); caught != nil {
		t.Errorf("our routes catch %v", caught)
	}
	if got, want := inhibitions(root, slices.Concat(all, foreign)), inhibitions(example.root, all); !maps.Equal(got, want) {
		t.Errorf("%d inhibitions differ from the %d of the example", len(got), len(want))
	}
}

func TestReceiversAreCopiesWithOurTemplates(t *testing.T) {
	page := yamledit.Items(must(yamledit.Parse(mergeTwice(t, sample("typical"), Choice{}).Text)), "receivers")[3]
	mail, chat := yamledit.Items(page, "email_configs")[1], yamledit.Items(page, "slack_configs")[0]
	got := []string{yamledit.Text(mail, "to"), yamledit.Text(mail, "auth_password"), yamledit.Text(mail, "headers", "subject"), yamledit.Text(chat, "footer")}
	if want := []string{"second@localhost", "0123", `{{ template "quorate.title" . }}`, "one\n# two\n"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestNotesAndWarnings(t *testing.T) {
	withRoute := func(r string) string { return "route: {receiver: a, routes: [" + r + "]}\n" + hook }
	for _, c := range []struct {
		text     string
		choice   Choice
		warnings int
		want     string
	}{
		{sample("typical"), Choice{}, 0, `critical alerts go to a copy of receiver "chat", "mail".`},
		{sample("typical"), Choice{Warning: []string{"chat"}, Bundle: "/b"}, 0, `warning alerts go to a copy of receiver "chat".`},
		{sample("pasted"), Choice{}, 0, "replaced: 29 inhibition rules"},
		{strings.ReplaceAll(sample("typical"), "ops@localhost", "x@example.org"), Choice{}, 2, "has an example address"},
		{minimal, Choice{Warning: []string{"b"}}, 1, "warning alerts are not sent"},
		{minimal + "inhibit_rules: [{target_match: {severity: warning}, equal: [cluster]}]", Choice{}, 1, "rule number 1 can suppress"},
		{minimal + `inhibit_rules: [{target_matchers: ['subject = ""']}, {equal: [alertname]}]`, Choice{}, 0, ""},
		{withRoute("{match: {alertname: NodeDown}, receiver: b}"), Choice{}, 1, `your routes select "b" for NodeDown`},
		{withRoute("{match: {cluster: pve}, receiver: b}"), Choice{}, 2, "by the label cluster"},
		{withRoute("{match: {severity: warning}, mute_time_intervals: [night]}"), Choice{}, 1, "do not apply to the warning alerts"},
	} {
		r := mergeTwice(t, c.text, c.choice)
		if got := strings.Join(append(r.Notes, r.Warnings...), "\n"); len(r.Warnings) != c.warnings || !strings.Contains(got, c.want) {
			t.Errorf("want %d warnings and %q, got\n%s", c.warnings, c.want, got)
		}
	}
}

func TestRefusalsQuoteNoSecret(t *testing.T) {
	for text, want := range map[string]string{
		"":                              "the file is empty",
		"hunter2":                       "line 1: a value has the wrong type",
		"scrape_configs: []":            "no `route`",
		"route: {receiver: b}\n" + hook: "has no address: choose a receiver with --critical-receiver",
		"route: {receiver: c}\n" + hook: `no receiver "c"`,
		minimal + "x: *hunter2":         "invalid YAML",
		minimal + hook:                  "line 3: a key is repeated",
		minimal + "---\n" + hook:        "a second YAML document",
		minimal + "# BEGIN quorate\n":   `line 3: "# BEGIN quorate" has no`,
		minimal + "templates: hunter2":  "cannot edit `templates`",
		minimal + "templates: &t []\ntime_intervals: *t":            "cannot edit `templates`",
		minimal + `# quorate flags: {"version":2}`:                  "flags of the last run",
		strings.Replace(minimal, "name: b", "name: quorate-day", 1): "is reserved",
	} {
		if _, err := Merge([]byte(text), Choice{}); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
