package server

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/quorate/quorate/collector"
)

// hangs is a collector whose daemon does not answer.
func hangs(ctx context.Context, _ collector.Sources, _ *collector.Metrics) error {
	<-ctx.Done()
	return ctx.Err()
}

// halfHung is a server whose Ceph hangs and whose corosync answers. self is gathered for each whole answer.
func halfHung(t *testing.T, self prometheus.Gatherer) *Server {
	t.Helper()
	log := slog.New(slog.DiscardHandler)
	e, err := collector.NewExporter([]collector.Spec{
		{Name: "ceph", Collect: hangs},
		deadlineCollector(make(chan time.Duration, 10000)),
	}, collector.Sources{}, collector.Options{Clusters: collector.ScopeAll, Timeout: 3 * time.Second, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	s, err := New(Config{Scraper: e, Self: self, DefaultTimeout: 10 * time.Second, MaxRequests: 2, Log: log})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// storm asks for the same in as many ways as there are, all at once.
func storm(t *testing.T, s *Server) (all *sync.WaitGroup) {
	all = &sync.WaitGroup{}
	for _, query := range []string{"", "?collect[]=ceph", "?exclude[]=corosync", "?collect[]=ceph&collect[]=corosync"} {
		for timeout := 4.0; timeout < 3600; timeout *= 1.2 {
			all.Go(func() {
				r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics"+query, nil)
				r.Header.Set(timeoutHeader, fmt.Sprint(timeout))
				s.Handler().ServeHTTP(httptest.NewRecorder(), r)
			})
		}
	}
	return all
}

func TestAStormOfQuestionsToADaemonThatHangsKeepsNobodyWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := halfHung(t, prometheus.NewRegistry())
		all := storm(t, s)
		synctest.Wait()
		for path, limit := range map[string]time.Duration{"/metrics?exclude[]=ceph": time.Second, "/metrics": 4 * time.Second} {
			begun := time.Now()
			code, body := get(t, s, path, "10")
			if took := time.Since(begun); code != http.StatusOK || !strings.Contains(body, "test_sample 1") || took > limit {
				t.Errorf("%s: status %d after %s: %s", path, code, took, body)
			}
		}
		all.Wait()
	})
}

func TestDifferentAnswersAreMadeAFewAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var now, most, made atomic.Int64
		all := storm(t, halfHung(t, prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
			defer now.Add(-1)
			most.Store(max(most.Load(), now.Add(1)))
			made.Add(1)
			time.Sleep(time.Millisecond)
			return nil, nil
		})))
		all.Wait()
		if most.Load() != 2 || made.Load() < 50 {
			t.Errorf("%d answers, %d at a time", made.Load(), most.Load())
		}
	})
}

// slow is a client that does not read: it is there until its time is over.
type slow struct {
	http.ResponseWriter
	over context.Context
	end  context.CancelFunc
}

func (s *slow) SetWriteDeadline(at time.Time) error {
	time.AfterFunc(time.Until(at), s.end)
	return nil
}

func (s *slow) Write([]byte) (int, error) {
	<-s.over.Done()
	return 0, s.over.Err()
}

func TestSlowReadersCostThemselvesOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := sendLimiter{maxBytes: 3000}
		begun := time.Now()
		var late atomic.Int64
		for range 10 {
			go func() {
				a := &response{header: http.Header{}, code: http.StatusOK}
				fmt.Fprint(a, strings.Repeat("x", 1000))
				client := &slow{ResponseWriter: httptest.NewRecorder()}
				client.over, client.end = context.WithCancel(t.Context())
				o.send(a, client, true)
				if time.Since(begun) < sendTimeout {
					late.Add(1)
				}
			}()
		}
		kept := func() (bytes, answers int) {
			o.mu.Lock()
			defer o.mu.Unlock()
			return o.bytes, o.all.Len()
		}
		synctest.Wait()
		if bytes, _ := kept(); late.Load() != 7 || bytes != 3000 {
			t.Errorf("%d were given up, %d bytes are kept", late.Load(), bytes)
		}
		time.Sleep(sendTimeout)
		synctest.Wait()
		if bytes, answers := kept(); bytes != 0 || answers != 0 {
			t.Errorf("%d bytes of %d answers are left over", bytes, answers)
		}
	})
}

func TestHeadersWithoutEndAreNotKept(t *testing.T) {
	address := serving(t)
	c := dialed(t, address, "GET /metrics HTTP/1.1\r\nHost: x\r\n")
	_ = c.SetDeadline(time.Now().Add(10 * time.Second))
	line := "X-A: " + strings.Repeat("x", 1000) + "\r\n"
	sent := 0
	for ; sent < 1<<20; sent += len(line) {
		if _, err := io.WriteString(c, line); err != nil {
			break
		}
	}
	answer, _ := io.ReadAll(c)
	if sent == 1<<20 || len(answer) > 0 && !strings.Contains(string(answer), "431") {
		t.Errorf("%d bytes were taken: %s", sent, answer)
	}
	scraped(t, address)
}
