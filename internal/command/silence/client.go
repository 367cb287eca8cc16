package silence

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/plaintext"
)

const (
	requestTimeout = 10 * time.Second
	maxAnswer      = 16 << 20
)

// A Client talks to one Alertmanager, which passes changes on to its peers.
type Client struct {
	URL  string
	HTTP *http.Client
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

// List returns the silences that have not ended.
func (c Client) List(ctx context.Context) ([]Silence, error) {
	var stored []apiSilence
	if err := c.call(ctx, http.MethodGet, "/api/v2/silences", nil, reading(&stored)); err != nil {
		return nil, fmt.Errorf("read the silences: %w", err)
	}
	return merge(slices.DeleteFunc(stored, func(s apiSilence) bool { return s.Status != nil && s.Status.State == "expired" })), nil
}

// A Request describes a new silence.
type Request struct {
	Selector
	Begins, Ends time.Time
	By, Comment  string
}

// Add adds a silence, which is active at once. After an error, it tries to leave no part of it.
func (c Client) Add(ctx context.Context, r Request) (Silence, error) {
	if err := r.Check(); err != nil {
		return Silence{}, err
	}
	var added []apiSilence
	for _, matchers := range r.matchers() {
		// Alertmanager replaces a start in the past by its own time. So the silence does not wait if the clock here is ahead.
		s := apiSilence{Matchers: matchers, StartsAt: r.Begins.Add(-24 * time.Hour), EndsAt: r.Ends, CreatedBy: r.By, Comment: r.Comment}
		body, err := json.Marshal(s)
		if err != nil {
			return Silence{}, err
		}
		var answer struct {
			ID string `json:"silenceID"`
		}
		if err = c.call(ctx, http.MethodPost, "/api/v2/silences", body, reading(&answer)); err == nil && answer.ID == "" {
			err = errors.New("the answer has no ID")
		}
		if err != nil {
			for _, part := range merge(added) {
				err = errors.Join(err, c.End(ctx, part))
			}
			return Silence{}, fmt.Errorf("add the silence: %w", err)
		}
		s.ID = answer.ID
		s.StartsAt = r.Begins
		added = append(added, s)
	}
	return merge(added)[0], nil
}

// End ends a silence now.
func (c Client) End(ctx context.Context, s Silence) error {
	for _, id := range s.IDs {
		if err := c.call(ctx, http.MethodDelete, "/api/v2/silence/"+url.PathEscape(id), nil, func([]byte) error { return nil }); err != nil {
			return fmt.Errorf("end the silence %s: %w", s.ID(), err)
		}
	}
	return nil
}

// Silenced returns the summaries of the alerts that fire, and that a silence matches.
func (c Client) Silenced(ctx context.Context, s Silence) ([]string, error) {
	var alerts []struct {
		Labels      struct{ Alertname string }
		Annotations struct{ Summary string }
		Status      struct{ SilencedBy []string }
	}
	if err := c.call(ctx, http.MethodGet, "/api/v2/alerts", nil, reading(&alerts)); err != nil {
		return nil, fmt.Errorf("read the alerts: %w", err)
	}
	var all []string
	for _, a := range alerts {
		if slices.ContainsFunc(a.Status.SilencedBy, func(id string) bool { return slices.Contains(s.IDs, id) }) {
			all = append(all, strings.TrimSuffix(a.Labels.Alertname+": "+a.Annotations.Summary, ": "))
		}
	}
	slices.Sort(all)
	return all, nil
}

// reading returns a function that decodes an answer.
func reading[T any](into *T) func([]byte) error {
	return func(answer []byte) error {
		if err := json.Unmarshal(answer, into); err != nil {
			return fmt.Errorf("the answer is not from Alertmanager: %w", err)
		}
		return nil
	}
}

func (c Client) call(ctx context.Context, method, path string, body []byte, read func([]byte) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, strings.TrimSuffix(c.URL, "/")+path, bytes.NewReader(body))
	if err != nil {
		return errors.New("the address of Alertmanager is not a URL") // the error would show a password in it
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := c.HTTP.Do(req)
	if failed, is := errors.AsType[*url.Error](err); is {
		err = failed.Err // without the URL
	}
	if err != nil {
		return fmt.Errorf("no answer from Alertmanager: %w", err)
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return fmt.Errorf("no complete answer from Alertmanager: %w", err)
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the answer of Alertmanager is %s: %s", resp.Status, plaintext.Cut(plaintext.Line(string(bytes.TrimSpace(answer))), 200))
	}
	return read(answer)
}
