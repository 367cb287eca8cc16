package collector

import (
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/corosync"
	"github.com/quorate/quorate/internal/text/measured"
)

// A field is a metric and the function that returns its value for a T. The value may be unknown.
type field[T any] struct {
	name string // a name that ends in _total makes it a counter
	read func(T) reading
	help string
}

// fields is a table of metrics that have the same labels and are all read from one value of type T.
type fields[T any] struct {
	all      []field[T]
	families []*Family
}

// newFields makes a counter of each field whose name ends in _total, and a gauge of the others.
func newFields[T any](labels []string, all []field[T]) fields[T] {
	f := fields[T]{all: all}
	for _, one := range all {
		family := NewGauge(one.name, one.help, labels...)
		if strings.HasSuffix(one.name, "_total") {
			family.Kind = Counter
		}
		f.families = append(f.families, family)
	}
	return f
}

// only returns the fields with these names.
func (f fields[T]) only(names ...string) (some fields[T]) {
	for i, one := range f.all {
		if slices.Contains(names, one.name) {
			some.all = append(some.all, one)
			some.families = append(some.families, f.families[i])
		}
	}
	return some
}

// add adds a sample for each field whose value is known.
func (f fields[T]) add(m *Metrics, of T, labels ...string) {
	pairs := f.families[0].pairs(labels)
	for i, one := range f.all {
		if r := one.read(of); r.known {
			m.add(f.families[i], r.value, pairs)
		}
	}
}

// A reading is the value of a field, which may be unknown. Create it with a function such as number or optional. These accept only numeric
// types, so the compiler rejects a field of another type.
type reading struct {
	value float64
	known bool
}

type numeric interface {
	// The types have no ~, so that a time.Duration does not compile until it is converted to a unit.
	int | int32 | int64 | uint | uint32 | uint64 | float64
}

// number is a value that is always known.
func number[N numeric](n N) reading { return optional(n, true) }

// optional is a value that may be unknown.
func optional[N numeric](n N, known bool) reading { return reading{value: float64(n), known: known} }

// truth is 1 or 0.
func truth(b bool) reading { return number(boolean(b)) }

func pveInt(n pve.Int) reading     { return optional(n.V, n.Known) }
func pveFloat(n pve.Float) reading { return optional(n.V, n.Known) }

func corosyncCount(n corosync.Opt[uint64]) reading          { return optional(n.V, n.Known) }
func corosyncTruth(b corosync.Opt[bool]) reading            { return optional(boolean(b.V), b.Known) }
func corosyncSeconds(d corosync.Opt[time.Duration]) reading { return optional(d.V.Seconds(), d.Known) }

func measurement(n measured.Number) reading { return optional(float64(n), n.Known()) }

// addMeasured adds a sample if its value is known.
func (m *Metrics) addMeasured(f *Family, n measured.Number, labels ...string) {
	if n.Known() {
		m.Add(f, float64(n), labels...)
	}
}
