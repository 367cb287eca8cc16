package corosync

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
	"unsafe"
)

// A connection implements daemon with the C libraries of corosync. It has four IPC connections, which stay open.
type connection struct {
	lib        *functions
	quorumH    csHandle
	votequorum csHandle
	maps       [2]csHandle // by keyMap
	closers    []func()    // one for each resource that is open, in the order of opening
}

func openDaemon() (daemon, error) {
	lib, err := loadFunctions()
	if err != nil {
		return nil, err
	}

	c := &connection{lib: lib}
	openQuorum := func(h *csHandle) csResult {
		model := notifications().model // the library copies it
		var quorumType uint32
		return lib.quorumInitialize(h, quorumModelV1, unsafe.Pointer(&model), &quorumType, 0)
	}
	openVotequorum := func(h *csHandle) csResult { return lib.votequorumInitialize(h, 0) }
	openStats := func(h *csHandle) csResult { return lib.cmapInitializeMap(h, cmapMapStats) }

	for _, step := range []struct {
		call   string
		handle *csHandle
		open   func(*csHandle) csResult
		close  func(csHandle) csResult
	}{
		{"quorum_model_initialize", &c.quorumH, openQuorum, lib.quorumFinalize},
		{"votequorum_initialize", &c.votequorum, openVotequorum, lib.votequorumFinalize},
		{"cmap_initialize", &c.maps[configMap], lib.cmapInitialize, lib.cmapFinalize},
		{"cmap_initialize_map(stats)", &c.maps[statsMap], openStats, lib.cmapFinalize},
	} {
		if err := csCheck(step.call, int(step.open(step.handle))); err != nil {
			c.close()
			return nil, err
		}
		c.closers = append(c.closers, func() { step.close(*step.handle) })
	}
	return c, nil
}

func (c *connection) close() {
	for _, f := range slices.Backward(c.closers) {
		f()
	}
	c.closers = nil
}

// quorum requests a quorum notification. If none is delivered, it asks only whether the node has quorum.
func (c *connection) quorum() (quorumView, error) {
	if err := csCheck("quorum_trackstart", int(c.lib.quorumTrackStart(c.quorumH, csTrackCurrent))); err != nil {
		return quorumView{}, err
	}

	err := csCheck("quorum_dispatch", int(c.lib.quorumDispatch(c.quorumH, csDispatchAll)))
	view, isDelivered := notifications().take(c.quorumH) // also after an error, so that no old notification stays
	if err != nil {
		return quorumView{}, err
	}
	if isDelivered {
		return view, nil
	}

	var quorate int32
	if err := csCheck("quorum_getquorate", int(c.lib.quorumGetQuorate(c.quorumH, &quorate))); err != nil {
		return quorumView{}, err
	}
	return quorumView{quorate: quorate != 0}, nil
}

func (c *connection) votes(nodeIDs []uint32) ([]voteInfo, error) {
	out := make([]voteInfo, len(nodeIDs))
	var r votequorumInfo
	for i, id := range nodeIDs {
		e := c.lib.votequorumGetInfo(c.votequorum, id, &r)
		if e == csErrNotExist {
			continue
		}
		if err := csCheck("votequorum_getinfo", int(e)); err != nil {
			return nil, err
		}
		out[i] = voteInfo{
			known: true, member: r.state == votequorumNodeStateMember,
			votes: r.votes, expected: r.expected,
			highestExpected: r.highestExpected, total: r.total,
			quorum: r.quorum, flags: r.flags, qdeviceVotes: r.qdeviceVotes,
		}
	}
	return out, nil
}

// maxValue is the size of the longest value that is read, in bytes.
const maxValue = 256

func (c *connection) get(m keyMap, keys []string) ([]value, error) {
	out := make([]value, len(keys))
	var (
		raw  [maxValue]byte
		size uint64
		kind valueType
	)

	for i, key := range keys {
		size = maxValue // cmap_get replaces it with the size of the value
		e := c.lib.cmapGet(c.maps[m], key, unsafe.Pointer(&raw[0]), &size, &kind)
		if e == csErrNotExist || e == csErrInvalidParam { // the key is missing, or its value is too long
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
func toValue(kind valueType, raw []byte) value {
	switch kind {
	case cmapValueTypeFloat:
		return value{kind: float, f: float64(math.Float32frombits(binary.LittleEndian.Uint32(raw)))}
	case cmapValueTypeString:
		s, _, _ := bytes.Cut(raw, []byte{0})
		return value{kind: text, s: string(s)}
	}
	var n [8]byte
	copy(n[:], raw)
	return value{kind: number, n: binary.LittleEndian.Uint64(n[:])}
}
