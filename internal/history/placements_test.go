package history

import (
	"testing"
	"time"

	"github.com/prometheus/common/model"
)

// The guest moves from pve3 to pve2 in the first step of the period, and pve2 fails later.
func TestAGuestThatArrivedAtTheStartOfThePeriodHasNotMovedAway(t *testing.T) {
	begin := time.Date(2026, 3, 4, 2, 0, 0, 0, time.UTC)
	stays := placementList{
		{span: span{from: begin, to: begin.Add(time.Hour)}, node: "pve2"},
		{span: span{from: begin, to: begin.Add(scrapeInterval)}, node: "pve3"},
	}
	stays.sort()

	outage := span{labels: model.Metric{"node": "pve2"}, from: begin.Add(30 * time.Minute)}
	if stays.movedAway(outage, outage.from) {
		t.Error("the guest counts as moved away from pve2")
	}
}
