package pvesim

import (
	"slices"
	"strings"
)

// claimed reports whether the kernel refuses an exclusive open of the disk.
func (d *disk) claimed() bool {
	return len(d.volumes) > 0 || slices.ContainsFunc(append(d.partitions(), d.Used), func(use string) bool {
		return use == "BIOS boot" || use == "mounted" || use == "Device Mapper"
	})
}

// probeDisks answers nodes.ProbeDisks with the uses that the disk list does not show.
func probeDisks(s *shell) string {
	var out strings.Builder
	for dev := range strings.FieldsSeq(s.args[1]) {
		d := s.findDisk(dev)
		if d == nil {
			out.WriteString("device " + dev + "\n")
			continue
		}

		out.WriteString("device " + d.Dev + "\n")
		if d.claimed() {
			out.WriteString("claimed\n")
		}
		if d.Guest != "" {
			out.WriteString("guest " + d.Guest + "\n")
		}
		for _, uuid := range d.plainDBs {
			out.WriteString("osd " + uuid + "\n")
		}
	}
	return out.String() + "end\n"
}
