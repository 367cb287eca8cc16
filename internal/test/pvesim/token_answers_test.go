package pvesim

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// These tests compare the simulator with what Proxmox VE 9.2.11 answered to a token with the role PVEAuditor.

// answerRow is an entry of a list of the API. Numbers can come as text.
type answerRow map[string]json.RawMessage

func (r answerRow) text(key string) string { return strings.Trim(string(r[key]), `"`) }

// fields returns which of some keys the row has.
func (r answerRow) fields(keys ...string) string {
	return strings.Join(slices.DeleteFunc(keys, func(key string) bool { return r[key] == nil }), ",")
}

// wantSameFacts compares the facts of an answer of the simulator with those of a recording.
func wantSameFacts[T any](cl *client, path, recording string, facts func(T) []string) {
	cl.t.Helper()
	recorded, err := os.ReadFile("testdata/token-answers/" + recording + ".json")
	if err != nil {
		cl.t.Fatal(err)
	}

	var all [2][]string
	for i, body := range [][]byte{recorded, cl.get(path).body} {
		var answer struct{ Data T }
		if err := json.Unmarshal(body, &answer); err != nil {
			cl.t.Fatal(err)
		}
		all[i] = facts(answer.Data)
	}

	if d := cmp.Diff(all[0], all[1]); d != "" || all[0] == nil {
		cl.t.Errorf("%s differs from %s (-real +simulated):\n%s", path, recording, d)
	}
}

// rowFacts returns a function that describes each row that has one of some values for a key. Equal descriptions count once.
func rowFacts(describe func(answerRow) string, key string, values ...string) func([]answerRow) []string {
	return func(rows []answerRow) []string {
		facts := map[string]bool{}
		for _, r := range rows {
			if slices.Contains(values, r.text(key)) {
				facts[r.text(key)+": "+describe(r)] = true
			}
		}
		return slices.Sorted(maps.Keys(facts))
	}
}

type managerStatus struct {
	Agents  map[string]struct{ Mode string } `json:"lrm_status"`
	Manager struct {
		Nodes    map[string]string                       `json:"node_status"`
		Services map[string]struct{ Node, State string } `json:"service_status"`
	} `json:"manager_status"`
}

// haFacts returns what the HA manager knows about a node and the guest that began there.
func haFacts(node, sid string) func(managerStatus) []string {
	return func(s managerStatus) []string {
		service := s.Manager.Services[sid]
		return []string{"mode " + s.Agents[node].Mode, "node " + s.Manager.Nodes[node], fmt.Sprint(sid, " ", service.State, " ", service.Node == node)}
	}
}

// agentStatus returns the status of an agent without its time.
func agentStatus(r answerRow) string {
	status := r.text("status")
	return status[:strings.LastIndex(status, ",")]
}

// tokenLab is haLab with a guest without HA on each node, and a NAS. A boot takes long enough to look at the missing node.
func tokenLab(t *testing.T) (*Cluster, *client) {
	t.Helper()
	c := haLab(t, Options{BootTime: 5 * time.Minute})
	for i := 1; i <= 3; i++ {
		if err := c.AddVM(Guest{VMID: 200 + i, Node: i, OnBoot: true}); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.AddStorage("nas", "dir", 1<<40, 1<<30); err != nil {
		t.Fatal(err)
	}

	c.Advance(time.Minute)
	return c, root(t, c)
}

func rebootThirdNode(t *testing.T, c *Cluster) {
	t.Helper()
	c.RunCommand(3, "systemctl reboot", "")
	until(t, c, 3*time.Minute, "pve3 goes down", func() bool { return c.DownNodes() != nil })
}

func TestAPlannedRebootLooksAsRecorded(t *testing.T) {
	c, cl := tokenLab(t)
	rebootThirdNode(t, c)
	c.Advance(40 * time.Second)

	wantSameFacts(cl, "/cluster/ha/status/manager_status", "manager_status-planned-reboot", haFacts("pve3", "vm:103"))
	wantSameFacts(cl, "/cluster/ha/status/current", "current-planned-reboot", rowFacts(agentStatus, "id", "lrm:pve3"))
	wantSameFacts(cl, "/cluster/status", "status-planned-reboot", rowFacts(func(r answerRow) string { return r.text("online") }, "name", "pve2", "pve3"))

	task := func(r answerRow) string {
		return r.text("node") + " " + r.text("id") + " " + r.text("status") + " " + r.fields("endtime", "saved", "pid", "pstart")
	}
	wantSameFacts(cl, "/cluster/tasks", "tasks-planned-reboot", rowFacts(task, "type", "stopall", "qmshutdown"))
}

func TestARebootInMaintenanceLooksAsRecorded(t *testing.T) {
	c, cl := tokenLab(t)
	c.SetMaintenance(3, true)
	c.Advance(2 * time.Minute)
	rebootThirdNode(t, c)
	c.Advance(40 * time.Second)

	wantSameFacts(cl, "/cluster/ha/status/manager_status", "manager_status-reboot-in-maintenance", haFacts("pve3", "vm:103"))
	wantSameFacts(cl, "/cluster/ha/status/current", "current-reboot-in-maintenance", rowFacts(agentStatus, "id", "lrm:pve3"))
}

func TestAPowerCutLooksAsRecorded(t *testing.T) {
	c, cl := tokenLab(t)
	if err := c.SetNodeDown(2, true); err != nil {
		t.Fatal(err)
	}
	c.Advance(90 * time.Second)

	wantSameFacts(cl, "/cluster/ha/status/manager_status", "manager_status-power-cut", haFacts("pve2", "vm:102"))
}

func TestALostStorageAndAStoppedPvestatdLookAsRecorded(t *testing.T) {
	c, cl := tokenLab(t)
	resource := func(r answerRow) string { return r.text("status") + " " + r.fields("name", "uptime", "maxdisk") }
	resources := rowFacts(resource, "id", "storage/pve1/nas", "storage/pve1/local", "storage/pve2/local", "node/pve1", "node/pve2", "qemu/202")

	c.LoseStorage("nas", true)
	c.update(func() { c.node(2).halt("pvestatd") })
	c.Advance(4 * time.Minute)
	wantSameFacts(cl, "/cluster/resources", "resources-healthy", resources)

	storage := func(r answerRow) string { return r.text("enabled") + " " + r.text("active") + " " + r.text("total") }
	wantSameFacts(cl, "/nodes/pve1/storage", "node-storage-lost", rowFacts(storage, "storage", "nas"))

	c.Advance(2 * time.Minute)
	wantSameFacts(cl, "/cluster/resources", "resources-storage-lost-and-pvestatd-stopped", resources)
}

func TestAHangingStorageLooksAsRecorded(t *testing.T) {
	c, cl := tokenLab(t)
	resource := func(r answerRow) string { return r.text("status") + " " + r.fields("name", "uptime", "maxdisk") }
	resources := rowFacts(resource, "id", "storage/pve1/nas", "storage/pve1/local", "node/pve1")
	statuses := func() []string {
		var answer struct{ Data []answerRow }
		if err := json.Unmarshal(cl.get("/cluster/resources").body, &answer); err != nil {
			t.Fatal(err)
		}
		return rowFacts(func(r answerRow) string { return r.text("status") }, "id", "storage/pve1/local", "node/pve1")(answer.Data)
	}

	c.HangStorage("nas")
	c.Advance(90 * time.Second)
	wantSameFacts(cl, "/cluster/resources", "resources-nas-hangs-90s", resources)

	for range 5 * 60 {
		if c.Advance(time.Second); !slices.Contains(statuses(), "storage/pve1/local: available") {
			break
		}
	}
	if got, want := statuses(), []string{"node/pve1: online", "storage/pve1/local: unknown"}; !slices.Equal(got, want) {
		t.Errorf("when the storages expire, the statuses are %q, want %q", got, want)
	}

	c.Advance(time.Minute)
	wantSameFacts(cl, "/cluster/resources", "resources-nas-hangs-6min", resources)
}
