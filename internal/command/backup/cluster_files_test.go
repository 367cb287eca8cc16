package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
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
			if _, err := ExtractArchive(r.Archive, t.TempDir(), ids); err != nil {
				t.Error(err)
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

func TestClusterFilesAreSavedWhateverTheMembership(t *testing.T) {
	const (
		alone   = `{"nodename": "pve%d", "version": 0}` // pmxcfs has not reached corosync since its start
		foreign = `{"nodename": "pve%d", "cluster": {"name": "other", "quorate": 1}}`
	)
	members := func(l *operatelab.Lab, format string, ids ...int) {
		l.Cluster.Nodes = otherMembers{l.Cluster.Nodes, format, ids}
	}
	for name, c := range map[string]struct {
		fault    func(*operatelab.Lab)
		complete bool
		text     string
	}{
		"corosync starts on no node": {func(l *operatelab.Lab) { members(l, alone, 1, 2, 3) }, true, "pve1, which has no quorum"},
		"a node without corosync looks like a single node": {func(l *operatelab.Lab) {
			members(l, alone, 1)
			l.Cluster.Name = "pve1"
			l.Cluster.Names = []string{"pve1"}
		}, false, "the copy of pve2 could not be read"},
		"the cluster file has another name": {func(l *operatelab.Lab) { l.Cluster.Name = "other" }, true, "verified"},
		"one node is in another cluster": {func(l *operatelab.Lab) {
			members(l, foreign, 1)
			members(l, alone, 2, 3)
		}, false, "read from pve2"},
		"no node is in the cluster": {func(l *operatelab.Lab) { members(l, foreign, 1, 2, 3) }, false, "not known to be in cluster"},
		"pmxcfs is down on one node": {func(l *operatelab.Lab) {
			l.Fake.Inject(pvesim.Rule{Node: 1, Command: "/etc/pve/", Unmounted: true})
		}, true, "verified"},
	} {
		t.Run(name, func(t *testing.T) {
			l := operatelab.New(t, pvesim.V92)
			c.fault(l)
			b, ids := newBackup(t, t.TempDir(), 1)
			r, err := Create(t.Context(), l.Cluster, b)
			if err != nil {
				t.Fatal(err)
			}
			if r.OK() != c.complete || !strings.Contains(r.Text(), c.text) {
				t.Errorf("report:\n%s", r.Text())
			}
			if _, err := ExtractArchive(r.Archive, t.TempDir(), ids, "etc/pve/storage.cfg"); err != nil {
				t.Error(err)
			}
		})
	}
}

// otherMembers replaces the file .members of some nodes.
type otherMembers struct {
	nodes.Set
	format string // gets the ID of the node
	ids    []int
}

func (s otherMembers) Shell(node string) nodes.Shell {
	for _, id := range s.ids {
		if node == fmt.Sprint("pve", id) {
			return membersShell{s.Set.Shell(node), fmt.Sprintf(s.format, id)}
		}
	}
	return s.Set.Shell(node)
}

type membersShell struct {
	nodes.Shell
	text string
}

func (s membersShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	if slices.Equal(c.Argv, nodes.ReadFile("/etc/pve/.members").Argv) {
		return nodes.Output{Stdout: s.text}, nil
	}
	return s.Shell.Run(ctx, c)
}

func TestAStandaloneNodeNeedsNoQuorumAndIsInNoCluster(t *testing.T) {
	found := newClusterCopy("pve1", pve.Members{Node: "pve1"}, nil)
	alone := &operation.Cluster{Name: "lab", Names: []string{"pve1"}}
	cluster := &operation.Cluster{Name: "lab", Names: []string{"pve1", "pve2"}}
	if !found.isCurrent || !found.belongsTo(alone) || found.belongsTo(cluster) {
		t.Errorf("%+v", found)
	}
}
