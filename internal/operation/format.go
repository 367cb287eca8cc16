package operation

import (
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

// Seconds are a measured time. In JSON they are a number.
type Seconds float64

// SecondsOf rounds a duration to milliseconds.
func SecondsOf(d time.Duration) *Seconds {
	s := Seconds(d.Round(time.Millisecond).Seconds())
	return &s
}

// Duration converts s to a time.Duration, rounded to milliseconds.
func (s Seconds) Duration() time.Duration {
	return time.Duration(float64(s) * float64(time.Second)).Round(time.Millisecond)
}

// String shows milliseconds only below 10 s, where they matter.
func (s Seconds) String() string { return human.MeasuredDuration(s.Duration()) }

// Brackets returns " (text)", or "" for an empty text.
func Brackets(text string) string {
	if text == "" {
		return ""
	}
	return " (" + text + ")"
}
