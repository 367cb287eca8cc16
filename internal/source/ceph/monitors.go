package ceph

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
	"github.com/quorate/quorate/internal/text/measured"
)

// Status is the answer to `status`.
type Status struct {
	Health        Health
	ElectionEpoch measured.Number `json:"election_epoch"`
	Quorum        []int           // ranks of the monitors in quorum
	MonMap        struct{ Epoch measured.Number }
	OSDMap        struct{ Epoch measured.Number }
	FSMap         struct{ Epoch measured.Number }
	MgrMap        MgrSummary
	PGMap         json.RawMessage // the last report of the manager; see pgReport
	ServiceMap    struct {
		Services map[string]struct{ Daemons map[string]json.RawMessage }
	}
}

// MgrSummary is the short form of the manager map in the answer to `status`. Unlike the other maps there, it has no epoch.
type MgrSummary struct {
	Available bool
	Standbys  measured.Number `json:"num_standbys"`
}

// A mapState has values from `status` that change when a monitor, manager or OSD starts or fails. A failover of the manager shows in the
// epoch of the OSD map, because the old manager is added to the blocklist in that map.
type mapState struct {
	election, osdMap measured.Number // epochs
	managers         MgrSummary
}

func (s Status) mapState() mapState {
	return mapState{election: s.ElectionEpoch, osdMap: s.OSDMap.Epoch, managers: s.MgrMap}
}

// Health is the health of the cluster, from `status`.
type Health struct {
	Status string                 // HEALTH_OK, HEALTH_WARN or HEALTH_ERR
	Checks map[string]HealthCheck // the checks that are raised, by their code
}

// A HealthCheck is a health check that is raised.
type HealthCheck struct {
	Severity string
	Muted    bool
	Summary  struct{ Message string }
}

// Services returns the metadata of daemons that have registered with the manager, by ID. kind is "rgw" or "rbd-mirror".
func (s Status) Services(kind string) map[string]map[string]string {
	all := map[string]map[string]string{}
	for id, text := range s.ServiceMap.Services[kind].Daemons {
		var daemon struct{ Metadata map[string]string }
		if json.Unmarshal(text, &daemon) == nil && daemon.Metadata != nil { // skips the entry "summary", which is a string
			all[id] = daemon.Metadata
		}
	}
	return all
}

// SlowOps is the content of the health check SLOW_OPS.
type SlowOps struct {
	Ops      int
	Daemons  map[string]bool // such as "osd.0"
	Complete bool            // Daemons has all affected daemons; Ceph lists at most ten
}

var daemonName = regexp.MustCompile(`\b(osd|mon|mds|mgr)\.[^] ,]+`)

// SlowOps parses the message of the health check SLOW_OPS, such as "5 slow ops, oldest one blocked for 6 sec, daemons [osd.0,osd.1] have
// slow ops." The monitors report these numbers nowhere else. ok is false if the message has another format.
func (h Health) SlowOps() (s SlowOps, ok bool) {
	s = SlowOps{Daemons: map[string]bool{}, Complete: true}
	check, raised := h.Checks[cephhealth.SlowOps]
	if !raised {
		return s, true
	}
	message := check.Summary.Message
	count, _, _ := strings.Cut(message, " ")
	ops, err := strconv.Atoi(count)
	if err != nil {
		return s, false
	}
	s.Ops, s.Complete = ops, !strings.Contains(message, "...")
	for _, name := range daemonName.FindAllString(message, -1) {
		s.Daemons[name] = true
	}
	return s, true
}

// A Daemon is what a monitor, manager or metadata server reported at its start.
type Daemon struct {
	Name, Hostname string
	Version        string `json:"ceph_version"` // such as "ceph version 16.2.15 (618f…) pacific (stable)"
}

// MonMap is the answer to `mon dump`.
type MonMap struct {
	Release     int    `json:"min_mon_release"`      // the oldest major release of the monitors
	ReleaseName string `json:"min_mon_release_name"` // such as "pacific"
	Mons        []Mon
	Daemons     map[string]Daemon `json:"-"` // by name
}

// A Mon is a monitor in the MonMap.
type Mon struct {
	Rank int
	Name string
	Addr string `json:"public_addr"`
}

// MgrMap is the answer to `mgr dump`.
type MgrMap struct {
	Available        bool
	Active           string `json:"active_name"` // "" if there is none
	Standbys         []struct{ Name string }
	Modules          []string            // the modules that are enabled
	AvailableModules []MgrModule         `json:"available_modules"`
	AlwaysOn         map[string][]string `json:"always_on_modules"` // by name of the release
	Daemons          map[string]Daemon   `json:"-"`                 // by name
}

// A MgrModule is a module in the MgrMap.
type MgrModule struct {
	Name   string
	CanRun bool `json:"can_run"`
}

// FSMap is the answer to `fs dump`.
type FSMap struct {
	Standbys    []MDS
	Filesystems []struct {
		ID  int64
		Map struct {
			Name         string  `json:"fs_name"`
			MetadataPool int64   `json:"metadata_pool"`
			DataPools    []int64 `json:"data_pools"`
			Info         map[string]MDS
		} `json:"mdsmap"`
	}
	Daemons map[string]Daemon `json:"-"` // by name
}

// An MDS is a metadata server in the FSMap.
type MDS struct {
	Name, Addr string
	Rank       int64 // -1 for a standby
}

// A monReader reads the MonPart of a Snapshot. It keeps each map, and reads it again when its epoch changes or after maxMapAge.
type monReader struct {
	severities map[string]string // the last severity of each health check that was ever seen raised, by its code
	state      mapState
	mgrStat    settlingAnswer[mgrStat]
	monMap     cachedMap[MonMap]
	mgrMap     cachedMap[MgrMap]
	osdMap     cachedMap[OSDMap]
	fsMap      cachedMap[FSMap]
}

// mgrStat is the answer to `mgr stat`.
type mgrStat struct{ Epoch measured.Number }

// A cachedMap is a Ceph map that is reused for up to maxMapAge while its epochs do not change. An unknown epoch is NaN and never equals
// another epoch, so the map is then read each time.
type cachedMap[T any] struct {
	epochs [2]measured.Number
	value  *T
	readAt time.Time
}

// get returns the cached map if it is still valid for these epochs, and otherwise calls read. The new map is cached only if no command
// failed during read.
func (c *cachedMap[T]) get(r *reading, epochs [2]measured.Number, read func() *T) *T {
	if c.value != nil && c.epochs == epochs && time.Since(c.readAt) < maxMapAge {
		return c.value
	}
	before := r.failed
	value := read()
	*c = cachedMap[T]{}
	if r.failed == before {
		*c = cachedMap[T]{epochs, value, time.Now()}
	}
	return value
}

// read returns the MonPart. If the monitors have no quorum, or stop answering during the read, it returns only an error.
func (m *monReader) read(c Commander) (MonPart, error) {
	r := &reading{Commander: c}
	status := get[Status](r, Command{Prefix: "status"})
	if status == nil {
		return MonPart{}, r.errs
	}
	if len(status.Quorum) == 0 {
		return MonPart{}, noQuorumError()
	}

	p := MonPart{Status: *status}
	// The metadata of a monitor, such as its version, changes when it restarts. A restart does not change the monitor map, but it causes
	// an election. So the election epoch is the second key of this cache.
	p.MonMap = m.monMap.get(r, [2]measured.Number{status.MonMap.Epoch, status.ElectionEpoch}, func() *MonMap {
		v := get[MonMap](r, Command{Prefix: "mon dump"})
		if v != nil {
			v.Daemons = readDaemons(r, "mon metadata")
		}
		return v
	})

	// If a daemon has started or failed, the manager map may have changed. Discard the saved answer to `mgr stat`, so that it is sent again
	// at once.
	if state := status.mapState(); state != m.state {
		m.state = state
		m.mgrStat = settlingAnswer[mgrStat]{}
	}
	// `mgr dump` is large, because it has the options of all modules. So it is sent only if the small `mgr stat` shows a new epoch.
	if current := m.mgrStat.get(r, Command{Prefix: "mgr stat"}); current != nil {
		p.MgrMap = m.mgrMap.get(r, [2]measured.Number{current.Epoch}, func() *MgrMap {
			v := get[MgrMap](r, Command{Prefix: "mgr dump"})
			if v != nil {
				v.Daemons = readDaemons(r, "mgr metadata")
			}
			return v
		})
	}

	p.OSDMap = m.osdMap.get(r, [2]measured.Number{status.OSDMap.Epoch}, func() *OSDMap { return readOSDMap(r) })
	p.FSMap = m.fsMap.get(r, [2]measured.Number{status.FSMap.Epoch}, func() *FSMap {
		v := get[FSMap](r, Command{Prefix: "fs dump"})
		if v != nil && len(v.Standbys)+len(v.Filesystems) > 0 {
			v.Daemons = readDaemons(r, "mds metadata")
		}
		return v
	})

	if r.noAnswer != nil {
		return MonPart{}, r.noAnswer
	}
	p.Cleared = m.updateCleared(status.Health)
	p.incomplete = r.errs
	return p, nil
}

// updateCleared remembers the raised checks of h. It returns the checks that were raised earlier and are not raised in h, each with its
// last severity.
func (m *monReader) updateCleared(h Health) map[string]string {
	if m.severities == nil {
		m.severities = map[string]string{}
	}
	for name, check := range h.Checks {
		m.severities[name] = check.Severity
	}

	cleared := maps.Clone(m.severities)
	for name := range h.Checks {
		delete(cleared, name)
	}
	return cleared
}

// readDaemons sends a command such as `mon metadata`, and returns the daemons by name. The result is empty if the command fails.
func readDaemons(r *reading, command string) map[string]Daemon {
	all := map[string]Daemon{}
	if list := get[[]Daemon](r, Command{Prefix: command}); list != nil {
		for _, d := range *list {
			all[d.Name] = d
		}
	}
	return all
}

// A Release is a version of Ceph. It is empty if it is unknown.
type Release struct {
	Major, Minor, Patch int
	Name                string // such as "pacific"
}

// Release returns the Ceph version of the active manager. That version is preferred because the metrics of Ceph's Prometheus module depend
// on it. If that version is unknown, Release returns the oldest major release of the monitors.
func (p MonPart) Release() (r Release) {
	var commit string
	if p.MgrMap != nil {
		version := p.MgrMap.Daemons[p.MgrMap.Active].Version
		if n, _ := fmt.Sscanf(version, "ceph version %d.%d.%d %s %s", &r.Major, &r.Minor, &r.Patch, &commit, &r.Name); n >= 3 {
			return r
		}
	}
	if p.MonMap != nil {
		const latest = 99 // the monitor map has no minor version, so assume the latest one
		return Release{Major: p.MonMap.Release, Minor: latest, Name: p.MonMap.ReleaseName}
	}
	return Release{}
}

// Before returns whether r is known and older than a version.
func (r Release) Before(major, minor, patch int) bool {
	return r.Major > 0 && slices.Compare([]int{r.Major, r.Minor, r.Patch}, []int{major, minor, patch}) < 0
}
