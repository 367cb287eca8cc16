package alertconfig

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/docs/runbooks"
)

// withFirstSteps returns a shipped rule file in which each alert with a runbook has the annotation first_step. It edits the text,
// which is quicker than to parse it.
func withFirstSteps(file []byte) []byte {
	var out []byte
	step := ""
	for line := range strings.Lines(string(file)) {
		out = append(out, line...)
		if alert, ok := strings.CutPrefix(strings.TrimSpace(line), "- alert: "); ok {
			step = runbooks.FirstStep(alert)
		}
		if indent, ok := strings.CutSuffix(line, " annotations:\n"); ok && step != "" {
			out = fmt.Appendf(out, "%s   first_step: %q\n", indent, step)
		}
	}
	return out
}
