package operation_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestNoNodeGoesDownWhileCephIsUnsure(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Command: "ok-to-stop", Status: 11, Reason: "Error EAGAIN: 3 pgs have unknown state"})
	got, err := l.Cluster.LossReasons(t.Context(), l.State(), "pve1", operation.Acceptable()...)
	if err != nil || !slices.Equal(got.Codes(), []cluster.Code{operation.LossUnknown}) || !strings.Contains(got.String(), "3 pgs") {
		t.Errorf("got %q, %v; want that the loss is unknown", got, err)
	}
}

func TestReadStateFailsIfAPartCannotBeRead(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	for _, path := range []string{"/cluster/ha/status/*", "/cluster/resources", "/cluster/ceph/flags"} {
		remove := l.Fake.Inject(pvesim.Rule{Path: path, Status: 403, Reason: "Permission check failed"})
		if _, err := l.Cluster.ReadState(t.Context()); err == nil || !strings.Contains(err.Error(), "Permission check failed") {
			t.Errorf("%s cannot be read: got %v, want its error", path, err)
		}
		remove()
	}
}

func TestTaskReasonsFailIfTheTasksCannotBeRead(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	s := l.State()
	l.Fake.Inject(pvesim.Rule{Path: "/cluster/tasks", Status: 403, Reason: "Permission check failed"})
	if got, err := l.Cluster.TaskReasons(t.Context(), s, "pve1", nil); err == nil || !strings.Contains(err.Error(), "Permission check failed") {
		t.Errorf("got %q, %v; want the error of the read", got, err)
	}
}

func TestAnOperationContinuesWithoutTheLockOnlyIfItIsOptional(t *testing.T) {
	l := operatelab.New(t, pvesim.V93)
	l.Fake.Inject(pvesim.Rule{Command: "/etc/pve/.members", Status: 1, Reason: "Transport endpoint is not connected"})
	for _, optional := range []bool{false, true} {
		l.Cluster.LockOptional = optional
		_, unlock, err := l.Cluster.Lock(t.Context(), "update pve1", nodes.LockRequest{For: "rolling-update"})
		if err == nil {
			unlock()
		}
		if warned := l.Reported("cannot lock the cluster; make sure that no other run changes it"); (err == nil) != optional || warned != optional {
			t.Errorf("optional %t: error %v, warning %t", optional, err, warned)
		}
	}
}
