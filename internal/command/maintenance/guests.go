package maintenance

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// guestStartLimit is the time limit for the start of the guests of a node, with their delays.
const guestStartLimit = 30 * time.Minute

// maintenanceGuests are the guests that ran on a node before its maintenance. They are saved before the first change.
type maintenanceGuests struct {
	Moving []int  `json:"moving,omitempty"` // until they run on other nodes
	Left   []int  `json:"left,omitempty"`   // on the node, during the boot with BootID
	BootID string `json:"bootID,omitempty"`
	Off    []int  `json:"off,omitempty"` // a reboot has stopped them on the node
	// Volumes are those that each guest of Moving had before its migration.
	Volumes map[int]string `json:"volumes,omitempty"`
	// EndedOffline is true if the maintenance was ended while the node was offline. Left and Off still have to start.
	EndedOffline bool  `json:"endedOffline,omitempty"`
	EndedAt      int64 `json:"endedAt,omitempty"` // with EndedOffline, as Unix time
	// HADisabled is a guest whose requested HA state is disabled, only to end its state error.
	HADisabled   int   `json:"haDisabled,omitempty"`
	HADisabledAt int64 `json:"haDisabledAt,omitempty"` // as Unix time
	rebootSettings
}

// maintenanceFile returns the path of the GuestList of a node.
func maintenanceFile(node string) string {
	return "/etc/pve/priv/quorate-maintenance-" + node + ".json"
}

// A GuestList is the maintenanceGuests of a node, and what its file has.
type GuestList struct {
	maintenanceGuests
	c     *operation.Cluster
	node  string
	saved maintenanceGuests

	repaired bool // this run has unlocked or started a guest after its move
}

// ReadGuestList reads the list of a node. It is empty if there is no file.
func ReadGuestList(ctx context.Context, c *operation.Cluster, node string) (*GuestList, error) {
	saved, err := operation.ReadSaved[maintenanceGuests](ctx, c, maintenanceFile(node))
	return &GuestList{maintenanceGuests: saved, c: c, node: node, saved: saved}, err
}

// save writes the list if it has changed.
func (l *GuestList) save(ctx context.Context) (err error) {
	if len(l.Left) == 0 {
		l.BootID = ""
	}
	if len(l.Moving) == 0 {
		l.Volumes = nil
	}
	if !l.EndedOffline {
		l.EndedAt = 0
	}

	switch {
	case reflect.DeepEqual(l.maintenanceGuests, l.saved): // the file is up to date
	case reflect.ValueOf(l.maintenanceGuests).IsZero():
		err = operation.RemoveSaved(ctx, l.c, maintenanceFile(l.node))
	default:
		err = operation.WriteSaved(ctx, l.c, maintenanceFile(l.node), l.maintenanceGuests)
	}
	if err == nil {
		l.saved = l.maintenanceGuests
	}
	return err
}

// staysOnNode reports whether a guest is in Left or Off.
func (l *GuestList) staysOnNode(vmid int) bool {
	return slices.Contains(l.Left, vmid) || slices.Contains(l.Off, vmid)
}

// All returns the guests that have to run after the maintenance.
func (l *GuestList) All() []int { return slices.Concat(l.Moving, l.Left, l.Off) }

// forget empties the list. Settings that were not restored stay in it.
func (l *GuestList) forget() {
	l.maintenanceGuests = maintenanceGuests{rebootSettings: l.rebootSettings, HADisabled: l.HADisabled, HADisabledAt: l.HADisabledAt}
}

// noticeReboot moves the guests from Left to Off if the node has booted since they were left.
func (l *GuestList) noticeReboot(ctx context.Context) error {
	out, err := l.c.Nodes.Shell(l.node).Run(ctx, nodes.BootID())
	if err != nil {
		return err
	}
	if now := strings.TrimSpace(out.Stdout); now != l.BootID {
		l.Off = operation.Union(l.Off, l.Left)
		l.Left = nil
		l.BootID = now
	}
	return nil
}

// remember saves the guests that run on the node now. A guest that a person has stopped since the last call is no longer left,
// and one that runs again is no longer off.
func (l *GuestList) remember(ctx context.Context, s cluster.State, m Request) error {
	running, err := l.c.RunningOn(ctx, s.Reader, l.node)
	if err != nil {
		return err
	}
	ids, err := operation.InUse(ctx, l.c, running)
	if err != nil {
		return err
	}

	var left, moving []int
	for _, id := range ids {
		if slices.Contains(m.Leave, id) {
			left = append(left, id)
		} else if !m.NoWait {
			moving = append(moving, id)
		}
	}

	if len(left)+len(l.Left) > 0 {
		if err := l.noticeReboot(ctx); err != nil {
			return err
		}
	}

	l.Left = operation.Union(left, nil) // sorts the VMIDs
	l.Moving = operation.Union(l.Moving, moving)
	for _, id := range ids {
		l.Off = withoutID(l.Off, id)
	}
	if err := l.rememberVolumes(ctx, s, running); err != nil {
		return err
	}
	return l.save(ctx)
}

// rememberReturn saves the HA guests that are going to move back.
func (l *GuestList) rememberReturn(ctx context.Context, s cluster.State, guests []pve.Guest) error {
	var readable []pve.Guest
	for _, g := range guests {
		l.Moving = operation.Union(l.Moving, []int{g.VMID})
		if n, _ := s.Node(g.Node); n.Online && !g.Lock.IsOfMigration() {
			readable = append(readable, g)
		}
	}
	_ = l.rememberVolumes(ctx, s, readable) // without them, a lock is only named
	return l.save(ctx)
}

// checkMoved returns a sentence for each guest that does not run, and that has moved or has gone off with the node.
func (l *GuestList) checkMoved(ctx context.Context) ([]string, error) {
	isStoppedOnPurpose := func(id int) bool { return slices.Contains(l.HAStopped, id) }
	lost := slices.DeleteFunc(slices.Clone(l.Off), isStoppedOnPurpose)
	sentences, err := l.waitRunning(ctx, slices.Concat(l.Moving, lost))
	if err != nil {
		return nil, err
	}
	return sentences, l.save(ctx)
}

// startStopped starts the guests that a reboot of the node has stopped, in their order. HA starts its guests itself. A start that
// fails is a warning, because the caller checks which guests run.
func (l *GuestList) startStopped(ctx context.Context, log *operation.EventLog) error {
	if len(l.Left)+len(l.Off) == 0 {
		return nil
	}
	if err := l.noticeReboot(ctx); err != nil || len(l.Off) == 0 {
		return err
	}

	// The node first starts the guests with "Start at boot" itself, in its task startall. Only those that are off afterwards count.
	var off, names []string
	isRunningStartAll := func(t pve.Task) bool { return t.Node == l.node && t.Type == pve.TaskStartAll && t.Runs() }
	afterBoot := func(ctx context.Context, s cluster.State) (bool, string, error) {
		tasks, err := l.c.ClusterTasks(ctx, s.Reader)
		if err != nil || slices.ContainsFunc(tasks, isRunningStartAll) {
			return false, "its task startall runs", err
		}

		running, err := l.c.RunningOn(ctx, s.Reader, l.node)
		off = nil
		names = nil
		for _, g := range s.Guests {
			runs := slices.ContainsFunc(running, func(r pve.Guest) bool { return r.VMID == g.VMID })
			if slices.Contains(l.Off, g.VMID) && g.Node == l.node && !runs && !s.UnderHA(g) {
				off = append(off, strconv.Itoa(g.VMID))
				names = append(names, g.String())
			}
		}
		return err == nil, "", err
	}

	what := l.node + ` to start its guests with "Start at boot"`
	err := l.c.ShownIn(log, l.node).WaitState(ctx, what, operation.PollEvery, guestStartLimit, afterBoot)
	if err != nil || off == nil {
		return err
	}

	log.Change(l.node, "start the guests that the reboot has stopped: "+strings.Join(names, ", "))
	return l.startAll(ctx, l.node, off, log)
}

// startAll starts guests of a node in their order. A start that fails is a warning.
func (l *GuestList) startAll(ctx context.Context, node string, vmids []string, log *operation.EventLog) error {
	defer l.c.Waiting(progress.Wait{For: "guests to start on " + node, Until: l.c.Clock.Now().Add(guestStartLimit)})()
	params := pve.Params{"vms": strings.Join(vmids, ","), "force": true} // force: also guests without "Start at boot"
	err := l.c.Tasks(guestStartLimit).Start(ctx, node, "POST", pve.NodePath(node, "startall"), params, log.Reporter)
	if err != nil && ctx.Err() == nil && !errors.Is(err, nodes.ErrLockLost) {
		log.Warning(node, "", err.Error(), nil)
		return nil
	}
	return err
}

// AfterReboot starts the guests that a reboot has stopped, and restores their settings.
func (l *GuestList) AfterReboot(ctx context.Context, s cluster.State, log *operation.EventLog) error {
	if err := l.startStopped(ctx, log); err != nil {
		return err
	}
	if err := l.restoreSettings(ctx, s, log); err != nil {
		return err
	}
	return l.noticeStarts(ctx, s)
}

// noticeStarts moves the guests that run from Off to Left, so that they are not started a second time after a person has stopped
// them.
func (l *GuestList) noticeStarts(ctx context.Context, s cluster.State) error {
	if len(l.Off) == 0 {
		return nil
	}
	running, err := l.c.RunningOn(ctx, s.Reader, l.node)
	if err != nil {
		return err
	}
	for _, g := range running {
		if slices.Contains(l.Off, g.VMID) {
			l.Off = withoutID(l.Off, g.VMID)
			l.Left = operation.Union(l.Left, []int{g.VMID})
		}
	}
	return l.save(ctx)
}

// finish returns a sentence for each guest of the list that does not run. Only stranded guests stay in the list.
func (l *GuestList) finish(ctx context.Context) ([]string, error) {
	if err := l.unlockAfterReturn(ctx); err != nil {
		return nil, err
	}
	sentences, err := l.waitRunning(ctx, l.All())
	if err != nil {
		return nil, err
	}
	stranded := l.Moving
	l.forget()
	l.Moving = stranded
	return sentences, l.save(ctx)
}

// withoutID returns the list without one number. It is nil if none is left.
func withoutID(all []int, id int) []int {
	return operation.Union(slices.DeleteFunc(slices.Clone(all), func(other int) bool { return other == id }), nil)
}
