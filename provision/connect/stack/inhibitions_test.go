package stack_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/advice"
)

func TestAdviceForAnInhibitionRuleThatLosesMessages(t *testing.T) {
	const (
		harmless = "  - {source_match: {alertname: InstanceDown}, target_match_re: {alertname: '.+'}, equal: [instance]}\n"
		harmful  = "  - source_match: {alertname: NoOrders}\n    target_match: {site: home}\n    equal: [instance]\n"
	)
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, withOwnRules(d, theirPrometheus)+"global: {external_labels: {site: home}}\n")
	d.edit("/etc/prometheus/mine.yml", "rules: [", "rules: [{alert: NoOrders, expr: sum(orders) == 0}, ")
	d.installTheirs(alertmanager, theirAlertmanager+"inhibit_rules:\n"+harmless+harmful)
	before := d.files()
	run := d.cluster("pve", 9921, topic)

	var refusal error
	try := func() error {
		refusal = d.try(&run)()
		return refusal
	}
	advice.Follow(t, "That keeps its effect on your own alerts", try, func(advice.Reason) {
		d.wantFiles(before)
		wantText(t, refusal.Error(), "rule number 2 can lose messages: your NoOrders suppresses Quorate's ")
		wantNoText(t, refusal.Error(), "number 1")
		d.edit(alertmanagerYML, harmful, regexp.MustCompile(`(?m)^ *- \{.*\n`).FindString(refusal.Error()))
	})
	d.wantValid()
	wantText(t, d.read(alertmanagerYML), harmless, "{alertname: NoOrders}")

	// A rule that is added later keeps nobody from removing Quorate.
	d.edit(alertmanagerYML, harmless, harmless+harmful)
	d.remove("pve", 9921)
}

func TestThePlanIsSilentAboutAHarmlessInhibitionRule(t *testing.T) {
	d := newDebian(t)
	d.installTheirs(prometheus, withOwnRules(d, theirPrometheus))
	d.installTheirs(alertmanager, theirAlertmanager+
		"inhibit_rules:\n  - {source_match: {alertname: InstanceDown}, target_match: {severity: warning}, equal: [instance]}\n")
	wantNoText(t, d.connect(d.cluster("pve", 9921, topic)), "your inhibition rule")
}

func TestTheAdviceAboutABundleFitsConnect(t *testing.T) {
	d := newDebian(t)
	config := withOwnRules(d, theirPrometheus) + pveExporterJob + "  - {job_name: consul}\n"
	d.installTheirs(prometheus, strings.Replace(config, "job_name: node", "job_name: hosts", 1))
	d.edit("/etc/prometheus/mine.yml", "rules: [", `rules: [{alert: Hot, expr: 'node_hwmon_temp_celsius{job="proxmox"} > 80'}, `)

	plan := d.connect(d.cluster("pve", 9921, topic))
	wantText(t, plan, "quorate bundle write ", "--beside=LIST", "your rule InstanceDown")
	wantNoText(t, plan, "--choose-names", "your rule Hot")
}
