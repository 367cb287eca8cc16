// Package scrub removes secrets from text that leaves the cluster: journals, the output of commands, and configuration files.
//
// It works in three ways. A Scrubber learns the values of the cluster's secrets, and removes them wherever they appear. It removes text
// that has the form of a secret, or follows the name of one. In a configuration file, it keeps only the values that are known to be
// harmless.
//
// It misses a password if the cluster does not store it, and the text does not name it as a password.
package scrub

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// Mark stands for a removed text.
const Mark = "***"

// minSecret is the minimum length of a learned secret. Removing a shorter value everywhere would hide too much other text.
const minSecret = 4

// A Scrubber removes secrets from text. The zero value is ready to use. Add, Learn and LearnFile must not run concurrently with any method.
type Scrubber struct{ values []string }

// Add adds the value of a secret. It also adds the value as it looks in JSON, in a URL, in shell quotes and in base64.
func (s *Scrubber) Add(secret string) {
	secret = strings.TrimSpace(secret)
	if len(secret) < minSecret {
		return
	}
	inJSON, _ := json.Marshal(secret) // every string has a JSON form
	for _, form := range []string{
		secret, url.QueryEscape(secret), url.PathEscape(secret), string(inJSON[1 : len(inJSON)-1]),
		strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(secret), strings.ReplaceAll(secret, "'", `'\''`),
		base64.RawStdEncoding.EncodeToString([]byte(secret)),
	} {
		if !slices.Contains(s.values, form) {
			s.values = append(s.values, form)
		}
	}
}

// A span is a part of a text, from its first byte to the one after its last.
type span struct{ from, to int }

var colour = lazyregexp.New("\x1b\\[[0-9;]*m")

// Text returns the text with Mark in place of each secret. It first removes ANSI color codes, because a code between a name and its
// value would hide the secret from the patterns.
func (s *Scrubber) Text(text string) string {
	if strings.Contains(text, "\x1b") {
		text = colour.ReplaceAllString(text, "")
	}
	// Each search gets the original text. If one had already replaced a part, another might not recognize its secret any more.
	found := slices.Concat(s.findValues(text), findForms(text), findNamed(text), findURLs(text), findRandom(text))
	slices.SortFunc(found, func(a, b span) int { return cmp.Compare(a.from, b.from) })

	// Replace the spans by Mark. Spans that overlap or touch share one mark.
	var b strings.Builder
	done := 0 // the text before this position is written or removed
	for _, f := range found {
		if f.to <= f.from {
			continue
		}
		isFirst := b.Len() == 0
		if isFirst || f.from > done {
			b.WriteString(text[done:f.from] + Mark)
		}
		done = max(done, f.to)
	}
	return b.String() + text[done:]
}

// findValues finds each occurrence of a learned secret, including those that overlap.
func (s *Scrubber) findValues(text string) (found []span) {
	for _, value := range s.values {
		for at := 0; ; at++ {
			i := strings.Index(text[at:], value)
			if i < 0 {
				break
			}
			at += i
			found = append(found, span{at, at + len(value)})
		}
	}
	return found
}

var (
	keyLine          = lazyregexp.New(`^\s*[A-Za-z0-9+/=]*\s*$`)
	nameWithoutValue = lazyregexp.New(`(?i)(password|passphrase|secret|token|key)["']?\s*[:=]\s*$`)
)

// tail returns the last bytes of a text. They are enough for a pattern that matches a name at the end, and keep the match fast.
func tail(text string) string {
	const length = 32
	return text[max(0, len(text)-length):]
}

// Lines scrubs successive log lines of one program as Text does, and also removes secrets that span lines. journald stores each line as an
// entry of its own, so a private key takes many entries, and a value can be in the entry after its name.
func (s *Scrubber) Lines(lines []string) []string {
	clean := make([]string, len(lines))
	for i, line := range lines {
		clean[i] = s.Text(line)
	}
	for i, line := range lines {
		if i+1 < len(lines) && nameWithoutValue.MatchString(tail(line)) {
			clean[i+1] = Mark
		}
		if strings.Contains(line, "PRIVATE KEY") {
			from, to := keyAround(lines, i)
			for j := from; j < to; j++ {
				clean[j] = Mark
			}
		}
	}
	return clean
}

// maxKeyLines is more than an RSA key of 8192 bits has.
const maxKeyLines = 128

// keyAround returns the range of lines that hold the body of a private key, whose BEGIN or END marker is in line i. The other marker
// is missing if it is outside the period that was read. The key then reaches as far as the lines look like base64.
func keyAround(lines []string, i int) (from, to int) {
	isEnd := func(line string) bool { return strings.Contains(line, "END ") && strings.Contains(line, "PRIVATE KEY") }
	if isEnd(lines[i]) {
		from = i
		for from > 0 && keyLine.MatchString(lines[from-1]) {
			from--
		}
		return from, i
	}

	from = i + 1
	following := lines[from:min(from+maxKeyLines, len(lines))]
	if n := slices.IndexFunc(following, isEnd); n >= 0 {
		return from, from + n
	}

	to = from
	for to < len(lines) && keyLine.MatchString(lines[to]) {
		to++
	}
	return from, to
}
