package pve

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/source/ceph/cephconf"
	"github.com/quorate/quorate/internal/text/measured"
)

// noCephTexts are parts of the errors with which a node answers while Ceph is not installed or not configured (PVE::Ceph::Tools).
var noCephTexts = []string{
	"binary not installed", "not fully installed", // check_ceph_installed
	"configuration not initialized",          // check_ceph_inited
	"ceph not fully configured",              // check_ceph_configured
	"no ceph monitors", "no active monitors", // clients of a cluster without monitors
	"rados_conf_read_file failed",         // no configuration to read
	"rados_connect failed - No such file", // no keyring yet
	"rados_connect failed - No monitors",
}

// CephAbsent returns whether err means that there is no Ceph yet.
func CephAbsent(err error) bool { return Says(err, noCephTexts...) }

// CephSilent returns whether err means that Ceph is configured, but Proxmox VE got no answer from a monitor with quorum.
func CephSilent(err error) bool {
	return !CephAbsent(err) && Says(err, "got timeout", "rados_connect failed", "Connection timed out")
}

// Says returns whether err is an error reply of the API that contains one of the texts. Errors have to be recognized by their text, because
// Proxmox VE has no error codes.
func Says(err error, texts ...string) bool {
	var e *Error
	return errors.As(err, &e) && e.Status != 0 && slices.ContainsFunc(texts, func(t string) bool { return strings.Contains(e.Text, t) })
}

// ReadCeph reads /nodes/NODE/ceph/WHAT, where what is for example mon, pool or cfg/db. Without Ceph, it returns the zero value and no
// error.
func ReadCeph[T any](ctx context.Context, api API, node, what string) (T, error) {
	out, err := Read[T](ctx, api, "/nodes/"+node+"/ceph/"+what)
	if CephAbsent(err) {
		var none T
		return none, nil
	}
	return out, err
}

// CephStatus has the fields of `ceph status` that this program uses.
type CephStatus struct {
	Health struct {
		Status string               `json:"status"`
		Checks map[string]CephCheck `json:"checks"`
	} `json:"health"`
	Quorum []string `json:"quorum_names"`
	MonMap struct {
		Num  int        `json:"num_mons"` // set if the monmap is that of `ceph status`
		Mons []struct{} `json:"mons"`     // set if Proxmox VE has replaced the monmap by that of `ceph mon dump`

		Ciphers []struct {
			Name cephconf.KeyType `json:"name"`
		} `json:"auth_allowed_ciphers"` // only in `ceph mon dump`, from Ceph 19.2.6 and 20.2.4 on
	} `json:"monmap"`
	OSDMap struct {
		Num int `json:"num_osds"`
		Up  int `json:"num_up_osds"`
		In  int `json:"num_in_osds"`
	} `json:"osdmap"`
	PGMap struct {
		Num          int             `json:"num_pgs"`
		Degraded     measured.Number `json:"degraded_objects"`
		Misplaced    measured.Number `json:"misplaced_objects"`
		RecoveryRate measured.Number `json:"recovering_objects_per_sec"`
		States       []struct {
			Name  string `json:"state_name"`
			Count int    `json:"count"`
		} `json:"pgs_by_state"`
	} `json:"pgmap"`
}

// A CephCheck is an active health check of Ceph. A muted one does not affect the status.
type CephCheck struct {
	Severity string `json:"severity"` // HEALTH_WARN or HEALTH_ERR
	Muted    Bool   `json:"muted"`
	Summary  struct {
		Message string `json:"message"`
	} `json:"summary"`
	Details []struct {
		Message string `json:"message"`
	} `json:"detail"`
}

// ReadCephStatus reads the status of Ceph through a node. Without Ceph, it returns an error for which CephAbsent is true.
func ReadCephStatus(ctx context.Context, api API, node string) (CephStatus, error) {
	return ReadStrict[CephStatus](ctx, api, "/nodes/"+node+"/ceph/status")
}

// Monitors returns the number of monitors in the monitor map, with or without quorum.
func (s CephStatus) Monitors() int { return max(s.MonMap.Num, len(s.MonMap.Mons)) }

// cleanPGStates are the healthy states of placement groups.
var cleanPGStates = []string{
	"active+clean", "active+clean+scrubbing", "active+clean+scrubbing+deep", "active+clean+snaptrim", "active+clean+snaptrim_wait",
}

// Dirty returns the number of placement groups (PGs) that are not both active and clean. states has one text for each state of these PGs,
// such as "3 active+degraded". PGs for which Ceph reports no state count as "unknown".
func (s CephStatus) Dirty() (n int, states []string) {
	sum := 0
	for _, g := range s.PGMap.States {
		sum += g.Count
		if !slices.Contains(cleanPGStates, g.Name) {
			n += g.Count
			states = append(states, fmt.Sprintf("%d %s", g.Count, g.Name))
		}
	}
	if missing := s.PGMap.Num - sum; missing > 0 {
		n += missing
		states = append(states, fmt.Sprintf("%d unknown", missing))
	}
	return n, states
}

// DataMoves returns whether the PGs that are not clean are all active, and have no other problem than a recovery or a backfill. states is
// the second result of CephStatus.Dirty.
func DataMoves(states []string) bool {
	for _, counted := range states {
		_, state, _ := strings.Cut(counted, " ") // without the number
		if !isActiveAndMoving(state) {
			return false
		}
	}
	return true
}

// isActiveAndMoving reports whether a PG in a state such as active+remapped+backfilling serves clients, is in recovery or backfill,
// and has no other problem.
func isActiveAndMoving(state string) bool {
	var active, moving bool
	for word := range strings.SplitSeq(state, "+") {
		switch word {
		case "active":
			active = true
		case "backfilling", "backfill_wait", "recovering", "recovery_wait":
			moving = true
		case "remapped", "degraded", "undersized", "forced_backfill", "forced_recovery": // usual while data moves
		default:
			return false
		}
	}
	return active && moving
}

// A CephDaemon is a monitor, a manager or a metadata server.
type CephDaemon struct {
	Name    string `json:"name"`
	Host    string `json:"host" allow:"null"`
	State   string `json:"state"`  // of a manager or metadata server: active, standby
	Quorum  Bool   `json:"quorum"` // of a monitor
	Version Text   `json:"ceph_version_short" allow:"wrong"`
	Addr    Text   `json:"addr" allow:"null"` // of a monitor: 10.0.0.1:6789/0; only the IP address if Ceph does not answer
}

// UnmarshalJSON refuses wrong values.
func (d *CephDaemon) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, d) }

// Address returns the IP address of a monitor, or the zero Addr if it is not known.
func (d CephDaemon) Address() netip.Addr {
	text, _, _ := strings.Cut(string(d.Addr), "/")
	if withPort, err := netip.ParseAddrPort(text); err == nil {
		return withPort.Addr()
	}
	a, _ := netip.ParseAddr(text) // an error gives the zero Addr
	return a
}

// ReadCephDaemons lists the daemons of a kind: mon, mgr or mds.
func ReadCephDaemons(ctx context.Context, api API, node, kind string) ([]CephDaemon, error) {
	all, err := ReadCeph[[]CephDaemon](ctx, api, node, kind)
	for i, d := range all {
		// The API gives no host for a daemon that is down. Use its name then, because pveceph names each daemon after its node.
		all[i].Host = cmp.Or(d.Host, d.Name)
	}
	return all, err
}

// An OSD is an OSD of the CRUSH tree, with its node and its state.
type OSD struct {
	ID     int
	Node   string
	Class  string // the device class, such as ssd; "" if it has none
	Up, In bool
}

// A crushNode is a bucket or an OSD in the CRUSH tree that the API returns. Buckets have negative IDs.
type crushNode struct {
	ID       Int         `json:"id" allow:"negative"`
	Name     string      `json:"name" allow:"null"`
	Type     string      `json:"type"`
	Host     string      `json:"host"`
	Status   string      `json:"status"`
	In       Bool        `json:"in"`
	Class    string      `json:"device_class" allow:"null"`
	Children []crushNode `json:"children"`
}

// appendOSDs appends the OSDs at or below n to all.
func (n crushNode) appendOSDs(all []OSD) []OSD {
	if n.Type == "osd" {
		return append(all, OSD{ID: int(n.ID.V), Node: n.Host, Class: n.Class, Up: n.Status == "up", In: n.In.V})
	}
	for _, child := range n.Children {
		all = child.appendOSDs(all)
	}
	return all
}

// addRacks walks the CRUSH tree from n down, and stores the rack of each host in byHost. rack is the rack that contains n, or "".
func (n crushNode) addRacks(rack string, byHost map[string]string) {
	if n.Type == "rack" {
		rack = n.Name
	} else if n.Type == "host" && rack != "" {
		byHost[n.Name] = rack
	}
	for _, child := range n.Children {
		child.addRacks(rack, byHost)
	}
}

func readCrushTree(ctx context.Context, api API, node string) (root crushNode, err error) {
	tree, err := ReadCeph[struct {
		Root json.RawMessage `json:"root"`
	}](ctx, api, node, "osd")
	if err != nil || len(tree.Root) == 0 { // no OSDs yet
		return root, err
	}
	if err := UnmarshalStrict(tree.Root, &root); err != nil {
		return root, fmt.Errorf("%s: OSD tree: %w", node, err)
	}
	return root, nil
}

// appendClasses appends the device classes of the OSDs at or below n, each class once.
func (n crushNode) appendClasses(all []string) []string {
	if class := cmp.Or(n.Class, "none"); n.Type == "osd" && !slices.Contains(all, class) {
		return append(all, class)
	}
	for _, child := range n.Children {
		all = child.appendClasses(all)
	}
	return all
}

// ReadDeviceClasses returns the device classes that the OSDs have. An OSD without a class counts as "none".
func ReadDeviceClasses(ctx context.Context, api API, node string) ([]string, error) {
	root, err := readCrushTree(ctx, api, node)
	return root.appendClasses(nil), err
}

// ReadRacks returns the racks of the CRUSH map, by host.
func ReadRacks(ctx context.Context, api API, node string) (map[string]string, error) {
	root, err := readCrushTree(ctx, api, node)
	byHost := map[string]string{}
	root.addRacks("", byHost)
	return byHost, err
}

// ReadOSDs lists the OSDs, ordered by ID.
func ReadOSDs(ctx context.Context, api API, node string) ([]OSD, error) {
	root, err := readCrushTree(ctx, api, node)
	if err != nil {
		return nil, err
	}
	all := root.appendOSDs(nil)
	slices.SortFunc(all, func(a, b OSD) int { return a.ID - b.ID })
	return all, nil
}

// A Pool is a Ceph pool.
type Pool struct {
	Name         string         `json:"pool_name"`
	Type         string         `json:"type"` // replicated, erasure
	Size         int            `json:"size"`
	MinSize      int            `json:"min_size"`
	PGNum        int            `json:"pg_num"`
	Autoscale    string         `json:"pg_autoscale_mode" allow:"null"`
	Rule         string         `json:"crush_rule_name" allow:"null"`
	Applications map[string]any `json:"application_metadata" allow:"null"` // by name
}

// UnmarshalJSON refuses wrong values.
func (p *Pool) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, p) }

// Erasure reports whether the pool is erasure-coded.
func (p Pool) Erasure() bool { return p.Type == "erasure" }

// A CephSetting is an entry of the configuration database of the monitors.
type CephSetting struct {
	Section string `json:"section"`
	Mask    string `json:"mask" allow:"null"`
	Name    string `json:"name"`
	Value   Text   `json:"value"`
}

// UnmarshalJSON refuses wrong values.
func (s *CephSetting) UnmarshalJSON(text []byte) error { return UnmarshalStrict(text, s) }

// Who returns the daemons to which the setting applies, as `ceph config set` takes them: osd, osd/class:ssd.
func (s CephSetting) Who() string { return strings.TrimSuffix(s.Section+"/"+s.Mask, "/") }

// A Filesystem is a CephFS.
type Filesystem = proxmox.CephFS

// ReadCephConf reads the section [global] of ceph.conf. Without the file, it is empty.
func ReadCephConf(ctx context.Context, api API, node string) (map[string]string, error) {
	text, err := ReadCeph[Text](ctx, api, node, "cfg/raw")
	if err != nil && !Says(err, "No such file or directory") {
		return nil, err
	}
	conf, err := cephconf.Parse([]byte(text))
	if err != nil {
		err = fmt.Errorf("%s: ceph.conf:%w", node, err)
	}
	return conf["global"], err
}

// ReadCephPackage returns the version of the package ceph on a node, or "" if it is not installed.
func ReadCephPackage(ctx context.Context, api API, node string) (string, error) {
	packages, err := Read[[]Settings](ctx, api, "/nodes/"+node+"/apt/versions")
	if err != nil {
		return "", err
	}
	for _, p := range packages {
		if p["Package"] == "ceph" && p["CurrentState"] == "Installed" {
			return cmp.Or(p["OldVersion"], p["Version"]), nil // OldVersion is the installed one; Version can be a pending update
		}
	}
	return "", nil
}
