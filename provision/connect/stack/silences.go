package stack

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
)

// resolveDelay is how long an alert can cause a message after it was last sent to Alertmanager. With the default settings, it ends after
// 5 minutes at most, and its end is sent up to 5 minutes later.
const resolveDelay = 11 * time.Minute

// rememberedTime is how long the core can keep an alert of a cluster whose job is gone, and how long its end can then cause a message.
// NodeDown looks back twice by 35 minutes.
const rememberedTime = 90 * time.Minute

// vanishedAlert fires for a cluster whose job is gone.
const vanishedAlert = "ClusterUnreachable"

// vanishedTime is how long the rules take an exporter whose job is gone for one that is down, with an hour to spare.
const vanishedTime = 25 * time.Hour

// silence adds a silence. An error must not stop a run, because it costs only needless messages.
func (s *Stack) silence(ctx context.Context, alerts prom.Selector, lasts time.Duration, comment string) (isAdded bool) {
	now := s.m.Clock.Now()
	_, err := s.client("", s.alertmanager.url).AddSilence(ctx, prom.NewSilence{
		Selector: alerts,
		Begins:   now,
		Ends:     now.Add(lasts),
		By:       yamledit.ByConnect,
		Comment:  comment,
	})
	if err != nil {
		s.m.Log.Debug("an alert is not silenced, so it can cause a message", "reason", comment, "err", err)
	}
	return err == nil
}

// planEndOfHeartbeat silences the heartbeat before its route goes. The user's own routes would send it as an alert.
func (s *Stack) planEndOfHeartbeat(old []byte) []engine.Change {
	if s.hasHeartbeat() || s.alertmanager.url == "" || !bytes.Contains(yamledit.Blocks(old), []byte(ammerge.HeartbeatReceiver)) {
		return nil
	}
	heartbeat := prom.Selector{Alert: pager.HeartbeatAlert, Labels: map[string]string{ammerge.HeartbeatLabel: ammerge.HeartbeatSender}}
	return []engine.Change{machine.Change("heartbeat", "silence the last heartbeat", func(ctx context.Context) error {
		s.silence(ctx, heartbeat, resolveDelay, "The heartbeat was removed.")
		return nil
	})}
}

// planEndOfAlerts silences the alerts of the cluster that a run removes. Otherwise the rules would report that it does not answer, the
// user's own routes would send its last alerts, or ours would report their end.
//
// If the cluster is still monitored in another way, its alerts must be sent. Then only those with the link to our page are silenced.
// Otherwise an alert can outlast that link. But the user may soon monitor the cluster in another way, so no silence is longer than it must be.
func (r *Removal) planEndOfAlerts() engine.Change {
	type timed struct {
		alerts prom.Selector
		lasts  time.Duration
	}
	name := r.cluster.Name
	silences := []timed{{prom.Selector{Labels: map[string]string{bundle.PageLabel: r.cluster.PageURL}}, resolveDelay}}
	times := human.Duration(resolveDelay)
	notSilenced := "Alertmanager can send the last alerts of " + name + " once more"
	if !r.staysMonitored {
		ofCluster := map[string]string{"cluster": name}
		remembered := rememberedTime
		if r.hasFullRules() { // some of them look back by a day
			remembered = vanishedTime
		}
		silences = append(silences,
			timed{prom.Selector{Labels: ofCluster, HasSubject: true}, remembered},
			timed{prom.Selector{Alert: vanishedAlert, Labels: ofCluster, HasSubject: true}, vanishedTime})
		times = human.Duration(remembered) + ", and its " + vanishedAlert + " for " + human.Duration(vanishedTime)
		notSilenced = "while the rules of Quorate are loaded, they report for a day that " + name + " does not answer: to prevent that, run " +
			"`quorate silence add --alert ClusterUnreachable --label cluster=" + name + " --for 25h --alertmanager URL` with the URL of your Alertmanager"
	}
	if r.alertmanager.url == "" {
		return machine.Note("alerts", notSilenced)
	}

	text := "silence the last alerts of " + name + " for " + times
	return engine.Change{Path: "alerts", Action: engine.Update, Text: text, Do: func(ctx context.Context, report operation.Reporter) error {
		fails := func(s timed) bool { return !r.silence(ctx, s.alerts, s.lasts, "The cluster "+name+" was removed.") }
		if slices.ContainsFunc(silences, fails) && report.Send != nil {
			report.Warning("", "", notSilenced, nil)
		}
		return nil
	}}
}

func (r *Removal) hasFullRules() bool {
	if r.want.BundleDir == "" {
		return false
	}
	settings, err := r.bundleSettings() // the step for Prometheus reports the error
	return err == nil && settings.Rules != bundle.CoreRules
}

// readStaysMonitored reports whether Prometheus has the cluster after the removal: by a job that the user gets back, or from other exporters.
func (r *Removal) readStaysMonitored(ctx context.Context) bool {
	ours := r.targetsOf(r.cluster)
	isOurs := func(target string) bool { return slices.Contains(ours, target) }
	if r.prometheus.owner == elsewhere {
		return r.settings.KeepsExporter
	}

	instances, err := r.instances(ctx, metricname.SourceUp+"{cluster="+strconv.Quote(r.cluster.Name)+"}")
	if err != nil {
		r.m.Log.Debug("other exporters of the cluster are unknown, because Prometheus does not answer", "err", err)
	}
	text, _ := r.m.Read(r.prometheus.config) // the step for Prometheus reports the errors
	text, _ = r.withoutOurEntries(text)
	root, _ := yamledit.Parse(text)
	return r.cluster.InBundle != nil || slices.ContainsFunc(scrapeTargets(root), isOurs) || len(slices.DeleteFunc(instances, isOurs)) > 0
}

// endSilences ends the silences of an earlier removal that would suppress what this run has set up.
func (s *Stack) endSilences(ctx context.Context) error {
	if s.alertmanager.url == "" {
		return nil
	}
	p := s.client("", s.alertmanager.url)
	all, err := p.Silences(ctx)
	if err != nil && s.alertmanager.owner == elsewhere { // as with a login, with which a removal has added none
		s.m.Log.Debug("the silences of earlier removals are unknown", "err", err)
		return nil
	}

	inTheWay := []string{"cluster=" + s.settings.Cluster, bundle.PageLabel + "=" + s.settings.PageURL}
	if s.hasHeartbeat() {
		inTheWay = append(inTheWay, ammerge.HeartbeatLabel+"="+ammerge.HeartbeatSender)
	}
	for _, silence := range all {
		if silence.By == yamledit.ByConnect && slices.ContainsFunc(silence.Matches, func(m string) bool { return slices.Contains(inTheWay, m) }) {
			err = errors.Join(err, p.EndSilence(ctx, silence))
		}
	}
	if err != nil {
		return fmt.Errorf("a silence of an earlier removal can still hide the alerts: %w; check Alertmanager, and run this command again", err)
	}
	return nil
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
		isOurs := test.Labels[ammerge.TeamLabel] != "" || slices.Equal(test.ReceiverNames(), []string{ammerge.CriticalReceiver})
		if !test.IsSuppressed() && isOurs {
			// The label is unique, so that the next test is sent.
			only := prom.Selector{Alert: pager.TestAlert, Labels: map[string]string{"test": test.Labels["test"]}}
			s.silence(ctx, only, resolveDelay, "The test message was sent.")
		}
	}
}
