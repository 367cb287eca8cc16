// Package crush describes where the CRUSH rules of a Ceph cluster can put the copies of its data. It has only plain data and needs no
// librados. Package ceph fills it from the cluster, and package cluster uses it for forecasts.
package crush

import "strings"

// Types of buckets that every cluster has.
const (
	OSDDomain  = "osd"
	HostDomain = "host"
)

// A Layout is the OSDs and pools of a cluster.
type Layout struct {
	OSDs         []OSD
	Pools        []Pool
	BackfillFull float64 // the used fraction of an OSD above which Ceph moves no data to it
}

// An OSD is a disk with its place in the hierarchy.
type OSD struct {
	ID      int
	Class   string
	Buckets []Bucket // the buckets that contain the OSD, from its host up to its root
	Up      bool
	Weight  float64 // its CRUSH weight, multiplied by its reweight; 0 if it is out
	Size    float64 // bytes
	Used    float64 // bytes
}

// A Bucket is a host, a rack, a root or another part of the hierarchy.
type Bucket struct{ Type, Name string }

// In returns the name of the bucket of a type that contains the OSD, "" if there is none.
func (o OSD) In(kind string) string {
	for _, b := range o.Buckets {
		if b.Type == kind {
			return b.Name
		}
	}
	return ""
}

// A Pool is a pool with the parts of its rule.
type Pool struct {
	Name  string
	Used  float64 // raw bytes, with all copies
	Parts []Part
}

// A Part is the section of a CRUSH rule from a step "take" to the next step "emit". Most rules have only one part.
type Part struct {
	Root      string // the bucket below which the part chooses OSDs
	Class     string // the device class of these OSDs; "" for any class
	Copies    int    // the number of copies that the part places
	Domain    string // the bucket type of the first choose step
	PerDomain int    // the number of copies in each bucket of the type Domain
	Leaf      string // the bucket type of the last choose step; each such bucket gets one copy
}

// Takes reports whether the part can put copies on an OSD.
func (p Part) Takes(o OSD) bool {
	isOtherClass := p.Class != "" && p.Class != o.Class
	if o.Weight <= 0 || isOtherClass {
		return false
	}
	for _, b := range o.Buckets {
		if b.Name == p.Root {
			return true
		}
	}
	return false
}

// A Step is a step of a rule, as `ceph osd crush rule dump` shows it.
type Step struct {
	Op   string
	Item string `json:"item_name"` // in a step take: ROOT or ROOT~CLASS
	Num  int    // in a step choose: the number of buckets; 0 means the size of the pool, -1 one less, and so on
	Type string
}

// Parts splits a rule into its parts, for a pool with size copies. If the rule chooses more OSDs than size, Ceph ignores the rest, and so
// does Parts.
func Parts(steps []Step, size int) (all []Part) {
	var part Part
	unplaced := size
	for _, step := range steps {
		switch {
		case step.Op == "take":
			part = Part{Copies: 1, PerDomain: 1}
			part.Root, part.Class, _ = strings.Cut(step.Item, "~")

		case strings.HasPrefix(step.Op, "choose"):
			// The step chooses this many buckets in each bucket of the previous step, so the numbers multiply.
			buckets := step.Num
			if buckets <= 0 {
				buckets += size
			}
			part.Copies *= max(buckets, 0)
			part.Leaf = step.Type
			if part.Domain == "" {
				part.Domain = step.Type
			} else {
				part.PerDomain *= max(buckets, 1)
			}

		case step.Op == "emit" && min(part.Copies, unplaced) > 0:
			part.Copies = min(part.Copies, unplaced)
			unplaced -= part.Copies
			all = append(all, part)
		}
	}
	return all
}
