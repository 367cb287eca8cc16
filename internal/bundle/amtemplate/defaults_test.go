package amtemplate_test

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/test/testkit"
)

// render returns a default text for some alerts, from amtool. kind is "text" or "html".
func render(t *testing.T, name, kind string, file []byte, alerts ...alert) (string, error) {
	t.Helper()
	type member struct {
		alert
		Status, Fingerprint string
	}
	group := struct {
		Alerts            []member
		CommonAnnotations map[string]string
	}{CommonAnnotations: map[string]string{"team": "a & b"}}
	for i, a := range alerts {
		status := "resolved"
		if a.EndsAt.IsZero() {
			status = "firing"
		}
		group.Alerts = append(group.Alerts, member{a, status, strconv.Itoa(i)})
	}

	dir := writeFiles(t, map[string][]byte{"a.tmpl": file, "data": must(json.Marshal(group))})
	out, err := exec.CommandContext(t.Context(), "amtool", "template", "render",
		"--template.glob=/usr/share/prometheus/alertmanager/default.tmpl", // Debian's amtool has no built-in templates
		"--template.glob="+filepath.Join(dir, "a.tmpl"),
		"--template.data="+filepath.Join(dir, "data"), "--template.type="+kind, fmt.Sprintf("--template.text={{ template %q . }}", name)).CombinedOutput()
	return string(out), err
}

// newerService matches the services that Alertmanager 0.25 does not have.
var newerService = regexp.MustCompile(`^(jira|mattermost|msteams|rocketchat)`)

func TestAlertsOfTheUserKeepTheDefaultText(t *testing.T) {
	testkit.Slow(t)
	theirs, ours := firing("critical", "<b>", "Mine."), firing("warning", "ours", "A. First step: Try ping.")

	for _, d := range amtemplate.Defaults() {
		t.Run(d.Name(), func(t *testing.T) {
			kind := "text"
			if strings.HasPrefix(d.Name(), "telegram") {
				kind = "html"
			}
			ourText, err := render(t, d.Name(), kind, d.File(), ours)
			if err != nil || !strings.HasPrefix(ourText, "WARNING pve: ours\n") || !strings.HasSuffix(ourText, runbook) {
				t.Fatalf("%v: %s", err, ourText)
			}

			for _, group := range [][]alert{{theirs}, {theirs.ended()}, {theirs, theirs, theirs.ended()}} {
				want, err := render(t, d.Name(), kind, nil, group...)
				if strings.Contains(want, "not defined") && newerService.MatchString(d.Name()) {
					t.Skip("this Alertmanager does not have the service")
				}
				if err != nil {
					t.Fatal(err)
				}
				if got, err := render(t, d.Name(), kind, d.File(), group...); err != nil || got != want {
					t.Errorf("%v: got\n%q, want\n%q", err, got, want)
				}

				// Alertmanager ends a list in Markdown with an empty line, which then follows each alert.
				withoutGaps := strings.NewReplacer("\n\n\nLabels:", "\n\nLabels:")
				mixed, err := render(t, d.Name(), kind, d.File(), append(group, ours)...)
				if rest, kept := strings.CutPrefix(withoutGaps.Replace(mixed), want); err != nil || !kept || strings.TrimSpace(rest) != ourText {
					t.Errorf("%v: with an alert of Quorate, got\n%q, want it after\n%q", err, mixed, want)
				}
			}
		})
	}
}

func TestMarkupStaysTextInTheDefaults(t *testing.T) {
	a := startWithDefaults(t)
	a.post(t, firing("warning", "<b>", "*a* & b First step: Try ping."))
	a.want(t, "WARNING pve: &lt;b&gt;\n"+since+"*a* &amp; b"+advice, "telegram.text", "slack.attachments.text")
	a.want(t, strings.ReplaceAll("WARNING pve: \\<b\\>\n"+since+"\\*a\\* & b"+advice, "\n", "\n\n"), "discord.embeds.description")
}
