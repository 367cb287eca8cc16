package install

import (
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/secure"
	"github.com/quorate/quorate/internal/test/testkit"
)

// A peer is an Alertmanager with the files and flags of the installation.
type peer struct {
	prom.Client
	stop func()
}

// startPeer starts the Alertmanager of a pager, with its files and data below root. changes are pairs of an old and a new text for them.
func startPeer(t *testing.T, c Config, self Node, root string, changes ...string) peer {
	t.Helper()
	web := pager.Local(testkit.Port(t))
	change := strings.NewReplacer(append(changes,
		pager.Dir, root, "/var/lib/", root+"/", pager.Local(pager.AlertmanagerPort), web,
		"--cluster.pushpull-interval=5s", "--cluster.pushpull-interval=1s --cluster.reconnect-interval=200ms --cluster.tcp-timeout=2s",
	)...)
	cmd := run(t, writeFiles(t, c, self, root, change)[pager.AlertmanagerUnit]...)

	p := peer{Client: prom.Client{Alertmanager: "http://" + web, HTTPClient: http.DefaultClient}}
	p.stop = func() {
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Wait(); err != nil {
			t.Fatal(err)
		}
	}
	poll.Until(t, "the start of Alertmanager", func() bool { return p.members(t) > 0 })
	return p
}

// members returns the number of Alertmanagers that work together, or 0 if this one does not answer.
func (p peer) members(t *testing.T) int {
	status, _ := p.Status(t.Context())
	return len(status.Cluster.Peers)
}

func (p peer) silence(t *testing.T, alert string) {
	t.Helper()
	request := prom.NewSilence{Selector: prom.Selector{Alert: alert}, Begins: time.Now(), Ends: time.Now().Add(time.Hour), By: "root"}
	if _, err := p.AddSilence(t.Context(), request); err != nil {
		t.Fatal(err)
	}
}

func (p peer) silences(t *testing.T, alert string) bool {
	t.Helper()
	all, err := p.Silences(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return slices.ContainsFunc(all, func(s prom.Silence) bool { return strings.Contains(s.Subject, alert) })
}

// failedJoins returns how often the Alertmanager has tried in vain to reach a peer.
func (p peer) failedJoins(t *testing.T) int {
	t.Helper()
	answer, err := http.Get(p.Alertmanager + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	found := regexp.MustCompile(`(?m)^alertmanager_cluster_reconnections_failed_total (\d+)$`).FindSubmatch(text)
	if found == nil {
		t.Fatalf("no count of failed joins: %v", err)
	}
	count, _ := strconv.Atoi(string(found[1])) // the pattern has only digits
	return count
}

func TestOnlyAnAlertmanagerWithTheCertificateJoinsAndSilences(t *testing.T) {
	testkit.Slow(t)
	testkit.Program(t, "prometheus-alertmanager", "prometheus-alertmanager")
	c := config(t, "")
	for i := range c.Nodes {
		c.Nodes[i].Addr = netip.AddrFrom4([4]byte{127, 0, 24, byte(11 + i)})
	}
	first := startPeer(t, c, c.Pagers[0], t.TempDir())
	second := startPeer(t, c, c.Pagers[1], t.TempDir())
	first.silence(t, "NodeDown")
	poll.Until(t, "the silence on the second pager", func() bool { return second.silences(t, "NodeDown") })

	third := c
	third.Pagers = []Node{c.Pagers[0], c.Pagers[2]}
	plain := third
	plain.PeerSecret = ""
	_, ownKey, _ := secure.PeerCertificates(c.PeerSecret) // startPeer has failed if this does
	_, otherKey, _ := secure.PeerCertificates("the login of another cluster")
	const clientCertificate = "tls_client_config:\n  cert_file: peers-key.pem\n  key_file: peers-key.pem\n"

	// Each stranger has the address of the third pager. The last two trust the CA of the pagers, so only the pagers can refuse the connection.
	root := t.TempDir()
	strangers := []struct {
		alert   string
		config  Config
		changes []string
	}{
		{"WithoutTLS", plain, nil},
		{"WithoutCertificate", third, []string{string(ownKey), string(otherKey), clientCertificate, "tls_client_config:\n"}},
		{"OfAnotherCluster", third, []string{string(ownKey), string(otherKey)}},
	}
	for _, s := range strangers {
		stranger := startPeer(t, s.config, c.Pagers[2], root, s.changes...)
		stranger.silence(t, s.alert)
		before := stranger.failedJoins(t)
		poll.Until(t, "further attempts to join", func() bool { return stranger.members(t) > 1 || stranger.failedJoins(t) > before+1 })
		if first.members(t) > 2 || first.silences(t, s.alert) || stranger.silences(t, "NodeDown") {
			t.Fatalf("%s: the Alertmanager has joined the pagers", s.alert)
		}
		stranger.stop()
	}

	// With the certificate, it joins. No silence of the time apart is lost.
	joined := startPeer(t, c, c.Pagers[2], root)
	poll.Until(t, "the silence on the third pager", func() bool { return joined.silences(t, "NodeDown") })
	for _, s := range strangers {
		poll.Until(t, "the silence "+s.alert, func() bool { return second.silences(t, s.alert) })
	}
}

func TestAlertmanagerGetsItsKeyAsACredential(t *testing.T) {
	c := config(t, "")
	root := t.TempDir()
	writeFiles(t, c, c.Pagers[0], root, strings.NewReplacer())
	unit := string(c.alertmanagerService(c.Pagers[0]))
	for _, name := range []string{"peers.yml", "peers-ca.pem", "peers-key.pem"} {
		if want := fmt.Sprintf("\nLoadCredential=%s:%s/%[1]s\n", name, pager.Dir); !strings.Contains(unit, want) {
			t.Errorf("no %q in\n%s", want, unit)
		}
		if _, err := os.Stat(filepath.Join(root, name)); err != nil {
			t.Error(err)
		}
	}

	files, err := c.Files(c.Pagers[0])
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if f.Mode != "0600" && strings.Contains(string(f.Data), "PRIVATE KEY") {
			t.Errorf("%s has a key, and the mode %s", f.Path, f.Mode)
		}
	}
}
