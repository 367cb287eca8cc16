package vm

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
)

// loginTimeout ends a login that QEMU has accepted during a boot, and never passes on.
const loginTimeout = time.Minute

// A Result is the end of a script.
type Result struct {
	Code           int
	Stdout, Stderr string
}

// Run runs a script of bash as root, and returns its output. A command that fails ends the test.
func (m *Machine) Run(t testing.TB, script string) string {
	t.Helper()
	return m.runWithInput(t, script, "")
}

// WriteFile writes a file in the machine, and makes its directory.
func (m *Machine) WriteFile(t testing.TB, path string, content []byte) {
	t.Helper()
	m.runWithInput(t, fmt.Sprintf("install -D --mode=644 /dev/stdin %q", path), string(content))
}

// Record is Run. If QUORATE_VM_RECORD is set, it also writes the output to a file of the host, as a fixture for the quick tests.
func (m *Machine) Record(t testing.TB, file, script string) string {
	t.Helper()
	out := m.Run(t, script)
	if os.Getenv("QUORATE_VM_RECORD") != "" {
		check(t, os.MkdirAll(filepath.Dir(file), 0o755))
		check(t, os.WriteFile(file, []byte(out), 0o644))
	}
	return out
}

func (m *Machine) runWithInput(t testing.TB, script, stdin string) string {
	t.Helper()
	// The context of the test has ended when its cleanups run.
	result, err := m.Try(context.WithoutCancel(t.Context()), "set -eo pipefail\n"+script, stdin)
	if err != nil {
		t.Fatalf("%s\n%v", script, err)
	}
	if result.Code != 0 {
		t.Fatalf("%s\nexit status %d\n%s%s", script, result.Code, result.Stdout, result.Stderr)
	}
	return result.Stdout
}

// Try runs a script of bash as root, without `set -e`. An error means that the script has no exit status.
func (m *Machine) Try(ctx context.Context, script, stdin string) (Result, error) {
	client := m.client
	// Only the end of the connection ends a session with a machine that hangs.
	defer time.AfterFunc(stepTimeout, func() { _ = client.Close() }).Stop()

	session, err := client.NewSession()
	if err != nil {
		return Result{}, fmt.Errorf("open an SSH session: %w", err)
	}
	defer session.Close()
	defer context.AfterFunc(ctx, func() { _ = session.Close() })()

	var stdout, stderr strings.Builder
	session.Stdin = strings.NewReader(stdin)
	session.Stdout = &stdout
	session.Stderr = &stderr
	err = session.Run(script)

	result := Result{Stdout: stdout.String(), Stderr: stderr.String()}
	if exit, ok := errors.AsType[*ssh.ExitError](err); ok {
		result.Code = exit.ExitStatus()
		return result, nil
	}
	return result, err
}

// connect waits for a login to another boot than the last one.
func (m *Machine) connect(t testing.TB) {
	t.Helper()
	Eventually(t, func() error {
		m.disconnect()
		bootID, err := m.login(t.Context())
		if err != nil {
			return fmt.Errorf("log in to the machine: %w", err)
		}
		if bootID == "" || bootID == m.bootID {
			return errors.New("the machine has not booted again")
		}
		m.bootID = bootID
		return nil
	})
}

func (m *Machine) login(ctx context.Context) (bootID string, err error) {
	conn, err := net.DialTimeout("tcp", m.sshAddress, loginTimeout)
	if err != nil {
		return "", err
	}
	defer time.AfterFunc(loginTimeout, func() { _ = conn.Close() }).Stop()

	secured, channels, requests, err := ssh.NewClientConn(conn, m.sshAddress, &ssh.ClientConfig{
		Config:          ssh.Config{Ciphers: []string{ssh.CipherChaCha20Poly1305}}, // the emulated CPU has no AES
		User:            "root",
		Auth:            []ssh.AuthMethod{ssh.PublicKeys(m.key)},
		HostKeyCallback: ssh.FixedHostKey(m.key.PublicKey()),
	})
	if err != nil {
		return "", err
	}
	m.client = ssh.NewClient(secured, channels, requests)

	result, err := m.Try(ctx, "cat /proc/sys/kernel/random/boot_id", "")
	return result.Stdout, err
}

func (m *Machine) disconnect() {
	if m.client != nil {
		_ = m.client.Close() // the machine may have ended the connection
	}
}
