package shutdown

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/parallel"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/jsonfile"
)

// A savedState records what a shutdown changes, so that the start can restore it. It is in the cluster file system from before the
// first change until everything runs again. A command that was killed at any point can therefore be repeated or undone.
type savedState struct {
	Began             time.Time                `json:"began"`
	Nodes             []string                 `json:"nodes"`            // nodes that were on; the start removes the finished ones
	Guests            []Guest                  `json:"guests"`           // guests that ran, and have to run again
	Disarm            string                   `json:"disarm,omitempty"` // resource mode if HA was disarmed before the shutdown, else ""
	HA                map[string]pve.HARequest `json:"ha,omitempty"`     // requested state of each HA resource before the shutdown
	Ceph              bool                     `json:"ceph,omitempty"`   // Ceph was running when the shutdown began
	Flags             []string                 `json:"flags,omitempty"`  // OSD flags that the shutdown has set; the start removes them
	OnlyLateNodesLeft bool                     `json:"late,omitempty"`   // the cluster runs again; Nodes has only the unfinished nodes

	// HARestored is true if the start has restored the requested HA states, and still waits for a storage. From then on, a change of
	// a requested state comes from a person, and is kept.
	HARestored bool `json:"haRestored,omitempty"`
	// HAFound has the requested states that the shutdown has left, as the start has found them. It lacks the resources that the
	// shutdown may still change, and is nil until the start has read it.
	HAFound map[string]pve.HARequest `json:"haFound,omitempty"`
	// HAResets has the HA resources that the start has disabled to clear their state "error", and still has to enable again.
	HAResets []string `json:"haResets,omitempty"`
	// ListsHAResets is false if an earlier release has saved the state. Its start did not fill HAResets, so a disabled resource may
	// have been disabled by that start, and not by a person.
	ListsHAResets bool `json:"listsHAResets,omitempty"`
	// Disabled has the HA resources that were requested as started before the shutdown, and are disabled now. The start leaves them off.
	Disabled []string `json:"disabled,omitempty"`
	// Boots has the nodes that may have been booting during the shutdown. Their guests with "Start at boot" are not in Guests yet.
	Boots map[string]bootState `json:"boots,omitempty"`
	// Started maps the VMID of each guest that has run again to the boot ID of its node at that time. If such a guest is off again
	// during the same boot, a person may have stopped it, so it is not started a second time.
	Started map[int]string `json:"started,omitempty"`
	// Missing and Reported are the last result that the start has written to MetricsFile: what did not run again, and since when.
	Missing  string    `json:"missing,omitempty"`
	Reported time.Time `json:"reported,omitzero"`
}

// A Guest is a VM or container that a shutdown stops, and that the start has to start again.
type Guest struct {
	VMID  int    `json:"vmid"`
	Kind  string `json:"kind"` // qemu or lxc
	Name  string `json:"name,omitempty"`
	Node  string `json:"node"`
	Order int    `json:"order"` // startup order: a guest with a higher number stops earlier and starts later
	Down  int    `json:"downSeconds"`
}

// String returns the ID and the name of the guest.
func (g Guest) String() string {
	return pve.Guest{VMID: g.VMID, Kind: g.Kind, Name: g.Name}.String()
}

func (g Guest) sid() string { return pve.Guest{VMID: g.VMID, Kind: g.Kind}.SID() }

// timeout returns the time that the guest gets to shut down, before it is stopped by force.
func (g Guest) timeout() time.Duration { return time.Duration(g.Down) * time.Second }

// noOrder is the Order of a guest without a startup order. Such a guest stops first and starts last.
const noOrder = math.MaxInt32

// Files with the state of a shutdown.
const (
	stateFile = "/etc/pve/priv/quorate-shutdown.json"
	// nodeStateFile is on each node if the shutdown could not write stateFile, usually for lack of quorum. It has the state with
	// only the guests of that node. The start merges it into stateFile.
	nodeStateFile = "/var/lib/quorate/shutdown.json"
	oldUndoFile   = "/etc/pve/priv/quorate-shutdown-stop" // written by an earlier release; the start only removes it
	// restoredFile is written by the fallback script when it has restored HA and the OSD flags while a node was offline. It has the
	// time of that shutdown. When the offline node comes back, its script finds that time, and does not restore them again.
	restoredFile = "/etc/pve/priv/quorate-shutdown-restored"
)

// readState reads stateFile through a node. It returns the zero state if the file does not exist.
func readState(ctx context.Context, c *operation.Cluster, node string) (savedState, error) {
	return readStateFile(ctx, c, node, stateFile)
}

func readStateFile(ctx context.Context, c *operation.Cluster, node, file string) (savedState, error) {
	text, err := nodes.Read(ctx, nodes.WithTimeout(c.Nodes.Shell(node), answerTimeout), file)
	if errors.Is(err, fs.ErrNotExist) {
		return savedState{}, nil
	}
	if err != nil {
		return savedState{}, err
	}
	return parseState(node, file, text)
}

// readNodeState reads nodeStateFile of a node. It returns the zero state if the file does not exist.
func readNodeState(ctx context.Context, c *operation.Cluster, node string) (savedState, error) {
	return readStateFile(ctx, c, node, nodeStateFile)
}

func parseState(node, file, text string) (s savedState, err error) {
	if err := jsonfile.Unmarshal([]byte(text), &s, "began"); err != nil {
		return savedState{}, fmt.Errorf("%s: %s is %w: %w", node, file, errDamaged, err)
	}
	return s, nil
}

var errDamaged = errors.New("damaged")

// writeState replaces stateFile in one step, so that an interrupt cannot leave half a file.
func (s *session) writeState(ctx context.Context, state savedState) error {
	text, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return s.onCluster(ctx, nodes.ReplaceClusterFile(stateFile, text)...)
}

// addHA saves the requested state of each resource that HA manages, unless one is saved already. It leaves out resources in the
// state "error", whose requested state cannot be changed.
func (s *savedState) addHA(h pve.HA) {
	for _, v := range h.Services {
		if s.HA[v.SID] == "" && v.Requested.IsManaged() && v.State != pve.HAServiceError {
			s.HA[v.SID] = v.Requested
		}
	}
}

// mayHaveRequested reports whether the current requested state of an HA resource may have been set by the shutdown or the start. If
// not, a person has set it.
//
// The shutdown itself causes the states stopped and ignored. So they count as a person's choice only if the start has found another
// state before, or has restored the HA states. The state disabled counts as a person's choice, unless the start is resetting that
// resource. The fallback script does not make this distinction, and restores all saved states.
func (s savedState) mayHaveRequested(v pve.HAService) bool {
	switch v.Requested {
	case pve.HARequestDisabled:
		return slices.Contains(s.HAResets, v.SID)
	case pve.HARequestIgnored, pve.HARequestStopped:
		found, isFound := s.HAFound[v.SID]
		return !s.HARestored && (!isFound || found == v.Requested)
	}
	return false
}

// adoptHARequests updates the saved state for HA resources whose requested state a person has changed since the shutdown began, so
// that the start does not overwrite the change. A guest that is no longer requested as started is removed from Guests.
func (s *savedState) adoptHARequests(h pve.HA) {
	for _, v := range h.Services {
		s.noteDisabled(v)

		saved := s.HA[v.SID]
		isChanged := saved != "" && v.Requested != "" && v.Requested != saved
		if !isChanged || s.mayHaveRequested(v) {
			continue
		}
		if v.Requested == pve.HARequestIgnored {
			delete(s.HA, v.SID)
			continue
		}

		s.HA[v.SID] = v.Requested
		s.Guests = slices.DeleteFunc(slices.Clone(s.Guests), func(g Guest) bool {
			return g.sid() == v.SID && v.Requested != pve.HARequestStarted
		})
	}
}

// noteDisabled adds an HA resource to Disabled if it had to run and a person may have disabled it. It removes a resource that was
// enabled again.
func (s *savedState) noteDisabled(v pve.HAService) {
	switch v.Requested {
	case "", pve.HARequestIgnored: // no change: "ignored" may have been set by a second shutdown
	case pve.HARequestDisabled:
		if s.HA[v.SID] == pve.HARequestStarted && !s.mayHaveRequested(v) {
			s.Disabled = union(s.Disabled, []string{v.SID})
		}
	default:
		s.Disabled = slices.DeleteFunc(slices.Clone(s.Disabled), func(sid string) bool { return sid == v.SID })
	}
}

// hasCeph reports whether Ceph ran before the shutdown, and so has to run after the start. Earlier releases did not save the field
// Ceph, so saved OSD flags count too.
func (s savedState) hasCeph() bool { return s.Ceph || len(s.Flags) > 0 }

// guestIndex returns the index of a guest in Guests, or -1.
func (s savedState) guestIndex(vmid int) int {
	return slices.IndexFunc(s.Guests, func(g Guest) bool { return g.VMID == vmid })
}

func (s savedState) hasGuest(vmid int) bool { return s.guestIndex(vmid) >= 0 }

// putGuest adds or replaces a guest, and marks it as not started yet.
func (s *savedState) putGuest(g Guest) {
	delete(s.Started, g.VMID)
	if i := s.guestIndex(g.VMID); i >= 0 {
		s.Guests[i] = g
	} else {
		s.Guests = append(s.Guests, g)
	}
}

// guestsOn returns the guests of a node.
func (s savedState) guestsOn(node string) []Guest {
	return slices.DeleteFunc(slices.Clone(s.Guests), func(g Guest) bool { return g.Node != node })
}

// merge adds other, the state that node has saved without quorum, to s. It removes no guest from s: the node may have been unable to
// read the state of the cluster, so a guest that other lacks may still have to start.
func (s *savedState) merge(node string, other savedState) {
	// If the start for s has reported its result, the times show where other belongs. If other began after that report, it is a new
	// shutdown. If it began between s and the report, the start came after both shutdowns, so its result still counts.
	beganLater := s.OnlyLateNodesLeft && other.Began.After(s.Began)
	isNewShutdown := beganLater && other.Began.After(s.Reported)
	if s.Began.IsZero() || isNewShutdown {
		s.resetFor(other)
	}

	if beganLater || !s.OnlyLateNodesLeft {
		s.Flags = union(s.Flags, other.Flags)
	}
	if !s.OnlyLateNodesLeft {
		s.Nodes = union(s.Nodes, other.Nodes)
		s.Ceph = s.Ceph || other.Ceph
		states := map[string]pve.HARequest{}
		maps.Copy(states, other.HA)
		maps.Copy(states, s.HA) // for a resource in both states, the value in s wins
		s.HA = states
		s.HAResets = union(s.HAResets, other.HAResets)
		s.Disabled = union(s.Disabled, other.Disabled)
		s.HARestored = false // the shutdown of that node may have changed HA again
		s.HAFound = nil
	}

	s.Nodes = union(s.Nodes, []string{node})
	s.keepBoots(other, node)
	for _, g := range other.Guests {
		s.putGuest(g)
	}
}

// resetFor begins a new state in s, for the later shutdown whose state is next. Of its old content, s keeps only what the last start
// has not finished: the late nodes, their guests that have not run again, and the OSD flags.
func (s *savedState) resetFor(next savedState) {
	old := *s
	*s = savedState{
		Began:         next.Began,
		Disarm:        next.Disarm,
		ListsHAResets: next.ListsHAResets,
		Nodes:         old.Nodes,
		Flags:         old.Flags,
	}

	s.keepBoots(old, old.Nodes...)
	for _, g := range old.Guests {
		if _, ran := old.Started[g.VMID]; !ran && slices.Contains(old.Nodes, g.Node) {
			s.putGuest(g)
		}
	}
}

// fileNode returns the node through whose SSH the cluster file system is read and written. That is the node that findReader has
// selected if its SSH answers, or else another node that answers. If the cluster has quorum, the node must be part of it. It returns
// "" if there is no such node.
func (s *session) fileNode() string {
	if reader := s.reader(); s.peer(reader).answers {
		return reader
	}
	for _, n := range s.answering() {
		if s.online(n) || !s.quorate() {
			return n
		}
	}
	return ""
}

var errNoFileNode = errors.New("no node with quorum answers over SSH")

// clusterState reads the state in the cluster file system.
func (s *session) clusterState(ctx context.Context) (savedState, error) {
	node := s.fileNode()
	if node == "" {
		return savedState{}, errNoFileNode
	}
	return readState(ctx, s.Cluster, node)
}

// onCluster runs commands that change the cluster file system.
func (s *session) onCluster(ctx context.Context, commands ...nodes.Command) error {
	switch node := s.fileNode(); {
	case !s.quorate():
		return nodes.ErrNoQuorum
	case node == "":
		return errNoFileNode
	default:
		return s.run(ctx, node, commands...)
	}
}

// loadState reads the state in the cluster file system, and merges the states that nodes have saved without quorum. withState are
// the nodes that have saved one.
//
// Another node whose state cannot be read is skipped. If the state of this process's node cannot be read, loadState returns an error.
// Otherwise that node would seem to have no guests to start, and its files would be removed.
func (s *session) loadState(ctx context.Context) (state savedState, withState []string, err error) {
	state, err = s.clusterState(ctx)
	withState, unread := s.mergeNodeStates(ctx, &state, s.answering())
	return state, withState, errors.Join(err, unread[s.here])
}

// mergeNodeStates merges the states that the named nodes have saved without quorum into state. It returns the nodes that have saved
// one, and the error of each node whose file could not be read.
func (s *session) mergeNodeStates(ctx context.Context, state *savedState, names []string) (withState []string, unread map[string]error) {
	type result struct {
		state savedState
		err   error
	}
	all, _ := parallel.Map(names, func(n string) (r result, _ error) {
		r.state, r.err = readNodeState(ctx, s.Cluster, n)
		return r, nil
	})

	unread = map[string]error{}
	for i, r := range all {
		switch {
		case r.err != nil:
			unread[names[i]] = r.err
		case !r.state.Began.IsZero():
			state.merge(names[i], r.state)
			withState = append(withState, names[i])
		}
	}
	return withState, unread
}

// Began returns the time at which an unfinished shutdown began. It returns the zero time if there is no shutdown, or if the cluster
// runs again and only late nodes are left.
func Began(ctx context.Context, c *operation.Cluster, node string) (time.Time, error) {
	s, err := readState(ctx, c, node)
	if err != nil || s.OnlyLateNodesLeft {
		return time.Time{}, err
	}
	return s.Began, nil
}
