package provisionproof

import (
	"context"
	"regexp"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
)

// failsLate lets the commands that match fail after their visible effect.
func failsLate(run command, commands string) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		err := &nodes.CommandError{Node: "pve1", Command: commands, Code: 255, Stderr: "the last part failed"}
		s.Nodes = wrongAnswers{s.Nodes, regexp.MustCompile(commands), err}
		return run(ctx, s)
	}
}

func TestAChangeThatFailsHalfWayDoesNotCountAsMade(t *testing.T) {
	w := reinstalled(t, 4, withQDevice)
	add := addNode(3, 4, "pve3")
	w.Fake.Inject(pvesim.Rule{Method: "POST", Path: "/nodes/pve3/apt/update", Status: 500, Reason: "cannot fork", Times: 1})
	expect(t, w, add, operation.ExitPartial, "cannot fork", "failed: repositories")
	expect(t, w, failsLate(add, "pvecm qdevice remove"), operation.ExitPartial, "failed: qdevice-remove", "`systemctl disable --now corosync-qdevice`")
	expect(t, w, failsLate(add, "pveceph install|pvecm qdevice setup"), operation.ExitPartial,
		"failed: ceph-install, qdevice", "`systemctl enable --now corosync-qdevice`")
	expect(t, w, add, operation.ExitOK)
	endsAs(t, w, "records [], qdevice true, "+allFourBack)
}

func TestALostAnswerAboutTheQuorumDeviceDoesNotStopNodeAdd(t *testing.T) {
	w := reinstalled(t, 4, withQDevice)
	w.Fake.Inject(pvesim.Rule{Command: "pvecm qdevice", LoseReply: true})
	expect(t, w, addNode(3, 4, "pve3"), operation.ExitOK)
	endsAs(t, w, "records [], qdevice true, "+allFourBack)
}

func TestACertificateThatTheAPIDoesNotLoadIsAFailure(t *testing.T) {
	w := busyCluster(t, pvesim.V93, 3, 4, "")
	w.Fake.ReplaceCA()
	w.Fake.Inject(pvesim.Rule{Command: "reload-or-restart", Node: 2, Status: 1, Reason: "Job for pveproxy.service failed"})
	expect(t, w, addNode(4, 3, ""), operation.ExitPartial, "failed: join", "`systemctl restart pvedaemon pveproxy`")
}
