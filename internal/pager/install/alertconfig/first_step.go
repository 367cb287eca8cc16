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
			step = withLabelTemplates(alert, runbooks.FirstStep(alert))
		}
		if indent, ok := strings.CutSuffix(line, " annotations:\n"); ok && step != "" {
			out = fmt.Appendf(out, "%s   first_step: %q\n", indent, step)
		}
	}
	return out
}

// withLabelTemplates replaces the placeholders in the commands of a first step by templates, as far as the labels of its alert have them.
// The same placeholder can be about another subject, such as the node in maintenance mode for a guest that HA cannot move.
func withLabelTemplates(alert, step string) string {
	const (
		vmid     = `{{ or $labels.vmid $labels.id "VMID" | reReplaceAll ".*/" "" }}`
		daemonID = `{{ $labels.ceph_daemon | reReplaceAll "^[a-z]+[.]" "" }}`
		pool     = `{{ or $labels.pool "POOL" }}`
	)

	switch alert {
	case "GuestDown", "GuestStillDown", "VMStoppedByError", "VMPausedAfterMigration":
		return strings.ReplaceAll(step, "VMID", vmid)
	case "CephOSDDown", "CephOSDFlapping":
		return strings.ReplaceAll(step, "ceph-osd@N", "ceph-osd@"+daemonID)
	case "CephMonDown":
		return strings.ReplaceAll(step, "ceph-mon@NODE", "ceph-mon@"+daemonID)
	case "HAMaintenanceLeftOn", "TemperatureCritical":
		return strings.ReplaceAll(step, "NODE", "{{ $labels.node }}")
	case "CephPoolFull", "CephPoolNearFull", "CephPoolGrowth", "ZFSPoolDegraded", "ZFSPoolUnavailable":
		return strings.ReplaceAll(step, "POOL", pool)
	case "ThinPoolMetadataFull", "ThinPoolMetadataNearFull":
		return strings.ReplaceAll(step, "GROUP/POOL", pool)
	}
	return step
}
