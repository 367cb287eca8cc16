package acceptance

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// oddName has the markup of each service, and a mention.
const oddName = "a_b*<c>@channel"

// withChats follows chapter 1 for Slack, Telegram and Discord: it removes the # from the lines of their blocks, and deletes email_configs.
func withChats(t *testing.T, config string) string {
	t.Helper()
	for _, service := range []string{"slack", "telegram", "discord"} {
		block := regexp.MustCompile(`    #` + service + `_configs:\n(    #.*\n)+`).FindString(config)
		if block == "" {
			t.Fatalf("the configuration has no block for %s", service)
		}
		config = strings.Replace(config, block, regexp.MustCompile(`(?m)^    #`).ReplaceAllString(block, "    "), 1)
	}
	return regexp.MustCompile(`    email_configs:\n(      .*\n|\n)+`).ReplaceAllString(config, "")
}

// startChatAlertmanager runs the example with all chats of the manual that Debian 12's Alertmanager can reach, and returns its address.
func startChatAlertmanager(t *testing.T) (address string, chats []*chat) {
	t.Helper()
	slack := startChat(t, "Slack", "ok", showInSlack)
	telegram := startChat(t, "Telegram", `{"ok": true, "result": {"message_id": 1, "chat": {"id": 1}}}`, showInTelegram)
	discord := startChat(t, "Discord", "", showInDiscord)
	ntfy := startChat(t, "ntfy", `{"id": "a"}`, showInNtfy)

	config := withChats(t, readExample(t, "alertmanager.yml"))
	config = strings.Replace(config, "    discord_configs:", manualBlock(t, "guides/addresses.md", "A receiver for ntfy"), 1)
	config = strings.NewReplacer(
		"/usr/local/share/quorate/quorate.tmpl", write(t, "quorate.tmpl", readExample(t, "quorate.tmpl")),
		"https://hooks.slack.com", slack.url,
		"https://discord.com", discord.url,
		"https://ntfy.sh", ntfy.url,
	).Replace(config)
	if strings.Contains(regexp.MustCompile(`#.*`).ReplaceAllString(config, ""), "https://") {
		t.Fatalf("a receiver has the URL of a real service:\n%s", config)
	}

	config += readExample(t, "../alerts/core-inhibit-rules.yml") + fmt.Sprintf("global: {telegram_api_url: %q}\n", telegram.url)
	return startAlertmanagerOnMonitor(t, config), []*chat{slack, telegram, discord, ntfy}
}

// wantInEach waits for a message with a title in each chat. Its text must match each pattern, and have no markup.
func wantInEach(t *testing.T, chats []*chat, title string, patterns ...string) {
	t.Helper()
	for _, c := range chats {
		message := c.await(t, title)
		if strings.Contains(message, markup) {
			t.Errorf("%s does not show all as text", c.name)
		}
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).MatchString(message) {
				t.Errorf("the message in %s lacks %s", c.name, pattern)
			}
		}
	}
}

func TestTheChatsOfChapter1GetTheWordsOfTheMail(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	const (
		firstCrashed = 200
		crashed      = 40
	)
	site := newTokenSite(t, pvesim.Options{Nodes: 3, HAPace: 1}, 0) // the failover must come long after the message
	guests := []pvesim.Guest{{VMID: 103, Node: 3, Name: oddName}, {VMID: 104, Node: 3, Name: "ci-runner"}}
	for i := range crashed {
		g := pvesim.Guest{VMID: firstCrashed + i, Node: 1 + i%2, Name: fmt.Sprintf("app-%d.prod.example.com", i), OnBoot: true}
		if i == 0 {
			g.Name = oddName
		}
		guests = append(guests, g)
	}
	for _, g := range guests {
		if err := site.AddVM(g); err != nil {
			t.Fatal(err)
		}
	}
	if err := site.AddHAResource(pvesim.HAResource{SID: "vm:103"}); err != nil {
		t.Fatal(err)
	}
	site.startExporter(t)

	alertmanager, chats := startChatAlertmanager(t)
	job := strings.NewReplacer("rule_files: [core.yaml]\n", "", "localhost:9921", strings.TrimPrefix(site.exporter.url, "http://")).Replace(site.job)
	site.prometheus = prom.Direct(startMailingPrometheus(t, readExample(t, "../alerts/core.yaml"), job, alertmanager), "")
	site.awaitSeries(t, `sum(pve_onboot_status) == 40 and sum(pve_up{id=~"qemu/.+"}) == 42`)

	const links = `\n+Runbook: https://\S+\.md\n(?s:.*)Status page: http://monitor:9921/(\?node=pve\d)?$`
	odd := regexp.QuoteMeta("(" + oddName + ")")

	for i := range crashed {
		site.KillGuest(firstCrashed + i)
	}
	wantInEach(t, chats, `CRITICAL pve: Guest vm:2\d\d \S+ does not run \(and 39 more\)`,
		"vm:200 "+odd, `\n… and \d+ more\n`, `\nFirst step: [^…\n]+\.`+links)

	site.awaitSeries(t, `pve_ha_state{id="qemu/103", state="started"} == 1`)
	for i := 1; i < crashed; i++ {
		site.StartGuest(firstCrashed + i)
	}
	wantInEach(t, chats, `CRITICAL pve: Guest vm:200 `+odd+` does not run`, `\nNo longer reported:\n`, `\nFirst step: [^…\n]+\.`+links)

	site.StartGuest(firstCrashed)
	if err := site.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	wantInEach(t, chats, `No longer reported: "pve: Guest vm:200 `+odd+` does not run"`,
		`To confirm the repair, open the status page\.\n+Status page: http://monitor:9921/\?guest=200$`)

	mail := strings.NewReplacer("Subject: ", "", "db1", oddName).Replace(manualBlock(t, "01-token.md", "What a mail says"))
	for _, c := range chats {
		if got := c.await(t, "CRITICAL pve: Node pve3 .*"); comparableMail(got) != comparableMail(mail) {
			t.Errorf("%s lacks the words of the mail:\n%s", c.name, mail)
		}
	}
}

func TestEachChatShowsANameAsTextAndLinksToItsCluster(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	alertmanager, chats := startChatAlertmanager(t)

	annotations := fmt.Sprintf(`{summary: %q, description: "%[1]s fails. First step: Start it."}`, oddName)
	rules := "groups:\n- name: a\n  interval: 15s\n  rules:\n"
	for _, cluster := range []string{"pve", "lab"} {
		rules += fmt.Sprintf("  - {alert: Fault, expr: vector(1), labels: {cluster: %s, subject: quorum, severity: warning}, annotations: %s}\n",
			cluster, annotations)
	}
	config := fmt.Sprintf("%s\n  alertmanagers: [{static_configs: [{targets: [%q]}]}]\nrule_files: [%q]\n",
		manualBlock(t, "guides/addresses.md", "Link to another status page"), alertmanager, writePaced(t, "rules.yaml", rules))
	startDaemon(t, "prometheus", "--config.file="+writePaced(t, "prometheus.yml", config), "--storage.tsdb.path="+t.TempDir(),
		"--web.listen-address="+testkit.Address(t), "--rules.alert.resend-delay=1s")

	odd := regexp.QuoteMeta(oddName)
	text := odd + ` fails\.\n+First step: Start it\.\n+Status page: `
	wantInEach(t, chats, "WARNING pve: "+odd, text+"http://monitor:9921/$")
	wantInEach(t, chats, "WARNING lab: "+odd, text+"http://monitor:9931/$")
}
