package verdict

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/clustertest"
)

const laterWord = "from-a-later-release"

func TestEachContentTypeOfAFullStorage(t *testing.T) {
	rows := map[string]cluster.Code{
		"images": cluster.StorageFull, "rootdir": cluster.StorageFull,
		"vm-vol": cluster.StorageFull, "vm-state": cluster.StorageFull, "ct-vol": cluster.StorageFull,
		"backup": cluster.StorageNearFull,
		"iso":    "", "vztmpl": "", "snippets": "", "import": "", "none": "",
		laterWord: cluster.StorageFull,
	}
	for _, word := range append(pve.ContentTypes(), laterWord) {
		s := named()
		s.Storages = []cluster.Storage{{Name: "fast", Node: "pve1", Type: "nfs", Content: word, Available: true, Size: 100 << 30, Used: 99 << 30}}
		want, hasRow := rows[word]
		if got := StorageConditions(s)[0].code; got != want || !hasRow {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}

func TestAGuestStartsOnAStorageThatMayAllowItsDisk(t *testing.T) {
	for content, starts := range map[string]bool{
		"images": true, "vm-vol": true, laterWord: true, "iso," + laterWord: true,
		"vm-state": false, "ct-vol": false, "iso": false,
	} {
		s := clustertest.WithGuest("scsi0: nas:100/vm-100-disk-0.raw\n", map[string]string{"storage.cfg": "nfs: nas\n\tcontent " + content + "\n"})
		if l := forecast.NodeLoss(s, "pve1"); (len(l.Reasons) == 0) != starts || l.Unknown != "" {
			t.Errorf("%s: got the reasons %v, and unknown is %q", content, l.Reasons, l.Unknown)
		}
	}
}

func TestAStorageOfALaterTypeIsSharedIfTheNodesSaySo(t *testing.T) {
	for _, isShared := range []bool{true, false} {
		s := clustertest.WithGuest("scsi0: new:vm-100-disk-0\n", map[string]string{"storage.cfg": "later: new\n\tcontent images\n"})
		for i := range s.Storages {
			s.Storages[i].Shared = isShared
		}
		if l := forecast.NodeLoss(s, "pve1"); (len(l.Reasons) == 0) != isShared {
			t.Errorf("shared %t: got the reasons %v", isShared, l.Reasons)
		}
	}
}

func TestAnHARuleOfALaterKindLeavesTheFailoverOpen(t *testing.T) {
	s := clustertest.WithGuest("", nil)
	s.Failover.Rules = []pve.HARule{{Name: "new", Type: laterWord, Resources: pve.List{"vm:100"}}}
	if l := forecast.NodeLoss(s, "pve1"); len(l.Reasons) > 0 || l.Unknown == "" {
		t.Errorf("got the reasons %v, and unknown is %q", l.Reasons, l.Unknown)
	}
}

func TestALaterHealthCheckOfCephIsAProblem(t *testing.T) {
	for isError, want := range map[bool]cluster.Severity{false: cluster.Warning, true: cluster.Critical} {
		s := named()
		s.Ceph.Checks = []cluster.Check{{Code: "FROM_A_LATER_RELEASE", Error: isError}}
		isNamed := func(p cluster.Problem) bool {
			return p.Severity == want && strings.Contains(p.Text, "FROM_A_LATER_RELEASE")
		}
		if all := Problems(s); !slices.ContainsFunc(all, isNamed) {
			t.Errorf("no %s problem names it: %v", want, all)
		}
	}
}

func TestALaterStateOfAZFSPoolIsReported(t *testing.T) {
	s := named()
	s.LocalPools = []cluster.LocalPool{{Node: "pve1", Name: "tank", ZFSState: laterWord}}
	v := Of(s)
	if all := slices.Concat(v.Problems, v.Risks); !slices.ContainsFunc(all, func(p cluster.Problem) bool { return p.Code == cluster.ZFSPoolDegraded }) {
		t.Errorf("got %v", all)
	}
}
