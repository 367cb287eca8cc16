package pager

import (
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func config(t *testing.T, notify string) Config {
	t.Helper()
	to, err := ParseNotify(notify)
	if err != nil {
		t.Fatal(err)
	}
	c := Config{Cluster: "home", Exporter: 9921, Program: "/usr/bin/quorate", Notify: to}
	for i, name := range []string{"pve1", "pve2", "pve3", "pve4"} {
		c.Nodes = append(c.Nodes, Node{Name: name, Addr: netip.AddrFrom4([4]byte{192, 0, 2, byte(11 + i)})})
	}
	c.Pagers = c.Nodes[:3]
	return c
}

// Debian's own tools accept what is written.
func TestDebiansToolsAcceptTheFiles(t *testing.T) {
	for name, notify := range map[string]string{
		"nobody":  "",
		"one":     "ntfy://ntfy.sh/home",
		"several": "page ntfy://ntfy.sh/home?priority=urgent\nday me@example.com\nheartbeat https://hc.example/1234567",
	} {
		t.Run(name, func(t *testing.T) {
			c, root := config(t, notify), t.TempDir()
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
				if err := os.WriteFile(path, []byte(strings.ReplaceAll(string(f.Data), Dir, filepath.Join(root, Dir))), 0o600); err != nil {
					t.Fatal(err)
				}
				if f.Mode != "0600" && strings.Contains(string(f.Data), "1234567") {
					t.Errorf("%s, which everybody may read, has the secret", f.Path)
				}
			}
			for _, check := range [][]string{
				{"promtool", "check", "config", filepath.Join(root, Dir, "prometheus.yml")},
				{"amtool", "check-config", filepath.Join(root, Dir, "alertmanager.yml")},
			} {
				if out, err := exec.Command(check[0], check[1:]...).CombinedOutput(); err != nil {
					t.Errorf("%v: %v\n%s", check, err, out)
				}
			}
		})
	}
}

func TestGrafanaKeepsItsOwnDataSources(t *testing.T) {
	files, err := Grafana()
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

func TestAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"ntfy://ntfy.sh/home":                                                         "",
		"# nothing\n\nme@example.com":                                                 "",
		"\ufeff# with the mark of Windows\r\nme@example.com\r\n":                      "",
		"telegram://110201543:AAHdqTcvCH1vGWJxfSeofSAs0K5PALDsaw@telegram?chats=1234": "",
		"discord://tokentoken@123456789":                                              "",
		"gotify://gotify.example/AzyoeNS.D4iJLVa":                                     "",
		"page generic+https://example.com/hook":                                       "",
		"https://example.com/secret99":                                                "line 1: for a webhook, write generic+https://",
		"https://hooks.slack.com/services/secret99/secret88":                          "line 1: write the address of slack as slack://hook:",
		"ntfy://ntfy.sh/home\nnever ntfy://x/y":                                       "line 2: write one address in a line",
		"nonsense://secret99/secret88":                                                "line 1: nonsense: ",
		"heartbeat secret99":                                                          "line 1: the heartbeat needs a URL",
		"smtp://me:secret99#x@mail.example.com:587/?from=a@b.c&to=a@b.c":              "line 1: smtp: a password or token has a character with a special meaning in URLs: write %23 for #",
		"smtp://me:secret99/x@mail.example.com:587/?from=a@b.c&to=a@b.c":              "line 1: smtp: a password or token has",
		"telegramm://110201543:secret99@telegram?chats=1":                             "line 1: telegramm: unknown service (expected: an address of discord, gotify, matrix",
		"matrix://me@matrix.example.com":                                              "line 1: matrix: the host, the password or the access token is missing (expected: matrix://USER:PASSWORD@",
		"telegram://secret99@telegram":                                                "line 1: telegram: ",
	} {
		_, err := ParseNotify(text)
		switch {
		case want == "" && err != nil:
			t.Errorf("%q: %v", text, err)
		case want != "" && (err == nil || !strings.HasPrefix(err.Error(), want)):
			t.Errorf("%q: %v, want %s", text, err, want)
		case err != nil && (strings.Contains(err.Error(), "secret99") || strings.Contains(err.Error(), "secret88")):
			t.Errorf("%q: the error tells the secret: %v", text, err)
		}
	}
}

// Every form that the documentation shows is one that is accepted.
func TestAddressesOfTheDocumentation(t *testing.T) {
	page, err := os.ReadFile("../../docs/pager.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(page), "# notify.txt\n")
	text, _, _ = strings.Cut(text, "```")
	if strings.Count(text, "://") < 8 {
		t.Fatalf("no example found: %q", text)
	}
	for line := range strings.Lines(text) {
		if _, err := ParseNotify(line); err != nil {
			t.Errorf("%q: %v", line, err)
		}
		kind, _, _ := strings.Cut(line, ":")
		if expected := form(kind); strings.Contains(expected, "://") && strings.TrimSpace(line) != expected {
			t.Errorf("errors say %q, the page %q", expected, line)
		}
	}
}
