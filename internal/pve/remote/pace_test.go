package remote

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"path"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// The delays of a node that never answers, and of one that refuses connections.
const (
	hangs   = time.Hour
	refuses = -1
)

// A slowCluster has 20 nodes with quorum. They answer through pipes, so that a test can use the clock of synctest.
type slowCluster struct {
	*Cluster
	mu       sync.Mutex
	delay    func(node int) time.Duration
	requests map[string]int // by the last word of the path
}

// A pipeListener accepts the connections that are sent to it.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, isOpen := <-l; isOpen {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l pipeListener) Close() error   { close(l); return nil }
func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

func nodeAt(address string) (node int) {
	_, _ = fmt.Sscanf(address, "pve%d", &node) // the test has made the address
	return node
}

func newSlowCluster(t *testing.T) *slowCluster {
	s := &slowCluster{}
	s.setDelay(func(int) time.Duration { return 0 })
	listener := make(pipeListener)
	config := pve.Config{Auth: pve.Auth{TokenID: "monitor@pve!quorate", TokenSecret: pve.NewSecret("secret")}}
	config.Dial = func(_ context.Context, _, address string) (net.Conn, error) {
		if s.delayOf(nodeAt(address)) == refuses {
			return nil, syscall.ECONNREFUSED
		}
		client, server := net.Pipe()
		listener <- server
		return client, nil
	}
	for i := range 20 {
		config.Endpoints = append(config.Endpoints, fmt.Sprintf("pve%d", i+1))
	}

	template := serverTemplate(config.Endpoints...)
	template.NotBefore = newYear(1999) // the clock of synctest begins in 2000
	certificate := sign(t, template, nil)
	config.TLS = withCAFile(pemOf(certificate))
	server := &http.Server{Handler: s, ErrorLog: log.New(io.Discard, "", 0)}
	go server.Serve(tls.NewListener(listener, &tls.Config{Certificates: []tls.Certificate{*certificate}, SessionTicketsDisabled: true}))

	var err error
	if s.Cluster, err = New(config); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		time.Sleep(time.Minute)
		s.Close()
		server.Close()
		time.Sleep(time.Minute)
	})
	return s
}

// setDelay changes the time of each node's answers, and begins a new count of the requests.
func (s *slowCluster) setDelay(delay func(node int) time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.delay, s.requests = delay, map[string]int{}
}

func (s *slowCluster) delayOf(node int) time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.delay(node)
}

func (s *slowCluster) counted() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.requests)
}

func (s *slowCluster) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	subject, node := path.Base(r.URL.Path), nodeAt(r.Host)
	s.mu.Lock()
	s.requests[subject]++
	s.mu.Unlock()

	select {
	case <-time.After(s.delayOf(node)):
	case <-r.Context().Done():
		return
	}
	switch subject {
	case "status":
		answerAs(w, fmt.Sprintf("pve%d", node))
	case "current":
		fmt.Fprintf(w, `{"data":[{"id":"quorum","type":"quorum","node":"pve%d","quorate":1,"status":"OK"}]}`, node)
	case "resources":
		fmt.Fprintf(w, `{"data":[{"id":"node/pve%d","type":"node","node":"pve%[1]d","status":"online"}]}`, node)
	default:
		fmt.Fprint(w, `{"data":[]}`)
	}
}

// scrape reads the quorum and Ceph, and then twice the backup jobs, and waits for the next scrape.
func (s *slowCluster) scrape(t *testing.T) {
	t.Helper()
	next := time.After(15 * time.Second)
	ceph, members, err := s.CephAPI(t.Context())
	if !members.Quorate || err != nil {
		t.Fatalf("got %+v, %v", members, err)
	}
	if _, err := ceph.Reply(t.Context(), "/cluster/ceph/metadata"); err != nil {
		t.Fatal(err)
	}

	for range 2 {
		if _, err := s.NotBackedUp(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	<-next
}

// requestsAt returns the requests of ten scrapes, after a first one at which the delay was new.
func requestsAt(t *testing.T, delay time.Duration) (requests map[string]int) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlowCluster(t)
		each := func(int) time.Duration { return delay }
		s.setDelay(each)
		s.scrape(t)

		s.setDelay(each)
		for range 10 {
			s.scrape(t)
		}
		requests = s.counted()
	})
	return requests
}

func TestASlowAPIGetsTheRequestsOfAQuickOne(t *testing.T) {
	want := map[string]int{"status": 2, "current": 8, "resources": 8, "metadata": 10, "backup": 20, "not-backed-up": 20}
	for _, delay := range []time.Duration{10 * time.Millisecond, 300 * time.Millisecond, 700 * time.Millisecond, 1200 * time.Millisecond} {
		if got := requestsAt(t, delay); !maps.Equal(got, want) {
			t.Errorf("with answers after %v, got %v; want %v", delay, got, want)
		}
	}
}

func TestAVerySlowAPIGetsThreeRequestsForAChoice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSlowCluster(t)
		each := func(int) time.Duration { return 4 * time.Second }
		s.setDelay(each)
		s.scrape(t)

		s.setDelay(each)
		if _, err := s.Choose(t.Context()); err != nil || !maps.Equal(s.counted(), map[string]int{"status": 3}) {
			t.Errorf("got %v, and the requests %v", err, s.counted())
		}
	})
}

func TestAChoiceAsksMoreNodesOnlyWhileNoneAnswers(t *testing.T) {
	for name, tt := range map[string]struct {
		lost      int // the first nodes
		delay     time.Duration
		wantAsked int
		wantTook  time.Duration
	}{
		"one refuses":  {1, refuses, 2, 0},
		"one hangs":    {1, hangs, 3, 500 * time.Millisecond},
		"three refuse": {3, refuses, 17, 0},
		"nine hang":    {9, hangs, 20, 1500 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSlowCluster(t)
				s.setDelay(func(node int) time.Duration {
					if node <= tt.lost {
						return tt.delay
					}
					return 0
				})

				began := time.Now()
				choice, err := s.Choose(t.Context())
				took := time.Since(began)
				synctest.Wait()
				if asked := s.counted()["status"]; !choice.Quorate || err != nil || asked != tt.wantAsked || took != tt.wantTook {
					t.Errorf("got quorum %t, %v, after %v and %d requests; want %v and %d", choice.Quorate, err, took, asked, tt.wantTook, tt.wantAsked)
				}
			})
		})
	}
}
