package pvesim

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"
)

func cephCalls() map[string]handler {
	const n = "/nodes/{node}/ceph/"
	all := map[string]handler{
		"GET " + n + "status": cephStatus, "GET " + n + "cfg/raw": cephRaw, "POST " + n + "init": cephInit,
		"POST " + n + "mon/{monid}": cephCreate("mon", "monid"), "POST " + n + "mgr/{id}": cephCreate("mgr", "id"), "POST " + n + "mds/{name}": cephCreate("mds", "name"),
		"POST " + n + "fs/{name}": cephCreateFS, "POST " + n + "osd": cephCreateOSD, "POST " + n + "pool": cephCreatePool, "PUT " + n + "pool/{name}": cephSetPool,
		"PUT /cluster/ceph/flags/{flag}": cephSetFlag,
	}
	for path, read := range map[string]func(*call, *cephState) any{
		n + "osd": cephOSDs, n + "mon": cephDaemons("mon"), n + "mgr": cephDaemons("mgr"), n + "mds": cephDaemons("mds"), n + "fs": cephFilesystems,
		n + "pool": cephPools, n + "pool/{name}/status": cephPoolStatus, n + "rules": cephRules, n + "cfg/db": cephConfig, "/cluster/ceph/flags": cephFlags,
		n + "crush": cephCrush, "/cluster/ceph/metadata": cephMetadata,
	} {
		all["GET "+path] = func(q *call) any {
			s := q.needCeph()
			q.c.followCeph()
			return read(q, s)
		}
	}
	return all
}

// needCeph returns the cluster's Ceph. It refuses while Ceph cannot answer.
func (q *call) needCeph() *cephState {
	q.n.needCephConf()
	s := q.c.ceph
	refuseIf(s.quorum() == nil && len(s.daemons["mon"]) > 0, 500, "got timeout")
	return s
}

// needCephConf refuses if no command of Ceph works on this node.
func (n *node) needCephConf() {
	refuseIf(n.cephRelease == "", 500, "binary not installed: /usr/bin/ceph-mon")
	refuseIf(n.c.ceph == nil || !n.inCluster(), 500, "pveceph configuration not initialized - missing '/etc/pve/ceph.conf', missing '/etc/pve/ceph'")
	refuseIf(n.c.now.Before(n.c.ceph.electsUntil), 500, "rados_connect failed - Connection timed out")
}

// cephRaw shows a file, so it needs no monitor.
func cephRaw(q *call) any {
	q.n.needCephConf()
	return q.c.ceph.confText()
}

// cephInit writes ceph.conf. A second call keeps the fsid and replaces the networks.
func cephInit(q *call) any {
	refuseIf(q.n.cephRelease == "", 500, "binary not installed: /usr/bin/ceph-mon")
	refuseIf(!q.n.inCluster(), 500, "this node is in no cluster")
	q.needQuorum()
	if q.c.ceph == nil {
		q.c.ceph = q.c.newCeph()
		q.c.ceph.conf = map[string]string{"auth_client_required": "cephx", "osd_pool_default_size": "3", "osd_pool_default_min_size": "2"}
	}
	conf := q.c.ceph.conf
	setIf(conf, "osd_pool_default_size", q.str("size"))
	setIf(conf, "osd_pool_default_min_size", q.str("min_size"))
	setIf(conf, "public_network", q.str("network"))
	setIf(conf, "cluster_network", cmp.Or(q.str("cluster-network"), q.str("network")))
	return nil
}

// cephCreate makes a monitor, a manager or a metadata server. The first monitor brings a manager, and each one makes the
// monitors elect.
func cephCreate(kind, param string) handler {
	return func(q *call) any {
		q.n.needCephConf()
		s, n, name := q.c.ceph, q.n, cmp.Or(q.str(param), q.n.name)
		refuseIf(kind == "mon" && s.daemon(kind, name), 500, "mon '%s' already exists", name)
		inConf := slices.ContainsFunc(s.confMons, func(m cephDaemon) bool { return m.name == name })
		refuseIf(kind == "mon" && inConf, 500, "monitor '%s' already exists", name)
		address := append(n.addressesIn(s.conf["public_network"]), n.ip.String())[0]
		if kind == "mon" {
			s.refuseOlderMonitor(n)
			address = strings.Join(q.monitorAddresses(), " ")
		}
		return q.perform("cephcreate"+kind, kind+"."+name, 3*time.Second, func(t *task) {
			refuseIf(s.daemon(kind, name), 500, "%s '%s' already exists", kind, name)
			made := cephDaemon{name: name, n: n, addr: address, since: q.c.now}
			if kind == "mon" && len(s.daemons["mon"]) == 0 {
				s.daemons["mgr"] = append(s.daemons["mgr"], made)
			} else if kind == "mon" && q.c.real(RealHiccups) {
				s.electsUntil = q.c.now.Add(8 * time.Second)
			}
			s.daemons[kind] = append(s.daemons[kind], made)
			if kind == "mon" {
				s.confMons = append(s.confMons, made)
				n.reinstalled = false
			}
			t.logf("creating keys for '%s.%s'", kind, name)
		}).upid()
	}
}

// refuseOlderMonitor refuses a monitor whose release is older than that of each monitor of the cluster.
func (s *cephState) refuseOlderMonitor(n *node) {
	var versions []string
	for _, d := range s.daemons["mon"] {
		if d.n != n {
			versions = append(versions, cephVersions[d.n.cephRelease])
		}
	}
	isOlder := versions != nil && cephVersions[n.cephRelease] < slices.Min(versions)
	refuseIf(isOlder, 500, "the monitors need a newer release than %s - upgrade Ceph on this node first", n.cephRelease)
}

func cephCreateFS(q *call) any {
	s, name, pgs := q.needCeph(), q.str("name"), q.num("pg_num", 128)
	refuseIf(!slices.ContainsFunc(s.daemons["mds"], cephDaemon.runs), 500, "no running Metadata Server (MDS) found!")
	refuseIf(slices.Contains(s.fs, name) || s.pool(name+"_data") != nil, 500, "ceph fs '%s' already exists", name)
	running := slices.DeleteFunc(slices.Clone(s.daemons["mds"]), func(d cephDaemon) bool { return !d.runs() })
	refuseIf(len(running) <= len(s.fs), 500, "no standby Metadata Server (MDS) found!") // each file system has taken one
	refuseIf(q.flag("add-storage"), 501, "add-storage is not simulated")
	return q.perform("cephfscreate", name, 4*time.Second, func(*task) {
		s.add(&cephPool{name: name + "_data", pgs: pgs, app: "cephfs"}, q.c.now)
		s.add(&cephPool{name: name + "_metadata", pgs: max(pgs/4, 1), app: "cephfs"}, q.c.now)
		s.fs = append(s.fs, name)
	}).upid()
}

func cephSetFlag(q *call) any {
	s, flag := q.needCeph(), q.str("flag")
	if delete(s.flags, flag); q.flag("value") {
		s.flags[flag] = true
	}
	if flag == "nodown" && q.c.opt.AskCeph == nil { // a real Ceph does this itself
		s.applyNodown(q.c.now)
	}
	q.c.askCeph(choose(s.flags[flag], "osd set ", "osd unset ")+flag, nil)
	return nil
}

// add gives a new pool what was not said about it.
func (s *cephState) add(p *cephPool, now time.Time) {
	p.id, p.since, p.images, p.written = s.nextPool, now, map[string]int64{}, map[string]string{}
	s.nextPool++
	p.size = cmp.Or(p.size, numberOr(s.conf["osd_pool_default_size"], 3))
	p.minSize = cmp.Or(p.minSize, numberOr(s.conf["osd_pool_default_min_size"], 2))
	p.rule, p.autoscale = cmp.Or(p.rule, "replicated_rule"), cmp.Or(p.autoscale, "on")
	s.pools = append(s.pools, p)
}

// fits reports whether all OSDs together can hold so many more placement groups (mon_max_pg_per_osd).
func (s *cephState) fits(more int) bool {
	for _, p := range s.pools {
		more += p.pgs * p.size
	}
	return more <= 250*len(s.osds)
}

// set changes a pool in the order of Proxmox VE. What is refused does not keep the others from being set.
func (s *cephState) set(p *cephPool, values map[string]string, t *task) {
	var refused []string
	for _, key := range strings.Fields("size application crush_rule min_size pg_autoscale_mode pg_num") {
		v, given := values[key]
		if !given {
			continue
		}
		n, fits := numberOr(v, 0), true
		switch key {
		case "size":
			if fits = !p.erasure; fits && n != p.size {
				s.resize(p, n)
			}
		case "application":
			p.app = v
		case "crush_rule":
			fits = s.ruleID(v) >= 0
			p.rule = choose(fits, v, p.rule)
		case "min_size":
			fits = n > 0 && n <= p.size
			p.minSize = choose(fits, n, p.minSize)
		case "pg_autoscale_mode":
			p.autoscale = v
		case "pg_num":
			fits = s.fits((n - p.pgs) * p.size)
			p.pgs = choose(fits, n, p.pgs)
		}
		t.logf("pool %s: applying %s = %s", p.name, key, v)
		if !fits {
			refused = append(refused, key)
		}
	}
	refuseIf(len(refused) > 0, 500, "Could not set: %s", strings.Join(refused, ", "))
}

// cephCreatePool makes a pool. One that exists gets the new settings. An erasure-coded pool becomes two: NAME-data, and
// NAME-metadata for what RBD keeps beside the data.
func cephCreatePool(q *call) any {
	s, name, code := q.needCeph(), q.str("name"), properties(q.str("erasure-coding"), "k")
	refuseIf(q.flag("add_storages") || len(code) > 0 && !q.has("add_storages"), 501, "add_storages is not simulated")
	values := map[string]string{"application": "rbd", "min_size": "2", "pg_autoscale_mode": "warn", "pg_num": "128", "size": "3"}
	maps.Copy(values, q.params)
	create := func(t *task, p *cephPool, values map[string]string) {
		if s.pool(p.name) == nil {
			needed := numberOr(values["pg_num"], 128) * cmp.Or(p.size, numberOr(values["size"], 3))
			refuseIf(!s.fits(needed), 500, "mon_command failed - pg_num exceeds the mon_max_pg_per_osd value of 250")
			s.add(p, q.c.now)
		}
		s.set(s.pool(p.name), values, t)
	}
	return q.perform("cephcreatepool", name, 2*time.Second, func(t *task) {
		if len(code) > 0 {
			k, m := numberOr(code["k"], 2), numberOr(code["m"], 1)
			domain := cmp.Or(code["failure-domain"], "host")
			s.addRule(crushRule{name: name + "-data", root: "default", domain: domain, class: code["device-class"], erasure: true}, 500)
			create(t, &cephPool{name: name + "-data", erasure: true, dataChunks: k, size: k + m, minSize: k + bit(m > 1), rule: name + "-data"},
				map[string]string{"application": values["application"], "pg_num": values["pg_num"], "pg_autoscale_mode": values["pg_autoscale_mode"]})
			values["pg_num"] = fmt.Sprint(min(numberOr(values["pg_num"], 32), 32)) // the metadata needs few
			name += "-metadata"
		}
		create(t, &cephPool{name: name}, values)
	}).upid()
}

func cephSetPool(q *call) any {
	s, name := q.needCeph(), q.str("name")
	return q.perform("cephsetpool", name, time.Second, func(t *task) {
		refuseIf(s.pool(name) == nil, 500, "unrecognized pool '%s'", name)
		s.set(s.pool(name), q.params, t)
	}).upid()
}

// Work is a task of the API that Options.Perform may take over.
type Work struct {
	UPID   string
	Type   string // of the task: clustercreate, clusterjoin, cephcreatemon, cephcreateosd, qmcreate, …
	ID     string
	Node   int               // that does it
	Params map[string]string // of the request
	Images []Image           // of RBD, that the disks of a new guest need, or that go with a guest (qmdestroy)
}

// Image is an image of RBD.
type Image struct {
	Pool, Name string
	Bytes      int64
}

// perform starts a task that Options.Perform may take over, unless a rule makes it fail.
func (q *call) perform(typ, id string, lasts time.Duration, work func(*task), images ...Image) *task {
	t := q.n.startTask(typ, id, q.id.name(), lasts, work)
	q.c.offer(t, Work{UPID: t.upid(), Type: typ, ID: id, Node: q.n.id, Params: maps.Clone(q.params), Images: images})
	return t
}

// offer lets Options.Perform take over a task.
func (c *Cluster) offer(t *task, w Work) {
	if p := c.opt.Perform; p != nil && !t.doomed() && p(w) {
		t.due, t.live = time.Time{}, true
	}
}

func cephDaemons(kind string) func(*call, *cephState) any {
	return func(q *call, s *cephState) any {
		var real struct {
			Names []string `json:"quorum_names"`
		}
		if kind == "mon" && len(s.daemons[kind]) > 0 {
			q.c.askCeph("status", &real)
		}
		rows := list{}
		for i, d := range s.daemons[kind] {
			row := with(choose(d.lost, q.n, d.n).cephVersion(), obj{"name": d.name, "host": d.n.name, "addr": d.addr, "state": choose(d.runs(), "running", "stopped")})
			switch {
			case kind == "mon":
				address, _, _ := strings.Cut(d.addr, " ")
				row["addr"] = net.JoinHostPort(address, "6789") + "/0"
				row["rank"], row["quorum"] = i, bit(real.Names == nil && d.runs() || slices.Contains(real.Names, d.name))
			case kind == "mgr" && d.runs():
				row["state"] = choose(d.name == s.activeMgr(), "active", "standby")
			case kind == "mds":
				row["state"] = choose(i < len(s.fs), "up:active", "up:standby")
			}
			rows = append(rows, row)
		}
		return rows
	}
}

func cephFilesystems(_ *call, s *cephState) any {
	return rows(s.fs, func(name string) obj {
		return obj{"name": name, "metadata_pool": name + "_metadata", "data_pool": name + "_data", "data_pools": list{name + "_data"}}
	})
}

func cephPools(_ *call, s *cephState) any {
	rows := list{}
	for _, p := range s.pools {
		app := obj{}
		if p.app != "" {
			app[p.app] = obj{}
		}
		rows = append(rows, obj{
			"pool": p.id, "pool_name": p.name, "type": choose(p.erasure, "erasure", "replicated"), "size": p.size, "min_size": p.minSize, "pg_num": p.pgs,
			"pg_autoscale_mode": p.autoscale, "crush_rule": s.ruleID(p.rule), "crush_rule_name": p.rule, "application_metadata": app,
			"bytes_used": choose(s.fill > 0, s.poolBytes(p), 85), "percent_used": max(s.fill, 1.3e-08),
		})
	}
	return rows
}

func cephPoolStatus(q *call, s *cephState) any {
	p := s.pool(q.str("name"))
	if p == nil {
		return nil
	}
	return obj{"id": p.id, "name": p.name, "size": p.size, "min_size": p.minSize, "pg_num": p.pgs, "crush_rule": p.rule, "pg_autoscale_mode": p.autoscale}
}

func cephRules(_ *call, s *cephState) any {
	return rows(s.rules, func(r crushRule) obj { return obj{"name": r.name} })
}

func cephConfig(_ *call, s *cephState) any {
	rows := list{}
	for _, who := range sortedKeys(s.db) {
		for _, key := range sortedKeys(s.db[who]) {
			rows = append(rows, obj{"section": who, "name": key, "value": s.db[who][key], "level": "advanced", "mask": "", "can_update_at_runtime": 1})
		}
	}
	return rows
}

func cephFlags(_ *call, s *cephState) any {
	known := strings.Fields("nobackfill nodeep-scrub nodown noin noout norebalance norecover noscrub notieragent noup pause")
	return rows(known, func(name string) obj { return obj{"name": name, "value": bit(s.flags[name]), "description": name} })
}
