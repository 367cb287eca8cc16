package server

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// pages answers what it is asked for after a time, and counts.
type pages struct {
	takes time.Duration
	made  atomic.Int64
}

func (p *pages) Prepare(q url.Values) (string, func(context.Context) http.Handler, error) {
	if q.Has("bad") {
		return "", nil, errors.New("that is bad")
	}
	return q.Get("of"), page(func(w http.ResponseWriter, r *http.Request) {
		p.made.Add(1)
		select {
		case <-time.After(p.takes):
			fmt.Fprintf(w, "page %s", q.Get("of"))
		case <-r.Context().Done():
			http.Error(w, "late", http.StatusGatewayTimeout)
		}
	}), nil
}

// page has nothing to read.
func page(h http.HandlerFunc) func(context.Context) http.Handler {
	return func(context.Context) http.Handler { return h }
}

func ask(ctx context.Context, h http.Handler, path, timeout string) (int, string) {
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil)
	r.Header.Set(timeoutHeader, timeout)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

func TestACrowdThatWantsTheSameGetsOneAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pages{takes: time.Second}
		h := (&Server{writing: make(chan struct{}, 9)}).share(p)
		var crowd sync.WaitGroup
		for range 1000 {
			crowd.Go(func() {
				if code, body := ask(t.Context(), h, "/x?of=a", "10"); code != http.StatusOK || body != "page a" {
					t.Errorf("status %d: %s", code, body)
				}
			})
		}
		crowd.Wait()
		if n := p.made.Load(); n != 1 {
			t.Errorf("%d answers were made", n)
		}
	})
}

func TestNobodyWaitsLongerOrGetsLessForAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &pages{takes: time.Second}
		h := (&Server{writing: make(chan struct{}, 9)}).share(p)
		for _, impatient := range []string{"0.001", "0.3", "0.9"} {
			hangsUp, cancel := context.WithTimeout(t.Context(), time.Millisecond)
			var both sync.WaitGroup
			both.Go(func() { ask(hangsUp, h, "/x?of=a", "10") })
			both.Go(func() { ask(t.Context(), h, "/x?of=a", impatient) })
			time.Sleep(2 * time.Millisecond)
			if code, body := ask(t.Context(), h, "/x?of=a", "10"); code != http.StatusOK || body != "page a" {
				t.Errorf("beside one with %s s: status %d: %s", impatient, code, body)
			}
			both.Wait()
			cancel()
		}
	})
}

// hangsOnce answers from the second time on.
type hangsOnce struct{ pages }

func (p *hangsOnce) Prepare(url.Values) (string, func(context.Context) http.Handler, error) {
	return "", page(func(w http.ResponseWriter, r *http.Request) {
		if p.made.Add(1) == 1 {
			<-r.Context().Done()
			http.Error(w, "late", http.StatusGatewayTimeout)
		}
	}), nil
}

func TestWhoComesLateToAnAnswerThatFailsGetsAnother(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := (&Server{writing: make(chan struct{}, 9)}).share(&hangsOnce{})
		first := make(chan int)
		go func() {
			code, _ := ask(t.Context(), h, "/x", "10")
			first <- code
		}()
		time.Sleep(6 * time.Second)
		if code, body := ask(t.Context(), h, "/x", "10"); code != http.StatusOK {
			t.Errorf("status %d: %s", code, body)
		}
		if code := <-first; code != http.StatusGatewayTimeout {
			t.Errorf("the first got status %d", code)
		}
	})
}

// serving returns the address of a running server.
func serving(t *testing.T) string {
	t.Helper()
	s := newTestServer(t, make(chan time.Duration, 1000))
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.http.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, 0)
	ended := make(chan struct{})
	go func() { _ = s.http.Serve(l); close(ended) }()
	t.Cleanup(func() { _ = s.http.Close(); <-ended })
	return l.Addr().String()
}

func dialed(t *testing.T, address, send string) net.Conn {
	t.Helper()
	c, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	if _, err := io.WriteString(c, send); err != nil {
		t.Fatal(err)
	}
	return c
}

func scraped(t *testing.T, address string) {
	t.Helper()
	c := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	begun := time.Now()
	res, err := c.Get("http://" + address + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != http.StatusOK || !strings.Contains(string(body), "test_sample 1") {
		t.Errorf("status %d, %v: %s", res.StatusCode, err, body)
	}
	if took := time.Since(begun); took > 2*time.Second {
		t.Errorf("it took %s", took)
	}
}

func TestABodyThatNeverComesIsNotWaitedFor(t *testing.T) {
	address := serving(t)
	for _, request := range []string{
		"GET /metrics HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n",
		"GET /metrics HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n",
		"GET /metrics HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 100\r\n\r\n",
		"POST /metrics HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n",
	} {
		var all []net.Conn
		for range 60 {
			all = append(all, dialed(t, address, request))
		}
		scraped(t, address)
		for _, c := range all {
			_ = c.SetReadDeadline(time.Now().Add(5 * time.Second))
			res, err := http.ReadResponse(bufio.NewReader(c), nil)
			if err != nil {
				t.Fatalf("%.30q is not answered: %v", request, err)
			}
			_ = res.Body.Close()
		}
	}
}

func TestConnectionsThatAskNothingKeepNobodyOut(t *testing.T) {
	address := serving(t)
	for range maxConns + 50 {
		dialed(t, address, "GET /metr")
	}
	scraped(t, address)
}

func TestTheLongestSilentConnectionLeavesFirst(t *testing.T) {
	c := newConnLimiter(2)
	var conns []net.Conn
	for range 4 {
		a, b := net.Pipe()
		defer a.Close()
		defer b.Close()
		conns = append(conns, a)
	}
	if c.update(conns[0], http.StateNew) != nil || c.update(conns[0], http.StateActive) != nil || c.update(conns[1], http.StateNew) != nil {
		t.Fatal("somebody leaves while there is room")
	}
	if got := c.update(conns[2], http.StateNew); got != conns[1] {
		t.Error("not the silent one leaves")
	}
	c.update(conns[1], http.StateClosed)
	c.update(conns[0], http.StateIdle)
	if got := c.update(conns[3], http.StateNew); got != conns[2] {
		t.Error("one that asked lately leaves before one that never did")
	}
}
