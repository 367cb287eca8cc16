package prom

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// silenceLimits returns the limits of requests about silences. They allow more time than usual, because a slow answer delays no message.
func (p Client) silenceLimits() limits {
	return limits{time: 10 * time.Second, bytes: p.limits().bytes}
}

// A Silence suppresses the messages about some alerts. Alertmanager passes it on to its peers.
//
// Some alerts name a guest in the label "id" and others in the label "vmid", and the matchers of one Alertmanager silence cannot express
// "or". So a Silence for a guest consists of two silences in Alertmanager. So does one that covers the absence of a node.
type Silence struct {
	IDs     []string  `json:"ids"`     // the IDs of its silences in Alertmanager; users see the first
	Matches []string  `json:"matches"` // its conditions, such as "node pve2"
	Begins  time.Time `json:"begins"`
	Ends    time.Time `json:"ends"`
	By      string    `json:"by"`
	Comment string    `json:"comment"`
	Absence bool      `json:"absence,omitempty"` // it also covers the warnings that the absence of its node causes

	Subject string `json:"-"` // Matches as one line, with the names of guests

	alternatives [][]matcher // the matchers of each of IDs
}

// shortIDLength is the number of characters of a silence's ID that are shown to the user.
const shortIDLength = 8

// ID returns the beginning of the first ID, which is enough to end the silence.
func (s Silence) ID() string { return s.IDs[0][:min(shortIDLength, len(s.IDs[0]))] }

// BeginsAfter reports whether the silence is still to begin. It allows for a clock of Alertmanager that is up to a minute ahead.
func (s Silence) BeginsAfter(now time.Time) bool { return s.Begins.After(now.Add(time.Minute)) }

// Describe returns one line about a silence, with times in the zone of now.
func (s Silence) Describe(now time.Time) string {
	period := "until " + human.Zoned(s.Ends, now)
	if s.BeginsAfter(now) {
		period = "from " + human.Zoned(s.Begins, now) + " " + period
	}
	text := fmt.Sprintf("%s for %s, %s", s.ID(), s.Subject, period)
	if s.Comment != "" {
		text += ": " + s.Comment
	}
	return plaintext.Line(text)
}

// An apiSilence is a silence in the API of Alertmanager.
type apiSilence struct {
	ID        string     `json:"id,omitempty"`
	Matchers  []matcher  `json:"matchers"`
	StartsAt  time.Time  `json:"startsAt"`
	EndsAt    time.Time  `json:"endsAt"`
	CreatedBy string     `json:"createdBy"`
	Comment   string     `json:"comment"`
	Status    *apiStatus `json:"status,omitempty"`
}

type apiStatus struct {
	State string `json:"state"`
}

// Silences returns the silences that have not ended.
func (p Client) Silences(ctx context.Context) ([]Silence, error) {
	current, _, err := p.readSilences(ctx)
	return mergeSilences(current, p.guestsIn(ctx, current)), err
}

// AllSilences also returns those that have ended, which Alertmanager keeps for 5 days. Their subjects lack the names of guests.
func (p Client) AllSilences(ctx context.Context) (current, ended []Silence, _ error) {
	storedCurrent, storedEnded, err := p.readSilences(ctx)
	return mergeSilences(storedCurrent, nil), mergeSilences(storedEnded, nil), err
}

func (p Client) readSilences(ctx context.Context) (current, ended []apiSilence, _ error) {
	alertmanager, err := p.alertmanager(p.silenceLimits())
	if err != nil {
		return nil, nil, err
	}
	stored, err := receive[[]apiSilence](ctx, alertmanager, request{path: "/api/v2/silences"})
	if err != nil {
		return nil, nil, fmt.Errorf("read the silences from Alertmanager: %w", err)
	}

	for _, s := range stored {
		if s.Status != nil && s.Status.State == "expired" {
			ended = append(ended, s)
		} else {
			current = append(current, s)
		}
	}
	return current, ended, nil
}

// guestsIn reads the guests from Prometheus if any of the silences is about a guest. The guests only supply names for display, so after an
// error the result is just empty.
func (p Client) guestsIn(ctx context.Context, stored []apiSilence) []pve.Guest {
	isAboutGuest := func(s apiSilence) bool {
		return slices.ContainsFunc(s.Matchers, func(m matcher) bool { return m.guest() != 0 })
	}
	if p.Prometheus == "" || !slices.ContainsFunc(stored, isAboutGuest) {
		return nil
	}
	guests, _ := p.Guests(ctx)
	return guests
}

// A NewSilence describes a silence that is to be added.
type NewSilence struct {
	Selector
	Begins, Ends time.Time
	Scheduled    bool // the silence is not active before Begins
	By, Comment  string
}

// AddSilence adds a silence. If that needs two silences in Alertmanager, and the second cannot be added, it tries to remove the first.
func (p Client) AddSilence(ctx context.Context, n NewSilence) (Silence, error) {
	alternatives := n.matchers()
	if len(alternatives[0]) == 0 {
		return Silence{}, errors.New("add the silence: it has no condition")
	}

	starts := n.Begins
	if !n.Scheduled {
		// The start is set a day back, so that the silence is active at once even if this machine's clock is ahead. Alertmanager replaces a
		// start in the past with its own current time.
		starts = starts.Add(-24 * time.Hour)
	}

	var added []apiSilence
	for _, matchers := range alternatives {
		s := apiSilence{Matchers: matchers, StartsAt: starts, EndsAt: n.Ends, CreatedBy: n.By, Comment: n.Comment}
		id, err := p.postSilence(ctx, s)
		if err != nil {
			for _, part := range mergeSilences(added, nil) {
				err = errors.Join(err, p.EndSilence(ctx, part))
			}
			return Silence{}, fmt.Errorf("add the silence to Alertmanager: %w", err)
		}

		s.ID = id
		s.StartsAt = n.Begins
		added = append(added, s)
	}
	return mergeSilences(added, p.guestsIn(ctx, added))[0], nil
}

func (p Client) postSilence(ctx context.Context, s apiSilence) (id string, err error) {
	alertmanager, err := p.alertmanager(p.silenceLimits())
	if err != nil {
		return "", err
	}
	body, err := json.Marshal(s)
	if err != nil {
		return "", err
	}
	post := request{method: http.MethodPost, path: "/api/v2/silences", body: body}
	answer, err := receive[struct{ SilenceID string }](ctx, alertmanager, post)
	if err == nil && answer.SilenceID == "" {
		return "", errors.New("the answer has no ID")
	}
	return answer.SilenceID, err
}

// EndSilence ends a silence now.
func (p Client) EndSilence(ctx context.Context, s Silence) error {
	alertmanager, err := p.alertmanager(p.silenceLimits())
	if err != nil {
		return err
	}
	for _, id := range s.IDs {
		if _, err := alertmanager.send(ctx, request{method: http.MethodDelete, path: "/api/v2/silence/" + url.PathEscape(id)}); err != nil {
			return fmt.Errorf("end the silence %s in Alertmanager: %w", s.ID(), err)
		}
	}
	return nil
}

// mergeSilences converts the silences of Alertmanager, and sorts them by their end. Those with the same subject, author, comment and end,
// such as the two for one guest, become one Silence.
func mergeSilences(stored []apiSilence, guests []pve.Guest) []Silence {
	type key struct {
		subject, by, comment string
		ends                 int64
	}

	index := map[key]int{}
	var all []Silence
	for _, s := range stored {
		one := Silence{IDs: []string{s.ID}, Begins: s.StartsAt, Ends: s.EndsAt, By: s.CreatedBy, Comment: s.Comment}
		one.alternatives = [][]matcher{s.Matchers}
		s.Matchers, one.Absence = cutAbsence(s.Matchers)
		s.Matchers, _ = cutMatchers(s.Matchers, exceptGuestsMatchers()) // they are part of the condition "node NAME"
		var subjects []string
		for _, m := range slices.SortedFunc(slices.Values(s.Matchers), compareMatchers) {
			one.Matches = append(one.Matches, m.String())
			subjects = append(subjects, m.displayText(guests))
		}
		one.Subject = strings.Join(subjects, ", ")

		k := key{one.Subject, one.By, one.Comment, one.Ends.Unix()}
		if i, known := index[k]; known {
			all[i].IDs = append(all[i].IDs, s.ID)
			slices.Sort(all[i].IDs)
			all[i].alternatives = append(all[i].alternatives, one.alternatives...)
			all[i].Absence = all[i].Absence || one.Absence
			continue
		}
		index[k] = len(all)
		all = append(all, one)
	}

	slices.SortFunc(all, func(a, b Silence) int { return cmp.Or(a.Ends.Compare(b.Ends), cmp.Compare(a.IDs[0], b.IDs[0])) })
	return all
}
