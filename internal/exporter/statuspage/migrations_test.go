package statuspage

import (
	"context"
	"encoding/json"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
)

// A migrationAPI has one task, and counts the requests.
type migrationAPI struct {
	end, log string // JSON
	requests int
}

func (a *migrationAPI) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	a.requests++
	if path == "/cluster/tasks" {
		return json.Unmarshal([]byte(`[{"upid":"UPID:pve1:00000001:00000001:00000001:qmigrate:100:root@pam:"`+a.end+`}]`), out)
	}
	if path == "/nodes/pve1/time" {
		return json.Unmarshal([]byte(`{"time":10}`), out)
	}
	return json.Unmarshal([]byte(a.log), out)
}

func TestAThirdNodeShowsAMigrationAndAsksOnlyDuringIt(t *testing.T) {
	h, err := newHome(Config{})
	if err != nil {
		t.Fatal(err)
	}
	api := &migrationAPI{log: `[{"t":"1970-01-01 00:00:01 starting migration of VM 100 to node 'pve2' (10.0.0.2)"},
		{"t":"1970-01-01 00:00:09 migration active, transferred 1.0 GiB of 4.0 GiB VM-state, 128.0 MiB/s"}]`}
	reader := newMigrationReader(Config{API: api}, func() time.Time { return time.Unix(10, 0) })
	wantPage := func(lock string, requests int, texts ...string) {
		t.Helper()
		api.requests = 0
		state := cluster.State{SourceNode: "pve3", Guests: []pve.Guest{{VMID: 100, Name: "<b>", Lock: pve.GuestLock(lock)}}}
		page := httptest.NewRecorder()
		h.write(page, view{Migrations: reader.read(t.Context(), state, nil)})
		for _, text := range texts {
			if !strings.Contains(page.Body.String(), text) {
				t.Errorf("%q is missing", text)
			}
		}
		if api.requests != requests {
			t.Errorf("%d requests, want %d", api.requests, requests)
		}
	}
	wantPage("", 0, `<div id="migrations"></div>`)
	wantPage("migrate", 3, "vm:100 (&lt;b&gt;) from pve1 to pve2", `value="25"`, "128.0 MiB/s, up to 24 s left")
	api.end = `,"endtime":10,"status":"OK"`
	api.log = `[{"t":"average migration speed: 1.0 GiB/s - downtime 33 ms"},{"t":"TASK OK"}]`
	wantPage("", 2, "downtime 33ms (a part of the pause)")
	wantPage("", 0, "downtime 33ms (a part of the pause)")
}

func TestTheStoryNamesAMigrationToALostNode(t *testing.T) {
	api := &migrationAPI{log: `[{"t":"1970-01-01 00:00:01 starting migration of VM 100 to node 'pve2' (10.0.0.2)"}]`}
	state := cluster.State{
		SourceNode: "pve1",
		Quorate:    new(true),
		Nodes:      []cluster.Node{{Name: "pve1", Online: true}, {Name: "pve2"}, {Name: "pve3", Online: true}},
		Guests:     []pve.Guest{{VMID: 100, Kind: pve.KindVM, Name: "web", Node: "pve1", Lock: "migrate"}},
	}

	page := storyPage{cfg: Config{API: api}}
	story := verdict.StoryOf(page.withMigrations(t.Context(), state, nil), cluster.Alert{Code: cluster.NodeDown, Node: "pve2"})
	const want = "- vm:100 (web) is being migrated from pve1 to pve2, which is offline"
	if got := strings.Join(story.Lines, "\n"); !strings.Contains(got, want) {
		t.Errorf("the story lacks %q:\n%s", want, got)
	}
}
