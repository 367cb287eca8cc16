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
	"time"

	v1 "github.com/prometheus/client_golang/api/prometheus/v1"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/check/promcheck"
	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/wait"
)

// startTime is how long Prometheus may take to scrape a new target after a restart. It first reads its last hours of data.
const startTime = 3 * time.Minute

// Finish proves that the Steps have worked, with the checks of `quorate check`. With sendTest, it also sends a test message. For a service
// that is elsewhere, it prints what to add.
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
		address := cmp.Or(client.WithoutLogin(s.prometheus.url), "https://USER:PASSWORD@HOST:PORT")
		_, err := fmt.Fprintf(out, "%sNo test message was sent. To send one, run `quorate check --prometheus %s --test-alert`.\n", text, address)
		return err
	}

	report, err := s.check(ctx, out, sendTest)
	if err != nil {
		return err
	}
	var problems []check.Item
	isProven := true
	for _, item := range report.Items {
		switch {
		case item.State == check.OK && item.Name == "targets":
			text += "Prometheus: " + plaintext.Line(item.Found) + ".\n"
		case item.State == check.OK && item.Name == "test alert":
			text += "Test message: " + plaintext.Line(item.Found) + ".\n"
		case item.State == check.Failed, item.State == check.Unknown, item.State == check.Warning:
			problems = append(problems, item)
			isUnreadable := item.State == check.Unknown && item.Name == "Alertmanager" && s.alertmanager.owner == elsewhere // as with a login
			isProven = isProven && (item.State == check.Warning || isUnreadable)
		}
	}
	if problems != nil {
		text += check.Overview([]check.Report{{Machine: report.Machine, Items: problems}}, false)
	}

	if _, err := io.WriteString(out, s.settings.Redact.Clean(text)); err != nil || isProven {
		return err
	}
	return errors.New("alerts may not reach you: repair what the lines above name, and run this command again")
}

func (s *Stack) check(ctx context.Context, out io.Writer, sendTest bool) (check.Report, error) {
	last := ""
	show := func(line string) {
		if line != last {
			_, _ = fmt.Fprintln(out, plaintext.Line(line)) // Finish reports an error of out
		}
		last = line
	}

	p := client.Direct(s.prometheus.url, "")
	if err := s.awaitScrape(ctx, p, show); err != nil {
		return check.Report{}, fmt.Errorf("%w; `journalctl -e -u %s` shows the log", err, s.prometheus.unit)
	}
	return promcheck.Run(ctx, p, sendTest, show)
}

// awaitScrape returns when Prometheus has scraped the exporter of this run. Until then, the checks cannot tell that its target is one of
// Quorate, and would pass for the other clusters alone.
func (s *Stack) awaitScrape(ctx context.Context, p client.Pager, show func(string)) error {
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
