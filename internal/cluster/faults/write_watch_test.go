package faults

import (
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// Each character is a scrape. The guest has written (w) or not (.), or its storage has a status (_). The result is 1 if it is a witness.
func TestOnlyLaterWritesShowThatAStorageWorks(t *testing.T) {
	for name, tt := range map[string]struct{ writes, want string }{
		"it goes on writing":          {"wwwww", "...11"},
		"writes from before the loss": {"www.....", "........"},
		"the storage fails later":     {"wwww.............", "...111111111111.."},
		"a second loss":               {"wwww_w..", "...1...."},
	} {
		var w WriteWatch
		var bytes int64
		now, got := time.Unix(1e9, 0), ""
		for _, c := range tt.writes {
			if c == 'w' {
				bytes += 4096
			}
			written := map[pve.GuestID]int64{{Kind: pve.KindVM, VMID: 100}: bytes}
			if c == '_' {
				written = nil
			}

			if w.Observe(now, written) != nil {
				got += "1"
			} else {
				got += "."
			}
			now = now.Add(15 * time.Second)
		}

		if got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}
