package pvesim

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// What `quorate what-if` and `quorate audit` read: services, files, and the layout of Ceph.

// SetFile puts a file on node i, or with a name below /etc/pve into the cluster. Files below /var/lib/vz and below the path of
// another storage are its ISO images and snippets.
func (c *Cluster) SetFile(i int, name, content string) {
	c.update(func() { c.node(i).writeFile(name, "0644", content) })
}

// AddReplication adds a job that replicates a guest to node target. lastSync is in seconds since 1970.
func (c *Cluster) AddReplication(vmid, target int, lastSync int64) {
	c.update(func() {
		id := fmt.Sprintf("%d-%d", vmid, len(c.live.objects[replications]))
		c.live.add(replications, "local", id, map[string]string{"source": c.guest(vmid).node.name, "target": c.node(target).name, "last_sync": fmt.Sprint(lastSync)})
	})
}

// replications is the table of replication jobs, with the state that a real node keeps in a file of its own.
const replications = "replications"

// replicationStatus lists the jobs of the node's guests.
func replicationStatus(q *call) any {
	q.waitForLock("file-replication_cfg") // even to read
	rows := list{}
	for _, job := range q.view().objects[replications] {
		vmid, number, _ := strings.Cut(job.id, "-")
		if g := q.view().guests[numberOr(vmid, 0)]; g != nil && g.node == q.n && q.seesGuest(g) && job.set["target"] != q.n.name {
			rows = append(rows, obj{
				"id": job.id, "type": job.kind, "guest": g.vmid, "jobnum": numberOr(number, 0), "vmtype": g.typ(), "source": q.n.name,
				"target": job.set["target"], "last_sync": job.num("last_sync", 0), "last_try": job.num("last_sync", 0), "fail_count": 0,
				"duration": 1.5, "next_sync": job.num("last_sync", 0) + 900,
			})
		}
	}
	return rows
}

// storageFiles lists the ISO images or snippets of a storage. Only a user who may change the storage sees snippets.
func (q *call) storageFiles(s *object, content string) list {
	rows := list{}
	if !slices.Contains(s.list("content"), content) || content == "snippets" && !q.may("/storage/"+s.id, "Datastore.Allocate") {
		return rows
	}
	dir := s.set["path"] + choose(content == "iso", "/template/iso/", "/snippets/")
	for _, n := range q.c.nodes {
		for _, name := range sortedKeys(n.files) {
			if file, is := strings.CutPrefix(name, dir); is && (n == q.n || s.on("shared")) {
				rows = append(rows, obj{"volid": s.id + ":" + content + "/" + file, "content": content, "size": len(n.files[name].content)})
			}
		}
	}
	return rows
}

// exists reports whether a node has a file, a directory or a network interface in /sys.
func (n *node) exists(name string) bool {
	if iface, is := strings.CutPrefix(name, "/sys/class/net/"); is && n.active[iface] != nil {
		return true
	}
	if below, inCFS := cfsPath(name); inCFS && n.hasDirectory(below) {
		return true
	}
	_, there := n.readFile(name)
	return there || name == "/var/log/journal" || slices.ContainsFunc(sortedKeys(n.files), func(file string) bool { return strings.HasPrefix(file, name+"/") })
}

func pathsExist(s *shell) (text string) {
	for _, name := range s.words[4:] {
		text += choose(s.exists(name), "yes\n", "no\n")
	}
	return text
}

// usbIDs prints the name and the content of each file that matches a pattern.
func usbIDs(s *shell) (text string) {
	for _, name := range sortedKeys(s.files) {
		if must(path.Match(s.words[4], name)) {
			text += name + " " + strings.TrimSpace(s.files[name].content) + "\n"
		}
	}
	return text
}

// pciDevices lists the devices for which the node has the files vendor and device in /sys/bus/pci/devices/ADDRESS.
func pciDevices(q *call) any {
	rows := list{}
	for _, name := range sortedKeys(q.n.files) {
		if dir := path.Dir(name); must(path.Match("/sys/bus/pci/devices/*/vendor", name)) {
			rows = append(rows, obj{
				"id": path.Base(dir), "class": "0x030000", "iommugroup": len(rows),
				"vendor": strings.TrimSpace(q.n.files[name].content), "device": strings.TrimSpace(q.n.files[dir+"/device"].content),
			})
		}
	}
	return rows
}

// machineTypes lists some of the machine types of QEMU 9.2.
func machineTypes(*call) any {
	return rows([]string{"9.2+pve1", "9.2", "8.1"}, func(version string) obj {
		return obj{"id": "pc-q35-" + version, "type": "q35", "version": version}
	})
}

// showUnits prints a block for each unit, also for one that does not exist.
func showUnits(s *shell) string {
	var blocks []string
	for _, name := range strings.Fields(s.args[1]) {
		installed := slices.Contains(baseUnits, name) || s.units[name] != nil
		active := choose(installed && !s.halted[name], "active", "inactive")
		enabled := choose(installed, choose(s.disabled[name], "disabled", "enabled"), "")
		blocks = append(blocks, "ActiveState="+active+"\nUnitFileState="+enabled+"\n")
	}
	return strings.Join(blocks, "\n")
}

func disableUnits(s *shell) {
	if s.disabled == nil {
		s.disabled = map[string]bool{}
	}
	for _, name := range strings.Fields(s.args[1]) {
		s.disabled[unitName(name)] = true
	}
}

// grepFiles searches files and directories. It ends with 2 if one of them is missing, and with 1 without a match.
func grepFiles(s *shell) string {
	pattern := must(regexp.Compile(s.words[2]))
	text := ""
	missing := false
	for _, arg := range s.words[3:] {
		missing = missing || !strings.HasPrefix(arg, "--") && !s.exists(arg)
		for _, name := range sortedKeys(s.files) {
			if name != arg && !strings.HasPrefix(name, arg+"/") {
				continue
			}
			for _, line := range strings.Split(s.files[name].content, "\n") {
				if pattern.MatchString(line) {
					text += choose(slices.Contains(s.words, "--only-matching"), pattern.FindString(line), line) + "\n"
				}
			}
		}
	}
	return s.end(text, choose(missing, 2, bit(text == "")), "")
}

// FillCeph sets the used share of all OSDs.
func (c *Cluster) FillCeph(share float64) { c.update(func() { c.ceph.fill = share }) }

// cephLayout answers the commands with OSDs and rules.
func cephLayout(s *shell) string {
	s.c.followCeph()
	ceph := s.c.ceph
	answer := any(nil)
	switch s.args[1] {
	case "osd dump":
		profiles := obj{} // each erasure-coded pool has one with its own name
		for _, p := range ceph.pools {
			if p.dataChunks > 0 {
				profiles[p.name] = obj{"k": fmt.Sprint(p.dataChunks), "m": fmt.Sprint(p.size - p.dataChunks)}
			}
		}
		answer = obj{
			"erasure_code_profiles": profiles,
			"backfillfull_ratio":    backfillFull,
			"crush_node_flags":      ceph.flagsOfKind(hostGroup),
			"device_class_flags":    ceph.flagsOfKind(classGroup),
			"flags_set":             ceph.mapFlags(),
			"osds":                  rows(ceph.osds, (*cephOSD).dump),
			"pools": rows(ceph.pools, func(p *cephPool) obj {
				return obj{
					"pool": p.id, "pool_name": p.name, "size": p.size, "min_size": p.minSize, "crush_rule": max(ceph.ruleID(p.rule), 0),
					"erasure_code_profile": choose(p.erasure, p.name, ""),
				}
			}),
		}
	case "osd tree":
		answer = obj{"nodes": s.c.crushTree()}
	case "osd crush rule dump":
		answer = rows(ceph.rules, func(r crushRule) obj {
			return obj{"rule_id": ceph.ruleID(r.name), "rule_name": r.name, "steps": r.steps()}
		})
	case "osd df":
		answer = obj{"nodes": rows(ceph.osds, func(o *cephOSD) obj {
			return obj{"id": o.id, "kb": o.bytes >> 10, "kb_used": int64(ceph.fill * float64(o.bytes>>10)), "status": choose(o.listedUp(), "up", "down")}
		})}
	default:
		answer = obj{"pools": rows(ceph.pools, func(p *cephPool) obj { return obj{"id": p.id, "stats": obj{"bytes_used": ceph.poolBytes(p)}} })}
	}
	return string(encode(answer)) + "\n"
}

func (c *Cluster) crushTree() list {
	var tree, top list
	racks := map[string]list{}
	for i, n := range c.nodes {
		osds := list{}
		for _, o := range c.ceph.osds {
			if o.n == n {
				osds = append(osds, o.id)
				tree = append(tree, obj{
					"id": o.id, "name": fmt.Sprintf("osd.%d", o.id), "type": "osd", "device_class": o.class, "crush_weight": float64(o.bytes) / (1 << 40),
				})
			}
		}
		if len(osds) > 0 || c.ceph.emptyHosts[n.name] {
			if rack := c.ceph.racks[n.name]; rack != "" {
				racks[rack] = append(racks[rack], -2-i)
			} else {
				top = append(top, -2-i)
			}
			tree = append(tree, obj{"id": -2 - i, "name": n.name, "type": "host", "children": osds})
		}
	}
	for i, rack := range sortedKeys(racks) {
		top = append(top, -100-i)
		tree = append(tree, obj{"id": -100 - i, "name": rack, "type": "rack", "children": racks[rack]})
	}
	return append(tree, obj{"id": -1, "name": "default", "type": "root", "children": top})
}
