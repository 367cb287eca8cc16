package statuspage_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/sites"
)

func TestOtherPagesGetTheHeadlineAndNoVerdictOfAClusterThatIsNotRead(t *testing.T) {
	shape{nodes: 3, guests: 3}.play(t, func(s *site) {
		read := func() (got sites.Summary) {
			s.must(json.Unmarshal([]byte(s.get(sites.Path)), &got))
			if age := time.Since(got.At); age > scrapeInterval {
				s.t.Errorf("the summary is %s old", age)
			}
			return got
		}

		got := read()
		s.wantHeader("lab: " + got.Headline + " seen from")
		if !strings.HasPrefix(got.Headline, "healthy") {
			s.t.Errorf("on an ordinary day: %+v", got)
		}

		s.must(s.SetNodeDown(3, true))
		s.run(time.Minute)
		if got := read(); got.Headline != "NOT HEALTHY" || got.Severity != cluster.Critical {
			s.t.Errorf("without a node: %+v", got)
		}

		s.must(s.SetNodeDown(1, true), s.SetNodeDown(2, true))
		s.run(time.Minute)
		if got := read(); !strings.HasPrefix(got.Headline, "unknown") || cluster.Worst(got.Severity, cluster.Unknown) != got.Severity {
			s.t.Errorf("without any node: %+v", got)
		}
	})
}
