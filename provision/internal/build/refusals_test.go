package build

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Replies of GET /cluster/status.
const (
	standalonePve1 = `[{"type":"node","name":"pve1","nodeid":0,"online":1,"local":1}]`
	standalonePve2 = `[{"type":"node","name":"pve2","nodeid":0,"online":1,"local":1}]`
	bothOnline     = `[{"type":"cluster","name":"lab","quorate":1},
		{"type":"node","name":"pve1","nodeid":1,"online":1,"local":1},{"type":"node","name":"pve2","nodeid":2,"online":1}]`
)

var errNoReply = errors.New("no reply")

// replies are the JSON replies of an API, by path, and those of commands, by program. Other requests fail with errNoReply.
type replies map[string]string

func (r replies) Do(_ context.Context, method, path string, _ pve.Params, out any) error {
	text, ok := r[path]
	if !ok || method != "GET" {
		return fmt.Errorf("%s %s: %w", method, path, errNoReply)
	}
	return json.Unmarshal([]byte(text), out)
}

func (r replies) Run(_ context.Context, c nodes.Command) (nodes.Output, error) {
	text, ok := r[strings.Fields(c.String())[0]]
	if !ok || !c.Reads() {
		return nodes.Output{}, fmt.Errorf("%s: %w", c, errNoReply)
	}
	return nodes.Output{Stdout: text}, nil
}

// fixedNodes are nodes whose replies never change.
type fixedNodes struct {
	nodes.Set
	of map[string]replies
}

func (f fixedNodes) API(node string) pve.API { return f.of[node] }

func (f fixedNodes) Shell(node string) nodes.Shell { return f.of[node] }

// instantClock moves the time instead of waiting.
type instantClock struct{ now time.Time }

func (c *instantClock) Now() time.Time { return c.now }

func (c *instantClock) Sleep(ctx context.Context, d time.Duration) error {
	c.now = c.now.Add(d)
	return ctx.Err()
}

// opOn returns an operation for a file with the cluster lab, which has the nodes pve1, with an OSD, and pve2.
func opOn(t *testing.T, pve1, pve2 replies) *op.Op {
	file := &spec.Cluster{}
	file.Metadata.Name = "lab"
	file.Spec.Nodes = []spec.Node{{Name: "pve1", OSDs: []spec.OSD{{Dev: "/dev/sdb"}}}, {Name: "pve2"}}
	file.Spec.Ceph.Monitors = []string{"pve1"}
	set := fixedNodes{of: map[string]replies{"pve1": pve1, "pve2": pve2}}
	return &op.Op{Env: &op.Env{Spec: file, Nodes: set, Clock: &instantClock{}}, Ctx: t.Context()}
}

// The cluster can be on the node that does not answer. Then the first node must not create a second one.
func TestNoClusterIsCreatedWhileANodeDoesNotAnswer(t *testing.T) {
	pve1 := replies{"/cluster/status": standalonePve1}
	changes, err := planCluster(opOn(t, pve1, replies{"/cluster/status": standalonePve2}))
	if err != nil || len(changes) != 1 || changes[0].Action != engine.Create {
		t.Errorf("both nodes answer: %q, %v; want a new cluster", lines(changes), err)
	}
	changes, err = planCluster(opOn(t, pve1, nil))
	if !errors.Is(err, errNoReply) {
		t.Errorf("pve2 does not answer: %q, %v; want its error", lines(changes), err)
	}
}

// A join replaces /etc/pve of the node, with the configurations of its guests.
func TestANodeWithAGuestDoesNotJoin(t *testing.T) {
	for _, tt := range []struct {
		name, vms, containers string
		want                  engine.Action
	}{
		{"no guests", `[]`, `[]`, engine.Create},
		{"one VM", `[{"vmid":100,"status":"stopped"}]`, `[]`, engine.Forbidden},
		{"one container", `[]`, `[{"vmid":100,"status":"stopped"}]`, engine.Forbidden},
	} {
		o := opOn(t, nil, replies{"/cluster/status": standalonePve2, "/nodes/pve2/qemu": tt.vms, "/nodes/pve2/lxc": tt.containers})
		members := pve.Members{Node: "pve1", Nodes: []pve.Member{{Name: "pve1"}, {Name: "pve3", Online: pve.Bool{V: true, Known: true}}}}
		changes, err := PlanJoin(o, members, spec.Node{Name: "pve2"}, false)
		if err != nil || len(changes) != 1 || changes[0].Action != tt.want {
			t.Errorf("%s: %q, %v; want %s", tt.name, lines(changes), err, tt.want)
		}
	}
}

func TestAVMOfSomebodyElseIsNotChanged(t *testing.T) {
	for _, tt := range []struct {
		name string
		vm   pve.VM
		want engine.Action
	}{
		{"another name", pve.VM{Name: "payroll"}, engine.Forbidden},
		{"another name, but created by quorate", pve.VM{Name: "payroll", Tags: pve.List{spec.OwnTag}}, engine.Update},
	} {
		is := guest{node: "pve1", kind: "qemu", vm: tt.vm}
		changes := planGuest(opOn(t, nil, nil).Env, spec.Guest{VMID: 100, Name: "web"}, is, "spec.guests[0]")
		if len(changes) != 1 || changes[0].Action != tt.want {
			t.Errorf("%s: %q, want %s", tt.name, lines(changes), tt.want)
		}
	}
}

func TestANodeThatDoesNotAnswerHasNotTheSameView(t *testing.T) {
	got, err := DifferentViews(opOn(t, replies{"/cluster/status": bothOnline}, nil))
	if want := []string{"pve2 does not answer"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestAnOSDIsReadyOnlyIfItIsUpAndIn(t *testing.T) {
	notReady := []string{"osd.0 on pve1 is not up and in"}
	for _, tt := range []struct {
		state string
		want  []string
	}{
		{`"status":"up","in":1`, nil},
		{`"status":"up","in":0`, notReady},
		{`"status":"down","in":1`, notReady},
	} {
		pve1 := replies{
			"/cluster/status":        bothOnline,
			"/nodes/pve1/ceph/mon":   `[{"name":"pve1","quorum":1}]`,
			"/nodes/pve1/ceph/osd":   `{"root":{"children":[{"type":"osd","id":0,"host":"pve1",` + tt.state + `}]}}`,
			"/nodes/pve1/disks/list": `[{"devpath":"/dev/sdb","used":"LVM","osdid":0}]`,

			"lvs":  `{"report":[{"lv":[{"lv_attr":"-wi-ao----","lv_tags":"ceph.osd_fsid=u0,ceph.osd_id=0,ceph.type=block","devices":"/dev/sdb(0)"}]}]}`,
			"ceph": `{"osds":[{"osd":0,"uuid":"u0"}],"pools":[]}`,
		}
		if got, err := osdsDown(opOn(t, pve1, nil)); err != nil || !slices.Equal(got, tt.want) {
			t.Errorf("%s: got %q, %v; want %q", tt.state, got, err, tt.want)
		}
	}
}

func TestManagersAreReadyOnlyIfOneIsActive(t *testing.T) {
	waitFor := func(state string) error {
		reply := `[{"name":"pve1","state":"standby"},{"name":"pve2","state":"` + state + `"}]`
		o := opOn(t, replies{"/nodes/pve1/ceph/mgr": reply}, nil)
		o.Spec.Spec.Ceph.Managers = []string{"pve1", "pve2"}
		return Managers(o.Env).Wait(t.Context(), operation.Reporter{})
	}
	if err := waitFor("active"); err != nil {
		t.Errorf("one is active: %v", err)
	}
	if err := waitFor("standby"); !errors.Is(err, wait.ErrTimeout) || !strings.Contains(err.Error(), "active: 0") {
		t.Errorf("both are in standby: %v; want a timeout", err)
	}
}

// A wrong address in the file can be that of a working member of another cluster.
func TestInstallingAMemberOfAnotherClusterAgainIsNotAdvised(t *testing.T) {
	o := opOn(t, nil, replies{"/cluster/status": strings.Replace(bothOnline, `"lab"`, `"other"`, 1)})
	changes, err := PlanJoin(o, pve.Members{}, spec.Node{Name: "pve2"}, false)
	const want = "the node is already in cluster other; check its address, or use another machine"
	if err != nil || len(changes) != 1 || changes[0].Action != engine.Forbidden || changes[0].Note != want {
		t.Errorf("%q, %v; want a refusal with %q", lines(changes), err, want)
	}
}
