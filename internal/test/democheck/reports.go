package democheck

import (
	"errors"
	"strings"
	"testing"
)

// exitFinding is the exit code of a command that has found a problem or a risk.
const exitFinding = 6

// reportEntries are those of the commands that find problems and risks.
func reportEntries() []Entry {
	return []Entry{
		{Command: "status", Run: checkStatus},
		{Command: "what-if", Run: checkWhatIf},
		{Command: "audit", Run: checkAudit},
		{Command: "accept", Run: checkAccept},
		{Command: "report", Run: checkReport},
		{Command: "history", Run: checkHistory},
	}
}

// WaitHealthy waits until `quorate status` reports a healthy cluster. It asks each node, because the next command needs their API and SSH.
func (d *Demo) WaitHealthy(t *testing.T) {
	t.Helper()
	poll.Eventually(t, func() error {
		return Lacks(d.Quorate(t, "status", "--direct").Stdout, "Cluster quorate-lab: healthy", "survives the loss of any one node")
	})
}

// waitStatusOn waits until `quorate status` on a node has some texts. It reads the copy of /etc/pve, which the lab writes with a delay.
func (d *Demo) waitStatusOn(t *testing.T, node int, want ...string) {
	t.Helper()
	poll.Eventually(t, func() error { return Lacks(d.QuorateOn(t, node, "status").Stdout, want...) })
}

func checkStatus(t *testing.T, d *Demo) {
	d.Quorate(t, "status").Want(t, 0, "Cluster quorate-lab: healthy", "3 of 3 online", "6 of 6 up, 6 in", "firing, read from pve", "are simulated")
	d.Quorate(t, "status", "--direct").Want(t, 0, "Cluster quorate-lab: healthy", "firing, read from pve")
	d.Tool(t, "fault", "osd-down", "4").Want(t, 0)
	poll.Eventually(t, func() error {
		status := d.Quorate(t, "status").Stdout
		if strings.Contains(status, "survives the loss of any one node") {
			return errors.New("status says that a node can fail, but an OSD is down")
		}
		return Lacks(status, "5 of 6 up, 6 in")
	})
	d.Tool(t, "heal").Want(t, 0)
	d.WaitHealthy(t)
	d.waitStatusOn(t, 1, "Cluster quorate-lab: healthy", "survives the loss of any one node")
}

func checkWhatIf(t *testing.T, d *Demo) {
	d.Quorate(t, "what-if", "pve3").Want(t, 0, "If pve3 fails: the cluster survives", "vm:103 (db1) starts on pve", "vm:105 (ci-runner) stays off")
	d.Quorate(t, "what-if", "pve2", "pve3").Want(t, exitFinding, "quorum")
}

func checkAudit(t *testing.T, d *Demo) {
	text := d.Quorate(t, "audit").Want(t, exitFinding, "NoHeartbeat found: the pager has no heartbeat").Text()
	for _, risk := range []string{"CorosyncRedundant", "CephNetDistinct"} {
		if Lacks(text, risk) == nil {
			t.Errorf("the audit finds %s, although the demo has two links and a network for Ceph", risk)
		}
	}
}

func checkAccept(t *testing.T, d *Demo) {
	const comment = "the demo has no internet"
	d.Quorate(t, "accept", "NoHeartbeat", "--comment", comment).Want(t, 0)
	Contains(t, d.QuorateOn(t, 2, "audit").Stdout, comment)
	d.Quorate(t, "accept", "NoHeartbeat", "--undo").Want(t, 0)
	if strings.Contains(d.QuorateOn(t, 2, "audit").Stdout, comment) {
		t.Error("the risk is still accepted")
	}
}

func checkReport(t *testing.T, d *Demo) {
	d.Quorate(t, "report", "--to", "report.txt").Want(t, 0)
	report := d.ReadFile(t, "report.txt")
	Contains(t, report, "quorate-lab", "pve3", "HEALTH_OK", "ring1_addr")
	token, err := d.Lab.Run(t.Context(), 1, "cat", "/etc/quorate/pve-token")
	_, secret, _ := strings.Cut(strings.TrimSpace(token), "=")
	if err != nil || strings.Contains(report, secret) {
		t.Errorf("the report has the secret of the API token, or the token cannot be read (%v)", err)
	}
}

func checkHistory(t *testing.T, d *Demo) {
	d.Tool(t, "fault", "backup-fail", "2").Want(t, 0)
	poll.Eventually(t, func() error {
		return Lacks(d.Quorate(t, "history", "--since", "1h").Stdout, "backup", "pve2", "failed")
	})
}
