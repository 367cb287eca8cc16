package shutdown

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
	"github.com/quorate/quorate/internal/wait"
)

// Limits for the start of one guest.
const (
	guestStartTimeout = 30 * time.Minute // for one task startall, including the startup delays of its guests
	startTries        = 4
	startPause        = 20 * time.Second // before the second try; twice that before the third, three times before later ones
	guestListTimeout  = 5 * time.Minute  // how long the start continues while the cluster has quorum but cannot be read
)

// A guestState says what a guest waits for.
type guestState int

const (
	guestDone     guestState = iota // the guest runs, has run again, or no longer has to be started
	guestAway                       // its node is not back
	guestBlocked                    // its storage does not work, or something else prevents its start, see guestStart.why
	guestStopping                   // the task that shuts it down has not ended
	guestReady
	guestStarting
	guestRetry // its start has failed, and is tried again
	guestFailed
	guestOfHA // HA manages the guest, and is responsible for its start
)

// A guestStart is the start of one guest.
type guestStart struct {
	state        guestState
	why          string // what the guest waits for, in the state guestBlocked
	storages     []pve.Storage
	storagesRead bool // the field storages is filled
	// boot is the boot ID of the guest's node. If it changes, the guestStart is replaced by a new one.
	boot             string
	tries            int
	tried            time.Time
	refused          int       // tries whose API request has failed; they do not show that the guest cannot start
	refusal          error     // the error of the last such request
	triedWithoutCeph bool      // the last try was made although Ceph was not ready
	locked           bool      // the guest is off, and a running backup has locked it
	byHA             bool      // the guest is off, its node is back, and HA has to start it
	failsOver        bool      // its node is offline, and HA is about to recover the guest on another node
	pressed          time.Time // when its power button was last pressed, in the state guestStopping
}

// needsCeph reports whether the guest waits for the Ceph of this cluster.
func (g *guestStart) needsCeph() bool {
	return g.state == guestBlocked && slices.ContainsFunc(g.storages, pve.Storage.InOwnCeph)
}

// startGuests starts each guest as soon as its node and its storages work. It returns when no guest is left to start, or when the
// time limits for the missing nodes and storages are over.
func (v *startRun) startGuests(ctx context.Context) (err error) {
	defer func() { err = v.whileWaiting(ctx, err) }()
	lastRead := v.Clock.Now()
	for {
		err := v.startReadyGuests(ctx)
		switch {
		case mustEnd(ctx, err), err == errQuorumLost:
			return err
		case err != nil && v.Clock.Now().Sub(lastRead) > guestListTimeout:
			return err
		case err != nil:
			v.log.Progress("", wait.Line("the cluster to answer", err.Error()))
		default:
			lastRead = v.Clock.Now()
			w := v.nextWait()
			v.waitFor(w)
			if w.For == "" {
				return nil
			}
		}

		if err := v.Clock.Sleep(ctx, v.pause()); err != nil {
			return err
		}
	}
}

// pause returns the time between two rounds. It is short only while guests are starting, because the reads of each round add load to
// nodes that are busy after their boot.
func (v *startRun) pause() time.Duration {
	if _, s := v.firstGuestIn(guestReady, guestStarting); s != nil {
		return pollInterval
	}
	if v.Clock.Now().Sub(v.began) > nodeTimeout {
		return 2 * operation.PollEvery
	}
	return operation.PollEvery
}

// startReadyGuests reads the cluster once, and starts the guests whose turn it is.
func (v *startRun) startReadyGuests(ctx context.Context) error {
	if err := v.confirmWorker(ctx); err != nil {
		return err
	}
	v.findSourceNode(ctx)
	if !v.quorate() {
		return errQuorumLost
	}

	if err := v.findNodes(ctx); err != nil {
		return err
	}
	if !v.state.OnlyLateNodesLeft {
		v.wake(ctx, v.awayNodes())
	}

	now, err := v.readCluster(ctx)
	if err != nil {
		return err
	}
	v.readBootGuests(ctx, now.nodes)
	v.addHAGuests(now)
	v.updateGuests(ctx, now)

	// Start the guests before Ceph is read. That read takes long while the monitors do not answer, and would delay guests that need
	// no Ceph.
	if err := v.requestStarts(ctx); err != nil {
		return err
	}
	v.noteHARequests(ctx)
	v.finishStops(ctx)
	v.removeBackupLocks(ctx, now)
	v.watchCeph(ctx)
	return v.save(ctx)
}

// finishStops presses the power button again for each VM whose shutdown task is still running, which happens after `--undo`. If the VM
// has missed the first request, the task would otherwise stop it by force at its timeout.
//
// Cancelling the task would not help. A guest that has begun to shut down would still go off later, and the start would not notice.
func (v *startRun) finishStops(ctx context.Context) {
	var due []Guest
	for _, g := range v.state.Guests {
		if s := v.guests[g.VMID]; s.state == guestStopping && v.Clock.Now().Sub(s.pressed) >= askInterval {
			s.pressed = v.Clock.Now()
			due = append(due, g)
		}
	}
	_ = parallel.Each(due, func(g Guest) error { return v.pressVMPowerButton(ctx, g) }) // pressVMPowerButton always returns nil
}

// A clusterSnapshot is what one round of the start has read from the cluster.
type clusterSnapshot struct {
	guests   map[int]pve.Guest // from /cluster/resources: the node of a guest is current, its status up to 10 s old
	nodes    map[string]nodeState
	managed  map[string]pve.HARequest // requested states of the guests that HA manages now
	ha       pve.HA                   // zero while HA ignores all guests
	storages map[string]pve.Storage
}

func (v *startRun) readCluster(ctx context.Context) (now clusterSnapshot, err error) {
	err = operation.Within(ctx, 2*answerTimeout, func(ctx context.Context) error {
		api := v.Nodes.API(v.reader())
		rows, err := pve.ReadResources(ctx, api)
		if err != nil {
			return err
		}

		now.guests = map[int]pve.Guest{}
		for _, g := range pve.Guests(rows) {
			now.guests[g.VMID] = g
		}

		v.uptime = map[string]time.Duration{}
		for _, r := range rows {
			if r.Type == "node" {
				v.uptime[r.Node] = time.Duration(r.Uptime.V) * time.Second
			}
		}
		// The list of resources can be incomplete, for example while pmxcfs restarts. Reject such a list, because the guests that it
		// lacks would count as removed.
		if len(v.uptime) < len(v.view().Nodes) {
			return fmt.Errorf("the API of %s does not list all nodes", v.reader())
		}

		now.storages, err = pve.Storages().ByName(ctx, api)
		return err
	})
	if err != nil {
		return now, err
	}

	now.managed, now.ha, err = v.readManaged(ctx)
	if err != nil {
		return now, err
	}

	now.nodes = v.readNodes(ctx, slices.Sorted(maps.Keys(v.ready)))
	for name, n := range now.nodes {
		if n.err != nil {
			delete(v.ready, name)
		}
	}
	return now, nil
}

// readManaged reads HA, and returns the requested state of each guest that HA manages now, and the state of HA. Both are empty while
// HA is disarmed in the mode ignore. If a person has changed a requested state, readManaged also copies that change into v.state.
func (v *startRun) readManaged(ctx context.Context) (map[string]pve.HARequest, pve.HA, error) {
	mode, err := v.disarmMode(ctx)
	if err != nil {
		return nil, pve.HA{}, err
	}
	ha, err := v.readHA(ctx)
	v.state.adoptHARequests(ha)
	if mode == "ignore" { // HA manages no guest, so the guests can start even if readHA has failed
		return nil, pve.HA{}, nil
	}
	all := map[string]pve.HARequest{}
	for _, s := range ha.Services {
		if s.Requested.IsManaged() {
			all[s.SID] = s.Requested
		}
	}
	return all, ha, err
}

// updateGuests drops the guests that no longer exist from the saved state, and sets the guestState of the others.
func (v *startRun) updateGuests(ctx context.Context, now clusterSnapshot) {
	v.state.Guests = slices.DeleteFunc(v.state.Guests, func(g Guest) bool { return now.guests[g.VMID].Kind != g.Kind })
	if v.state.Started == nil {
		v.state.Started = map[int]string{}
	}

	var waiting []Guest // guests that are about to be started, by this start or by HA
	for i := range v.state.Guests {
		g := &v.state.Guests[i]
		oldNode := g.Node
		g.Node = now.guests[g.VMID].Node
		s := v.guests[g.VMID]
		if s == nil || s.boot != v.bootOf(g.Node) {
			s = &guestStart{boot: v.bootOf(g.Node)}
			v.guests[g.VMID] = s
		}

		if _, ran := v.state.Started[g.VMID]; ran && oldNode != g.Node { // the guest has moved since it ran again
			v.state.Started[g.VMID] = v.bootOf(g.Node)
		}
		if v.stoppedByHA(*g, now) {
			delete(v.state.Started, g.VMID)
		}

		v.updateGuest(ctx, *g, s, now)
		s.byHA = s.state == guestOfHA && v.state.shouldRunInHA(g.sid()) && v.ready[g.Node] != ""
		s.failsOver = v.awaitsFence(*g, now)
		if s.state == guestReady || s.byHA {
			waiting = append(waiting, *g)
		}
	}

	v.checkStorages(ctx, waiting, now.storages)
	for _, g := range waiting {
		if s := v.guests[g.VMID]; s.byHA && s.state == guestBlocked {
			v.haLackedStorage = true
		}
	}
}

// checkStorages sets the state guestBlocked for the guests whose shared storages do not work yet. Local storages are not checked.
func (v *startRun) checkStorages(ctx context.Context, guests []Guest, storages map[string]pve.Storage) {
	_, _ = parallel.MapLimit(guests, maxParallelReads, func(g Guest) (struct{}, error) {
		v.readGuestStorages(ctx, g, storages)
		return struct{}{}, nil
	})

	// Block the guests that wait for Ceph. For the others, collect the storages whose status has to be read.
	var toCheck []nodeStorage
	for _, g := range guests {
		s := v.guests[g.VMID]
		if slices.ContainsFunc(s.storages, pve.Storage.InOwnCeph) && !v.mayUseCeph(s) {
			s.state = guestBlocked
			s.why = "Ceph: " + cmp.Or(v.ceph.waitReason, "it was not read yet")
			continue
		}
		for _, storage := range s.storages {
			isOwnRBD := storage.InOwnCeph() && storage.Type == "rbd" // the check of Ceph above covers it
			if p := (nodeStorage{g.Node, storage.ID}); !isOwnRBD && !slices.Contains(toCheck, p) {
				toCheck = append(toCheck, p)
			}
		}
	}

	active, _ := parallel.Map(toCheck, func(p nodeStorage) (bool, error) { return v.isStorageActive(ctx, p) })

	for _, g := range guests {
		s := v.guests[g.VMID]
		for _, storage := range s.storages {
			i := slices.Index(toCheck, nodeStorage{g.Node, storage.ID})
			isInactive := i >= 0 && !active[i]
			if isInactive && s.state != guestBlocked {
				s.state = guestBlocked
				s.why = "the storage " + storage.ID + " on " + g.Node
			}
		}
	}
}

// readGuestStorages reads, once, which shared storages a guest uses. If its configuration cannot be read, the guest is blocked.
func (v *startRun) readGuestStorages(ctx context.Context, g Guest, storages map[string]pve.Storage) {
	s := v.guests[g.VMID]
	if s.storagesRead {
		return
	}

	config, err := pve.Read[pve.Settings](ctx, v.api(g.Node), guestPath(g.Node, g.Kind, g.VMID, "config"))
	if err != nil {
		s.state = guestBlocked
		s.why = "its configuration: " + err.Error()
		return
	}

	s.storagesRead = true
	for _, need := range pve.NeedsOf(g.Kind, g.Node, config).Needs {
		if storage := (pve.FailoverConfig{Storages: storages}).StorageOf(need); storage.IsShared() {
			s.storages = append(s.storages, storage)
		}
	}
}

// A nodeStorage is a storage as one node sees it.
type nodeStorage struct{ node, storage string }

// isStorageActive reads the status of a storage on a node. The request also makes Proxmox VE mount the storage.
func (v *startRun) isStorageActive(ctx context.Context, p nodeStorage) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()

	status, err := pve.Read[struct {
		Active pve.Bool `json:"active"`
	}](ctx, v.api(p.node), pve.NodePath(p.node, "storage/"+p.storage+"/status"))
	return err == nil && status.Active.V, err
}

// mayUseCeph reports whether a guest with disks in Ceph can be started now. If Ceph is still not ready after storageTimeout but its
// monitors answer, the guest gets one try anyway: the inactive placement groups may belong to another pool.
func (v *startRun) mayUseCeph(s *guestStart) bool {
	if v.ceph.ceph == nil {
		return false
	}
	lastTry := !s.triedWithoutCeph && v.hasWaited(storageTimeout)
	return v.ceph.waitReason == "" || lastTry
}

// hasWaited reports whether limit has passed since this start began. It is always true after `--skip-missing`.
func (v *startRun) hasWaited(limit time.Duration) bool {
	return v.skipsMissing() || v.Clock.Now().Sub(v.began) >= limit
}

// skipsMissing reports whether the user has asked with `--skip-missing` not to wait for missing nodes and storages. A request from
// more than a minute before this start began no longer counts.
func (v *startRun) skipsMissing() bool {
	r := v.wanted()
	return r.SkipMissing && r.At.After(v.began.Add(-time.Minute))
}

// delaysLaterGuests reports whether guests that come later in the startup order have to wait for the guest of s.
func (v *startRun) delaysLaterGuests(s *guestStart) bool {
	switch s.state {
	case guestStopping:
		return !v.hasWaited(stopTimeout)
	case guestStarting:
		return s.tries <= 1
	case guestReady:
		return s.tries == 0
	case guestAway:
		return !v.state.OnlyLateNodesLeft && !v.hasWaited(orderTimeout)
	}
	// A guest that waits for Ceph delays the others only until the first read of Ceph, which may show that the guest can start.
	cephUnread := v.ceph.ceph == nil && v.ceph.waitReason == ""
	return s.needsCeph() && cephUnread
}

// requestStarts starts the guests that are ready, except those that have to wait for a guest earlier in the startup order. It sends
// one task startall to each node, so that Proxmox VE applies the startup delays there.
func (v *startRun) requestStarts(ctx context.Context) error {
	maxOrder := noOrder // guests with a higher order have to wait
	for _, g := range v.state.Guests {
		if v.delaysLaterGuests(v.guests[g.VMID]) {
			maxOrder = min(maxOrder, g.Order)
		}
	}

	batches := map[string]startBatch{} // by node
	for _, g := range v.state.Guests {
		if s := v.guests[g.VMID]; s.state == guestReady && g.Order <= maxOrder {
			s.state = guestStarting
			s.tries++
			s.tried = v.Clock.Now()
			s.triedWithoutCeph = v.ceph.waitReason != ""

			b := batches[g.Node]
			b.vmids = append(b.vmids, strconv.Itoa(g.VMID))
			b.names = append(b.names, g.String())
			b.starts = append(b.starts, s)
			batches[g.Node] = b
		}
	}
	if len(batches) == 0 {
		return nil
	}

	if err := v.confirmWorker(ctx); err != nil {
		return err
	}
	names := slices.Sorted(maps.Keys(batches))
	for _, node := range names {
		v.log.Change(node, "start "+strings.Join(batches[node].names, ", "))
	}

	err := parallel.Each(names, func(node string) error { return v.sendStartAll(ctx, node, batches[node]) })
	if err != nil && ctx.Err() == nil {
		v.log.Warning("", "", err.Error(), nil)
	}
	return ctx.Err()
}

// A startBatch has the guests that one task startall starts on a node.
type startBatch struct {
	vmids  []string
	names  []string
	starts []*guestStart
}

// sendStartAll requests the task startall on a node. If the request gets no answer or fails for a temporary reason, it notes that
// for each guest, so that the try does not count as a failed start.
func (v *startRun) sendStartAll(ctx context.Context, node string, b startBatch) error {
	params := pve.Params{"vms": strings.Join(b.vmids, ","), "force": true} // force includes guests without "Start at boot"
	err := v.api(node).Do(ctx, "POST", pve.NodePath(node, "startall"), params, nil)
	if isUnanswered(err) || operation.Passing(err) {
		for _, s := range b.starts {
			s.refused++
			s.refusal = err
		}
	}
	return err
}

// firstGuestIn returns the first guest that is in one of the states. The second result is nil if there is none.
func (v *startRun) firstGuestIn(states ...guestState) (Guest, *guestStart) {
	for _, g := range v.state.Guests {
		if s := v.guests[g.VMID]; s != nil && slices.Contains(states, s.state) {
			return g, s
		}
	}
	return Guest{}, nil
}

// nextWait returns what startGuests still waits for. It returns the zero value if there is nothing left to wait for.
func (v *startRun) nextWait() progress.Wait {
	away := v.awayNodes()
	if g, s := v.firstGuestIn(guestStarting); s != nil {
		return progress.Wait{For: g.String() + " to start", End: "stop the task on " + g.Node}
	}
	if g, s := v.firstGuestIn(guestStopping); s != nil {
		return progress.Wait{For: g.String() + " to shut down, before it starts again", End: "stop the guest"}
	}

	guest, blocked := v.firstGuestIn(guestBlocked)
	lastTry := blocked != nil && blocked.needsCeph() && v.mayUseCeph(blocked)
	awaitsStorage := blocked != nil && !v.hasWaited(storageTimeout)

	// Once the cluster runs again, missing nodes are awaited only if the node of this process is one of them. Ceph is then awaited
	// only if OSD flags are left to remove.
	needsAwayNodes := !v.state.OnlyLateNodesLeft || slices.Contains(away, v.here)
	cephIsSilent := v.state.hasCeph() && v.ceph.ceph == nil
	needsCeph := !v.state.OnlyLateNodesLeft || len(v.state.Flags) > 0
	switch {
	case lastTry || awaitsStorage:
		return progress.Wait{For: blocked.why + "; this delays " + guest.String(), Until: v.began.Add(storageTimeout), End: skipHint}
	case len(away) > 0 && !v.hasWaited(nodeTimeout) && needsAwayNodes:
		return progress.Wait{For: strings.Join(away, ", ") + " to start", Until: v.began.Add(nodeTimeout), End: skipHint}
	case cephIsSilent && !v.hasWaited(storageTimeout) && needsCeph:
		return progress.Wait{For: "Ceph: " + v.ceph.waitReason, Until: v.began.Add(storageTimeout), End: skipHint}
	}

	if g, s := v.firstGuestIn(guestReady, guestRetry); s != nil {
		return progress.Wait{For: fmt.Sprintf("the next try to start %s", g), End: "it ends after " + strconv.Itoa(startTries) + " tries"}
	}
	return progress.Wait{}
}
