package acceptance

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// openPorts returns the ports of the machine that listen on more than loopback, such as "tcp 9090".
func (s *connectSite) openPorts(ctx context.Context) (ports []string, err error) {
	out, err := exec.CommandContext(ctx, "nsenter", "--target", s.leader, "--net", "ss", "-Hlntu").Output()
	for line := range strings.Lines(string(out)) {
		columns := strings.Fields(line) // protocol, state, two queues, local address
		local := columns[4]
		if address, err := netip.ParseAddrPort(local); err != nil || !address.Addr().IsLoopback() {
			ports = append(ports, columns[0]+" "+local[strings.LastIndex(local, ":")+1:])
		}
	}
	return ports, err
}

// answerWithoutLogin returns the first URL of the exporter that gives another machine more than a refusal, or "".
func (s *connectSite) answerWithoutLogin() string {
	stranger := clientBeside(s.lan, &tls.Config{InsecureSkipVerify: true})
	refusals := map[string]int{"https": http.StatusUnauthorized, "http": http.StatusBadRequest}
	for scheme, refusal := range refusals {
		for _, path := range []string{"/", "/metrics", "/alerts", "/story", "/prometheus/api/v1/query?query=up"} {
			url := scheme + "://" + monitorAddress + ":9921" + path
			response, err := stranger.Get(url)
			if err != nil {
				continue // the exporter restarts
			}
			_ = response.Body.Close()
			if response.StatusCode != refusal {
				return fmt.Sprint(url, " with ", response.Status)
			}
		}
	}
	return ""
}

// watchPorts fails the test if a port opens before its end, other than that of the page with its login. Debian starts a new Prometheus
// on all addresses, so a check after the installation would not be enough.
func (s *connectSite) watchPorts(t *testing.T) {
	t.Helper()
	known, err := s.openPorts(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	const pagePort = "tcp 9921"
	var pageChecked time.Time
	check := func() {
		ports, err := s.openPorts(t.Context())
		if err != nil && t.Context().Err() == nil {
			t.Error("list the ports: ", err)
		}
		for _, port := range ports {
			if port != pagePort && !slices.Contains(known, port) {
				t.Errorf("the port %s is open to other machines", port)
				known = append(known, port)
			}
		}

		if !slices.Contains(ports, pagePort) {
			pageChecked = time.Time{}
		} else if time.Since(pageChecked) > 20*time.Second {
			pageChecked = time.Now()
			if answer := s.answerWithoutLogin(); answer != "" {
				t.Errorf("without a login, the exporter answers %s", answer)
			}
		}
	}

	var watcher sync.WaitGroup
	t.Cleanup(watcher.Wait)
	watcher.Go(func() {
		ticker := time.NewTicker(500 * time.Millisecond)
		defer ticker.Stop()
		for {
			select {
			case <-t.Context().Done():
				return
			case <-ticker.C:
				check()
			}
		}
	})
}
