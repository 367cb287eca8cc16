package build

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// noteDifferences returns notes on how the existing OSDs of a disk differ from their entry. apply does not change them.
func noteDifferences(o *op.Op, have nodedisk.FoundOSDs, d pve.Disk, want spec.OSD) ([]engine.Change, error) {
	notes := noteMissingSettings(have, d, want)
	if want.DeviceClass == "" {
		return notes, nil
	}

	tree, err := cephop.Read[pve.OSDTree](o, "osd")
	for _, osd := range tree.OSDs {
		if slices.Contains(d.OSDs(), int64(osd.ID)) && osd.Class != "" && osd.Class != want.DeviceClass {
			name := cephop.OSDName(osd.ID)
			notes = append(notes, engine.Change{
				Node: have.Node, Path: name, Action: engine.Noop, Differs: true,
				Text: fmt.Sprintf("%s has the device class %s and not %s", name, osd.Class, want.DeviceClass),
				Note: fmt.Sprintf("`ceph osd crush rm-device-class %s && ceph osd crush set-device-class %s %[1]s` changes it, and can move data", name, want.DeviceClass),
			})
		}
	}
	return notes, err
}

// noteMissingSettings returns a note if the OSDs on a disk lack something that only a new OSD can get.
func noteMissingSettings(have nodedisk.FoundOSDs, d pve.Disk, want spec.OSD) []engine.Change {
	lacks := func(has func(nodes.OSDVolume) bool) bool {
		return slices.ContainsFunc(have.VolumesOn(d), func(v nodes.OSDVolume) bool { return v.Kind == "block" && !has(v) })
	}

	var differences []string
	if count := len(d.OSDs()); count < want.PerDevice() {
		differences = append(differences, fmt.Sprintf("has %s and not %d", human.Count(count, "OSD"), want.PerDevice()))
	}
	if want.Encrypted && lacks(func(v nodes.OSDVolume) bool { return v.Encrypted }) {
		differences = append(differences, "is not encrypted")
	}
	if want.DB != "" && lacks(func(v nodes.OSDVolume) bool { return len(v.DBUUIDs) > 0 }) {
		differences = append(differences, "has no separate DB")
	}
	if len(differences) == 0 {
		return nil
	}

	return []engine.Change{{
		Node: have.Node, Path: "osd" + d.Dev, Action: engine.Noop, Differs: true, Text: d.Dev + " " + strings.Join(differences, ", and "),
		Note: "apply does not change an existing OSD; remove it by hand and apply again, or correct the file",
	}}
}
