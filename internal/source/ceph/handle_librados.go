//go:build cgo && !goceph

package ceph

/*
#cgo LDFLAGS: -lrados
#include <stdlib.h>
#include <rados/librados.h>
*/
import "C"

import "unsafe"

// libradosHandle calls the functions of librados.h.
type libradosHandle struct {
	cluster C.rados_t
}

// newHandle returns a handle for a user such as client.quorate.
func newHandle(clusterName, user string) (handle, error) {
	cName, cUser := C.CString(clusterName), C.CString(user)
	defer freeString(cName)
	defer freeString(cUser)
	var cluster C.rados_t
	if err := resultError(int(C.rados_create2(&cluster, cName, cUser, 0))); err != nil {
		return nil, err
	}
	return libradosHandle{cluster}, nil
}

func (h libradosHandle) readConf(path string) error {
	cPath := C.CString(path)
	defer freeString(cPath)
	return resultError(int(C.rados_conf_read_file(h.cluster, cPath)))
}

func (h libradosHandle) setOption(name, value string) error {
	cName, cValue := C.CString(name), C.CString(value)
	defer freeString(cName)
	defer freeString(cValue)
	return resultError(int(C.rados_conf_set(h.cluster, cName, cValue)))
}

func (h libradosHandle) connect() error {
	return resultError(int(C.rados_connect(h.cluster)))
}

func (h libradosHandle) monCommand(command []byte) ([]byte, string, error) {
	cCommand := C.CString(string(command))
	defer freeString(cCommand)
	var answer, status *C.char
	var answerLength, statusLength C.size_t
	result := C.rados_mon_command(h.cluster, &cCommand, 1, nil, 0, &answer, &answerLength, &status, &statusLength)
	// The library fills both buffers also after an error.
	return takeBuffer(answer, answerLength), string(takeBuffer(status, statusLength)), resultError(int(result))
}

func (h libradosHandle) fsid() (string, error) {
	var text [37]C.char // a UUID and the final zero
	if length := C.rados_cluster_fsid(h.cluster, &text[0], C.size_t(len(text))); length < 0 {
		return "", resultError(int(length))
	}
	return C.GoString(&text[0]), nil
}

func (h libradosHandle) free() { C.rados_shutdown(h.cluster) }

// takeBuffer copies a buffer that librados has allocated, and frees it.
func takeBuffer(buffer *C.char, length C.size_t) []byte {
	if buffer == nil {
		return nil
	}
	defer C.rados_buffer_free(buffer)
	return C.GoBytes(unsafe.Pointer(buffer), C.int(length))
}

func freeString(s *C.char) { C.free(unsafe.Pointer(s)) }
