package status

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui/progress"
)

func TestStatusShowsAnOperationFirst(t *testing.T) {
	l := newLab(t, pvesim.V92)
	at := func(clock string) time.Time {
		d, _ := time.Parse(time.DateTime, "2026-01-01 "+clock)
		return d
	}
	l.LoseNode(2)
	record := progress.Record{
		Kind: progress.RollingUpdate, Command: "rolling-update", Host: "pve1", Began: at("00:00:10"), Alive: l.Cluster.Clock.Now(),
		Step: "pve2: reboot", Wait: &progress.Wait{For: "pve2 to reboot", Until: at("00:20:00")},
	}
	text, _ := json.Marshal(record)
	l.Fake.RunCommand(1, "tee /etc/pve/"+record.Kind.File(), string(text))
	afterFirstLine := func() string {
		s, err := Read(t.Context(), l.Cluster)
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(s.Text(), "\n")
		rest, _, _ = strings.Cut(rest, "  ! ")
		return rest
	}
	shown := afterFirstLine()
	operatelab.WantWords(t, shown, "> `quorate rolling-update` runs on pve1")
	operatelab.WantInDocs(t, "../../../docs/guides/operate.md", shown)

	l.LoseNode(1)
	l.Fake.Advance(time.Minute)
	operatelab.WantWords(t, afterFirstLine(), "> `quorate rolling-update` on pve1 is not finished, and has not reported since 00:01:00")
}
