package server

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/quorate/quorate/internal/test/testkit"
)

// secured serves with TLS, HTTP/2 and a password until the test ends, and returns its address and CA.
func secured(t *testing.T, s *Server) (address string, ca *x509.CertPool) {
	t.Helper()
	pair := httptest.NewUnstartedServer(nil)
	pair.StartTLS()
	pair.Close()
	key, err := x509.MarshalPKCS8PrivateKey(pair.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	hash, err := bcrypt.GenerateFromPassword([]byte("right"), bcrypt.DefaultCost)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for name, text := range map[string][]byte{
		"key.pem":  pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
		"cert.pem": pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Certificate().Raw}),
		"web.yml":  fmt.Appendf(nil, "tls_server_config:\n  cert_file: cert.pem\n  key_file: key.pem\nbasic_auth_users:\n  prometheus: %s\n", hash),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	address = testkit.Address(t)
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- s.Serve(ctx, toolkitFlags(address, filepath.Join(dir, "web.yml"))) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	ca = x509.NewCertPool()
	ca.AddCert(pair.Certificate())
	return address, ca
}

// frames is a client that speaks HTTP/2 as it likes.
func frames(ctx context.Context, address string, speak func(c net.Conn, f *http2.Framer) error) {
	d := tls.Dialer{NetDialer: &net.Dialer{Timeout: time.Second}, Config: &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}}
	c, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	defer c.Close()
	stop := context.AfterFunc(ctx, func() { _ = c.Close() })
	defer stop()
	f := http2.NewFramer(c, c)
	if _, err := io.WriteString(c, http2.ClientPreface); err == nil {
		// Who has no window gets no byte of an answer.
		if err = f.WriteSettings(http2.Setting{ID: http2.SettingInitialWindowSize, Val: 0}); err == nil {
			_ = speak(c, f) // until the server has enough of it
		}
	}
}

func headersOf(login string) []byte {
	var b bytes.Buffer
	h := hpack.NewEncoder(&b)
	for _, f := range [][2]string{{":method", "GET"}, {":scheme", "https"}, {":authority", "x"}, {":path", "/metrics"}, {"authorization", login}} {
		_ = h.WriteField(hpack.HeaderField{Name: f[0], Value: f[1]}) // to memory
	}
	return b.Bytes()
}

// A Prometheus with a new connection each time is answered, whatever others do to TLS, HTTP/2 and the password.
func TestAttacksOnTLSAndHTTP2KeepNoScrapeOut(t *testing.T) {
	s := newTestServer(t, make(chan time.Duration, 100_000))
	var said lines
	s.http.ErrorLog = log.New(&connErrorLog{log: slog.New(slog.NewTextHandler(&said, nil))}, "", 0)
	address, ca := secured(t, s)
	scrape := func() error {
		c := http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DisableKeepAlives: true, ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{RootCAs: ca}}}
		res, err := c.Get("https://prometheus:right@" + address + "/metrics")
		if err != nil {
			return err
		}
		defer res.Body.Close()
		body, err := io.ReadAll(res.Body)
		if err == nil && (res.StatusCode != http.StatusOK || res.ProtoMajor != 2 || !strings.Contains(string(body), "test_sample 1")) {
			err = fmt.Errorf("%s %s: %s", res.Proto, res.Status, body)
		}
		return err
	}
	poll := testkit.Poll{Every: 10 * time.Millisecond, Limit: time.Minute}
	poll.Eventually(t, scrape)
	right := "Basic cHJvbWV0aGV1czpyaWdodA==" // prometheus:right
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var all sync.WaitGroup
	for name, attack := range map[string]func(n int){
		"half a handshake": func(int) {
			c, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
			if err == nil {
				_, _ = io.WriteString(c, "\x16\x03\x01\x02\x00\x01")
				_, _ = c.Read(make([]byte, 1)) // until the server has enough of it
				_ = c.Close()
			}
		},
		"streams that are reset at once": func(int) {
			frames(ctx, address, func(_ net.Conn, f *http2.Framer) error {
				for id := uint32(1); ; id += 2 {
					if err := f.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: headersOf(right), EndStream: true, EndHeaders: true}); err != nil {
						return err
					}
					if err := f.WriteRSTStream(id, http2.ErrCodeCancel); err != nil {
						return err
					}
				}
			})
		},
		"more streams than allowed, none read": func(int) {
			frames(ctx, address, func(c net.Conn, f *http2.Framer) error {
				for id := uint32(1); id < 200; id += 2 {
					if err := f.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: headersOf(right), EndStream: true, EndHeaders: true}); err != nil {
						return err
					}
				}
				_, err := io.Copy(io.Discard, c)
				return err
			})
		},
		"headers without an end": func(int) {
			frames(ctx, address, func(_ net.Conn, f *http2.Framer) error {
				err := f.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: headersOf(right)})
				for err == nil {
					err = f.WriteContinuation(1, false, headersOf(right)[5:])
				}
				return err
			})
		},
		"passwords": func(n int) {
			frames(ctx, address, func(c net.Conn, f *http2.Framer) error {
				for id := uint32(1); id < 16; id += 2 {
					if err := f.WriteHeaders(http2.HeadersFrameParam{StreamID: id, BlockFragment: headersOf(fmt.Sprint("Basic ", n, id)), EndStream: true, EndHeaders: true}); err != nil {
						return err
					}
				}
				_ = c.SetReadDeadline(time.Now().Add(time.Second))
				_, err := io.Copy(io.Discard, c)
				return err
			})
		},
	} {
		for range map[bool]int{true: 100, false: 2}[name == "half a handshake"] {
			all.Go(func() {
				for n := 0; ctx.Err() == nil; n++ {
					attack(n)
				}
			})
		}
	}
	for range 4 {
		begun := time.Now()
		if err := scrape(); err != nil {
			t.Errorf("after %s: %v", time.Since(begun), err)
		}
		time.Sleep(100 * time.Millisecond) // as often as this is asked
	}
	stop()
	all.Wait()
	if n := said.Load(); n < 1 || n > 3 {
		t.Errorf("%d lines were logged", n)
	}
}

// lines counts what is written.
type lines struct{ atomic.Int64 }

func (l *lines) Write(b []byte) (int, error) {
	l.Add(1)
	return len(b), nil
}
