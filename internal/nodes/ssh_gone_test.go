package nodes

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
)

// silentRelay passes connections on to a server, until it is told to swallow what it is sent: as when a machine
// has lost its power, and nobody is there to refuse.
func silentRelay(t *testing.T, to string) (addr string, silent *atomic.Bool) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	silent = &atomic.Bool{}
	pass := func(dst io.WriteCloser, src io.Reader) {
		buf := make([]byte, 4096)
		for {
			n, err := src.Read(buf)
			if err != nil {
				_ = dst.Close()
				return
			}
			if !silent.Load() {
				if _, err := dst.Write(buf[:n]); err != nil {
					return
				}
			}
		}
	}
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", to)
			if err != nil {
				_ = in.Close()
				return
			}
			t.Cleanup(func() { _ = errors.Join(in.Close(), out.Close()) })
			go pass(out, in)
			go pass(in, out)
		}
	}()
	return l.Addr().String(), silent
}

func TestSSHGivesUpOnAMachineThatIsGone(t *testing.T) {
	key, pub := newSSHKey(t)
	srv := newServer(t, pub, echo)
	addr, silent := silentRelay(t, srv.addr)
	s := shellTo(t, SSHConfig{Key: key}, Host{Name: "pve1", SSH: addr, HostKey: ssh.FingerprintSHA256(srv.key)})
	if _, err := s.Run(t.Context(), Command{Argv: []string{"true"}}); err != nil {
		t.Fatal(err)
	}
	silent.Store(true)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	began := time.Now()
	_, err := s.Run(ctx, Command{Argv: []string{"true"}})
	var lost *LostError
	if !errors.As(err, &lost) || !errors.Is(err, context.DeadlineExceeded) || time.Since(began) > 5*time.Second {
		t.Errorf("after %s: %v; want a LostError at the deadline", time.Since(began), err)
	}
	silent.Store(false)
	if _, err := s.Run(t.Context(), Command{Argv: []string{"true"}}); err != nil {
		t.Errorf("when it is back: %v", err)
	}
}

// Such a node keeps its connections open: its kernel takes every byte, and nothing ever answers.
func TestSSHNoticesThatANodeHangsWhileACommandRuns(t *testing.T) {
	key, pub := newSSHKey(t)
	srv := newServer(t, pub, func(string, []byte, io.Writer) (int, bool) { return 0, true })
	addr, silent := silentRelay(t, srv.addr)
	s := shellTo(t, SSHConfig{Key: key}, Host{Name: "pve1", SSH: addr, HostKey: ssh.FingerprintSHA256(srv.key)})
	s.keepAliveInterval, s.keepAliveTimeout = 10*time.Millisecond, 300*time.Millisecond
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		_, err := s.Run(ctx, Command{Argv: []string{"apt-get", "dist-upgrade"}})
		ended <- err
	}()
	<-srv.seen
	select {
	case err := <-ended:
		t.Fatalf("a command that takes its time was given up: %v", err)
	case <-time.After(600 * time.Millisecond):
	}
	silent.Store(true)
	var lost *LostError
	if err := <-ended; !errors.As(err, &lost) || !strings.Contains(err.Error(), "the node hangs") {
		t.Errorf("%v; want a LostError that says that it hangs", err)
	}
}
