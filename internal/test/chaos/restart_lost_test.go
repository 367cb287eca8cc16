package chaos

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
)

// lostAnswerDelay is the time by which a lost answer may delay the end of an alert. A request to pvedaemon is repeated after some minutes.
const lostAnswerDelay = 10 * time.Minute

func lostAnswerCases() (all []shapeCase) {
	for _, c := range restartCases() {
		all = append(all, shapeCase{restartCase: c, isInCI: slices.Contains(c.alerts, "NodeServiceDown")})
	}
	return all
}

// checkLostAnswers loses answers at the start of a fault, while its alerts fire, and at its repair. Each source must recover by itself.
func (r *restartRun) checkLostAnswers(shapeCase) {
	r.watch("QuorateSourceDown")
	if r.c.begin != nil {
		r.playFor(warmUp)
	}
	r.loseAnswers()
	r.after(tick, r.begin)
	r.playUnscraped(r.c.unscraped)
	r.wantFiring(r.wanted, restartFiresWithin)

	r.loseAnswers()
	r.wantLasting(where(r.alerts.firing(), func(a *tokenAlert) bool {
		return slices.ContainsFunc(r.wanted, func(alert string) bool { return isAlert(alert)(a) })
	}))

	r.loseAnswers()
	r.after(tick, r.repairAll)
	r.c.endsWithin = cmp.Or(r.c.endsWithin, restartEndsWithin) + lostAnswerDelay
	r.checkAlertsEnd()
}

func (r *restartRun) loseAnswers() {
	r.note("each request loses its next answer")
	r.lost.begin(r.c.slowReads)
}

// lostAnswers lets each request of an exporter fail once. It is safe for concurrent use, and its zero value loses nothing.
type lostAnswers struct {
	mu        sync.Mutex
	failed    map[string]bool // since the last begin
	slowReads []string
}

// begin lets each request fail once more. Of those that take a worker of pvedaemon, only slowReads do: after several lost answers of one
// node, an exporter must assume that its workers hang.
func (l *lostAnswers) begin(slowReads []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failed = map[string]bool{}
	l.slowReads = slowReads
}

// of returns the error of a request, or nil if it gets its answer.
func (l *lostAnswers) of(request string) error {
	l.mu.Lock()
	defer l.mu.Unlock()

	isSlow := slices.ContainsFunc([]string{"/disks/", "/services/", "/rrddata"}, func(part string) bool { return strings.Contains(request, part) })
	isSlow = isSlow || isAboutVMs(request)
	if l.failed == nil || l.failed[request] || isSlow && !slices.Contains(l.slowReads, request) {
		return nil
	}
	l.failed[request] = true
	return errAnswerLost
}

// ofRequest is the fault of a tokenAPI.
func (l *lostAnswers) ofRequest(_ *node, path string) error { return l.of(path) }

// equip changes the sources of the package.
func (l *lostAnswers) equip(e *exporter, all *collector.Sources) {
	node := e.self.name
	loseAnswerOf(&all.Corosync, l, node+" corosync")
	loseAnswerOf(&all.Ceph, l, node+" Ceph")
	loseAnswerOf(&all.HA, l, node+" HA")
	loseAnswerOf(&all.Failover, l, node+" failover")
	loseAnswerOf(&all.Tasks, l, node+" tasks")
	loseAnswerOf(&all.Schedules, l, node+" schedules")
	loseAnswerOf(&all.ShutdownSigns, l, node+" tasks of the cluster")
	loseAnswerOf(&all.Migrations, l, node+" QEMU")
	loseAnswerOf(&all.Disks, l, node+" disks")
	loseAnswerOf(&all.Pools, l, node+" pools")
	loseAnswerOf(&all.Boot, l, node+" journal")
	loseAnswerOf(&all.PVENode.Members, l, node+" members")
	loseAnswerOf(&all.PVENode.Guests, l, node+" guests")
	all.PVE.API = lossyAPI{all.PVE.API, l, node}
}

// loseAnswerOf wraps a source, unless the exporter lacks it.
func loseAnswerOf[T any](source *func(context.Context) (T, error), l *lostAnswers, request string) {
	if read := *source; read != nil {
		*source = func(ctx context.Context) (T, error) { return readUnlessLost(ctx, read, l, request) }
	}
}

func readUnlessLost[T any](ctx context.Context, read func(context.Context) (T, error), l *lostAnswers, request string) (none T, err error) {
	if err := l.of(request); err != nil {
		return none, err
	}
	return read(ctx)
}

// A lossyAPI is the API of a node, for its own exporter.
type lossyAPI struct {
	collector.PVEAPI
	lost *lostAnswers
	node string
}

func (a lossyAPI) ClusterStatus(ctx context.Context) (pve.Members, error) {
	return readUnlessLost(ctx, a.PVEAPI.ClusterStatus, a.lost, a.node+" status")
}

func (a lossyAPI) Resources(ctx context.Context) ([]pve.Resource, error) {
	return readUnlessLost(ctx, a.PVEAPI.Resources, a.lost, a.node+" resources")
}

func (a lossyAPI) NotBackedUp(ctx context.Context) ([]pve.UncoveredGuest, error) {
	return readUnlessLost(ctx, a.PVEAPI.NotBackedUp, a.lost, a.node+" guests without a job")
}

func (a lossyAPI) TokenExpiry(ctx context.Context) (time.Time, error) {
	return readUnlessLost(ctx, a.PVEAPI.TokenExpiry, a.lost, a.node+" token")
}
