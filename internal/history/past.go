package history

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/prom"
)

// pastPeriod is how far back the page of a guest or node lists its outages.
const pastPeriod = 90 * 24 * time.Hour

// A Range is the time of some charts: its length before now, or around a moment.
type Range struct {
	Length time.Duration
	Around time.Time // may be zero
}

func (r Range) period(now time.Time) Period {
	if r.Around.IsZero() {
		return Period{From: now.Add(-r.Length), To: now}
	}
	to := earlier(r.Around.Add(r.Length/2), now)
	return Period{From: earlier(r.Around, now).Add(-r.Length / 2), To: to}
}

// A Past has the outages and the availability of one guest or node.
type Past struct {
	Outages []Outage      // of the last 90 days, oldest first
	NoData  time.Duration // in those 90 days
	Periods []Share       // the last 30 days, this month, and the month before

	read *outageReader // its context has ended, so it can only give the marks
}

// A Share is the record of one guest or node in a period.
type Share struct {
	Period
	Record
	NoData time.Duration
}

// Charts returns the charts of a subject, or ErrLoading after MaxWait. With another error, it can return some of them.
func (r *Recent) Charts(ctx context.Context, s Subject, during Range) (Charts, error) {
	// The page of a guest or node also shows its Past. The outages of that period are read only once.
	usesPast := (s.isGuest() || s.isNode()) && during == Range{Length: pastPeriod}

	keepFor := func(c Charts) time.Duration { return min(max(c.Step, 2*scrapeInterval), 5*time.Minute) }
	c, err := r.charts.get(ctx, fmt.Sprintf("%q", fmt.Sprint(s, during)), r.MaxWait, keepFor, func(ctx context.Context, now time.Time) (Charts, error) {
		return withPrometheus(ctx, r, func(ctx context.Context, own prom.Client) (Charts, error) {
			c, err := readChartsWithTasks(ctx, own, s, during.period(now))
			if err != nil || c.All == nil || usesPast {
				return c, err
			}
			o, _, err := readOutagesOf(ctx, r.sources(ctx, own), c.Period, s.scope())
			if err != nil {
				return c, err
			}
			return c.withOutages(o, s), nil
		})
	})
	if err != nil || c.All == nil || !usesPast {
		return c, err
	}

	past, err := r.Past(ctx, s)
	if err != nil {
		return c, err
	}
	return c.withOutages(past.read, s), nil
}

// readChartsWithTasks returns charts whose only marks are migrations and backups.
func readChartsWithTasks(ctx context.Context, own prom.Client, s Subject, p Period) (Charts, error) {
	api, err := own.Unlimited()
	if err != nil {
		return Charts{}, err
	}
	reader, c, err := readCharts(ctx, api, s, p)
	if err != nil || c.All == nil {
		return c, err
	}

	c.Marks, err = reader.readTaskMarks(s)
	return c, err
}

// withOutages adds the marks for outages and gaps. o can be older than the charts: the time since its read is no gap.
func (c Charts) withOutages(o *outageReader, s Subject) Charts {
	c.Marks = slices.Concat(o.marks(s, Period{From: c.From, To: earlier(c.To, o.to.Add(o.step))}), c.Marks)
	return c
}

// Past returns the past of a guest or node, or ErrLoading after MaxWait.
func (r *Recent) Past(ctx context.Context, s Subject) (Past, error) {
	keepFor := func(Past) time.Duration { return refreshInterval }
	return r.pasts.get(ctx, s.id(), r.MaxWait, keepFor, func(ctx context.Context, now time.Time) (Past, error) {
		return withPrometheus(ctx, r, func(ctx context.Context, own prom.Client) (Past, error) {
			return readPast(ctx, r.sources(ctx, own), s, now)
		})
	})
}

func readPast(ctx context.Context, sources []Source, s Subject, now time.Time) (past Past, _ error) {
	whole := Period{From: now.Add(-pastPeriod), To: now}
	o, _, err := readOutagesOf(ctx, sources, whole, s.scope())
	if err != nil {
		return Past{}, err
	}
	past.read = o
	for key, outages := range o.outagesWithin(whole) {
		if key.id == s.id() {
			past.Outages = outages
		}
	}
	past.NoData = Availability{Gaps: o.gapsWithin(whole)}.NoData()

	for _, p := range []Period{Last30Days(now), MonthBefore(now, 0), MonthBefore(now, 1)} {
		a, err := o.availability(p, s.id())
		if err != nil {
			return Past{}, err
		}
		one := Share{Period: p, NoData: a.NoData()}
		for _, r := range slices.Concat(a.Nodes, a.Guests) {
			if one.Ratio == nil {
				one.Record = r
			}
		}
		past.Periods = append(past.Periods, one)
	}
	return past, nil
}

// Availability returns that of all nodes and guests, or ErrLoading after MaxWait. month is the start of one, or zero for the last 30 days.
func (r *Recent) Availability(ctx context.Context, month time.Time) (Availability, error) {
	keepFor := func(Availability) time.Duration { return 5 * time.Minute }
	return r.months.get(ctx, month.Format(MonthLayout), r.MaxWait, keepFor, func(ctx context.Context, now time.Time) (Availability, error) {
		p := Last30Days(now)
		if !month.IsZero() {
			p = Period{From: month, To: earlier(month.AddDate(0, 1, 0), now)}
		}
		return withPrometheus(ctx, r, func(ctx context.Context, own prom.Client) (Availability, error) {
			a, _, err := ReadAvailability(ctx, r.sources(ctx, own), p)
			return a, err
		})
	})
}

// pastTimeout limits a read of more than a day.
const pastTimeout = 2 * time.Minute

// withPrometheus calls read with the Prometheus of the exporter, limited to its cluster.
func withPrometheus[T any](ctx context.Context, r *Recent, read func(context.Context, prom.Client) (T, error)) (result T, _ error) {
	ctx, cancel := context.WithTimeout(ctx, pastTimeout)
	defer cancel()

	own, _, err := r.ownCluster(ctx)
	if err != nil {
		return result, err
	}
	result, err = read(ctx, own)
	if r.ExporterID == 0 && errors.Is(err, syscall.ECONNREFUSED) {
		return result, ErrNoPrometheus
	}
	return result, err
}

// sources returns the pagers of all nodes, or else only own. A pager has no data of the outages of its own node.
func (r *Recent) sources(ctx context.Context, own prom.Client) []Source {
	if r.Cluster != nil {
		if all, err := r.Cluster(ctx); err == nil && len(all) > 0 { // the tab History reports the error
			return all
		}
	}
	return []Source{{Pager: own}}
}

// readGrowth adds the forecasts that the rules do not record to l.
func (r *Recent) readGrowth(ctx context.Context, own prom.Client, onlyCore bool, l Latest) (Latest, error) {
	const keepFor = 5 * time.Minute
	interval := keepFor
	if _, err := r.growth.Result(keepFor); err != nil {
		interval = 0
	}
	r.growth.Refresh(ctx, interval, 0, func(ctx context.Context, now time.Time) (Latest, error) {
		ctx, cancel := context.WithTimeout(ctx, r.timeout())
		defer cancel()
		api, err := own.Unlimited()
		if err != nil {
			return Latest{}, err
		}
		return newReader(api, now, now).readGrowth(ctx, onlyCore)
	})()

	growth, err := r.growth.Result(2 * keepFor)
	if onlyCore {
		return growth, err
	}
	l.GuestFull = growth.GuestFull
	return l, err
}
