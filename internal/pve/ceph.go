package pve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	proxmox "github.com/luthermonson/go-proxmox"

	"github.com/quorate/quorate/internal/source/ceph/cephconf"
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

// CephSilent returns whether err means that Ceph is configured, but Proxmox VE got no answer from a monitor with quorum. A timeout of
// pveproxy or of another proxy can have the same text, but has another HTTP status.
func CephSilent(err error) bool {
	e, ok := errors.AsType[*Error](err)
	isFromHandler := ok && e.Status == http.StatusInternalServerError
	return isFromHandler && !CephAbsent(err) && Says(err, "got timeout", "rados_connect failed", "Connection timed out")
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

// A CephDaemon is a monitor, a manager or a metadata server.
type CephDaemon struct {
	Name    string `json:"name"`
	Host    string `json:"host" allow:"null"`
	State   string `json:"state"`  // of a manager or metadata server: active, standby
	Quorum  Bool   `json:"quorum"` // of a monitor
	Version Text   `json:"ceph_version_short" allow:"wrong"`
	Addr    Text   `json:"addr" allow:"null"` // of a monitor: 10.0.0.1:6789/0; only the IP address if Ceph does not answer

	LongVersion Text `json:"ceph_version" allow:"wrong"` // ceph version 21.2.0 (COMMIT) umbrella (stable)
}

// Release returns the name of the daemon's release, or "".
func (d CephDaemon) Release() string {
	_, afterCommit, _ := strings.Cut(string(d.LongVersion), ") ")
	name, _, _ := strings.Cut(afterCommit, " ")
	return name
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

	ID        Int      `json:"pool"` // a string in Proxmox VE 8
	Used      Measured `json:"bytes_used" allow:"wrong"`
	UsedShare Measured `json:"percent_used" allow:"wrong"` // from 0 to 1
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
