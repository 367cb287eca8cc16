package verdict

import (
	"cmp"
	"fmt"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/cephhealth"
)

// FillCondition returns the state of an OSD that is full or nearly full, or zero. Ceph's health checks say whether there is such an OSD,
// but not which one. It is one above the limit, and in any case the fullest.
func FillCondition(c *cluster.Ceph, o pve.OSD) Condition {
	if !o.Up || !c.HasCheck(cephhealth.OSDFull, cephhealth.OSDBackfillFull, cephhealth.OSDNearFull) {
		return Condition{}
	}

	used := c.Fill.Used[o.ID]
	id, known := fullestOSD(c)
	isFullest := known && used == c.Fill.Used[id]
	isAboveFull := c.Fill.Full > 0 && used >= c.Fill.Full
	switch {
	case c.HasCheck(cephhealth.OSDFull) && (isFullest || isAboveFull):
		return Condition{cluster.Critical, "full"}
	case isFullest, used >= cmp.Or(c.Fill.NearFull, cephNearFull):
		return Condition{cluster.Warning, "nearly full"}
	}
	return Condition{}
}

// fullestOSD returns the fullest OSD that is up. It is unknown if one of them lacks its usage.
func fullestOSD(c *cluster.Ceph) (id int, known bool) {
	for _, o := range c.OSDs {
		used, hasUsage := c.Fill.Used[o.ID]
		switch {
		case !o.Up:
		case !hasUsage:
			return 0, false
		case !known || used > c.Fill.Used[id]:
			id = o.ID
			known = true
		}
	}
	return id, known
}

// fullestOSDText returns what the problem of a health check adds about the fullest OSD, or "".
func fullestOSDText(c *cluster.Ceph, check string) string {
	id, known := fullestOSD(c)
	isAboutFill := check == cephhealth.OSDFull || check == cephhealth.OSDBackfillFull || check == cephhealth.OSDNearFull
	if !known || !isAboutFill {
		return ""
	}
	return fmt.Sprintf("; the fullest is %s with %.0f %%", pve.OSDID(id), 100*c.Fill.Used[id])
}
