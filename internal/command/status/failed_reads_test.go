package status

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestStoragesThatCannotBeReadLeaveTheGrowthUnchecked(t *testing.T) {
	l := newLab(t, pvesim.V92)
	s := l.State()
	l.Fake.Inject(pvesim.Rule{Path: "/storage", Status: 403})

	unread := readGrowth(t.Context(), l.Cluster, &s)
	operatelab.WantWords(t, strings.Join(unread, "\n"), "cannot read the storages on Ceph: ")
	if len(s.Unchecked) != 1 {
		t.Errorf("unchecked: %q", s.Unchecked)
	}
}

func TestOnlyAMissingFileMeansThatNoReceiverFails(t *testing.T) {
	l := newLab(t, pvesim.V92)
	writeOn(t, l, 2, pager.AlertmanagerUnitFile, "")
	local := LocalNode{Shell: l.Cluster.Nodes.Shell("pve2")}
	local.Members.Node = "pve2"
	namesReceivers := func(text string) bool { return strings.HasPrefix(text, "whether pve2 can send alerts: ") }

	for _, fails := range []bool{false, true} {
		if fails {
			l.Fake.Inject(pvesim.Rule{Command: pager.UndeliveredFile, Status: 1, Reason: "Input/output error"})
		}

		if r, _ := statusOf(t, l); slices.ContainsFunc(r.NotRead, namesReceivers) != fails {
			t.Errorf("over SSH, the read fails: %t; not read: %q", fails, r.NotRead)
		}
		var r Report
		local.readFiles(t.Context(), &r)
		if slices.ContainsFunc(r.NotRead, namesReceivers) != fails {
			t.Errorf("on the node, the read fails: %t; not read: %q", fails, r.NotRead)
		}
	}
}
