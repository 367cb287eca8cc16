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
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	hook         = "receivers: [{name: a, webhook_configs: [{url: 'http://localhost/hunter2'}]}, {name: b}]\n"
	minimal      = "route: {receiver: a}\n" + hook
	withTelegram = "route: {receiver: a}\nreceivers: [{name: a, telegram_configs: [{chat_id: 1}]}]\n"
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
	r := must(Merge([]byte(text), choice, ""))
	if !bytes.Equal(must(Merge(r.Text, Choice{}, "")).Text, r.Text) {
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
		for alert, want := range map[string]string{"alertname=NodeDown severity=critical": own, "alertname=NodeAway severity=info": discardReceiver} {
			name, severity, _ := strings.Cut(alert, " ")
			out, err := exec.CommandContext(t.Context(), "amtool", "config", "routes", "test", "--config.file="+file,
				"--verify.receivers="+want, name, severity, "subject=quorum").CombinedOutput()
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
		if got := tree.Find(a)[0]; (got != tree) != (a["severity"] == "info") {
			t.Errorf("%v goes to %s", a, got.Receiver())
		}
		for _, label := range []string{"subject", "alertname"} {
			other := maps.Clone(a)
			other[label] = "mine"
			foreign = append(foreign, other)
		}
	}
	if caught := filter(foreign, func(a alert) bool { return tree.Find(a)[0] != tree }); caught != nil {
		t.Errorf("our routes catch %v", caught)
	}
	if got, want := inhibitions(root, slices.Concat(all, foreign)), inhibitions(example.root, all); !maps.Equal(got, want) {
		t.Errorf("%d inhibitions differ from the %d of the example", len(got), len(want))
	}
}

func routesOf(text []byte) *amroute.Route {
	return must(amroute.Read(yamledit.Get(must(yamledit.Parse(text)), "route")))
}

func nodeDown(cluster string) alert {
	return alert{"alertname": "NodeDown", "subject": "quorum", "severity": "critical", "cluster": cluster}
}

func TestNothingOfAReceiverIsCopied(t *testing.T) {
	text := string(mergeTwice(t, minimal, Choice{Critical: []string{"a"}}).Text)
	if strings.Count(text, "hunter2") != 1 || strings.Contains(text, "templates") || strings.Count(text, "\n") > 100 {
		t.Error(text)
	}
}

func TestChosenReceiversAreRoutes(t *testing.T) {
	text := mergeTwice(t, "route:\n  receiver: a\n"+hook, Choice{Critical: []string{"b", "a"}}).Text
	if got := routesOf(text).Receivers(nodeDown("pve")); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("the alert goes to %v", got)
	}
	if got := routesOf(text).Receivers(alert{"alertname": "SwitchDown", "subject": "network", "severity": "critical"}); !slices.Equal(got, []string{"a"}) {
		t.Errorf("an alert of the user goes to %v", got)
	}
	if got := routesOf(text).Receivers(alert{"alertname": "PagerTest", "subject": "quorum", "severity": "critical"}); !slices.Equal(got, []string{"a", "b"}) {
		t.Errorf("the test alert goes to %v", got)
	}

	above := strings.Replace(string(text), "  routes:\n", "  routes:\n    - {match: {cluster: lab}, receiver: b}\n", 1)
	if got := routesOf(mergeTwice(t, above, Choice{}).Text).Receivers(nodeDown("lab")); !slices.Equal(got, []string{"b"}) {
		t.Errorf("with a route above the block, the alert goes to %v", got)
	}

	cleared := mergeTwice(t, string(text), Choice{Critical: []string{""}}).Text
	if got := routesOf(cleared).Receivers(nodeDown("pve")); !slices.Equal(got, []string{"a"}) {
		t.Errorf("without the choice, the alert goes to %v", got)
	}
}

// The sample is from the program of 687bd9d4, with --warning-receiver b. Most of its routes and inhibition rules are cut.
func TestCopiesOfAnOlderMergeAreRemoved(t *testing.T) {
	old := sample("687bd9d4")
	text := mergeTwice(t, old, Choice{}).Text
	warning := alert{"alertname": "DiskLost", "subject": "hardware", "severity": "warning"}
	got := slices.Concat(routesOf(text).Receivers(nodeDown("pve")), routesOf(text).Receivers(warning))
	if !slices.Equal(got, []string{"a", "b"}) || bytes.Count(text, []byte("hunter2")) != 1 {
		t.Errorf("the alerts go to %v:\n%s", got, text)
	}
	if removed := must(Remove(text, nil)); bytes.Contains(removed, []byte("quorate")) || bytes.Contains(removed, []byte("templates")) {
		t.Errorf("left:\n%s", removed)
	}

	toCopy := []byte(strings.Replace(old, "  routes:\n", "  routes:\n    - {match: {team: x}, receiver: quorate-day}\n", 1))
	_, mergeErr := Merge(toCopy, Choice{}, "")
	_, removeErr := Remove(toCopy, nil)
	for _, err := range []error{mergeErr, removeErr} {
		if err == nil || !strings.Contains(err.Error(), `your route uses the receiver "quorate-day"`) {
			t.Errorf("got %v", err)
		}
	}
}

func TestRemoveGivesBackTheBytes(t *testing.T) {
	for _, original := range []string{
		minimal,
		sample("typical"),
		sample("pasted"),
		"\ufeff" + strings.ReplaceAll(sample("typical"), "\n", "\r\n"),
		"route:\n  receiver: a\n  routes:\ninhibit_rules: []\nreceivers:\n- name: a",
		withTelegram,
		"route: {receiver: a, routes: [\n  {receiver: b}]}\n" + hook,
	} {
		merged := string(mergeTwice(t, original, Choice{Bundle: "/b"}).Text)
		if got := string(must(Remove([]byte(merged), []byte(original)))); got != original {
			t.Errorf("got\n%s\nwant\n%s", got, original)
		}

		edit := strings.NewReplacer("route:", "# new\nroute:")
		if got := string(must(Remove([]byte(edit.Replace(merged)), []byte(original)))); got != edit.Replace(original) {
			t.Errorf("after an edit, got\n%s\nwant\n%s", got, original)
		}
	}

	const null = "route: {receiver: a}\ninhibit_rules: null # none\n" + hook
	if got := string(must(Remove(mergeTwice(t, null, Choice{}).Text, []byte(null)))); got != null {
		t.Errorf("got\n%s", got)
	}
}

func TestRemoveLeavesNoReceiverWithoutItsTemplate(t *testing.T) {
	const calls = "route: {receiver: a}\nreceivers: [{name: a, slack_configs: [{text: '{{ template \"quorate.text\" . }}'}]}]\n"
	for templates, refused := range map[string]bool{
		"":                                   true,
		"templates: [/etc/mine/*.tmpl]\n":    true,
		"templates: [/etc/a/quorate.tmpl]\n": false,
	} {
		if _, err := Remove(mergeTwice(t, calls+templates, Choice{}).Text, nil); (err != nil) != refused {
			t.Errorf("%q: got %v", templates, err)
		}
	}
	if _, err := Remove([]byte(calls), nil); err != nil {
		t.Errorf("with nothing to remove: %v", err)
	}
}

func TestOnlyNeededTemplatesAreAdded(t *testing.T) {
	for configs, want := range map[string][]string{
		"slack_configs: [{channel: a}]":                                          {"/in/templates/slack.tmpl"},
		"slack_configs: [{text: Alert}]":                                         nil,
		`slack_configs: [{text: '{{ template "quorate.text" . }}'}]`:             {"/in/templates/quorate.tmpl"},
		"telegram_configs: [{chat_id: 1}], discord_configs: [{title: a}]":        {"/in/templates/defaults/discord.tmpl", "/in/templates/defaults/telegram.tmpl"},
		"telegram_configs: [{message: a}], email_configs: [{to: a}]":             nil,
		`webex_configs: [{message: '{{ template "webex.default.message" . }}'}]`: {"/in/templates/defaults/webex.tmpl"},
	} {
		r := must(Merge([]byte("route: {receiver: a}\nreceivers: [{name: a, "+configs+"}]\n"), Choice{Bundle: "/host"}, "/in"))
		var got []string
		for _, item := range yamledit.Items(must(yamledit.Parse(r.Text)), "templates") {
			got = append(got, item.Value)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v", configs, got)
		}
	}
}

// The later definition of a template wins.
func TestTemplatesOfTheUserComeAfterOurs(t *testing.T) {
	merged := mergeTwice(t, withTelegram+"templates:\n- mine.tmpl\n# BEGIN quorate\n- quorate/templates/quorate.tmpl\n# END quorate\n", Choice{}).Text
	if files := yamledit.Items(must(yamledit.Parse(merged)), "templates"); len(files) != 2 || files[1].Value != "mine.tmpl" {
		t.Errorf("got\n%s", merged)
	}
}

func TestNotesAndWarnings(t *testing.T) {
	testkit.Slow(t)
	withRoute := func(r string) string { return "route: {receiver: a, routes: [" + r + "]}\n" + hook }
	for _, c := range []struct {
		text     string
		choice   Choice
		warnings int
		want     string
	}{
		{sample("typical"), Choice{}, 0, `critical alerts go to your receiver "chat", "mail".`},
		{sample("typical"), Choice{Warning: []string{"chat"}, Bundle: "/b"}, 0, `warning alerts go to your receiver "chat".`},
		{sample("typical"), Choice{}, 0, `The mails of "mail" keep Alertmanager's default text. For short mails, add these settings`},
		{sample("pasted"), Choice{}, 0, "replaced: 29 inhibition rules"},
		{strings.ReplaceAll(sample("typical"), "ops@localhost", "x@example.org"), Choice{}, 2, "has an example address"},
		{minimal, Choice{Warning: []string{"b"}}, 1, "warning alerts are not sent"},
		{"route: {receiver: b}\n" + hook, Choice{}, 2, "choose a receiver with --critical-receiver"},
		{withRoute("{match: {alertname: NodeDown}, receiver: b}"), Choice{}, 1, "critical alerts are not sent (NodeDown)"},
		{withRoute("{match: {cluster: pve}, receiver: b}"), Choice{}, 0, `"a", or with other labels to "b"`},
		{withRoute("{match: {severity: page}, receiver: b}"), Choice{}, 1, "none selects Quorate's critical alerts"},
		{withRoute("{match: {env: prod}, group_wait: 14s}"), Choice{}, 1, "group_wait of 14s"},
		{withRoute("{match: {alertname: Mine}, group_wait: 0s}, {group_wait: 15s}"), Choice{}, 0, ""},
	} {
		r := mergeTwice(t, c.text, c.choice)
		if got := strings.Join(append(r.Notes, r.Warnings...), "\n"); len(r.Warnings) != c.warnings || !strings.Contains(got, c.want) {
			t.Errorf("want %d warnings and %q, got\n%s", c.warnings, c.want, got)
		}
	}
}

func TestRefusalsQuoteNoSecret(t *testing.T) {
	for text, want := range map[string]string{
		"":                                 "the file is empty",
		"hunter2":                          "line 1: a value has the wrong type",
		"scrape_configs: []":               "no `route`",
		"route: {receiver: c}\n" + hook:    `no receiver "c"`,
		minimal + "x: *hunter2":            "invalid YAML",
		minimal + hook:                     "line 3: a key is repeated",
		minimal + "---\n" + hook:           "a second YAML document",
		minimal + "# BEGIN quorate\n":      `line 3: "# BEGIN quorate" has no`,
		minimal + "inhibit_rules: hunter2": "cannot edit `inhibit_rules`",
		minimal + "inhibit_rules: &t []\ntime_intervals: *t":           "cannot edit `inhibit_rules`",
		minimal + `# quorate flags: {"version":2}`:                     "flags of the last run",
		strings.Replace(minimal, "name: b", "name: quorate-nobody", 1): "is reserved",
	} {
		if _, err := Merge([]byte(text), Choice{}, ""); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}
