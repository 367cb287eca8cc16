package provision

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/ui"
)

func sample() Report {
	return Report{Cluster: "home", At: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Checks: []ui.Check{
		{Name: "quorate", Result: ui.OK, Found: "pve1 says: yes", Want: "quorum", Took: 0.25},
		{Name: "ceph-health", Result: ui.Failed, Found: "HEALTH_WARN <OSD_DOWN>", Want: "HEALTH_OK", Took: 0.5},
		{Name: "storages", Result: ui.Unknown, Found: "no answer", Want: "active", Took: 1},
	}}
}

func TestReportFormats(t *testing.T) {
	for _, tt := range []struct {
		name  string
		write func(Report, *bytes.Buffer) error
		want  string
	}{
		{"text", func(r Report, b *bytes.Buffer) error { return r.WriteText(b) }, `ok   quorate      pve1 says: yes
FAIL ceph-health  HEALTH_WARN <OSD_DOWN>  (expected: HEALTH_OK)
?    storages     no answer  (expected: active)
home: 1 of 3 checks passed
`},
		{"junit", func(r Report, b *bytes.Buffer) error { return r.WriteJUnit(b) }, `<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="quorate provision verify home" tests="3" failures="1" errors="1" time="1.750" timestamp="2026-01-02T03:04:05Z">
  <testcase classname="home" name="quorate" time="0.250"></testcase>
  <testcase classname="home" name="ceph-health" time="0.500">
    <failure message="HEALTH_WARN &lt;OSD_DOWN&gt;">expected: HEALTH_OK</failure>
  </testcase>
  <testcase classname="home" name="storages" time="1.000">
    <error message="no answer">expected: active</error>
  </testcase>
</testsuite>
`},
		{"json", func(r Report, b *bytes.Buffer) error { r.Checks = r.Checks[:1]; return ui.WriteJSON(b, r) }, `{
  "cluster": "home",
  "at": "2026-01-02T03:04:05Z",
  "checks": [
    {
      "name": "quorate",
      "result": "ok",
      "found": "pve1 says: yes",
      "want": "quorum",
      "seconds": 0.25
    }
  ]
}
`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var b bytes.Buffer
			if err := tt.write(sample(), &b); err != nil || b.String() != tt.want {
				t.Errorf("%v\ngot:\n%s\nwant:\n%s", err, b.String(), tt.want)
			}
		})
	}
}

func TestUnknownCheckIsNotOK(t *testing.T) {
	r := sample()
	if r.OK() {
		t.Error("a failed check is ok")
	}
	r.Checks = []ui.Check{r.Checks[0], r.Checks[2]}
	if r.OK() {
		t.Error("an unknown check is ok")
	}
	r.Checks = r.Checks[:1]
	if !r.OK() {
		t.Error("a good report is not ok")
	}
}

func TestFold(t *testing.T) {
	for _, tt := range []struct{ name, text, want string }{
		{"it fits", "ok   corosync  quorum\n", "ok   corosync  quorum\n"},
		{"below the last column", "ok   disk  it is wearing out, as 90 % of its life is over\n", "ok   disk  it is wearing out,\n           as 90 % of its life\n           is over\n"},
		{"behind a mark", "  ! pve1 has not answered for 12 s\n", "  ! pve1 has not answered for\n    12 s\n"},
		{"colours take no room", "\x1b[32m+ pve1: service: running now\x1b[0m\n", "\x1b[32m+ pve1: service: running now\x1b[0m\n"},
		{"an address stays whole", "see https://example.com/a/very/long/path now\n", "see\nhttps://example.com/a/very/long/path\nnow\n"},
		{"a command stays whole", "pve1 does not answer (`systemctl status pveproxy` there)\n", "pve1 does not answer\n(`systemctl status pveproxy`\nthere)\n"},
		{"a repair stays whole", "     repair: quorate setup --rotate-token --host pve1\n", "     repair: quorate setup --rotate-token --host pve1\n"},
		{"a line that is overwritten", "\r\x1b[K[ 10%] exporter pve1: waits for an answer", "\r\x1b[K[ 10%] exporter pve1: wait…"},
		{"a question", "Apply this plan to the lab? Type yes to continue: ", "Apply this plan to the lab?\nType yes to continue: "},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if got := ui.Fold(tt.text, 30); got != tt.want {
				t.Errorf("%q\n%q, want\n%q", tt.text, got, tt.want)
			}
		})
	}
}

func TestFileFromCluster(t *testing.T) {
	const members = `{"nodename": "pve1", "version": 9, "cluster": {"name": "home", "version": 3, "nodes": 2, "quorate": 1},
		"nodelist": {"pve1": {"id": 1, "online": 1, "ip": "192.0.2.11"}, "pve2": {"id": 2, "online": 0, "ip": "2001:db8::12"}}}`
	for name, files := range map[string]map[string]string{
		"since 8.2": {".members": members, "nodes/pve1/ssh_known_hosts": "pve1 ssh-rsa AAAA1\n", "nodes/pve2/ssh_known_hosts": "pve2 ssh-rsa AAAA2\n"},
		"before":    {".members": members, "priv/known_hosts": "pve1 ssh-rsa AAAA1\n192.0.2.99 ssh-rsa AAAA9\n2001:db8::12 ssh-rsa AAAA2\n"},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := FileFromCluster(t.Context(), func(_ context.Context, name string) ([]byte, error) {
				if text, ok := files[name]; ok {
					return []byte(text), nil
				}
				return nil, fs.ErrNotExist
			}, t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			if got := strings.Join(c.NodeNames(), " "); c.Metadata.Name != "home" || got != "pve1 pve2" || c.Spec.Nodes[1].Management.String() != "2001:db8::12" {
				t.Errorf("%s: %+v", c.Metadata.Name, c.Spec.Nodes)
			}
			known, err := os.ReadFile(c.Spec.Access.SSH.KnownHosts)
			if want := "192.0.2.11 ssh-rsa AAAA1\n2001:db8::12 ssh-rsa AAAA2\n"; err != nil || string(known) != want {
				t.Errorf("known hosts %q (%v), want %q", known, err, want)
			}
		})
	}
	// A key that was confirmed by hand is remembered where the cluster knows none.
	dir := t.TempDir()
	file := filepath.Join(dir, "home", "known_hosts")
	if err := errors.Join(os.Mkdir(filepath.Dir(file), 0o700), os.WriteFile(file, []byte("192.0.2.11 ssh-rsa OLD\n2001:db8::12 ssh-rsa CONFIRMED\n[2001:db8::12]:2222 ssh-rsa OTHERPORT\n"), 0o600)); err != nil {
		t.Fatal(err)
	}
	files := map[string]string{".members": members, "nodes/pve1/ssh_known_hosts": "pve1 ssh-rsa AAAA1\n"}
	if _, err := FileFromCluster(t.Context(), func(_ context.Context, name string) ([]byte, error) { return []byte(files[name]), nil }, dir); err != nil {
		t.Fatal(err)
	}
	if known, err := os.ReadFile(file); err != nil || string(known) != "192.0.2.11 ssh-rsa AAAA1\n2001:db8::12 ssh-rsa CONFIRMED\n[2001:db8::12]:2222 ssh-rsa OTHERPORT\n" {
		t.Errorf("known hosts %q (%v)", known, err)
	}
	c, err := FileFromCluster(t.Context(), func(_ context.Context, name string) ([]byte, error) {
		return []byte(map[string]string{".members": `{"nodename": "pve1", "version": 1}`}[name]), nil
	}, t.TempDir())
	if err != nil || c.Metadata.Name != "pve1" || len(hosts(c)) != 1 || hosts(c)[0].SSH != "pve1" {
		t.Errorf("a node in no cluster: %+v, %v", c, err)
	}
}

// pmxcfs lists a node that has been off since its own start without an address.
func TestFileFromClusterFindsTheAddressOfANodeThatIsOff(t *testing.T) {
	const members = `{
"nodename": "pve1",
"version": 4,
"cluster": { "name": "lab", "version": 3, "nodes": 3, "quorate": 1 },
"nodelist": {
  "pve1": { "id": 1, "online": 1, "ip": "10.77.0.11"},
  "pve2": { "id": 2, "online": 1, "ip": "10.77.0.12"},
  "pve3": { "id": 3, "online": 0}
  }
}
`
	conf := func(ring string) string {
		return "nodelist {\n  node {\n    nodeid: 1\n    name: pve1\n    ring0_addr: 10.77.0.11\n  }\n  node {\n    nodeid: 3\n    name: pve3\n    " + ring + "\n  }\n}\n"
	}
	localhost, err := net.DefaultResolver.LookupNetIP(t.Context(), "ip", "localhost") // 127.0.0.1 or ::1 can be first
	if err != nil {
		t.Fatal(err)
	}

	for _, tt := range []struct{ name, conf, want string }{
		{"address on link 0", conf("ring0_addr: 10.77.0.13"), "10.77.0.13"},
		{"IPv6 address on another link", conf("ring1_addr: 2001:db8::13"), "2001:db8::13"},
		{"host name that can be resolved", conf("ring0_addr: localhost"), localhost[0].Unmap().String()},
		{"host name that cannot be resolved", conf("ring0_addr: pve3.invalid"), "pve3"},
		{"corosync.conf without the node", conf("name: pve4"), "pve3"},
		{"no corosync.conf", "", "pve3"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			files := map[string]string{".members": members, "nodes/pve3/ssh_known_hosts": "pve3 ssh-rsa AAAA3\n"}
			if tt.conf != "" {
				files["corosync.conf"] = tt.conf
			}
			c, err := FileFromCluster(t.Context(), func(_ context.Context, name string) ([]byte, error) {
				if text, ok := files[name]; ok {
					return []byte(text), nil
				}
				return nil, fs.ErrNotExist
			}, t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			got := hosts(c)
			if len(got) != 3 || got[0].SSH != "10.77.0.11" || got[2].SSH != tt.want || got[2].API != net.JoinHostPort(tt.want, "8006") {
				t.Errorf("hosts %+v, want %s for pve3", got, tt.want)
			}
			known, err := os.ReadFile(c.Spec.Access.SSH.KnownHosts)
			if want := tt.want + " ssh-rsa AAAA3\n"; err != nil || !strings.HasSuffix(string(known), want) {
				t.Errorf("known hosts %q (%v), want %q at the end", known, err, want)
			}
		})
	}
}
