package amtemplate_test

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	since   = "Reported since Mar 1 03:12 UTC.\n"
	runbook = "http://pve_1:9921/runbooks/NodeDown"
	advice  = "\nFirst step: Try ping.\nRunbook: " + runbook
)

func firing(severity, summary, description string) alert {
	return alert{
		Labels:      map[string]string{"alertname": "A", "cluster": "pve", "subject": "quorum", "severity": severity, "id": summary},
		Annotations: map[string]string{"summary": summary, "description": description, "first_step": "Try ping.", "runbook_url": runbook},
		StartsAt:    time.Date(2024, 3, 1, 3, 12, 0, 0, time.UTC),
	}
}

func (a alert) ended() alert {
	a.EndsAt = a.StartsAt.Add(time.Hour)
	return a
}

func TestEachServiceGetsTheFaultAndItsEnd(t *testing.T) {
	a := startAlertmanager(t)
	down := firing("critical", "Node pve3 is down (pve)", " HA restarts\nvm:103 (db1).\n First step: Try ping.")
	a.post(t, down)
	title, text := "CRITICAL Node pve3 is down (pve)", since+"HA restarts vm:103 (db1)."+advice
	a.want(t, title, "mail.subject", "slack.attachments.title", "slack.attachments.fallback", "discord.embeds.title",
		"opsgenie.message", "pagerduty.payload.summary", "victorops.entity_display_name")
	a.want(t, text, "mail.text/plain", "slack.attachments.text", "slack.attachments.footer", "opsgenie.description",
		"pagerduty.payload.custom_details.description", "victorops.state_message")
	a.want(t, title+"\n"+text, "telegram.text")
	a.want(t, strings.ReplaceAll(title+"\n"+text, "\n", "\n\n"), "webex.markdown")
	a.want(t, "danger", "slack.attachments.color")

	a.post(t, down.ended())
	a.want(t, `No longer reported: "Node pve3 is down (pve)"
Reported from Mar 1 03:12 UTC to Mar 1 04:12 UTC.
An alert also ends if Prometheus has no data for it. To confirm the repair, open the status page.`, "telegram.text")
	a.want(t, "#808080", "slack.attachments.color")
}

func TestTheEndOfAnEventIsNoRepair(t *testing.T) {
	a := startAlertmanager(t)
	reset := firing("warning", "Node pve3 was reset", "")
	reset.Labels["subject"] = "boot"
	a.post(t, reset)
	a.want(t, "WARNING pve: Node pve3 was reset", "mail.subject")
	a.post(t, reset.ended())
	a.want(t, `Notice expired: "pve: Node pve3 was reset"`, "mail.subject")
	a.want(t, "This event was reported at Mar 1 03:12 UTC. Its alert ends after a fixed time, also if the cause is not repaired.", "mail.text/plain")
}

func TestAGroupIsAboutItsNewestSevereAlert(t *testing.T) {
	a := startAlertmanager(t)
	old, severe, warning := firing("critical", "a", "A."), firing("critical", "b", "B."), firing("warning", "c", "C.")
	old.StartsAt = old.StartsAt.Add(-time.Minute)
	warning.StartsAt = warning.StartsAt.Add(time.Minute)
	a.post(t, old, severe, warning)
	a.want(t, "CRITICAL pve: b (and 2 more)\n"+since+"B."+advice+"\n\nOther alerts:\n- a\n- c", "telegram.text")
	a.post(t, old.ended())
	a.want(t, "CRITICAL pve: b (and 1 more)\n"+since+"B."+advice+"\n\nOther alerts:\n- c\n\nNo longer reported:\n- a", "telegram.text")
}

func TestAChangedLabelIsNoEnd(t *testing.T) {
	a := startAlertmanager(t)
	before, after := firing("warning", "a", "A."), firing("critical", "a", "A.")
	a.post(t, before, after)
	a.want(t, "CRITICAL pve: a (and 1 more)", "mail.subject")
	a.post(t, before.ended())
	a.want(t, since+"A."+advice, "mail.text/plain")
}

func TestAnAlertWithoutAnnotationsIsSent(t *testing.T) {
	a := startAlertmanager(t)
	a.post(t, alert{Labels: map[string]string{"alertname": "Test", "cluster": `a(\E`}, StartsAt: firing("", "", "").StartsAt})
	a.want(t, "a(\\E: Test\n"+strings.TrimSpace(since), "telegram.text")
}

func TestAlertsOfTheUserKeepTheirLabelsInAChat(t *testing.T) {
	a := startAlertmanager(t)
	start := firing("", "", "").StartsAt
	a.post(t, alert{Labels: map[string]string{"alertname": "Down", "instance": "printer"}, StartsAt: start},
		alert{Labels: map[string]string{"alertname": "Down", "instance": "scanner"}, StartsAt: start.Add(-time.Minute)})
	a.want(t, "Down (and 1 more)\n"+since+"instance=printer\n\nOther alerts:\n- Down scanner", "telegram.text")
}

func TestAlertsOfTheUserWithOneSummaryKeepTheirLabels(t *testing.T) {
	a := startAlertmanager(t)
	down := func(instance string) alert {
		return alert{
			Labels:      map[string]string{"alertname": "Down", "instance": instance},
			Annotations: map[string]string{"summary": "A host is down"},
			StartsAt:    firing("", "", "").StartsAt,
		}
	}
	printer, scanner := down("printer"), down("scanner")
	scanner.StartsAt = scanner.StartsAt.Add(-time.Minute)

	a.post(t, printer, scanner)
	a.want(t, "A host is down (and 1 more)\n"+since+"instance=printer\n\nOther alerts:\n- A host is down scanner", "telegram.text")
	a.post(t, printer.ended(), scanner.ended())
	a.wantShort(t, []string{`No longer reported: "A host is down"`, "\ninstance=printer\n", "\n- A host is down scanner"}, "telegram.text")
}

// A user's route need not group by cluster, and two clusters can have nodes and guests of the same names.
func TestAnAlertOfAnotherClusterHasThatName(t *testing.T) {
	a := startAlertmanager(t)
	inLab := func(summary string) alert {
		other := firing("warning", summary, "")
		other.Labels["cluster"] = "lab_1"
		return other
	}

	a.post(t, firing("critical", "a", "A."), inLab("b"), inLab("a").ended())
	a.want(t, "CRITICAL pve: a (and 1 more)\n"+since+"A."+advice+"\n\nOther alerts:\n- lab_1: b\n\nNo longer reported:\n- lab_1: a", "telegram.text")
	a.wantShort(t, []string{"- lab_1: b"}, "discord.embeds.description")
}

func TestMarkupStaysText(t *testing.T) {
	const (
		plain    = "<!here> & *a_b* [x](y) `c` \\ @all ü"
		html     = "&lt;!here&gt; &amp; *a_b* [x](y) `c` \\ @all ü"
		markdown = "\\<!here\\> & \\*a\\_b\\* \\[x\\](y) \\`c\\` \\\\ @\u2060all ü"
	)
	a := startAlertmanager(t)
	a.post(t, firing("warning", plain+"\r\n", plain))
	a.want(t, "WARNING pve: "+plain, "mail.subject")
	noMention := strings.Replace(html, "@", "@\u2060", 1)
	a.want(t, "WARNING pve: "+noMention+"\n"+since+noMention+advice, "telegram.text")
	a.want(t, "HTML", "telegram.parse_mode")
	a.want(t, "WARNING pve: "+html, "slack.attachments.title")
	a.want(t, since+html+advice, "slack.attachments.text")
	a.want(t, "pretext", "slack.attachments.mrkdwn_in")
	a.want(t, "WARNING pve: "+markdown, "discord.embeds.title")
	a.want(t, strings.ReplaceAll(since+markdown+advice, "\n", "\n\n"), "discord.embeds.description")
	link := `<a href="` + runbook + `">` + runbook + "</a>"
	a.want(t, strings.NewReplacer("\n", "<br>\n", runbook, link).Replace(since+html+advice), "mail.text/html")
}

func TestALongMessageKeepsItsFirstStepAndCountsAllAlerts(t *testing.T) {
	a := startAlertmanager(t)
	all := []alert{firing("critical", strings.Repeat("ü", 500), strings.Repeat("😀<", 3000))}
	for i := range 60 {
		all = append(all, firing("warning", fmt.Sprint(strings.Repeat(`_"`, 15), i), ""))
	}
	a.post(t, all...)
	a.want(t, "CRITICAL pve: "+strings.Repeat("ü", 68)+"… (and 60 more)", "discord.embeds.title")
	limits := map[string]int{"telegram.text": 1400, "discord.embeds.description": 1400, "slack.attachments.text": 1400, "slack.attachments.footer": 1024}
	for name, limit := range limits {
		poll.Eventually(t, func() error {
			if text := a.text(name); !strings.HasSuffix(text, fmt.Sprintf("… and %d more", 60-strings.Count(text, "\n- "))) {
				return fmt.Errorf("%s does not count all alerts: %s", name, text)
			}
			return nil
		})
		text := a.text(name)
		if n := len(text); n > limit || !strings.Contains(text, "First step: Try ping.") || strings.Contains(text, "\uFFFD") {
			t.Errorf("%s has %d bytes: %s", name, n, text)
		}
	}
}

func TestAMessageFitsIfEachOfItsPartsIsLong(t *testing.T) {
	a := startAlertmanager(t)
	long := firing("critical", strings.Repeat("a ", 999), strings.Repeat("b ", 999))
	long.Annotations["first_step"] = strings.Repeat("c ", 999)
	long.Annotations["runbook_url"] = strings.Repeat("d", 234) // the longest that Pushover gets
	older := firing("critical", "z is critical", "")
	older.StartsAt = older.StartsAt.Add(-time.Minute)
	all := []alert{long, older}
	for i := range 200 {
		all = append(all, firing("warning", fmt.Sprint(i), ""))
	}
	a.post(t, all...)

	for _, name := range []string{"telegram.text", "webex.markdown"} {
		a.wantShort(t, []string{"(and 201 more)", "b b", "First step: c c", "Runbook: d", "- z is critical"}, name)
	}
	a.wantShort(t, []string{"b b", "First step: c c", "Runbook: d"}, "slack.attachments.footer")
}

func TestAlertmanagerAcceptsTheFieldsOfServicesWithoutAMock(t *testing.T) {
	testkit.Slow(t)
	cmd := exec.CommandContext(t.Context(), "amtool", "check-config")
	cmd.Stdin = strings.NewReader("route: {receiver: all}\nreceivers:\n  - name: all\n" +
		receiver("pushover", "user_key: k, token: k") + receiver("sns", "topic_arn: a") + receiver("wechat", "api_secret: k, corp_id: c"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func TestTheFileDefinesOnlyOwnNamesAndAllThatFieldsUse(t *testing.T) {
	file := string(amtemplate.File())
	if strings.Count(file, `define "`) != strings.Count(file, `define "quorate.`) {
		t.Error("a template could replace one of the user")
	}
	for _, name := range regexp.MustCompile(`"quorate\.[^"]*"`).FindAllString(fmt.Sprint(Fields()), -1) {
		if !strings.Contains(file, "define "+name) {
			t.Errorf("%s is not defined", name)
		}
	}
}
