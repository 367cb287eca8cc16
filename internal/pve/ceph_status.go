package pve

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/internal/text/measured"
)

// CephStatus is the answer to /nodes/NODE/ceph/status. It is Ceph's `status`, with the whole maps of monitors and managers.
//
// Its parts refuse wrong values by themselves. So a scrape can use json.Unmarshal, which passes the 100 kB of MgrMap only once.
type CephStatus struct {
	Health      CephHealth `json:"health"`
	Quorum      []string   `json:"quorum_names"`
	QuorumRanks []int      `json:"quorum"`
	MonMap      CephMonMap `json:"monmap"`
	MgrMap      CephMgrMap `json:"mgrmap"`
	OSDMap      CephOSDMap `json:"osdmap"`
	PGMap       CephPGMap  `json:"pgmap"`
}

// CephHealth is the health in a CephStatus.
type CephHealth struct {
	Status string               `json:"status"`
	Checks map[string]CephCheck `json:"checks"`
}

// UnmarshalJSON refuses wrong values.
func (h *CephHealth) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, h) }

// CephMonMap is the map of the monitors in a CephStatus. Only Num is set if it is that of `ceph status`. The other fields are set if
// Proxmox VE has replaced it by that of `ceph mon dump`.
type CephMonMap struct {
	Num         int    `json:"num_mons"`
	Release     int    `json:"min_mon_release"`      // the oldest major release of the monitors
	ReleaseName string `json:"min_mon_release_name"` // such as "reef"
	Mons        []struct {
		Rank int    `json:"rank"`
		Name string `json:"name"`
		Addr string `json:"public_addr"`
	} `json:"mons"`
	Ciphers []struct {
		Name cephconf.KeyType `json:"name"`
	} `json:"auth_allowed_ciphers"` // from Ceph 19.2.6 and 20.2.4 on
}

// UnmarshalJSON refuses wrong values.
func (m *CephMonMap) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, m) }

// CephMgrMap is the map of the managers in a CephStatus.
type CephMgrMap struct {
	Available bool   `json:"available"`
	Active    string `json:"active_name"` // "" if there is none
	Standbys  []struct {
		Name string `json:"name"`
	} `json:"standbys"`
	Modules          []string `json:"modules"` // the modules that are enabled
	AvailableModules []struct {
		Name   string `json:"name"`
		CanRun bool   `json:"can_run"`
	} `json:"available_modules"`
	AlwaysOn map[string][]string `json:"always_on_modules"` // by name of the release
}

// CephOSDMap is the summary of the OSD map in a CephStatus.
type CephOSDMap struct {
	Epoch   measured.Number `json:"epoch"`
	Num     int             `json:"num_osds"`
	Up      int             `json:"num_up_osds"`
	In      int             `json:"num_in_osds"`
	UpSince measured.Number `json:"osd_up_since"` // when an OSD last went up or down
	InSince measured.Number `json:"osd_in_since"` // when an OSD last went in or out
}

// UnmarshalJSON refuses wrong values.
func (m *CephOSDMap) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, m) }

// CephPGMap has the totals of all placement groups in a CephStatus. Ceph omits counters and rates that are 0.
type CephPGMap struct {
	Num           int             `json:"num_pgs"`
	Degraded      measured.Number `json:"degraded_objects"`
	Misplaced     measured.Number `json:"misplaced_objects"`
	Unfound       measured.Number `json:"unfound_objects"`
	RecoveryRate  measured.Number `json:"recovering_objects_per_sec"`
	RecoveryBytes measured.Number `json:"recovering_bytes_per_sec"`
	Total         Measured        `json:"bytes_total" allow:"wrong"`
	Used          Measured        `json:"bytes_used" allow:"wrong"`
	ReadBytes     measured.Number `json:"read_bytes_sec"`
	WriteBytes    measured.Number `json:"write_bytes_sec"`
	ReadOps       measured.Number `json:"read_op_per_sec"`
	WriteOps      measured.Number `json:"write_op_per_sec"`
	States        []struct {
		Name  string `json:"state_name"`
		Count int    `json:"count"`
	} `json:"pgs_by_state"`
}

// UnmarshalJSON refuses wrong values.
func (m *CephPGMap) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, m) }

// A CephCheck is an active health check of Ceph. A muted one does not affect the status.
type CephCheck struct {
	Severity string `json:"severity"` // HEALTH_WARN or HEALTH_ERR
	Muted    Bool   `json:"muted"`
	Summary  struct {
		Message string `json:"message"`
	} `json:"summary"`
	Details []struct {
		Message string `json:"message"`
	} `json:"detail"`
}

// ReadCephStatus reads the status of Ceph through a node. Without Ceph, it returns an error for which CephAbsent is true.
func ReadCephStatus(ctx context.Context, api API, node string) (CephStatus, error) {
	return ReadStrict[CephStatus](ctx, api, "/nodes/"+node+"/ceph/status")
}

// Monitors returns the number of monitors in the monitor map, with or without quorum.
func (s CephStatus) Monitors() int { return max(s.MonMap.Num, len(s.MonMap.Mons)) }

// cleanPGStates are the healthy states of placement groups.
var cleanPGStates = []string{
	"active+clean", "active+clean+scrubbing", "active+clean+scrubbing+deep", "active+clean+snaptrim", "active+clean+snaptrim_wait",
}

// Dirty returns the number of placement groups (PGs) that are not both active and clean. states has one text for each state of these PGs,
// such as "3 active+degraded". PGs for which Ceph reports no state count as "unknown".
func (s CephStatus) Dirty() (n int, states []string) {
	sum := 0
	for _, g := range s.PGMap.States {
		sum += g.Count
		if !slices.Contains(cleanPGStates, g.Name) {
			n += g.Count
			states = append(states, fmt.Sprintf("%d %s", g.Count, g.Name))
		}
	}
	if missing := s.PGMap.Num - sum; missing > 0 {
		n += missing
		states = append(states, fmt.Sprintf("%d unknown", missing))
	}
	return n, states
}

// DataMoves returns whether the PGs that are not clean are all active, and have no other problem than a recovery or a backfill. states is
// the second result of CephStatus.Dirty.
func DataMoves(states []string) bool {
	for _, counted := range states {
		_, state, _ := strings.Cut(counted, " ") // without the number
		if !isActiveAndMoving(state) {
			return false
		}
	}
	return true
}

// isActiveAndMoving reports whether a PG in a state such as active+remapped+backfilling serves clients, is in recovery or backfill,
// and has no other problem.
func isActiveAndMoving(state string) bool {
	var active, moving bool
	for word := range strings.SplitSeq(state, "+") {
		switch word {
		case "active":
			active = true
		case "backfilling", "backfill_wait", "recovering", "recovery_wait":
			moving = true
		case "remapped", "degraded", "undersized", "forced_backfill", "forced_recovery": // usual while data moves
		default:
			return false
		}
	}
	return active && moving
}
