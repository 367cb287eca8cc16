package install

import (
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/relay"
)

func TestACriticalMessageIsRetriedEachMinuteWithAnyNumberOfPagers(t *testing.T) {
	for pagers := 1; pagers <= 3; pagers++ {
		text, err := Config{Pagers: make([]Node, pagers)}.alertmanager()
		if err != nil {
			t.Fatal(err)
		}
		type route struct {
			Receiver string
			Interval time.Duration `yaml:"group_interval"`
			Routes   []route
		}
		var doc struct{ Route route }
		if err := yaml.Unmarshal(text, &doc); err != nil {
			t.Fatal(err)
		}

		var longest time.Duration
		for _, r := range doc.Route.Routes {
			if r.Receiver == pager.PageReceiver {
				longest = max(longest, r.Interval)
			}
		}

		// The longest pause is that from the attempt of the last pager to the next attempt of the first.
		pause := longest - time.Duration(pagers-1)*relay.PeerTimeout
		if pause < relay.PeerTimeout || pause > time.Minute {
			t.Errorf("with %d pagers, the pause between two attempts is %s", pagers, pause)
		}
	}
}
