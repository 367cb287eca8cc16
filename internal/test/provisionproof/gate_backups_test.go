package provisionproof

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/advice"
	"github.com/quorate/quorate/internal/test/pvesim"
)

func TestAJobThatCouldNoLongerBackUpAGuestIsRefused(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	w.Spec = busyFile(t, `schedule: "02:00"`, `schedule: "2020-01-01"`)
	refusedFor(t, w, "", "BackupsWouldEnd", "vm:200 (mail) is no longer backed up to nas by job nightly, because its schedule has no next run")

	const fails = "vm:100 (db) is no longer backed up to nas by job nightly, because the mode stop fails for a guest that HA keeps started"
	stopMode := []string{"all: true", "all: true, mode: stop"}
	w.Spec = busyFile(t, stopMode...)
	refusedFor(t, w, "", "BackupsWouldEnd", fails, "ct:201 (dns) is shut down for each backup of job nightly")

	w.Spec = busyFile(t, append(stopMode, "state: started", "state: stopped")...)
	expect(t, w, applyYes(""), operation.ExitOK, "2 changes made")
	w.Fake.Advance(time.Minute)
	w.Spec = busyFile(t, stopMode...)
	refusedFor(t, w, "", "BackupsWouldEnd", "cannot change HA resource vm:100", fails)
}

func TestAFurtherNodeForTheStorageOfBackupsNeedsNoFlag(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "content: [backup]", "content: [backup], prune: {last: 3}, nodes: [pve1, pve2]")
	w.Spec = busyFile(t, "content: [backup]", "content: [backup], prune: {last: 3}, nodes: [pve1, pve2, pve3]")
	expect(t, w, showPlan, operation.ExitOK, "1 to change")

	// The storage is shared, so it can have backups from the time when the guest was on another node.
	w.Fake.AddBackups("nas", 200, 5)
	refusedFor(t, w, "", "BackupsWouldBeDeleted", "vm:200 (mail) loses 3 backups on nas")
}

func TestAShorterRetentionIsRefusedAlsoIfTheBackupsCannotBeListed(t *testing.T) {
	w := busyWorld(t, pvesim.V93, "all: true}", `all: true}, {id: noon, schedule: "12:00", storage: nas, vmids: [100]}`)
	w.Spec = busyFile(t, "content: [backup]", "content: [backup], prune: {last: 3}")
	o := start(t.Context(), t, w, applyYes("--accept NotRead"), failing("content=backup"))
	o.must(t, operation.ExitError, "it keeps fewer backups than today", "--accept backups-deleted")
	if n := strings.Count(o.said, "vm:100 (db) keeps fewer backups"); n != 1 {
		t.Errorf("the guest of two jobs is named %d times:\n%s", n, o.said)
	}
}

func TestANewJobNeedsAnIDThatProxmoxVEAccepts(t *testing.T) {
	w := busyWorld(t, pvesim.V93)
	for _, id := range []string{"n", "2am", strings.Repeat("n", 51)} {
		w.Spec = busyFile(t, "id: nightly", "id: "+id)
		refused(t, w, applyYes(""), "cannot create backup job "+id, "begin with a letter")
	}
}

func TestAJobDoesNotTakeOverOldBackupsWithoutAFlag(t *testing.T) {
	const job = "all: true, prune: {last: 14}"
	w := busyWorld(t, pvesim.V93, "all: true", job+", exclude: [100]")
	w.Spec = busyFile(t, "all: true}", job+`, exclude: [100]}, {id: noon, schedule: "12:00", storage: nas, vmids: [100], prune: {last: 14}}`)
	expect(t, w, showPlan, operation.ExitOK, "1 to create")

	w.Fake.AddBackups("nas", 100, 1)
	expect(t, w, showPlan, operation.ExitOK, "vm:100 (db) has 1 backup on nas that no job prunes", "nas:backup/vzdump-qemu-100-")

	w.Fake.Advance(time.Minute)
	w.Fake.AddBackups("nas", 100, 3)
	refusedFor(t, w, "", "BackupsWouldBeDeleted", "vm:100 (db) has 4 backups on nas that no job prunes, and job noon deletes them in time, with keep-last=14",
		"--accept backups-deleted")
	w.Fake.FillStorage("local", 1<<40, 0, 0)
	w.Fake.Advance(time.Minute)
	run := planWith("")
	advice.Follow(t, "the job would take over these backups", attempt(t, w, &run), func(advice.Reason) { w.Spec.Spec.Backup.Jobs[1].Storage = "local" })

	w.Spec = busyFile(t, "all: true}", job+`, exclude: [100]}, {id: noon, schedule: "12:00", storage: nas, vmids: [100]}`)
	expect(t, w, showPlan, operation.ExitOK, "1 to create")
}
