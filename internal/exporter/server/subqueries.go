package server

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"math"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

// Prometheus reserves memory for all steps of a subquery in each series, also where it has no data. --query.max-samples does not
// count that. This file finds the subqueries without the parser of Prometheus, which each exporter would carry for this one check.
const (
	// maxSteps is the limit that Prometheus itself has for a range query.
	maxSteps = 11000
	// defaultStep is the evaluation_interval of the pager, in seconds.
	defaultStep = 15
)

var (
	// promQLToken matches space, a comment, a string, brackets with their content, a word, or any other character.
	promQLToken = regexp.MustCompile(`(?s)^(?:\s+|#[^\r\n]*|"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|` + "`[^`]*`?" +
		`|\[(?:#[^\r\n]*|[^\]])*\]?|\w+|.)`)
	promQLComment = regexp.MustCompile(`#[^\r\n]*`)
	plainNumber   = regexp.MustCompile(`^(0|[1-9]\d*)(\.\d+)?$`) // 010 is octal in PromQL
)

// A subquery is evaluated at each step of its span. Both are seconds.
type subquery struct {
	brackets string
	step     float64
	span     float64 // its own range, and those of all queries around it
}

// reserve returns by how many seconds the span can grow within the limit.
func (s *subquery) headroom() float64 { return maxSteps*s.step - s.span }

// tighter returns the subquery with less reserve. Each can be nil.
func tighter(a, b *subquery) *subquery {
	if a == nil {
		return b
	}
	if b != nil && b.headroom() < a.headroom() {
		return b
	}
	return a
}

// checkSubqueries returns an error if a request has a subquery with too many steps. If a parameter is given twice, the worse value counts.
func checkSubqueries(r *http.Request, body []byte) error {
	form := r.Clone(r.Context())
	form.Body = io.NopCloser(bytes.NewReader(body))
	if err := form.ParseForm(); err != nil {
		return fmt.Errorf("cannot read the query: %w", err)
	}
	if err := form.ParseMultipartForm(maxQuerySize); err != nil && !errors.Is(err, http.ErrNotMultipart) {
		return fmt.Errorf("cannot read the query: %w", err)
	}

	for _, query := range form.Form["query"] {
		s, err := tightestSubquery(query)
		if err != nil {
			return err
		}
		if s == nil {
			continue
		}

		if strings.HasSuffix(r.URL.Path, "/query_range") {
			span, err := spanOf(append(form.Form["start"], form.Form["end"]...))
			if err != nil {
				return err
			}
			s.span += span
		}

		if s.headroom() < 0 {
			return fmt.Errorf("the subquery %.60s has %.0f steps in this query, and the pager allows %d: use a step of at least %s after the colon, "+
				"or a shorter time range", s.brackets, math.Ceil(s.span/s.step), maxSteps, smallestStep(s.span))
		}
	}
	return nil
}

// leastStep returns a round step for a span of seconds.
func smallestStep(span float64) model.Duration {
	step := math.Ceil(span / maxSteps)
	if step > 60 {
		step = math.Ceil(step/60) * 60
	}
	return model.Duration(time.Duration(step) * time.Second)
}

// tightestSubquery returns the subquery of an expression with the least reserve, or nil. Prometheus reports wrong syntax.
func tightestSubquery(query string) (*subquery, error) {
	// A level is the inside of a pair of parentheses. Brackets apply to its last operand.
	type level struct{ earlier, operand *subquery }
	var outer []level
	var this level

	for query != "" {
		token := promQLToken.FindString(query)
		query = query[len(token):]
		switch {
		case strings.TrimSpace(token) == "", token[0] == '#':
		case strings.EqualFold(token, "by"), strings.EqualFold(token, "without"): // the operand goes on: sum(…) by (…)[1h:]
		case token == "(":
			outer = append(outer, this)
			this = level{}
		case token == ")" && len(outer) > 0:
			inside := tighter(this.earlier, this.operand)
			this = outer[len(outer)-1]
			outer = outer[:len(outer)-1]
			this.operand = tighter(this.operand, inside)
		case token[0] == '[':
			s, err := parseBrackets(token)
			if err != nil {
				return nil, err
			}
			if s != nil && this.operand != nil {
				this.operand.span += s.span
			}
			this.operand = tighter(this.operand, s)
		default:
			this = level{earlier: tighter(this.earlier, this.operand)}
		}
	}
	return tighter(this.earlier, this.operand), nil
}

// parseBrackets reads [RANGE:STEP]. It returns nil for [RANGE], which is no subquery.
func parseBrackets(brackets string) (*subquery, error) {
	brackets = strings.Join(strings.Fields(promQLComment.ReplaceAllString(brackets, "")), "")
	rangeText, stepText, isSubquery := strings.Cut(strings.Trim(brackets, "[]"), ":")
	if !isSubquery {
		return nil, nil
	}

	span, hasSpan := parseSeconds(rangeText)
	step, hasStep := parseSeconds(stepText)
	if stepText == "" {
		step, hasStep = defaultStep, true
	}
	if !hasSpan || !hasStep {
		return nil, fmt.Errorf("cannot count the steps of the subquery %.60s: use plain durations, as in [1d:5m]", brackets)
	}
	return &subquery{brackets: brackets, step: step, span: span}, nil
}

// parseSeconds reads a duration of at least 1 ms. Newer versions of Prometheus also accept a number of seconds.
func parseSeconds(text string) (seconds float64, ok bool) {
	d, err := model.ParseDuration(text)
	duration := time.Duration(d)
	if plainNumber.MatchString(text) {
		duration, err = time.ParseDuration(text + "s")
	}
	return duration.Truncate(time.Millisecond).Seconds(), err == nil && duration >= time.Millisecond
}

// spanOf returns the seconds from the first to the last of some times of the API of Prometheus.
func spanOf(times []string) (float64, error) {
	const latest = 1e12 // excludes NaN, and numbers that are no time
	first, last := math.Inf(1), math.Inf(-1)
	for _, text := range times {
		seconds, err := strconv.ParseFloat(text, 64)
		if isNumber := err == nil && math.Abs(seconds) < latest; !isNumber {
			t, err := time.Parse(time.RFC3339Nano, text)
			if err != nil {
				return 0, fmt.Errorf("%.60q is no time: give start and end as Unix time or in RFC 3339", text)
			}
			seconds = float64(t.UnixMilli()) / 1000
		}
		first = min(first, seconds)
		last = max(last, seconds)
	}
	return max(last-first, 0), nil
}
