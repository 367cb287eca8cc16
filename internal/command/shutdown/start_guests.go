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
	guestStartTimeout = 30 * time.Minute // for a group of guests, with the pauses of their order
	startTries        = 4
	startPause        = 20 * time.Second // before the second try; each further pause is longer by this
	guestListTimeout  = 5 * time.Minute  // for a cluster with quorum whose guests cannot be listed
)

// A guestState says what a guest waits for.
type guestState int

const (
	guestDone     guestState = iota // it runs, has run, or is no longer the job of the start
	guestAway                       // its node is not back
	guestBlocked                    // its storage does not work
	guestStopping                   // a task of the shutdown has not ended
	guestReady
	guestStarting
	guestRetry // its start has failed, and is tried again
	guestFailed
	guestOfHA // HA is armed, and starts it
)

// A guestStart is the start of one guest.
type guestStart struct {
	state            guestState
	why              string // for guestBlocked and guestFailed
	storages         []pve.Storage
	storagesRead     bool // storages
	boot             string
	tries            int
	tried            time.Time
	refused          int       // tries whose request has failed; they do not show that the guest cannot start
	refusal          error     // of the last of them
	triedWithoutCeph bool      // it was tried although Ceph is not complete
	locked           bool      // it is off, and a backup has its lock
	byHA             bool      // it is off, and HA has to start it
	failsOver        bool      // its node is offline, and HA is about to give it another one
	pressed          time.Time // its power button, in the state guestStopping
}

// needsCeph reports whether the guest waits for the Ceph of this cluster.
func (g *guestStart) needsCeph() bool {
	return g.state == guestBlocked && slices.ContainsFunc(g.storages, pve.Storage.InOwnCeph)
}

// startGuests starts each guest as soon as its node and its storages work. It ends when the others have had their time.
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

// pause is the time between two rounds. It is short only while guests start: the nodes are busy after their boot.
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
	v.findReader(ctx)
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

	if err := v.requestStarts(ctx); err != nil { // before Ceph is read: that takes long while its monitors are silent
		return err
	}
	v.finishStops(ctx)
	v.removeBackupLocks(ctx, now)
	v.watchCeph(ctx)
	return v.save(ctx)
}

// finishStops asks the guests again whose task of the shutdown has not ended. That task would kill a VM that has missed the first
// request. It is not cancelled, because a guest that has begun to shut down would then go off unnoticed.
func (v *startRun) finishStops(ctx context.Context) {
	var due []Guest
	for _, g := range v.state.Guests {
		if s := v.guests[g.VMID]; s.state == guestStopping && v.Clock.Now().Sub(s.pressed) >= askInterval {
			s.pressed = v.Clock.Now()
			due = append(due, g)
		}
	}
	_ = parallel.Each(due, func(g Guest) error { return v.pressVMPowerButton(ctx, g) }) // it reports no error
}

// A clusterNow is what one round has read.
type clusterSnapshot struct {
	guests   map[int]pve.Guest // up to 10 s old, except for their nodes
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
		if len(v.uptime) < len(v.view().Nodes) { // as while pmxcfs restarts; the guests would count as removed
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

// managed returns the requested states of the guests that HA manages now, and the state of HA. It notes the requests that a
// person has changed.
func (v *startRun) readManaged(ctx context.Context) (map[string]pve.HARequest, pve.HA, error) {
	mode, err := v.disarmMode(ctx)
	if err != nil {
		return nil, pve.HA{}, err
	}
	ha, err := v.readHA(ctx)
	v.state.adoptHARequests(ha)
	if mode == "ignore" { // the guests can start even if HA was not read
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

// updateGuests sets the state of each guest.
func (v *startRun) updateGuests(ctx context.Context, now clusterSnapshot) {
	v.state.Guests = slices.DeleteFunc(v.state.Guests, func(g Guest) bool { return now.guests[g.VMID].Kind != g.Kind }) // removed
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

// checkStorages holds back the guests whose storages do not work yet. Local storages are not checked.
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

// mayUseCeph reports whether a guest in Ceph can be started. At the end of the wait, it gets one try if the monitors answer: the
// placement groups that are not active can be those of another pool.
func (v *startRun) mayUseCeph(s *guestStart) bool {
	if v.ceph.ceph == nil {
		return false
	}
	lastTry := !s.triedWithoutCeph && v.hasWaited(storageTimeout)
	return v.ceph.waitReason == "" || lastTry
}

// waited reports whether a time limit of the start is over.
func (v *startRun) hasWaited(limit time.Duration) bool {
	return v.skipsMissing() || v.Clock.Now().Sub(v.began) >= limit
}

// skipsMissing reports whether a person has ended the waits of this start.
func (v *startRun) skipsMissing() bool {
	r := v.wanted()
	return r.SkipMissing && r.At.After(v.began.Add(-time.Minute))
}

// delaysLaterGuests reports whether guests with a higher startup order wait for s.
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
	cephUnread := v.ceph.ceph == nil && v.ceph.waitReason == ""
	return s.needsCeph() && cephUnread
}

// requestStarts starts the guests that are ready, unless an earlier one of the startup order is about to start. Proxmox VE does it for
// each node, with the pauses of the order.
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

// firstGuestIn returns the first guest in one of the states.
func (v *startRun) firstGuestIn(states ...guestState) (Guest, *guestStart) {
	for _, g := range v.state.Guests {
		if s := v.guests[g.VMID]; s != nil && slices.Contains(states, s.state) {
			return g, s
		}
	}
	return Guest{}, nil
}

// nextWait returns what the start waits for. It is zero if the start is over.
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

	// Once the cluster runs again, a start waits only for its own node, and for Ceph only if OSD flags are left to remove.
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
