package opchaos

import (
	"fmt"
	"slices"
	"strings"
)

func (w *world) statusRuns() bool {
	return slices.ContainsFunc(w.running(), func(p *process) bool { return p.args[0] == opStatus })
}

// findExporter plays nodes.ExporterProcess. The exporters are only there for `quorate status`: the operations must work without them.
func (s *shell) findExporter() (string, error) {
	if !s.statusRuns() {
		return "", exitStatus{code: 1}
	}

	return "quorate serve\n", nil
}

// askExporter plays curl for the one fact that only an exporter has: a guest ran when its node lost power, and has not run since.
func (s *shell) askExporter(url string) (metrics string, err error) {
	if !strings.HasSuffix(url, "/metrics") {
		return "", nil
	}

	for _, g := range s.guests {
		if g.node == s.n && g.interrupted && !g.ha {
			metrics += fmt.Sprintf("quorate_guest_off_timestamp_seconds{node=%q,id=\"%s/%d\",name=%q,cause=\"interrupted\"} %d\n",
				s.n.name, g.kind(), g.vmid, g.name(), s.unix(g.stoppedAt))
		}
	}

	return metrics, nil
}
