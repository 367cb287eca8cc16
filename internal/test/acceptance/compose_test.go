package acceptance

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	upgradeCompose = normal.ComposeCommand
	pbsToken       = "monitor@pbs!quorate=5d1f7c0e-92ab-4e63-8f10-7be4a9c3d251"
)

func TestLabComposeOnANewDebian(t *testing.T) {
	testkit.ReleaseOnly(t)
	s := newComposeSite(t)
	s.cluster.SetConfig(105, "tags", "web")
	team := &chat{name: "the team's ntfy"}
	serveUntilTheEnd(t, s.listen(t, otherAddress+":80"), team.handler(t, `{"id": "a"}`, showInNtfy))

	s.pull(t, "../../..")
	s.run(t, guideCommand(t, composeHeading, "install"))
	s.editEnv(t, requiredEdits(s.token+"0", s.cluster.CAPEM()))
	s.correctTheMistakes(t)

	s.readLogins(t)
	s.awaitCommand(t, "docker compose ps exporter", "(healthy)")
	s.awaitCommand(t, "docker compose exec exporter quorate check", "the exporter has found no fault")
	s.run(t, guideCommand(t, composeHeading, "--test-alert"))
	s.wantSecretsOnlyInContainers(t)
	s.runScenario(t)
	team.await(t, `.*vm:105 \(guest5\) was lost with node pve3.*`)
}

// correctTheMistakes starts with a .env that has no address, and a wrong token. The commands of the guide must name each.
func (s *composeSite) correctTheMistakes(t *testing.T) {
	t.Helper()
	if _, hasPassed := s.tryRun(t, guideCommand(t, composeHeading, " up ")); hasPassed {
		t.Error("Compose starts without an address")
	}
	if log := s.run(t, "docker compose logs"); !strings.Contains(log, "write your address into QUORATE_NOTIFY") {
		t.Errorf("the log does not name the mistake:\n%s", log)
	}

	s.editEnv(t, map[string]string{
		`#ntfy://ntfy.sh/TOPIC`:         "ntfy://ntfy.sh/" + ntfyTopic,
		`#tag:web ntfy://ntfy.sh/TOPIC`: "tag:web ntfy://" + otherAddress + "/web?scheme=http",
		`#pbs.example.com .*`:           otherAddress + " " + pbsToken,
	})
	s.run(t, upgradeCompose)
	if output, hasPassed := s.tryRun(t, "docker compose exec exporter quorate check"); hasPassed || !strings.Contains(output, "is rejected") {
		t.Error("check does not name the wrong token")
	}

	s.editEnv(t, map[string]string{`monitor@pve!quorate=[^']*`: s.token})
	s.run(t, `sed -i '1s/^/\xef\xbb\xbf/; s/$/\r/' .env`) // as an editor of Windows saves it
	s.run(t, upgradeCompose)
}

// wantNoOutageFromAMistake tries the upgrade with a flag that it refuses, and then takes that flag out again.
func (s *composeSite) wantNoOutageFromAMistake(t *testing.T) {
	t.Helper()
	const running = "docker ps --quiet | sort"
	before := s.run(t, running)
	s.editEnv(t, map[string]string{`(?m)^--pve.ca-file`: "--web.config.file=own.yml\n--pve.ca-file"})
	if output, hasPassed := s.tryRun(t, upgradeCompose); hasPassed || !strings.Contains(output, "remove --web.config.file") {
		t.Error("the upgrade does not name the mistake")
	}
	if after := s.run(t, running); after != before {
		t.Errorf("the mistake has stopped containers: before it ran %q, and now %q", before, after)
	}
	s.editEnv(t, map[string]string{`--web.config.file=own.yml\n`: ""})
}

// wantSecretsOnlyInContainers searches the logs, the argument lists, the settings of the containers, and the files that other users can read.
func (s *composeSite) wantSecretsOnlyInContainers(t *testing.T) {
	t.Helper()
	if tokens := s.run(t, "docker compose exec exporter cat /etc/quorate/pbs-tokens"); !strings.Contains(tokens, pbsToken) {
		t.Errorf("the exporter lacks the token of the backup server: %q", tokens)
	}

	open := s.run(t, `docker compose logs; docker inspect $(docker ps --all --quiet); cat /proc/[0-9]*/cmdline || true
setpriv --reuid=1000 --regid=1000 --clear-groups grep -rIhs '' . /var/lib/docker/volumes || true
setpriv --reuid=65534 --regid=65534 --clear-groups sh -c 'cat /proc/[0-9]*/root/etc/prometheus/*.password /proc/[0-9]*/root/etc/alertmanager/*.yml' || true`)
	for name, secret := range map[string]string{
		"the token":                      firstGroup(t, s.token, `=(\S+)`),
		"the token of the backup server": pbsToken,
		"the page's password":            s.password,
		"Alertmanager's password":        firstGroup(t, s.alertmanagerLogin, `:(.+)`),
		"the topic":                      ntfyTopic,
	} {
		if strings.Contains(open, secret) {
			t.Errorf("%s is in a log, an argument list, the settings of a container, or a file that other users can read", name)
		}
	}
}

func TestLabTheImageMakesItsLoginAndKeepsIt(t *testing.T) {
	testkit.ReleaseOnly(t)
	s := newComposeSite(t)
	s.pull(t, "../../..")
	s.dir = "/root/quorate"
	s.do(t, nodes.WriteFile(s.dir+"/ca.pem", "0644", s.cluster.CAPEM()))
	s.run(t, "docker build -t quorate .")

	start := "export QUORATE_PVE_TOKEN='" + s.token + "'\n" + guideCommand(t, "Run the exporter in a container", "docker run")
	s.run(t, start)
	s.awaitCommand(t, "docker ps", "(healthy)")
	s.password = strings.TrimSpace(s.run(t, "docker exec quorate cat /state/login/password"))
	s.ca = s.run(t, "docker exec quorate cat /state/login/page-ca.pem")

	if code := s.run(t, "docker stop quorate >/dev/null; docker wait quorate; docker rm quorate >/dev/null"); code != "0\n" {
		t.Errorf("the exporter ends with %q", code)
	}
	s.run(t, start)
	link := "https://" + monitorAddress + ":9921/"
	s.awaitPage(t, link, "healthy", "guest5")
	if _, err := bodyOf(s.phone().Get(link)); err == nil || !strings.Contains(err.Error(), "401") {
		t.Errorf("without a login, the page answers: %v", err)
	}

	s.run(t, "docker kill --signal=STOP quorate")
	s.awaitCommand(t, "docker ps", "(unhealthy)")
}

// startLastRelease runs the Compose of the last release, with a chat, a heartbeat, charts, and a page that other machines reach.
func (s *composeSite) startLastRelease(t *testing.T) (heartbeats *chat) {
	t.Helper()
	heartbeats = &chat{name: "the heartbeat"}
	serveUntilTheEnd(t, s.listen(t, otherAddress+":80"), heartbeats.handler(t, "", showInDiscord))

	s.pull(t, checkOut(t, lastCommit))
	const ntfy = `    discord_configs:
      - webhook_url: https://ntfy.sh/` + ntfyTopic + `?tpl=yes&t={{range+.embeds}}{{.title}}{{end}}&m={{range+.embeds}}{{.description}}{{end}}
        title: |-
          {{ template "quorate.title" . }}
        message: |-
          {{ template "quorate.text" . }}
          Status page: {{ template "quorate.page" . }}
`

	s.run(t, "install -m 600 env.example .env")
	s.editEnv(t, requiredEdits(s.token, s.cluster.CAPEM()))
	s.editEnv(t, map[string]string{
		`    email_configs:\n(?:      .*\n|\n)+`: ntfy,
		`#discord_configs: .*hc-ping.*`:          `discord_configs: [{webhook_url: "http://` + otherAddress + `/", send_resolved: false}]`,
		`QUORATE_HEARTBEAT='off'`:                "QUORATE_HEARTBEAT='on'",
		`'127.0.0.1:9921'`:                       "':9921'",
		`(?m)^--pve.ca-file=ca.pem`:              "--pve.ca-file=ca.pem\n--web.prometheus-url=http://localhost:9090",
	})
	s.run(t, "docker compose up -d")
	return heartbeats
}

func TestLabUpgradeOfComposeLosesNothing(t *testing.T) {
	testkit.ReleaseOnly(t)
	s := newComposeSite(t)
	heartbeats := s.startLastRelease(t)
	const up = `up{job="quorate", instance="localhost:9921", cluster="home"}`
	s.awaitResult(t, `sum(quorate_remote_node_up) == 3 and on () count_over_time(`+up+`[5m]) >= 2`)
	s.run(t, "docker compose exec exporter quorate silence add --guest 100 --label cluster=home --for 30d --alertmanager http://localhost:9093")

	if err := s.cluster.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	oldLink := firstGroup(t, s.ntfy.await(t, nodeDownTitle), linkPattern)
	const began = `ALERTS_FOR_STATE{alertname="NodeDown"}`
	const value = `"value":\[[\d.]+,"(\d+)"`
	before := time.Now().Unix()
	start := firstGroup(t, s.awaitResult(t, began), value)
	samples := fmt.Sprintf("count_over_time(%s[1h] @ %d)", up, before-15) // a scrape can be under way
	history := firstGroup(t, s.awaitResult(t, samples), value)
	const grafana = "docker compose --profile never config | grep 'GF_.*: '; cat .env"
	settings := s.run(t, grafana)

	s.pull(t, "../../..")
	s.wantNoOutageFromAMistake(t)
	old := len(s.ntfy.messages())
	s.run(t, upgradeCompose)
	s.readLogins(t)
	oldBeats := len(heartbeats.messages())

	// The alert has a further label, with the link. So its message comes once more.
	link := firstGroup(t, s.awaitNew(t, old, nodeDownTitle), linkPattern)
	s.awaitPage(t, link, "pve3 is offline")
	s.awaitPage(t, "http://"+monitorAddress+firstGroup(t, oldLink, `^http://[^:]+(.*)`), "pve3 is offline") // the phone has no DNS
	s.awaitLostNodeInHistory(t)
	s.awaitResult(t, fmt.Sprintf("%s == %s and timestamp(%[1]s) > %[3]d", began, start, time.Now().Unix()))
	s.awaitResult(t, samples+" == "+history)
	s.awaitResult(t, "count(count_over_time(up[1h])) == 1 and on () "+up+" == 1")
	s.awaitLocally(t, s.alertmanagerURL("silences"), `"state":"active".*100`)
	if s.run(t, grafana) != settings {
		t.Error(".env or the settings of Grafana have changed")
	}
	polling.Until(t, "a heartbeat", func() bool { return len(heartbeats.messages()) > oldBeats })
	s.wantLogins(t)
	s.wantRetention(t)
	s.acknowledge(t, link)

	isEnd := func(title string) bool { return strings.HasPrefix(title, "No longer") }
	if titles := s.newTitles(old); slices.ContainsFunc(titles, isEnd) {
		t.Errorf("the upgrade has ended an alert: %q", titles)
	}

	// A further start keeps the passwords, the CA and the acknowledgement.
	s.run(t, upgradeCompose)
	s.awaitPage(t, link, "pve3 is offline")
	acknowledged := s.alertmanagerURL("alerts?filter=alertname%3DNodeDown")
	s.awaitLocally(t, acknowledged, `"silencedBy":\["`)

	// So does a boot, at which Docker starts the containers in any order, and without prepare.
	s.run(t, `pid=$(cat /run/docker.pid); kill "$pid"; while [ -e /run/docker.pid ]; do sleep 1; done
setsid --fork dockerd </dev/null >>/var/log/dockerd.log 2>&1`)
	s.awaitPage(t, link, "pve3 is offline")
	s.awaitLocally(t, acknowledged, `"silencedBy":\["`)
}
