package watch

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A pauseSite has VM 100, which runs on pve1 at first. It is read every 15 s.
type pauseSite struct {
	watch  *pauseWatch
	now    time.Time
	paused []PausedVM // in the last reading
	open   *PausedVM

	node, status string
	tasks        map[string][]NodeTask
	offline      string
	unread       string // the node whose tasks are not complete
	silent       string // the node whose pvestatd hangs
}

func newPauseSite() *pauseSite {
	s := &pauseSite{watch: &pauseWatch{}, now: taskEpoch, node: "pve1", status: "running", tasks: map[string][]NodeTask{}}
	s.addTask("pve1", "qmstart", "OK")
	s.pass(time.Minute)
	return s
}

func (s *pauseSite) addTask(node string, kind pve.TaskType, status string) {
	s.now = s.now.Add(time.Second)
	t := NodeTask{UPID: fmt.Sprint(s.now.Unix()), Node: node, Type: kind, ID: "100", Start: s.now, Status: status}
	if status != "" {
		t.End = s.now
	}
	s.tasks[node] = append(s.tasks[node], t)
}

// migrate moves the VM, but does not change its status. The task still runs if result is "".
func (s *pauseSite) migrate(to, result string) {
	from := s.node
	s.addTask(from, "qmigrate", "")
	if s.status != "stopped" {
		s.addTask(to, "qmstart", "OK")
	}
	s.pass(30 * time.Second)

	s.node = to
	if t := &s.tasks[from][len(s.tasks[from])-1]; result != "" {
		t.End = s.now
		t.Status = result
	}
}

func (s *pauseSite) pass(d time.Duration) {
	for range d / (15 * time.Second) {
		s.now = s.now.Add(15 * time.Second)
		nodes := map[string]NodeView{}
		resources := []pve.Resource{{Type: "qemu", VMID: pve.Int{V: 100, Known: true}, Node: s.node, Status: s.status}}
		for _, name := range []string{"pve1", "pve2", "pve3"} {
			nodes[name] = NodeView{isOnline: name != s.offline, HasAllTasks: name != s.offline && name != s.unread, knownTasks: s.tasks[name]}
			uptime := pve.Int{V: s.now.Unix(), Known: true}
			if name == s.silent {
				uptime.V = 1
			}
			resources = append(resources, pve.Resource{Type: "node", Node: name, Uptime: uptime})
		}
		view := ClusterView{Nodes: nodes}
		s.watch.observe(&view, resources, s.now)
		s.follow(view)
	}
}

// follow keeps a reported pause open, as the exporter does.
func (s *pauseSite) follow(view ClusterView) {
	s.paused = view.Paused
	switch {
	case s.paused != nil:
		s.open = &s.paused[0]
	case s.open != nil:
		vm, lasts := view.StillPaused(*s.open)
		s.open = &vm
		if lasts.Known && lasts.V {
			s.paused = []PausedVM{vm}
		} else if lasts.Known {
			s.open = nil
		}
	}
}

// setClock sets the clock of the exporter, with which the times of all tasks move.
func (s *pauseSite) setClock(d time.Duration) {
	s.now = s.now.Add(d)
	for _, tasks := range s.tasks {
		for i, t := range tasks {
			tasks[i] = t.movedBy(d)
		}
	}
}

func TestAVMCountsAsPausedByItsMigrationOnlyIfNothingElseHasPausedIt(t *testing.T) {
	type steps = []func(*pauseSite)
	request := func(kind pve.TaskType, result, status string) func(*pauseSite) {
		return func(s *pauseSite) { s.addTask(s.node, kind, result); s.status = status }
	}
	var (
		move        = func(s *pauseSite) { s.migrate("pve2", "OK") }
		moveBadly   = func(s *pauseSite) { s.migrate("pve2", "migration problems") }
		moveOnBadly = func(s *pauseSite) { s.migrate("pve3", "migration problems") }
		halt        = func(s *pauseSite) { s.status = "paused" } // without a task, as by QEMU's monitor
		stick       = func(s *pauseSite) { moveBadly(s); halt(s) }
		stickAtOK   = func(s *pauseSite) { move(s); halt(s) }
		stickLate   = func(s *pauseSite) { moveBadly(s); s.pass(15 * time.Second); halt(s) }
		hang        = func(s *pauseSite) { s.migrate("pve2", ""); halt(s) }
		abort       = func(s *pauseSite) { s.addTask(s.node, "qmigrate", "migration aborted") }
		stickHere   = func(s *pauseSite) { abort(s); s.status = "postmigrate" }
		pause       = request("qmpause", "OK", "paused")
		resume      = request("qmresume", "OK", "running")
		resumeLate  = request("qmresume", "OK", "paused") // pvestatd has not reported it yet
		failResume  = request("qmresume", "VM is locked (migrate)", "paused")
		stop        = request("qmstop", "OK", "stopped")
		start       = request("qmstart", "OK", "running")
		sleep       = func(s *pauseSite) { s.status = "suspended" }
		hiccup      = func(s *pauseSite) { s.status = "running"; s.pass(15 * time.Second); halt(s) } // pvestatd has got no answer from QEMU
		restart     = func(s *pauseSite) { s.watch = &pauseWatch{}; s.open = nil }
		resumeWatch = func(s *pauseSite) { s.watch = &pauseWatch{} } // a restart with the saved state
		setForward  = func(s *pauseSite) { s.setClock(2 * time.Hour) }
		setBack     = func(s *pauseSite) { s.setClock(-2 * time.Minute) }
		dropTasks   = func(s *pauseSite) { clear(s.tasks) }
		run         = func(s *pauseSite) { s.status = "running" } // without a task
		pauseAnew   = func(s *pauseSite) { resumeWatch(s); resume(s); pause(s) }
		replace     = func(s *pauseSite) { resumeWatch(s); dropTasks(s); start(s); halt(s) }
		loseSource  = func(s *pauseSite) { s.offline = "pve1" }
		loseTarget  = func(s *pauseSite) { s.offline = "pve2" }
		missTasks   = func(s *pauseSite) { s.unread = "pve2" }
		silence     = func(s *pauseSite) { s.silent = "pve2" }
		reportPause = func(s *pauseSite) { s.silent = ""; halt(s) }
	)
	for name, tt := range map[string]struct {
		steps
		want bool
	}{
		"its resume fails":                                   {steps{stick}, true},
		"its task succeeds all the same":                     {steps{stickAtOK}, true},
		"the same, and the exporter restarts with its state": {steps{stickAtOK, resumeWatch}, true},
		"the clock is set forward":                           {steps{stick, setForward}, true},
		"the clock is set back":                              {steps{stick, setBack}, true},
		"Proxmox VE drops the tasks":                         {steps{stickAtOK, dropTasks, resumeWatch}, true},
		"it moves on, and stays paused":                      {steps{stickAtOK, resumeWatch, moveOnBadly}, true},
		"its node is lost for a while":                       {steps{stickAtOK, loseTarget, resumeWatch, func(s *pauseSite) { s.offline = "" }}, true},
		"it runs, and is paused later":                       {steps{stickAtOK, resumeWatch, run, halt}, false},
		"it is resumed and paused while no exporter runs":    {steps{stickAtOK, pauseAnew}, false},
		"a new VM gets its ID while no exporter runs":        {steps{stickAtOK, replace}, false},
		"one report shows it as running":                     {steps{stick, hiccup}, true},
		"its status is late":                                 {steps{stickLate}, true},
		"its status is minutes late":                         {steps{silence, moveBadly, reportPause}, true},
		"the exporter restarts":                              {steps{stick, restart}, true},
		"a resume by hand fails":                             {steps{stick, failResume}, true},
		"another migration is refused":                       {steps{stick, abort, restart}, true},
		"the tasks cannot be read any more":                  {steps{stick, missTasks}, true},
		"it was paused and resumed before":                   {steps{pause, resume, stick, restart}, true},
		"the source fails during the task":                   {steps{hang, loseSource}, true},
		"the source fails, and the exporter restarts":        {steps{hang, loseSource, restart}, true},
		"it stays on the source":                             {steps{stickHere, restart}, true},
		"its task still runs":                                {steps{hang}, false},
		"it is resumed":                                      {steps{stick, resume}, false},
		"it is resumed, and its status is late":              {steps{stick, resumeLate}, false},
		"it is stopped":                                      {steps{stick, stop}, false},
		"its node is lost":                                   {steps{stick, loseTarget}, false},
		"a user pauses it before":                            {steps{pause, moveBadly}, false},
		"the same, and the exporter restarts":                {steps{pause, moveBadly, restart}, false},
		"the same, two migrations before":                    {steps{pause, move, moveOnBadly, restart}, false},
		"the monitor pauses it before":                       {steps{halt, moveBadly}, false},
		"a user pauses it afterwards":                        {steps{moveBadly, pause, restart}, false},
		"that task has not been read":                        {steps{missTasks, stick}, false},
		"a backup pauses it afterwards":                      {steps{moveBadly, halt}, false},
		"the same after a success and a restart":             {steps{move, halt, restart}, false},
		"it goes to sleep":                                   {steps{moveBadly, sleep, restart}, false},
		"it is moved while off, started and paused":          {steps{stop, moveBadly, start, halt, restart}, false},
		"a migration is aborted, and it is paused":           {steps{abort, halt, restart}, false},
		"pvestatd hangs after the pause of a moment":         {steps{silence, stickAtOK}, false},
	} {
		s := newPauseSite()
		for _, step := range tt.steps {
			step(s)
			s.pass(2 * time.Minute)
		}
		if isReported := s.paused != nil; isReported != tt.want {
			t.Errorf("%s: got %v", name, s.paused)
		}
	}
}

func TestAPauseCountsFromTheEndOfTheMigrationAlsoAfterARestart(t *testing.T) {
	s := newPauseSite()
	s.migrate("pve2", "migration problems")
	s.status = "paused"
	s.pass(3 * time.Hour)

	s.watch = &pauseWatch{}
	s.pass(15 * time.Second)
	want := []PausedVM{{ID: pve.IDOfVM(100), Node: "pve2", For: 3*time.Hour + 15*time.Second, LastRequest: s.tasks["pve2"][0].UPID}}
	if !slices.Equal(s.paused, want) {
		t.Errorf("got %v, want %v", s.paused, want)
	}
}
