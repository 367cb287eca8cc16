package alertconfig

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/docs/runbooks"
)

// withFirstSteps adds the annotation first_step to the alerts of a shipped rule file. Its value is the first step of the alert's runbook,
// so an alert without a runbook gets none. The function edits the text line by line, because that is faster than parsing the YAML.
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

// withLabelTemplates replaces placeholders such as VMID or NODE in the first step of an alert by templates that print the alert's labels.
// It lists the alerts by name, because a placeholder does not always mean the alert's own subject. For a guest that HA cannot move, for
// example, NODE is the node in maintenance mode.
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
	case "CephPoolFull", "CephPoolNearFull", "CephPoolGrowth", "ZFSPoolDegraded", "ZFSPoolErrors", "ZFSPoolUnavailable":
		return strings.ReplaceAll(step, "POOL", pool)
	case "RAIDArrayDegraded", "RAIDArrayFailed":
		return strings.ReplaceAll(step, "ARRAY", pool)
	case "ThinPoolMetadataFull", "ThinPoolMetadataNearFull":
		return strings.ReplaceAll(step, "GROUP/POOL", pool)
	}
	return step
}
