package acceptance

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/lab"
)

// TestLabOperateALivingCluster looks at a cluster, moves a guest of it under load, and keeps its configuration, with
// real corosync, Ceph and QEMU.
func TestLabOperateALivingCluster(t *testing.T) {
	lab.Soak(t)
	needVMs(t)
	l := newLab(t, lab.Options{Nodes: 3, Ceph: true, PVE: true, Token: time.Second})
	if err := l.StartVM(t.Context(), 1, quietVM); err != nil {
		t.Fatal(err)
	}
	ssh, _ := labSSH(t, l)
	c := living{l, []string{"-f", sshFile(t, ssh), "--state-dir", t.TempDir()}}
	t.Run("status", c.status)
	t.Run("bench", c.bench)
	t.Run("backup", c.backup)
}

type living struct {
	l     *lab.Lab
	flags []string
}

func (c living) run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	return operates(t, c.l, 1, slices.Concat(args, c.flags)...)
}

func (c living) must(t *testing.T, args ...string) string {
	t.Helper()
	out, err := c.run(t, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func (c living) ceph(t *testing.T, args ...string) string {
	t.Helper()
	out, err := c.l.CephCLI(t.Context(), args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// status is well while the lab is, and tells what would hurt next: a guest that nobody would restart, and a pool that
// stops with any host, once the real Ceph has one.
func (c living) status(t *testing.T) {
	text := c.must(t, "status")
	for began := time.Now(); !strings.Contains(text, "Without HA vm:130") && time.Since(began) < patience; {
		text = c.must(t, "status") // Proxmox VE looks every 10 s which guests run
	}
	for _, want := range []string{"healthy", "the cluster survives the loss of any one node", "6 of 6 up, 6 in", "Without HA vm:130"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing:\n%s", want, text)
		}
	}
	if strings.Contains(text, "pool ") {
		t.Errorf("a pool is amiss:\n%s", text)
	}
	c.ceph(t, "osd", "pool", "create", "thin", "1", "1", "replicated", "--size", "2")
	c.ceph(t, "osd", "pool", "set", "thin", "min_size", "2")
	text, _ = c.run(t, "status") // its placement group may not be active yet
	if want := "pool thin stops when one host is down"; !strings.Contains(text, want) {
		t.Errorf("%q is missing:\n%s", want, text)
	}
	c.ceph(t, "osd", "pool", "delete", "thin", "thin", "--yes-i-really-really-mean-it")
	if err := c.l.WaitCephHealthy(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// bench moves a guest there and back, first as it is and then while it writes memory, of which more has to be sent then.
func (c living) bench(t *testing.T) {
	var r struct {
		Runs []struct {
			moveReport
			Rate int `json:"writesMiBPerSecond"`
			To   string
		}
	}
	out := c.must(t, "migrate", "--bench", "1", "--writes", "0,100", "130", "pve1", "pve2", "-o", "json")
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	sent := map[int]int64{}
	for i, m := range r.Runs {
		if want := []string{"pve2", "pve1"}[i%2]; !m.Moved || m.To != want || m.Downtime == nil || m.Duration <= 0 {
			t.Errorf("move %d, to %s: %+v", i, want, m)
		}
		sent[m.Rate] += m.Transferred
	}
	if len(r.Runs) != 4 || sent[100] <= sent[0] || whereabouts(t, c.l, 130) != 1 {
		t.Errorf("%d moves, sent by rate %v; the guest is on pve%d\n%s", len(r.Runs), sent, whereabouts(t, c.l, 130), out)
	}
	t.Logf("sent by rate %v", sent)
}

// backup keeps the configuration of three nodes and of a real Ceph twice, says what changed between, and puts back what
// was lost: a user of Ceph, and the CRUSH map.
func (c living) backup(t *testing.T) {
	dir := t.TempDir()
	key, archives := filepath.Join(dir, "key"), filepath.Join(dir, "archives")
	said, err := operates(t, c.l, 1, "backup", "key", key)
	public := regexp.MustCompile(`age1\w+`).FindString(said)
	if err != nil || public == "" {
		t.Fatalf("%v: %s", err, said)
	}
	for _, node := range c.l.Nodes() {
		if _, err := c.l.Run(t.Context(), node, "sh", "-c", "rm -f /etc/motd && hostname > /etc/motd"); err != nil {
			t.Fatal(err)
		}
	}
	create := func() string {
		t.Helper()
		var r struct{ Archive string }
		if out := c.must(t, "backup", "create", "--to", archives, "--for", public, "-o", "json"); json.Unmarshal([]byte(out), &r) != nil || r.Archive == "" {
			t.Fatal(out)
		}
		return r.Archive
	}
	show := func(args ...string) string {
		t.Helper()
		out, err := operates(t, c.l, 1, append([]string{"backup", "show", "-i", key}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	c.ceph(t, "auth", "get-or-create", "client.lost", "mon", "allow r")
	old := create()
	list := show(old)
	for _, want := range []string{"etc/pve/corosync.conf", "nodes/pve1/etc/motd", "nodes/pve2/etc/motd", "nodes/pve3/etc/motd", "ceph/crushmap", "ceph/monmap", "ceph/keyring"} {
		if !strings.Contains(list, " "+want+"\n") {
			t.Errorf("%s is missing:\n%s", want, list)
		}
	}

	c.ceph(t, "auth", "del", "client.lost")
	c.ceph(t, "osd", "crush", "rule", "create-simple", "stray", "default", "host")
	if _, err := c.l.Run(t.Context(), 2, "rm", "/etc/motd"); err != nil {
		t.Fatal(err)
	}
	changed := show(old, create())
	for _, want := range []string{"- nodes/pve2/etc/motd", "~ ceph/crushmap", "~ ceph/keyring"} {
		if !strings.Contains(changed, want+"\n") {
			t.Errorf("%q is missing:\n%s", want, changed)
		}
	}
	if strings.Contains(changed, "nodes/pve3/") || strings.Contains(changed, "etc/pve/") {
		t.Errorf("nobody changed all that:\n%s", changed)
	}

	out := filepath.Join(dir, "old")
	if text, err := operates(t, c.l, 1, "backup", "extract", "-i", key, "--to", out, old); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	if text, err := os.ReadFile(filepath.Join(out, "nodes/pve2/etc/motd")); err != nil || string(text) != "pve2\n" {
		t.Errorf("%q, %v", text, err)
	}
	c.ceph(t, "auth", "import", "-i", filepath.Join(out, "ceph/keyring")) // as docs/runbooks/restore-configuration.md has it
	c.ceph(t, "osd", "setcrushmap", "-i", filepath.Join(out, "ceph/crushmap"))
	if text := c.ceph(t, "auth", "get", "client.lost"); !strings.Contains(text, "allow r") {
		t.Errorf("client.lost is %s", text)
	}
	if rules := c.ceph(t, "osd", "crush", "rule", "ls"); strings.Contains(rules, "stray") {
		t.Errorf("the rules are %s", rules)
	}
	if note, err := c.l.Run(t.Context(), 1, "cat", "/etc/pve/priv/quorate-backup"); err != nil || strings.TrimSpace(note) == "" {
		t.Errorf("the exporters are not told: %q, %v", note, err)
	}
}
