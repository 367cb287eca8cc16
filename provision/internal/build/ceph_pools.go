package build

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source/ceph/crush"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// Pools returns the step that creates the pools with their CRUSH rules, and changes those that exist.
func Pools(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "ceph-pools",
		Title:  "Ceph pools",
		Needs:  []string{"ceph-osds", "ceph-racks", "ceph-config"},
		Unused: len(e.Want().Ceph.Pools) == 0,
		Resume: e.Resume("cephcreatepool", "cephsetpool"),
		Plan:   e.Plan(planPools),
		Wait:   e.Do(cephop.WaitForPGs),

		WaitInUse: e.DoAfter(cephop.WaitForPeering),
	}
}

func planPools(o *op.Op) ([]engine.Change, error) {
	want := o.Want().Ceph.Pools
	existing, err := cephop.Read[[]pve.Pool](o, "pool")
	if err != nil {
		return nil, err
	}

	rules, err := newRulePlanner(o, existing)
	if err != nil {
		return nil, err
	}

	var early map[string][]engine.Change
	if o.RunsStep(earlyRulesStep) {
		if early, err = rules.planEarlyChanges(existing); err != nil {
			return nil, err
		}
	}

	var changes []engine.Change
	for i, p := range want {
		if is, exists := findPool(existing, p); exists {
			at := fmt.Sprintf("spec.ceph.pools[%d]", i)
			changes = append(changes, planPoolChanges(o.Env, p, is, at)...)
			if early[p.Name] == nil {
				changes = append(changes, rules.planChange(p, is, at)...)
			}
			continue
		}

		var ofPool []engine.Change
		if ruleOfNewPool(p) != "" {
			ofPool = rules.planRule(placementOf(p), p.Size)
		}
		create, err := refuseWithoutOSDs(o, planNewPool(o.Env, p))
		if err != nil {
			return nil, err
		}
		if p.FailureDomain == "rack" {
			create.Effect = &engine.Effect{ReliesOn: []string{"ceph-racks"}}
		}
		ofPool = append(ofPool, create)
		if !slices.ContainsFunc(ofPool, engine.Change.Writes) {
			changes = append(changes, ofPool...)
			continue
		}

		// If a new pool needs more racks than there are, one forbidden change replaces all its changes.
		why, err := whyNotInRacks(o, p)
		if err != nil {
			return nil, err
		}
		if len(why) > 0 {
			c := engine.Change{Path: "pool/" + p.Name, Text: "put the copies of pool " + p.Name + " in racks"}
			ofPool = []engine.Change{op.Refused(c, why)}
		}
		changes = append(changes, ofPool...)
	}
	return changes, nil
}

// findPool returns the existing pool with the data of a pool of the cluster file.
func findPool(existing []pve.Pool, p spec.Pool) (pve.Pool, bool) {
	name := p.Name
	if p.Erasure != nil {
		name += "-data" // for an erasure code, Proxmox VE creates the pools NAME-data and NAME-metadata
	}

	i := slices.IndexFunc(existing, func(is pve.Pool) bool { return is.Name == name })
	if i < 0 {
		return pve.Pool{}, false
	}
	return existing[i], true
}

func planNewPool(e *op.Env, p spec.Pool) engine.Change {
	text := fmt.Sprintf("size %d/%d, %d PGs, autoscale %s", p.Size, p.MinSize, p.PGNum, p.Autoscale)
	if p.Erasure != nil {
		text = fmt.Sprintf("erasure code %d+%d, %d PGs", p.Erasure.K, p.Erasure.M, p.PGNum)
	}

	details := text
	if placement := placementOf(p); placement != crush.DefaultPlacement() {
		details += ", " + placement.String()
	}
	if p.Erasure != nil && p.Size > 0 {
		details += fmt.Sprintf("; metadata with size %d/%d on all OSDs", p.Size, p.MinSize)
	}
	if p.Application == "cephfs" {
		details += "; no file system uses it until you run `ceph fs add_data_pool`"
	}
	return op.WithDetails(engine.Change{
		Text: "create pool " + p.Name, Path: "pool/" + p.Name, To: text, Action: engine.Create, Risk: engine.Low,
		Do: e.Do(func(o *op.Op) error { return cephop.Start(o, "POST", "pool", newPoolParams(p)) }),
	}, details)
}

// newPoolParams returns the parameters of the request that creates a pool.
func newPoolParams(p spec.Pool) pve.Params {
	out := pve.Params{"name": p.Name}
	op.AddOptional(out, "pg_num", p.PGNum)
	op.AddOptional(out, "pg_autoscale_mode", p.Autoscale)
	op.AddOptional(out, "application", p.Application)
	op.AddOptional(out, "crush_rule", ruleOfNewPool(p))
	op.AddOptional(out, "size", p.Size) // with an erasure code, these two are for the metadata pool
	op.AddOptional(out, "min_size", p.MinSize)
	if p.Erasure == nil {
		return out
	}

	code := fmt.Sprintf("k=%d,m=%d,failure-domain=%s", p.Erasure.K, p.Erasure.M, cmp.Or(p.FailureDomain, "host"))
	if p.DeviceClass != "" {
		code += ",device-class=" + p.DeviceClass
	}
	out["erasure-coding"] = code
	out["add_storages"] = false // otherwise Proxmox VE adds a storage, with other content types than in the cluster file
	return out
}

// effectOnPool returns the effect of a new value for a setting of the pool `is`. field is the name of the setting in the API.
func effectOnPool(is pve.Pool, want spec.Pool, field string) *engine.Effect {
	switch {
	case field == "size":
		return &engine.Effect{NeedsCleanCeph: true, Pool: &engine.PoolChange{Now: is, Size: want.Size}}
	case field == "min_size" && want.MinSize > is.MinSize:
		return &engine.Effect{NeedsCleanCeph: true, Pool: &engine.PoolChange{Now: is, MinSize: want.MinSize}}
	case field == "pg_num", field == "pg_autoscale_mode" && want.Autoscale == "on":
		return &engine.Effect{NeedsCleanCeph: true}
	}
	return &engine.Effect{} // a lower min_size can be the repair of an unhealthy Ceph
}

// planPoolChanges plans the changes that make the existing pool `is` match p. at is the path of p in the cluster file.
func planPoolChanges(e *op.Env, p spec.Pool, is pve.Pool, at string) []engine.Change {
	var out []engine.Change
	// change plans a new value for one setting, and returns whether it has added a change. field is the name of the setting in the API, and
	// key is its name in the cluster file.
	change := func(field, key, from, to string, risk engine.Risk) bool {
		isUnset := to == "" || to == "0"
		if isUnset || from == to || !isGiven(e, to, "%s.%s", at, key) {
			return false
		}
		out = append(out, engine.Change{
			Text: "change " + field + " of pool " + p.Name + " " + fromTo(from, to), Path: "pool/" + p.Name + "/" + field,
			From: from, To: to, Action: engine.Update, Risk: risk, Effect: effectOnPool(is, p, field),
			// This request keeps the settings of the pool that are not sent.
			Do: e.Do(func(o *op.Op) error { return cephop.Start(o, "PUT", "pool/"+is.Name, pve.Params{field: to}) }),
		})
		return true
	}

	// grow plans a new value for a number that may only increase. It turns a decrease into a forbidden change.
	grow := func(field, key string, have, want int) {
		if change(field, key, strconv.Itoa(have), strconv.Itoa(want), engine.Medium) && want < have {
			out[len(out)-1] = op.Forbidden(out[len(out)-1],
				"apply does not reduce this value, because copies would be lost or all data would move; change it by hand, or correct the file")
		}
	}

	if p.Erasure == nil {
		grow("size", "size", is.Size, p.Size)
		change("min_size", "minSize", strconv.Itoa(is.MinSize), strconv.Itoa(p.MinSize), engine.Low)
	}
	// pg_num is not compared while the autoscaler manages it.
	autoscalerStaysOn := is.Autoscale == "on" && !isGiven(e, p.Autoscale, "%s.autoscale", at)
	if p.Autoscale != "on" && !autoscalerStaysOn {
		grow("pg_num", "pgNum", is.PGNum, p.PGNum)
	}
	change("pg_autoscale_mode", "autoscale", is.Autoscale, p.Autoscale, engine.Low)
	if _, ok := is.Applications[p.Application]; !ok {
		change("application", "application", strings.Join(slices.Sorted(maps.Keys(is.Applications)), ","), p.Application, engine.Low)
	}
	return out
}
