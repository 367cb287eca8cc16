package pve

import (
	"fmt"
	"strconv"
	"strings"
)

// An OSDID is the number of an OSD.
type OSDID int

// String returns the name of the OSD, as Ceph and all output for people write it: osd.3.
func (id OSDID) String() string { return "osd." + strconv.Itoa(int(id)) }

// ParseOSDID reads osd.3 or 3.
func ParseOSDID(text string) (OSDID, error) {
	id, err := strconv.ParseUint(strings.TrimPrefix(strings.TrimSpace(text), "osd."), 10, 31)
	if err != nil {
		return 0, fmt.Errorf("%q is not an OSD: write it as osd.3 or 3", text)
	}
	return OSDID(id), nil
}
