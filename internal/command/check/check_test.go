package check

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/testkit"
)

// scrape is one with gauges and counters: name or name|label=value,…, and a value.
func scrape(t *testing.T, series map[string]float64) Scrape {
	t.Helper()
	reg := prometheus.NewRegistry()
	for key, v := range series {
		name, list, _ := strings.Cut(key, "|")
		labels := prometheus.Labels{}
		for pair := range strings.SplitSeq(list, ",") {
			if k, v, ok := strings.Cut(pair, "="); ok {
				labels[k] = v
			}
		}
		if strings.HasSuffix(name, "_total") {
			c := prometheus.NewCounter(prometheus.CounterOpts{Name: name, ConstLabels: labels})
			c.Add(v)
			reg.MustRegister(c)
			continue
		}
		g := prometheus.NewGauge(prometheus.GaugeOpts{Name: name, ConstLabels: labels})
		g.Set(v)
		reg.MustRegister(g)
	}
	families, err := reg.Gather()
	if err != nil {
		t.Fatal(err)
	}
	return Scrape{MetricSet: collector.NewMetricSet(families)}
}

type reasoned string

func (r reasoned) Error() string  { return "it failed: " + string(r) }
func (r reasoned) Reason() string { return string(r) }

func TestCollectors(t *testing.T) {
	healthy := map[string]float64{
		"corosync_quorate": 1, "corosync_member_up|node=pve1,node_id=1": 1, "corosync_member_up|node=pve2,node_id=2": 0,
		"corosync_link_probe_sent_total|link=0,peer=pve2": 0, "corosync_link_probe_sent_total|link=1,peer=pve2": 7,
	}
	for name, c := range map[string]struct {
		running *Scrape
		own     Scrape
		m       Machine
		want    []string // name, state, a part of the repair
	}{
		"the exporter that runs reads it": {
			running: pointer(scrape(t, healthy)), own: Scrape{Errors: map[string]error{"corosync": reasoned("access")}},
			want: []string{"corosync ok", "link 0 to pve2 failed allow UDP port 9921", "link 1 to pve2 ok"},
		},
		"nothing is here": {
			own:  Scrape{Off: map[string]bool{"pve": true}},
			want: []string{"corosync absent", "link probe absent", "Proxmox VE's API absent", "sent messages absent"},
		},
		"a node before setup": {
			own: Scrape{Off: map[string]bool{"pve": true}}, m: Machine{Node: true, Root: true},
			want: []string{"Proxmox VE's API failed quorate setup"},
		},
		"a token that is refused": {
			own: Scrape{Errors: map[string]error{"pve": reasoned("unauthorized")}}, m: Machine{Node: true, Root: true},
			want: []string{"Proxmox VE's API failed quorate setup --rotate-token"},
		},
		"a plain user": {
			own:  Scrape{Errors: map[string]error{"corosync": reasoned("access")}},
			want: []string{"corosync unknown sudo quorate check"},
		},
		"root": {
			own: Scrape{Errors: map[string]error{"corosync": reasoned("stopped")}}, m: Machine{Root: true},
			want: []string{"corosync failed systemctl start corosync"},
		},
		"the exporter that runs is too old to see it": {
			running: &Scrape{}, own: scrape(t, healthy), m: Machine{Root: true},
			want: []string{"corosync failed systemctl restart quorate"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.m.Specs, c.m.Running = collector.Specs(), c.running
			c.m.Read = func(context.Context, []string) (Scrape, error) { return c.own, nil }
			var got []string
			for _, i := range c.m.Collectors(t.Context()) {
				got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %s", i.Name, i.State, i.Repair)))
			}
			for _, want := range c.want {
				if !slices.ContainsFunc(got, func(g string) bool { return strings.HasPrefix(g, want) }) {
					t.Errorf("no %q in\n%s", want, strings.Join(got, "\n"))
				}
			}
		})
	}
}

// Only the CA of the cluster can renew with pvecm, and only certificates that it has issued.
func TestRenewal(t *testing.T) {
	issued := func(by string) *x509.Certificate {
		return &x509.Certificate{Issuer: pkix.Name{Organization: []string{by}}}
	}
	for by, want := range map[string]struct{ refused, expires string }{
		"PVE Cluster Manager CA": {"pvecm updatecerts --force", "pvecm updatecerts --force"},
		"Let's Encrypt":          {"systemctl restart pveproxy", "pvenode acme cert renew"},
	} {
		err := fmt.Errorf("GET /version: %w", &tls.CertificateVerificationError{
			UnverifiedCertificates: []*x509.Certificate{issued(by)}, Err: reasoned("tls"),
		})
		if got := repairOf("pve", err); !strings.HasPrefix(got, want.refused) {
			t.Errorf("refused, issued by %s: %q, want %q", by, got, want.refused)
		}
		if got := renewal(issued(by)); !strings.HasPrefix(got, want.expires) {
			t.Errorf("expires, issued by %s: %q, want %q", by, got, want.expires)
		}
	}
}

// Every error that a source can have leads to a command.
func TestRepair(t *testing.T) {
	for _, s := range collector.Specs() {
		for _, reason := range []string{"", "other", "timeout", "unauthorized", "no such reason"} {
			if repair(s.Name, reason) == "" {
				t.Errorf("%s, %s: nothing is said to do", s.Name, reason)
			}
		}
	}
}

func TestRunning(t *testing.T) {
	other := httptest.NewTLSServer(http.NotFoundHandler())
	defer other.Close()
	login := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) }))
	defer login.Close()
	for address, want := range map[string]State{
		other.Listener.Addr().String(): Failed,
		login.Listener.Addr().String(): OK,
		testkit.Address(t):             Failed, // where nothing listens
	} {
		if s, items := (Exporters{}).Running(t.Context(), address, true); s != nil || items[0].State != want {
			t.Errorf("%v, want %s", items, want)
		}
	}
}

func TestOwnAddress(t *testing.T) {
	for listen, want := range map[string]string{":9921": "127.0.0.1:9921", "0.0.0.0:80": "127.0.0.1:80", "[::]:80": "127.0.0.1:80", "10.0.0.1:9921": "10.0.0.1:9921", "[fd00::1]:9921": "[fd00::1]:9921"} {
		if got, _, err := ownAddress(listen); err != nil || got != want {
			t.Errorf("%s: %s, %v, want %s", listen, got, err, want)
		}
	}
}

func pointer(s Scrape) *Scrape { return &s }
