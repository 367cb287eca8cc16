package amtemplate_test

import (
	"bytes"
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/test/mailserver"
)

var update = flag.Bool("update", false, "write examples/quorate.tmpl instead of comparing it")

const examplesDir = "../../../examples/"

func TestTheExampleTemplateIsCurrent(t *testing.T) {
	const path = examplesDir + "quorate.tmpl"
	if *update {
		if err := os.WriteFile(path, amtemplate.File(), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	if !bytes.Equal(must(os.ReadFile(path)), amtemplate.File()) {
		t.Errorf("%s is not current: run `make docs`", path)
	}
}

// startWithTheExample starts an Alertmanager with examples/alertmanager.yml. It sends at once, and has the templates of a bundle.
// edits are pairs of an old and a new text.
func startWithTheExample(t *testing.T, edits ...string) *alertmanager {
	t.Helper()
	a := newAlertmanager(t)
	a.start(t, strings.NewReplacer(append(edits,
		"/usr/local/share/quorate/quorate.tmpl", amtemplate.Path,
		"group_wait: 30s", "group_wait: 0s",
		"group_interval: 1m", "group_interval: 100ms",
		"mail.example.com:587", mailserver.Server{Receive: a.storeMail}.Start(t),
		"# require_tls", "require_tls",
	)...).Replace(string(must(os.ReadFile(examplesDir+"alertmanager.yml")))))
	return a
}

const publicRunbook = "https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md"

// ofTheCore returns an alert as the core makes it, with the first step in its description.
func ofTheCore(severity, summary string) alert {
	a := firing(severity, summary, "More about "+summary+". First step: Try ping.")
	delete(a.Annotations, "first_step")
	a.Annotations["runbook_url"] = publicRunbook
	return a
}

// wantMail waits for a mail of the example. text is without the last line, which has the link to the status page.
func (a *alertmanager) wantMail(t *testing.T, subject, text string) {
	t.Helper()
	a.want(t, subject, "mail.subject")
	a.want(t, text+"\n\nStatus page: http://"+must(os.Hostname())+":9921/\n", "mail.text/plain")
	a.want(t, "", "mail.text/html")
}

func mailAbout(summary string) string {
	return since + "\nMore about " + summary + ".\n\nFirst step: Try ping.\n\nRunbook: " + publicRunbook
}

func TestAMailNamesTwoAlertsAndCountsNoEndedOneAsFiring(t *testing.T) {
	am := startWithTheExample(t)
	a, b, c := ofTheCore("critical", "a"), ofTheCore("critical", "b"), ofTheCore("critical", "c")
	a.StartsAt = a.StartsAt.Add(-time.Minute)
	b.StartsAt = a.StartsAt

	am.post(t, a, b, c)
	am.wantMail(t, "CRITICAL pve: c; a (and 1 more)", mailAbout("c")+"\n\nOther alerts:\n- More about a.\n- More about b.")

	am.post(t, a.ended())
	am.wantMail(t, "CRITICAL pve: c; b (1 other no longer reported)", mailAbout("c")+"\n\nOther alerts:\n- More about b.\n\nNo longer reported:\n- a")

	am.post(t, b.ended(), c.ended())
	am.wantMail(t, `No longer reported: "pve: c"; "b"`, "Reported from Mar 1 03:12 UTC to Mar 1 04:12 UTC.\n\n"+
		"An alert also ends if Prometheus has no data for it. To confirm the repair, open the status page.\n\nNo longer reported:\n- b\n- c")
}

func TestAMailAboutAWarningWithoutACluster(t *testing.T) {
	am := startWithTheExample(t)
	warning := ofTheCore("warning", "a")
	delete(warning.Labels, "cluster")

	am.post(t, warning)
	am.wantMail(t, "WARNING a", mailAbout("a"))
}

func TestAChangedLabelIsNoEndInTheSubject(t *testing.T) {
	am := startWithTheExample(t)
	before, after := ofTheCore("critical", "a"), ofTheCore("critical", "a")
	after.Labels["node"] = "pve2"

	am.post(t, after, before.ended())
	am.wantMail(t, "CRITICAL pve: a", mailAbout("a"))
}

func TestNamesStayTextInTheSubject(t *testing.T) {
	am := startWithTheExample(t)
	first, second := ofTheCore("critical", "a\r\nBcc: x@example.com"), ofTheCore("critical", "{{ .Status }} <ü>\r\nCc: y@example.com")
	second.StartsAt = second.StartsAt.Add(-time.Minute)

	am.post(t, first, second)
	am.want(t, "CRITICAL pve: a Bcc: x@example.com; {{ .Status }} <ü> Cc: y@example.com", "mail.subject")
}

func TestAMailAboutAnAlertOfTheUserHasItsLabels(t *testing.T) {
	am := startWithTheExample(t)
	am.post(t, alert{Labels: map[string]string{"alertname": "InstanceDown", "instance": "printer"}, StartsAt: firing("", "", "").StartsAt})
	am.wantMail(t, "[FIRING:1] InstanceDown (printer)", "Firing:\nLabels:\n - alertname = InstanceDown\n - instance = printer\nAnnotations:\nSource: \n")
}

// A user turns the heartbeat on as chapter 1 says, in a file with Alertmanager's default of 5 minutes between the messages of a group.
func TestTheHeartbeatOfTheExampleKeepsItsPaceInAnotherFile(t *testing.T) {
	text := string(must(os.ReadFile(examplesDir + "alertmanager.yml")))
	text = strings.Replace(text, "\n  group_interval: 1m\n", "\n  group_interval: 5m\n", 1)
	text = regexp.MustCompile(`#( *discord_configs: \[)`).ReplaceAllString(text, "$1")

	var config struct{ Route yaml.Node }
	if err := yaml.Unmarshal([]byte(text), &config); err != nil {
		t.Fatal(err)
	}

	route := must(amroute.Read(&config.Route)).Find(amroute.Labels{"alertname": "Heartbeat"})[0]
	if got := route.Duration("group_interval"); got != time.Minute {
		t.Errorf("the heartbeat is sent every %s, want 1m", got)
	}
}
