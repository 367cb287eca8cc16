package ups

import (
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/examples/nut"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// files are those of /etc/nut, by their names.
type files map[string]string

// exampleFiles returns the script, and the files of these directories of examples/nut. Later ones replace earlier ones.
func exampleFiles(t *testing.T, dirs ...string) files {
	t.Helper()
	names := []string{"quorate"}
	for _, dir := range dirs {
		found, err := fs.Glob(nut.Files(), dir+"/*")
		if err != nil || found == nil {
			t.Fatalf("examples/nut/%s has no files (%v)", dir, err)
		}
		names = append(names, found...)
	}
	all := files{}
	for _, name := range names {
		text, err := fs.ReadFile(nut.Files(), name)
		if err != nil {
			t.Fatal(err)
		}
		all[filepath.Base(name)] = string(text)
	}
	return all
}

// initScript is the first process of a node. It gets the directory and the name of the node.
const initScript = `set -e
node=$1
hostname "$2.example.org"
mount -t tmpfs none /var/lib
mkdir /var/lib/pve-cluster
mount --bind "$node/run" /run
mount --bind "$node/nut" /etc/nut
install -d -m 770 -g nut /run/nut
set +e
if grep -q netserver /etc/nut/nut.conf; then
  /lib/nut/dummy-ups -a ups -u root
  /lib/nut/upsd -u root
fi
/sbin/upsmon -F &
while sleep 1; do # quorate-shutdown.service
  test ! -e "$node/shutdown.sh" || sh "$node/shutdown.sh"
done
`

// A node is the machine of a simulated node.
type node struct {
	number  int
	dir     string
	primary bool
	process *exec.Cmd // nil while it is off
}

// A site is a cluster with a UPS.
type site struct {
	t     *testing.T
	fake  *pvesim.Cluster
	nodes []*node
	began time.Time

	mains   bool
	cutAt   time.Time // when the UPS switches its outlets off; zero if it was not told to
	dark    bool      // the outlets are off
	cycles  int       // how often they have gone off
	running map[int]bool
	events  []string // such as "101 stops" and "pve2 off"
}

// guests are those that run before the power fails, with their nodes. vm:300 is off.
func guests() map[int]int { return map[int]int{100: 1, 101: 2, 200: 3} }

// newSite starts a cluster whose nodes have these files of NUT.
func newSite(t *testing.T, program string, configs [3]files) *site {
	t.Helper()
	fake, err := pvesim.New(pvesim.Options{
		Version: pvesim.V92, ClusterName: "homelab-cluster", Machines: make([]pvesim.Machine, 3), RootPassword: provisionproof.RootPassword,
		Start: time.Now().Add(-time.Minute), HAPace: 5, Watchdog: true,
	})
	s := &site{t: t, fake: fake, mains: true, running: map[int]bool{}, began: time.Now()}
	s.must(err)
	t.Cleanup(fake.Close)
	s.must(fake.ServeSSH(), fake.SpreadCeph(1), fake.AddStorage("vm-storage", "rbd", 1<<40, 1<<30))
	for vmid, node := range guests() {
		s.must(fake.AddVM(pvesim.Guest{VMID: vmid, Node: node, DiskBytes: 1 << 30, Storage: "vm-storage"}))
		s.running[vmid] = true
	}
	s.must(fake.AddVM(pvesim.Guest{VMID: 300, Node: 3, OnBoot: true, Stopped: true}), fake.AddHAResource(pvesim.HAResource{SID: "vm:101"}))
	fake.SetConfig(100, "startup", "order=1")
	fake.SetConfig(101, "startup", "order=2")
	fake.Advance(time.Minute)
	fake.Start(t.Context())
	dir := t.TempDir()
	for path := dir; path != os.TempDir() && path != "/"; path = filepath.Dir(path) {
		s.must(os.Chmod(path, 0o755)) // upsmon of a secondary runs as the user nut
	}
	for i, config := range configs {
		n := &node{number: i + 1, dir: filepath.Join(dir, fake.Node(i+1).Name()), primary: strings.Contains(config["nut.conf"], "netserver")}
		s.nodes = append(s.nodes, n)
		s.install(n, program, config)
	}
	s.setUPS("OL")
	t.Cleanup(s.close)
	for _, n := range s.nodes {
		s.boot(n)
	}
	return s
}

func (s *site) must(errs ...error) {
	s.t.Helper()
	for _, err := range errs {
		if err != nil {
			s.t.Fatal(err)
		}
	}
}

func (s *site) write(path, text string) {
	s.t.Helper()
	s.must(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path+".new", []byte(text), 0o755), os.Rename(path+".new", path))
}

func (s *site) address(number int) string {
	host, _, err := net.SplitHostPort(s.fake.Node(number).Addr())
	s.must(err)
	return host
}

// install writes the files of a node. The examples get other addresses, the dummy UPS, and 5 s instead of a minute on battery.
func (s *site) install(n *node, program string, config files) {
	for name, text := range config {
		own := s.address(1)
		if n.primary {
			own = s.address(n.number)
		}
		text = strings.NewReplacer("10.0.10.11", own, "10.0.10.12", s.address(2), "battery 60", "battery 5", "/etc/killpower", "/run/killpower").Replace(text)
		if name == "ups.conf" {
			section, _, _ := strings.Cut(text, "\n")
			text = section + "\ndriver = dummy-ups\nport = ups.seq\n"
		}
		s.write(filepath.Join(n.dir, "nut", name), text)
	}
	spec, err := os.ReadFile("../../../examples/homelab.yaml")
	s.must(err)
	text := strings.Replace(string(spec), "agent: true, knownHosts: ~/.ssh/known_hosts", "password: {env: PVE_ROOT_PASSWORD}", 1)
	for i := range s.fake.Size() {
		m := s.fake.Node(i + 1)
		at := "    - name: " + m.Name() + "\n"
		text = strings.Replace(text, at, fmt.Sprintf("%s      endpoint: {api: %q, ssh: %q}\n      hostKey: %q\n", at, m.Addr(), m.SSHAddr(), m.SSHHostKey()), 1)
	}
	s.write(n.dir+"/cluster.yaml", text)
	s.write(n.dir+"/bin/quorate", fmt.Sprintf("#!/bin/sh\necho \"$(date +%%T) quorate $*\"\nexec %s \"$@\" -f %s/cluster.yaml\n", program, n.dir))
	s.write(n.dir+"/bin/systemd-run", "#!/bin/sh\nwhile test \"${1#--}\" != \"$1\"; do shift; done\nsetsid \"$@\" </dev/null >>"+n.dir+"/log 2>&1 &\n")
	s.write(n.dir+"/bin/systemctl", "#!/bin/sh\ntest \"$1\" != poweroff || touch /run/poweroff\n")
	s.write(n.dir+"/bin/wall", "#!/bin/sh\ncat >/dev/null\n")
	s.fake.RunCommand(n.number, "install -m 0755 /dev/stdin /usr/bin/quorate", "program")
}

func (s *site) boot(n *node) {
	s.must(os.RemoveAll(n.dir+"/run"), os.Mkdir(n.dir+"/run", 0o755), s.fake.SetNodeDown(n.number, false))
	log, err := os.OpenFile(n.dir+"/log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	s.must(err)
	defer log.Close()
	n.process = exec.Command("unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "--mount-proc",
		"sh", "-c", initScript, "init", n.dir, s.fake.Node(n.number).Name())
	n.process.Env = []string{
		"PATH=" + n.dir + "/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=" + n.dir,
		"PVE_ROOT_PASSWORD=" + provisionproof.RootPassword, "PBS_PASSWORD=" + provisionproof.PBSPassword,
	}
	n.process.Stdout = log
	n.process.Stderr = log
	n.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	s.must(n.process.Start())
}

func (n *node) halt() {
	if n.process != nil {
		_ = n.process.Process.Kill() // with it, all processes of its namespace end
		_ = n.process.Wait()
		n.process = nil
	}
}

func (n *node) has(file string) bool {
	_, err := os.Stat(filepath.Join(n.dir, file))
	return err == nil
}

func (s *site) close() {
	for _, n := range s.nodes {
		n.halt()
		if log, _ := os.ReadFile(n.dir + "/log"); s.t.Failed() {
			s.t.Logf("log of pve%d:\n%s", n.number, log)
		}
	}
}

// setUPS sets the status that the UPS reports: OL on mains, OB on battery, and LB in addition if the battery is low.
func (s *site) setUPS(status string) {
	s.mains = status == "OL"
	s.note("UPS " + status)
	for _, n := range s.nodes {
		if n.primary {
			s.write(n.dir+"/nut/ups.seq", "ups.status: "+status+"\n")
		}
	}
}

func (s *site) note(event string) {
	s.events = append(s.events, event)
	s.t.Logf("%3.0f s  %s", time.Since(s.began).Seconds(), event)
}

// step lets the machines follow the simulator, and the simulator follow the machines and the UPS.
func (s *site) step() {
	ran := maps.Clone(s.running)
	down := s.fake.DownNodes()
	for _, vmid := range []int{100, 101, 200, 300} {
		if _, s.running[vmid] = s.fake.GuestNode(vmid); s.running[vmid] && !ran[vmid] {
			s.note(fmt.Sprint(vmid, " starts"))
		} else if ran[vmid] && !s.running[vmid] {
			s.note(fmt.Sprint(vmid, " stops"))
		}
	}
	for _, n := range s.nodes {
		switch {
		case n.process == nil:
		case slices.Contains(down, filepath.Base(n.dir)):
			s.wentOff(n, ran)
		case n.has("run/poweroff"):
			s.must(os.Remove(n.dir + "/run/poweroff"))
			s.fake.RunCommand(n.number, "systemctl poweroff", "")
		}
		if script, _, there := s.fake.FileOf(n.number, "/var/lib/quorate/shutdown.sh"); there {
			s.write(n.dir+"/shutdown.sh", script)
		} else {
			s.must(os.RemoveAll(n.dir + "/shutdown.sh"))
		}
	}
	switch {
	case !s.cutAt.IsZero() && time.Now().After(s.cutAt):
		s.cutAt = time.Time{}
		s.dark = true
		s.cycles++
		s.note("outlets off")
		if len(down) < len(s.nodes) {
			s.t.Fatalf("the UPS has cut the power of nodes that were on; off were %v", down)
		}
	case s.dark && s.mains:
		s.dark = false
		s.note("outlets on")
		for _, n := range s.nodes {
			s.boot(n)
		}
	}
}

// offDelay is the time after which the UPS cuts the power: NUT's default, which is shorter than that of the examples.
const offDelay = 20 * time.Second

func (s *site) wentOff(n *node, ran map[int]bool) {
	n.halt()
	s.note(fmt.Sprintf("pve%d off", n.number))
	for vmid, at := range guests() {
		if at == n.number && ran[vmid] {
			s.t.Errorf("pve%d went off while guest %d ran", n.number, vmid)
		}
	}
	if n.has("run/killpower") && s.cutAt.IsZero() { // as /lib/systemd/system-shutdown/nutshutdown does
		s.cutAt = time.Now().Add(offDelay)
	}
}

// await runs the site until something has happened.
func (s *site) await(what string, happened func() bool) {
	s.t.Helper()
	poll := testkit.Poll{Every: 250 * time.Millisecond, Limit: 5 * time.Minute}
	if !poll.Wait(func() bool { s.step(); return happened() }) {
		s.t.Fatalf("waited in vain until %s", what)
	}
}

// awaitMonitors waits until upsmon of each node is logged in at the first primary.
func (s *site) awaitMonitors(want int) {
	s.t.Helper()
	s.await("NUT runs", func() bool {
		out, _ := exec.CommandContext(s.t.Context(), "upsc", "-c", "ups@"+s.address(1)).Output() // it fails until upsd runs
		status, _ := exec.CommandContext(s.t.Context(), "upsc", "ups@"+s.address(1), "ups.status").Output()
		return len(strings.Fields(string(out))) == want && strings.TrimSpace(string(status)) == "OL"
	})
}

// awaitAsBefore waits until the start has ended, and checks what it has left.
func (s *site) awaitAsBefore() {
	s.t.Helper()
	s.await("the start has ended", func() bool {
		exit, _, _ := s.fake.RunCommand(1, "cat /etc/pve/priv/quorate-shutdown.json", "")
		return len(s.fake.DownNodes()) == 0 && s.running[200] && exit != 0 && len(s.fake.Locks(1)) == 0
	})
	state, _ := s.fake.ServiceState("vm:101")
	if !maps.Equal(s.running, map[int]bool{100: true, 101: true, 200: true, 300: false}) || len(s.fake.CephFlags()) > 0 || state != "started" {
		s.t.Errorf("running: %v, OSD flags: %v, HA state: %s", s.running, s.fake.CephFlags(), state)
	}
	for _, n := range s.nodes {
		if metric, _, _ := s.fake.FileOf(n.number, "/var/lib/quorate/shutdown.prom"); !strings.Contains(metric, `{state="back",missing=""}`) {
			s.t.Errorf("the metric of pve%d is %s", n.number, metric)
		}
	}
	if unknown := s.fake.SSHErrors(); len(unknown) > 0 {
		s.t.Errorf("unknown commands: %q", unknown)
	}
}
