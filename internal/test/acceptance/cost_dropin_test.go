package acceptance

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

const dropInLimit = `The requests to the API take 43 %, Go's runtime 32 %, series and the response 20 %.
Fewer requests would give old values.`

// dropIn measures /pve for 3 nodes and 4 guests. QUORATE_PVE_EXPORTER can name the program of prometheus-pve-exporter.
func (b *bench) dropIn(t *testing.T) {
	const nodes, guests, scrapes = 3, 4, 40
	c, token := simulateProxmox(t, pvesim.Options{Nodes: nodes, Start: time.Now()}, guests, func(guest int) bool { return guest%2 == 0 })
	_, secret, _ := strings.Cut(token, "=")
	config := write(t, "pve.yml", fmt.Sprintf("default:\n  user: quorate@pve\n  token_name: exporter\n  token_value: %s\n  verify_ssl: false\n", secret))
	target := c.Node(1).Addr()
	measure := func(t *testing.T, x *exporter) float64 {
		path := "/pve?cluster=1&node=1&target=" + target
		want := seriesSums{"pve_guest_info{": guests, "pve_node_info{": nodes, "pve_version_info{": 1}
		x.awaitScrape(t, path, want)
		cpu := meterCPU(t, x.pids(t))
		for range scrapes {
			time.Sleep(250 * time.Millisecond) // the exporter reuses results for 100 ms
			x.mustScrape(t, path, want)
		}
		return ms(cpu()) / scrapes
	}
	ours := sideBySide(t, b.releases, func(t *testing.T, r release) float64 {
		return measure(t, startAlone(t, r.program, "--pve.etc=/nonexistent", "--corosync.config=/nonexistent", "--no-collector.ceph",
			"--no-collector.pve", "--no-collector.ha", "--pve.dropin.config="+config, "--pve.dropin.target="+target))
	})
	costRow{"/pve, 4 guests", "%.2f ms", ours.last, ours.now}.print()

	const what = "/pve, share of prometheus-pve-exporter's CPU time"
	other := os.Getenv("QUORATE_PVE_EXPORTER")
	if other == "" {
		fmt.Printf(rowFormat, what, "", "", "at most 5.0 %", "not measured: set PVE_EXPORTER")
		return
	}
	address := testkit.Address(t)
	run := startProgram(t, nil, other, "--config.file="+config, "--web.listen-address="+address)
	defer run.stop(syscall.SIGTERM) // SIGKILL would leave its worker
	x := &exporter{node: 1, url: "http://" + address, pid: func() int { return run.cmd.Process.Pid }}
	theirs := measure(t, x)
	costRow{what, "%.1f %%", 100 * ours.last / theirs, 100 * ours.now / theirs}.limitedBy(dropInLimit).printAtMost(5)
	fmt.Printf("  prometheus-pve-exporter: %.1f ms, PSS %.1f MiB\n", theirs, x.memoryMiB(t))
}
