package ceph

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/internal/text/measured"
)

// OSDMap is the answer to `osd dump`.
type OSDMap struct {
	Flags             []string                     `json:"flags_set"`
	HostFlags         map[string][]string          `json:"crush_node_flags"`
	ClassFlags        map[string][]string          `json:"device_class_flags"`
	FullRatio         measured.Number              `json:"full_ratio"`
	NearfullRatio     measured.Number              `json:"nearfull_ratio"`
	BackfillFullRatio measured.Number              `json:"backfillfull_ratio"`
	Blocklist         map[string]any               // by address
	Profiles          map[string]map[string]string `json:"erasure_code_profiles"`
	OSDs              []OSD
	Pools             []Pool

	// These fields come from other commands than `osd dump`. ParseOSDMap leaves them nil.
	Metadata map[int]OSDMetadata  `json:"-"` // by ID of the OSD
	Tree     Tree                 `json:"-"` // nil if it could not be read
	Domains  map[int]string       `json:"-"` // failure domain of each CRUSH rule, nil if it could not be read
	Rules    map[int][]crush.Step `json:"-"` // nil if they could not be read

	// Partial is set if the map is from the API of Proxmox VE. That has no addresses, blocklist, flags of groups or options of pools.
	Partial bool `json:"-"`
}

// An OSD is an entry of the OSDMap. Ceph gives the ID of a removed OSD to the next new one, so only the UUID identifies it.
type OSD struct {
	ID     int    `json:"osd"`
	UUID   string // all zeros after `ceph osd destroy`
	State  []string
	Up, In Flag
	Weight measured.Number // reweight, from 0 to 1
	UpFrom measured.Number `json:"up_from"` // epoch of the map in which it last came up

	// The addresses on which the OSD listens, such as 10.0.0.1:6801/1234. An OSD that is down keeps its last addresses.
	PublicAddr  string `json:"public_addr"`
	ClusterAddr string `json:"cluster_addr"`
}

// Destroyed reports whether the OSD was destroyed with `ceph osd destroy`, which keeps only its ID and its place in the CRUSH map.
func (o OSD) Destroyed() bool { return slices.Contains(o.State, "destroyed") }

// Serves reports whether the OSD is up and in.
func (o OSD) Serves() bool { return bool(o.Up && o.In) }

// A Flag is a boolean that Ceph writes as 0 or 1 in JSON.
type Flag bool

// UnmarshalJSON accepts only 0 and 1.
func (f *Flag) UnmarshalJSON(text []byte) error {
	if string(text) != "0" && string(text) != "1" {
		return fmt.Errorf("%.40s is neither 0 nor 1", text)
	}
	*f = string(text) == "1"
	return nil
}

// The values of Pool.Type.
const (
	Replicated   = 1
	ErasureCoded = 3
)

// A Pool is an entry of the OSDMap.
type Pool struct {
	ID      int64  `json:"pool"`
	Name    string `json:"pool_name"`
	Type    int
	Size    int
	MinSize int    `json:"min_size"`
	Rule    int    `json:"crush_rule"`
	PGNum   int    `json:"pg_num"`
	Profile string `json:"erasure_code_profile"`
	Options struct {
		Compression string `json:"compression_mode"`
	}
	Applications map[string]any `json:"application_metadata"`
}

// ParseOSDMap reads the output of `ceph osd dump --format json`. It decodes and validates it as the Client does with answers of librados.
func ParseOSDMap(text []byte) (OSDMap, error) {
	var m OSDMap
	if err := Unmarshal(text, &m); err != nil {
		return OSDMap{}, fmt.Errorf("the OSD map of Ceph: %w", err)
	}
	if m.OSDs == nil || m.Pools == nil {
		return OSDMap{}, errors.New("the OSD map of Ceph has no list of OSDs or pools")
	}
	return m, nil
}

// OSD returns the OSD with an ID.
func (m OSDMap) OSD(id int) (OSD, bool) {
	i := slices.IndexFunc(m.OSDs, func(o OSD) bool { return o.ID == id })
	if i < 0 {
		return OSD{}, false
	}
	return m.OSDs[i], true
}

// WithUUID returns the OSD with a UUID. It never returns a destroyed OSD.
func (m OSDMap) WithUUID(uuid string) (OSD, bool) {
	i := slices.IndexFunc(m.OSDs, func(o OSD) bool { return o.UUID == uuid && !o.Destroyed() })
	if i < 0 {
		return OSD{}, false
	}
	return m.OSDs[i], true
}

// Up returns the IDs of the OSDs that are up.
func (m OSDMap) Up() []int {
	var ids []int
	for _, o := range m.OSDs {
		if o.Up {
			ids = append(ids, o.ID)
		}
	}
	return ids
}
