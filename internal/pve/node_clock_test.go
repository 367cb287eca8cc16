package pve

import (
	"testing"
	"time"
)

func TestTheZoneOfANodeHasTheOffsetOfItsAnswer(t *testing.T) {
	winter := time.Date(2027, time.January, 5, 12, 0, 0, 0, time.UTC)
	summer := winter.AddDate(0, 6, 0)
	for _, tt := range []struct {
		name   string
		offset Int
		want   string // noon of UTC in January and in July
	}{
		{"Europe/Berlin", Int{V: 3600, Known: true}, "13:00 14:00"},
		{"Europe/Berlin", Int{}, "13:00 14:00"},
		{"Europe/Berlin", Int{V: -5 * 3600, Known: true}, "07:00 07:00"},
		{"Asia/Not_Yet_Known", Int{V: 345 * 60, Known: true}, "17:45 17:45"},
		{"", Int{V: 0, Known: true}, "12:00 12:00"},
		{"Asia/Not_Yet_Known", Int{V: 90_000, Known: true}, "unknown"},
		{"", Int{}, "unknown"},
		{"Local", Int{}, "unknown"},
	} {
		answer := nodeTime{Time: Int{V: winter.Unix(), Known: true}, Timezone: Text(tt.name)}
		if tt.offset.Known {
			answer.LocalTime = Int{V: winter.Unix() + tt.offset.V, Known: true}
		}

		got := "unknown"
		if zone := answer.zone(); zone != nil {
			got = winter.In(zone).Format("15:04 ") + summer.In(zone).Format("15:04")
		}
		if got != tt.want {
			t.Errorf("%q with the offset %v: got %s, want %s", tt.name, tt.offset, got, tt.want)
		}
	}
}
