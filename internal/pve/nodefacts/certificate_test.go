package nodefacts

import (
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
		{"a short-lived one that was not renewed", []certificateFile{ca, own(330 * day), custom(3*day, 3*day)}, 3 * day},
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
