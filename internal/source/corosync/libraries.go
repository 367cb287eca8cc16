package corosync

import (
	"errors"
	"fmt"
	"structs"
	"unsafe"

	"github.com/quorate/quorate/internal/source/clib"
)

// The types of corosync's headers.
type (
	csHandle  uint64 // quorum_handle_t, votequorum_handle_t and cmap_handle_t
	csResult  int32  // cs_error_t
	valueType uint32 // cmap_value_types_t
)

// The constants of corosync's headers, with the same names.
const (
	csOK              = 1
	csErrLibrary      = 2
	csErrTryAgain     = 6
	csErrInvalidParam = 7
	csErrBadHandle    = 9
	csErrAccess       = 11
	csErrNotExist     = 12

	csTrackCurrent = 1
	csDispatchAll  = 2
	quorumModelV1  = 1

	votequorumNodeStateMember   = 1
	votequorumQDeviceMaxNameLen = 255

	cmapMapStats        = 1
	cmapValueTypeFloat  = 9
	cmapValueTypeString = 11
)

// quorumModel is quorum_model_v1_data_t.
type quorumModel struct {
	_          structs.HostLayout
	model      uint32  `c:"model"`
	onQuorum   uintptr `c:"quorum_notify_fn"`
	onNodelist uintptr `c:"nodelist_notify_fn"`
}

// votequorumInfo is struct votequorum_info.
type votequorumInfo struct {
	_               structs.HostLayout
	_               uint32 `c:"node_id"`
	state           uint32 `c:"node_state"`
	votes           uint32 `c:"node_votes"`
	expected        uint32 `c:"node_expected_votes"`
	highestExpected uint32 `c:"highest_expected"`
	total           uint32 `c:"total_votes"`
	quorum          uint32 `c:"quorum"`
	flags           uint32 `c:"flags"`
	qdeviceVotes    uint32 `c:"qdevice_votes"`

	_ [votequorumQDeviceMaxNameLen]byte `c:"qdevice_name"`
}

// functions has the functions of corosync's libraries that a connection calls.
type functions struct {
	quorumInitialize func(h *csHandle, model uint32, data unsafe.Pointer, quorumType *uint32, context uintptr) csResult
	quorumFinalize   func(h csHandle) csResult
	quorumTrackStart func(h csHandle, flags uint32) csResult
	quorumDispatch   func(h csHandle, flags uint32) csResult
	quorumGetQuorate func(h csHandle, quorate *int32) csResult

	votequorumInitialize func(h *csHandle, callbacks uintptr) csResult
	votequorumFinalize   func(h csHandle) csResult
	votequorumGetInfo    func(h csHandle, nodeID uint32, info *votequorumInfo) csResult

	cmapInitialize    func(h *csHandle) csResult
	cmapInitializeMap func(h *csHandle, which uint32) csResult
	cmapFinalize      func(h csHandle) csResult
	cmapGet           func(h csHandle, key string, value unsafe.Pointer, size *uint64, kind *valueType) csResult
}

func (f *functions) libraries() []clib.Library {
	return []clib.Library{
		{File: "libquorum.so.5", Package: "libquorum5", Functions: []clib.Function{
			clib.Func("quorum_model_initialize", &f.quorumInitialize),
			clib.Func("quorum_finalize", &f.quorumFinalize),
			clib.Func("quorum_trackstart", &f.quorumTrackStart),
			clib.Func("quorum_dispatch", &f.quorumDispatch),
			clib.Func("quorum_getquorate", &f.quorumGetQuorate),
		}},
		{File: "libvotequorum.so.8", Package: "libvotequorum8", Functions: []clib.Function{
			clib.Func("votequorum_initialize", &f.votequorumInitialize),
			clib.Func("votequorum_finalize", &f.votequorumFinalize),
			clib.Func("votequorum_getinfo", &f.votequorumGetInfo),
		}},
		{File: "libcmap.so.4", Package: "libcmap4", Functions: []clib.Function{
			clib.Func("cmap_initialize", &f.cmapInitialize),
			clib.Func("cmap_initialize_map", &f.cmapInitializeMap),
			clib.Func("cmap_finalize", &f.cmapFinalize),
			clib.Func("cmap_get", &f.cmapGet),
		}},
	}
}

func loadFunctions() (*functions, error) {
	f := new(functions)
	for _, library := range f.libraries() {
		err := library.Load()
		if errors.Is(err, clib.ErrNotBuilt) {
			return nil, ErrNotBuilt
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNoLibrary, err)
		}
	}
	return f, nil
}
