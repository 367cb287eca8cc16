package pve

import (
	"testing"
	"time"
)

func TestHAOfProxmoxVE8IsArmedWhateverOurClockShows(t *testing.T) {
	const manager = `{"manager_status":{"master_node":"pve1","timestamp":1000},"quorum":{"quorate":"1"}}`
	for word, want := range map[string]string{"active": HAArmed, "old timestamp - dead?": HAStandby} {
		current := `[{"type":"master","status":"pve1 (` + word + `, Thu Jan  1 00:16:40 1970)"}]`
		for _, now := range []int64{995, 1090} {
			if h, err := ParseHAReplies([]byte(current), []byte(manager), time.Unix(now, 0)); err != nil || h.Arming != want {
				t.Errorf("%s at %d: got %q, %v; want %q", word, now, h.Arming, err, want)
			}
		}
	}
}
