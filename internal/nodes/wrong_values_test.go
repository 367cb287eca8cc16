package nodes

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
)

// recordedReleases returns the folders with the recorded states of each release.
func recordedReleases(t *testing.T) []string {
	return []string{testkit.Recordings(t, "proxmox/recorded"), testkit.Recordings(t, "proxmox/recorded-8.4")}
}

// withoutManagerMap removes thousands of values that nothing reads from the status of Ceph.
func withoutManagerMap(answer []byte) string {
	var fields map[string]json.RawMessage
	if json.Unmarshal(answer, &fields) == nil {
		delete(fields, "mgrmap")
		answer, _ = json.Marshal(fields)
	}
	return string(answer)
}

// answersTo returns the different answers to a path that are recorded, and that of a fresh node.
func answersTo(t *testing.T, releases []string, path string) map[string]bool {
	t.Helper()
	all := map[string]bool{}
	if fresh, has := freshNode()[path]; has {
		all[fresh] = true
	}
	name, _, _ := strings.Cut(strings.ReplaceAll(path[1:], "/", "_"), "?")
	for _, release := range releases {
		files, _ := filepath.Glob(release + "/*/" + name + ".json")
		if testkit.Quick(t) {
			files = files[:min(len(files), 1)]
		}
		for _, file := range files {
			var reply struct{ Data *json.RawMessage }
			if text, _ := os.ReadFile(file); json.Unmarshal(text, &reply) == nil && reply.Data != nil {
				all[withoutManagerMap(*reply.Data)] = true
			}
		}
	}
	if len(all) == 0 {
		t.Fatalf("no answer to %s is recorded", path)
	}
	return all
}

// An apiReader reads one fact.
type apiReader func(context.Context, pve.API) (any, error)

func ofCluster[T any](read func(context.Context, pve.API) (T, error)) apiReader {
	return func(ctx context.Context, api pve.API) (any, error) { return read(ctx, api) }
}

func ofNode[T any](read func(context.Context, pve.API, string) (T, error), argument string) apiReader {
	return func(ctx context.Context, api pve.API) (any, error) { return read(ctx, api, argument) }
}

// sameAnswer is an API with one answer to each request.
type sameAnswer []byte

func (a sameAnswer) Do(_ context.Context, _, _ string, _ pve.Params, into any) error {
	return json.Unmarshal(a, into)
}

func TestWrongValueInTheInventory(t *testing.T) {
	releases := recordedReleases(t)
	hardware := func(ctx context.Context, api pve.API) (any, error) {
		h, err := ReadHardware(ctx, api, "pve1")
		m := Machine{Hardware: Is(h)}
		var memory, cpus pve.Int
		memory.V, memory.Known = m.Memory().Get()
		cpus.V, cpus.Known = m.CPUs().Get()
		return []any{h.CPUModel, h.Vendor, h.CPUFlags, memory, cpus}, err
	}
	pools := func(ctx context.Context, api pve.API) (any, error) {
		all, err := pve.Read[[]pve.Pool](ctx, api, "")
		for _, p := range all {
			for name := range p.Applications {
				p.Applications[name] = true // only the names are used
			}
		}
		return all, err
	}
	daemons := func(ctx context.Context, api pve.API) (any, error) {
		return pve.ReadCephDaemons(ctx, api, "pve1", "")
	}
	for _, tt := range []struct {
		path               string
		read               apiReader
		optional, nullable string
	}{
		{path: "/version", read: ofNode(pve.Read[pve.Version], ""), optional: "release repoid"},
		{path: "/cluster/config/nodes", read: ofCluster(pve.ReadRing)},
		{path: "/cluster/config/totem", read: ofCluster(pve.ReadTotem)},
		{path: "/access/users?full=1", read: ofNode(pve.Read[[]pve.User], ""), nullable: "tokens comment expire privsep"},
		{path: "/nodes/pve1/status", read: hardware, optional: "cpus total"},
		{path: "/nodes/pve1/hosts", read: ofNode(pve.Read[Hosts], "")},
		{path: "/nodes/pve1/apt/repositories", read: ofNode(pve.Read[Repositories], ""), nullable: "status"},
		{
			path: "/nodes/pve1/disks/list?include-partitions=1", read: ofNode(pve.Read[[]pve.Disk], ""),
			optional: "wearout", nullable: "osdid-list used model serial wwn by_id_link health",
		},
		{
			path: "/nodes/pve1/ceph/status", read: ofNode(pve.ReadCephStatus, "pve1"),
			optional: "degraded_objects misplaced_objects bytes_total bytes_used epoch osd_up_since osd_in_since " +
				"read_bytes_sec write_bytes_sec read_op_per_sec write_op_per_sec",
		},
		{path: "/nodes/pve1/ceph/osd", read: ofNode(pve.ReadOSDs, "pve1"), nullable: "device_class"},
		{path: "/nodes/pve1/ceph/mon", read: daemons, optional: "ceph_version ceph_version_short", nullable: "host addr"},
		{path: "/nodes/pve1/ceph/mgr", read: daemons, optional: "ceph_version ceph_version_short", nullable: "host addr"},
		{
			path: "/nodes/pve1/ceph/pool", read: pools,
			optional: "bytes_used percent_used", nullable: "application_metadata crush_rule_name pg_autoscale_mode",
		},
		{path: "/nodes/pve1/ceph/cfg/db", read: ofNode(pve.Read[[]pve.CephSetting], "")},
	} {
		read := func(answer []byte) (any, error) { return tt.read(t.Context(), sameAnswer(answer)) }
		for answer := range answersTo(t, releases, tt.path) {
			testkit.WrongValueReader{Read: read, Optional: tt.optional, Nullable: tt.nullable}.Check(t, tt.path, []byte(answer))
		}
	}
}

// The API sends null as the use of an empty partition, but never for a disk.
func TestWrongValueMakesNoDiskEmpty(t *testing.T) {
	for answer, valid := range map[string]bool{
		`[{"devpath":"/dev/sda","used":null}]`:                      false,
		`[{"devpath":"/dev/sda1","parent":"/dev/sda","used":null}]`: true,
	} {
		if _, err := pve.Read[[]pve.Disk](t.Context(), sameAnswer(answer), ""); (err == nil) != valid {
			t.Errorf("%s: %v", answer, err)
		}
	}
}

// A property of the configuration is any text. One that has another form moves from its field to Rest.
func TestWrongValueInTheConfiguration(t *testing.T) {
	releases := recordedReleases(t)
	for path, read := range map[string]apiReader{
		"/storage":                    ofCluster(pve.Storages().List),
		"/cluster/options":            ofCluster(pve.ClusterOptions().List),
		"/cluster/backup":             ofCluster(pve.BackupJobs().List),
		"/cluster/ha/groups":          ofCluster(pve.HAGroups().List),
		"/cluster/ha/rules":           ofCluster(pve.HARules().List),
		"/cluster/ha/resources":       ofCluster(pve.HAResources().List),
		"/nodes/pve1/network":         ofCluster(pve.Interfaces("pve1").List),
		"/nodes/pve1/qemu/101/config": ofCluster(pve.VMConfig("pve1", 101).List),
	} {
		for answer := range answersTo(t, releases, path) {
			right, _ := read(t.Context(), sameAnswer(answer))
			for wrong := range testkit.WrongValues(t, []byte(answer)) {
				got, err := read(t.Context(), sameAnswer(wrong.Text))
				if wrong.Field == "" && err != nil { // a whole object
					continue
				}
				if changed := testkit.Changed(testkit.KnownValues(right), testkit.KnownValues(got)); err != nil || len(changed) > 2 {
					t.Errorf("%s %s changes %v: %v", path, wrong, changed, err)
				}
			}
		}
	}
}

func TestWrongValueInTheTasks(t *testing.T) {
	releases := recordedReleases(t)
	reader := testkit.WrongValueReader{
		Optional: "node type id user starttime endtime",
		Read: func(answer []byte) (any, error) {
			var task pve.Task
			err := json.Unmarshal(answer, &task)
			return []any{task, task.String(), task.Runs(), task.Failed()}, err
		},
	}
	for _, path := range []string{"/cluster/tasks", "/nodes/pve1/tasks"} {
		for answer := range answersTo(t, releases, path) {
			var rows []json.RawMessage
			if err := json.Unmarshal([]byte(answer), &rows); err != nil {
				t.Fatal(err)
			}
			for _, row := range rows {
				reader.Check(t, path, row)
			}
		}
	}
}
