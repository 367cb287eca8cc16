//go:build cgo && goceph

package ceph

import (
	"errors"
	"runtime"

	"github.com/ceph/go-ceph/rados"
)

// goCephHandle calls librados through go-ceph.
type goCephHandle struct {
	conn *rados.Conn
}

// newHandle returns a handle for a user such as client.quorate.
func newHandle(clusterName, user string) (handle, error) {
	conn, err := rados.NewConnWithClusterAndUser(clusterName, user)
	if err != nil {
		return nil, goCephError(err)
	}
	return &goCephHandle{conn}, nil
}

func (h *goCephHandle) readConf(path string) error { return goCephError(h.conn.ReadConfigFile(path)) }

func (h *goCephHandle) setOption(name, value string) error {
	return goCephError(h.conn.SetConfigOption(name, value))
}

func (h *goCephHandle) connect() error { return goCephError(h.conn.Connect()) }

func (h *goCephHandle) monCommand(command []byte) ([]byte, string, error) {
	answer, status, err := h.conn.MonCommand(command)
	return answer, status, goCephError(err)
}

func (h *goCephHandle) fsid() (string, error) {
	fsid, err := h.conn.GetFSID()
	return fsid, goCephError(err)
}

// free shuts the handle down and runs the garbage collector. The collection is needed for a handle that never connected: Shutdown of
// go-ceph then does nothing, and only the finalizer of the connection ends the threads of librados.
func (h *goCephHandle) free() {
	h.conn.Shutdown()
	h.conn = nil
	runtime.GC()
}

// goCephError converts an error of go-ceph into a syscall.Errno if it has an error code. It returns other errors unchanged.
func goCephError(err error) error {
	var coded interface{ ErrorCode() int }
	if errors.As(err, &coded) && coded.ErrorCode() != 0 {
		return resultError(coded.ErrorCode())
	}
	return err
}
