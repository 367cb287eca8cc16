package acceptance

import (
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	brokenTitle       = "CRITICAL home: The monitoring is broken: "
	exporterDownTitle = "CRITICAL home: The exporter does not answer, or reads no cluster"
	// quietTime is how long a harmless event must send nothing. Each fault is reported sooner.
	quietTime = 5 * time.Minute
)

var messagePolling = testkit.Poll{Every: time.Second, Limit: 15 * time.Minute}

// A brokenLink is an event on the monitoring machine, and what the phone gets.
type brokenLink struct {
	name  string
	fault string // a script; "reboot" is the reboot of the machine
	title string // the pattern of the first message; with "", no message may come
	later string // the pattern of a second message, which must come too
	// repair is typed into a terminal. With "", the command in the first step of the message is.
	repair string
}

// The files as a tool writes them that does not know the entries of Quorate.
const (
	restorePrometheusFile = `cat >/etc/prometheus/prometheus.yml <<EOF
alerting:
  alertmanagers:
    - static_configs: [{targets: ["localhost:9093"]}]
      basic_auth: {username: ` + secure.PagerUser + `, password_file: ` + pager.ConnectPasswordFile + `}
EOF
systemctl reload prometheus`
	restoreAlertmanagerFile = `printf 'route:\n  receiver: default\nreceivers:\n  - name: default\n' >/etc/prometheus/alertmanager.yml
systemctl reload prometheus-alertmanager`

	// The hash is that of another password, with the lowest cost.
	changePassword = `sed -i 's/\(\$2a\$04\$\).\{8\}/\1AAAAAAAA/' /etc/prometheus/quorate-alertmanager-web.yml
systemctl restart prometheus-alertmanager`
	deleteToken = `ssh -i /root/key -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null pve1 \
	pvesh delete /access/users/monitor@pve/token/$(sed 's/.*!//; s/=.*//' /etc/quorate/pve/token)`

	// mountSmallDisk puts the data of Prometheus and of the exporter on one small file system.
	mountSmallDisk = `mkdir -p /srv/disk /var/lib/prometheus; install -d -m 700 /var/lib/private
mount -t tmpfs -o size=200m disk /srv/disk
mkdir /srv/disk/prometheus; mkdir -m 700 /srv/disk/private
mount --bind /srv/disk/prometheus /var/lib/prometheus; mount --bind /srv/disk/private /var/lib/private`
)

// brokenLinks returns the events by the machine on which they happen, one after the other.
func brokenLinks() map[string][]brokenLink {
	ofUnit := func(unit, title string) []brokenLink {
		return []brokenLink{
			{name: "stop", fault: "systemctl stop " + unit, title: title},
			{name: "freeze", fault: "systemctl kill --signal=STOP " + unit, title: title},
			{name: "kill", fault: "systemctl kill --signal=KILL " + unit},
		}
	}

	return map[string][]brokenLink{
		"prometheus":   ofUnit("prometheus", brokenTitle+"Prometheus does not answer"),
		"alertmanager": ofUnit("prometheus-alertmanager", brokenTitle+"Alertmanager does not answer"),
		"exporter":     ofUnit("quorate@pve", exporterDownTitle),
		"files": {
			{name: "prometheus.yml", fault: restorePrometheusFile, title: brokenTitle + "Prometheus does not scrape the exporter"},
			{name: "alertmanager.yml", fault: restoreAlertmanagerFile, title: brokenTitle + "Alertmanager has no route for the alerts of Quorate"},
		},
		"logins": {
			{name: "password", fault: changePassword, title: brokenTitle + "Alertmanager rejects the password"},
			{name: "token", fault: deleteToken, title: "CRITICAL home: .*token.*", repair: "quorate connect"},
		},
		"disk": {
			{
				name:   "full",
				fault:  "cat /dev/zero >/srv/disk/filler || true",
				title:  brokenTitle + "Prometheus stores no data",
				later:  "CRITICAL home: Prometheus has no data of the cluster",
				repair: "rm /srv/disk/filler",
			},
			{
				name:   "nearly-full",
				fault:  "fallocate -l $(( $(df --output=avail /srv/disk | tail -1) - 12000 ))K /srv/disk/filler",
				title:  "WARNING home: The disk of Prometheus is nearly full",
				repair: "rm /srv/disk/filler",
			},
		},
		"routine": {
			{name: "reboot", fault: "reboot"},
			{name: "reinstall", fault: "DEBIAN_FRONTEND=noninteractive apt-get install -y --reinstall prometheus prometheus-alertmanager"},
			{name: "connect", fault: "quorate connect --yes"},
		},
	}
}

// newTitles returns the titles of the messages after the first ones, without test messages.
func (s *connectSite) newTitles(old int) (titles []string) {
	for _, message := range s.ntfy.messages()[old:] {
		if title, _, _ := strings.Cut(message, "\n"); title != testMessageTitle {
			titles = append(titles, title)
		}
	}
	return titles
}

// awaitNew returns the first message after the old ones whose title matches a pattern.
func (s *connectSite) awaitNew(t *testing.T, old int, pattern string) (message string) {
	t.Helper()
	title := regexp.MustCompile("^" + pattern + "\n")
	messagePolling.Eventually(t, func() error {
		all := s.ntfy.messages()[old:]
		i := slices.IndexFunc(all, title.MatchString)
		if i < 0 {
			return fmt.Errorf("no message has the title %s: %q", pattern, all)
		}
		message = all[i]
		return nil
	})
	t.Logf("\n%s\n", message)
	return message
}

// endOf returns the pattern for the end of the message with a title.
func endOf(title string) string {
	_, withoutSeverity, _ := strings.Cut(title, " ")
	return `No longer reported: "` + withoutSeverity + `"`
}

// wantWatched waits until the exporter watches Prometheus and Alertmanager, and finds no fault.
func (s *connectSite) wantWatched(t *testing.T) {
	t.Helper()
	s.until(t, "the exporter to find no fault of the monitoring", `quorate check | grep -E '^ *ok +monitoring'`)
}

// wantOnPageAndInCheck checks that both have the description of the exporter's own message.
func (s *connectSite) wantOnPageAndInCheck(t *testing.T, output, message string) {
	t.Helper()
	sentence := firstGroup(t, message, "\n\n(\\w+ on monitor [^:.`]+)")
	s.awaitOnPage(t, output, firstGroup(t, message, linkPattern), "<h1>home: MONITORING BROKEN; cluster healthy", html.EscapeString(sentence))
	if check := s.typeCommand(t, "quorate check"); check.err == nil || !strings.Contains(check.text, sentence) {
		t.Errorf("check passes, or lacks %q", sentence)
	}
}

// breakLink plays one event, and returns its cells of the table.
func (s *connectSite) breakLink(t *testing.T, output string, link brokenLink) string {
	s.wantWatched(t)
	old := len(s.ntfy.messages())
	began := time.Now()
	if link.fault == "reboot" {
		s.reboot(t)
	} else {
		s.sh(t, link.fault)
	}

	if link.title == "" {
		quiet := testkit.Poll{Every: time.Second, Limit: quietTime}
		if quiet.Wait(func() bool { return len(s.ntfy.messages()) > old }) {
			t.Fatalf("the phone gets %q", s.ntfy.messages()[old:])
		}
		s.sh(t, "for unit in prometheus prometheus-alertmanager quorate@pve; do systemctl is-active $unit; done")
		s.wantWatched(t)
		return "none\t\t"
	}

	message := s.awaitNew(t, old, link.title)
	delay := time.Since(began).Round(time.Second)
	if strings.HasPrefix(link.title, brokenTitle) {
		s.wantOnPageAndInCheck(t, output, message)
	}
	patterns := []string{link.title}
	if link.later != "" {
		s.awaitNew(t, old, link.later)
		patterns = append(patterns, link.later)
	}

	repair := link.repair
	if repair == "" {
		repair = firstGroup(t, message, "First step: [^`]*`([^`]+)`")
	}
	s.mustType(t, repair)
	repaired := time.Now()
	for _, pattern := range slices.Clone(patterns) {
		s.awaitNew(t, old, endOf(pattern))
		patterns = append(patterns, endOf(pattern))
	}

	titles := s.newTitles(old)
	expected := regexp.MustCompile("^(" + strings.Join(patterns, "|") + ")$")
	if len(titles) != len(patterns) || slices.ContainsFunc(titles, func(title string) bool { return !expected.MatchString(title) }) {
		t.Errorf("the phone gets %q, want %q", titles, patterns)
	}
	return fmt.Sprintf("%s\t%s\t%s", titles[0], delay, time.Since(repaired).Round(time.Second))
}

// A row is selected as TestLabEachBrokenLinkIsReported/bookworm/prometheus/stop.
func TestLabEachBrokenLinkIsReported(t *testing.T) {
	testkit.ReleaseOnly(t)
	for _, release := range []string{debian12, debian13} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			var mu sync.Mutex
			var rows []string
			record := func(row string) {
				mu.Lock()
				defer mu.Unlock()
				rows = append(rows, row)
			}

			// The machines mostly wait, so they do not count for -parallel.
			var machines sync.WaitGroup
			for name, links := range brokenLinks() {
				machines.Go(func() { t.Run(name, func(t *testing.T) { breakLinks(t, release, name, links, record) }) })
			}
			machines.Wait()

			var text strings.Builder
			table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
			slices.Sort(rows)
			fmt.Fprintln(table, "event\tfirst message\tits delay\tthe end, after the repair\n"+strings.Join(rows, "\n"))
			_ = table.Flush() // a strings.Builder does not fail
			t.Log("\n" + text.String())
		})
	}
}

// breakLinks plays some events on a new machine, and records the row of each that passes.
func breakLinks(t *testing.T, release, machine string, links []brokenLink, record func(row string)) {
	s := newConnectSite(t, release)
	if machine == "disk" {
		s.sh(t, mountSmallDisk)
	}
	output := s.mustType(t, "/program connect pve1 --notify ntfy://ntfy.sh/"+ntfyTopic).text

	for _, link := range links {
		hasPassed := t.Run(link.name, func(t *testing.T) {
			row := machine + "/" + link.name + "\t" + s.breakLink(t, output, link)
			t.Log(row)
			if !t.Failed() {
				record(row)
			}
		})
		if !hasPassed {
			return // the machine can still have the fault
		}
	}
	s.wantNoSecretsInTheOpen(t, output)
}
