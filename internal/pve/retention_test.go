package pve

import (
	"slices"
	"testing"
	"time"
)

func TestARetentionDeletesWhatProxmoxVEPrunesAfterTheNextBackup(t *testing.T) {
	next := time.Date(2026, 3, 4, 2, 0, 0, 0, time.UTC) // a Wednesday
	var backups []Backup
	for _, made := range []string{"01-31 02", "02-27 02", "02-28 02", "03-01 02", "03-02 02", "03-03 02", "03-03 14"} {
		at, err := time.Parse("2006-01-02 15", "2026-"+made)
		if err != nil {
			t.Fatal(err)
		}
		backups = append(backups, Backup{Volume: made, Made: Int{V: at.Unix(), Known: true}, Protected: Bool{V: made == "02-27 02"}})
	}

	for retention, want := range map[string][]string{
		"":                            nil,
		"keep-all=1":                  nil,
		"keep-last=7":                 nil,
		"keep-last=3":                 {"01-31 02", "02-28 02", "03-01 02", "03-02 02"},
		"keep-daily=3":                {"01-31 02", "02-28 02", "03-01 02", "03-03 02"},
		"keep-last=1,keep-weekly=1":   {"01-31 02", "02-28 02", "03-02 02", "03-03 02", "03-03 14"},
		"keep-daily=2,keep-monthly=2": {"03-01 02", "03-02 02", "03-03 02"},
	} {
		if got := Retention(ParseProperties(retention)).Deletes(backups, next); !slices.Equal(got, want) {
			t.Errorf("%q deletes %q, want %q", retention, got, want)
		}
	}
}
