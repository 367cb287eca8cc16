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

	"github.com/quorate/quorate/internal/text/promql"
)

// For a subquery, Prometheus allocates memory for every step of every series, even where it has no data, and --query.max-samples does not
// count that memory. So the proxy refuses subqueries with too many steps.
const (
	// maxSteps is the limit that Prometheus itself has for a range query.
	maxSteps = 11000
	// defaultStep is the step of a subquery that names none, in seconds: the evaluation_interval of the pager's Prometheus.
	defaultStep = 15
)

var plainNumber = regexp.MustCompile(`^(0|[1-9]\d*)(\.\d+)?$`) // no leading zero, because PromQL reads 010 as octal

// A subquery is a PromQL expression with [RANGE:STEP]. Prometheus evaluates it span/step times. step and span are in seconds.
type subquery struct {
	brackets string
	step     float64
	span     float64 // the subquery's own range plus the ranges of all queries that contain it
}

// headroom returns by how many seconds the span can grow until the subquery has maxSteps steps. It is negative above the limit.
func (s *subquery) headroom() float64 { return maxSteps*s.step - s.span }

// tighter returns the subquery with less headroom. a and b can be nil.
func tighter(a, b *subquery) *subquery {
	if a == nil {
		return b
	}
	if b != nil && b.headroom() < a.headroom() {
		return b
	}
	return a
}

// checkSubqueries returns an error if a request has a subquery with too many steps. A request can repeat the parameters query, start and
// end. The check then assumes the combination of values that gives the most steps.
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

// smallestStep returns the smallest step with which span seconds stay within maxSteps, rounded up to whole seconds or minutes.
func smallestStep(span float64) model.Duration {
	step := math.Ceil(span / maxSteps)
	if step > 60 {
		step = math.Ceil(step/60) * 60
	}
	return model.Duration(time.Duration(step) * time.Second)
}

// tightestSubquery returns the subquery of an expression with the least headroom, or nil if it has none. It does not check the syntax of
// the expression, because Prometheus does.
func tightestSubquery(query string) (*subquery, error) {
	// A level is the inside of one pair of parentheses. Its field operand is the tightest subquery in the operand that is being read. If a
	// [RANGE:STEP] follows, it applies to that operand, and so adds to the span of this subquery. The field earlier is the tightest
	// subquery in the previous operands of the level.
	type level struct{ earlier, operand *subquery }
	var outer []level
	var this level

	for t := range promql.Tokens(query) {
		switch token := t.Text; {
		case t.IsBlank():
		case strings.EqualFold(token, "by"), strings.EqualFold(token, "without"): // still the same operand, as in sum(…) by (…)[1h:]
		case token == "(":
			outer = append(outer, this)
			this = level{}
		case token == ")" && len(outer) > 0:
			inside := tighter(this.earlier, this.operand)
			this = outer[len(outer)-1]
			outer = outer[:len(outer)-1]
			this.operand = tighter(this.operand, inside)
		case t.Kind == promql.Range:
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
	brackets = "[" + strings.Join(strings.Fields(promql.WithoutComments(brackets[1:])), "")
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

// spanOf returns the seconds between the earliest and the latest of times. Each is a Unix time or in RFC 3339, as in Prometheus's API.
func spanOf(times []string) (float64, error) {
	const latest = 1e12 // Unix time; the comparison with it also rejects NaN and Inf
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
