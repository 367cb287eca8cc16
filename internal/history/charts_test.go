package history

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/common/model"
)

func TestAChartHasAxesAndNoLineWhereDataIsMissing(t *testing.T) {
	from := time.Date(2026, 3, 4, 3, 0, 0, 0, time.UTC)
	at := func(d time.Duration, v model.SampleValue) model.SamplePair {
		return model.SamplePair{Timestamp: model.TimeFromUnix(from.Add(d).Unix()), Value: v}
	}
	values := []model.SamplePair{at(0, 0), at(chartStep, 3072), at(24*time.Hour, 2048)}
	q := chartQuery{title: "Data", text: byteRate, top: 1024}
	want := Chart{
		Title:  "Data",
		Now:    "2.0 KiB/s",
		Lines:  []string{"0.0,40.0 0.0,40.0 2.5,10.0", "240.0,20.0 240.0,20.0"},
		Values: []Tick{{"4.0 KiB/s", 0}, {"2.0 KiB/s", 50}, {"0 B/s", 100}},
		Times:  []Tick{{"06:00", 13}, {"12:00", 38}, {"18:00", 63}, {"00:00", 88}},
	}
	if d := cmp.Diff(want, q.draw(values, from, from.Add(24*time.Hour))); d != "" {
		t.Error(d)
	}
	if old := q.draw(values[:2], from, from.Add(24*time.Hour)); old.Now != "" {
		t.Errorf("a value of yesterday is shown as the current one: %s", old.Now)
	}
}
