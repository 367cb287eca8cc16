package stack

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"time"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/command/check/promcheck"
	"github.com/quorate/quorate/internal/pager/client"
	"github.com/quorate/quorate/internal/text/plaintext"
	"github.com/quorate/quorate/internal/wait"
)

// startTime is how long Prometheus may take to answer after a restart. It first reads its last hours of data.
const startTime = 3 * time.Minute

// Finish proves that the Steps have worked, with the checks of `quorate check`. With sendTest, it also sends a test message. For a service
// that is elsewhere, it prints what to add instead.
func (s *Stack) Finish(ctx context.Context, out io.Writer, sendTest bool) error {
	text, err := s.instructions()
	if err != nil {
		return err
	}
	if s.m.Exists(path.Join(shareDir, "dashboards")) {
		text += "Grafana has the dashboards in its folder Quorate.\n"
	}
	if s.prometheus.owner == elsewhere || s.alertmanager.owner == elsewhere || s.prometheus.url == "" {
		address := cmp.Or(client.WithoutLogin(s.prometheus.url), "https://USER:PASSWORD@HOST:PORT")
		_, err := fmt.Fprintf(out, "%sNo test message was sent. To send one, run `quorate check --prometheus %s --test-alert`.\n", text, address)
		return err
	}

	report, err := s.check(ctx, out, sendTest)
	if err != nil {
		return err
	}
	var problems []check.Item
	isProven := report.OK()
	for _, item := range report.Items {
		switch {
		case item.State == check.OK && item.Name == "targets":
			text += "Prometheus: " + plaintext.Line(item.Found) + ".\n"
		case item.State == check.OK && item.Name == "test alert":
			text += "Test message: " + plaintext.Line(item.Found) + ".\n"
		case item.State == check.Failed, item.State == check.Unknown, item.State == check.Warning:
			problems = append(problems, item)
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
	poll := wait.Poll{What: "Prometheus", Every: time.Second, Limit: startTime, Show: show}
	err := poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
		_, err := p.Query(ctx, "vector(1)", time.Time{})
		return err == nil, "its start", nil
	})
	if err != nil {
		return check.Report{}, fmt.Errorf("%w; `journalctl -e -u %s` shows the log", err, s.prometheus.unit)
	}
	return promcheck.Run(ctx, p, sendTest, show)
}
