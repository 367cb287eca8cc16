package pvesim

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"
)

// untypedReturns are replies of the real server that break its own schema, as recorded.
var untypedReturns = map[string]string{
	"GET /nodes/{node}/ceph/mon[] host":         "the schema of 8.4 says boolean",
	"GET /nodes/{node}/disks/list[] osdid-list": "null on a disk without an OSD",
	"GET /nodes/{node}/ceph/pool/{name}/status": "the settings that nothing reads are left out",
	"GET /cluster/ceph/metadata":                "the daemons and fields that nothing reads are left out",
}

// publishedReturns are what the schema says of the answers to GET, by path.
func publishedReturns(t *testing.T, v Version) map[string]*result {
	t.Helper()
	out := map[string]*result{}
	for _, line := range strings.Split(strings.TrimSpace(schemaFacts), "\n") {
		f := strings.SplitN(line, " ", 4)
		if f[1] != "RETURNS" || !v.isAmong(f[0]) {
			continue
		}
		var r *result
		if err := json.Unmarshal([]byte(f[3]), &r); err != nil {
			t.Fatalf("%s: %v", line, err)
		}
		out[f[2]] = r
	}
	return out
}

func TestEveryReplyObeysTheSchemasReturns(t *testing.T) {
	for _, v := range Versions() {
		t.Run(string(v), func(t *testing.T) {
			returns := publishedReturns(t, v)
			c := newCluster(t, Options{Version: v, Guests: []Guest{
				{VMID: 101, Node: 1, Name: "vm101", Tags: "a;b", DiskBytes: 1 << 30, OnBoot: true}, {VMID: 102, Node: 2, Lock: "backup"},
				{VMID: 201, Node: 1, Name: "ct201", Container: true, DiskBytes: 1 << 30},
			}})
			if err := c.SpreadCeph(1); err != nil {
				t.Fatal(err)
			}
			if err := c.AddHAResource(HAResource{SID: "vm:101"}); err != nil {
				t.Fatal(err)
			}
			c.AddNodeAffinity("prefer", map[string]int{"pve1": 2}, true, "vm:101")
			c.AddBackupJob("nightly", "02:00", "local", true, 101)
			c.SetConfig(101, "agent", "1")
			c.AddUser("auditor@pve", "")
			if _, err := c.AddToken("auditor@pve", "exporter", false); err != nil {
				t.Fatal(err)
			}
			upid := c.AddTask(1, "qmstart", "101", "root@pam", "OK", time.Minute, time.Second)
			c.Advance(time.Minute)
			cl := root(t, c)
			n := 0
			for _, m := range c.schema.methods["GET"] {
				if m.handle == nil {
					continue
				}
				path := strings.NewReplacer("{node}", "pve1", "{upid}", upid, "{sid}", "vm:101", "{group}", "prefer", "{rule}", "prefer",
					"{storage}", "local", "{id}", "nightly", "{osdid}", "0", "{name}", "vm-storage", "{iface}", "vmbr0", "{userid}", "auditor@pve",
					"{tokenid}", "exporter", "{roleid}", "PVEAuditor", "{flag}", "noout", "{service}", "chrony").Replace(m.Path)
				vmid := "101"
				if strings.Contains(path, "/lxc/") {
					vmid = "201"
				}
				path = strings.ReplaceAll(path, "{vmid}", vmid)
				if v != V84 && strings.HasPrefix(m.Path, "/cluster/ha/groups") {
					continue // answers 500 for ever
				}
				n++
				if strings.HasSuffix(path, "/rrddata") {
					path += "?timeframe=month"
				}
				if strings.HasSuffix(path, "/disks/smart") {
					path += "?disk=/dev/sda"
				}
				checkReturn(t, "GET "+m.Path, cl.must(path), returns[m.Path])
			}
			t.Logf("version=%s replies=%d", v, n)
		})
	}
}

func checkReturn(t *testing.T, at string, v any, s *result) {
	t.Helper()
	if s == nil || untypedReturns[at] != "" {
		return
	}
	typ := s.Type
	ok := true
	switch t2 := v.(type) {
	case map[string]any:
		ok = typ == "object" || typ == "" || typ == "any"
		checkObject(t, at, t2, s)
	case []any:
		ok = typ == "array" || typ == "" || typ == "any"
		for _, e := range t2 {
			checkReturn(t, at+"[]", e, s.Items)
		}
	case string:
		ok = typ == "string" || typ == "" || typ == "integer" && matches(`[+-]?\d+`, t2) || typ == "any" || typ == "number"
	case float64:
		ok = slices.Contains([]string{"number", "", "string", "any"}, typ) || typ == "integer" && t2 == float64(int64(t2)) || typ == "boolean" && (t2 == 0 || t2 == 1)
	case bool:
		ok = typ == "boolean" || typ == "" || typ == "any"
	case nil:
		ok = typ == "null" || s.Optional
	}
	if !ok {
		t.Errorf("%s: %T %v, schema says %s", at, v, v, typ)
	}
	if str, isText := v.(string); isText && s.Enum != nil && !slices.Contains(s.Enum, str) {
		t.Errorf("%s: %q is none of %v", at, str, s.Enum)
	}
}

func checkObject(t *testing.T, at string, o map[string]any, s *result) {
	t.Helper()
	for name, p := range s.Properties {
		v, ok := o[name]
		if !ok {
			if !p.Optional && !strings.HasPrefix(name, "{") { // "{id}" stands for any key
				t.Errorf("%s: lacks %s, which is not optional", at, name)
			}
			continue
		}
		checkReturn(t, at+" "+name, v, p)
	}
}
