package ammerge

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/notify"
)

const withoutRoutes = "route:\n  receiver: mine\nreceivers:\n  - {name: mine, email_configs: [{to: mine@example.com}]}\n"

func mergeTeams(t *testing.T, text string, lines ...string) *Result {
	t.Helper()
	d := &Delivery{Addresses: must(notify.ParseNotify(strings.Join(lines, "\n"))), HasMailServer: true}
	return must(Merge([]byte(text), Choice{Core: true, Delivery: d}, "."))
}

// mailboxesOf returns the names before the @ of those who get an alert, once for each mail.
func mailboxesOf(merged *Result, a alert) string {
	root := must(yamledit.Parse(merged.Text))
	var names []string
	for _, r := range must(amroute.Read(yamledit.Get(root, "route"))).Find(a) {
		for _, mail := range yamledit.Items(config{root: root}.receiver(r.Receiver()), "email_configs") {
			names = append(names, strings.TrimSuffix(yamledit.Text(mail, "to"), "@example.com"))
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func guestAlert(name, severity string, labels ...string) alert {
	a := alert{"alertname": name, "subject": "guests", "severity": severity, "cluster": "pve", "id": "qemu/100"}
	for _, label := range labels {
		key, value, _ := strings.Cut(label, "=")
		a[key] = value
	}
	return a
}

func TestEachAddressGetsEachAlertOfItsGuestsOnce(t *testing.T) {
	merged := mergeTeams(t, withoutRoutes,
		"admin@example.com", "tag:web admin@example.com",
		"tag:web web@example.com,both@example.com", "tag:Web web@example.com", "page tag:web night@example.com",
		"pool:shop both@example.com", "tag:db both@example.com",
		"tag:c++ cpp@example.com", "tag:a.b dot@example.com", "tag:web@lab lab@example.com")

	down := func(labels ...string) alert { return guestAlert("GuestDown", "critical", labels...) }
	for _, c := range []struct {
		alert alert
		want  string
	}{
		{down(), "admin"},
		{down("tags=web"), "admin both night web"},
		{down("tags=db;WEB;x", "resource_pool=shop"), "admin both night web"},
		{down("tags=x,web y"), "admin both night web"},
		{down("tags=web", "cluster=lab"), "admin both lab night web"},
		{down("tags=web-ci;myweb;web2", "resource_pool=shop2"), "admin"},
		{down("resource_pool=shop"), "admin both"},
		{down("resource_pool=Shop", "tags=shop"), "admin"},
		{down("tags=a.b;c++"), "admin cpp dot"},
		{down("tags=axb;c;cc"), "admin"},
		{guestAlert("VMDiskNearFull", "warning", "tags=web"), "admin both web"},
		{guestAlert(alerts.TeamsAlert, "critical", "tags=web"), "both night web"},
		{guestAlert(alerts.TeamsAlert, "critical", "tags=other"), ""},
		{guestAlert("OfTheUser", "critical", "tags=web"), "mine"},
		{alert{"alertname": "NodeDown", "subject": "quorum", "severity": "critical"}, "admin"},
		{alert{"alertname": "PagerTest", "subject": "quorum", "severity": "critical"}, "admin"},
		{alert{"alertname": "PagerTest", "subject": "quorum", "severity": "critical", TeamLabel: "tag:c++"}, "cpp"},
	} {
		if got := mailboxesOf(merged, c.alert); got != c.want {
			t.Errorf("%v goes to %q, want %q", c.alert, got, c.want)
		}
	}
}

func TestOnlyTheUpdatesAboutTheGuestsOfOneLostNodeAreCollected(t *testing.T) {
	root := must(yamledit.Parse(mergeTeams(t, withoutRoutes, "admin@example.com", "tag:web web@example.com").Text))
	tree := must(amroute.Read(yamledit.Get(root, "route")))
	for cause, want := range map[string]time.Duration{"NodeDown": 5 * time.Minute, "GuestStorageLost": time.Minute} {
		route := tree.Find(guestAlert(alerts.TeamsAlert, "critical", "tags=web", "cause="+cause))[0]
		isByNode := strings.Contains(yamledit.Canonical(route.Setting("group_by")), "node")
		if got := route.Duration("group_interval"); got != want || isByNode != (cause == "NodeDown") || route.Receiver() != "quorate-tag:web-critical" {
			t.Errorf("%s goes to %s each %s; by node: %t", cause, route.Receiver(), got, isByNode)
		}
	}
}

func TestTheUsersReceiverKeepsItsAlertsAndGetsNoneForTeams(t *testing.T) {
	if !mergeTeams(t, withoutRoutes, "page admin@example.com", "tag:web web@example.com").NeedsLastRoute {
		t.Error("the default receiver loses the warnings about guests, and the result does not say so")
	}
	withLastRoute := strings.Replace(withoutRoutes, "receivers:", "  routes:\n    - {}\nreceivers:", 1)
	merged := mergeTeams(t, withLastRoute, "tag:web web@example.com")
	if got := mailboxesOf(merged, guestAlert("GuestDown", "critical", "tags=web")); got != "mine web" || merged.NeedsLastRoute {
		t.Errorf("GuestDown goes to %q", got)
	}
	if got := mailboxesOf(mergeTeams(t, string(merged.Text)), guestAlert(alerts.TeamsAlert, "critical", "tags=web")); got != "" {
		t.Errorf("after the removal of the last team, its alert goes to %q", got)
	}
}

func TestATeamDoesNotMakeUpForTheAdministrator(t *testing.T) {
	if !mergeTeams(t, "route: {receiver: a}\nreceivers: [{name: a}]\n", "tag:web web@example.com").IsSilent {
		t.Error("nobody gets NodeDown, and the result does not say so")
	}
}

func TestARouteBeforeOursThatGetsTheAlertForTeamsIsNamed(t *testing.T) {
	first := string(mergeTeams(t, withoutRoutes, "admin@example.com").Text)
	warningsWith := func(matchers string) string {
		text := strings.Replace(first, "\n  routes:\n", "\n  routes:\n    - {receiver: mine, continue: true, matchers: ["+matchers+"]}\n", 1)
		return strings.Join(mergeTeams(t, text, "admin@example.com", "tag:web web@example.com").Warnings, "\n")
	}
	if got := warningsWith("severity = critical"); !strings.Contains(got, "give it the matcher alertname != GuestAffected") {
		t.Errorf("the warnings are %q", got)
	}
	if got := warningsWith("severity = critical, alertname != GuestAffected"); strings.Contains(got, "GuestAffected") {
		t.Errorf("after the advice: %q", got)
	}
}

func TestNoInhibitionTakesTheAlertForTeams(t *testing.T) {
	rule := must(rulesIn(alerts.Teams()))[0]
	if want := teamsAlert(); rule.Alert != want["alertname"] || rule.Labels["subject"] != want["subject"] || rule.Labels["severity"] != want["severity"] {
		t.Fatalf("the rule has the labels %v", rule.Labels)
	}

	root := must(yamledit.Parse(mergeTeams(t, withoutRoutes, "tag:web web@example.com").Text))
	for _, entry := range yamledit.Items(root, "inhibit_rules") {
		if must(amroute.ReadMatchers(entry, "target_")).MayMatch(teamsAlert()) {
			t.Errorf("our rule in line %d suppresses it", entry.Line)
		}
	}

	// Only the alert for teams has the label cause.
	const theirs = withoutRoutes + "inhibit_rules: [{source_matchers: [alertname = NodeDown], target_matchers: ['cause != \"\"'], equal: [node]}]\n"
	if losses := mergeTeams(t, theirs, "tag:web web@example.com").Losses; len(losses) != 1 || !strings.Contains(losses[0].Problem, alerts.TeamsAlert) {
		t.Errorf("the losses are %v", losses)
	}
	if losses := mergeTeams(t, theirs, "admin@example.com").Losses; losses != nil {
		t.Errorf("without teams, the losses are %v", losses)
	}
}
