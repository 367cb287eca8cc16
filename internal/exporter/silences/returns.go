package silences

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

const (
	// repeatLabel makes the copy of an alert differ from it. Its value is the same for each exporter and after a restart, so
	// Alertmanager ignores a second copy, until the group has sent another message.
	repeatLabel = "repeat"
	// copyNote begins the description of that copy, because the templates and webhooks of a user print it as resolved. The summary stays,
	// because Quorate's templates know the copy by it.
	copyNote = "This is a copy of an alert that has returned or is worse. The end of the copy is not the end of the fault."
	// newsTime is how long after its return an alert is still repeated. It is longer than an alert lasts without data.
	newsTime = time.Hour

	// Prometheus sends the end of an alert again at the first evaluation after each minute, for 15 minutes.
	resendInterval = time.Minute + RuleInterval
	resendTime     = 15*time.Minute - resendInterval
)

// A sighting is an alert as the last round has seen it.
type sighting struct {
	startsAt     time.Time
	isSuppressed bool // it was, and was not checked since
}

// repeatReturns checks each alert once when Alertmanager can send it, and repeats it if Alertmanager may take it for sent.
func (k *Keeper) repeatReturns(ctx context.Context, s *stack, now time.Time, alerts []prom.Alert, ended []prom.Silence) {
	readRoutes := sync.OnceValue(func() routes { return s.readRoutes(ctx) })
	earlier := earlierAlerts{}
	seen := map[string]sighting{}
	for _, a := range alerts {
		last, isKnown := k.seen[a.Fingerprint]
		seen[a.Fingerprint] = sighting{a.StartsAt, a.IsSuppressed()}
		if len(a.Status.InhibitedBy) > 0 {
			k.inhibitedAt[a.Fingerprint] = now
		}
		if a.IsSuppressed() || isKnown && last.startsAt.Equal(a.StartsAt) && !last.isSuppressed {
			continue
		}

		c := returnCheck{alert: a, now: now, wasSuppressed: last.isSuppressed, inhibitedAt: k.inhibitedAt[a.Fingerprint], routes: readRoutes}
		for _, silence := range ended {
			if silence.Selects(a.Labels) {
				c.silences = append(c.silences, silence)
			}
		}
		if err := k.repeatIfUnsent(ctx, s, c, earlier); err != nil {
			k.cfg.Log.Debug("it is not known yet whether an alert has returned", "alert", a.Name(), "err", err)
			seen[a.Fingerprint] = sighting{isSuppressed: last.isSuppressed}
		}
	}

	k.seen = seen
	maps.DeleteFunc(k.inhibitedAt, func(_ string, at time.Time) bool { return now.Sub(at) > maxSteps*k.cfg.Interval })
}

// A returnCheck has what is known about an alert that Alertmanager does not suppress.
type returnCheck struct {
	alert         prom.Alert
	now           time.Time
	wasSuppressed bool           // in the last round
	inhibitedAt   time.Time      // when it was last seen inhibited, or zero
	silences      []prom.Silence // those for it that have ended, sorted by their end
	routes        func() routes
}

// isNews reports whether Alertmanager has only recently been free to send an alert that began at a time.
func (c returnCheck) isNews(began time.Time) bool {
	if len(c.silences) > 0 {
		began = later(began, c.silences[len(c.silences)-1].Ends)
	}
	return c.wasSuppressed || c.now.Sub(began) < newsTime
}

func (k *Keeper) repeatIfUnsent(ctx context.Context, s *stack, c returnCheck, earlier earlierAlerts) error {
	if !c.isNews(c.alert.StartsAt) {
		return nil
	}

	if len(c.silences) == 0 {
		if hasFired, err := earlier.has(ctx, s, c.alert, k.cfg.Interval); !hasFired {
			return err
		}
	} else if ack, is := AsAcknowledgement(c.silences[len(c.silences)-1]); is && c.isNews(time.Time{}) {
		isWorse, err := s.isWorse(ctx, ack, c.alert, k.cfg.Interval)
		if err != nil {
			return err
		}
		if isWorse {
			return k.repeat(ctx, s, c, ack.Ends, "it is worse than when it was acknowledged")
		}
	}

	past, err := s.readPast(ctx, c.alert.Labels, time.Time{}, c.now, k.cfg.Interval)
	if err != nil {
		return err
	}
	p, hasReturned := lastPause(c.withAcknowledged(past))
	switch {
	case !hasReturned || !c.isNews(p.resumed):
		return nil
	case !c.mayLackEnd(p):
		k.cfg.Log.Debug("an alert that has returned is not repeated, because Alertmanager has sent its end, or it never had one", "alert", c.alert.Name())
		return nil
	}
	return k.repeat(ctx, s, c, p.ended, "it has returned, and Alertmanager may not have sent its end")
}

// withAcknowledged lets the alert fire when it was acknowledged. Prometheus sends alerts from its start, but writes ALERTS only from its
// third evaluation.
func (c returnCheck) withAcknowledged(past []moment) []moment {
	for _, s := range c.silences {
		next := slices.IndexFunc(past, func(m moment) bool { return m.at.After(s.Begins) })
		if _, is := AsAcknowledgement(s); is && next > 0 {
			at := past[next-1].at
			past[next-1] = moment{at: at, isActive: true, fires: true, sampledAt: at}
		}
	}
	return past
}

// A pause is the time between two faults of one alert. Where the steps leave doubt, it is the shorter one.
type pause struct {
	ended, resumed time.Time
	healthy        time.Duration // the part in which Prometheus had data, and no fault
	hasPostedEnd   bool          // Prometheus has posted the end; it does not if the fault ends while it is stopped
}

// lastPause returns the pause before the present fault, if the alert has fired before.
func lastPause(past []moment) (p pause, found bool) {
	last := len(past) - 1
	for last >= 0 && past[last].isActive && !past[last].isBlind {
		last--
	}
	fired := last - 1
	for fired >= 0 && (!past[fired].fires || past[fired].isBlind) {
		fired--
	}
	if fired < 0 {
		return p, false
	}

	p.ended = past[fired+1].at
	p.resumed = past[last+max(slices.IndexFunc(past[last+1:], func(m moment) bool { return m.fires }), 0)].at
	for _, m := range past[fired+1 : last+1] {
		if !m.isActive && !m.isBlind {
			p.healthy += p.ended.Sub(past[fired].at)
		}
	}
	p.hasPostedEnd = p.healthy > 0 && p.ended.Sub(past[fired].sampledAt) < maxBlindTime
	return p, true
}

// mayLackEnd reports whether Alertmanager's last message can still have the earlier fault as firing. In doubt it does, because a second
// message is better than none. A pause that is only a gap in the data is no doubt, unless a silence has hidden the fault before.
func (c returnCheck) mayLackEnd(p pause) bool {
	free := p.ended // from then on, no silence keeps the end from being sent
	interval := c.routes().groupInterval(c.alert.Labels)
	needed := interval
	wasSilenced := false
	for _, s := range slices.SortedFunc(slices.Values(c.silences), func(a, b prom.Silence) int { return a.Begins.Compare(b.Begins) }) {
		if s.Begins.Before(free.Add(needed)) && s.Ends.After(free) {
			free = s.Ends
			needed = interval + resendInterval
			wasSilenced = true
		}
	}

	switch {
	case !p.hasPostedEnd:
		return wasSilenced || p.healthy >= maxBlindTime
	case c.inhibitedAt.Sub(p.ended).Abs() <= 2*RuleInterval:
		return true
	}
	return free.Sub(p.ended) > resendTime || p.resumed.Before(free.Add(needed))
}

// repeat makes Alertmanager send the alert with the next message of its group. occasion is the time of what makes that necessary.
func (k *Keeper) repeat(ctx context.Context, s *stack, c returnCheck, occasion time.Time, reason string) error {
	// An end at the present time would let the copy fire in an Alertmanager whose clock is behind. With a start before that of the alert,
	// Alertmanager would skip the group_wait, in which the alerts that inhibit this one can arrive.
	twin := prom.NewAlert{Labels: maps.Clone(c.alert.Labels), Annotations: map[string]string{}, StartsAt: c.alert.StartsAt, EndsAt: c.alert.StartsAt}
	maps.Copy(twin.Annotations, c.alert.Annotations)
	twin.Annotations["description"] = copyNote + " " + twin.Annotations["description"]
	twin.Labels[repeatLabel] = strconv.FormatInt(occasion.Unix(), 10)
	if c.routes().needsFiringCopy(c.alert.Labels) {
		twin.EndsAt = c.now.Add(2 * c.routes().groupInterval(c.alert.Labels))
	}

	if err := s.SendAlert(ctx, twin); err != nil {
		return err
	}
	k.cfg.Log.Info("repeated an alert", "alert", c.alert.Name(), "summary", summaryOf(c.alert), "reason", reason)
	return nil
}
