package ammerge

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/ui"
)

// theirRules returns rules of a user. The first is a warning with the name of a critical alert of Quorate.
func theirRules() []alerts.Rule {
	critical, warning := map[string]string{"severity": "critical"}, map[string]string{"severity": "warning"}
	return []alerts.Rule{
		{Alert: "GuestDown", Expr: `count(pve_up == 0)`, Labels: warning},
		{Alert: "NodeDown", Expr: `up{job="servers"} == 0`, Labels: critical},
		{Alert: "TargetDown", Expr: `up == 0`, Labels: critical},
		{Alert: "NoOrders", Expr: `shop:orders == 0`, Labels: critical},
		{Alert: "HighLoad", Expr: `node_load1 > 9`, Labels: warning},
		{Record: "shop:orders", Expr: `sum(shop_orders)`},
	}
}

func lossesOf(rules string, sender Sender) []Loss {
	return must(sender.Losses(must(yamledit.Parse([]byte("inhibit_rules:\n" + rules + "\n")))))
}

func TestAMergeJudgesOnlyTheRulesOfTheUser(t *testing.T) {
	const rule = "inhibit_rules: [{source_match: {alertname: Mine}, target_match: {severity: warning}}]\n"
	for text, want := range map[string]int{sample("pasted"): 0, minimal + rule: 1} {
		if found := must(Merge(must(Merge([]byte(text), Choice{}, "")).Text, Choice{}, "")).Losses; len(found) != want {
			t.Errorf("want %d, got %v", want, found)
		}
	}
}

func TestHarmlessInhibitionRulesGetNoWord(t *testing.T) {
	rules := "- " + strings.Join([]string{
		`{source_match: {severity: critical}, target_match: {severity: warning}, equal: [alertname, cluster, service]}`,
		`{source_match: {severity: critical}, target_match: {severity: warning}, equal: [alertname, instance]}`,
		`{source_match: {severity: emergency}, target_match_re: {severity: 'critical|warning'}, equal: [alertname]}`,
		`{source_matchers: ['alertname="TargetDown"', 'job=~"node|vms"'], target_matchers: ['alertname!="TargetDown"'], equal: [instance]}`,
		`{source_match: {alertname: FromLoki}, target_match_re: {alertname: '.+'}, equal: [host]}`,
		`{source_match: {alertname: StorageFull}, target_match: {alertname: StorageAlmostFull}, equal: [id]}`,
		`{source_match: {alertname: UpsLowBattery}, target_match: {alertname: UpsOnBattery}}`,
		`{source_match: {alertname: InfoInhibitor}, target_match: {severity: info}}`,
		`{source_match: {alertname: RouterDown}, target_match_re: {instance: 'web.*'}}`,
		`{source_match: {alertname: RouterDown}, target_match: {cluster: kubernetes}}`,
		`{source_match: {alertname: RouterDown}, target_match: {job: blackbox}}`,
		`{source_match: {alertname: UpsOnBattery}, target_matchers: [subject = hardware]}`,
		`{source_match: {alertname: StorageFull}, target_match: {alertname: StorageNearFull}, equal: [cluster, node, storage]}`,
	}, "\n- ")

	core := must(rulesIn(alerts.Core()))
	for _, sender := range []Sender{{Ours: core}, {Ours: core, Theirs: theirRules()[1:], Clusters: []string{"pve"}}, {Ours: must(rulesIn(alerts.Rules()))}} {
		for _, loss := range lossesOf(rules, sender) {
			t.Errorf("with %d rules of Quorate and %d of the user: %v", len(sender.Ours), len(sender.Theirs), loss)
		}
	}
}

func TestARuleThatLosesAMessageIsNamedAndItsRepairWorks(t *testing.T) {
	sender := Sender{Ours: must(rulesIn(alerts.Core())), Theirs: theirRules(), Clusters: []string{"pve"}, External: map[string]string{"site": "home"}}
	for rule, want := range map[string]string{
		`{source_match: {alertname: NodeDown}, target_match_re: {alertname: '.+'}, equal: [instance]}`: "number 1 can lose messages: " +
			"Quorate's NodeDown suppresses Quorate's ClusterQuorumLost, and Quorate's NodeDown suppresses your NoOrders",
		`{source_match: {alertname: NodeDown}, target_match: {job: '', severity: critical}, equal: [node]}`:   "NodeDown suppresses Quorate's",
		`{source_matchers: [severity = critical], target_matchers: [severity = warning], equal: [host]}`:      "suppresses your GuestDown",
		`{source_matchers: [severity = critical], target_matchers: [severity = warning], equal: [alertname]}`: "Quorate's GuestDown suppresses your GuestDown",
		`{source_matchers: ['{alertname="NoOrders"}'], target_matchers: ['job !~ "a,b"'], equal: [instance]}`: "your NoOrders suppresses Quorate's",
		`{source_match: {alertname: TargetDown}, target_match: {site: home}, equal: [site]}`:                  "your TargetDown suppresses Quorate's",
		`{source_match: {alertname: FromLoki}, target_match: {cluster: pve}}`:                                 "your alert suppresses Quorate's",
		`{source_match: {alertname: StorageFull}, target_match: {alertname: BackupFailed}}`:                   "StorageFull suppresses Quorate's BackupFailed",
		`{source_match: {alertname: StorageFull}, target_match: {alertname: GuestBackupOld}, equal: [node]}`:  "StorageFull suppresses Quorate's GuestBackupOld",
		`{source_matchers: [subject = quorum], target_matchers: [severity = warning], equal: [cluster]}`:      "suppresses Quorate's",
	} {
		const next = "\n    - {source_match: {a: b}, target_match: {a: c}}"
		found := lossesOf("    - "+rule+next, sender)
		if len(found) != 1 || !strings.Contains(found[0].Problem, want) {
			t.Errorf("%s\nwant %q, got %v", rule, want, found)
			continue
		}

		_, printed, _ := strings.Cut(found[0].String(), "\n")
		for _, pasted := range []string{printed, ui.Fold(printed+"\n", 60)} {
			if left := lossesOf(pasted+next, sender); left != nil {
				t.Errorf("after pasting\n%s\n%v", pasted, left)
			}
		}
	}
}

func TestTheRepairKeepsTheRuleForAlertsOfTheUserWithASubject(t *testing.T) {
	const rule = "- {source_match: {alertname: Mine}, target_match: {severity: warning}}"
	const start = "- {source_match: {alertname: Mine}, target_match: {severity: warning}, target_matchers: "
	sender := Sender{Ours: must(rulesIn(alerts.Core()))}
	if got, want := lossesOf(rule, sender)[0].Repaired, start+`[subject = ""]}`; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}

	sender.Theirs = []alerts.Rule{{Alert: "CertificateExpires", Expr: "min by (subject) (days) < 7"}}
	if got := lossesOf(rule, sender)[0].Repaired; !strings.HasPrefix(got, start+`[subject !~ "backups|`) {
		t.Errorf("got %s", got)
	}
}
