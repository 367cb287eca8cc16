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

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/check/promcheck"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/wait"
)

// startTime is how long Prometheus may take to scrape a new target after a restart. It first reads its last hours of data.
const startTime = 3 * time.Minute

// Finish proves that Prometheus scrapes the exporter. With sendTest, it also runs the checks of `quorate check`, and sends a test message.
// For a service that is elsewhere, it prints what to add.
func (s *Stack) Finish(ctx context.Context, out io.Writer, sendTest bool) error {
	text, err := s.instructions()
	if err != nil {
		return err
	}
	if s.m.Exists(path.Join(shareDir, "dashboards")) {
		text += "Grafana has the dashboards in its folder Quorate.\n"
	}

	lacksReceivers := s.alertmanager.owner == elsewhere && len(s.want.Addresses) > 0
	needsLogin := s.prometheus.url == "" || s.alertmanager.owner == theirs && s.alertmanager.url == ""
	if s.prometheus.owner == elsewhere || lacksReceivers || needsLogin {
		s.endSilences(ctx)
		address := cmp.Or(prom.WithoutLogin(s.prometheus.url), "https://USER:PASSWORD@HOST:PORT")
		_, err := fmt.Fprintf(out, "%sNo test message was sent. To send one, run `quorate check --prometheus %s --test-alert`.\n", text, address)
		return err
	}

	p := s.client(s.prometheus.url, "")
	show := oncePerSubject(out)
	if err := s.awaitScrape(ctx, p, show); err != nil {
		return fmt.Errorf("%w; `journalctl -e -u %s` shows the log", err, s.prometheus.unit)
	}
	s.endSilences(ctx) // only now, because Alertmanager may have just started
	if !sendTest {
		_, err := io.WriteString(out, text+"Prometheus scrapes the exporter.\n")
		return err
	}

	report, err := promcheck.Run(ctx, p, true, show)
	if err != nil {
		return err
	}
	results, isProven := s.describe(report)
	if isProven {
		s.silenceSentTests(ctx)
	}
	if _, err := io.WriteString(out, s.settings.Redact.Clean(text+results)); err != nil || isProven {
		return err
	}
	return errors.New("alerts may not reach you: repair what the lines above name, and run this command again")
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

// describe returns the lines about the targets, the test message and the problems of a report.
func (s *Stack) describe(report check.Report) (text string, isProven bool) {
	getsNoTest := func(a notify.Address) bool { return a.IsHeartbeat() || a.For == pager.DayReceiver }
	kinds := kindsOf(slices.DeleteFunc(s.addresses(), getsNoTest))

	var passed, problems []check.Item
	isProven = true
	for _, item := range report.Items {
		// Alertmanager sends to ntfy with its integration for Discord, and the checks know only that name.
		if slices.Contains(kinds, "ntfy") && !slices.Contains(kinds, "discord") {
			item.Found = strings.ReplaceAll(item.Found, "discord", "ntfy")
		}
		if item.State == check.OK {
			passed = append(passed, item)
		}

		switch {
		case item.State == check.OK && item.Name == "targets":
			text += "Prometheus: " + plaintext.Line(item.Found) + ".\n"
		case item.State == check.OK && item.Name == "test alert" && kinds != nil:
			text += "Test message: sent by " + strings.Join(kinds, ", ") + ". Check that it has arrived.\n"
		case item.State == check.OK && item.Name == "test alert":
			text += "Test message: " + plaintext.Line(item.Found) + ".\n"
		case item.State == check.Warning:
			problems = append(problems, item)
		case item.State == check.Failed, item.State == check.Unknown:
			problems = append(problems, item)
			isUnreadable := item.State == check.Unknown && item.Name == "Alertmanager" && s.alertmanager.owner == elsewhere // as with a login
			isProven = isProven && isUnreadable
		}
	}

	if problems != nil {
		text += check.Overview([]check.Report{{Machine: report.Machine, Items: append(passed, problems...)}}, false)
	}
	if !isProven && s.alertmanager.unit != "" {
		text += "`journalctl -e -u " + s.alertmanager.unit + "` shows the log of Alertmanager.\n"
	}
	return text, isProven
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
