package pve

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// An HA is the state of the HA manager at one moment.
//
// Without quorum the state does not change: dead nodes stay "online" and their services "started". Only the field Quorate and the age of
// the timestamps show that the state is outdated.
type HA struct {
	At      time.Time // when it was read, by the clock of this machine
	Quorate bool      // of the partition that answered
	Master  string    // the node whose cluster resource manager (CRM) is active, "" if there never was one
	Updated time.Time // when the master last wrote its status, zero if never
	Arming  string    // one of HAArmed, HAStandby, HADisarming, HADisarmed

	Nodes    []HANode    // as the manager sees them, sorted by name; none if HA was never used
	LRMs     []HALRM     // of the nodes whose local manager wrote a status, sorted by name
	Services []HAService // configured or known to the manager, sorted by id
}

// The values of HA.Arming, as in the API since pve-ha-manager 5.1.3. For older versions, they are calculated.
const (
	HAArmed     = "armed"
	HAStandby   = "standby"   // no CRM is active: no HA resource, no quorum, or no master
	HADisarming = "disarming" // disarm-ha was requested and is not finished
	HADisarmed  = "disarmed"
)

// An HANode is a node with its state in the HA manager, such as HANodeOnline.
type HANode struct{ Name, State string }

// An HALRM is the last status of the local resource manager of a node.
type HALRM struct {
	Node    string
	State   LRMState
	Mode    LRMMode
	Updated time.Time // zero if never
	Started []string  // sorted IDs of the services whose last command there was a successful start
}

// An HAService is a resource under HA.
type HAService struct {
	SID         string  // vm:100, ct:101
	Known       bool    // the manager has a status for it; false for an ignored or just configured service
	State       HAState // "" if not Known
	Node        string  // "" if not Known
	Target      string  // of a migration or relocation, else ""
	Running     bool    // the manager has noticed the start, which takes one of its rounds
	Confirmed   bool    // the LRM of its node reports that the current command to start it succeeded
	FailedNodes int     // nodes on which its start failed since it last ran

	Requested   HARequest
	MaxRestart  Int
	MaxRelocate Int
}

// IsUnlisted reports whether the state or the requested state is a value that this package does not know. It is then unknown what HA does
// with the service.
func (s HAService) IsUnlisted() bool {
	return s.State.Phase() == HAUnlisted || s.Requested.IsUnlisted()
}

// Service returns a service by its SID. h may be nil.
func (h *HA) Service(sid string) (HAService, bool) {
	if h != nil {
		for _, s := range h.Services {
			if s.SID == sid {
				return s, true
			}
		}
	}
	return HAService{}, false
}

// ID returns the service's id in the form of /cluster/resources: qemu/100, lxc/101.
func (s HAService) ID() string {
	if id, ok := ParseGuestID(s.SID); ok && id.Kind != "" {
		return id.Label()
	}
	return strings.Replace(s.SID, ":", "/", 1) // a service that is no guest
}

// haManager is the file ha/manager_status, and the member manager_status of the API's reply.
type haManager struct {
	Master    Text                       `json:"master_node"`
	Timestamp Int                        `json:"timestamp"`
	Nodes     map[string]Text            `json:"node_status"`
	Services  map[string]haServiceStatus `json:"service_status"`
	Disarm    struct {
		State Text `json:"state"`
	} `json:"disarm"`
}

type haServiceStatus struct {
	State       Text   `json:"state"`
	Node        Text   `json:"node" allow:"null"` // null if the guest was deleted
	Target      Text   `json:"target" allow:"null"`
	Running     Bool   `json:"running"`
	FailedNodes []Text `json:"failed_nodes"`
	UID         Text   `json:"uid" allow:"wrong"`
}

// haLRM is the file nodes/NODE/lrm_status, and a member of lrm_status of the API's reply.
type haLRM struct {
	State     Text                `json:"state" allow:"wrong"`
	Mode      Text                `json:"mode" allow:"wrong"`
	Timestamp Int                 `json:"timestamp" allow:"wrong"`
	Results   map[string]haResult `json:"results" allow:"wrong"`
}

type haResult struct {
	SID   Text `json:"sid" allow:"wrong"`
	State Text `json:"state" allow:"wrong"`
	Exit  Int  `json:"exit_code" allow:"wrong"`
}

// haEntry is a row of /cluster/ha/status/current.
type haEntry struct {
	ID          Text `json:"id" allow:"null"`
	Type        Text `json:"type"`
	Quorate     Bool `json:"quorate" allow:"null"`
	Status      Text `json:"status" allow:"wrong"`
	ArmedState  Text `json:"armed-state"` // since pve-ha-manager 5.1.3
	SID         Text `json:"sid" allow:"null"`
	Requested   Text `json:"request_state"`
	MaxRestart  Int  `json:"max_restart" allow:"wrong"`
	MaxRelocate Int  `json:"max_relocate" allow:"wrong"`
}

// ReadHA reads the HA state from the API. It needs two requests, because only status/current has the requested states of the services, and
// only status/manager_status has the states of the nodes.
func ReadHA(ctx context.Context, api API, now func() time.Time) (HA, error) {
	current, err := ReadHACurrent(ctx, api)
	if err != nil {
		return HA{}, err
	}
	return current.ReadRest(ctx, api, now)
}

// ParseHAReplies returns the HA state from the data of /cluster/ha/status/current and /cluster/ha/status/manager_status.
func ParseHAReplies(current, manager []byte, at time.Time) (HA, error) {
	var status struct {
		Manager haManager        `json:"manager_status"`
		LRMs    map[string]haLRM `json:"lrm_status" allow:"null"`
		Quorum  struct {
			Quorate Bool `json:"quorate" allow:"null"` // the string "1" or ""; status/current has a number
		} `json:"quorum"`
	}
	if err := UnmarshalStrict(manager, &status); err != nil {
		return HA{}, fmt.Errorf("read the reply of /cluster/ha/status/manager_status: %w", err)
	}
	for node, l := range status.LRMs {
		// haManager.snapshot leaves out an LRM without a timestamp. An operation would then not see that this LRM may have armed its
		// watchdog, so fail instead.
		if l.State != "" && !l.Timestamp.Known {
			return HA{}, fmt.Errorf("read the reply of /cluster/ha/status/manager_status: the LRM of %s has no valid timestamp", node)
		}
	}

	var entries []haEntry
	if err := UnmarshalStrict(current, &entries); err != nil {
		return HA{}, fmt.Errorf("read the reply of /cluster/ha/status/current: %w", err)
	}

	config := map[string]HAResource{}
	quorate := status.Quorum.Quorate.V
	arming := ""
	isMasterActive := false // by the clock of the node, from which ours can differ
	for _, e := range entries {
		switch e.Type {
		case "fencing":
			arming = string(e.ArmedState)
		case "master":
			isMasterActive = strings.Contains(string(e.Status), "(active,")
		case "quorum":
			quorate = quorate || e.Quorate.V
		case "service":
			sid := cmp.Or(string(e.SID), strings.TrimPrefix(string(e.ID), "service:")) // SID is missing in old versions
			config[sid] = HAResource{State: string(e.Requested), MaxRestart: e.MaxRestart, MaxRelocate: e.MaxRelocate}
		}
	}

	h := status.Manager.snapshot(config, status.LRMs, at)
	h.Quorate = quorate
	if arming != "" {
		h.Arming = arming
	} else if isMasterActive && h.Arming == HAStandby {
		h.Arming = HAArmed
	}
	return h, nil
}

// snapshot combines the status of the manager with the configured resources, by SID, and the status of the LRMs, by node.
func (m haManager) snapshot(config map[string]HAResource, lrms map[string]haLRM, at time.Time) HA {
	h := HA{At: at, Master: string(m.Master), Updated: UnixTime(m.Timestamp)}
	h.Arming = m.arming(at)
	for _, name := range slices.Sorted(maps.Keys(m.Nodes)) {
		h.Nodes = append(h.Nodes, HANode{name, string(m.Nodes[name])})
	}
	for _, name := range slices.Sorted(maps.Keys(lrms)) {
		if l := lrms[name]; l.Timestamp.Known { // for an unreadable file, the API returns only {"mode":"unknown"}
			h.LRMs = append(h.LRMs, l.lrm(name))
		}
	}

	// The manager can still have a service that is no longer configured, so take the IDs from both.
	all := slices.AppendSeq(make([]string, 0, len(config)), maps.Keys(config))
	for sid := range m.Services {
		if _, configured := config[sid]; !configured {
			all = append(all, sid)
		}
	}
	slices.Sort(all)

	h.Services = slices.Grow(h.Services, len(all))
	for _, sid := range all {
		s, known := m.Services[sid]
		c := config[sid]
		h.Services = append(h.Services, HAService{
			SID:         sid,
			Known:       known,
			State:       HAState(s.State),
			Node:        string(s.Node),
			Target:      string(s.Target),
			Running:     s.Running.V,
			Confirmed:   s.isConfirmedBy(lrms[string(s.Node)]),
			FailedNodes: len(s.FailedNodes),
			Requested:   ParseHARequest(c.State),
			MaxRestart:  c.MaxRestart,
			MaxRelocate: c.MaxRelocate,
		})
	}
	return h
}

// DelaysDisarming reports whether the manager goes on with a service although it should disarm HA. It first ends each fence and each
// recovery that has begun (Manager.pm, handle_disarm).
func (h HA) DelaysDisarming(s HAService) bool {
	return h.Arming == HADisarming && (s.State == HAServiceFence || s.State == HAServiceRecovery)
}

// HADeadAfter is the age of a status after which Proxmox VE considers a CRM or LRM dead.
const HADeadAfter = 30 * time.Second

// arming calculates HA.Arming from the status of the manager, in the same way as the API calculates its entry "fencing". Like the API, it
// does not consider quorum.
func (m haManager) arming(at time.Time) string {
	if m.Disarm.State != "" {
		return string(m.Disarm.State)
	}
	age := at.Sub(UnixTime(m.Timestamp))
	// The status may be up to two seconds in the future. Beyond that, Proxmox VE reports "detected time drift!".
	if m.Timestamp.Known && age >= -2*time.Second && age.Truncate(time.Second) <= HADeadAfter {
		return HAArmed
	}
	return HAStandby
}

// isConfirmedBy returns whether l, the LRM of the service's node, has carried out the current command to start the service. Each command
// has its own UID, so the result of an older command does not match.
func (s haServiceStatus) isConfirmedBy(l haLRM) bool {
	r, ok := l.Results[string(s.UID)]
	return ok && HAState(s.State) == HAServiceStarted && r.isSuccessfulStart()
}

// isSuccessfulStart returns whether the command was a start, and has succeeded.
func (r haResult) isSuccessfulStart() bool {
	return HAState(r.State) == HAServiceStarted && r.Exit.Known && r.Exit.V == 0
}

// lrm converts the status of the LRM of a node to an HALRM.
func (l haLRM) lrm(node string) HALRM {
	var started []string
	for _, r := range l.Results {
		if r.SID != "" && r.isSuccessfulStart() {
			started = append(started, string(r.SID))
		}
	}
	slices.Sort(started)
	return HALRM{
		Node:    node,
		State:   LRMState(l.State),
		Mode:    LRMMode(l.Mode),
		Updated: UnixTime(l.Timestamp),
		Started: slices.Compact(started),
	}
}

// UnixTime returns the time n seconds after 1970. It returns the zero time if n is not known or is no plausible time.
func UnixTime(n Int) time.Time {
	if !n.Known || n.V <= 0 || n.V > 1<<40 {
		return time.Time{}
	}
	return time.Unix(n.V, 0)
}

// An HARule is an HA rule of Proxmox VE 9. It says on which nodes resources run, or which resources run together or apart.
type HARule struct {
	Name      string  `pve:"rule"`
	Type      string  `pve:"type"` // node-affinity, resource-affinity
	Resources List    `pve:"resources"`
	Nodes     Weights `pve:"nodes"`             // of node-affinity
	Strict    Bool    `pve:"strict" unset:"0"`  // of node-affinity
	Affinity  string  `pve:"affinity"`          // positive, negative
	Disabled  Bool    `pve:"disable" unset:"0"` // the rule has no effect

	Rest Settings
}

// Avoids returns whether the rule lists the nodes on which its resources should not run. Such rules exist since pve-ha-manager 5.2.5.
func (r HARule) Avoids() bool { return r.Type == "node-affinity" && r.Affinity == "negative" }

// HARules describes the HA rules in the API. A PUT must always contain the type. With pve-ha-manager 5.1.2 and 5.1.3, it must also contain
// the resources.
func HARules() Objects[HARule] {
	return Objects[HARule]{Path: "/cluster/ha/rules", Noun: "HA rule", Always: []string{"type", "resources"}, Digest: true}
}

// An HAGroup is a group of nodes in Proxmox VE 8.
type HAGroup struct {
	Name       string  `pve:"group"`
	Nodes      Weights `pve:"nodes"`
	Restricted Bool    `pve:"restricted" unset:"0"`
	NoFailback Bool    `pve:"nofailback" unset:"0"`

	Rest Settings
}

// HAGroups describes the HA groups in the API.
func HAGroups() Objects[HAGroup] {
	return Objects[HAGroup]{Path: "/cluster/ha/groups", Noun: "HA group", Digest: true}
}

// An HAResource is the HA configuration of one guest.
type HAResource struct {
	SID         string `pve:"sid"`                   // vm:100
	State       string `pve:"state" unset:"started"` // the requested state; see ParseHARequest
	Group       string `pve:"group"`                 // of Proxmox VE 8
	MaxRestart  Int    `pve:"max_restart" unset:"1"`
	MaxRelocate Int    `pve:"max_relocate" unset:"1"`
	Failback    Bool   `pve:"failback" unset:"1"` // of Proxmox VE 9

	Rest Settings
}

// Request returns the requested state. A resource without one is to be started.
func (r HAResource) Request() HARequest {
	if r.State == "" {
		return HARequestStarted
	}
	return ParseHARequest(r.State)
}

// HAResources describes the HA resources in the API.
func HAResources() Objects[HAResource] {
	return Objects[HAResource]{Path: "/cluster/ha/resources", Noun: "HA resource", Digest: true}
}

// HAMasterTimeout is the age after which the status of the master is no longer trusted.
const HAMasterTimeout = 120 * time.Second

// Trusted returns whether h is current: it was read with quorum, and the master wrote it within HAMasterTimeout of the read.
func (h HA) Trusted() bool {
	// The age is negative if the clock of the master is ahead of ours.
	age := h.At.Sub(h.Updated)
	return h.Quorate && h.Master != "" && !h.Updated.IsZero() && age <= HAMasterTimeout && age >= -HAMasterTimeout
}

// An HAReadFunc reads the current HA state, from the API or from /etc/pve.
type HAReadFunc func(context.Context) (HA, error)
