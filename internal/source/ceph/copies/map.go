// Package copies judges whether the data of a Ceph cluster has enough complete copies without some of its OSDs. It is plain data
// without cgo: commands that remove OSDs read it over SSH.
package copies

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// A Map is the part of `ceph osd dump` that describes OSDs and pools.
type Map struct {
	Flags     []string            `json:"flags_set"`
	HostFlags map[string][]string `json:"crush_node_flags"`
	OSDs      []OSD               `json:"osds"`
	Pools     []Pool              `json:"pools"`
	Profiles  map[string]Profile  `json:"erasure_code_profiles"`
}

// An OSD is an entry of the Map. Ceph gives the ID of a removed OSD to the next new one, so only the UUID identifies it.
type OSD struct {
	ID    int      `json:"osd"`
	UUID  string   `json:"uuid"` // all zeros after `ceph osd destroy`
	State []string `json:"state"`
	In    int      `json:"in"`

	// Where it listens, or did before it went down: 10.0.0.1:6801/1234.
	PublicAddr  string `json:"public_addr"`
	ClusterAddr string `json:"cluster_addr"`
}

// Up reports whether the monitors count the OSD as running.
func (o OSD) Up() bool { return slices.Contains(o.State, "up") }

// Destroyed reports whether only the ID and the place in the CRUSH map are left of the OSD.
func (o OSD) Destroyed() bool { return slices.Contains(o.State, "destroyed") }

// A Pool is an entry of the Map.
type Pool struct {
	ID      int    `json:"pool"`
	Name    string `json:"pool_name"`
	MinSize int    `json:"min_size"`
	Profile string `json:"erasure_code_profile"`
	Type    int    `json:"type"`
}

// erasureCoded is the Type of a pool that has no whole copies.
const erasureCoded = 3

// A Profile describes an erasure code.
type Profile struct {
	K int `json:"k,string"` // number of chunks that are needed to read
}

// ParseMap reads the output of `ceph osd dump --format json`.
func ParseMap(text []byte) (Map, error) {
	var m Map
	if err := json.Unmarshal(text, &m); err != nil {
		return Map{}, fmt.Errorf("the OSD map of Ceph: %w", err)
	}
	if m.OSDs == nil || m.Pools == nil {
		return Map{}, errors.New("the OSD map of Ceph has no list of OSDs or pools")
	}
	return m, nil
}

// OSD returns the OSD with an ID.
func (m Map) OSD(id int) (OSD, bool) {
	i := slices.IndexFunc(m.OSDs, func(o OSD) bool { return o.ID == id })
	if i < 0 {
		return OSD{}, false
	}
	return m.OSDs[i], true
}

// WithUUID returns the OSD with a UUID.
func (m Map) WithUUID(uuid string) (OSD, bool) {
	i := slices.IndexFunc(m.OSDs, func(o OSD) bool { return o.UUID == uuid && !o.Destroyed() })
	if i < 0 {
		return OSD{}, false
	}
	return m.OSDs[i], true
}

// Up returns the IDs of the OSDs that are up.
func (m Map) Up() []int {
	var ids []int
	for _, o := range m.OSDs {
		if o.Up() {
			ids = append(ids, o.ID)
		}
	}
	return ids
}

// Hindrances returns the flags with which Ceph moves no data, or with which the Map does not show which OSDs run.
func (m Map) Hindrances() []string {
	var found []string
	for _, flag := range []string{"nobackfill", "norebalance", "norecover", "nodown", "noup", "noin"} {
		if slices.Contains(m.Flags, flag) {
			found = append(found, flag)
		}
	}
	return found
}

// needed returns how many copies a pool needs to accept writes and to survive the loss of one more.
func (m Map) needed(p Pool) (int, error) {
	if p.Type != erasureCoded {
		return max(p.MinSize, 2), nil
	}
	k := m.Profiles[p.Profile].K
	if k == 0 {
		return 0, fmt.Errorf("the erasure code %q of pool %s is not known", p.Profile, p.Name)
	}
	return max(p.MinSize, k+1), nil
}
