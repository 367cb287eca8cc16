package nodes

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/quorate/quorate/internal/test/testkit"
)

// An sshd is Debian's own SSH server, on loopback.
type sshd struct {
	t    *testing.T
	dir  string
	addr string
	cmd  *exec.Cmd
}

// newSSHD lets one key in. An address that sends a wrong one is shut out for a minute, where the release can do that.
func newSSHD(t *testing.T, client ssh.PublicKey) *sshd {
	t.Helper()
	const program = "/usr/sbin/sshd" // it wants its whole path
	testkit.Program(t, program, "openssh-server")
	if os.Getuid() == 0 { // made by the service otherwise
		if err := os.MkdirAll("/run/sshd", 0o755); err != nil {
			t.Skip(err)
		}
	}
	s := &sshd{t: t, dir: t.TempDir(), addr: testkit.Address(t)}
	_, port, _ := net.SplitHostPort(s.addr)
	s.write("authorized_keys", ssh.MarshalAuthorizedKey(client))
	conf := fmt.Sprintf("ListenAddress 127.0.0.1\nPort %s\nHostKey %s/host\nAuthorizedKeysFile %s/authorized_keys\nStrictModes no\nUsePAM no\nPidFile none\nLogLevel VERBOSE\nPermitRootLogin yes\nSetEnv HOME=%s\n",
		port, s.dir, s.dir, s.dir) // another home: what people have in their .bashrc takes its time
	s.write("conf", []byte(conf+"PerSourcePenalties authfail:60s min:1s\n"))
	s.newHostKey()
	if exec.Command(program, "-t", "-f", s.dir+"/conf").Run() != nil {
		s.write("conf", []byte(conf)) // older than 9.8
	}
	s.start()
	t.Cleanup(s.stop)
	return s
}

func (s *sshd) write(name string, data []byte) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), data, 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// newHostKey is what a machine has after it was installed. It returns the fingerprint.
func (s *sshd) newHostKey() string {
	s.t.Helper()
	private, public := newSSHKey(s.t)
	s.write("host", private)
	return ssh.FingerprintSHA256(public)
}

func (s *sshd) start() {
	s.t.Helper()
	log, err := os.OpenFile(s.dir+"/log", os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		s.t.Fatal(err)
	}
	defer log.Close()
	const ready = "Server listening"
	had := strings.Count(s.log(), ready)
	s.cmd = exec.Command("/usr/sbin/sshd", "-D", "-e", "-f", s.dir+"/conf")
	s.cmd.Stderr = log
	if err := s.cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	poll := testkit.Poll{Every: 20 * time.Millisecond, Limit: 20 * time.Second}
	if !poll.Wait(func() bool { return strings.Count(s.log(), ready) != had }) {
		s.t.Fatalf("sshd does not listen:\n%s", s.log())
	}
}

func (s *sshd) stop() {
	_ = s.cmd.Process.Kill()
	_ = s.cmd.Wait()
}

func (s *sshd) log() string {
	b, err := os.ReadFile(s.dir + "/log")
	if err != nil {
		s.t.Error(err)
	}
	return string(b)
}

// connections is how many it has seen, those that it refused at once as well.
func (s *sshd) connections() int {
	return strings.Count(s.log(), "Connection from ") + strings.Count(s.log(), "drop connection")
}

// ask runs commands, side by side, as a new run of the program.
func (s *sshd) ask(key []byte, confirm func([]HostKey) error) error {
	s.t.Helper()
	f, err := NewFleet(FleetConfig{Hosts: []Host{{Name: "pve1", SSH: s.addr}}, Via: ViaSSH, Confirm: confirm,
		SSH: SSHConfig{User: userName(), Key: key, KnownHosts: []string{s.dir + "/known_hosts"}}})
	if err != nil {
		s.t.Fatal(err)
	}
	defer f.Close()
	errs := make([]error, 2*sshMaxSessions)
	var wg sync.WaitGroup
	for i := range errs {
		wg.Go(func() {
			out, err := f.Shell("pve1").Run(s.t.Context(), Command{Argv: []string{"echo", "it's", fmt.Sprint(i)}})
			if errs[i] = err; err == nil && out.Stdout != fmt.Sprintf("it's %d\n", i) {
				errs[i] = fmt.Errorf("command %d said %q", i, out.Stdout)
			}
		})
	}
	wg.Wait()
	return errors.Join(errs...)
}

func TestARealSSHServerSeesOneConnectionOfARunAndIsBelievedOnce(t *testing.T) {
	key, pub := newSSHKey(t)
	s := newSSHD(t, pub)
	var shown []HostKey
	confirm := func(k []HostKey) error { shown = append(shown, k...); return nil }
	for run := 1; run <= 2; run++ {
		if err := s.ask(key, confirm); err != nil {
			t.Fatalf("run %d: %v\n%s", run, err, s.log())
		}
		if n := s.connections(); n != run {
			t.Errorf("%d connections after %d runs:\n%s", n, run, s.log())
		}
	}
	if len(shown) != 1 || shown[0].Type != ssh.KeyAlgoED25519 {
		t.Errorf("asked about %+v, want one key once", shown)
	}

	s.stop()
	other := s.newHostKey()
	s.start()
	err := s.ask(key, confirm)
	var wrong *HostKeyError
	if !errors.As(err, &wrong) || wrong.Got != other || wrong.Want != shown[0].Fingerprint || len(shown) != 1 {
		t.Errorf("another machine at that address: %v", err)
	}
	if strings.Count(s.log(), "Accepted publickey") != 2 {
		t.Errorf("it was logged in to:\n%s", s.log())
	}
}

func TestARealSSHServerIsNotAskedAgainAfterItRefused(t *testing.T) {
	_, pub := newSSHKey(t)
	wrong, _ := newSSHKey(t)
	s := newSSHD(t, pub)
	var refused *LoginError
	if err := s.ask(wrong, func([]HostKey) error { return nil }); !errors.As(err, &refused) || Passing(err) {
		t.Errorf("a key that is not let in: %v", err)
	}
	if n := s.connections(); n != 1 {
		t.Errorf("%d connections; OpenSSH shuts out whoever comes again:\n%s", n, s.log())
	}
}
