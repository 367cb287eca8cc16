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

// A savedState is what the start needs. It is in the cluster file system from before the first change until everything
// runs again, so a command that was killed at any point can be repeated or taken back.
type savedState struct {
	Began             time.Time                `json:"began"`
	Nodes             []string                 `json:"nodes"`            // that were on
	Guests            []Guest                  `json:"guests"`           // that ran
	Disarm            string                   `json:"disarm,omitempty"` // resource mode in which HA was already disarmed, "" if it was armed
	HA                map[string]pve.HARequest `json:"ha,omitempty"`     // requested states of the HA resources
	Ceph              bool                     `json:"ceph,omitempty"`   // it ran at the shutdown
	Flags             []string                 `json:"flags,omitempty"`  // OSD flags that were not set before; the start removes them
	OnlyLateNodesLeft bool                     `json:"late,omitempty"`   // the cluster runs again, and Nodes are those that still have to start guests

	// HARestored is true while the start waits for a storage, and has restored the requests that the shutdown has changed.
	HARestored bool `json:"haRestored,omitempty"`
	// HAResets has the resources that the start has disabled to end their state error, and that it still has to enable.
	HAResets []string `json:"haResets,omitempty"`
	// ListsHAResets is false in the state of an earlier release, whose start can have disabled a resource that is not in HAResets.
	ListsHAResets bool `json:"listsHAResets,omitempty"`
	// Disabled has the resources that had to run, and that the start leaves off because they are disabled now.
	Disabled []string `json:"disabled,omitempty"`
	// Boots has the nodes whose guests with "Start at boot" are not in Guests yet.
	Boots map[string]bootState `json:"boots,omitempty"`
	// Started has the guests that have run again, with the boot ID of their node. A person can stop them after that.
	Started map[int]string `json:"started,omitempty"`
	// The last message about the start, and its time.
	Missing  string    `json:"missing,omitempty"`
	Reported time.Time `json:"reported,omitzero"`
}

// A Guest is a running guest.
type Guest struct {
	VMID  int    `json:"vmid"`
	Kind  string `json:"kind"` // qemu or lxc
	Name  string `json:"name,omitempty"`
	Node  string `json:"node"`
	Order int    `json:"order"` // guests with a higher one stop earlier and start later
	Down  int    `json:"downSeconds"`
}

// String is the ID and the name of the guest.
func (g Guest) String() string {
	return pve.Guest{VMID: g.VMID, Kind: g.Kind, Name: g.Name}.String()
}

func (g Guest) sid() string { return pve.Guest{VMID: g.VMID, Kind: g.Kind}.SID() }

// timeout is the time that the guest has to shut down.
func (g Guest) timeout() time.Duration { return time.Duration(g.Down) * time.Second }

// noOrder is the order of guests without one.
const noOrder = math.MaxInt32

// Files with the state of a shutdown.
const (
	stateFile = "/etc/pve/priv/quorate-shutdown.json"
	// nodeStateFile has the state with the guests of one node, if there was no quorum. The start moves it into stateFile.
	nodeStateFile = "/var/lib/quorate/shutdown.json"
	oldUndoFile   = "/etc/pve/priv/quorate-shutdown-stop" // of an earlier release
	// restoredFile has the time of the last shutdown whose settings the script has restored while a node was missing.
	restoredFile = "/etc/pve/priv/quorate-shutdown-restored"
)

// readState reads the state of a shutdown from a node. Without one, it is zero.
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

// readNodeState reads the state that a node has saved without quorum. Without one, it is zero.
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

// writeState replaces the state as a whole, so that an interrupt cannot leave half of it.
func (s *session) writeState(ctx context.Context, state savedState) error {
	text, err := json.Marshal(state)
	if err != nil {
		return err
	}
	return s.onCluster(ctx, nodes.ReplaceClusterFile(stateFile, text)...)
}

// addHA adds the requested states of the resources that HA manages.
func (s *savedState) addHA(h pve.HA) {
	for _, v := range h.Services {
		if s.HA[v.SID] == "" && v.Requested.IsManaged() && v.State != pve.HAServiceError {
			s.HA[v.SID] = v.Requested
		}
	}
}

// mayHaveRequested reports whether the shutdown or the start can be the cause of the requested state of a resource.
func (s savedState) mayHaveRequested(v pve.HAService) bool {
	switch v.Requested {
	case pve.HARequestDisabled:
		return slices.Contains(s.HAResets, v.SID)
	case pve.HARequestIgnored, pve.HARequestStopped:
		return !s.HARestored
	}
	return false
}

// adoptHARequests takes over the requests that a person has changed.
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

// noteDisabled adds a resource to Disabled, or removes it.
func (s *savedState) noteDisabled(v pve.HAService) {
	switch v.Requested {
	case "", pve.HARequestIgnored: // a further shutdown can have set ignored
	case pve.HARequestDisabled:
		if s.HA[v.SID] == pve.HARequestStarted && !s.mayHaveRequested(v) {
			s.Disabled = union(s.Disabled, []string{v.SID})
		}
	default:
		s.Disabled = slices.DeleteFunc(slices.Clone(s.Disabled), func(sid string) bool { return sid == v.SID })
	}
}

// hasCeph reports whether Ceph must answer after the start. An earlier release saved only the flags.
func (s savedState) hasCeph() bool { return s.Ceph || len(s.Flags) > 0 }

// index is the place of a guest, or -1.
func (s savedState) guestIndex(vmid int) int {
	return slices.IndexFunc(s.Guests, func(g Guest) bool { return g.VMID == vmid })
}

func (s savedState) hasGuest(vmid int) bool { return s.guestIndex(vmid) >= 0 }

// put adds a guest that has to start, or replaces it.
func (s *savedState) putGuest(g Guest) {
	delete(s.Started, g.VMID)
	if i := s.guestIndex(g.VMID); i >= 0 {
		s.Guests[i] = g
	} else {
		s.Guests = append(s.Guests, g)
	}
}

// on returns the guests of a node.
func (s savedState) guestsOn(node string) []Guest {
	return slices.DeleteFunc(slices.Clone(s.Guests), func(g Guest) bool { return g.Node != node })
}

// merge adds the state that a node has saved without quorum. It removes no guest that still has to start: the node may not have
// been able to read the state of the cluster.
func (s *savedState) merge(node string, other savedState) {
	// In a late state, the start is over for most nodes. other then belongs to a new shutdown, unless it began before the start
	// reported its result: that start has come after both shutdowns, and its result still counts.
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
		maps.Copy(states, s.HA) // for a resource that both have, the state in s counts
		s.HA = states
		s.HAResets = union(s.HAResets, other.HAResets)
		s.Disabled = union(s.Disabled, other.Disabled)
		s.HARestored = false // the shutdown of that node may have changed HA again
	}

	s.Nodes = union(s.Nodes, []string{node})
	s.keepBoots(other, node)
	for _, g := range other.Guests {
		s.putGuest(g)
	}
}

// resetFor makes s the state of the shutdown that has saved next. Of its old content, s keeps only what the last start has not
// finished: the late nodes, their guests that have not run again, and the OSD flags.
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

// fileNode returns the node through which the cluster file system is read and written: the reader, unless its SSH does not
// answer. It is "" if no node with the reader's view answers.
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

// loadState reads the state of the cluster, and adds those of the nodes. It returns the nodes that have one. That of the own
// node must be readable: the files of this node are removed if it has no guests to start.
func (s *session) loadState(ctx context.Context) (state savedState, withState []string, err error) {
	state, err = s.clusterState(ctx)
	withState, unread := s.mergeNodeStates(ctx, &state, s.answering())
	return state, withState, errors.Join(err, unread[s.here])
}

// mergeNodeStates adds the states of nodes, and returns the nodes that have one, and the errors by node.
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

// Began returns the start of a shutdown after which the guests have not been started. It is zero if there is none.
func Began(ctx context.Context, c *operation.Cluster, node string) (time.Time, error) {
	s, err := readState(ctx, c, node)
	if err != nil || s.OnlyLateNodesLeft {
		return time.Time{}, err
	}
	return s.Began, nil
}
