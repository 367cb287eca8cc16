//go:build cgo

package corosync

/*
#cgo LDFLAGS: -lcmap -lquorum -lvotequorum
#include <stdlib.h>
#include <string.h>
#include <corosync/cmap.h>
#include <corosync/quorum.h>
#include <corosync/votequorum.h>

// qr_view has the last quorum notification. It must be in C memory, because the library keeps a pointer to it.
typedef struct {
	uint32_t seen, quorate, leader;
	uint64_t seq;
} qr_view;

static void qr_on_quorum(quorum_handle_t h, uint32_t quorate, struct quorum_ring_id ring,
		uint32_t len, const uint32_t *members) {
	const void *ctx = NULL;
	if (quorum_context_get(h, &ctx) != CS_OK || ctx == NULL) return;
	qr_view *v = (qr_view *)ctx;
	v->seen = 1;
	v->quorate = quorate;
	v->leader = ring.nodeid;
	v->seq = ring.seq;
}

// This callback does nothing, but it must be set: without it, the library does not deliver the quorum notifications either.
static void qr_on_nodelist(quorum_handle_t h, struct quorum_ring_id ring, uint32_t n, const uint32_t *l,
		uint32_t jn, const uint32_t *j, uint32_t ln, const uint32_t *lf) {
	(void)h; (void)ring; (void)n; (void)l; (void)jn; (void)j; (void)ln; (void)lf;
}

static int qr_open_quorum(quorum_handle_t *h, qr_view *v) {
	quorum_model_v1_data_t d;
	uint32_t type = 0;
	memset(&d, 0, sizeof d);
	d.model = QUORUM_MODEL_V1;
	d.quorum_notify_fn = qr_on_quorum;
	d.nodelist_notify_fn = qr_on_nodelist;
	return quorum_model_initialize(h, QUORUM_MODEL_V1, (quorum_model_data_t *)&d, &type, v);
}

// qr_read_quorum requests a quorum notification and stores it in v. If none is delivered, it asks only whether the node has quorum, and
// leaves v->seen at 0.
static int qr_read_quorum(quorum_handle_t h, qr_view *v) {
	v->seen = 0;
	int e = quorum_trackstart(h, CS_TRACK_CURRENT);
	if (e != CS_OK) return e;
	e = quorum_dispatch(h, CS_DISPATCH_ALL);
	if (e != CS_OK || v->seen) return e;
	int quorate = 0;
	e = quorum_getquorate(h, &quorate);
	v->quorate = quorate != 0;
	return e;
}
*/
import "C"

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"unsafe"
)

// A connection implements daemon with the C libraries of corosync. It has four IPC connections, which stay open.
type connection struct {
	view       *C.qr_view
	quorumH    C.quorum_handle_t
	votequorum C.votequorum_handle_t
	maps       [2]C.cmap_handle_t // by keyMap
	closers    []func()           // one for each resource that is open, in the order of opening
}

func openDaemon() (daemon, error) {
	c := &connection{view: (*C.qr_view)(C.calloc(1, C.sizeof_qr_view))}
	c.closers = append(c.closers, func() { C.free(unsafe.Pointer(c.view)) })
	steps := []struct {
		call  string
		open  func() C.int
		close func()
	}{
		{"quorum_model_initialize",
			func() C.int { return C.qr_open_quorum(&c.quorumH, c.view) },
			func() { C.quorum_finalize(c.quorumH) }},
		{"votequorum_initialize",
			func() C.int { return C.int(C.votequorum_initialize(&c.votequorum, nil)) },
			func() { C.votequorum_finalize(c.votequorum) }},
		{"cmap_initialize",
			func() C.int { return C.int(C.cmap_initialize(&c.maps[configMap])) },
			func() { C.cmap_finalize(c.maps[configMap]) }},
		{"cmap_initialize_map(stats)",
			func() C.int { return C.int(C.cmap_initialize_map(&c.maps[statsMap], C.CMAP_MAP_STATS)) },
			func() { C.cmap_finalize(c.maps[statsMap]) }},
	}

	for _, s := range steps {
		if err := csCheck(s.call, int(s.open())); err != nil {
			c.close()
			return nil, err
		}
		c.closers = append(c.closers, s.close)
	}
	return c, nil
}

func (c *connection) close() {
	for _, f := range slices.Backward(c.closers) {
		f()
	}
	c.closers = nil
}

func (c *connection) quorum() (quorumView, error) {
	if err := csCheck("quorum_trackstart", int(C.qr_read_quorum(c.quorumH, c.view))); err != nil {
		return quorumView{}, err
	}
	v := quorumView{quorate: c.view.quorate != 0}
	if c.view.seen != 0 {
		v.ring = Some(Ring{LeaderID: uint32(c.view.leader), Sequence: uint64(c.view.seq)})
	}
	return v, nil
}

func (c *connection) votes(nodeIDs []uint32) ([]voteInfo, error) {
	out := make([]voteInfo, len(nodeIDs))
	var r C.struct_votequorum_info
	for i, id := range nodeIDs {
		e := C.votequorum_getinfo(c.votequorum, C.uint(id), &r)
		if e == C.CS_ERR_NOT_EXIST {
			continue
		}
		if err := csCheck("votequorum_getinfo", int(e)); err != nil {
			return nil, err
		}
		out[i] = voteInfo{
			known: true, member: r.node_state == C.VOTEQUORUM_NODESTATE_MEMBER,
			votes: uint32(r.node_votes), expected: uint32(r.node_expected_votes),
			highestExpected: uint32(r.highest_expected), total: uint32(r.total_votes),
			quorum: uint32(r.quorum), flags: uint32(r.flags), qdeviceVotes: uint32(r.qdevice_votes),
		}
	}
	return out, nil
}

// maxValue is the size of the longest value that is read, in bytes.
const maxValue = 256

func (c *connection) get(m keyMap, keys []string) ([]value, error) {
	out := make([]value, len(keys))
	var (
		name []byte
		raw  [maxValue]byte
		size C.size_t
		kind C.cmap_value_types_t
	)

	for i, key := range keys {
		name = append(name[:0], key...)
		name = append(name, 0) // the end of a C string
		size = maxValue        // cmap_get replaces it with the size of the value
		e := C.cmap_get(c.maps[m], (*C.char)(unsafe.Pointer(&name[0])), unsafe.Pointer(&raw[0]), &size, &kind)
		if e == C.CS_ERR_NOT_EXIST || e == C.CS_ERR_INVALID_PARAM { // the key is missing, or its value is too long
			continue
		}
		if err := csCheck("cmap_get", int(e)); err != nil {
			return nil, err
		}
		out[i] = toValue(kind, raw[:size])
	}
	return out, nil
}

// toValue decodes a raw cmap value. cmap uses the byte order of the machine, which is little-endian on amd64 and arm64. Integers are
// decoded as unsigned, because this package reads no key with a signed type.
func toValue(kind C.cmap_value_types_t, raw []byte) value {
	switch kind {
	case C.CMAP_VALUETYPE_FLOAT:
		return value{kind: float, f: float64(math.Float32frombits(binary.LittleEndian.Uint32(raw)))}
	case C.CMAP_VALUETYPE_STRING:
		s, _, _ := bytes.Cut(raw, []byte{0})
		return value{kind: text, s: string(s)}
	}
	var n [8]byte
	copy(n[:], raw)
	return value{kind: number, n: binary.LittleEndian.Uint64(n[:])}
}
