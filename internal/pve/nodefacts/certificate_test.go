package nodefacts

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

func TestTheEndOfTheCertificateThatANodeSends(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	file := func(name pve.Text, age, left time.Duration) certificateFile {
		return certificateFile{name, pve.Int{V: now.Add(-age).Unix(), Known: true}, pve.Int{V: now.Add(left).Unix(), Known: true}}
	}
	ca := file("pve-root-ca.pem", 400*day, 3250*day)
	own := func(left time.Duration) certificateFile { return file("pve-ssl.pem", 400*day, left) }
	custom := func(age, left time.Duration) certificateFile { return file("pveproxy-ssl.pem", age, left) }

	for _, tt := range []struct {
		name  string
		files []certificateFile
		want  time.Duration // 0 for none
	}{
		{"its own", []certificateFile{ca, own(330 * day)}, 330 * day},
		{"its own, which the next daily run renews", []certificateFile{ca, own(13 * day)}, 0},
		{"its own, which two runs have not renewed", []certificateFile{ca, own(11 * day)}, 11 * day},
		{"its own, of a CA that ends earlier", []certificateFile{file("pve-root-ca.pem", 3640*day, 13*day), own(330 * day)}, 13 * day},
		{"a custom one, beside an own one that has expired", []certificateFile{ca, own(-day), custom(day, 89*day)}, 89 * day},
		{"a custom one that was not renewed", []certificateFile{ca, own(330 * day), custom(77*day, 13*day)}, 13 * day},
		{"a short-lived one of last night", []certificateFile{ca, own(330 * day), custom(day, 5*day)}, 0},
		{"a short-lived one that is just due", []certificateFile{ca, own(330 * day), custom(3*day, 3*day)}, 0},
		{"a short-lived one that two runs have not renewed", []certificateFile{ca, own(330 * day), custom(140*time.Hour, 20*time.Hour)}, 20 * time.Hour},
		{"one for 30 days that is not due", []certificateFile{ca, own(330 * day), custom(17*day, 13*day)}, 0},
		{"one for 30 days that was not renewed", []certificateFile{ca, own(330 * day), custom(23*day, 7*day)}, 7 * day},
		{"one for a day, which is renewed after two thirds", []certificateFile{ca, own(330 * day), custom(17*time.Hour, 7*time.Hour)}, 0},
		{"one for a day that was not renewed", []certificateFile{ca, own(330 * day), custom(21*time.Hour, 3*time.Hour)}, 3 * time.Hour},
		{"a short-lived one that has expired", []certificateFile{ca, own(330 * day), custom(25*time.Hour, -time.Hour)}, -time.Hour},
		{"no date", []certificateFile{ca, {Name: "pve-ssl.pem"}}, 0},
	} {
		var want time.Time
		if tt.want != 0 {
			want = now.Add(tt.want)
		}
		if got := certificateEnd(tt.files, now); !got.Equal(want) {
			t.Errorf("%s: got %s, want %s", tt.name, got, want)
		}
	}
}

// Each lifetime plays a year of daily runs between 01:00 and 06:00. The alert has a limit of 14 days.
func TestOnlyARenewalThatFailsShowsTheEndOfACertificate(t *testing.T) {
	leads := map[string]func(lifetime time.Duration) time.Duration{
		"9.2": func(time.Duration) time.Duration { return 30 * day },
		"9.3": func(lifetime time.Duration) time.Duration {
			if lifetime < 10*day {
				return max(lifetime/2, 3*day)
			}
			return lifetime / 3
		},
	}
	warns := func(issued time.Time, lifetime time.Duration, now time.Time) bool {
		file := certificateFile{"pveproxy-ssl.pem", pve.Int{V: issued.Unix(), Known: true}, pve.Int{V: issued.Add(lifetime).Unix(), Known: true}}
		end := certificateEnd([]certificateFile{file}, now)
		return !end.IsZero() && end.Sub(now) < 14*day
	}

	random := rand.New(rand.NewPCG(1, 2))
	began := time.Unix(1_800_000_000, 0).Truncate(day)
	for version, lead := range leads {
		for lifetime := 2 * day; lifetime <= 100*day; lifetime += 8 * time.Hour {
			issued := began.Add(time.Hour)
			for midnight := began.Add(day); midnight.Before(began.Add(365 * day)); midnight = midnight.Add(day) {
				run := midnight.Add(time.Hour + time.Duration(random.Int64N(int64(5*time.Hour))))
				if warns(issued, lifetime, run) {
					t.Fatalf("%s: a certificate for %s warns at the age of %s, although each renewal works", version, lifetime, run.Sub(issued))
				}
				if issued.Add(lifetime).Sub(run) < lead(lifetime) {
					issued = run
				}
			}

			if left := min(lifetime/7, 13*day); !warns(issued, lifetime, issued.Add(lifetime-left)) {
				t.Fatalf("%s: a certificate for %s is quiet %s before its end", version, lifetime, left)
			}
		}
	}
}
