package spec

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// A CephRelease is a major release of Ceph.
type CephRelease struct {
	Name  string
	Major int       // the first number of its version
	PVE   []int     // major releases of Proxmox VE that have packages for it
	End   time.Time // the end of its support by Proxmox; zero for releases without an entry in PVE
}

// CephReleases returns the releases of Ceph, oldest first.
func CephReleases() []CephRelease {
	day := func(y int, m time.Month, d int) time.Time { return time.Date(y, m, d, 0, 0, 0, 0, time.UTC) }
	return []CephRelease{
		{Name: "octopus", Major: 15},
		{Name: "pacific", Major: 16},
		{Name: "quincy", Major: 17, PVE: []int{8}, End: day(2024, 6, 1)},
		{Name: "reef", Major: 18, PVE: []int{8}, End: day(2025, 8, 1)},
		{Name: "squid", Major: 19, PVE: []int{8, 9}, End: day(2026, 9, 19)},
		{Name: "tentacle", Major: 20, PVE: []int{9}, End: day(2027, 11, 18)},
	}
}

// NewestCeph returns the newest release of Ceph for a major release of Proxmox VE.
func NewestCeph(pve int) CephRelease {
	for _, r := range slices.Backward(CephReleases()) {
		if slices.Contains(r.PVE, pve) {
			return r
		}
	}
	return CephRelease{}
}

// CephReleaseOf returns the release of a version of a daemon or a package: 20.2.1, 20.2.1-pve1 or 1:20.2.1.
func CephReleaseOf(version string) (CephRelease, bool) {
	withoutEpoch := version[strings.Index(version, ":")+1:]
	major, _, _ := strings.Cut(withoutEpoch, ".")
	return find(CephReleases(), func(r CephRelease) bool { return strconv.Itoa(r.Major) == major })
}
