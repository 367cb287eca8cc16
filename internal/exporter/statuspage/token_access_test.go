package statuspage_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// wantOwnFault checks that the page and the metrics blame the exporter, and not the cluster.
func (s *site) wantOwnFault(reason pve.AccessFault, sentence string) {
	s.t.Helper()
	s.wantHeader("NOT MONITORED", sentence)
	wantParts(s.t, s.get("/metrics"), `quorate_remote_urls_failed{reason="`+string(reason)+`"} `)
	page := s.get("/")
	for _, blame := range []string{": NOT HEALTHY", "no node answers", "may be off"} {
		if strings.Contains(page, blame) {
			s.t.Errorf("the page says %q:\n%s", blame, s.header())
		}
	}
}

func TestARejectedTokenIsAFaultOfTheExporter(t *testing.T) {
	const rejected = "the API token of the exporter is rejected"
	for _, status := range []int{http.StatusUnauthorized, http.StatusForbidden} {
		smallCluster().play(t, func(s *site) {
			accept := s.Inject(pvesim.Rule{Path: "/cluster/*", Status: status, Slow: 3 * time.Second})
			s.run(time.Minute)
			s.wantOwnFault(pve.TokenRejected, rejected)
			s.wantHeader("Last known state")

			accept()
			s.run(scrapeInterval)
			s.wantHeader("lab: healthy")
		})
	}

	smallCluster().play(t, func(s *site) { // also at the first start, and if the first URL is silent
		s.stop()
		s.saved.Store(nil)
		s.must(s.SetNodeDown(1, true))
		s.config.Auth.TokenSecret = pve.NewSecret("wrong")
		s.startExporter()
		s.run(time.Minute)
		s.wantOwnFault(pve.TokenRejected, rejected)
		s.wantHeader("10.0.0.1:8006", "correct the token of the exporter")
	})
}

func TestAURLThatStillFailsAfterTheRepairOfTheTokenIsReported(t *testing.T) {
	smallCluster().play(t, func(s *site) {
		accept := s.Inject(pvesim.Rule{Path: "/cluster/*", Status: http.StatusUnauthorized})
		s.run(time.Minute)
		s.Inject(pvesim.Rule{Node: 2, Path: "/cluster/*", Status: http.StatusUnauthorized})
		accept()
		s.run(2 * scrapeInterval)
		s.wantHeader("NOT HEALTHY", "cannot use the URL 10.0.0.2:8006")
	})
}

func TestACertificateThatIsNotTrustedIsAFaultOfTheExporter(t *testing.T) {
	smallCluster().play(t, func(s *site) {
		s.stop()
		s.config.TLS = pve.TLSConfig{Fingerprints: [][32]byte{{1}}}
		s.startExporter()
		s.run(time.Minute)
		s.wantOwnFault(pve.CertificateUntrusted, "the exporter does not trust the certificate of the API")
	})
}
