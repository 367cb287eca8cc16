package acceptance

import (
	"fmt"
	"io"
	"net"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/test/lab"
	"github.com/quorate/quorate/internal/test/testkit"
)

// TestLabANodeIsOffByTheGuide follows the recipe for planned work, with a token and core.yaml. Only its long waits are
// shortened. The work lasts until the exporter no longer takes it for a reboot, which is longer than Ceph waits to mark an OSD out.
func TestLabANodeIsOffByTheGuide(t *testing.T) {
	testkit.ReleaseOnly(t)
	t.Parallel()
	l := newLab(t, lab.Options{Ceph: true, NoErasure: true, PVE: true, PVESSH: true, Operable: true, HAPace: 10, Prometheus: []lab.Pace{1}})
	if _, err := l.CephCLI(t.Context(), "tell", "mon.*", "config", "set", "mon_osd_down_out_interval", "600"); err != nil { // Ceph's default
		t.Fatal(err)
	}

	box := &mailbox{}
	alertmanager := startExampleAlertmanager(t, box)
	site := watchWithAToken(t, l, alertmanager)
	site.awaitSeries(t, `count(ceph_osd_up == 1) == 6 and on () quorate_remote_up == 1 unless on () ALERTS`)

	pve1 := &workstation{l: l, node: 1, began: time.Now()}
	// Nobody is there to confirm the host keys.
	inLab := strings.NewReplacer(
		"--host pve1", "--host pve1 --accept-new-host-keys",
		"ssh root@pve2", "ssh -F none -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=hosts -i .ssh/id_ed25519 root@"+l.Addr(2, lab.Link0).String(),
	)
	for _, command := range manualLines(t, "guides/silence.md", "Switch a node off for some hours") {
		if !strings.HasPrefix(command, "quorate silence") {
			pve1.run(t, inLab.Replace(command))
			continue
		}
		command += " --label cluster=pve --alertmanager http://" + alertmanager // as the guide says for your own Alertmanager
		out, err := exec.CommandContext(t.Context(), program(t), strings.Fields(command)[1:]...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", command, err, out)
		}
		pve1.log(t, "$ "+command+"\n"+string(out))
	}
	site.awaitSeries(t, `count(ceph_osd_up == 0) == 2 and on () pve_up{id="node/pve2"} == 0`)
	pve1.log(t, "pve2 is off")

	const (
		work      = 11 * time.Minute // longer than Ceph waits before it marks an OSD out
		groupWait = 45 * time.Second // a little more than that of the example
	)
	box.wantEmptyFor(t, work)
	for _, alert := range []string{"NodeNotBack", "ClusterQuorumAtRisk", "CephMonDown", "CephOSDDown", "CephPGsDegraded", "CephHealthWarning"} {
		site.awaitSeries(t, ourAlert(alert))
	}
	box.wantEmptyFor(t, groupWait)
	site.awaitSeries(t, `min(min_over_time(ceph_osd_in[1h])) == 1 and max(max_over_time(ceph_pg_remapped[1h])) == 0`)
	pve1.log(t, "the warnings fire, no mail has come, and no PG has moved")

	if err := l.Inject(t.Context(), "node-down", "3"); err != nil {
		t.Fatal(err)
	}
	box.await(t, "CRITICAL pve: No node that answers has quorum")
	pve1.log(t, "the critical mail has come")
}

func (b *mailbox) wantEmptyFor(t *testing.T, d time.Duration) {
	t.Helper()
	end := time.Now().Add(d)
	testkit.Poll{Every: 5 * time.Second, Limit: 2 * d}.Until(t, "the end of the time without mail", func() bool {
		b.wantEmpty(t)
		return time.Now().After(end)
	})
}

func (b *mailbox) wantEmpty(t *testing.T) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.mails != nil {
		t.Fatalf("mails have come: %q", b.mails)
	}
}

// watchWithAToken starts the exporter and the Prometheus of chapter 1 outside the nodes, so that they outlast each of them.
func watchWithAToken(t *testing.T, l *lab.Lab, alertmanager string) *tokenSite {
	t.Helper()
	site := &tokenSite{flags: []string{"--pve.token-file", l.PVEToken(), "--pve.ca-file", l.PVECA()}}
	for _, node := range l.Nodes() {
		site.flags = append(site.flags, "--pve.url", "https://"+forwardAPI(t, l, node))
	}
	site.startExporter(t)

	// The waits of 10 minutes and more, and that of CephOSDDown.
	core := strings.Replace(readExample(t, "../alerts/core.yaml"), osdExcuse, noOSDExcuse, 1)
	core = regexp.MustCompile(` for: \d\dm\n`).ReplaceAllString(core, " for: 30s\n")
	config := strings.NewReplacer(
		"[core.yaml]", fmt.Sprintf("[%q]", write(t, "core.yaml", core)),
		"localhost:9921", strings.TrimPrefix(site.exporter.url, "http://"),
	).Replace(testkit.CoreConfig(t, "../../../docs/reference/token-service.md"))
	config += fmt.Sprintf("\nalerting: {alertmanagers: [{static_configs: [{targets: [%q]}]}]}\n", alertmanager)

	address := testkit.Address(t)
	startDaemon(t, "prometheus", "--config.file="+write(t, "prometheus.yml", config), "--storage.tsdb.path="+t.TempDir(), "--web.listen-address="+address)
	site.prometheus = prom.Direct("http://"+address, "")
	return site
}

// forwardAPI returns an address on this machine that leads to the API of a node.
func forwardAPI(t *testing.T, l *lab.Lab, node int) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(func() {
		_ = listener.Close()
		running.Wait()
	})

	forward := func(client net.Conn) {
		defer client.Close()
		api, err := l.Dial(t.Context(), node, "tcp4", strings.TrimPrefix(l.PVEURL(), "https://"))
		if err != nil {
			return
		}
		running.Go(func() {
			defer api.Close()
			_, _ = io.Copy(api, client) // the exporter sees an error as a closed connection
		})
		_, _ = io.Copy(client, api)
	}
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { forward(client) })
		}
	})
	return listener.Addr().String()
}
