package silences

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/alertlabels"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// The limits of the silences that status pages add to one Alertmanager.
const (
	MaxDuration   = 7 * 24 * time.Hour
	MaxNoteLength = 200 // characters
	maxCurrent    = 100
	maxStored     = 1000 // with those that have ended
)

// The author of a silence is the user's name and one of these.
const (
	byAcknowledgement = " (acknowledgement)"
	byPage            = " (status page)"
)

// A RefusedError says that a request is wrong or outdated, and has changed nothing.
type RefusedError struct{ Reason string }

func (e RefusedError) Error() string { return e.Reason }

// A Request has what a person says about a change.
type Request struct {
	User, Client string // the name of the login, and the address for the log
	Note         string
	Duration     time.Duration
}

func (r Request) check() error {
	switch {
	case r.Duration < time.Minute || r.Duration > MaxDuration:
		return RefusedError{fmt.Sprintf("a silence must last between a minute and %s: for a longer one, use `quorate silence add`", human.Days(MaxDuration))}
	case utf8.RuneCountInString(r.Note) > MaxNoteLength:
		return RefusedError{fmt.Sprintf("the note has more than %d characters: shorten it", MaxNoteLength)}
	case !utf8.ValidString(r.Note) || strings.ContainsFunc(r.Note, func(c rune) bool { return c < ' ' }):
		return RefusedError{"the note is not one line of text: remove its control characters"}
	}
	return nil
}

// An Acknowledgement is a silence for one fault.
type Acknowledgement struct {
	prom.Silence
	User    string
	Summary string // of the alert, when it was acknowledged
	Note    string
}

// AsAcknowledgement reports whether a silence is the result of Acknowledge.
func AsAcknowledgement(s prom.Silence) (Acknowledgement, bool) {
	user, is := strings.CutSuffix(s.By, byAcknowledgement)
	summary, note, _ := strings.Cut(s.Comment, "\n")
	return Acknowledgement{Silence: s, User: user, Summary: summary, Note: note}, is
}

func countOwn(all []prom.Silence) (count int) {
	for _, s := range all {
		if strings.HasSuffix(s.By, byAcknowledgement) || strings.HasSuffix(s.By, byPage) {
			count++
		}
	}
	return count
}

func summaryOf(a prom.Alert) string { return plaintext.Line(a.Annotations["summary"]) }

// NamingLabels returns the labels that can tell the faults of one alert apart.
func NamingLabels(alert string) []string {
	names := []string{"cluster", "node", "id", "ceph_daemon"}
	for _, alternatives := range alertlabels.Object(alert) {
		names = append(names, strings.Split(alternatives, "|")...)
	}
	return names
}

// Acknowledge silences the alert with a fingerprint until its fault ends. That replaces an earlier acknowledgement. Without a new note, it
// keeps the old one, because the button of an outdated page must not remove the note of a colleague.
func (k *Keeper) Acknowledge(ctx context.Context, fingerprint string, r Request) error {
	k.writing.Lock()
	defer k.writing.Unlock()
	l, err := k.List(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(l.Alerts, func(a prom.Alert) bool { return a.Fingerprint == fingerprint })
	if i < 0 {
		return RefusedError{"this alert does not fire any more: go back, and reload the page"}
	}
	alert := l.Alerts[i]

	// A label that the alert lacks must be absent too. Otherwise a backup without known guests would stand for those of all guests.
	labels := map[string]string{}
	for _, name := range NamingLabels(alert.Name()) {
		labels[name] = ""
	}
	maps.Copy(labels, alert.Labels)

	var earlier []prom.Silence
	for _, s := range l.Silences {
		if ack, is := AsAcknowledgement(s); is && s.Selects(alert.Labels) {
			earlier = append(earlier, s)
			if r.Note == "" {
				r.Note = ack.Note
			}
		}
	}

	added := prom.NewSilence{Selector: prom.Selector{Labels: labels}, By: r.User + byAcknowledgement, Comment: summaryOf(alert) + "\n" + r.Note}
	if err := k.add(ctx, l, added, r); err != nil {
		return err
	}
	for _, s := range earlier {
		err = errors.Join(err, k.stack.Load().EndSilence(ctx, s))
	}
	return err
}

// SilenceForWork silences the Node or the Guest of a selector in this cluster, as `quorate silence add` does.
func (k *Keeper) SilenceForWork(ctx context.Context, subject prom.Selector, r Request) error {
	k.writing.Lock()
	defer k.writing.Unlock()
	l, err := k.List(ctx)
	if err != nil {
		return err
	}

	if !k.cfg.IsPager {
		subject.Labels = map[string]string{"cluster": l.Cluster}
		subject = subject.WithAbsence()
	}
	return k.add(ctx, l, prom.NewSilence{Selector: subject, By: r.User + byPage, Comment: r.Note}, r)
}

func (k *Keeper) add(ctx context.Context, l Listing, n prom.NewSilence, r Request) error {
	if err := r.check(); err != nil {
		return err
	}
	switch {
	case l.ownCurrent >= maxCurrent:
		return RefusedError{fmt.Sprintf("the status page has %d silences already: end one, or use `quorate silence add`", maxCurrent)}
	case l.ownCurrent+l.ownEnded >= maxStored:
		return RefusedError{fmt.Sprintf("the status page has added %d silences in the last days: use `quorate silence add`", maxStored)}
	}

	n.Begins = time.Now()
	n.Ends = n.Begins.Add(r.Duration)
	added, err := k.stack.Load().AddSilence(ctx, n)
	if err == nil {
		k.cfg.Log.Info("added a silence", "id", added.ID(), "for", added.Subject, "until", n.Ends, "by", n.By, "client", r.Client, "note", r.Note)
	}
	return err
}

// End ends a silence of the Listing.
func (k *Keeper) End(ctx context.Context, id string, r Request) error {
	l, err := k.List(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(l.Silences, func(s prom.Silence) bool { return slices.Contains(s.IDs, id) })
	if i < 0 {
		return RefusedError{"this cluster has no such silence any more: go back, and reload the page"}
	}

	s := l.Silences[i]
	if err := k.stack.Load().EndSilence(ctx, s); err != nil {
		return err
	}
	k.cfg.Log.Info("ended a silence", "id", s.ID(), "for", s.Subject, "by", r.User, "client", r.Client)
	return nil
}
