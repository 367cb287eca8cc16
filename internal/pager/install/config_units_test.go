package install

import (
	"regexp"
	"testing"
)

func TestOnlyASmallPagerTradesCPUTimeForMemory(t *testing.T) {
	environment := regexp.MustCompile(`(?m)^Environment=.* GOGC=50$`)
	for _, size := range []struct {
		nodes, guests int
		want          bool
	}{{3, 30, true}, {20, 500, false}, {20, 5000, false}} {
		c := Config{Nodes: make([]Node, size.nodes), Guests: size.guests}
		for _, unit := range [][]byte{c.prometheusService(c.Limits(Disk{})), c.alertmanagerService(Node{})} {
			if environment.Match(unit) != size.want {
				t.Errorf("%+v: wrong GOGC in\n%s", size, unit)
			}
		}
	}
}
