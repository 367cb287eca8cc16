package valuetables

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/forecast"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/pvesim"
)

// The only HA guest of the second node, and the replies with its state and its request.
const (
	haGuest     = 101
	managerPath = "/cluster/ha/status/manager_status"
	currentPath = "/cluster/ha/status/current"
)

// replaceInReply lets Proxmox VE answer with one text in place of another, until restore is called.
func (l *lab) replaceInReply(path, old, replacement string) (restore func()) {
	l.T.Helper()
	reply, err := pve.Read[json.RawMessage](l.T.Context(), l.Cluster.Nodes.API("pve1"), path)
	if err != nil || !strings.Contains(string(reply), old) {
		l.T.Fatalf("%s has no %s: %s, %v", path, old, reply, err)
	}
	body := `{"data":` + strings.ReplaceAll(string(reply), old, replacement) + `}`

	return l.Fake.Inject(pvesim.Rule{Method: "GET", Path: path, Status: 200, Body: body})
}

// An haRow is what an HA state means for haGuest.
type haRow struct {
	problem  cluster.Code
	failover forecast.Outcome // if its node fails; "" if HA does not keep it running
	migrates bool             // its HA state is no reason to refuse that
}

// playHA returns the row of haGuest. Its lock makes sure that no migration begins.
func (l *lab) playHA() (got haRow) {
	l.T.Helper()
	state := l.State()
	l.Cluster.ReadFailover(l.T.Context(), &state)
	l.Cluster.ReadAllNeeded(l.T.Context(), state)

	got.problem = problemOf(verdict.Of(state).Problems, haGuest).Code
	for _, loss := range forecast.Losses(state) {
		for _, g := range loss.Guests {
			if loss.Node == "pve2" && g.ID == "vm:101" {
				got.failover = g.Outcome
			}
		}
	}
	got.migrates = !strings.Contains(l.migrateRefusal(haGuest), "the HA state of vm:101")

	return got
}

func TestEachHAStateOfAGuest(t *testing.T) {
	passing := haRow{"", forecast.Starts, false}
	failsOver := haRow{cluster.HAGuestNotAsRequested, forecast.Starts, false}
	rows := map[string]haRow{
		"started":               {"", forecast.Starts, true},
		"stopped":               {"", forecast.Starts, true},
		"request_stop":          passing,
		"request_start":         passing,
		"request_start_balance": passing,
		"migrate":               passing,
		"relocate":              passing,
		"fence":                 failsOver,
		"recovery":              failsOver,
		"freeze":                {cluster.HAGuestNotAsRequested, forecast.StaysOff, false},
		"error":                 {cluster.HAServiceError, "", false},
		unlisted:                {cluster.NotRead, forecast.OutcomeUnknown, false},
	}
	wantAllRows(t, rows, pve.HAServiceStates())

	l := newLab(t)
	l.Fake.SetLock(haGuest, "backup")
	for state, want := range rows {
		restore := l.replaceInReply(managerPath, `"state":"started"`, `"state":"`+state+`"`)
		if got := l.playHA(); got != want {
			t.Errorf("%s: got %+v, want %+v", state, got, want)
		}
		restore()
	}
}

func TestEachHARequest(t *testing.T) {
	rows := map[string]haRow{
		"started":  {"", forecast.Starts, true},
		"enabled":  {"", forecast.Starts, true},
		"stopped":  {"", "", true},
		"disabled": {"", "", true},
		"ignored":  {"", forecast.StaysOff, true},
		unlisted:   {cluster.NotRead, forecast.OutcomeUnknown, false},
	}
	wantAllRows(t, rows, append(pve.HARequestedStates(), "enabled"))

	l := newLab(t)
	l.Fake.SetLock(haGuest, "backup")
	for request, want := range rows {
		restore := l.replaceInReply(currentPath, `"request_state":"started"`, `"request_state":"`+request+`"`)
		if got := l.playHA(); got != want {
			t.Errorf("%s: got %+v, want %+v", request, got, want)
		}
		restore()
	}
}

func TestEachHAStateOfANode(t *testing.T) {
	type row struct {
		isHealthy bool
		obstacle  cluster.Code
	}
	notOnline := row{false, cluster.NodeNotOnlineInHA}
	rows := map[string]row{
		"online":      {true, ""},
		"maintenance": {false, cluster.NodeInMaintenance},
		"unknown":     notOnline,
		"fence":       notOnline,
		"gone":        {true, ""}, // for a member of the cluster, that is the state of an earlier node with its name
		unlisted:      notOnline,
	}
	wantAllRows(t, rows, pve.HANodeStates())

	l := newLab(t)
	for state, want := range rows {
		restore := l.replaceInReply(managerPath, `"pve3":"online"`, `"pve3":"`+state+`"`)
		s := l.State()
		got := row{isHealthy: !slices.ContainsFunc(verdict.Of(s).Problems, func(p cluster.Problem) bool { return p.Subject == "pve3" })}
		for _, p := range forecast.Obstacles(s) {
			if p.Subject == "pve3" {
				got.obstacle = p.Code
			}
		}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", state, got, want)
		}
		restore()
	}
}
