package build

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// HA returns the step that creates HA resources, and HA groups on Proxmox VE 8 or node-affinity rules on 9.
func HA(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "ha",
		Title:  "high availability",
		Needs:  []string{"guests", "options"},
		Unused: len(haGuests(e)) == 0 && len(e.Want().HA.Groups) == 0,
		Plan:   e.Plan(planHA),
		Wait: e.WaitUntilNone("the HA manager to start the guests", op.HALimit, "", func(o *op.Op) ([]string, error) {
			return haStartProblems(o, func(unstartedGuest) bool { return true })
		}),
		WaitInUse: e.DoAfter(waitForChangedGuests),
	}
}

func planHA(o *op.Op) ([]engine.Change, error) {
	resources, err := op.From(o, "", pve.HAResources().ByName)
	if err != nil {
		return nil, err
	}
	major, _, err := o.PVERelease(o.Member)
	if err != nil {
		return nil, err
	}

	guests, notes, err := possibleHAGuests(o)
	if err != nil {
		return nil, err
	}

	if major < 9 {
		groups, err := op.From(o, "", pve.HAGroups().ByName)
		if err != nil {
			return nil, err
		}
		// The groups come first, because a resource refers to its group.
		return slices.Concat(planHAGroups(o.Env, groups), planHAResources(o.Env, guests, resources, false), notes), nil
	}

	rules, err := op.From(o, "", pve.HARules().ByName)
	if err != nil {
		return nil, err
	}
	// The resources come first, because a rule refers to them.
	return slices.Concat(planHAResources(o.Env, guests, resources, true), planHARules(o.Env, guests, rules), notes), nil
}

// An haGuest is a VM or a container that has HA settings in the cluster file.
type haGuest struct {
	pve.GuestID
	HA   *spec.GuestHA
	name string
	at   string // the path of HA in the cluster file
}

func (g haGuest) sid() string  { return g.GuestID.String() }
func (g haGuest) text() string { return g.Named(g.name) }

// haGuests returns the VMs and containers of the cluster file that have HA settings.
func haGuests(e *op.Env) (all []haGuest) {
	for i, g := range e.Want().Guests {
		if g.HA != nil {
			all = append(all, haGuest{GuestID: pve.IDOfVM(g.VMID), HA: g.HA, name: g.Name, at: fmt.Sprintf("spec.guests[%d].ha", i)})
		}
	}
	for i, c := range e.Want().Containers {
		all = append(all, haGuest{GuestID: c.ID(), HA: c.HA, at: fmt.Sprintf("spec.containers[%d].ha", i)})
	}
	return all
}

// possibleHAGuests returns haGuests without the containers that do not exist, and a note on each of these.
func possibleHAGuests(o *op.Op) (guests []haGuest, notes []engine.Change, err error) {
	if len(o.Want().Containers) == 0 {
		return haGuests(o.Env), nil, nil
	}
	all, err := op.From(o, "", pve.ReadGuests)
	if err != nil {
		return nil, nil, err
	}
	existing := map[int]pve.Guest{}
	for _, g := range all {
		existing[g.VMID] = g
	}

	for _, g := range haGuests(o.Env) {
		switch is := existing[g.VMID]; {
		case g.Kind == pve.KindVM:
			guests = append(guests, g)
		case is.Kind == pve.KindContainer:
			g.name = is.Name
			guests = append(guests, g)
		default:
			notes = append(notes, difference("ha-resource/"+g.sid(), "create or restore the container", "%s does not exist, so it is not put under HA", g.sid()))
		}
	}
	return guests, notes, nil
}

// sid returns the ID of the HA resource of a guest.
func sid(g spec.Guest) string { return pve.IDOfVM(g.VMID).String() }

// planHAResources plans the HA resources. hasRules is true on Proxmox VE 9, which has rules instead of groups.
func planHAResources(e *op.Env, guests []haGuest, have map[string]pve.HAResource, hasRules bool) []engine.Change {
	var out []engine.Change
	for _, g := range guests {
		c := engine.Change{Path: "ha-resource/" + g.sid(), Text: "HA resource " + g.text(), Risk: engine.Low}
		edit := func(r *pve.HAResource) { editHAResource(e, r, g, hasRules) }
		c.Effect = &engine.Effect{HAResource: edited(have[g.sid()], edit)}
		out = append(out, op.Object(e, pve.HAResources(), c, g.sid(), have, edit, nil)...)
	}
	return out
}

// editHAResource sets those fields of the HA resource r that the cluster file has in g.
func editHAResource(e *op.Env, r *pve.HAResource, g haGuest, hasRules bool) {
	isNew := r.SID == ""
	given := givenIn(e, g.at, isNew)
	r.SID = g.sid()
	setIf(given(g.HA.MaxRestart, "maxRestart"), &r.MaxRestart, knownInt(g.HA.MaxRestart))
	setIf(given(g.HA.MaxRelocate, "maxRelocate"), &r.MaxRelocate, knownInt(g.HA.MaxRelocate))
	hasState := pve.ParseHARequest(r.State) == pve.HARequest(g.HA.State) // r.State can be "enabled", the old word for "started"
	setIf(given(g.HA.State, "state") && !hasState, &r.State, g.HA.State)

	if !hasRules {
		setIf(g.HA.Group != "", &r.Group, g.HA.Group)
		return
	}

	// In Proxmox VE 9, failback is a setting of the resource. The cluster file has it in the group of the guest.
	for j, h := range e.Want().HA.Groups {
		if h.Name != g.HA.Group {
			continue
		}
		if isNew || isGiven(e, h.NoFailback, "spec.ha.groups[%d].nofailback", j) {
			r.Failback = knownBool(!h.NoFailback)
		}
	}
}

// An unstartedGuest is a guest that the HA manager should have started, but has not.
type unstartedGuest struct {
	haGuest
	state pve.HAState // of its HA service; "" if it has none
}

// unstartedTexts describes each guest with its state.
func unstartedTexts(guests []unstartedGuest) []string {
	var texts []string
	for _, g := range guests {
		if g.state == "" {
			texts = append(texts, g.text()+" has no HA state")
		} else {
			texts = append(texts, fmt.Sprintf("%s is %q", g.text(), g.state))
		}
	}
	return texts
}

// HANotStarted lists the guests that the HA manager should have started but has not, with their HA states.
func HANotStarted(o *op.Op) ([]string, error) {
	guests, err := unstartedGuests(o)
	return unstartedTexts(guests), err
}

// waitForChangedGuests waits for the guests whose HA resource or group has changed. A new group does not end the HA state "error".
func waitForChangedGuests(o *op.Op, made []engine.Change) error {
	changed := map[string]bool{}
	for _, c := range made {
		changed[c.Path] = true
	}
	isChanged := func(g unstartedGuest) bool {
		hasNewGroup := changed["ha-group/"+g.HA.Group] || changed["ha-rule/"+g.HA.Group]
		return changed["ha-resource/"+g.sid()] || hasNewGroup && g.state != pve.HAServiceError
	}
	return o.WaitForNone("the HA manager to start the guests", op.HALimit, "", func(o *op.Op) ([]string, error) {
		return haStartProblems(o, isChanged)
	})
}

// haStartProblems lists what the step ha still waits for: guests that count and are not started, or an active HA manager. It returns an
// error for such a guest in the HA state "error", because the HA manager does not try to start it again.
func haStartProblems(o *op.Op, counts func(unstartedGuest) bool) ([]string, error) {
	guests, err := unstartedGuests(o)
	guests = slices.DeleteFunc(guests, func(g unstartedGuest) bool { return !counts(g) })
	for _, g := range guests {
		if g.state == pve.HAServiceError {
			return nil, op.Advise(fmt.Errorf("HA state of %s is \"error\"; %s", g.text(), lastFailedStart(o, g.VMID)), "",
				"correct the cause, then run `ha-manager set %[1]s --state disabled` and `ha-manager set %[1]s --state started` on a node",
				g.sid())
		}
	}
	if err != nil || len(guests) > 0 {
		return unstartedTexts(guests), err
	}
	if possible, _, err := possibleHAGuests(o); err != nil || len(possible) == 0 {
		return nil, err
	}

	// An HA manager becomes active some seconds after the first resource was created, even if no guest is to run. Wait for it too.
	h, err := o.Operation().StateReader().HA(o.Ctx, o.Member)
	if err != nil || h.Arming != pve.HAStandby {
		return nil, err
	}
	return []string{"no HA manager is active"}, nil
}

// lastFailedStart describes why a guest did not start.
func lastFailedStart(o *op.Op, vmid int) string {
	tasks, _ := op.Read[[]pve.Task](o, "", "/cluster/tasks") // only for the text of an error, so a failure is ignored
	var last pve.Task
	for _, t := range tasks {
		isFailedStart := t.OfGuest().IsFailedStart() && string(t.ID) == strconv.Itoa(vmid)
		if isFailedStart && t.StartTime.V > last.StartTime.V {
			last = t
		}
	}
	if last.UPID == "" {
		return "see the tasks of the guest"
	}
	return "the last start on " + last.Node + " ended with: " + o.Tasks().Failure(o.Ctx, last.UPID, string(last.Status)).Reason()
}

// unstartedGuests returns the guests that the HA manager should have started but has not, ordered by VMID.
func unstartedGuests(o *op.Op) ([]unstartedGuest, error) {
	resources, err := op.From(o, "", pve.HAResources().ByName)
	if err != nil {
		return nil, err
	}
	status, err := op.Read[[]pve.Settings](o, "", "/cluster/ha/status/current")
	if err != nil {
		return nil, err
	}
	state := map[string]pve.HAState{}
	for _, r := range status {
		if r["type"] == "service" {
			state[r["sid"]] = pve.HAState(r["state"])
		}
	}

	guests, _, err := possibleHAGuests(o)
	if err != nil {
		return nil, err
	}

	var unstarted []unstartedGuest
	for _, g := range guests {
		if state[g.sid()] == pve.HAServiceMigrate { // a guest that runs during its migration counts as started
			runs, err := guestRuns(o, g.VMID)
			if err != nil {
				return nil, err
			}
			if runs {
				continue
			}
		}

		// The state that the HA resource requests decides whether the guest should run. The cluster file counts only if there is no
		// resource yet. An empty state means "started".
		r, exists := resources[g.sid()]
		wanted := r.State
		if !exists {
			wanted = g.HA.State
		}
		shouldRun := wanted == "" || pve.ParseHARequest(wanted) == pve.HARequestStarted
		if is := state[g.sid()]; shouldRun && is != pve.HAServiceStarted {
			unstarted = append(unstarted, unstartedGuest{haGuest: g, state: is})
		}
	}

	slices.SortFunc(unstarted, func(a, b unstartedGuest) int { return cmp.Compare(a.VMID, b.VMID) })
	return unstarted, nil
}

// guestRuns returns whether the cluster reports a guest as running.
func guestRuns(o *op.Op, vmid int) (bool, error) {
	all, err := op.From(o, "", pve.ReadGuests)
	return slices.ContainsFunc(all, func(g pve.Guest) bool { return g.VMID == vmid && g.IsOn() }), err
}
