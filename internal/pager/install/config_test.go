package install

import (
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/test/testkit"
)

func config(t *testing.T, addresses string) Config {
	t.Helper()
	to, err := notify.ParseNotify(addresses)
	if err != nil {
		t.Fatal(err)
	}
	c := Config{Cluster: "home", Exporter: 9921, Program: "/usr/bin/quorate", Notify: to, PeerSecret: "the login of the pagers"}
	for i, name := range []string{"pve1", "pve2", "pve3", "pve4"} {
		c.Nodes = append(c.Nodes, Node{Name: name, Addr: netip.AddrFrom4([4]byte{192, 0, 2, byte(11 + i)})})
	}
	c.Pagers = c.Nodes[:3]
	return c
}

// Debian's own tools accept what is written.
func TestDebiansToolsAcceptTheFiles(t *testing.T) {
	testkit.Program(t, "promtool", "prometheus")
	testkit.Program(t, "amtool", "prometheus-alertmanager")
	for name, addresses := range map[string]string{
		"nobody":  "",
		"one":     "ntfy://ntfy.sh/home",
		"several": "page ntfy://ntfy.sh/home?priority=urgent\nday me@example.com\nheartbeat https://hc.example/1234567",
	} {
		t.Run(name, func(t *testing.T) {
			c, root := config(t, addresses), t.TempDir()
			if name == "several" {
				c.Nodes[1].TLS, c.Nodes[1].Port, c.Password = true, 9100, "1234567-exporters"
				c.Guests = 5000
				c.Settings = Settings{RemoteWrite: "https://me:1234567-store@store.example/api/v1/push", ReplicaLabel: "__replica__"}
			}
			files, err := c.Files(c.Pagers[0])
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range files {
				path := filepath.Join(root, f.Path)
				if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(path, []byte(strings.ReplaceAll(string(f.Data), pager.Dir, filepath.Join(root, pager.Dir))), 0o600); err != nil {
					t.Fatal(err)
				}
				if f.Mode != "0600" && strings.Contains(string(f.Data), "1234567") {
					t.Errorf("%s, which everybody may read, has the secret", f.Path)
				}
			}
			for _, check := range [][]string{
				{"promtool", "check", "config", filepath.Join(root, pager.Dir, "prometheus.yml")},
				{"amtool", "check-config", filepath.Join(root, pager.Dir, "alertmanager.yml")},
			} {
				if out, err := exec.Command(check[0], check[1:]...).CombinedOutput(); err != nil {
					t.Errorf("%v: %v\n%s", check, err, out)
				}
			}
		})
	}
}

func TestGrafanaKeepsItsOwnDataSources(t *testing.T) {
	files, err := config(t, "").Grafana("pve1")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if !strings.Contains(f.Path, "/datasources/") {
			continue
		}
		for _, wrong := range []string{"name: Prometheus\n", "name: Alertmanager\n", "isDefault: true"} {
			if text := string(f.Data); strings.Contains(text, wrong) || !strings.Contains(text, "127.0.0.1:9922") {
				t.Errorf("%s in\n%s", wrong, text)
			}
		}
	}
}

func TestEveryPagerKnowsTheOthers(t *testing.T) {
	c := config(t, "")
	unit := string(c.alertmanagerService(c.Pagers[1]))
	for _, want := range []string{"--cluster.listen-address=192.0.2.12:9924", "--cluster.peer=192.0.2.11:9924", "--cluster.peer=192.0.2.13:9924"} {
		if !strings.Contains(unit, want) {
			t.Errorf("no %s in\n%s", want, unit)
		}
	}
	if strings.Contains(unit, "peer=192.0.2.12") || strings.Contains(unit, "192.0.2.14") {
		t.Errorf("it talks to itself, or to a node without a pager:\n%s", unit)
	}
}

func TestOnlyPagersReachAlertmanager(t *testing.T) {
	c := config(t, "")
	unit := string(c.alertmanagerService(c.Pagers[1]))
	if want := "\nIPAddressDeny=any\nIPAddressAllow=localhost 192.0.2.11 192.0.2.12 192.0.2.13\n"; !strings.Contains(unit, want) {
		t.Errorf("no %q in\n%s", want, unit)
	}
}

func TestTheRelayHasAStateDirectoryThatIsRemovedWithThePager(t *testing.T) {
	if unit := string(config(t, "").relayService()); !strings.Contains(unit, "\nStateDirectory=quorate-relay\n") {
		t.Errorf("the unit is:\n%s", unit)
	}
	if !slices.Contains(Dirs(), "/var/lib/private/quorate-relay") {
		t.Errorf("the directories are %q", Dirs())
	}
}
