package acceptance

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

// Each fault hits pve1, which has the first URL.
func TestWithOnlyATokenEachIncidentFiresItsAlerts(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const nodeDown = `alertname="NodeDown", node="pve1"`
	for _, tt := range []struct {
		name     string
		fault    func(*pvesim.Cluster) error
		fires    []string
		critical string // no other critical alert may fire
		page     string
	}{
		{
			name: "quorum lost",
			fault: func(c *pvesim.Cluster) error {
				c.Partition([]int{1}, []int{2}, []int{3})
				return c.SetNodeDown(1, true)
			},
			fires:    []string{`alertname="ClusterQuorumLost"`},
			critical: "ClusterQuorumLost",
			page:     "no node that answers has quorum",
		},
		{
			name:  "failover failed and PGs degraded",
			fault: func(c *pvesim.Cluster) error { c.FailStart("vm:100", true); return c.SetNodeDown(1, true) },
			fires: []string{nodeDown, `alertname="HAFailoverFailed", id="qemu/100", node="pve1"`, `alertname="CephPGsDegraded"`,
				`alertname="CephOSDDown", ceph_daemon="osd.1", hostname="pve1"`, `alertname="CephMonDown", ceph_daemon="mon.pve1"`},
			critical: "NodeDown|HAFailoverFailed|GuestDown",
			page:     "pve1 is offline",
		},
		{
			name:     "node cut off",
			fault:    func(c *pvesim.Cluster) error { c.Partition([]int{1}, []int{2, 3}); return nil },
			fires:    []string{nodeDown},
			critical: "NodeDown|GuestDown", // the shortened wait of GuestDown can end before the failover
			page:     "pve1 is offline",
		},
		{
			name: "all nodes off",
			fault: func(c *pvesim.Cluster) error {
				return errors.Join(c.SetNodeDown(1, true), c.SetNodeDown(2, true), c.SetNodeDown(3, true))
			},
			fires:    []string{`alertname="ClusterUnreachable"`},
			critical: "ClusterUnreachable",
			page:     "no node answers",
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			s := newTokenSite(t, pvesim.Options{Nodes: 3}, 6).withCeph(t)
			s.startExporter(t)
			s.startPrometheus(t)
			s.awaitSeries(t, `count_over_time(ceph_health_status[1h]) >= 3 unless on () ALERTS`)
			s.awaitSeries(t, allDisksAreRead)
			s.wantOnPage(t, "lab1: healthy\n")

			if err := tt.fault(s.Cluster); err != nil {
				t.Fatal(err)
			}
			for _, labels := range tt.fires {
				s.awaitSeries(t, `ALERTS{alertstate="firing", `+labels+`}`)
			}

			s.wantOnPage(t, "NOT HEALTHY", tt.page)
			wrong := fmt.Sprintf(`max_over_time(ALERTS{alertstate="firing", severity="critical", alertname!~%q}[1h])`, tt.critical) +
				` or max_over_time(ALERTS{alertname="NodeDown", alertstate="firing", node!="pve1"}[1h])`
			if series, err := s.prometheus.Query(t.Context(), wrong, time.Time{}); err != nil || len(series) > 0 {
				t.Errorf("these alerts have fired too: %v, %v", series, err)
			}
		})
	}
}

const allDisksAreRead = `count(group by (node) (quorate_disk_info)) == count(pve_node_info)`

func TestWithOnlyATokenSmallSetupsRaiseNothing(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for name, o := range map[string]pvesim.Options{
		"Proxmox VE 8 without Ceph": {Nodes: 3, Version: pvesim.V84},
		"a single node":             {Nodes: 1, Standalone: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newTokenSite(t, o, 0)
			s.startExporter(t)
			s.startPrometheus(t)

			s.awaitSeries(t, `sum_over_time(pve_cluster_quorum[1h]) >= 3 unless on () (ALERTS or ceph_health_status)`)
			s.awaitSeries(t, allDisksAreRead)
			s.wantOnPage(t, "healthy\n")
		})
	}
}

func TestWithOnlyATokenAHangCostsNoOtherMetrics(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := newTokenSite(t, pvesim.Options{Nodes: 3}, 6).withCeph(t)
	s.startExporter(t)
	want := seriesSums{"pve_cluster_quorum{": 1, "pve_guest_info{": 6, "pve_ha_quorate{": 1, "ceph_osd_up{": 6}
	s.exporter.awaitScrape(t, "/metrics", want)

	s.Inject(pvesim.Rule{Node: 1, Hang: true})
	time.Sleep(200 * time.Millisecond) // the exporter reuses results for 100 ms
	s.exporter.mustScrape(t, "/metrics", want)

	s.Inject(pvesim.Rule{Path: "/nodes/*/ceph/*", Hang: true})
	time.Sleep(200 * time.Millisecond) // the exporter reuses results for 100 ms
	want["ceph_osd_up{"] = 0
	want[`quorate_source_up{source="ceph"}`] = 0
	s.exporter.mustScrape(t, "/metrics", want)
}

func TestWithOnlyATokenTheAdviceOfCheckLeadsToSuccess(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	s := newTokenSite(t, pvesim.Options{Nodes: 3}, 6).withCeph(t)
	token := s.pveum(t, "pveum user token add monitor@pve separate --privsep 1")
	id, secret, _ := strings.Cut(token, "=")
	flags := []string{"--pve.url", s.Node(1).Addr()}
	check := func(token, pattern string, code int) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), program(t), append([]string{"check"}, flags...)...)
		cmd.Env = append(os.Environ(), "QUORATE_PVE_TOKEN="+token)
		out, err := cmd.CombinedOutput()
		found := regexp.MustCompile("(?s)" + pattern).Find(out)
		if found == nil || cmd.ProcessState.ExitCode() != code || strings.Contains(string(out), secret) {
			t.Fatalf("want %s, the exit code %d and no secret, got %v:\n%s", pattern, code, err, out)
		}
		return string(found)
	}

	check("", "needs an API token.*QUORATE_PVE_TOKEN", 6)
	flags = append(flags, check(token, "--pve.fingerprint=[0-9A-F:]{95}", 6))
	check(token+"0", "is rejected.*pveum user token list monitor@pve", 6)
	const grant = "privsep.*pveum acl modify / --roles PVEAuditor --users monitor@pve --tokens 'monitor@pve!separate'"
	check(token, grant, 6)

	if err := s.Grant("/", id, "PVEAuditor"); err != nil {
		t.Fatal(err)
	}
	restore := s.Inject(pvesim.Rule{Path: "/access/permissions", Status: 200, Body: `{"data":{"/":{"Sys.Audit":1}}}`})
	check(token, "lacks VM.Audit on /vms.*"+grant, 6)
	s.startExporter(t)
	s.wantOnPage(t, "NOT HEALTHY", "lacks VM.Audit on /vms")

	// An alert advises `quorate check`, and names no flags.
	apiFlags := flags
	flags = []string{"--", "--pve.etc=", "--corosync.config=", "--web.listen-address=" + strings.TrimPrefix(s.exporter.url, "http://")}
	check("", `has just started.*FAIL Proxmox VE's API +the running exporter cannot read it\s+repair: .*quorate check -- FLAGS`, 6)
	flags = apiFlags

	restore()
	flags = append(flags, "--", "--web.listen-address="+testkit.Address(t)) // no exporter runs there
	check(token, "none for pve2.*HEALTH_OK.*3 nodes, 6 guests", 0)

	flags[len(flags)-1] = "--web.listen-address=" + strings.TrimPrefix(s.exporter.url, "http://")
	check(token, "warn Prometheus +the exporter has just started", 0)

	flags = append(flags, "--pve.token-file", token)
	check("", "takes the name of a file", 6)
}

func TestAMachineThatIsNoNodeHasNoQuorumOfItsOwn(t *testing.T) {
	x := startAlone(t, program(t), "--pve.etc=", "--corosync.config=")
	a, err := x.scrape(t.Context(), "/metrics")
	if value, found := a.series["pve_cluster_quorum{}"]; err != nil || found {
		t.Errorf("pve_cluster_quorum is %g, %v; want it absent", value, err)
	}
}

func TestAnExporterWithAURLAndNoTokenStartsAndClaimsNoQuorum(t *testing.T) {
	x := startAlone(t, program(t), "--pve.etc=", "--pve.url="+testkit.Address(t))
	x.mustScrape(t, "/metrics", seriesSums{"quorate_build_info{": 1, "pve_cluster_quorum{": 0})
}
