package ui

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/text/plaintext"
)

// A Redactor removes secrets from everything that is shown or saved. It can be used by several goroutines.
type Redactor struct {
	mu      sync.RWMutex
	secrets []string
}

// minSecretLength is the length below which a secret is not removed, because it would match too much other text.
const minSecretLength = 4

// Add adds a secret, also in the forms that it has in JSON, in a URL and on a terminal.
func (r *Redactor) Add(s string) {
	s = strings.TrimSpace(s)
	if len(s) < minSecretLength {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.secrets = append(r.secrets, s, url.QueryEscape(s), url.PathEscape(s), plaintext.Line(s), plaintext.Lines(s))
	for _, escapeHTML := range []bool{false, true} {
		var quoted bytes.Buffer
		encoder := json.NewEncoder(&quoted)
		encoder.SetEscapeHTML(escapeHTML)
		if err := encoder.Encode(s); err == nil {
			withoutQuotes := strings.TrimSuffix(quoted.String()[1:], "\"\n")
			r.secrets = append(r.secrets, withoutQuotes)
		}
	}

	// Longest first, because a secret can be a part of another one.
	slices.SortFunc(r.secrets, func(a, b string) int { return cmp.Or(cmp.Compare(len(b), len(a)), cmp.Compare(a, b)) })
	r.secrets = slices.Compact(r.secrets)
}

// Clean replaces all secrets in s by ***.
func (r *Redactor) Clean(s string) string {
	if r == nil {
		return s
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	for _, secret := range r.secrets {
		s = strings.ReplaceAll(s, secret, "***")
	}
	return s
}

// CleanEvent returns an event without secrets. The time, the numbers, Step and Event come from the program and cannot contain a secret.
// So they are not changed, even if a password happens to match them.
func (r *Redactor) CleanEvent(e Event) Event {
	e.Node = r.Clean(e.Node)
	e.Path = r.Clean(e.Path)
	e.UPID = r.Clean(e.UPID)
	e.Text = r.Clean(e.Text)
	e.IfLost = r.Clean(e.IfLost)
	if e.Migration != nil {
		m := *e.Migration
		for _, text := range []*string{&m.UPID, &m.Name, &m.Source, &m.Target, &m.Reason, &m.Disk} {
			*text = r.Clean(*text)
		}
		e.Migration = &m
	}
	e.Log = slices.Clone(e.Log)
	for i, line := range e.Log {
		e.Log[i] = r.Clean(line)
	}
	return e
}

// Writer returns a writer that removes secrets from text for people. Each Write must have a whole text, because a secret that is split
// across two calls is not found. Several goroutines can use the writer.
//
// Do not write JSON or XML to it: a password can equal a key or a part of a number, and replacing that would break the document. Clean such
// data field by field before it is encoded, as WriteEvent does.
func (r *Redactor) Writer(w io.Writer) io.Writer { return &cleanWriter{w: w, redact: r} }

type cleanWriter struct {
	mu     sync.Mutex
	w      io.Writer
	redact *Redactor
}

func (c *cleanWriter) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, err := io.WriteString(c.w, c.redact.Clean(string(b)))
	return len(b), err
}

// writeEvent writes an event as one line of JSON.
func (c *cleanWriter) writeEvent(e Event) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return WriteJSONLine(c.w, c.redact.CleanEvent(e))
}
