package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/test/provisionproof"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

func TestALivingClusterGetsItsExportersAndItsPager(t *testing.T) {
	testkit.Slow(t)
	if !clib.Supported {
		t.Skip("setup refuses a static build")
	}
	file, w := labFile(t)
	w.Spec.Spec.Monitoring = spec.Monitoring{}
	withoutMonitoring(t, file) // as where there is no file
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	w.Fake.Start(t.Context()) // the program waits in real time
	for _, tt := range []struct {
		name string
		args []string
		says string
		runs string // afterwards, on node 1
	}{
		{"setup", []string{"setup", "-y", "-f", file}, "quorate@pve", "quorate"},
		{"again", []string{"setup", "-y", "-f", file}, "0 changes made", "quorate"},
		{"a new token", []string{"setup", "-y", "-f", file, "--rotate-token"}, "save the new secret", "quorate"},
		{"and again", []string{"setup", "-y", "-f", file}, "0 changes made", "quorate"},
		{"pager", []string{"pager", "install", "-y", "-f", file, "--on", "pve1,pve3", "--notify", "me@example.com"}, "quorate-relay.service", "quorate-relay"},
		{"pager again, with the same nodes and addresses", []string{"pager", "install", "-y", "-f", file}, "0 changes made", "quorate-prometheus"},
	} {
		code, out, errs := command(tt.args...)
		if code != 0 || !strings.Contains(out, tt.says) {
			t.Fatalf("%s: exit %d, want %q\n%s\n%s", tt.name, code, tt.says, out, errs)
		}
		if _, ok := w.Fake.Runs(1, tt.runs); !ok {
			t.Errorf("%s: %s does not run", tt.name, tt.runs)
		}
	}

	// All of it is taken back, as far as nodes answer.
	undo := func(want int, says string, args ...string) {
		t.Helper()
		code, out, errs := command(append(args, "--undo", "-y", "-f", file)...)
		if code != want || !strings.Contains(out+errs, says) {
			t.Fatalf("%v --undo: exit %d, want %d and %q\n%s\n%s", args, code, want, says, out, errs)
		}
	}
	undo(0, "pve1: remove the pager", "pager", "install")
	if code, out, errs := command("pager", "install", "-y", "-f", file, "--on", "pve1,pve3", "--notify", "me@example.com"); code != 0 {
		t.Fatalf("exit %d\n%s\n%s", code, out, errs)
	}
	if err := w.Fake.SetNodeDown(3, true); err != nil {
		t.Fatal(err)
	}
	undo(5, "pve3: the exporter cannot be removed now", "setup")
	if err := w.Fake.SetNodeDown(3, false); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Fake.AdvanceUntil(10*time.Minute, func() bool { return len(w.Fake.QuorateNodes()) == 3 }); err != nil {
		t.Fatal(err)
	}
	undo(0, "pve3: remove the exporter", "setup")
	undo(0, "0 changes made", "setup")
	for i := 1; i <= 3; i++ {
		for _, path := range []string{"/etc/quorate/pve-token", "/usr/local/bin/quorate", "/etc/systemd/system/quorate.service", "/etc/ceph/ceph.client.quorate.keyring", "/etc/quorate-pager/notify"} {
			if _, _, there := w.Fake.FileOf(i, path); there {
				t.Errorf("pve%d still has %s", i, path)
			}
		}
	}
	for _, gone := range []string{"ceph auth get client.quorate", "pvesh get /access/users/quorate@pve"} {
		if exit, out, _ := w.Fake.RunCommand(1, gone, ""); exit == 0 {
			t.Errorf("%s: %s", gone, out)
		}
	}
}

// TestSetupOfASingleNode: a program that the user has put on the node stays there.
func TestSetupOfASingleNode(t *testing.T) {
	testkit.Slow(t)
	if !clib.Supported {
		t.Skip("setup refuses a static build")
	}
	c, err := spec.Parse("single.yaml", []byte(singleNode))
	if err != nil {
		t.Fatal(err)
	}
	w, err := provisionproof.NewWorld(c, pvesim.V92)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Fake.Close)
	w.Fake.Start(t.Context())
	n := w.Fake.Node(1)
	file := filepath.Join(t.TempDir(), "single.yaml")
	text := singleNode + fmt.Sprintf("      endpoint: {api: %q, ssh: %q}\n      hostKey: %q\n", n.Addr(), n.SSHAddr(), n.SSHHostKey())
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PVE_ROOT_PASSWORD", provisionproof.RootPassword)
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	for _, tt := range []struct {
		says string
		runs bool
		args []string
	}{
		{"12 changes made", true, []string{"setup"}},
		{"0 changes made", true, []string{"setup"}},
		{"The password is in /etc/pve/priv/quorate-password", true, []string{"setup"}},
		{"Status page: http://10.0.10.11:9921/", true, []string{"setup", "--no-secure"}},
		{"Status page: https://10.0.10.11:9921/", true, []string{"setup", "--secure"}},
		{"pve1: remove the exporter (/etc/systemd/system/quorate.service, " + exporterFlags + ", /usr/local/bin/quorate, /etc/quorate/pve-token, ", false, []string{"setup", "--undo"}},
		{"0 changes made", false, []string{"setup", "--undo"}},
	} {
		code, out, errs := command(append(tt.args, "-y", "-f", file)...)
		if _, runs := w.Fake.Runs(1, "quorate"); code != 0 || !strings.Contains(out, tt.says) || runs != tt.runs {
			t.Errorf("%v: exit %d, exporter runs %t, want %q\n%s\n%s", tt.args, code, runs, tt.says, out, errs)
		}
	}
	if exit, _, errs := w.Fake.RunCommand(1, "install -m 0755 /dev/stdin /usr/local/bin/quorate", "of the user"); exit != 0 {
		t.Fatal(errs)
	}
	code, out, errs := command("setup", "--undo", "-y", "-f", file)
	if text, _, _ := w.Fake.FileOf(1, "/usr/local/bin/quorate"); code != 0 || text != "of the user" {
		t.Errorf("exit %d, the program of the user is %q\n%s\n%s", code, text, out, errs)
	}
}

// singleNode has no password for the API, so the login uses SSH.
const singleNode = `apiVersion: quorate/v1
kind: Cluster
metadata: {name: pve1}
spec:
  access: {ssh: {password: {env: PVE_ROOT_PASSWORD}}}
  networks:
    mgmt: {cidr: 10.0.10.0/24}
  nodes:
    - name: pve1
      management: 10.0.10.11
`

// withoutMonitoring takes spec.monitoring out of a file.
func withoutMonitoring(t *testing.T, file string) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(b), "\n  monitoring:\n")
	if !ok {
		t.Fatal("the file has no monitoring")
	}
	for strings.HasPrefix(rest, "    ") {
		_, rest, _ = strings.Cut(rest, "\n")
	}
	if err := os.WriteFile(file, []byte(before+"\n"+rest), 0o600); err != nil {
		t.Fatal(err)
	}
}
