package pvesim

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
)

// What create_vm and update_vm of PVE::API2::Qemu refuse although the schema allows it.

// idRange returns the VMIDs that the datacenter option next-id allows: from lower, and below upper.
func (f *cfs) idRange() (lower, upper int, isEnforced bool) {
	option := properties(f.options["next-id"], "")
	return numberOr(option["lower"], 100), numberOr(option["upper"], math.MaxInt32), truth(option["enforce"])
}

// checkNewID refuses a VMID outside the range of next-id, if that is enforced.
func (f *cfs) checkNewID(vmid int) {
	lower, upper, isEnforced := f.idRange()
	refuseIf(isEnforced && (vmid < lower || vmid >= upper), 500, "guest ID %d is outside of the range of next-id", vmid)
}

// checkChanges refuses changes that do not fit the rest of a VM's configuration. An empty value deletes its key.
func (q *call) checkChanges(g *guestConf, changes map[string]string) {
	after := maps.Clone(g.conf)
	maps.Copy(after, changes)

	if changes["memory"] != "" || changes["balloon"] != "" {
		memory := numberOr(properties(after["memory"], "current")["current"], 512)
		refuseIf(numberOr(after["balloon"], 0) > memory, 500, "balloon value too large (must be smaller than assigned memory)")
	}
	for _, device := range listFields(properties(changes["boot"], "legacy")["order"]) {
		refuseIf(after[device] == "", 500, "invalid bootorder: device '%s' does not exist", device)
	}

	isReplicated := slices.ContainsFunc(q.view().objects[replications], func(job *object) bool {
		return strings.HasPrefix(job.id, fmt.Sprint(g.vmid, "-"))
	})
	for key, value := range changes {
		if !diskKeyRE.MatchString(key) {
			continue
		}
		refuseIf(value == "" && truth(g.conf["protection"]), 500, "can't remove drive '%s' - protection mode enabled", key)

		drive := properties(value, "file")
		s, _ := q.view().volume(value)
		needsReplica := isReplicated && s != nil && !s.on("shared") && drive["media"] != "cdrom" && drive["replicate"] != "0"
		refuseIf(needsReplica && s.kind != "zfspool", 500, "cannot add non-replicatable volume to a replicated VM")
	}
}
