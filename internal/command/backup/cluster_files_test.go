package backup

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/operatelab"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAnOutdatedCopyOfClusterFilesIsNeverComplete(t *testing.T) {
	const (
		change  = "etc/pve/priv/change"
		warning = "WARNING: /etc/pve was read from pve1, which has no quorum\n"
		doubt   = "MISSING: /etc/pve of a node with quorum: the copy of pve1 may be outdated; "
	)
	for name, c := range map[string]struct {
		before, after []int // nodes that lose quorum before and after the change
		faults        []pvesim.Rule
		complete      bool
		file, text    string
	}{
		"the first node has no quorum": {before: []int{1}, complete: true, file: change},
		"no quorum, equal copies":      {after: []int{1, 2, 3}, complete: true, file: change, text: warning},
		"no quorum, different copies": {
			before: []int{1}, after: []int{2, 3}, file: "nodes/pve2/" + change,
			text: warning + doubt + "the copy of pve2 differs, and is saved as nodes/pve2/etc/pve",
		},
		"no quorum, an unknown copy": {
			after: []int{1, 2, 3}, faults: []pvesim.Rule{{Node: 3, Command: "/etc/pve/.members", Unmounted: true}},
			file: change, text: warning + doubt + "the copy of pve3 could not be read\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := operatelab.New(t, pvesim.V92)
			isolate := func(ids []int) {
				for _, id := range ids {
					if err := l.Fake.SetMembership(id, []int{id}, false); err != nil {
						t.Fatal(err)
					}
				}
			}
			isolate(c.before)
			if err := l.Cluster.Run(t.Context(), "pve2", nodes.ReplaceClusterFile("/"+change, []byte("new"))...); err != nil {
				t.Fatal(err)
			}
			isolate(c.after)
			for _, fault := range c.faults {
				l.Fake.Inject(fault)
			}
			b, ids := newBackup(t, t.TempDir(), 1)
			r, err := Create(t.Context(), l.Cluster, b)
			if err != nil {
				t.Fatal(err)
			}
			if r.OK() != c.complete || !strings.Contains(r.Text(), c.text) || c.text == "" && r.WithoutQuorum != "" {
				t.Errorf("report:\n%s", r.Text())
			}
			list, err := ShowArchive(r.Archive, ids)
			if err != nil {
				t.Fatal(err)
			}
			for _, want := range []string{"etc/pve/storage.cfg", c.file} {
				if !slices.ContainsFunc(list.Files, func(f ArchiveFile) bool { return f.Name == want }) {
					t.Errorf("%s is missing", want)
				}
			}
		})
	}
}

func TestClusterFilesAreNotReadFromANodeOutsideTheCluster(t *testing.T) {
	c := operatelab.New(t, pvesim.V92).Cluster
	c.Name = "other"
	if _, err := readClusterCopy(t.Context(), c, "pve1"); err == nil || err.Error() != `pve1 is not in cluster "other"` {
		t.Errorf("error: %v", err)
	}
	c.Names = c.Names[:1]
	if found, err := readClusterCopy(t.Context(), c, "pve1"); err != nil || len(found.files) == 0 {
		t.Errorf("a single node: %d files, %v", len(found.files), err)
	}
}
