package pvesim

import (
	"encoding/json"
	"fmt"
	"strings"
)

func cephStatus(q *call) any {
	s, c := q.needCeph(), q.c
	mons, names, up, in, pgs, states := list{}, list{}, 0, 0, 0, map[string]int{}
	ranks := list{}
	var bytes int64
	for rank, m := range s.daemons["mon"] {
		mons = append(mons, obj{"name": m.name, "rank": rank, "addr": m.addr + ":6789/0", "public_addr": m.addr + ":6789/0"})
		if m.runs() {
			names = append(names, m.name)
			ranks = append(ranks, rank)
		}
	}
	for _, o := range s.osds {
		up += bit(o.listedUp())
		in += bit(o.in)
		bytes += o.bytes * int64(bit(o.in))
	}
	for _, p := range s.pools {
		pgs += p.pgs
		states[s.reportedPGState(p, c.now)] += p.pgs
	}
	byState, found := list{}, obj{}
	for _, name := range sortedKeys(states) {
		byState = append(byState, obj{"state_name": name, "count": states[name]})
	}
	status, checks, severities := s.withKeyChecks(s.currentHealth(c.now))
	for code, text := range checks {
		details := list{}
		if code == "OSD_FLAGS" {
			details = s.groupFlagDetails()
		}
		found[code] = obj{"severity": severities[code], "muted": false, "summary": obj{"message": text, "count": 1}, "detail": details}
	}
	out := obj{
		"fsid": s.fsid, "quorum": ranks, "quorum_names": names, "health": obj{"status": status, "checks": found, "mutes": list{}},
		"osdmap": obj{"epoch": s.osdMapEpoch(), "num_osds": len(s.osds), "num_up_osds": up, "num_in_osds": in},
		"pgmap": obj{
			"num_pgs": pgs, "num_pools": len(s.pools), "pgs_by_state": byState, "bytes_total": bytes, "bytes_used": s.usedOf(bytes),
		},
	}
	var real map[string]json.RawMessage
	c.askCeph("status", &real)
	if strings.Contains(string(real["health"]), `"OSD_FLAGS"`) { // Proxmox VE always adds the details, but only these are read
		var health json.RawMessage
		c.askCeph("health detail", &health)
		real["health"] = health
	}
	for key, value := range real {
		out[key] = value
	}
	// Proxmox VE replaces these two maps, which `ceph status` shortens.
	return with(out, obj{"monmap": with(s.allowedCiphers(), obj{"mons": mons}), "mgrmap": obj{"available": s.activeMgr() != "", "active_name": s.activeMgr()}})
}

// osdMapEpoch returns the epoch of the OSD map. It rises with each change of an OSD, a pool or a flag that a status sees.
func (s *cephState) osdMapEpoch() int {
	content := fmt.Sprintln(s.mapFlags(), s.groupFlags, s.racks)
	for _, o := range s.osds {
		content += fmt.Sprintln(o.id, o.n.name, o.class, o.listedUp(), o.in, o.since)
	}
	for _, p := range s.pools {
		content += fmt.Sprintln(p.id, p.name, p.size, p.minSize, p.pgs, p.rule, p.app)
	}

	if content != s.epochOf {
		s.epoch++
		s.epochOf = content
	}
	return s.epoch
}

func cephOSDs(q *call, s *cephState) any {
	hosts, racks := bag{}, map[string]bag{}
	for i, n := range q.c.nodes {
		osds := list{}
		for _, o := range s.osds {
			if o.n == n {
				osds = append(osds, with(q.n.cephVersion(), obj{
					"id": fmt.Sprint(o.id), "name": fmt.Sprintf("osd.%d", o.id), "type": "osd", "status": choose(o.listedUp(), "up", "down"),
					"in": bit(o.in), "host": n.name, "leaf": 1, "total_space": o.bytes, "device_class": o.class,
					"bytes_used": s.usedOf(o.bytes), "reweight": bit(o.in), "osdtype": "bluestore", "apply_latency_ms": 0, "commit_latency_ms": 0,
				}))
			}
		}
		host := obj{"id": fmt.Sprint(-2 - i), "name": n.name, "type": "host", "leaf": 0, "children": osds}
		if rack := s.racks[n.name]; len(osds) > 0 && rack != "" {
			racks[rack] = append(racks[rack], host)
		} else if len(osds) > 0 {
			hosts = append(hosts, host)
		}
	}
	for i, rack := range sortedKeys(racks) {
		hosts = append(hosts, obj{"id": fmt.Sprint(-100 - i), "name": rack, "type": "rack", "leaf": 0, "children": racks[rack]})
	}
	root := obj{"id": "-1", "name": "default", "type": "root", "leaf": 0, "children": hosts}
	return obj{"flags": strings.Join(s.mapFlags(), ","), "root": obj{"leaf": 0, "children": list{root}}}
}

// usedOf returns how many bytes of OSDs with this size are used.
func (s *cephState) usedOf(bytes int64) int64 { return int64(s.fill * float64(bytes)) }
