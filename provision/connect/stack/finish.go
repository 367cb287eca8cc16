package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/check/promcheck"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/wait"
)

// startTime is how long Prometheus may take to scrape a new target after a restart. It first reads its last hours of data.
const startTime = 3 * time.Minute

// Finish proves that Prometheus scrapes the exporter. With isChanged, it also runs the checks of `quorate check`. It sends a test message
// only if one is due. For a service that is elsewhere, it prints what to add.
func (s *Stack) Finish(ctx context.Context, out io.Writer, isChanged bool) error {
	text, err := s.instructions()
	if err != nil {
		return err
	}
	if s.m.Exists(path.Join(shareDir, "dashboards")) {
		text += "Grafana has the dashboards in its folder Quorate.\n"
	}

	results, err := s.prove(ctx, isChanged, oncePerSubject(out))
	if isChanged && !s.hasHeartbeat() {
		results += "If this machine fails, it sends nothing. Unless you watch it already, create a check at healthchecks.io or a similar service, " +
			"and run this command again with --heartbeat URL.\n"
	}
	_, writeErr := io.WriteString(out, s.settings.Redact.Clean(text+results))
	return cmp.Or(err, writeErr)
}

// prove checks the way of the alerts as far as it can be read, and returns the lines with the results.
func (s *Stack) prove(ctx context.Context, isChanged bool, show func(string)) (string, error) {
	if err := s.endSilences(ctx); err != nil {
		return "", err
	}
	if s.prometheus.owner == elsewhere || s.prometheus.url == "" {
		return s.testAdvice(), nil
	}

	p := s.client(s.prometheus.url, "")
	began := time.Now() // the exporter has its new files, and Prometheus has the clock of this machine
	if err := s.awaitScrape(ctx, p, show); err != nil {
		return "", fmt.Errorf("%w; `journalctl -e -u %s` shows the log", err, s.prometheus.unit)
	}
	const scrapes = "Prometheus scrapes the exporter.\n"
	lacksReceivers := s.alertmanager.owner == elsewhere && len(s.want.Addresses) > 0
	switch {
	case lacksReceivers, s.alertmanager.needsLogin():
		return scrapes + s.testAdvice(), nil
	case !isChanged && !s.want.NeedsTest:
		return scrapes + s.describeTeams(ctx, p), nil
	}

	request := promcheck.Request{TestAlert: s.want.NeedsTest, TestCluster: s.settings.Cluster, Integrations: s.integrationNames(), Show: show}
	request.ScrapedSince = began
	request.TestTeams = s.want.UntestedTeams
	proof, err := promcheck.Prove(ctx, p, request)
	if err != nil {
		return "", err
	}
	results, isProven := s.describe(proof)
	results += s.describeTeams(ctx, p)
	if !isProven { // only a message can show that a repair has worked
		err = errors.New("alerts may not reach you: repair what the lines above name, and run this command again")
	} else if s.want.NeedsTest {
		s.silenceSentTests(ctx)
	}
	return results, errors.Join(err, s.storeNeedsTest(!isProven))
}

// hasNewReceiver reports whether the alerts of the run go where no test message has gone: to a new address, or by the user's own routes,
// which can differ for each cluster.
func (s *Stack) hasNewReceiver() bool {
	known := notify.ParseInstalled(strings.Join(s.stored.Addresses, "\n"))
	isNew := func(a notify.Address) bool {
		return getsTest(a) && !slices.ContainsFunc(known, func(k notify.Address) bool { return getsTest(k) && k.URL == a.URL })
	}
	isNewToTheirRoutes := s.stored.index(s.settings) < 0 || slices.ContainsFunc(known, getsTest)
	return slices.ContainsFunc(s.addresses(), isNew) || s.want.UntestedTeams != nil || s.testedKinds() == nil && isNewToTheirRoutes
}

// getsTest reports whether an address gets the test message of the administrator.
func getsTest(a notify.Address) bool { return slices.Contains(a.Receivers(), pager.PageReceiver) }

func (s *Stack) storeNeedsTest(needsTest bool) error {
	s.want.NeedsTest = needsTest
	if !needsTest {
		s.want.UntestedTeams = nil
	}
	file, err := storedFile(setupFile, s.want)
	if err != nil {
		return err
	}
	return s.m.Write(file)
}

// testAdvice returns the line with the command that checks what this run cannot.
func (s *Stack) testAdvice() string {
	command := "quorate check --prometheus " + s.urlForUser(s.prometheus)
	if s.alertmanager.needsLogin() {
		command += " --alertmanager " + s.urlForUser(s.alertmanager)
	}
	return "No test message was sent. To send one, run `" + command + " --test-alert`.\n"
}

// needsLogin reports whether a service of this machine has TLS or a login of the user.
func (svc service) needsLogin() bool { return svc.address != "" && svc.url == "" }

// urlForUser returns the URL of a service, with words in capitals for what only the user knows.
func (s *Stack) urlForUser(svc service) string {
	if !svc.needsLogin() {
		return prom.WithoutLogin(svc.url)
	}
	const login = "USER:PASSWORD@"
	if svc.flag("web.config.file") == "" { // it has asked for a login over HTTP
		return "http://" + login + svc.address
	}

	text, _ := s.m.Read(svc.flag("web.config.file")) // a file that cannot be read can have both
	web, err := yamledit.Parse(text)
	u := "http://"
	host := svc.address
	if err != nil || yamledit.Get(web, "tls_server_config") != nil {
		u = "https://"
		host = "HOST:PORT" // the name in the certificate
	}
	if err != nil || yamledit.Get(web, "basic_auth_users") != nil {
		u += login
	}
	return u + host + svc.prefix
}

// oncePerSubject returns a function that prints only the first of the lines "waiting for SUBJECT: STATE" with the same subject.
func oncePerSubject(out io.Writer) func(line string) {
	last := ""
	return func(line string) {
		if subject, _, _ := strings.Cut(line, ":"); subject != last {
			last = subject
			_, _ = fmt.Fprintln(out, plaintext.Line(line)) // Finish reports an error of out
		}
	}
}

// testedKinds returns the services of the addresses that get the test message.
func (s *Stack) testedKinds() []string {
	return kindsOf(slices.DeleteFunc(s.addresses(), func(a notify.Address) bool { return !getsTest(a) }))
}

// integrationNames names ntfy, to which Alertmanager sends with its integration for Discord.
func (s *Stack) integrationNames() map[string]string {
	has := func(kind string) bool {
		return slices.ContainsFunc(s.addresses(), func(a notify.Address) bool { return a.Kind() == kind && (getsTest(a) || a.IsForTeam()) })
	}
	if has("ntfy") && !has("discord") {
		return map[string]string{"discord": "ntfy"}
	}
	return nil
}

// describe returns the lines about the targets, the test message and the problems of a proof.
func (s *Stack) describe(proof promcheck.Proof) (text string, isProven bool) {
	text = "Prometheus: " + human.Count(proof.TargetsUp, "target") + " up.\n"
	for _, test := range proof.SentTests {
		if kinds := s.testedKinds(); kinds != nil {
			test.Found = "sent by " + strings.Join(kinds, ", ") + ". Check that it has arrived"
		}
		text += "Test message: " + plaintext.Line(test.Found) + ".\n"
	}
	if proof.TestedTeams != nil {
		text += "Test message: sent to " + strings.Join(proof.TestedTeams, ", ") + ". Ask whether it has arrived.\n"
	}
	for _, doubt := range proof.Doubts {
		text += plaintext.Line(doubt.Found+". So "+doubt.Repair) + ".\n"
	}

	var passed, problems []check.Item
	faults := 0
	for _, item := range proof.Items {
		switch item.State {
		case check.OK:
			passed = append(passed, item)
		case check.Warning:
			problems = append(problems, item)
		case check.Failed, check.Unknown:
			problems = append(problems, item)
			if !s.isAboutOtherCluster(item) {
				faults++
			}
		}
	}
	isProven = faults == 0 || s.alertmanager.owner == elsewhere && faults == proof.UnreadAlertmanagers // as with a login

	if problems != nil {
		text += check.Overview([]check.Report{{Machine: proof.Machine, Items: append(passed, problems...)}}, false)
	}
	if !isProven && s.alertmanager.unit != "" {
		text += "`journalctl -e -u " + s.alertmanager.unit + "` shows the log of Alertmanager.\n"
		if slices.ContainsFunc(s.addresses(), func(a notify.Address) bool { return a.Kind() == "telegram" }) {
			text += "Do not publish that log: it can have the token for Telegram.\n"
		}
	}
	return text, isProven
}

// isAboutOtherCluster reports whether an item is about the nodes of another connected cluster. If that one is off, alerts still get out.
func (s *Stack) isAboutOtherCluster(item check.Item) bool {
	return slices.ContainsFunc(s.want.Clusters, func(c cluster) bool { return c.Name != s.settings.Cluster && promcheck.IsAboutNodesOf(item, c.Name) })
}

// awaitScrape returns when Prometheus has scraped the exporter of this run. Until then, the checks cannot tell that its target is one of
// Quorate, and would pass for the other clusters alone.
func (s *Stack) awaitScrape(ctx context.Context, p prom.Client, show func(string)) error {
	ours := s.targetsOf(cluster{Port: s.settings.Port})
	began := s.m.Clock.Now()
	poll := wait.Poll{Clock: s.m.Clock, What: "Prometheus", Every: time.Second, Limit: startTime, Show: show}

	return poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		targets, err := p.Targets(ctx)
		if err != nil {
			return false, "its start", nil
		}
		for _, t := range targets {
			u, err := url.Parse(t.ScrapeURL)
			switch {
			case err != nil || u.Scheme != "https" || !slices.Contains(ours, u.Host):
			case t.Health == v1.HealthGood:
				return true, "", nil
			case t.LastScrape.After(began):
				return false, "", fmt.Errorf("the scrape of %s fails: %s", t.ScrapeURL, t.LastError)
			}
		}
		return false, "the first scrape of the exporter", nil
	})
}
