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
	"github.com/quorate/quorate/internal/command/shutdown"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/ui/progress"
)

// guestStartLimit is the time limit for the start of the guests of a node, with their delays.
const guestStartLimit = 30 * time.Minute

// maintenanceGuests is the content of the file of a GuestList: the VMIDs of the guests that ran on a node before its maintenance, and
// what the maintenance has changed about them. It is saved before the first change.
// The start after a shutdown also reads the keys "left" and "off", and `node remove` reads "stopped", "haIgnored" and "noBoot".
type maintenanceGuests struct {
	// Moving are the guests that move away or back. A guest stays in this list until it is known to run again.
	Moving []int `json:"moving,omitempty"`
	// Left are the guests that stay on the node. BootID is the node's boot ID from when they were seen running; if it changes, a
	// reboot has stopped them.
	Left   []int  `json:"left,omitempty"`
	BootID string `json:"bootID,omitempty"`
	// Off are the guests on the node that have to be started again, because the maintenance, a reboot or a failed migration has
	// stopped them.
	Off []int `json:"off,omitempty"`
	// Stopped are the guests of Off that the maintenance has stopped on purpose, or is stopping.
	Stopped   []int `json:"stopped,omitempty"`
	StoppedAt int64 `json:"stoppedAt,omitempty"` // when their stop began, as Unix time
	// Volumes has the volumes that each guest of Moving had before its migration, by VMID, in the format of readVolumes.
	Volumes map[int]string `json:"volumes,omitempty"`
	// EndedOffline is true if the maintenance was ended while the node was offline. The guests in Left and Off still have to be started
	// when the node is back.
	EndedOffline bool  `json:"endedOffline,omitempty"`
	EndedAt      int64 `json:"endedAt,omitempty"` // when the maintenance was ended offline, as Unix time
	// HADisabled is the VMID of a guest in the middle of an HA reset, or 0. Its requested HA state was set to "disabled" to take it
	// out of the HA state "error", and still has to be set to "started".
	HADisabled   int   `json:"haDisabled,omitempty"`
	HADisabledAt int64 `json:"haDisabledAt,omitempty"` // when "disabled" was requested, as Unix time
	// Noout are the groups of OSDs, such as the host, for which the maintenance has set the flag noout and has to remove it.
	Noout []string `json:"noout,omitempty"`
	rebootSettings
}

// A GuestList has the guests of one node that have to run again after its maintenance. It is kept in a file in /etc/pve.
type GuestList struct {
	maintenanceGuests
	c    *operation.Cluster
	node string
	// saved is the current content of the file.
	saved maintenanceGuests

	repaired bool // this run has unlocked or started a guest after its move
}

// ReadGuestList reads the list of a node. It is empty if there is no file.
func ReadGuestList(ctx context.Context, c *operation.Cluster, node string) (*GuestList, error) {
	saved, err := operation.ReadSaved[maintenanceGuests](ctx, c, shutdown.MaintenanceFile(node))
	return &GuestList{maintenanceGuests: saved, c: c, node: node, saved: saved}, err
}

// save writes the list to its file if it has changed. For an empty list, it removes the file.
func (l *GuestList) save(ctx context.Context) (err error) {
	if len(l.Left) == 0 {
		l.BootID = ""
	}
	if len(l.Moving) == 0 {
		l.Volumes = nil
	}
	if l.Stopped, _ = splitIDs(l.Stopped, l.Off); l.Stopped == nil {
		l.StoppedAt = 0
	}
	if !l.EndedOffline {
		l.EndedAt = 0
	}

	switch {
	case reflect.DeepEqual(l.maintenanceGuests, l.saved): // the file is up to date
	case reflect.ValueOf(l.maintenanceGuests).IsZero():
		err = operation.RemoveSaved(ctx, l.c, shutdown.MaintenanceFile(l.node))
	default:
		err = operation.WriteSaved(ctx, l.c, shutdown.MaintenanceFile(l.node), l.maintenanceGuests)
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

// forget empties the list. It keeps only the record of changed settings, because these still have to be restored.
func (l *GuestList) forget() {
	l.maintenanceGuests = maintenanceGuests{
		rebootSettings: l.rebootSettings,
		HADisabled:     l.HADisabled,
		HADisabledAt:   l.HADisabledAt,
		Noout:          l.Noout,
	}
}

// noticeReboot moves the guests from Left to Off if the node has booted since they were saved, because the reboot has stopped them.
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

// remember saves the guests that run on the node now: in Left if they stay, and otherwise in Moving. A guest that a person has stopped
// since the last call is removed from Left, and one that runs again is removed from Off. A left guest in Stopped stays in Off, because
// it can be shutting down.
func (l *GuestList) remember(ctx context.Context, s cluster.State, m Request) error {
	running, err := l.c.RunningOn(ctx, s.SourceNode, l.node)
	if err != nil {
		return err
	}
	ids, err := operation.InUse(ctx, l.c, running)
	if err != nil {
		return err
	}

	stopping, _ := splitIDs(l.Stopped, m.Leave)
	_, ids = splitIDs(ids, stopping)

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

// rememberReturn adds guests to Moving, notes their volumes, and saves the list. The caller passes the HA guests that are going to
// move back.
func (l *GuestList) rememberReturn(ctx context.Context, s cluster.State, guests []pve.Guest) error {
	var readable []pve.Guest
	for _, g := range guests {
		l.Moving = operation.Union(l.Moving, []int{g.VMID})
		if n, _ := s.Node(g.Node); n.Online && !g.Lock.IsOfMigration() {
			readable = append(readable, g)
		}
	}
	// An error is ignored, and leaves the volumes unknown. If the migration of such a guest fails, its lock is then only reported, and
	// not removed.
	_ = l.rememberVolumes(ctx, s, readable)
	return l.save(ctx)
}

// checkMoved returns a sentence for each guest of Moving and Off that does not run. It leaves out the guests that were stopped on purpose.
func (l *GuestList) checkMoved(ctx context.Context) ([]string, error) {
	_, lost := splitIDs(l.Off, slices.Concat(l.Stopped, l.HAStopped))
	sentences, err := l.waitRunning(ctx, slices.Concat(l.Moving, lost))
	if err != nil {
		return nil, err
	}
	return sentences, l.save(ctx)
}

// startStopped starts the guests of Off in their configured start order, except HA guests, which HA starts itself. A start that fails
// is only a warning, because the caller checks which guests run.
func (l *GuestList) startStopped(ctx context.Context, log *operation.EventLog) error {
	if len(l.Left)+len(l.Off) == 0 {
		return nil
	}
	if err := l.noticeReboot(ctx); err != nil || len(l.Off) == 0 {
		return err
	}

	// The node first starts the guests with "Start at boot" itself, in its task startall. Wait for that task, and then collect the
	// guests that are still off.
	var off, names []string
	isRunningStartAll := func(t pve.Task) bool { return t.Node == l.node && t.Type == pve.TaskStartAll && t.Runs() }
	afterBoot := func(ctx context.Context, s cluster.State) (bool, string, error) {
		tasks, err := l.c.ClusterTasks(ctx, s.SourceNode)
		if err != nil || slices.ContainsFunc(tasks, isRunningStartAll) {
			return false, "its task startall runs", err
		}
		if slices.ContainsFunc(tasks, l.isRunningStop) { // an interrupted run has begun it
			return false, "a guest is still shutting down", nil
		}

		running, err := l.c.RunningOn(ctx, s.SourceNode, l.node)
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

	log.Change(l.node, "start the guests that have stayed on the node: "+strings.Join(names, ", "))
	return l.startAll(ctx, l.node, off, log)
}

// isRunningStop reports whether a task is stopping a guest of Stopped.
func (l *GuestList) isRunningStop(t pve.Task) bool {
	vmid, _ := strconv.Atoi(string(t.ID))
	return t.Runs() && t.Type.StopsGuest() && t.Node == l.node && slices.Contains(l.Stopped, vmid)
}

// startAll starts guests of a node in their configured start order. A start that fails is only a warning; an interrupt or the loss of
// the cluster lock is an error.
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

// AfterReboot starts the guests that have stayed on the node, and restores the settings that PrepareReboot has changed.
func (l *GuestList) AfterReboot(ctx context.Context, s cluster.State, log *operation.EventLog) error {
	if err := l.startStopped(ctx, log); err != nil {
		return err
	}
	if err := l.restoreSettings(ctx, s, log); err != nil {
		return err
	}
	return l.noticeStarts(ctx, s)
}

// noticeStarts moves the guests that run again from Off to Left. If a person then stops such a guest, a later run does not start it a
// second time.
func (l *GuestList) noticeStarts(ctx context.Context, s cluster.State) error {
	if len(l.Off) == 0 {
		return nil
	}
	running, err := l.c.RunningOn(ctx, s.SourceNode, l.node)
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

// finish ends a maintenance: it returns a sentence for each guest of the list that does not run, and empties the list. The guests that
// a failed move has left off stay in it, so that a later run tries again to start them.
func (l *GuestList) finish(ctx context.Context) ([]string, error) {
	if err := l.unlockAfterReturn(ctx); err != nil {
		return nil, err
	}
	sentences, err := l.waitRunning(ctx, l.All())
	if err != nil {
		return nil, err
	}
	stranded := l.Moving
	if len(sentences) > 0 {
		l.c.RememberLeftOff(ctx, l.stillOff(ctx, operation.Union(l.Off, stranded)), l.c.Log("maintenance"))
	}
	l.forget()
	l.Moving = stranded
	return sentences, l.save(ctx)
}

// stillOff returns those of the guests that do not run. If that cannot be read, it returns all.
func (l *GuestList) stillOff(ctx context.Context, vmids []int) []int {
	s, err := l.c.ReadState(ctx)
	if err != nil {
		return vmids
	}
	running, _ := operation.InUseOf(ctx, l.c, s, vmids)
	_, off := splitIDs(vmids, running)
	return off
}

// withoutID returns a sorted copy of all without id. It returns nil instead of an empty slice, because save recognizes an empty list
// by its zero value.
func withoutID(all []int, id int) []int {
	return operation.Union(slices.DeleteFunc(slices.Clone(all), func(other int) bool { return other == id }), nil)
}
