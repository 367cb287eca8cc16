package ceph

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"syscall"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/clib"
)

// radosConn is a connection of librados.
type radosConn struct {
	mu     sync.RWMutex // Close waits for running commands, because it frees memory that they use
	handle handle       // nil after Close
}

// dialRados connects to the monitors.
func dialRados(a Access) (conn, error) {
	h, err := newHandle(a.Cluster, "client."+a.User)
	if errors.Is(err, clib.ErrNotBuilt) {
		return nil, newError(ErrNotBuilt, nil, "this program was built without Ceph support: use the Debian package")
	}
	if errors.Is(err, errNoLibrary) {
		return nil, newError(ErrNoLibrary, nil, "%v", err)
	}
	if err != nil {
		return nil, newError(ErrNotConnected, err, "librados: create client.%s", a.User)
	}
	if err := connectHandle(h, a); err != nil {
		h.free()
		return nil, err
	}
	return &radosConn{handle: h}, nil
}

// connectHandle configures a new handle and connects it.
func connectHandle(h handle, a Access) error {
	if err := readConf(h, a.Conf); err != nil {
		return newError(ErrConf, err, "librados cannot read %s", a.ConfFile)
	}

	for _, option := range [][2]string{
		{"client_mount_timeout", fmt.Sprint(connectTimeout.Seconds())}, // the time limit for connecting, not for commands
		{"rados_mon_op_timeout", fmt.Sprint(commandTimeout.Seconds())}, // the time limit for all commands, including those for the manager
		// These four options make librados notice a hung monitor within seconds, and switch to another monitor.
		{"mon_client_ping_interval", "1"},
		{"mon_client_ping_timeout", "2"},
		{"mon_client_hunt_interval", "1"},
		{"mon_client_hunt_interval_max_multiple", "1"},
		{"log_to_stderr", "false"},
		{"err_to_stderr", "false"},
		{"admin_socket", ""},
		{"log_file", ""},
		{"keyring", ""}, // this process may have no permission to read the keyring, so the key is set below
	} {
		if err := h.setOption(option[0], option[1]); err != nil {
			return newError(ErrConf, err, "librados: set %s to %s", option[0], option[1])
		}
	}
	saveMemory(h)

	if a.Key != "" {
		if err := h.setOption("key", a.Key); err != nil {
			return newError(ErrKeyring, nil, "librados rejects the key of client.%s", a.User)
		}
	}

	if err := h.connect(); err != nil {
		switch errorNumber(err) {
		case syscall.EACCES, syscall.EPERM, syscall.ENOENT:
			return newError(ErrRefused, err, "the monitors refuse client.%s: compare its key and caps with `ceph auth get client.%s`", a.User, a.User)
		case syscall.ETIMEDOUT:
			return newError(ErrTimeout, nil, "no monitor in quorum answered within %s", connectTimeout)
		}
		return newError(ErrNotConnected, err, "connect to the monitors")
	}
	return nil
}

// saveMemory sets options that reduce the memory use of librados. They are not essential, so errors are ignored.
func saveMemory(h handle) {
	_ = h.setOption("ms_async_op_threads", "1") // the default is three threads, each with its own buffers
	// librados keeps its last debug lines in memory even without a log file. The level 0/0 turns this off.
	for _, option := range []string{"debug_auth", "debug_monc", "debug_rados"} {
		_ = h.setOption(option, "0/0")
	}
}

// readConf passes the text of ceph.conf to librados through a file in memory, because this process may have no permission to read the
// real file.
func readConf(h handle, text []byte) error {
	f, err := source.NewMemFile(text)
	if err != nil {
		return err
	}
	defer f.Close()
	return h.readConf(f.Name())
}

// errorNumber returns the number in an error of a handle, 0 if there is none.
func errorNumber(err error) syscall.Errno {
	number, _ := errors.AsType[syscall.Errno](err)
	return number
}

// Send implements Commander.
//
// Commands for the manager are also sent to a monitor, which forwards them. That takes less than 1 ms longer. The direct call,
// rados_mgr_command, is not used because it crashes the process if the manager answers after the timeout: librados then writes the answer
// to memory that is no longer valid (seen with librados 16.2.15).
func (r *radosConn) Send(c Command) ([]byte, error) {
	text, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	if r.handle == nil {
		return nil, commandError(c.Prefix, syscall.ENOTCONN, "")
	}
	answer, info, err := r.handle.monCommand(text)
	if err != nil {
		return nil, commandError(c.Prefix, errorNumber(err), info)
	}
	return answer, nil
}

func (r *radosConn) FSID() (string, error) { return r.handle.fsid() }

func (r *radosConn) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.handle.free()
	r.handle = nil
}
