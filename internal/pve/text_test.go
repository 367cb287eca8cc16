package pve

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/text/human"
)

func TestDurationsAndSizesAreToldAsPeopleSayThem(t *testing.T) {
	for want, d := range map[string]time.Duration{
		"0s": 300 * time.Millisecond, "59s": 59 * time.Second, "1m 0s": time.Minute, "3h 20m": 200 * time.Minute, "12d 4h": 292*time.Hour + time.Minute,
	} {
		if got := human.Duration(d); got != want {
			t.Errorf("%s is told as %q, not %q", d, got, want)
		}
	}
	for want, n := range map[string]int64{"0 B": 0, "1023 B": 1023, "1.0 KiB": 1024, "60.0 GiB": 60 << 30, "2.5 TiB": 5 << 39, "2048.0 PiB": 1 << 61} {
		if got := human.Size(n); got != want {
			t.Errorf("%d B is told as %q, not %q", n, got, want)
		}
	}
}
