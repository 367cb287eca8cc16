package pvesim

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// cephState is the cluster's Ceph.
type cephState struct {
	fsid        string
	electsUntil time.Time               // the monitors elect, and answer no call
	staleUntil  time.Time               // the monitors show the stored states of the placement groups
	conf        map[string]string       // [global] of ceph.conf
	daemons     map[string][]cephDaemon // by kind: mon, mgr, mds
	osds        []*cephOSD
	pools       []*cephPool
	nextPool    int
	created     int  // OSDs, so far
	unequal     bool // see MakeHostsUnequal
	rules       []crushRule
	fs          []string                     // file systems; NAME_data and NAME_metadata are their pools
	db          map[string]map[string]string // ceph config set WHO KEY VALUE
	flags       map[string]bool              // those that are set
	clients     map[string]cephClient        // by name
	ciphers     []string                     // allowed types of keys; nil before Ceph 19.2.6
	health      string                       // of SetCephHealth; "": as it is
	checks      map[string]string
	fill        float64             // used share of each OSD
	fillTime    time.Duration       // of a new OSD, if there is data
	racks       map[string]string   // by host
	groupFlags  map[string][]string // by OSD, host or device class
	confMons    []cephDaemon        // in ceph.conf
	emptyHosts  map[string]bool     // they stay in the CRUSH map without OSDs
	epoch       int                 // of the OSD map
	epochOf     string              // the content of that map
}

type cephDaemon struct {
	name  string
	n     *node
	addr  string    // a monitor can have several, with blanks between them
	since time.Time // it serves from then on
	lost  bool      // its node was installed again
}

func (d cephDaemon) runs() bool {
	return d.n.reachesCeph() && !d.lost && !d.since.After(d.n.c.now)
}

type cephOSD struct {
	id      int
	n       *node
	bytes   int64
	class   string
	in      bool
	since   time.Time   // it is up from then on
	stopped bool        // its service, until the next boot of the node
	starts  []time.Time // by systemctl

	uuid      string
	adopted   bool // uuid is that of a real OSD
	metadata  obj
	encrypted bool
	broken    bool // it cannot start
	destroyed bool
	moved     time.Time // until then, data moves to it or away from it

	heldUp    bool      // by the flag nodown
	heldUntil time.Time // it counts as up until then, after that flag was removed

	publicAddr, clusterAddr string // the map keeps them while the OSD is down
}

func (o *cephOSD) up() bool {
	return o.n.reachesCeph() && !o.stopped && !o.broken && !o.since.After(o.n.c.now)
}

type cephPool struct {
	id, size, minSize, pgs int
	name, rule, app        string
	autoscale              string
	stored                 string // state of its PGs in the store of the monitors
	erasure                bool
	dataChunks             int               // k of an erasure code; 0 if it is not known
	since, healed          time.Time         // its PGs peer after since; copies are missing until healed
	images                 map[string]int64  // bytes by name
	written                map[string]string // what was written into images
}

// How long after its boot a node's monitor serves and its OSDs are up, until what they missed is recovered, and how long
// the PGs of a new pool peer.
const (
	monBoot      = 5 * time.Second
	osdBoot      = 10 * time.Second
	recoveryTime = 20 * time.Second
	peeringTime  = 3 * time.Second
)

// cephVersions are those that pveceph install brings, by release.
var cephVersions = map[string]string{"quincy": "17.2.8", "reef": "18.2.7", "squid": "19.2.3", "tentacle": "20.2.0", "umbrella": "21.2.0"}

// cephVersion has the keys of the API for the version on a node.
func (n *node) cephVersion() obj {
	short := cmp.Or(strings.TrimSuffix(n.installed["ceph"], "-pve1"), cephVersions[n.cephRelease])
	return obj{"ceph_version_short": short, "ceph_version": "ceph version " + short + " (c92aebb279828e9c3c1f5d24613efca272649e62) " + n.cephRelease + " (stable)"}
}

func (c *Cluster) newCeph() *cephState {
	return &cephState{
		fsid: c.newUUID(), conf: map[string]string{}, daemons: map[string][]cephDaemon{}, nextPool: 1,
		rules: []crushRule{{name: "replicated_rule", root: "default", domain: "host"}},
		db:    map[string]map[string]string{}, flags: map[string]bool{}, clients: map[string]cephClient{},
		fillTime: moveTime, racks: map[string]string{}, emptyHosts: map[string]bool{}, groupFlags: map[string][]string{},
	}
}

// SpreadCeph gives the cluster a Ceph as provisioning leaves it: OSDs on every node, a monitor and a manager on the first three,
// and a pool "vm-storage" with three copies. No repository needs a subscription any more.
func (c *Cluster) SpreadCeph(osds int) error {
	return c.attempt(func() {
		refuseIf(c.ceph != nil, 500, "this cluster has a Ceph")
		s := c.newCeph()
		for i, n := range c.nodes {
			n.cephRelease, n.repos = cmp.Or(n.cephRelease, "squid"), map[string]bool{"no-subscription": true}
			for _, kind := range []string{"mon", "mgr"} {
				if i < 3 {
					s.daemons[kind] = append(s.daemons[kind], cephDaemon{name: n.name, n: n, addr: n.ip.String(), since: c.opt.Start})
				}
			}
			for k := range osds {
				o := &cephOSD{id: i*osds + k, n: n, bytes: 2 << 30, class: "ssd", in: true, since: c.opt.Start}
				o.uuid = fmt.Sprintf("00000000-0000-4000-8000-%012x", 1+o.id)
				s.osds = append(s.osds, o)
			}
		}
		s.confMons = slices.Clone(s.daemons["mon"])
		s.add(&cephPool{name: "vm-storage", size: 3, minSize: 2, pgs: 128, app: "rbd"}, c.opt.Start)
		c.ceph = s
	})
}

// SetCephNetwork moves the daemons of SpreadCeph into a network in which each of their nodes has an address.
func (c *Cluster) SetCephNetwork(cidr string) error {
	return c.attempt(func() {
		s := c.ceph
		s.conf["public_network"] = cidr
		for i, mon := range s.daemons["mon"] {
			found := mon.n.addressesIn(cidr)
			refuseIf(len(found) == 0, 500, "%s has no address in %s", mon.n.name, cidr)
			s.daemons["mon"][i].addr = found[0]
		}
		for _, o := range s.osds {
			o.bind()
		}
		s.confMons = slices.Clone(s.daemons["mon"])
	})
}

// SetCephHealth sets the health and its checks (code to message). With "" it is as it is.
func (c *Cluster) SetCephHealth(status string, checks map[string]string) error {
	return c.attempt(func() { c.ceph.health, c.ceph.checks = status, checks })
}

// CephFlags lists the OSD flags that are set.
func (c *Cluster) CephFlags() []string {
	return read(c, func() []string { return sortedKeys(c.ceph.flags) })
}

// booted lets a node's daemons start after it. The pools then recover what was written meanwhile.
func (s *cephState) booted(n *node) {
	if s == nil {
		return
	}
	now := n.c.now
	for _, daemons := range s.daemons {
		for i := range daemons {
			if daemons[i].n == n {
				daemons[i].since = now.Add(monBoot)
			}
		}
	}
	if s.quorum() == nil {
		s.staleUntil = now.Add(monBoot + firstReport)
	}
	for _, o := range s.osds {
		if o.n == n {
			o.since, o.stopped = now.Add(osdBoot), false
		}
	}
	for _, p := range s.pools {
		p.healed = now.Add(osdBoot + recoveryTime)
	}
}

func (s *cephState) pool(name string) *cephPool {
	return first(s.pools, func(p *cephPool) bool { return p.name == name })
}

func (s *cephState) osd(id int) *cephOSD {
	return first(s.osds, func(o *cephOSD) bool { return o.id == id })
}

func (s *cephState) daemon(kind, name string) bool {
	return slices.ContainsFunc(s.daemons[kind], func(d cephDaemon) bool { return d.name == name })
}

// quorum are the monitors that run, if they are a majority.
func (s *cephState) quorum() []cephDaemon {
	up := slices.DeleteFunc(slices.Clone(s.daemons["mon"]), func(d cephDaemon) bool { return !d.runs() })
	return choose(2*len(up) > len(s.daemons["mon"]), up, nil)
}

// serves reports whether guests can read and write.
func (s *cephState) serves(now time.Time) bool {
	return s.quorum() != nil && !s.flags["pause"] && !slices.ContainsFunc(s.pools, func(p *cephPool) bool { return !s.poolServes(p, now) })
}

// activeMgr is the name of the first manager that runs, "" if none does.
func (s *cephState) activeMgr() string {
	for _, m := range s.daemons["mgr"] {
		if m.runs() {
			return m.name
		}
	}
	return ""
}

// hosts counts the nodes with an OSD that is up and in.
func (s *cephState) hosts() int {
	seen := map[*node]bool{}
	for _, o := range s.osds {
		if o.up() && o.in {
			seen[o.n] = true
		}
	}
	return len(seen)
}

// pgState is the state of a pool's placement groups. Each copy is on another host.
func (s *cephState) pgState(p *cephPool, now time.Time) string {
	switch hosts := s.hosts(); {
	case s.waitsForDeadOSD():
		return "peering"
	case hosts < p.minSize:
		return "undersized+degraded+peered"
	case now.Sub(p.since) < peeringTime:
		return "creating+peering"
	case hosts < p.size, slices.ContainsFunc(s.osds, func(o *cephOSD) bool { return o.in && !o.up() }):
		return "active+undersized+degraded"
	case now.Before(p.healed):
		return "active+recovering+degraded"
	}
	return cmp.Or(s.fillState(now), choose(s.isRemapped(p), "active+clean+remapped", "active+clean"))
}

// currentHealth returns the health and its checks (code to message).
func (s *cephState) currentHealth(now time.Time) (string, map[string]string) {
	if s.health != "" {
		return s.health, s.checks
	}
	checks := map[string]string{}
	warn := func(condition bool, code, format string, args ...any) {
		if condition {
			checks[code] = fmt.Sprintf(format, args...)
		}
	}
	down, degraded := 0, 0
	for _, o := range s.osds {
		down += bit(o.in && !o.listedUp())
	}
	for _, p := range s.pools {
		state := s.reportedPGState(p, now)
		degraded += p.pgs * bit(strings.Contains(state, "degraded"))
		warn(strings.Contains(state, "creating"), "PG_AVAILABILITY", "Reduced data availability: pgs inactive")
		warn(p.app == "", "POOL_APP_NOT_ENABLED", "1 pool(s) do not have an application enabled")
	}
	mons := len(s.daemons["mon"])
	warn(len(s.osds) < 3, "TOO_FEW_OSDS", "OSD count %d < osd_pool_default_size 3", len(s.osds))
	warn(down > 0, "OSD_DOWN", "%d osds down", down)
	warn(len(s.quorum()) < mons, "MON_DOWN", "%d/%d mons down", mons-len(s.quorum()), mons)
	warn(s.activeMgr() == "", "MGR_DOWN", "no active mgr")
	warn(len(s.flags) > 0, "OSDMAP_FLAGS", "%s flag(s) set", strings.Join(s.warnedFlags(), ","))
	warn(len(s.groupFlags) > 0, "OSD_FLAGS", "%d OSDs or CRUSH {nodes, device-classes} have {NOUP,NODOWN,NOIN,NOOUT} flags set", len(s.groupFlags))
	warn(degraded > 0, "PG_DEGRADED", "Degraded data redundancy: %d pgs undersized", degraded)
	return choose(len(checks) > 0, "HEALTH_WARN", "HEALTH_OK"), checks
}

// confText is /etc/pve/ceph.conf.
func (s *cephState) confText() string {
	conf := maps.Clone(s.conf)
	conf["fsid"] = s.fsid
	var hosts []string
	sections := ""
	for _, m := range s.confMons {
		hosts = append(hosts, m.addr)
		sections += "\n[mon." + m.name + "]\n\tpublic_addr = " + strings.Fields(m.addr)[0] + "\n"
	}
	setIf(conf, "mon_host", strings.Join(hosts, " "))
	return "[global]\n" + settingLines("\t%s = %s\n", conf) + "\n[client]\n\tkeyring = /etc/pve/priv/$cluster.$name.keyring\n" + sections
}

// askCeph decodes the answer of Options.AskCeph, if there is one. The cluster is not locked meanwhile, because monitors without
// quorum take long to answer and the HA manager must not wait for them.
func (c *Cluster) askCeph(command string, into any) {
	if c.opt.AskCeph == nil {
		return
	}
	c.mu.Unlock()
	text, err := c.opt.AskCeph(command)
	c.mu.Lock()
	if err == nil && text != nil {
		err = json.Unmarshal(text, into)
	}
	refuseIf(err != nil, 500, "got timeout (%v)", err)
}

// followCeph takes over the state of a real Ceph, if there is one.
func (c *Cluster) followCeph() {
	s := c.ceph
	var real struct { // the part of `ceph osd dump` that the API answers with
		Epoch int
		Flags []string `json:"flags_set"`
		OSDs  []struct{ OSD, Up, In int }
		Pools []struct {
			ID           int            `json:"pool"`
			Name         string         `json:"pool_name"`
			Type         int            // 1: copies, 3: an erasure code
			Size         int            `json:"size"`
			MinSize      int            `json:"min_size"`
			Rule         int            `json:"crush_rule"`
			PGs          int            `json:"pg_num"`
			Autoscale    string         `json:"pg_autoscale_mode"`
			Applications map[string]any `json:"application_metadata"`
		}
	}
	c.askCeph("osd dump", &real)
	if real.Epoch == 0 {
		return
	}
	for _, o := range real.OSDs {
		if own := s.osd(o.OSD); own != nil {
			own.stopped, own.in = o.Up == 0, o.In == 1
		}
	}
	s.followFlags(real.Flags)
	s.pools = nil
	for _, p := range real.Pools {
		own := &cephPool{id: p.ID, name: p.Name, size: p.Size, minSize: p.MinSize, pgs: p.PGs, autoscale: p.Autoscale, erasure: p.Type == 3, images: map[string]int64{}}
		own.written = map[string]string{}
		own.app = strings.Join(sortedKeys(p.Applications), ",")
		own.rule = fmt.Sprintf("rule%d", p.Rule)
		if p.Rule < len(s.rules) {
			own.rule = s.rules[p.Rule].name
		}
		s.pools = append(s.pools, own)
	}
}
