package cluster

import "github.com/quorate/quorate/internal/pve"

// explanation returns Ceph's own sentence about a health check. Metrics have only the code, so the usual ones are explained here.
func (k Check) explanation() string {
	if k.Message != "" {
		return k.Message
	}
	if pve.IsKeyTypeCheck(k.Code) {
		return "keys of an insecure type are used or allowed"
	}
	switch k.Code {
	case "MON_DOWN":
		return "a monitor is not in quorum"
	case "MON_CLOCK_SKEW":
		return "the clocks of the monitors differ"
	case "MON_DISK_LOW", "MON_DISK_CRIT":
		return "the disk of a monitor is nearly full"
	case "MGR_DOWN":
		return "no manager is active"
	case "OSD_DOWN":
		return "an OSD is down"
	case "OSD_HOST_DOWN":
		return "all OSDs of a node are down"
	case "OSD_NEARFULL":
		return "an OSD is nearly full"
	case "OSD_BACKFILLFULL":
		return "an OSD is too full to take more copies"
	case "OSD_FULL":
		return "an OSD is full, and writes stop"
	case "POOL_NEARFULL":
		return "a pool is nearly full"
	case "POOL_FULL":
		return "a pool is full, and writes stop"
	case "OSD_SLOW_PING_TIME_FRONT", "OSD_SLOW_PING_TIME_BACK":
		return "OSDs answer each other slowly"
	case "PG_DEGRADED":
		return "some data has too few copies"
	case "PG_AVAILABILITY":
		return "some data cannot be read or written"
	case "PG_DAMAGED", "OSD_SCRUB_ERRORS":
		return "copies of some data are damaged"
	case "PG_NOT_SCRUBBED", "PG_NOT_DEEP_SCRUBBED":
		return "some data was not checked in time"
	case "OBJECT_UNFOUND":
		return "no running OSD has the newest version of some data"
	case "SLOW_OPS":
		return "requests are slow or blocked"
	case "RECENT_CRASH":
		return "a daemon has crashed"
	case FlagsCheck:
		return "a flag such as noout is set"
	}
	return "see `ceph health detail`"
}
