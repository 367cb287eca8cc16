//go:build !cgo || !goceph

package ceph

import (
	"bytes"
	"fmt"
	"runtime"
	"syscall"
	"unsafe"

	"github.com/quorate/quorate/internal/source/clib"
)

// radosCluster is rados_t, a pointer into the memory of librados.
type radosCluster uintptr

// librados has the functions of librados.h that a handle calls.
type librados struct {
	create     func(cluster *radosCluster, clusterName, user string, flags uint64) int32
	readConf   func(cluster radosCluster, path string) int32
	setOption  func(cluster radosCluster, name, value string) int32
	connect    func(cluster radosCluster) int32
	fsid       func(cluster radosCluster, text *byte, size uint64) int32
	shutdown   func(cluster radosCluster)
	freeBuffer func(buffer *byte)
	monCommand func(cluster radosCluster, commands **byte, commandCount uint64, input *byte, inputSize uint64,
		answer **byte, answerSize *uint64, status **byte, statusSize *uint64) int32
}

func (l *librados) library() clib.Library {
	return clib.Library{File: "librados.so.2", Package: "librados2", Functions: []clib.Function{
		clib.Func("rados_create2", &l.create),
		clib.Func("rados_conf_read_file", &l.readConf),
		clib.Func("rados_conf_set", &l.setOption),
		clib.Func("rados_connect", &l.connect),
		clib.Func("rados_cluster_fsid", &l.fsid),
		clib.Func("rados_shutdown", &l.shutdown),
		clib.Func("rados_buffer_free", &l.freeBuffer),
		clib.Func("rados_mon_command", &l.monCommand),
	}}
}

// libradosHandle calls librados directly.
type libradosHandle struct {
	lib     *librados
	cluster radosCluster
}

// newHandle returns a handle for a user such as client.quorate. librados is not loaded earlier, because it costs 3 MiB of memory.
func newHandle(clusterName, user string) (handle, error) {
	lib := new(librados)
	if err := lib.library().Load(); err != nil {
		return nil, fmt.Errorf("%w: %w", errNoLibrary, err)
	}

	var cluster radosCluster
	if err := resultError(int(lib.create(&cluster, clusterName, user, 0))); err != nil {
		return nil, err
	}
	return libradosHandle{lib, cluster}, nil
}

func (h libradosHandle) readConf(path string) error {
	return resultError(int(h.lib.readConf(h.cluster, path)))
}

func (h libradosHandle) setOption(name, value string) error {
	return resultError(int(h.lib.setOption(h.cluster, name, value)))
}

func (h libradosHandle) connect() error { return resultError(int(h.lib.connect(h.cluster))) }

func (h libradosHandle) monCommand(command []byte) ([]byte, string, error) {
	text, err := syscall.BytePtrFromString(string(command))
	if err != nil {
		return nil, "", err
	}

	// librados gets a pointer to this pointer, and Go allows that only for pinned memory.
	var pinner runtime.Pinner
	pinner.Pin(text)
	defer pinner.Unpin()

	var answer, status *byte
	var answerSize, statusSize uint64
	result := h.lib.monCommand(h.cluster, &text, 1, nil, 0, &answer, &answerSize, &status, &statusSize)

	// librados can allocate both buffers even if the command fails, so they are always taken and freed.
	return h.takeBuffer(answer, answerSize), string(h.takeBuffer(status, statusSize)), resultError(int(result))
}

func (h libradosHandle) fsid() (string, error) {
	var text [37]byte // a UUID and the final zero
	length := h.lib.fsid(h.cluster, &text[0], uint64(len(text)))
	if length < 0 {
		return "", resultError(int(length))
	}

	uuid, _, _ := bytes.Cut(text[:], []byte{0})
	return string(uuid), nil
}

func (h libradosHandle) free() { h.lib.shutdown(h.cluster) }

// takeBuffer copies a buffer that librados has allocated, and frees it.
func (h libradosHandle) takeBuffer(buffer *byte, size uint64) []byte {
	if buffer == nil {
		return nil
	}
	defer h.lib.freeBuffer(buffer)
	return bytes.Clone(unsafe.Slice(buffer, size))
}
