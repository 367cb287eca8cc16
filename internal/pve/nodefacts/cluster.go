package nodefacts

import (
	"log/slog"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A Cluster has the facts that an exporter with only a token reads from each node.
type Cluster struct {
	*Reader

	Services  Services
	ZFSPools  *Values[[]ZFSPool]
	ThinPools *Values[[]ThinPool]
	Disks     *Values[[]Disk] // nil if SMART is not read

	CertificateEnds *Values[time.Time]
	SharedMemory    *Values[int64]
	Updates         *Values[int]

	histories *Values[map[string]history]
}

// NewCluster returns a Cluster. It reads nothing yet.
func NewCluster(api API, readsSMART bool, now func() time.Time, log *slog.Logger) *Cluster {
	r := NewReader(api, now, log)
	c := &Cluster{
		Reader: r,
		Services: Services{
			pve.UnitPVEStatd:  Add(r, pvestatd()),
			pve.UnitHAManager: Add(r, haManager()),
			pve.UnitScheduler: Add(r, service(pve.UnitScheduler, 10*time.Minute)),
			pve.UnitChrony:    Add(r, chrony()),
		},
		ZFSPools:  Add(r, ZFSPools()),
		histories: Add(r, nodeHistories(r)),
		ThinPools: Add(r, ThinPools()),

		CertificateEnds: Add(r, CertificateEnd(now)),
	}
	c.SharedMemory = Add(r, sharedMemory(c.histories))

	releases := Add(r, release())
	c.Services[pve.UnitNotifications] = addSince93(r, releases, service(pve.UnitNotifications, 10*time.Minute))
	c.Updates = addSince93(r, releases, updates())

	if readsSMART {
		c.Disks = addDisks(r)
	} else {
		log.Debug("a read is left out", "fact", Disks().Name, "reason", "--pve.skip-smart is set")
	}
	return c
}
