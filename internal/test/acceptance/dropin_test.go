package acceptance

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/exposition"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// wantLikeTheModule compares /ceph with the mgr module of the same cluster, series by series. The module's values are up to one of its
// intervals old, so it compares until both have the same.
func wantLikeTheModule(t *testing.T, l *lab.Lab, x *exporter) {
	t.Helper()
	poll := testkit.Poll{Every: time.Second, Limit: patience}
	poll.Eventually(t, func() error {
		left, equal, known := compareOnce(t, l, x)
		if len(left) > 0 {
			return fmt.Errorf("differences from the manager module:\n%v", left)
		}
		if equal < 4*known {
			t.Errorf("%d series are equal and %d differ for known reasons", equal, known)
		}
		return nil
	})
}

// compareOnce returns the differences that have no known reason and did not change meanwhile, the number of series that are
// equal, and the number of the module's series that differ for known reasons, without performance counters.
func compareOnce(t *testing.T, l *lab.Lab, x *exporter) (left []exposition.Difference, equal, known int) {
	t.Helper()
	module := func() exposition.Metrics {
		text, err := l.MgrMetrics(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return parsed(t, text)
	}
	theirs := module()
	resp, err := http.Get(x.url + "/ceph")
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	ours, again := parsed(t, text), module()
	for _, d := range exposition.Compare(theirs, ours) {
		switch reason := exposition.CephKnown(d, theirs, ours); {
		case reason == "" && theirs.Series[d.Series] == again.Series[d.Series]:
			left = append(left, d)
		case d.Theirs != "" && !strings.HasPrefix(reason, "performance counter"):
			known++
		}
	}
	for series, v := range theirs.Series {
		if have, both := ours.Series[series]; both && have == v {
			equal++
		}
	}
	return left, equal, known
}

func parsed(t *testing.T, text []byte) exposition.Metrics {
	t.Helper()
	m, err := exposition.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return m
}
