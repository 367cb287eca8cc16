package exporter

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestWithATokenTheEndOfTheTrustedCAAndTheUpdatesAreExported(t *testing.T) {
	sim, api := simulateCeph(t)
	sim.SetUpdates(1)
	sim.SetUpdates(3)
	sim.SetUpdates(2, pvesim.Update{Package: "pve-manager", To: "9.3.2"})

	// The node reports a certificate that lasts for years, as it does after Proxmox VE has renewed the CA.
	end := time.Now().AddDate(0, 0, 10).Truncate(time.Second)
	ca := testkit.NewCAUntil(t, end)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: sim.Node(1).Addr()})
	proxy.Transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	front := httptest.NewUnstartedServer(proxy)
	front.TLS = &tls.Config{Certificates: []tls.Certificate{ca.Certificate(t, time.Now().AddDate(2, 0, 0))}}
	front.StartTLS()
	t.Cleanup(front.Close)
	api.URLs[0] = front.URL
	if err := os.WriteFile(api.CAFile, append(sim.CAPEM(), ca.PEM...), 0o600); err != nil {
		t.Fatal(err)
	}

	e, src := openRemoteExporter(t, api)
	ctx, stop := context.WithCancelCause(t.Context())
	stopped := src.Start(ctx, stop)
	t.Cleanup(func() { <-stopped })

	var f collector.MetricSet
	testkit.Poll{Every: 100 * time.Millisecond, Limit: 2 * time.Minute}.Eventually(t, func() error {
		families, err := e.Scrape(ctx, collector.Filter{}).Gather()
		f = collector.NewMetricSet(families)
		if updates := fmt.Sprint(f.By("quorate_updates_pending", "node")); updates != "map[pve1:0 pve2:1 pve3:0]" {
			return fmt.Errorf("the updates are %s", updates)
		}
		if len(f.By("quorate_node_certificate_expiry_timestamp_seconds", "node")) < 3 {
			return errors.New("a certificate is unread")
		}
		if len(f.By("quorate_trusted_ca_expires", "node")) == 0 {
			return errors.New("no CA ends first")
		}
		return err
	})
	if got := f.By("quorate_trusted_ca_expires", "node"); len(got) != 1 || got["pve1"] != 1 {
		t.Errorf("the CA ends first for %v, want pve1", got)
	}
	if got := f.By("quorate_node_certificate_expiry_timestamp_seconds", "node"); got["pve1"] != float64(end.Unix()) || got["pve2"] <= got["pve1"] {
		t.Errorf("the ends are %v, want %d for pve1", got, end.Unix())
	}
}
