//go:build linux && (amd64 || arm64) && !static

package corosync

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/test/cheaders"
	"github.com/quorate/quorate/internal/test/lab"
)

func TestDeclarationsEqualTheHeaders(t *testing.T) {
	h := cheaders.New("corosync/cmap.h", "corosync/quorum.h", "corosync/votequorum.h")
	for _, library := range new(functions).libraries() {
		h.Library(library)
	}
	h.Struct("quorum_model_v1_data_t", reflect.TypeFor[quorumModel]())
	h.Struct("votequorum_info", reflect.TypeFor[votequorumInfo]())

	// quorumInbox.receive relies on these two.
	h.Constant("std::is_same_v<quorum_v1_quorum_notification_fn_t, void (*)(uint64_t, uint32_t, quorum_ring_id, uint32_t, const uint32_t *)>", 1)
	h.Struct("quorum_ring_id", reflect.TypeFor[struct {
		_ uint32 `c:"nodeid"`
		_ uint64 `c:"seq"`
	}]())

	for code, e := range csErrors {
		h.Constant(e.name, code)
	}
	for name, value := range map[string]int{
		"CS_OK":                              csOK,
		"CS_ERR_INVALID_PARAM":               csErrInvalidParam,
		"CS_TRACK_CURRENT":                   csTrackCurrent,
		"CS_DISPATCH_ALL":                    csDispatchAll,
		"QUORUM_MODEL_V1":                    quorumModelV1,
		"CMAP_MAP_STATS":                     cmapMapStats,
		"CMAP_VALUETYPE_FLOAT":               cmapValueTypeFloat,
		"CMAP_VALUETYPE_STRING":              cmapValueTypeString,
		"VOTEQUORUM_NODESTATE_MEMBER":        votequorumNodeStateMember,
		"VOTEQUORUM_INFO_WAIT_FOR_ALL":       flagWaitForAll,
		"VOTEQUORUM_INFO_LAST_MAN_STANDING":  flagLastManStanding,
		"VOTEQUORUM_INFO_ALLOW_DOWNSCALE":    flagAllowDownscale,
		"VOTEQUORUM_INFO_QDEVICE_REGISTERED": flagQDeviceRegistered,
		"VOTEQUORUM_INFO_QDEVICE_ALIVE":      flagQDeviceAlive,
		"VOTEQUORUM_INFO_QDEVICE_CAST_VOTE":  flagQDeviceCastVote,
	} {
		h.Constant(name, value)
	}
	h.Check(t)
}

// The loader reads its path at the start of a process, so the test starts itself again.
func TestADamagedLibraryIsAnErrorThatNamesItsPackage(t *testing.T) {
	const damagedVariable = "QUORATE_TEST_DAMAGED_LIBRARY"
	damaged := os.Getenv(damagedVariable)
	if damaged == "" {
		damaged = filepath.Join(t.TempDir(), "libquorum.so.5")
		if err := os.WriteFile(damaged, nil, 0o644); err != nil {
			t.Fatal(err)
		}

		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), damagedVariable+"="+damaged, "LD_LIBRARY_PATH="+filepath.Dir(damaged))
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v:\n%s", err, out)
		}
		return
	}

	confFile := damaged // it only has to exist
	_, err := New(confFile, slog.New(slog.DiscardHandler)).Quorum(t.Context())
	if err == nil || source.Reason(err) != "no_library" || !strings.Contains(err.Error(), "install the package libquorum5") {
		t.Errorf("a read returns %v", err)
	}
}

// purego panics at its 2,001st callback.
func TestLabMoreConnectionsThanCallbacks(t *testing.T) {
	t.Setenv("GOGC", "10") // for the reader, so that garbage does not count as a leak
	r := inNode(t, startLab(t, lab.Options{Nodes: 1}), 1)

	before := r.do(order{Times: 200, Timeout: readTimeout, Open: true})
	after := r.do(order{Times: 2100, Timeout: readTimeout, Open: true})

	t.Logf("before: %v\nafter: %v", before, after)
	if after.Failed+after.NoRing > 0 {
		t.Errorf("%d reads have failed, and %d have no ring", after.Failed, after.NoRing)
	}
	if after.FDs > before.FDs || after.Threads > before.Threads+3 || after.RSS > before.RSS+8<<10 {
		t.Error("the connections have left files, threads or memory")
	}
}
