package stack_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

var (
	teamGuestDown = []string{"alertname=GuestDown", "subject=guests", "severity=critical", "cluster=pve", "tags=prod;team-web"}
	teamDiskFills = []string{"alertname=ContainerDiskNearFull", "subject=guests", "severity=warning", "cluster=pve", "tags=team-web"}
)

// teamAdvice returns the text that a pattern finds in the section of the manual about teams.
func teamAdvice(t *testing.T, pattern string) string {
	t.Helper()
	page := string(must(os.ReadFile("../../../docs/guides/change-alerts.md")))
	_, section, _ := strings.Cut(page, "## Send a team its alerts\n")
	section, _, _ = strings.Cut(section, "\n## ")
	found := regexp.MustCompile(pattern).FindStringSubmatch(section)
	if found == nil {
		t.Fatalf("%s is missing in\n%s", pattern, section)
	}
	return found[1]
}

func (d *debian) addTeam(t *testing.T) {
	t.Helper()
	route := teamAdvice(t, "(?s)```\n(.*?)```")
	d.edit(alertmanagerYML, "\n  routes:\n", "\n  routes:\n"+route)
	d.edit(alertmanagerYML, "\nreceivers:\n", "\nreceivers:\n  - {name: web-team, webhook_configs: [{url: 'https://chat.example/web'}]}\n")
	if err := d.onUnit("reload", alertmanager); err != nil {
		t.Fatal(err)
	}
}

func TestTheManualsRouteForATeamTakesNoAlertFromOurReceivers(t *testing.T) {
	d := newDebian(t).withTools()
	d.connect(d.cluster("pve", 9921, topic))
	d.addTeam(t)

	wantRoutes := func() {
		d.wantReceivers("quorate-critical", nodeDown...)
		d.wantReceivers("web-team,quorate-critical", teamGuestDown...)
		d.wantReceivers("web-team,quorate-warning", teamDiskFills...)
	}
	wantRoutes()
	d.connect(d.cluster("pve", 9921))
	wantRoutes()
}

func TestTheManualsRoutesForATeamTakeNoAlertFromTheUsersReceivers(t *testing.T) {
	d := newDebian(t).withTools()
	d.installTheirs(prometheus, theirPrometheus)
	d.installTheirs(alertmanager, theirAlertmanager)
	d.edit(alertmanagerYML, "\nreceivers:\n", "\n    "+teamAdvice(t, "`(- .*?)`")+"\nreceivers:\n")
	d.addTeam(t)
	d.connect(d.cluster("pve", 9921))

	d.wantReceivers("oncall", nodeDown...)
	d.wantReceivers("team", quorumRisk...)
	d.wantReceivers("web-team,oncall", teamGuestDown...)
	d.wantReceivers("web-team,team", teamDiskFills...)
}
