package pve

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"
	"time"

	"github.com/quorate/quorate/internal/test/testkit"
)

// haFacts leaves out the confirmations of starts, which may be missing at any time, after checking that none is new. The status of
// an agent without a time is unknown as a whole, so only its time is missing in the result.
func haFacts(t *testing.T, h, right HA) HA {
	for i, s := range h.Services {
		if want, _ := right.Service(s.SID); s.Confirmed && !want.Confirmed {
			t.Errorf("the start of %s is confirmed", s.SID)
		}
		h.Services[i].Confirmed = false
	}
	for i, want := range right.LRMs {
		if i == len(h.LRMs) || h.LRMs[i].Node != want.Node {
			h.LRMs = slices.Insert(h.LRMs, i, HALRM{Node: want.Node, State: want.State, Mode: want.Mode})
		}
		for _, sid := range h.LRMs[i].Started {
			if !slices.Contains(want.Started, sid) {
				t.Errorf("%s has started %s", want.Node, sid)
			}
		}
		h.LRMs[i].Started = nil
	}
	return h
}

// recordedClusterFiles returns the files of /etc/pve that are about HA, in each recorded state.
func recordedClusterFiles(t *testing.T) (all []fstest.MapFS) {
	folders, _ := filepath.Glob(testkit.Recordings(t, "proxmox/files") + "/*/pve1/etc/pve")
	for _, folder := range folders {
		files := fstest.MapFS{}
		for _, name := range []string{".members", guestList, "ha/manager_status", "ha/resources.cfg", "nodes/pve1/lrm_status", "nodes/pve2/lrm_status"} {
			text, err := os.ReadFile(filepath.Join(folder, name))
			if err != nil {
				t.Fatal(err)
			}
			files[name] = &fstest.MapFile{Data: text}
		}
		all = append(all, files)
	}
	if len(all) == 0 {
		t.Fatal("no files are recorded")
	}
	return all
}

func TestWrongValueInTheHAFiles(t *testing.T) {
	for _, files := range recordedClusterFiles(t) {
		var now time.Time
		read := HAFromFiles(files, func() time.Time { return now })
		right, _ := read(t.Context())
		now = right.Updated
		for name, optional := range map[string]string{
			".members":              "version id ip",
			"ha/manager_status":     "uid",
			"nodes/pve2/lrm_status": "timestamp state mode results sid exit_code",
		} {
			text := files[name].Data
			testkit.WrongValueReader{Optional: optional, Nullable: "node target", Read: func(answer []byte) (any, error) {
				files[name].Data = answer
				h, err := read(t.Context())
				members, _ := ReadMembersFile(files)
				return []any{haFacts(t, h, right), members}, err
			}}.Check(t, name, text)
			files[name].Data = text
		}
	}
}

// Otherwise, the agent would count as dead.
func TestWrongValueOfAnAgentKeepsItsTime(t *testing.T) {
	files := recordedClusterFiles(t)[0]
	status := files["nodes/pve2/lrm_status"]
	for wrong := range testkit.WrongValues(t, status.Data) {
		status.Data = wrong.Text
		h, err := HAFromFiles(files, time.Now)(t.Context())
		if err != nil || (len(h.LRMs) == 1) != (wrong.Field == "timestamp") {
			t.Errorf("%s: %+v, %v", wrong, h.LRMs, err)
		}
	}
}

func TestWrongValueInTheHAReplies(t *testing.T) {
	for _, state := range []string{"healthy", "no-quorum", "node3-lost-90s", "service-error-node3-lost"} {
		current := haData(t, haRecording(t, "recorded", state, "cluster_ha_status_current.json"))
		manager := haData(t, haRecording(t, "recorded", state, "cluster_ha_status_manager_status.json"))
		right, _ := ParseHAReplies(current, manager, time.Time{})
		read := func(current, manager []byte) (any, error) {
			h, err := ParseHAReplies(current, manager, right.Updated)
			return haFacts(t, h, right), err
		}
		testkit.WrongValueReader{
			Optional: "max_restart max_relocate",
			Read:     func(answer []byte) (any, error) { return read(answer, manager) },
		}.Check(t, state, current)
		testkit.WrongValueReader{
			Optional: "uid results sid exit_code mode",
			Mixed:    "state timestamp", // optional for an agent, required for the manager
			Nullable: "node lrm_status",
			Read:     func(answer []byte) (any, error) { return read(current, answer) },
		}.Check(t, state, manager)
	}
}

func TestWrongValueInTheListOfGuests(t *testing.T) {
	for _, files := range recordedClusterFiles(t) {
		testkit.WrongValueReader{Read: func(answer []byte) (any, error) {
			guests, err := readGuestList(fstest.MapFS{guestList: {Data: answer}})
			slices.SortFunc(guests, func(a, b listedGuest) int { return cmp.Compare(a.VMID, b.VMID) })
			for i := range guests {
				guests[i].Version = 0 // any other one only makes the reader read the configuration again
			}
			return guests, err
		}}.Check(t, guestList, files[guestList].Data)
	}
}
