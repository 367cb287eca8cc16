package spec

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A CephRelease is a major release of Ceph.
type CephRelease struct {
	Name  string
	Major int       // the first number of its version
	PVE   []int     // major releases of Proxmox VE that have packages for it
	End   time.Time // the end of its support by Proxmox; zero if it is not announced, and for releases without an entry in PVE

	isOptional bool // Proxmox VE offers it, but installs an earlier release by default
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
		{Name: "umbrella", Major: 21, PVE: []int{9}, isOptional: true},
	}
}

// DefaultCeph returns the release of Ceph that a major release of Proxmox VE installs by default.
func DefaultCeph(major int) CephRelease {
	for _, r := range slices.Backward(CephReleases()) {
		if slices.Contains(r.PVE, major) && !r.isOptional {
			return r
		}
	}
	return CephRelease{}
}

// LaterCeph returns the major version for the name of a release that is newer than those of CephReleases. Ceph names its releases in the
// order of the alphabet: 21 begins with u. isLater is false for any other name, such as a misspelled one.
func LaterCeph(name string) (major int, isLater bool) {
	if name == "" || name[0] < 'a' || name[0] > 'z' {
		return 0, false
	}
	all := CephReleases()
	major = int(name[0]-'a') + 1
	return major, major > all[len(all)-1].Major
}

// ReleaseOfDaemon returns the name of the release that a daemon runs, or "" if it is unknown. A later release has the daemon's own word.
func ReleaseOfDaemon(d pve.CephDaemon) string {
	if r, isListed := CephReleaseOf(string(d.Version)); isListed {
		return r.Name
	}
	if _, isLater := LaterCeph(d.Release()); isLater {
		return d.Release()
	}
	return ""
}

// CephReleaseOf returns the release of a version of a daemon or a package: 20.2.1, 20.2.1-pve1 or 1:20.2.1.
func CephReleaseOf(version string) (CephRelease, bool) {
	withoutEpoch := version[strings.Index(version, ":")+1:]
	major, _, _ := strings.Cut(withoutEpoch, ".")
	return find(CephReleases(), func(r CephRelease) bool { return strconv.Itoa(r.Major) == major })
}
