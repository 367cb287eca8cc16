// Package measured reads the sizes, counts and rates in the JSON of a daemon. A number that is unreadable or impossible becomes unknown,
// and the rest of the answer stays valid. Daemons do send impossible numbers, for example when an unsigned subtraction underflows.
package measured

import (
	"math"
	"strconv"
	"strings"
)

// A Number is a size, a count or a rate. An unknown Number is NaN, so each result that is computed from it is unknown too. A Number that
// the JSON omits is 0.
type Number float64

// Possible reports whether n can be a size, a count or a rate. A value of 2^63 or more is a negative number that the daemon has printed
// as unsigned.
func Possible(n float64) bool { return n >= 0 && n < 1<<63 }

// UnmarshalJSON reads a number with or without quotes: 12 or "12". It never fails: any other value gives an unknown Number.
func (n *Number) UnmarshalJSON(text []byte) error {
	v, err := strconv.ParseFloat(strings.Trim(string(text), `"`), 64)
	if err != nil || !Possible(v) {
		v = math.NaN()
	}
	*n = Number(v)
	return nil
}

// Known reports whether the number could be read.
func (n Number) Known() bool { return !math.IsNaN(float64(n)) }

// Or returns the number, or another value if it is unknown.
func (n Number) Or(unknown float64) float64 {
	if !n.Known() {
		return unknown
	}
	return float64(n)
}
