package ceph

import (
	"strings"

	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/internal/text/measured"
)

// OSDMetadata is what an OSD reported at its start.
type OSDMetadata struct {
	ID         int
	Hostname   string
	Version    string `json:"ceph_version"`
	Store      string `json:"osd_objectstore"`
	FrontIface string `json:"front_iface"`
	BackIface  string `json:"back_iface"`
	Devices    string
	DeviceIDs  string `json:"device_ids"`
	Data       string `json:"bluestore_bdev_dev_node"`
	WAL        string `json:"bluefs_wal_dev_node"`
	DB         string `json:"bluefs_db_dev_node"`
	Filestore  string `json:"backend_filestore_dev_node"` // until Ceph 17
	Journal    string `json:"osd_journal"`
}

// BlockDevices returns the devices for the OSD's data, its database, and its WAL or FileStore journal. data is "" if it is unknown.
func (m OSDMetadata) BlockDevices() (data, db, wal string) {
	data, db, wal = m.Data, m.DB, m.WAL
	if m.Store == "filestore" {
		data, db, wal = m.Filestore, "", m.Journal
	}
	if data == "unknown" {
		data = ""
	}
	return data, db, wal
}

// A Tree has the OSDs and the buckets of the CRUSH hierarchy by ID.
type Tree map[int]*Bucket

// A Bucket is an OSD, or a part of the CRUSH hierarchy that contains OSDs.
type Bucket struct {
	ID          int
	Name        string
	Type        string          // osd, host, rack, …
	DeviceClass string          `json:"device_class"`
	Weight      measured.Number `json:"crush_weight"` // of an OSD
	Children    []int
	parent      *Bucket
}

const (
	osdDomain  = "osd"
	hostDomain = "host"
)

// bucketOf returns the bucket of a type, such as "host", that contains an OSD. For the type "osd", it returns the OSD itself. It returns
// nil if there is no such bucket.
func (t Tree) bucketOf(osd int, kind string) *Bucket {
	b := t[osd]
	for b != nil && b.Type != kind {
		b = b.parent
	}
	return b
}

func readOSDMap(r *reading) *OSDMap {
	m := get[OSDMap](r, Command{Prefix: "osd dump"})
	if m == nil {
		return nil
	}
	m.Metadata = map[int]OSDMetadata{}
	if list := get[[]OSDMetadata](r, Command{Prefix: "osd metadata"}); list != nil {
		for _, d := range *list {
			m.Metadata[d.ID] = d
		}
	}
	m.readCrush(r)
	return m
}

// readCrush reads the CRUSH hierarchy into m.Tree, and the CRUSH rules into m.Domains and m.Rules.
func (m *OSDMap) readCrush(r *reading) {
	if tree := get[bucketList](r, Command{Prefix: "osd tree"}); tree != nil {
		m.Tree = Tree{}
		for _, b := range tree.Nodes {
			m.Tree[b.ID] = b
		}
		for _, b := range tree.Nodes {
			for _, id := range b.Children {
				if child := m.Tree[id]; child != nil {
					child.parent = b
				}
			}
		}
	}

	if rules := get[ruleList](r, Command{Prefix: "osd crush rule dump"}); rules != nil {
		m.Domains = map[int]string{}
		m.Rules = map[int][]crush.Step{}
		for _, r := range *rules {
			m.Domains[r.ID] = r.domain()
			m.Rules[r.ID] = r.Steps
		}
	}
}

// bucketList is the answer to `osd tree`.
type bucketList struct{ Nodes []*Bucket }

type ruleList []rule

type rule struct {
	ID    int `json:"rule_id"`
	Steps []crush.Step
}

// domain returns the failure domain of the rule: the type of bucket that holds at most one copy of each PG.
//
// The last choose step decides. "choose 2 datacenter, chooseleaf 2 host" gives host. "choose 3 host, choose 2 osd" gives osd, because it
// puts two copies on each host.
//
// A rule with several take steps, such as one for each device class, also gives osd. Each take chooses without regard to the copies of
// the others, so two copies can be on the same host.
func (r rule) domain() string {
	domain := osdDomain
	takes := 0
	for _, s := range r.Steps {
		if s.Op == "take" {
			takes++
		}
		if strings.HasPrefix(s.Op, "choose") && s.Type != "" {
			domain = s.Type
		}
	}
	if takes > 1 {
		return osdDomain
	}
	return domain
}
