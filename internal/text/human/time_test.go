package human

import (
	"testing"
	"time"
)

func TestTheTimeInATableOfTheDashboardIsRead(t *testing.T) {
	now := time.Date(2026, time.March, 4, 12, 0, 0, 0, time.UTC)
	got, err := ParseTime("03-02 08:30", now)
	if want := time.Date(2026, time.March, 2, 8, 30, 0, 0, time.UTC); err != nil || !got.Equal(want) {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}
