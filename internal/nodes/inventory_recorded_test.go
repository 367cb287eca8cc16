package nodes

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

// recordedCluster answers with the replies of a real cluster.
type recordedCluster struct {
	dir    string
	status map[string]string // refusals by path

	mu    sync.Mutex
	asked []string
}

// newRecorded reads the replies of a state of the cluster.
func newRecorded(t *testing.T, state string) *recordedCluster {
	t.Helper()
	r := &recordedCluster{dir: testkit.Recordings(t, "proxmox/recorded/"+state), status: map[string]string{}}
	index, err := os.Open(filepath.Join(r.dir, "_index.txt"))
	if errors.Is(err, os.ErrNotExist) {
		t.Skipf("no recordings in %s", r.dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer index.Close()
	for lines := bufio.NewScanner(index); lines.Scan(); {
		if f := strings.Split(lines.Text(), "|"); len(f) == 4 && !strings.HasPrefix(f[2], "200") {
			r.status["/"+f[0]] = strings.TrimPrefix(f[3], "HTTP/1.1 ")
		}
	}
	return r
}

func (r *recordedCluster) Do(_ context.Context, _, path string, _ pve.Params, into any) error {
	r.mu.Lock()
	r.asked = append(r.asked, path)
	r.mu.Unlock()
	path, _, _ = strings.Cut(path, "?")
	if refusal, ok := r.status[path]; ok {
		code, text, _ := strings.Cut(refusal, " ")
		status, err := strconv.Atoi(code)
		return errors.Join(err, &pve.Error{Kind: pve.Server, Status: status, Text: text})
	}
	body, err := os.ReadFile(filepath.Join(r.dir, strings.ReplaceAll(strings.TrimPrefix(path, "/"), "/", "_")+".json"))
	if err != nil {
		return &pve.Error{Kind: pve.NotImplemented, Status: 501, Text: "not recorded"}
	}
	return json.Unmarshal(body, &struct {
		Data any `json:"data"`
	}{into})
}

func TestRecordedClusterWithCeph(t *testing.T) {
	api := newRecorded(t, "ceph-healthy")
	targets := []Target{{Name: "pve1", API: api}}
	c := TakeInventory(t.Context(), targets, Want{VMs: AllVMs})

	m, ok := c.Members.Get()
	if !ok || m.Name != "lab1" || !m.Quorate || len(m.Nodes) != 3 || m.Version.V != 3 {
		t.Errorf("members %+v, %v", m, c.Members.Err())
	}
	if major, minor := c.Nodes[0].Version.Or(pve.Version{}).Numbers(); major != 9 || minor != 2 {
		t.Errorf("version %+v", c.Nodes[0].Version)
	}
	if ring := c.Ring.Or(nil); len(ring) != 3 || ring["pve2"].Rings[0] != "10.77.0.2" || ring["pve1"].Votes != 1 {
		t.Errorf("corosync.conf %+v", ring)
	}
	if totem, _ := c.Totem.Get(); totem.Coefficient.V != 125 {
		t.Errorf("totem %+v", totem)
	}
	if groups, ok := c.HAGroups.Get(); !ok || len(groups) != 0 {
		t.Errorf("PVE 9 has HA groups %v, %v", groups, c.HAGroups.Err())
	}
	rules, _ := c.HARules.Get()
	if len(rules) != 1 || rules[0].Nodes["pve1"] != 2 || rules[0].Resources[0] != "vm:101" {
		t.Errorf("rules %+v", rules)
	}
	pools, _ := c.Ceph.Pools.Get()
	if i := slices.IndexFunc(pools, func(p pve.Pool) bool { return p.Name == "vmpool" }); i < 0 || pools[i].Size != 3 || pools[i].MinSize != 2 || pools[i].PGNum != 32 || pools[i].Autoscale != "warn" || len(pools[i].Applications) != 1 {
		t.Errorf("pools %+v", pools)
	}
	osds, err := pve.ReadOSDs(t.Context(), api, "pve1")
	if err != nil || len(osds) != 3 || osds[0] != (pve.OSD{ID: 0, Node: "host1", Up: true, In: true}) {
		t.Errorf("OSDs %+v, %v", osds, err)
	}
	if s, err := pve.ReadCephStatus(t.Context(), api, "pve1"); err != nil || s.Health.Status == "" || s.OSDMap.Num != 3 || s.OSDMap.Up != 3 || s.PGMap.Num == 0 {
		t.Errorf("Ceph status %+v, %v", s, err)
	}
	if len(c.VMs) != len(c.Guests.Or(nil)) || c.VMs[101].Or(pve.VM{}).Memory.First("current") != "64" {
		t.Errorf("guests %+v, configs %+v", c.Guests, c.VMs)
	}
	for _, path := range api.asked {
		if strings.Contains(path, "//") {
			t.Errorf("asked for %s", path)
		}
	}
}

func TestRecordedFactsThatFailAreUnknown(t *testing.T) {
	c := TakeInventory(t.Context(), []Target{{Name: "pve1", API: newRecorded(t, "ceph-healthy")}}, Want{})
	if _, ok := c.Nodes[0].Host.NTP.Get(); ok || !errors.Is(c.Nodes[0].Host.NTP.Err(), ErrNotRead) {
		t.Error("NTP is known without a shell")
	}
}

func TestRecordedClusterWithoutCephIsEmptyNotUnknown(t *testing.T) {
	c := TakeInventory(t.Context(), []Target{{Name: "pve1", API: newRecorded(t, "healthy")}}, Want{})
	if conf, ok := c.Ceph.Global.Get(); !ok || len(conf) > 0 {
		t.Errorf("ceph.conf: %v, %v", conf, c.Ceph.Global.Err())
	}
	if pools, ok := c.Ceph.Pools.Get(); !ok || len(pools) != 0 {
		t.Errorf("pools %v, %v", pools, c.Ceph.Pools.Err())
	}
}

func TestRecordedMinorityIsReadWithoutQuorum(t *testing.T) {
	c := TakeInventory(t.Context(), []Target{{Name: "pve1", API: newRecorded(t, "no-quorum")}}, Want{})
	if m, ok := c.Members.Get(); !ok || m.Quorate || m.Name != "lab1" {
		t.Errorf("membership %+v", m)
	}
}

// TestRecordedRepliesAreUnderstood reads every reply of every state that Gather asks for.
func TestRecordedClustersAreUnderstood(t *testing.T) {
	for _, state := range []string{"ceph-healthy", "healthy", "no-quorum", "node3-lost-90s", "service-error-node3-lost"} {
		t.Run(state, func(t *testing.T) {
			api := newRecorded(t, state)
			targets := []Target{{Name: "pve1", API: api}, {Name: "pve2", API: api}, {Name: "pve3", API: api}}
			c := TakeInventory(t.Context(), targets, Want{VMs: AllVMs})
			c.ReadGuestConfigs(t.Context(), targets)
			if state == "ceph-healthy" { // has an erasure-coded pool, whose chunks are in no reply of the API
				if err := c.Ceph.DataChunks.Err(); !errors.Is(err, ErrNotRead) {
					t.Errorf("the data chunks without a shell: %v, want %v", err, ErrNotRead)
				}
				c.Ceph.DataChunks = Is(map[string]int{})
			}

			for _, part := range []any{c, c.Ceph, c.Nodes[0]} {
				for v, i := reflect.ValueOf(part), 0; i < v.NumField(); i++ {
					k, ok := v.Field(i).Interface().(interface{ Err() error })
					if ok && k.Err() != nil && !errors.As(k.Err(), new(*pve.Error)) {
						t.Errorf("%s was not understood: %v", v.Type().Field(i).Name, k.Err())
					}
				}
			}
			if c.SourceNode != "pve1" {
				t.Errorf("read from %q", c.SourceNode)
			}
		})
	}
}

// answers is an API that was written down in a test.
type answers map[string]string

func (a answers) Do(_ context.Context, _, path string, _ pve.Params, into any) error {
	body, ok := a[path]
	if !ok {
		return fmt.Errorf("HTTP 501 Method 'GET %s' not implemented", path)
	}
	return json.Unmarshal([]byte(body), into)
}
