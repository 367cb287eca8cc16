package acceptance

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A monitoring is what a user has set up on the machine of a site. Its scenario is the same for connect and for Compose, so that no
// feature reaches only one of them.
type monitoring struct {
	*connectSite
	link string // of the status page
	browserLogin
	alertmanagerLogin string // USER:PASSWORD

	dir            string // in which the user types commands
	alertsFile     string
	stopPrometheus string
}

// runScenario starts after the test message.
func (m monitoring) runScenario(t *testing.T) {
	t.Helper()
	m.wantLogins(t)
	m.wantRetention(t)
	m.excuseAFullStorage(t)
	m.acknowledge(t, m.loseANode(t, nodeDownTitle))
	m.losePrometheus(t)
}

// run runs a command of the user, and returns its output.
func (m monitoring) run(t *testing.T, command string) string {
	t.Helper()
	return m.sh(t, "cd "+m.dir+"; exec 2>&1\n"+command)
}

// phone returns a client on another machine, which verifies the certificate.
func (m monitoring) phone() *http.Client {
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM([]byte(m.ca))
	return clientBeside(m.lan, &tls.Config{RootCAs: trusted})
}

func bodyOf(response *http.Response, err error) (string, error) {
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s: %.200s", response.Request.URL.Path, response.Status, body)
	}
	return string(body), err
}

// open requests a URL from the phone, with the login. With a form, it posts that.
func (m monitoring) open(t *testing.T, link string, form url.Values) (string, error) {
	t.Helper()
	method := http.MethodGet
	if form != nil {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(t.Context(), method, link, strings.NewReader(form.Encode()))
	if err != nil {
		t.Fatal(err)
	}
	request.SetBasicAuth(secure.User, m.password)
	request.Header.Set("Accept", "text/html")
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("Sec-Fetch-Site", "same-origin")
	return bodyOf(m.phone().Do(request))
}

var pagePolling = testkit.Poll{Every: 5 * time.Second, Limit: patience}

// awaitPage returns the page at a URL when it matches each pattern.
func (m monitoring) awaitPage(t *testing.T, link string, patterns ...string) (page string) {
	t.Helper()
	pagePolling.Eventually(t, func() (err error) {
		page, err = m.open(t, link, nil)
		for _, pattern := range patterns {
			if err == nil && !regexp.MustCompile(pattern).MatchString(page) {
				return fmt.Errorf("the page lacks %s:\n%s", pattern, regexp.MustCompile(`(?s)<style.*?</style>|<script.*?</script>`).ReplaceAllString(page, ""))
			}
		}
		return err
	})
	return page
}

// awaitLocally returns the answer of a URL on the machine when it matches a pattern.
func (m monitoring) awaitLocally(t *testing.T, link, pattern string) (answer string) {
	t.Helper()
	pagePolling.Eventually(t, func() (err error) {
		answer, err = bodyOf(clientBeside(m.leader, nil).Get(link))
		if err == nil && !regexp.MustCompile(pattern).MatchString(answer) {
			return fmt.Errorf("the answer lacks %s: %s", pattern, answer)
		}
		return err
	})
	return answer
}

// awaitResult returns the answer of Prometheus when a query has a result.
func (m monitoring) awaitResult(t *testing.T, query string) string {
	t.Helper()
	return m.awaitLocally(t, "http://127.0.0.1:9090/api/v1/query?query="+url.QueryEscape(query), `"result":\[\{`)
}

func (m monitoring) alertmanagerURL(path string) string {
	return "http://" + m.alertmanagerLogin + "@127.0.0.1:9093/api/v2/" + path
}

// wantLogins checks what another machine, and another user of this one, get without a password.
func (m monitoring) wantLogins(t *testing.T) {
	t.Helper()
	m.awaitPage(t, m.link, "<h1>home: ")
	_, ofPage := bodyOf(m.phone().Get(m.link))
	_, ofSilence := bodyOf(clientBeside(m.leader, nil).Post("http://127.0.0.1:9093/api/v2/silences", "application/json", strings.NewReader("{}")))
	for name, err := range map[string]error{"the page": ofPage, "Alertmanager": ofSilence} {
		if err == nil || !strings.Contains(err.Error(), "401 Unauthorized") {
			t.Errorf("without a login, %s answers: %v", name, err)
		}
	}

	for _, port := range []string{"9090", "9093"} {
		if _, err := bodyOf(m.phone().Get("http://" + monitorAddress + ":" + port + "/-/ready")); err == nil || !strings.Contains(err.Error(), "refused") {
			t.Errorf("another machine reaches port %s: %v", port, err)
		}
	}
}

func (m monitoring) wantRetention(t *testing.T) {
	t.Helper()
	m.awaitLocally(t, "http://127.0.0.1:9090/api/v1/status/runtimeinfo", `"storageRetention":"90d or \d`)
}

// excuseAFullStorage says in the alerts file that a warning is normal. That ends it on the page and in Prometheus, without a restart.
func (m monitoring) excuseAFullStorage(t *testing.T) {
	t.Helper()
	const alert = `ALERTS{alertname="StorageNearFull", storage="archive"}`
	const warning = `<li class="risk warning"[^\n]*archive`
	if err := m.cluster.AddStorage("archive", "dir", 1000<<30, 930<<30); err != nil {
		t.Fatal(err)
	}
	m.awaitPage(t, m.link, warning, `alerts\.yaml`)
	m.awaitResult(t, alert)

	m.do(t, nodes.WriteFile(m.alertsFile, "0644", []byte("alerts:\n  StorageNearFull:\n    except: {storages: [archive]}\n")))
	m.awaitResult(t, "absent("+alert+`) and on () up == 1`)
	if page := m.awaitPage(t, m.link, `(?s)<header.*archive.*</header>`); regexp.MustCompile(warning).MatchString(page) {
		t.Error("the page still warns of the storage")
	}
}

const linkPattern = `(?m)^Status page: (\S+)`

// loseANode switches pve3 off, and follows the link of the message, which it returns.
func (m monitoring) loseANode(t *testing.T, title string) (link string) {
	t.Helper()
	if got := firstGroup(t, m.ntfy.await(t, testMessageTitle), linkPattern); got != m.link {
		t.Errorf("the test message links to %s, want %s", got, m.link)
	}
	m.awaitPage(t, m.link, "healthy", "guest5")

	if err := m.cluster.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	message := m.ntfy.await(t, title)
	t.Logf("the message came %s after the fault", time.Since(began).Round(time.Second))
	if !strings.Contains(message, "vm:102 (guest2)") {
		t.Error("the message names no guest of the node")
	}

	const chart = `<polyline points="\d`
	link = firstGroup(t, message, linkPattern)
	m.awaitPage(t, link, "NOT HEALTHY", "pve3 is offline", chart)
	if link != m.link+"?node=pve3" {
		t.Errorf("the message links to %s, and not to the page of its node", link)
	}
	m.awaitLostNodeInHistory(t)
	return link
}

func (m monitoring) awaitLostNodeInHistory(t *testing.T) {
	t.Helper()
	pagePolling.Eventually(t, func() error {
		page, err := m.open(t, m.link, nil)
		history := regexp.MustCompile(`(?s)<section id="history".*?</section>`).FindString(page)
		if err == nil && !regexp.MustCompile(`NodeDown.*pve3`).MatchString(history) {
			return fmt.Errorf("the history lacks the lost node:\n%s", history)
		}
		return err
	})
}

// acknowledge sends the form that the page at the link of a message has for the lost node.
func (m monitoring) acknowledge(t *testing.T, link string) {
	t.Helper()
	const note = "on my way to the rack"
	nodeDown := m.alertmanagerURL("alerts?filter=alertname%3DNodeDown")
	fingerprint := firstGroup(t, m.awaitLocally(t, nodeDown, `"state":"active"`), `"fingerprint":"(\w+)"`)
	m.awaitPage(t, link, `name="alert" value="`+fingerprint+`"`)

	if _, err := m.open(t, link, url.Values{"alert": {fingerprint}, "note": {note}}); err != nil {
		t.Fatal(err)
	}
	m.awaitPage(t, m.link, note)
	m.awaitLocally(t, nodeDown, `"silencedBy":\["`)
}

// losePrometheus stops Prometheus, and follows the first step of the message. The acknowledged node must send nothing meanwhile.
func (m monitoring) losePrometheus(t *testing.T) {
	t.Helper()
	const title = brokenTitle + "Prometheus does not answer"
	old := len(m.ntfy.messages())
	m.run(t, m.stopPrometheus)
	began := time.Now()

	message := m.awaitNew(t, old, title)
	t.Logf("the message came %s after the stop", time.Since(began).Round(time.Second))
	m.awaitPage(t, firstGroup(t, message, linkPattern), "<h1>home: MONITORING BROKEN")
	m.run(t, firstGroup(t, message, "First step: [^`]*`([^`]+)`"))
	m.awaitNew(t, old, endOf(title))

	if titles := m.newTitles(old); slices.Contains(titles, nodeDownTitle) {
		t.Errorf("the acknowledged alert was sent again: %q", titles)
	}
}

// afterConnect returns the monitoring that the output of connect describes.
func (s *connectSite) afterConnect(t *testing.T, output string) monitoring {
	t.Helper()
	return monitoring{
		connectSite:       s,
		link:              firstGroup(t, output, linkPattern),
		browserLogin:      s.loginIn(t, output),
		alertmanagerLogin: secure.PagerUser + ":" + s.alertmanagerPassword(t),
		dir:               "/root",
		alertsFile:        "/etc/quorate/pve/alerts.yaml",
		stopPrometheus:    "systemctl stop prometheus",
	}
}
