//go:build cgo && !goceph

package ceph

/*
#cgo LDFLAGS: -ldl
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <rados/librados.h>

// qr_rados has pointers to the functions of librados, with the types from librados.h.
typedef struct {
	__typeof__(rados_create2) *create;
	__typeof__(rados_conf_read_file) *read_conf;
	__typeof__(rados_conf_set) *set_option;
	__typeof__(rados_connect) *connect;
	__typeof__(rados_mon_command) *mon_command;
	__typeof__(rados_cluster_fsid) *fsid;
	__typeof__(rados_shutdown) *shutdown;
	__typeof__(rados_buffer_free) *free_buffer;
	char error[512]; // the message of dlerror; empty if the library and all functions were found
} qr_rados;

static void *qr_check(qr_rados *r, void *found) {
	if (found == NULL) snprintf(r->error, sizeof r->error, "%s", dlerror());
	return found;
}

static void *qr_find_functions(void *result) {
	qr_rados *r = result;
	void *library = qr_check(r, dlopen("librados.so.2", RTLD_LAZY | RTLD_GLOBAL));
	if (library == NULL) return NULL;
	r->create = qr_check(r, dlsym(library, "rados_create2"));
	r->read_conf = qr_check(r, dlsym(library, "rados_conf_read_file"));
	r->set_option = qr_check(r, dlsym(library, "rados_conf_set"));
	r->connect = qr_check(r, dlsym(library, "rados_connect"));
	r->mon_command = qr_check(r, dlsym(library, "rados_mon_command"));
	r->fsid = qr_check(r, dlsym(library, "rados_cluster_fsid"));
	r->shutdown = qr_check(r, dlsym(library, "rados_shutdown"));
	r->free_buffer = qr_check(r, dlsym(library, "rados_buffer_free"));
	return NULL;
}

// qr_load loads librados in a temporary thread. The initializers of the library touch 1 MiB of stack, and this memory is freed only when
// the thread ends.
static int qr_load(qr_rados *r) {
	pthread_attr_t attributes;
	pthread_t thread;
	int e = pthread_attr_init(&attributes);
	if (e != 0) return e;
	e = pthread_attr_setstacksize(&attributes, 8 << 20); // the usual stack size of a main thread
	if (e == 0) e = pthread_create(&thread, &attributes, qr_find_functions, r);
	if (e == 0) e = pthread_join(thread, NULL);
	pthread_attr_destroy(&attributes);
	return e;
}

// These wrappers exist because Go cannot call a pointer to a C function.
static int qr_create(qr_rados *r, rados_t *c, char *cluster, char *user) { return r->create(c, cluster, user, 0); }
static int qr_read_conf(qr_rados *r, rados_t c, char *path) { return r->read_conf(c, path); }
static int qr_set_option(qr_rados *r, rados_t c, char *name, char *value) { return r->set_option(c, name, value); }
static int qr_connect(qr_rados *r, rados_t c) { return r->connect(c); }
static int qr_fsid(qr_rados *r, rados_t c, char *text, size_t size) { return r->fsid(c, text, size); }
static void qr_shutdown(qr_rados *r, rados_t c) { r->shutdown(c); }
static void qr_free_buffer(qr_rados *r, char *buffer) { r->free_buffer(buffer); }
static int qr_mon_command(qr_rados *r, rados_t c, const char *command, char **answer, size_t *answer_length, char **status, size_t *status_length) {
	return r->mon_command(c, &command, 1, NULL, 0, answer, answer_length, status, status_length);
}
*/
import "C"

import (
	"fmt"
	"unsafe"
)

// libradosHandle calls the functions of librados.h.
type libradosHandle struct {
	library *C.qr_rados
	cluster C.rados_t
}

// loadLibrados loads librados with dlopen, unless the process has already loaded it. The library is never unloaded.
//
// The program is not linked against librados, because that would cost 3 MiB of memory in each process, even in one that never connects to
// Ceph.
func loadLibrados() (*C.qr_rados, error) {
	library := new(C.qr_rados)
	if err := resultError(int(C.qr_load(library))); err != nil {
		return nil, err
	}
	if text := C.GoString(&library.error[0]); text != "" {
		return nil, fmt.Errorf("%w: %s", errNoLibrary, text)
	}
	return library, nil
}

// newHandle returns a handle for a user such as client.quorate.
func newHandle(clusterName, user string) (handle, error) {
	library, err := loadLibrados()
	if err != nil {
		return nil, err
	}
	cName, cUser := C.CString(clusterName), C.CString(user)
	defer freeString(cName)
	defer freeString(cUser)
	var cluster C.rados_t
	if err := resultError(int(C.qr_create(library, &cluster, cName, cUser))); err != nil {
		return nil, err
	}
	return libradosHandle{library, cluster}, nil
}

func (h libradosHandle) readConf(path string) error {
	cPath := C.CString(path)
	defer freeString(cPath)
	return resultError(int(C.qr_read_conf(h.library, h.cluster, cPath)))
}

func (h libradosHandle) setOption(name, value string) error {
	cName, cValue := C.CString(name), C.CString(value)
	defer freeString(cName)
	defer freeString(cValue)
	return resultError(int(C.qr_set_option(h.library, h.cluster, cName, cValue)))
}

func (h libradosHandle) connect() error {
	return resultError(int(C.qr_connect(h.library, h.cluster)))
}

func (h libradosHandle) monCommand(command []byte) ([]byte, string, error) {
	cCommand := C.CString(string(command))
	defer freeString(cCommand)
	var answer, status *C.char
	var answerLength, statusLength C.size_t
	result := C.qr_mon_command(h.library, h.cluster, cCommand, &answer, &answerLength, &status, &statusLength)
	// librados can allocate both buffers even if the command fails, so they are always taken and freed.
	return h.takeBuffer(answer, answerLength), string(h.takeBuffer(status, statusLength)), resultError(int(result))
}

func (h libradosHandle) fsid() (string, error) {
	var text [37]C.char // a UUID and the final zero
	if length := C.qr_fsid(h.library, h.cluster, &text[0], C.size_t(len(text))); length < 0 {
		return "", resultError(int(length))
	}
	return C.GoString(&text[0]), nil
}

func (h libradosHandle) free() { C.qr_shutdown(h.library, h.cluster) }

// takeBuffer copies a buffer that librados has allocated, and frees it.
func (h libradosHandle) takeBuffer(buffer *C.char, length C.size_t) []byte {
	if buffer == nil {
		return nil
	}
	defer C.qr_free_buffer(h.library, buffer)
	return C.GoBytes(unsafe.Pointer(buffer), C.int(length))
}

func freeString(s *C.char) { C.free(unsafe.Pointer(s)) }
