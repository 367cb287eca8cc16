package server

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/quorate/quorate/internal/test/testkit"
)

const checkTime = 50 * time.Millisecond

// checked is a door with a check behind it that takes its time, one after the other, as the toolkit's.
func checked(busy *atomic.Int64) http.Handler {
	d := newLoginLimiter()
	in := d.reportAccepted(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "in") }))
	one := make(chan struct{}, 1)
	return d.limitChecks(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		one <- struct{}{}
		time.Sleep(checkTime)
		busy.Add(int64(checkTime))
		<-one
		if _, password, _ := r.BasicAuth(); password != "right" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		in.ServeHTTP(w, r)
	}))
}

func knock(ctx context.Context, h http.Handler, from, user, password string) (code int, took time.Duration) {
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/metrics", nil)
	r.RemoteAddr = from
	r.SetBasicAuth(user, password)
	w, begun := httptest.NewRecorder(), time.Now()
	h.ServeHTTP(w, r)
	return w.Code, time.Since(begun)
}

func TestWhoGuessesPasswordsKeepsNobodyWaitingAndNoCPUBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var busy atomic.Int64
		h := checked(&busy)
		if code, _ := knock(t.Context(), h, "10.0.0.9:1", "prometheus", "right"); code != http.StatusOK {
			t.Fatalf("status %d", code)
		}
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		var guesses atomic.Int64
		for i := range 45 { // from three machines, one of which has an IPv6 network to itself
			go func() {
				from := []string{"10.0.0.1:1", "10.0.0.2:1", fmt.Sprintf("[2001:db8::%x]:1", i)}[i%3]
				for n := 0; ctx.Err() == nil; n++ {
					if code, _ := knock(ctx, h, from, "prometheus", fmt.Sprint(i, n)); code == http.StatusOK {
						t.Error("a wrong password was taken")
					}
					guesses.Add(1)
					time.Sleep(100 * time.Millisecond)
				}
			}()
		}
		time.Sleep(10 * time.Second)
		busy.Store(0)
		for i := range 20 {
			if code, took := knock(t.Context(), h, "10.0.0.9:1", "prometheus", "right"); code != http.StatusOK || took > 2*checkTime {
				t.Errorf("who is known got status %d after %s", code, took)
			}
			if code, took := knock(t.Context(), h, "10.0.0.8:1", fmt.Sprint("new", i), "right"); code != http.StatusOK || took > 3*time.Second {
				t.Errorf("somebody new got status %d after %s", code, took)
			}
		}
		stop()
		time.Sleep(time.Minute)
		t.Logf("%d guesses", guesses.Load())
	})
}

func TestGuessingTakesATenthOfACPU(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var busy atomic.Int64
		h := checked(&busy)
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		for i := range 50 {
			go func() {
				for ctx.Err() == nil {
					knock(ctx, h, fmt.Sprintf("10.0.0.%d:1", i), "root", "wrong")
					time.Sleep(20 * time.Millisecond)
				}
			}()
		}
		<-ctx.Done()
		if took := time.Duration(busy.Load()); took > 7*time.Second || took < 5*time.Second {
			t.Errorf("checks took %s of a minute", took)
		}
		time.Sleep(time.Minute)
	})
}

// The toolkit puts its check before our handler when it serves; the door must come before that.
func TestTheToolkitsPasswordsAreBehindTheDoor(t *testing.T) {
	hash, err := bcrypt.GenerateFromPassword([]byte("right"), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	config := filepath.Join(t.TempDir(), "web.yml")
	if err := os.WriteFile(config, fmt.Appendf(nil, "basic_auth_users:\n  prometheus: %s\n", hash), 0o600); err != nil {
		t.Fatal(err)
	}
	s := newTestServer(t, make(chan time.Duration, 10))
	address := testkit.Address(t)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(ctx, toolkitFlags(address, config)) }()
	defer func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	for _, c := range []struct {
		login string
		code  int
	}{{"", http.StatusUnauthorized}, {"prometheus:wrong@", http.StatusUnauthorized}, {"prometheus:right@", http.StatusOK}, {"prometheus:right@", http.StatusOK}} {
		var res *http.Response
		poll := testkit.Poll{Every: 10 * time.Millisecond, Limit: time.Minute}
		poll.Eventually(t, func() error {
			res, err = http.Get("http://" + c.login + address + "/metrics")
			return err
		})
		_ = res.Body.Close()
		if res.StatusCode != c.code {
			t.Errorf("%q got status %d", c.login, res.StatusCode)
		}
	}
	s.logins.mu.Lock()
	defer s.logins.mu.Unlock()
	if len(s.logins.accepted) != 1 {
		t.Errorf("%d logins are known", len(s.logins.accepted))
	}
}
