package valuetables

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
)

func TestEachLockOfAGuest(t *testing.T) {
	type row struct {
		advice        string // a part of it, if no task runs
		advisesUnlock bool
		isLeftOver    bool // without a task, it is a risk for a running guest
		excusesOff    bool // without a task
	}
	const incomplete = "check its disks before"
	rows := map[string]row{
		"backup":          {"remove the lock", true, true, false},
		"snapshot":        {"delete the unfinished snapshot", true, true, false},
		"snapshot-delete": {"delete the snapshot again", true, true, false},
		"rollback":        {"repeat the rollback", true, true, false},
		"disk":            {"remove the lock", true, true, false},
		"suspending":      {"remove the lock", true, true, false},
		"destroyed":       {"remove it again", true, true, false},
		"create":          {incomplete, true, true, false},
		"clone":           {incomplete, true, true, false},
		"import":          {incomplete, true, true, false},
		"restore":         {incomplete, true, true, false},
		"migrate":         {"must not run twice", false, true, false},
		"mounted":         {"`pct unmount ", false, false, false},
		"fstrim":          {"wait for the end of `pct fstrim`", true, false, false},
		"suspended":       {"it is hibernated", false, false, true},
		unlisted:          {"does not know this lock", false, false, false},
	}
	wantAllRows(t, rows, pve.GuestLocks())

	l := newLab(t)
	running, off := map[string]int{}, map[string]int{}
	for lock := range rows {
		ofContainers := slices.Contains([]string{"mounted", "fstrim", "disk"}, lock)
		running[lock] = l.addGuest(ofContainers)
		off[lock] = l.addGuest(ofContainers)
		l.Fake.KillGuest(off[lock])
		l.Fake.SetLock(running[lock], lock)
		l.Fake.SetLock(off[lock], lock)
	}

	problems := l.verdict()
	drill := l.drillRefusal()
	for lock, want := range rows {
		risk, down := problemOf(problems, running[lock]), problemOf(problems, off[lock])
		if (risk.Code == cluster.GuestLockLeftOver) != want.isLeftOver || (down.Code != cluster.GuestDown) != want.excusesOff {
			t.Errorf("%s: the running guest has %q, and the stopped one %q", lock, risk.Code, down.Code)
		}

		_, ofDrill, _ := strings.Cut(drill, fmt.Sprintf(":%d (g) is locked", running[lock]))
		ofDrill, _, _ = strings.Cut(ofDrill, "\n")
		texts := []string{ofDrill, l.migrateRefusal(running[lock])}
		for _, p := range []cluster.Problem{risk, down} {
			if p.Code != "" {
				texts = append(texts, p.Sentence())
			}
		}
		for _, text := range texts {
			if !strings.Contains(text, want.advice) || strings.Contains(text, " unlock ") != want.advisesUnlock {
				t.Errorf("%s: got %q, want %+v", lock, text, want)
			}
		}
	}

	// A backup explains only its own lock. Another task of a guest can hold each one.
	l.addTask("vzdump", running["backup"], "", 0)
	problems = l.verdict()
	for lock, want := range rows {
		if excused := problemOf(problems, off[lock]).Code == ""; excused != (want.excusesOff || lock == "backup") {
			t.Errorf("%s during a backup: excused is %t", lock, excused)
		}
	}

	l.addTask("qmsnapshot", running["snapshot"], "", 0)
	problems = l.verdict()
	for lock := range rows {
		if risk, down := problemOf(problems, running[lock]), problemOf(problems, off[lock]); risk.Code != "" || down.Code != "" {
			t.Errorf("%s during another task: got %q and %q", lock, risk.Code, down.Code)
		}
	}
}
