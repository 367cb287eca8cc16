package opchaos

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

func cephRoutes() map[string]route {
	const ceph = "GET /nodes/NODE/ceph/"
	return map[string]route{
		ceph + "status":           askCeph(cephStatus),
		ceph + "osd":              askCeph(cephOSDs),
		ceph + "mon":              askCeph(cephMonitors),
		ceph + "mgr":              askCeph(cephManagers),
		ceph + "mds":              askCeph(func(request) any { return []object{} }),
		ceph + "pool":             askCeph(func(request) any { return []object{} }),
		"GET /cluster/ceph/flags": askCeph(cephFlags),
		"PUT /cluster/ceph/flags/*": askCeph(func(q request) any {
			q.ceph.setFlag(q.name, q.flag("value"))
			return nil
		}),
	}
}

func askCeph(play func(request) any) route {
	return func(q request) (any, error) {
		switch {
		case !q.shape.ceph:
			return nil, errors.New("binary not installed: /usr/bin/ceph-mon")
		case !q.ceph.hasQuorum():
			return nil, &refusal{status: 500, text: "got timeout", after: 5 * time.Second}
		}
		return play(q), nil
	}
}

func (c *ceph) setFlag(name string, on bool) {
	if c.flags[name] != on {
		c.w.note("OSD flag %s: %t", name, on)
	}
	delete(c.flags, name)
	if on {
		c.flags[name] = true
	}
}

func cephFlags(q request) any {
	var rows []object
	for _, name := range strings.Fields("nobackfill nodeep-scrub nodown noin noout norebalance norecover noscrub notieragent noup pause") {
		rows = append(rows, object{"name": name, "value": bit(q.ceph.flags[name])})
	}
	return rows
}

const placementGroups = 128

func cephStatus(q request) any {
	c := q.ceph
	quorum := []string{}
	for _, h := range c.hosts {
		if c.monRuns(h) {
			quorum = append(quorum, h.node.name)
		}
	}
	up := count(c.hosts, func(h *cephHost) bool { return h.up })
	in := count(c.hosts, func(h *cephHost) bool { return h.in })
	checks := object{}
	warn := func(is bool, code, text string) {
		if is {
			checks[code] = object{"severity": "HEALTH_WARN", "summary": object{"message": text}}
		}
	}
	flags := strings.Join(slices.Sorted(maps.Keys(c.flags)), ",")
	warn(len(quorum) < 3, "MON_DOWN", "1/3 mons down")
	warn(up < in, "OSD_DOWN", fmt.Sprintf("%d osds down", in-up))
	warn(len(c.flags) > 0, "OSDMAP_FLAGS", strings.Replace(flags, "pause", "pauserd,pausewr", 1)+" flag(s) set")
	warn(strings.Contains(c.stored, "degraded"), "PG_DEGRADED", "Degraded data redundancy")
	warn(!strings.Contains(c.stored, "active"), "PG_AVAILABILITY", "Reduced data availability")
	var details []object
	for _, h := range c.hosts {
		if h.noout {
			details = append(details, object{"message": "host " + h.node.name + " has flags noout"})
		}
	}
	if details != nil {
		checks["OSD_FLAGS"] = object{"severity": "HEALTH_WARN", "summary": object{"message": "CRUSH nodes have flags set"}, "detail": details}
	}
	health := "HEALTH_OK"
	if len(checks) > 0 {
		health = "HEALTH_WARN"
	}
	return object{
		"health": object{"status": health, "checks": checks}, "quorum_names": quorum, "monmap": object{"mons": []object{{}, {}, {}}},
		"osdmap": object{"num_osds": len(c.hosts), "num_up_osds": up, "num_in_osds": in},
		"pgmap":  object{"num_pgs": placementGroups, "pgs_by_state": []object{{"state_name": c.stored, "count": placementGroups}}},
	}
}

func cephOSDs(q request) any {
	var hosts []object
	for id, h := range q.ceph.hosts {
		osd := object{"id": id, "type": "osd", "host": h.node.name, "status": "down", "in": bit(h.in)}
		if h.up {
			osd["status"] = "up"
		}
		hosts = append(hosts, object{"id": -2 - id, "type": "host", "name": h.node.name, "children": []object{osd}})
	}
	return object{"root": object{"children": []object{{"id": -1, "type": "root", "children": hosts}}}}
}

func cephMonitors(q request) any {
	var rows []object
	for _, h := range q.ceph.hosts[:3] {
		rows = append(rows, object{"name": h.node.name, "host": h.node.name, "quorum": bit(q.ceph.monRuns(h))})
	}
	return rows
}

func cephManagers(q request) any {
	var rows []object
	first := find(q.ceph.hosts[:3], func(h *cephHost) bool { return h.runs })
	for _, h := range q.ceph.hosts[:3] {
		row := object{"name": h.node.name, "host": h.node.name, "state": "stopped"}
		switch {
		case h == first:
			row["state"] = "active"
		case h.runs:
			row["state"] = "standby"
		}
		rows = append(rows, row)
	}
	return rows
}
