package provisionproof

import (
	"bytes"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
)

// newWorld returns empty machines for the home lab. Together, the tests that build it take minutes, so they count as slow.
func newWorld(t *testing.T, v pvesim.Version, more ...func(*pvesim.Options)) *World {
	t.Helper()
	testkit.Slow(t)
	return newQuickWorld(t, v, more...)
}

// newQuickWorld is newWorld for the few tests of a quick run.
func newQuickWorld(t *testing.T, v pvesim.Version, more ...func(*pvesim.Options)) *World {
	t.Helper()
	c, err := Homelab("../../..", v)
	if err != nil {
		t.Fatal(err)
	}
	w, err := NewWorld(c, v, more...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Fake.Close)
	return w
}

// nameDisks makes a file select the three empty disks of each node by their names. A match would skip a disk that is in use.
func nameDisks(c *spec.Cluster) {
	for i := range c.Spec.Nodes {
		c.Spec.Nodes[i].OSDs = []spec.OSD{{Dev: "/dev/sdb"}, {Dev: "/dev/sdc"}, {Dev: "/dev/sdd"}}
	}
}

var versions = []pvesim.Version{pvesim.V84, pvesim.V93}

func apply(t *testing.T, w *World) Run {
	t.Helper()
	var log bytes.Buffer
	p := &ui.Printer{Out: &log, Verbose: true}
	run, err := w.Apply(t.Context(), p.Print)
	if err != nil {
		t.Fatalf("%v\n%s", err, log.String())
	}
	return run
}

func TestAnImportedImageGetsTheSizeInTheFile(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	w.Spec.Spec.Guests[0].Template.Import = "local:import/debian.qcow2"
	apply(t, w)
	if _, config, _ := w.Fake.RunCommand(1, "cat /etc/pve/nodes/pve1/qemu-server/100.conf", ""); !strings.Contains(config, "size=8G") {
		t.Error(config)
	}
	if again := apply(t, w); again.Writes > 0 {
		t.Errorf("a second apply made %d writes", again.Writes)
	}
}

func TestApplyBuildsTheHomelabAndASecondOneWritesNothing(t *testing.T) {
	for _, v := range versions {
		t.Run(string(v), func(t *testing.T) {
			w := newQuickWorld(t, v)
			w.Parallel = 4
			first, second := apply(t, w), apply(t, w)
			t.Logf("first: %d requests, %d writes in %s; second: %d requests, %d writes", first.Requests, first.Writes, first.Result.Took, second.Requests, second.Writes)
			if first.Writes < 50 || second.Writes != 0 || second.Result.Changed != 0 {
				t.Errorf("%d writes, then %d with %d changes; want many, then none", first.Writes, second.Writes, second.Result.Changed)
			}
			p, err := w.Plan(t.Context())
			if err != nil || p.Writes() > 0 || p.Blocked() != nil {
				t.Errorf("a plan after apply: %v, %v", p.Summary(), err)
			}
			if err := w.unwiped(); err != nil {
				t.Error(err)
			}
			if err := w.spoken(); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestAPlanForEmptyMachinesIsCompleteAndOnlyReads(t *testing.T) {
	testkit.Slow(t)
	for _, v := range testkit.Sample(t, versions, 1) {
		t.Run(string(v), func(t *testing.T) {
			w := newQuickWorld(t, v)
			p, err := w.Plan(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if err := p.Blocked(); err != nil {
				t.Fatal(err)
			}
			// The programs are written down here as well, so that a command cannot only claim that it reads.
			reads := regexp.MustCompile(`^'?(cat|find|uname|date|ping|sha256sum|dpkg-query|ip -json -details address|timedatectl show|systemctl is-active|ceph auth get|perl - /etc/pve|bash -c .(if test -e|for i in|if timeout 3 bash)) `)
			for _, c := range w.Fake.Calls() {
				read := c.Method == "GET" || c.Method == "SSH" && reads.MatchString(c.Path+" ")
				if !read && c.Path != "/access/ticket" {
					t.Errorf("plan sent %s %s", c.Method, c.Path)
				}
			}
			run := apply(t, w)
			if planned := p.Writes(); planned != run.Result.Changed {
				t.Errorf("%d changes were planned, %d made", planned, run.Result.Changed)
			}
		})
	}
}

func TestVerifyAcceptsWhatApplyMade(t *testing.T) {
	testkit.Slow(t)
	for _, v := range testkit.Sample(t, versions, 1) {
		t.Run(string(v), func(t *testing.T) {
			w := newQuickWorld(t, v)
			apply(t, w)
			r := report(t, w)
			var b bytes.Buffer
			if err := r.WriteText(&b); err != nil {
				t.Fatal(err)
			}
			if !r.OK() || len(r.Checks) < 11 {
				t.Errorf("\n%s", b.String())
			}
		})
	}
}

func report(t *testing.T, w *World) provision.Report {
	t.Helper()
	e, closer, err := w.Env()
	if err != nil {
		t.Fatal(err)
	}
	defer closer.Close()
	if err := e.Connect(t.Context(), false); err != nil {
		t.Logf("connect: %v", err)
	}
	return provision.Verify(t.Context(), e, provision.VerifyOptions{})
}

func TestVerifyTellsWhatIsWrong(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	apply(t, w)
	for _, tt := range []struct {
		name string
		harm func() error
		mend func() error
		want []string // checks that are not ok
	}{
		{"Ceph is not well", func() error {
			return w.Fake.SetCephHealth("HEALTH_WARN", map[string]string{"POOL_APP_NOT_ENABLED": "1 pool(s) do not have an application enabled"})
		}, func() error { return w.Fake.SetCephHealth("", nil) }, []string{"ceph-health"}},
		{"a node is down", func() error { return w.Fake.SetNodeDown(3, true) }, func() error { return w.Fake.SetNodeDown(3, false) },
			[]string{"votes", "nodes-online", "ceph-health", "ceph-monitors", "ceph-osds", "not-read"}},
		{"no quorum", func() error { w.Fake.Partition([]int{1}, []int{2}, []int{3}); return nil }, func() error { return nil },
			[]string{"quorate", "votes", "nodes-online"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if err := tt.harm(); err != nil {
				t.Fatal(err)
			}
			w.Fake.Advance(30 * time.Second)
			bad := map[string]string{}
			for _, c := range report(t, w).Checks {
				if c.Result != ui.OK {
					bad[c.Name] = c.Found
				}
			}
			for _, name := range tt.want {
				if _, ok := bad[name]; !ok {
					t.Errorf("check %s is ok; not ok: %v", name, bad)
				}
			}
			if tt.name == "Ceph is not well" && len(bad) != 1 {
				t.Errorf("not ok: %v, want ceph-health alone", bad)
			}
			if err := tt.mend(); err != nil {
				t.Fatal(err)
			}
			w.Fake.Advance(time.Minute)
		})
	}
}

func TestKilledAnywhereApplyConverges(t *testing.T) {
	for _, v := range testkit.Sample(t, versions, 1) {
		t.Run(string(v), func(t *testing.T) {
			c, err := Homelab("../../..", v)
			if err != nil {
				t.Fatal(err)
			}
			proveCrashes(t, c, v, 2)
		})
	}
}
