package shutdown

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

func TestNextActionOfAUnitWhileTheClusterIsWantedOff(t *testing.T) {
	now := time.Unix(1000, 0)
	fresh := request{Off: true, At: now.Add(-commandGracePeriod + time.Second)}
	old := request{Off: true, At: now.Add(-commandGracePeriod)}
	ended := request{Off: true, Phase: phaseDone}
	stays := request{Off: true, Phase: phaseDone, Stay: []string{"pve1"}}
	stopper := worker{Off: true}
	for _, tt := range []struct {
		name string
		view offView
		want offAction
	}{
		{"the command goes first", offView{request: fresh}, offFollow},
		{"the command has not begun", offView{request: old}, offWork},
		{"another process works", offView{request: old, worker: stopper, hasOtherWorker: true}, offFollow},
		{"another process still starts", offView{request: old, hasOtherWorker: true}, offWork},
		{"the worker is gone", offView{request: fresh, worker: stopper}, offWork},
		{"held", offView{request: request{Off: true, Phase: phaseHeld}, worker: stopper, booted: true}, offAwaitRequest},
		{"booted during the shutdown", offView{request: old, booted: true}, offWork},
		{"done, and booted", offView{request: ended, booted: true, worker: stopper, hasOtherWorker: true}, offAfterBoot},
		{"done, and its SSH does not answer", offView{request: ended}, offAwaitSSH},
		{"done, and the worker is alive", offView{request: ended, hasRequest: true, worker: stopper, hasOtherWorker: true}, offFollow},
		{"done, and the node stays on", offView{request: stays, hasRequest: true}, offStayOn},
		{"done, and the worker is gone", offView{request: ended, hasRequest: true, worker: stopper}, offPowerOff},
	} {
		tt.view.now = now
		tt.view.here = "pve1"
		if got := tt.view.next(); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestNextActionOfAUnitWhileTheClusterIsWantedOn(t *testing.T) {
	began := time.Unix(1000, 0)
	saved := savedState{Began: began, Nodes: []string{"pve1"}}
	late := savedState{Began: began, Nodes: []string{"pve1"}, OnlyLateNodesLeft: true}
	damaged := fmt.Errorf("the file is %w", errDamaged)
	tooLong := unreadStateTimeout + time.Second
	for _, tt := range []struct {
		name string
		view onView
		want onAction
	}{
		{"no quorum", onView{}, onWait},
		{"a read fails", onView{quorate: true, state: saved, stateErr: errNoFileNode, unanswered: unreadStateTimeout}, onWait},
		{"reads fail for too long", onView{quorate: true, stateErr: errNoFileNode, unanswered: tooLong}, onFailUnread},
		{"no API answers for too long", onView{unanswered: tooLong}, onFailUnread},
		{"the state is damaged", onView{quorate: true, stateErr: damaged, unanswered: tooLong}, onFailDamaged},
		{"no state", onView{quorate: true}, onStartAsUsual},
		{"a state of other nodes", onView{quorate: true, state: savedState{Began: began, Nodes: []string{"pve2"}}}, onStartAsUsual},
		{"a state of this node", onView{quorate: true, state: saved}, onWork},
		{"a late node is not online yet", onView{quorate: true, state: late}, onWait},
		{"a late node is online", onView{quorate: true, state: late, online: true}, onWork},
	} {
		tt.view.here = "pve1"
		if got := tt.view.next(); got != tt.want {
			t.Errorf("%s: got %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestWhyAWorkerEnds(t *testing.T) {
	starts := worker{ID: "own"}
	stops := worker{ID: "own", Off: true}
	off := request{Off: true}
	for _, tt := range []struct {
		name    string
		worker  worker
		request request
		cutOff  bool
		want    error
	}{
		{name: "it starts, as wanted", worker: starts},
		{name: "it stops, as wanted", worker: stops, request: off},
		{name: "nodes go off already", worker: worker{ID: "own", Off: true, PoweringOff: true}, cutOff: true},
		{name: "another worker", worker: worker{ID: "other", Off: true, PoweringOff: true}, request: off, want: errReplaced},
		{name: "no node answers", worker: stops, request: off, cutOff: true, want: errNoNode},
		{name: "a shutdown is requested", worker: starts, request: off, want: errStopped},
		{name: "a start is requested", worker: stops, want: errUndone},
		{name: "held", worker: stops, request: request{Off: true, Phase: phaseHeld}, want: errHeld},
		{name: "another worker has finished", worker: stops, request: request{Off: true, Phase: phaseDone}, want: errReplaced},
	} {
		if got := whyWorkerEnds("own", tt.worker, tt.request, tt.cutOff); !errors.Is(got, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.want)
		}
	}
}

func TestAStateWithoutItsContentIsDamaged(t *testing.T) {
	for _, text := range []string{"{}", "null", `{"version":1}`} {
		if _, err := parseState("pve1", stateFile, text); !errors.Is(err, errDamaged) {
			t.Errorf("%s: error %v", text, err)
		}
	}
}
