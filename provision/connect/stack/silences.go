package stack

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// afterlife is how long an alert can cause a message after it was last sent to Alertmanager. With the default settings, it ends after
// 5 minutes at most, and its end is sent up to 5 minutes later.
const afterlife = 11 * time.Minute

// silence adds a silence for the afterlife of some alerts. An error must not stop a run, because it costs only a needless message.
func (s *Stack) silence(ctx context.Context, alerts prom.Selector, comment string) {
	now := s.m.Clock.Now()
	_, err := s.client("", s.alertmanager.url).AddSilence(ctx, prom.NewSilence{
		Selector: alerts,
		Begins:   now,
		Ends:     now.Add(afterlife),
		By:       yamledit.ByConnect,
		Comment:  comment,
	})
	if err != nil {
		s.m.Log.Debug("an alert is not silenced, so it can cause a message", "reason", comment, "err", err)
	}
}

// planEndOfHeartbeat silences the heartbeat before its route goes. The user's own routes would send it as an alert.
func (s *Stack) planEndOfHeartbeat(old []byte) []engine.Change {
	if s.hasHeartbeat() || s.alertmanager.url == "" || !bytes.Contains(yamledit.Blocks(old), []byte(ammerge.HeartbeatReceiver)) {
		return nil
	}
	heartbeat := prom.Selector{Alert: pager.HeartbeatAlert, Labels: map[string]string{ammerge.HeartbeatLabel: ammerge.HeartbeatSender}}
	return []engine.Change{machine.Change("heartbeat", "silence the last heartbeat", func(ctx context.Context) error {
		s.silence(ctx, heartbeat, "The heartbeat was removed.")
		return nil
	})}
}

// planEndOfAlerts silences the alerts of the cluster that a run removes. Otherwise the user's own routes would send them, or ours would
// report their end.
//
// It selects them by their link. The alerts of a setup that the removal gives back to the user have the same cluster, and must be sent.
func (r *Removal) planEndOfAlerts() []engine.Change {
	if r.alertmanager.url == "" {
		return []engine.Change{machine.Note("alerts", "Alertmanager can send the last alerts of "+r.cluster.Name+" once more")}
	}
	linked := prom.Selector{Labels: map[string]string{bundle.PageLabel: r.cluster.PageURL}}
	return []engine.Change{machine.Change("alerts", "silence the last alerts of "+r.cluster.Name, func(ctx context.Context) error {
		r.silence(ctx, linked, "The cluster "+r.cluster.Name+" was removed.")
		return nil
	})}
}

// endSilences ends the silences of an earlier removal that would suppress what this run has set up.
func (s *Stack) endSilences(ctx context.Context) {
	if s.alertmanager.url == "" {
		return
	}
	p := s.client("", s.alertmanager.url)
	all, err := p.Silences(ctx)
	if err != nil {
		s.m.Log.Debug("the silence of an earlier removal can last some more minutes", "err", err)
	}

	for _, silence := range all {
		isForAlerts := slices.Contains(silence.Matches, bundle.PageLabel+"="+s.settings.PageURL)
		isForHeartbeat := slices.Contains(silence.Matches, ammerge.HeartbeatLabel+"="+ammerge.HeartbeatSender)
		isInTheWay := isForAlerts || isForHeartbeat && s.hasHeartbeat()
		if silence.By != yamledit.ByConnect || !isInTheWay {
			continue
		}
		if err := p.EndSilence(ctx, silence); err != nil {
			s.m.Log.Debug("the silence of an earlier removal lasts some more minutes", "err", err)
		}
	}
}

// silenceSentTests keeps our receiver from sending the end of a test alert as a second urgent message. A receiver of the user gets that
// end, because it may have to close an incident.
func (s *Stack) silenceSentTests(ctx context.Context) {
	if s.alertmanager.url == "" {
		return
	}
	tests, err := s.client("", s.alertmanager.url).Alerts(ctx, "alertname="+pager.TestAlert)
	if err != nil {
		s.m.Log.Debug("the end of the test alert will cause a message", "err", err)
	}

	for _, test := range tests {
		if !test.IsSuppressed() && slices.Equal(test.ReceiverNames(), []string{ammerge.CriticalReceiver}) {
			// The label is unique, so that the next test is sent.
			only := prom.Selector{Alert: pager.TestAlert, Labels: map[string]string{"test": test.Labels["test"]}}
			s.silence(ctx, only, "The test message was sent.")
		}
	}
}
