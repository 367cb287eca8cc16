package lab

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/dashboards"
	dashboardjson "github.com/quorate/quorate/dashboards/json"
	"github.com/quorate/quorate/dashboards/provisioning"
)

func TestCorosyncConfIsWhatProxmoxWrites(t *testing.T) {
	l := newLab(Options{Dir: t.TempDir(), Nodes: 2})
	got, err := l.corosyncConf(l.Nodes(), "", 7)
	if err != nil {
		t.Fatal(err)
	}
	want := `logging {
  debug: off
  to_syslog: no
  to_logfile: yes
  logfile: /run/corosync/corosync.log
  timestamp: hires
}

system {
  state_dir: /run/corosync
}

nodelist {
  node {
    name: pve1
    nodeid: 1
    quorum_votes: 1
    ring0_addr: 10.77.0.1
    ring1_addr: 10.77.1.1
  }
  node {
    name: pve2
    nodeid: 2
    quorum_votes: 1
    ring0_addr: 10.77.0.2
    ring1_addr: 10.77.1.2
  }
}

quorum {
  provider: corosync_votequorum
}

totem {
  cluster_name: quorate-lab
  config_version: 7
  interface {
    linknumber: 0
  }
  interface {
    linknumber: 1
  }
  ip_version: ipv4-6
  link_mode: passive
  secauth: on
  token_coefficient: 125
  version: 2
}
`
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func TestCorosyncConfOptions(t *testing.T) {
	for name, test := range map[string]struct {
		options Options
		faults  string
		want    string
		votes   int
	}{
		"wait for all":       {Options{Nodes: 3}, "wait-for-all", "  wait_for_all: 1\n", 3},
		"token":              {Options{Nodes: 3, Token: time.Second}, "", "  token: 1000\n", 3},
		"QDevice, even":      {Options{Nodes: 2, QDevice: true}, "", "    votes: 1\n    net {\n      algorithm: ffsplit\n      host: 10.77.3.250\n", 3},
		"QDevice, odd":       {Options{Nodes: 3, QDevice: true}, "", "    votes: 2\n    net {\n      algorithm: lms\n", 5},
		"twenty nodes":       {Options{Nodes: 20}, "", "    ring1_addr: 10.77.1.20\n", 20},
		"QDevice, four":      {Options{Nodes: 4, QDevice: true}, "", "algorithm: ffsplit", 5},
		"one node by itself": {Options{Nodes: 1}, "", "name: pve1\n", 1},
	} {
		t.Run(name, func(t *testing.T) {
			test.options.Dir = t.TempDir()
			l := newLab(test.options)
			if err := l.saveFaults(faultsOf(test.faults)); err != nil {
				t.Fatal(err)
			}
			got, err := l.corosyncConf(l.Nodes(), "", 1)
			if err != nil || !strings.Contains(got, test.want) {
				t.Errorf("no %q in\n%s (%v)", test.want, got, err)
			}
			if got := configuredVotes(test.options); got != test.votes {
				t.Errorf("configured votes %d, not %d", got, test.votes)
			}
		})
	}
}

func TestConfigVersionRisesWithEachChange(t *testing.T) {
	l := newLab(Options{Dir: t.TempDir(), Nodes: 2})
	for want := 1; want <= 3; want++ {
		if err := l.configureCorosync(l.Nodes(), ""); err != nil {
			t.Fatal(err)
		}
		for _, node := range l.Nodes() {
			if got, err := os.ReadFile(l.confPath(node)); err != nil || !strings.Contains(string(got), fmt.Sprintf("config_version: %d\n", want)) {
				t.Errorf("%s has not version %d: %s (%v)", NodeName(node), want, got, err)
			}
		}
	}
	keys := map[string]bool{}
	for _, node := range l.Nodes() {
		key, err := os.ReadFile(filepath.Join(l.NodeDir(node), "etc/authkey"))
		if err != nil || len(key) != 256 {
			t.Errorf("authkey of %d bytes: %v", len(key), err)
		}
		keys[string(key)] = true
	}
	if len(keys) != 1 {
		t.Error("the nodes have different keys")
	}
}

func TestFaultArguments(t *testing.T) {
	for _, test := range []struct {
		nodes int
		line  string
		want  string // part of the error; empty: accepted
	}{
		{3, "node-down 3", ""},
		{3, "node-down 1 2", ""},
		{3, "node-down 1 1", "1 is named twice"},
		{3, "node-down", "NODE is missing"},
		{3, "node-down 4", `NODE "4" is not a whole number from 1 to 3`},
		{3, "node-down 0", "not a whole number"},
		{3, "node-down 01", "not a whole number"},
		{3, "partition 1 2,3", ""},
		{3, "partition 1,2 2,3", "2 is named twice"},
		{3, "partition , 2", "names no node"},
		{3, "partition 1 x", `NODE "x" is not`},
		{3, "link-down 1 2", ""},
		{3, "link-down 1 3", `LINK "3"`},
		{3, "link-down 1", "LINK is missing"},
		{3, "link-down 1 0 5", `"5" is too much`},
		{3, "link-delay 1 0 2.5", ""},
		{3, "link-delay 1 0 20 5", ""},
		{3, "link-delay 1 0 20 5 5", "too much"},
		{3, "link-delay 1 0 -1", `MS "-1"`},
		{3, "link-delay 1 0 NaN", `MS "NaN"`},
		{3, "link-loss 1 0 100", ""},
		{3, "link-loss 1 0 101", `PERCENT "101"`},
		{3, "wait-for-all", ""},
		{3, "wait-for-all 1", "too much"},
		{2, "wait-for-all", "at least 3 nodes"},
		{3, "expected-votes 1", ""},
		{3, "osd-down 5", ""},
		{3, "osd-down 6", `OSD "6" is not a whole number from 0 to 5`},
		{3, "osd-out-backfill -1", `OSD "-1"`},
		{3, "osd-down osd.1", `OSD "osd.1"`},
		{3, "osd-down 01", `OSD "01"`},
		{3, "host-down 4", `NODE "4"`},
		{3, "hosts-down 2 2", "named twice"},
		{4, "mon-down 3", ""},
		{4, "mon-hang 4", "node 4 has no monitor"},
		{2, "mon-down 1", "use mon-quorum-lost"},
		{3, "pgs-undersized 7", ""},
		{3, "pgs-misplaced 0", `PGS "0"`},
		{3, "pgs-inactive 999", `PGS "999" is not a whole number from 1 to 128`},
		{3, "pgs-inconsistent many", `PGS "many"`},
		{2, "pgs-undersized 1", "at least 3 nodes"},
		{2, "osd-out-backfill 1", "at least 3 nodes"},
		{3, "flags noout pause", ""},
		{3, "flags noout nosuch", `no OSD flag "nosuch" (one of: nobackfill `},
		{3, "flags noout noout", "named twice"},
		{3, "qemu-hung pve1", `VMID "pve1"`},
		{3, "no-such-fault 1", "is unknown (one of: quorum-lost, "},
	} {
		t.Run(test.line, func(t *testing.T) {
			words := strings.Fields(test.line)
			l := labWithCeph(t, test.nodes)
			f, err := findFault(words[0])
			if err == nil {
				err = l.checkArgs(f, words[1:])
			}
			if err == nil && f.stops != nil {
				_, err = f.stops(t.Context(), l, words[1:])
			}
			if test.want == "" && err != nil || test.want != "" && (err == nil || !strings.Contains(err.Error(), test.want)) {
				t.Errorf("error %v, not %q", err, test.want)
			}
		})
	}
}

func TestWrongArgumentsAreAnErrorOfUsage(t *testing.T) {
	l := newLab(Options{Dir: t.TempDir(), Nodes: 3})
	for _, name := range []string{"node-down", "no-such-fault"} {
		if err := l.Inject(t.Context(), name); !errors.Is(err, ErrUsage) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestEveryFaultHasAnEffectAndAHelp(t *testing.T) {
	followed := []string{faultPartition, faultPartitionLinks, faultLinkDown, faultSwitchDown, faultLinkDelay, faultLinkLoss, faultHAMaintenance, faultMigrationFail, faultBackup, faultBackupFail}
	seen := map[string]bool{}
	for _, f := range Faults() {
		if f.begin == nil && f.stops == nil && !slices.Contains(followed, f.Name) || (f.stops == nil) != (f.signal == 0) {
			t.Errorf("fault %q has no effect", f.Name)
		}
		if f.Help == "" || strings.Contains(f.Name, " ") || seen[f.Name] {
			t.Errorf("fault %q has no help, a space in its name, or is there twice", f.Name)
		}
		seen[f.Name] = true
	}
}

// A process is known by pid, start time and boot; a signal must not reach one that only has the pid.
func TestReusedPidIsNotSignalled(t *testing.T) {
	sleep := exec.Command("sleep", "1000")
	if err := sleep.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = sleep.Process.Kill(); _ = sleep.Wait() }()
	real, err := identify(sleep.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	earlier, otherBoot := real, real
	earlier.Start--
	otherBoot.Boot = "another"
	for name, id := range map[string]identity{"earlier process": earlier, "process of another boot": otherBoot, "no process": {}} {
		if id.alive() {
			t.Errorf("%s counts as alive", name)
		}
		if err := id.signal(syscall.SIGKILL); !errors.Is(err, os.ErrProcessDone) {
			t.Errorf("%s: signal: %v", name, err)
		}
		if err := id.stop(t.Context(), syscall.SIGKILL); err != nil {
			t.Errorf("%s: stop: %v", name, err)
		}
	}
	if !real.alive() {
		t.Fatal("the process that has the pid now was killed")
	}
	if err := real.stop(t.Context(), syscall.SIGTERM); err != nil {
		t.Error(err)
	}
	if real.alive() { // nobody has waited for it: it is a zombie
		t.Error("a zombie counts as alive")
	}
}

func TestStopKillsWhatIgnoresOrCannotHearTheSignal(t *testing.T) {
	sleep := exec.Command("sleep", "1000")
	if err := sleep.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = sleep.Process.Kill(); _ = sleep.Wait() }()
	id, err := identify(sleep.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	if err := id.signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	if err := id.stop(t.Context(), syscall.SIGTERM); err != nil || id.alive() {
		t.Errorf("a halted process: alive %t, %v", id.alive(), err)
	}
}

func TestExpectedMembers(t *testing.T) {
	for _, test := range []struct {
		faults string
		want   map[int][]int
	}{
		{"", map[int][]int{1: {1, 2, 3}, 2: {1, 2, 3}, 3: {1, 2, 3}}},
		{"node-down 3", map[int][]int{1: {1, 2}, 2: {1, 2}}},
		{"corosync-stop 1; corosync-hang 2", map[int][]int{3: {3}}},
		{"wait-for-all", map[int][]int{1: {1, 2}, 2: {1, 2}}},
		{"link-down 3 0", map[int][]int{1: {1, 2, 3}, 2: {1, 2, 3}, 3: {1, 2, 3}}},
		{"link-down 3 0; link-down 3 1", map[int][]int{1: {1, 2}, 2: {1, 2}, 3: {3}}},
		{"link-down 3 2", map[int][]int{1: {1, 2, 3}, 2: {1, 2, 3}, 3: {1, 2, 3}}},
		{"partition 1 2,3", map[int][]int{1: {1}, 2: {2, 3}, 3: {2, 3}}},
		{"partition 2", map[int][]int{1: {1, 3}, 2: {2}, 3: {1, 3}}},
		{"partition-links 1; partition 2", map[int][]int{1: {1}, 2: {2}, 3: {3}}},
		{"partition 1; node-down 2", map[int][]int{1: {1}, 3: {3}}},
	} {
		t.Run(test.faults, func(t *testing.T) {
			if diff := cmp.Diff(test.want, expectedMembers([]int{1, 2, 3}, faultsOf(test.faults))); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// faultsOf reads faults as on the command line, with the daemons that they stop in a lab of 3 nodes.
func faultsOf(text string) []ActiveFault {
	l := newLab(Options{Nodes: 3})
	var faults []ActiveFault
	for _, line := range strings.Split(text, ";") {
		words := strings.Fields(line)
		if len(words) == 0 {
			continue
		}
		a := ActiveFault{Name: words[0], Args: words[1:]}
		if f, err := findFault(a.Name); err == nil && f.stops != nil {
			a.Stops, _ = f.stops(context.Background(), l, a.Args)
		}
		faults = append(faults, a)
	}
	return faults
}

func TestRewiring(t *testing.T) {
	ports := []string{"br0", "br2", "p1n0", "p1n2", "p2n0", "p2n2"}
	for name, test := range map[string]struct {
		faults string
		more   []string // interfaces
		want   []string // beside those of a lab without faults
		lacks  []string
	}{
		"node down":     {"node-down 2", nil, []string{"link set p2n0 down", "link set p2n2 down"}, []string{"link set p2n0 up", "link set p2n2 up"}},
		"storage only":  {"link-down 1 2", nil, []string{"link set p1n2 down"}, []string{"link set p1n2 up"}},
		"links only":    {"partition-links 1", nil, append(makeBridge("br0g1"), "link set p2n0 master br0g1"), []string{"link set p2n0 master br0"}},
		"disturbed":     {"link-loss 2 0 10", nil, []string{"link set p2n0 nomaster", "link add x2n0 type veth peer name y2n0", "link set x2n0 up", "link set y2n0 up", "link set y2n0 master br0"}, []string{"link set p2n0 master br0"}},
		"healed":        {"", []string{"br0g1", "x2n0", "y2n0"}, []string{"link delete y2n0", "link delete br0g1"}, nil},
		"other network": {"link-down 1 1", nil, nil, nil},
	} {
		t.Run(name, func(t *testing.T) {
			want := slices.DeleteFunc(rewiring(cabling([]int{1, 2}, nil), ports), func(c string) bool { return slices.Contains(test.lacks, c) })
			want = append(want, test.want...)
			got := rewiring(cabling([]int{1, 2}, faultsOf(test.faults)), append(slices.Clone(ports), test.more...))
			if slices.Index(got, "link add br0g1 type bridge stp_state 0 forward_delay 0") > slices.Index(got, "link set p2n0 master br0g1") {
				t.Errorf("a bridge is used before it is made: %q", got)
			}
			slices.Sort(want)
			slices.Sort(got)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestFaultsOfOneLinkAddUp(t *testing.T) {
	c := cabling([]int{1}, faultsOf("link-delay 1 0 10 2; link-loss 1 0 50; link-delay 1 0 5; link-loss 1 0 50"))
	want := disturbance{Delay: 15 * time.Millisecond, Jitter: 2 * time.Millisecond, Loss: 75}
	if got := c[port{1, 0}].disturbance; got != want {
		t.Errorf("%+v, not %+v", got, want)
	}
}

func TestDirectoriesThatAreNoLabsAreLeftAlone(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "thesis.txt")
	if err := os.WriteFile(file, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	l := newLab(Options{Dir: dir})
	if err := l.claim(); err == nil || !strings.Contains(err.Error(), "not empty and has no lab") {
		t.Errorf("claim: %v", err)
	}
	if err := Remove(t.Context(), dir, nil); err != nil {
		t.Errorf("Remove: %v", err)
	}
	if _, err := os.Stat(file); err != nil {
		t.Errorf("a foreign file was removed: %v", err)
	}
	if _, err := Open(dir, nil); !errors.Is(err, ErrNoLab) {
		t.Errorf("Open: %v", err)
	}
	for _, bad := range []string{"/", "/run/lab", "/var/tmp", "/dev/shm/lab", "/etc/corosync"} {
		if _, err := absolute(bad); err == nil {
			t.Errorf("%s is accepted as a lab's directory", bad)
		}
	}
}

func TestLockKeepsOthersOutUntilItIsReleased(t *testing.T) {
	l := newLab(Options{Dir: filepath.Join(t.TempDir(), "lab"), Nodes: 1})
	if err := l.claim(); err != nil {
		t.Fatal(err)
	}
	if err := l.claim(); err == nil || !strings.Contains(err.Error(), "has a lab already") {
		t.Errorf("a second claim: %v", err)
	}
	unlock, err := l.lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	short, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := l.lock(short); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a second lock: %v", err)
	}
	unlock()
	unlock, err = l.lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer unlock()
	if err := l.removeDir(); err != nil {
		t.Fatal(err)
	}
	if _, err := l.lock(t.Context()); !errors.Is(err, ErrNoLab) {
		t.Errorf("lock of a lab that is gone: %v", err)
	}
}

func TestNamesOfLabsDiffer(t *testing.T) {
	a, b := newLab(Options{Dir: "/var/tmp/a"}), newLab(Options{Dir: "/var/tmp/b"})
	if a.namespace(1) == b.namespace(1) || a.namespace(1) == a.namespace(0) {
		t.Errorf("names clash: %s %s %s", a.namespace(1), b.namespace(1), a.namespace(0))
	}
}

func TestDemoWritesAFolderForGrafana(t *testing.T) {
	dir := t.TempDir()
	o := DemoOptions{Dashboards: dashboardjson.Files(), Provisioning: provisioning.Files(), Options: Options{Pace: 15}}
	if err := writeGrafana(dir, o, "127.0.0.1:19920", "127.0.0.1:19921", "127.0.0.1:19922"); err != nil {
		t.Fatal(err)
	}
	read := func(name string, into any) {
		t.Helper()
		text, err := os.ReadFile(filepath.Join(dir, "provisioning", name))
		if err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal(text, into); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	var sources struct {
		Datasources []struct {
			Type, URL string
			JSONData  map[string]string `yaml:"jsonData"`
		}
	}
	read("datasources/quorate.yaml", &sources)
	if d := sources.Datasources; len(d) != 2 || d[1].URL != "http://127.0.0.1:19921" || d[0].Type != "prometheus" || d[0].URL != "http://127.0.0.1:19920" || d[0].JSONData["timeInterval"] != "1s" {
		t.Errorf("data sources %+v", d)
	}
	var providers struct {
		Providers []struct{ Options struct{ Path string } }
	}
	read("dashboards/quorate.yaml", &providers)
	if len(providers.Providers) != 1 {
		t.Fatalf("providers %+v", providers)
	}
	pages, err := filepath.Glob(filepath.Join(providers.Providers[0].Options.Path, "*.json"))
	if err != nil || len(pages) != len(dashboards.All()) {
		t.Errorf("in the provider's folder are %q (%v)", pages, err)
	}
}
