package chaos

import (
	"slices"
	"strings"
)

// guestForms are the sentences about guests, HA and migrations.
func guestForms() []form {
	const list = `(: {G})?` // `quorate status` has the guests beside the text
	const upInCeph = `, but it answers on another network(, and {X} guests? there may still run` + list + `)?`
	lost := []assertion{countsGuests, guestsAreOff, guestsShouldRun, guestsAreOfLostNodes}
	lostAnd := func(more ...assertion) []assertion { return slices.Concat(lost, more) }
	maybeLost := func(ha bool) []assertion {
		return []assertion{countsGuests, guestsMayBeOff, guestsShouldRun, guestsAreOfLostNodes, underHA(ha)}
	}
	return []form{
		says(`The state of {X} guests? is unknown: {G}`, countsGuests, guestsMayBeOff, guestsShouldRun, guestsAreOfLostNodes),
		says(`{X} guests? may be off: {G}`, countsGuests, guestsMayBeOff, guestsShouldRun),
		says(`{X} guests? without HA (stays? off, unless {N} still runs|(is|are) probably off)`+list, maybeLost(false)...),
		says(`{X} guests? without HA stays? off if the watchdog resets {N}`+list, countsGuests, guestsShouldRun, guestsAreOfLostNodes, underHA(false)),
		says(`{X} guests? without HA may have been off before the loss`+list, countsGuests, guestsAreOfLostNodes, underHA(false)),
		says(`{X} guests? without HA stopped during or shortly before the shutdown`+list, countsGuests, guestsAreOff, guestsAreOfLostNodes, underHA(false)),
		says(`{G} is being migrated from {N} to {N}, which is offline`, lastNodeIsOutside),
		says(`their reset stops {X} guests?: {G}`, countsGuests, guestsAwaitReset),
		says(`their loss affects {X} guests?: {G}`, countsGuests, guestsAreOfLostNodes),
		says(`{X} guests? there may be off: {G}`, countsGuests, guestsMayBeOff),
		says(`{X} guests? there (may still run|(is|are) in an unknown state): {G}`, countsGuests),
		says(`{X} more guests (have a problem of this kind|do not run|were not seen running): {G}`, countsGuests, guestsAreOff),
		says(`if the task fails, the guest normally stays on {N}`),
		says(`{X} HA guests? (is|are) probably off`+list, maybeLost(true)...),
		says(`HA tries to restart (it|them) when the node is fenced, which may fail: the HA agent of {N} does not report`,
			nodesHave(agentDead, nodeLost)),
		says(`HA tries to restart (it|them) when the node is fenced, which may fail: storage (nas|rbd) \(scsi0\) is not active on {N}`,
			guestStorageIsAway),
		says(`HA tries to restart (it|them) when the node is fenced, which may fail: not all requirements of the start were read`,
			guestsAreOfLostNodes, underHA(true)),
		says(`HA may not be able to restart (it|them): the status page shows why`, guestsAreOfLostNodes, underHA(true)),
		says(`nothing restarts (it|them) before a node has become HA master`, lacks(managerWorks)),
		says(`HA tries to restart (it|them) when the node is fenced, which fails unless Ceph works by then`, cephMayStop),
		says(`{G} has crashed, or was shut down from inside`, guestsAreOff, guestsShouldRun),
		says(`{N} is not reached, and {X} guests? there may be off`+list, nodesAreNotReached, guestsMayBeOff, countsGuests),
		says(`{N} does not answer, neither its API nor SSH, and {X} guests? there may be off`+list, nodesAreSilent, guestsMayBeOff, countsGuests),
		says(`{N} is not reached, and {X} guests? there (is|are) in an unknown state`+list, nodesAreNotReached, countsGuests),
		says(`{N} does not answer, neither its API nor SSH, and {X} guests? there (is|are) in an unknown state`+list, nodesAreSilent, countsGuests),
		says(`{X} guests? without HA (is|are) in an unknown state`+list, countsGuests, guestsShouldRun, guestsAreOfLostNodes, underHA(false)),
		says(`{X} HA guests? (is|are) in an unknown state`+list, countsGuests, guestsShouldRun, guestsAreOfLostNodes, underHA(true)),
		says(`{N} is not reached`+upInCeph, nodesAreNotReached, nodesRun),
		says(`{N} does not answer, neither its API nor SSH`+upInCeph, nodesAreSilent, nodesRun),
		says(`Not yet seen running again: {X} guests?: {G}`, countsGuests, guestsMayBeOff, guestsShouldRun),
		says(`{X} guests? may still be off`+list, countsGuests, guestsMayBeOff, guestsShouldRun),
		says(`guest {G} runs again`, guestsRunAgain),
		says(`Storage does not work for {X} guests?: {G}`, countsGuests, guestsLackStorage),
		says(`{X} guests? (has|have) disks in Ceph: {G}`, countsGuests, cephIsUnread),
		details(`{X} other alerts?, firing or pending: .+`), // the views check the same list
		says(`Affected \((storage \w+: .+|Ceph network is down)\): {X} guests?: {G}`, guestsLackStorage),
		says(`Affected \(node is offline\): {X} guests?: {G}`, countsGuests, guestsAreOfLostNodes),
		says(`{X} guests? without HA (stays?|is|are) off`+list, lostAnd(underHA(false))...),
		says(`{X} guests? without HA may still run, but cannot be managed`+list, guestsMayRun, guestsShouldRun, guestsAreOfLostNodes, underHA(false)),
		says(`{X} HA guests? (is|are) off`+list, lostAnd(underHA(true))...),
		says(`{X} HA guests? (is|are) on {N}(, which resets itself if it still runs)?`+list, guestsMayRun, guestsAreOfLostNodes, underHA(true)),
		says(`About {P} after the loss, HA restarts {X} guests?: {G}`, guestsAreOfLostNodes, underHA(true), countsGuests, restartsAfterLoss),
		advice(`If a restart by HA fails, you get another message`),
		says(`HA is disarmed, and does not restart {X} guests?: {G}`, thereIs(disarmed), guestsAreOfLostNodes, underHA(true), staysOff),
		says(`{X} HA guests? cannot start on another node: {G}`, guestsAreOfLostNodes, underHA(true), staysOff),
		says(`{X} HA guests? may not start on another node: {G}`, guestsAreOfLostNodes, underHA(true)),
		says(`HA restarts (it|them) when the node is fenced, usually {X} to {P} after its loss`, restartsInPeriod),
		says(`HA restarts (it|them) in about {P}`, restartsInPeriod),
		says(`HA restarts (it|them) when the node is fenced, usually within a minute from now`, restartsSoon),
		says(`HA cannot start (it|them) on another node: .*|nothing starts (it|them) before {N} is back, and then only with "Start at boot"`, staysOff),
		says(`nothing restarts (it|them) while HA is disarmed`, thereIs(disarmed), staysOff),
		says(`HA has frozen (it|them) until the node is back`, guestsHold(haStateIs("freeze"))),
		says(`HA tries to start it`, underHA(true), guestsHold(haStateIs("started"))),
		says(`HA should have restarted (it|them) by now: check {C}`, guestsAreOff),

		says(`{G} should run, but is reported as off`, alert("GuestDown")),
		says(`Guest {G} does not run|{G} does not run(, although no task has stopped it)?`, guestsAreOff, guestsShouldRun),
		says(`It should run on {N}, and no task has stopped it`, guestsAreOn),
		says(`Guest {G} is still off after the failure of {N}`, guestsAreOff, guestsShouldRun),
		says(`HA guest {G} ends again and again`, alert("GuestRestartLoop")),
		// Only a guest without HA keeps a lock in the model.
		says(`{G} has the lock "snapshot", although no task runs, so it cannot be backed up or migrated`, underHA(false)),
		says(`the kernel of {N} killed (it|{G}) for lack of memory`, guestsWereKilled),
		says(`The guest has lost its unsaved data|The kernel of a node has killed a guest for lack of memory`, guestsWereKilled),
		advice(`This can happen again until the node or the container has more free memory`),
		says(`It has ended at least twice in about a day, although no task has stopped it`, guestsCrashedTwice),
		says(`its start on {N} failed(, class of the error: \w+|: start failed: .*|: storage \w+ \(\w+\) is not active on {N})?`, startsHaveFailed),

		says(`HA guest {G} (on {N} )?is in state error( on {N})?`, guestsHold(haStateIs("error")), guestsShouldRun),
		says(`HA guest {G} should be started, but does not run on {N}`, underHA(true), guestsAreOff, guestsAreOn),
		says(`HA guest {G} should be \w+, but its HA state is \w+ on {N}`, hasNamedHAState, guestsAreOn),
		says(`HA guest {G} should be \w+, but the HA manager has not started to manage it`, thereIs(noMaster)),
		says(`HA guest {G} is off: no other node may run it`, alert("HARecoveryStuck"), guestsAreOff),
		says(`Failover of HA guest {G} takes longer than {P}`, alert("HAFailoverSlow")),
		says(`The node of {G} was lost at least {P} ago, and the guest does not run on another node yet`, guestsAreOfLostNodes),
		says(`HA guest {G} is off because HA is disarmed`, alert("HAFailoverDisarmed"), guestsAreOff),
		says(`HA guest {G} is stuck on the offline node {N}`, alert("HAServiceFrozenOnDeadNode"), guestsAreOn),
		says(`Fencing of node {N} is not confirmed`, alert("HAFenceNotConfirmed")),
		says(`HA failover of guests of node {N} was late`, alert("HAFailoverLate")),
		says(`Failover of {G} from {N} failed`, alert("HAFailoverFailed"), guestsAreOff),
		says(`failover of {G} from {N} failed: it is in state error on {N}`, guestsHave(failoverFailed), guestsHold(haStateIs("error"))),
		says(`failover of {G} from {N} failed: it does not run on {N}`, guestsHave(failoverFailed)),
		says(`HA could not start it, and has given up`, guestsHold(haStateIs("error"))),
		says(`HA finds no online node that may run it`, guestsHold(haStateIs("recovery"))),
		says(`The fencing of its node is not confirmed`, guestsHold(haStateIs("fence"))),
		says(`HA has not begun to fence its node`, guestsAreOfLostNodes),
		says(`HA was disarmed before the guest ran on another node`, thereIs(disarmed)),
		says(`No node has reported a successful start`, guestsAreOff),
		says(`Node {N} has been in HA maintenance for over {P}`, alert("HAMaintenanceLeftOn")),
		says(`Guest {G} may not start on another node`, alert("HAFailoverImpossible")),
		says(`if {N} fails, (HA cannot start these guests|these HA guests may not start) on another node: {G}`, underHA(true), guestsAreOn),
		says(`the HA state of {N} is "\w+"`, nodeHasNamedHAState),
		says(`The HA manager does not work|HA has no active master`, lacks(managerWorks)),
		says(`HA has no master|Guests are managed by HA( \(number: {X}\))?, but no node has (ever )?become HA master`, alert("HANoMaster")),
		says(`the HA master was on {N}`, nodesAreOutside, nodesHold(isMaster)),
		says(`Another node becomes HA master( in about {P})?`, nodesHold(isMaster)),
		says(`The HA agent of node {N} does not work`, alert("HALRMDead")),
		says(`HA is (disarmed|disarming): no guest fails over`, thereIs(disarmed)),
		says(`HA has been disarmed for over an hour`, alert("HADisarmed")),

		says(`{G} was stopped by an error|QEMU has stopped {G} with the status io-error(, because it could not write to a disk)?`,
			guestsHave(guestHalted)),
		says(`{G} has been paused since its migration( from {N}( to {N})?)?|{G} has not answered for {P}`, guestsHave(guestHalted)),
		says(`{G} can freeze for a long time at the end of its migration( from {N}( to {N})?)?`, alert("MigrationNotConverging")),
		says(`{G} was paused too long by its migration( from {N}( to {N})?)?`, alert("MigrationLongPause")),
		says(`A migration away from node {N} failed`, alert("HAMigrationFailed")),
		says(`Migrations away from node {N} fail again and again`, alert("MigrationFailing")),
		details(
			`It has ended at least {X} times in {P}, although no task has stopped it`,
			`HA started it again each time`,
			`In the last {P}, guests of {N} were not restarted on another node in time \(number: {X}\)`,
			`Failed migrations in the last (hour|{P}): {X}(, of {X} guests?: {G}( to {N}(, {G})?)*)?`,
			`The HA manager has tried to fence {N} for more than {P}`,
			`The node of {G} was lost, and HA was disarmed before the guest ran on another node`,
			`{N} has been offline for at least {P}, and the HA manager does not start {G} on another node`,
			`Node {N} was lost, and HA finds no online node that may run its guest {G}`,
			`The HA manager could not start, stop or move {G}, and has given up`,
			`HA has given up, and ignores it until you disable it and start it again`,
			`No HA master has been active for at least {P}`,
			`{N} is online, but its HA agent \(pve-ha-lrm\) has not reported for at least {P}`,
			`HA was disarmed by hand and is not armed again`,
			`If the node of {G} fails, HA cannot be relied on to start it(: .*)?`,
			`It ran when the node failed`,
			`The node is back, but the guest does not start at boot`,
			`It crashed, was killed for lack of memory, did not start, or was shut down from inside`,
			`{G} did not answer for about {P} while it migrated`,
			`{G} writes to its memory faster than the network can copy it`,
			`The VM does not answer`,
		),
		advice(
			`it has the lock "snapshot", although no task runs`,
			`remove the lock with {C} on {N}, and delete the unfinished snapshot`,
			`HA does not report this error`,
			`the reset of {N} stops (it|them) too`,
			`If another node fails, there is less room for its guests`,
			`It will not do this later either: you must act`,
			`No HA guest runs on {N} during maintenance`,
			`The guest stays off until you run "ha-manager crm-command arm-ha"`,
			`The guests (continue to run on {N}, but you cannot empty this node for maintenance|usually still run on {N})`,
			`The node may still run and write to shared disks, so its HA guests are not started on other nodes`,
			`guests fail over only when a node has become HA master, which usually takes up to {P}`,
			`HA restarts (it|them) as soon as an online node is allowed to take over`,
			`HA cannot start or stop guests there`,
			`HA does not (move (the guests|guests because of this)|react to this)`,
			`HA does not start these guests, and does not restart them when a node fails`,
			`If a node fails now, its HA guests are not restarted`,
			`It ignores this guest until you disable it and start it again`,
			`The guest stays off until there is one`,
			`it (stays off until you start it|stays paused until you resume it|does not continue by itself)`,
			`Do not stop it: you can resume it without data loss`,
			`It runs again, but clients may have lost their connections`,
			`Proxmox VE allows a longer and longer pause, until it can copy the rest at once`,
			`The VM does not answer during this pause`,
			`Usually the storage is full`,
		),
		unmodelled(
			`{G} seems to hang`,
			`The QEMU monitor of {G} has not answered for more than {P}`,
			`Usually a storage hangs, and the VM too`,
			`Proxmox VE shows it as running`,
		),
	}
}

// cephMayStop asserts that Ceph has a trouble, or has not had the time to notice that several nodes are lost.
func cephMayStop(s *sentence) {
	justLost := where(s.truth.open, func(t *trouble) bool { return t.kind == nodeLost && t.since >= s.in.from })
	if len(justLost) < 2 {
		thereIs(badTarget, dataBlocked, monsLost, monsAtRisk, copyMissing)(s)
	}
}

func guestsWereKilled(s *sentence) {
	for _, g := range where(s.guests, func(g *guest) bool { return g.killedAt == 0 }) {
		s.isFalse("a guest was killed that was not", "not "+g.name)
	}
}

func startsHaveFailed(s *sentence) {
	for _, g := range where(s.guests, func(g *guest) bool { return !g.startHasFailed }) {
		s.isFalse("a start has failed that has not", "none of "+g.name)
	}
}

func hasNamedHAState(s *sentence) {
	_, state, _ := strings.Cut(s.text, "its HA state is ")
	guestsHold(haStateIs(strings.Fields(state)[0]))(s)
}

func nodeHasNamedHAState(s *sentence) { nodesHold(haStateIs(strings.Split(s.text, `"`)[1]))(s) }

// lastNodeIsOutside asserts that the last node of a sentence is outside of the cluster.
func lastNodeIsOutside(s *sentence) {
	last := *s
	last.nodes = s.nodes[len(s.nodes)-1:]
	nodesAreOutside(&last)
}

func guestsRunAgain(s *sentence) {
	for _, g := range where(s.guests, func(g *guest) bool { return !s.truth.held(subject{kind: guestRuns, guest: g}, s.in) }) {
		s.isFalseComfort("a guest runs again that is off", g.name+" is")
	}
}

// guestsLackStorage asserts that the disks of each guest have hung on its node, or that its storage has a fault.
func guestsLackStorage(s *sentence) {
	if s.find([]kind{monsLost, storageAway, storageFull}, 0, anyTrouble) != nil {
		return
	}
	hangs := func(n *node) bool { return s.truth.held(subject{kind: disksHang, node: n}, s.in) }
	for _, g := range s.guests {
		if mayHaveMoved := s.in.to-s.in.from > noticeLag+s.slack(); !hangs(g.node) && !(mayHaveMoved && slices.ContainsFunc(s.world.nodes, hangs)) {
			s.isFalse("guests lack a storage that works", "that of "+g.name+" does")
		}
	}
}

func guestsCrashedTwice(s *sentence) {
	for _, g := range where(s.guests, func(g *guest) bool { return g.crashes < 2 }) {
		s.isFalse("a guest has crashed twice that has not", "not "+g.name)
	}
}
