package cluster

import (
	"slices"
	"time"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/pve"
)

// A Disk is what an exporter reads about a disk of a node.
type Disk struct {
	Node     string
	Device   string // the name in the kernel
	Path     string // the name for smartctl
	Model    string
	Serial   string
	Use      string
	Failing  bool
	SpareLow bool
	Lost     bool      // the disk was seen before, and is missing or cannot be read
	NoHealth bool      // it is unknown whether the disk is failing
	IOErrors int       // recent reads and writes that have failed
	Pending  int       // sectors that cannot be read
	Errors   int       // media errors
	Wear     pve.Float // used fraction of the rated endurance; can exceed 1
	Celsius  pve.Float
	Limit    pve.Float // the highest allowed temperature, in °C
	ReadAt   time.Time // when SMART was read; zero if that is unknown
}

// A LocalPool is a ZFS pool, an LVM thin pool or an md array of a node.
type LocalPool struct {
	Node, Name string
	NoSpace    bool // writes that need new space fail

	ZFSState     string // as in `zpool status`; "" for other pools
	DeviceErrors bool   // ZFS has counted read, write or checksum errors
	DataErrors   bool   // ZFS could not repair some data

	ThinMetadata float64 // used fraction of the metadata of a thin pool, 0 to 1
	ThinFailed   bool

	ArrayState string // as in the metric quorate_md_array_state; "" for other pools
}

// ThinMetadataLimit is the default limit of the alert ThinPoolMetadataNearFull, as a fraction.
const ThinMetadataLimit = normal.ThinMetadataPercent / 100.0

// IsZFSUnavailable reports whether a ZFS pool in this state cannot be read or written.
func IsZFSUnavailable(state string) bool {
	return slices.Contains([]string{"suspended", "faulted", "unavail"}, state)
}
