package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"path"
	"strings"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/guestwatch"
)

// agentAnswer returns the answer of a node about qemu-server or an agent, or nil for another request.
//
// The VMs of the model have no counters, so all are idle. Each fourth lacks the option, and the agent of each seventh never runs.
func (v viewpoint) agentAnswer(what string) (any, error) {
	if what == "apt/versions" {
		return []object{{"Package": "qemu-server", "CurrentState": "Installed", "OldVersion": "9.2.26"}}, nil
	}

	for _, g := range v.ownGuests() {
		switch {
		case !strings.HasPrefix(what, g.id()+"/agent/"):
		case g.vmid%4 == 3:
			return nil, refusal(http.StatusInternalServerError, "No QEMU guest agent configured")
		case !g.running:
			return nil, refusal(http.StatusInternalServerError, fmt.Sprintf("VM %d is not running", g.vmid))
		case g.vmid%7 == 6, v.qemuStatus(g) != "running":
			return nil, refusal(http.StatusInternalServerError, "QEMU guest agent is not running")
		case path.Base(what) == "info":
			return object{"result": object{}}, nil
		default:
			return fileSystemsAnswer(func(string) int { return 40 }), nil
		}
	}
	return nil, nil
}

// isAboutVMs reports whether a request is one of package guestwatch.
func isAboutVMs(request string) bool {
	return strings.Contains(request, "/agent/") || strings.HasSuffix(request, "/apt/versions") || strings.HasSuffix(request, "/"+pve.KindVM)
}

func fileSystemsAnswer(percent func(mountPoint string) int) object {
	var rows []object
	for _, name := range []string{"/", "/data"} {
		rows = append(rows, object{"mountpoint": name, "type": "ext4", "used-bytes": percent(name), "total-bytes": 100})
	}
	return object{"result": rows}
}

// insideFaults are the faults of a restartCase inside of guests, and in the clock of pve2.
type insideFaults struct {
	usedPercent int    // of /data in each VM; 0 is the model's value
	frozen      *guest // can be nil
	asleep      *guest // can be nil
	clockError  time.Duration
}

func (f insideFaults) setStatus(all []pve.Resource) {
	for i, r := range all {
		if f.asleep != nil && r.ID == f.asleep.id() {
			all[i].Status = string(pve.StatusAsleep)
		}
	}
}

// amendInside changes the answer of an agent, or the time of pve2. The second result is false for another request.
func (h *headroom) amendInside(request string, answer any) (any, bool) {
	f := h.inside
	id := path.Join(pve.KindVM, path.Base(path.Dir(path.Dir(request))))
	switch {
	case request == "/nodes/pve2/time":
		at := answer.(object)["time"].(int64) + int64(f.clockError.Seconds())
		return object{"time": at, "localtime": at, "timezone": "UTC"}, true
	case path.Base(request) != "get-fsinfo":
		return answer, false
	case f.frozen != nil && id == f.frozen.id():
		return object{"result": object{"error": object{"desc": "Command guest-get-fsinfo has been disabled: the agent is in frozen state"}}}, true
	case h.objects != nil:
		return fileSystemsAnswer(func(name string) int { return h.objects.percent(id, name) }), true
	case f.usedPercent > 0:
		return fileSystemsAnswer(func(name string) int { return map[string]int{"/": 40, "/data": f.usedPercent}[name] }), true
	}
	return answer, true
}

// An agentAPI answers the requests of a guestwatch.Watch on a node.
type agentAPI struct {
	viewpoint
	headroom *headroom
}

func (a agentAPI) Do(_ context.Context, _, request string, _ pve.Params, out any) error {
	if !a.self.apiAnswers() {
		return errNoAnswer
	}
	answer, err := a.agentAnswer(strings.TrimPrefix(request, "/nodes/"+a.self.name+"/"))
	if err != nil {
		return err
	}

	answer, _ = a.headroom.amendInside(request, answer)
	text, _ := json.Marshal(answer) // the model has only plain values
	return json.Unmarshal(text, out)
}

// watchGuests gives an exporter of the package its watch, and returns the function that sends the requests of a scrape.
func (h *headroom) watchGuests(e *exporter, all *collector.Sources) (send func(context.Context)) {
	watch := guestwatch.New(guestwatch.Auto, time.Now, func() {}, slog.New(slog.DiscardHandler))
	all.PVE.Guests = watch
	all.PVENode.ClockError = func() (time.Duration, bool) {
		if e.self.name == "pve2" {
			return h.inside.clockError, true
		}
		return 0, true
	}
	return func(ctx context.Context) { watch.Work(ctx, agentAPI{e.viewpoint, h}, e.self.name) }
}

func insideRestartCases() []restartCase {
	return []restartCase{
		{
			name: "a file system in a VM is full", alerts: []string{"VMDiskNearFull qemu/101 /data", "VMDiskFull qemu/101 /data"},
			begin:      func(r *restartRun) { r.headroom.inside.usedPercent = 99 },
			slowReads:  []string{"/nodes/pve2/qemu/101/agent/get-fsinfo"},
			endsWithin: 40 * time.Minute, // the warning outlasts its fault
		},
		{
			name: "a VM stays frozen, and one sleeps", alerts: []string{"GuestStuck qemu/101 frozen", "GuestStuck qemu/100 asleep"},
			begin: func(r *restartRun) { r.headroom.inside = insideFaults{frozen: r.plainGuest(), asleep: r.haGuest()} },
		},
		{
			name: "a clock is wrong", alerts: []string{"NodeClockWrong pve2"},
			begin: func(r *restartRun) { r.headroom.inside.clockError = 552 * time.Second },
		},
	}
}

func recurringInsideCases() []shapeCase {
	return []shapeCase{
		{restartCase: restartCaseNamed("a file system in a VM is full")},
		{
			restartCase: restartCase{
				name: "a VM is woken, and sleeps again", alerts: []string{"GuestStuck"},
				begin: func(r *restartRun) { r.headroom.inside.asleep = r.haGuest() },
			},
			present: 5 * time.Minute,
		},
	}
}

func worseningInsideCases() []shapeCase {
	return []shapeCase{
		restartCase{
			name: "a file system in a VM is nearly full", alerts: []string{"VMDiskNearFull qemu/101"},
			begin: func(r *restartRun) { r.headroom.inside.usedPercent = 92 },
		}.leadsTo("it is full, and another VM stays frozen", func(r *restartRun) {
			r.headroom.inside = insideFaults{usedPercent: 99, frozen: r.haGuest()}
		}, "VMDiskFull qemu/101", "GuestStuck qemu/100"),
		restartCaseNamed("a clock is wrong").leadsTo("its node dies", (*restartRun).loseFaultyNode, "NodeDown"),
	}
}
