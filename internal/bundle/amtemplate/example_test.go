package amtemplate_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/test/mailserver"
)

func TestAMessageLinksToThePageOfItsCluster(t *testing.T) {
	am := startWithTheExample(t)
	ofTheFullSet := firing("critical", "a", "A. First step: Try ping.")
	labelled := firing("critical", "b", "B. First step: Try ping.")
	labelled.Labels["cluster"] = "lab"
	labelled.Labels["status_page"] = "https://proxy/lab/"

	am.post(t, ofTheFullSet)
	am.wantShort(t, []string{"Status page: http://pve_1:9921/\n"}, "mail.text/plain")
	am.post(t, labelled)
	am.wantShort(t, []string{"Status page: https://proxy/lab/\n"}, "mail.text/plain")
}

func TestAMessageLinksToThePageOfItsGuestOrNode(t *testing.T) {
	am := startWithTheExample(t)
	for name, c := range map[string]struct{ id, vmid, node, want string }{
		"guest":     {id: "lxc/101", node: "pve3", want: "?guest=101"},
		"migration": {vmid: "102", node: "pve3", want: "?guest=102"},
		"node":      {id: "storage/pve3/nas", node: "pve3", want: "?node=pve3"},
		"odd":       {node: "a&b c"},
	} {
		a := firing("critical", name, "A. First step: Try ping.")
		a.Labels["alertname"] = name
		a.Labels["status_page"] = "https://" + name + "/"
		a.Labels["id"] = c.id
		a.Labels["vmid"] = c.vmid
		a.Labels["node"] = c.node

		am.post(t, a)
		am.wantShort(t, []string{"Status page: https://" + name + "/" + c.want + "\n"}, "mail.text/plain")
	}
}

// The default link is to the web interface of Alertmanager, which Debian 12's package lacks.
func TestTheTitleInSlackLinksToTheStatusPage(t *testing.T) {
	example := string(must(os.ReadFile(examplesDir + "alertmanager.yml")))
	block, _, _ := strings.Cut(example[strings.Index(example, "    #slack_configs:"):], "\n\n")
	am := startWithTheExample(t, block, strings.NewReplacer("    #", "    ", "https://hooks.slack.com/services/YOUR/WEBHOOK", "MOCK/slack").Replace(block))

	am.post(t, ofTheCore("critical", "a"))
	am.want(t, "http://"+must(os.Hostname())+":9921/", "slack.attachments.title_link")
}

func TestTheRunbookOfAUserIsNoStatusPage(t *testing.T) {
	am := startWithTheExample(t)
	own := firing("critical", "a", "A.")
	delete(own.Labels, "subject")
	own.Annotations["runbook_url"] = "https://wiki/runbooks/DiskFull"

	am.post(t, own)
	am.wantShort(t, []string{"Status page: http://" + must(os.Hostname()) + ":9921/\n"}, "mail.text/plain")
}

func TestAMailNamesTheClusterOfEachAlert(t *testing.T) {
	am := startWithTheExample(t, "group_by: [cluster, alertname]", "group_by: [alertname]")
	ended, other := ofTheCore("critical", "a").ended(), ofTheCore("critical", "b")
	other.StartsAt = other.StartsAt.Add(-time.Minute)
	ended.Labels["cluster"] = "lab"
	other.Labels["cluster"] = "lab"

	am.post(t, ofTheCore("critical", "a"), other, ended) // an end is sent only once, so it comes last
	am.wantMail(t, "CRITICAL pve: a; lab: b (1 other no longer reported)",
		mailAbout("a")+"\n\nOther alerts:\n- lab: More about b.\n\nNo longer reported:\n- lab: a")
}

// Users keep their alertmanager.yml when `make install` replaces the template.
func TestAReceiverWithItsOwnLinkKeepsItsMail(t *testing.T) {
	am := newAlertmanager(t)
	am.start(t, `templates: [`+amtemplate.Path+`]
route: {receiver: admin, group_wait: 0s}
receivers:
  - name: admin
    email_configs:
      - to: me@example.com
        from: alertmanager@example.com
        smarthost: `+mailserver.Server{Receive: am.storeMail}.Start(t)+`
        require_tls: false
        headers: {Subject: '{{ template "quorate.mail.subject" . }}'}
        html: ''
        text: |
          {{ template "quorate.mail.body" . }}

          Status page: {{ .ExternalURL | reReplaceAll ":[0-9]+$" ":9921/" }}
`)
	am.post(t, ofTheCore("warning", "a"))
	am.wantMail(t, "WARNING pve: a", mailAbout("a"))
}

// A template cuts a first step that leaves no room for the rest. The default texts have the least room, and Discord has the most escapes.
func TestEachChatGetsTheWholeFirstStepOfEachAlert(t *testing.T) {
	const own = `route: {receiver: all, group_by: [alertname], group_wait: 0s}
receivers:
  - name: all
    discord_configs: [{webhook_url: MOCK/discord}]
    telegram_configs: [{bot_token: k, chat_id: 1, api_url: MOCK/telegram}]
    slack_configs: [{api_url: MOCK/slack}]
`
	for _, set := range []bundle.RuleSet{bundle.CoreRules, bundle.FullRules} {
		t.Run(string(set), func(t *testing.T) {
			am := newAlertmanager(t)
			am.start(t, "templates: [templates/slack.tmpl, templates/defaults/*.tmpl]\n"+own)

			rules := bundleRules(set)
			delete(rules, "") // a recording rule
			for _, rule := range rules {
				a := new(outage).fire(t, rule, map[string]string{"id": "qemu/999999999", "node": "pve1", "ceph_daemon": "osd.10"})
				_, step, _ := strings.Cut(a.Annotations["description"], amtemplate.FirstStep)
				if step = strings.Join(strings.Fields(step), " "); step == "" {
					t.Errorf("%s has no first step", rule.Alert)
				}

				am.post(t, a)
				for _, field := range []string{"telegram.text", "discord.embeds.description", "slack.attachments.text"} {
					am.wantShort(t, []string{amtemplate.FirstStep + strings.ReplaceAll(step, `\`, ""), "/runbooks/" + rule.Alert}, field)
				}
			}
		})
	}
}
