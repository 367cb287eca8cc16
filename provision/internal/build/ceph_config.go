package build

import (
	"maps"
	"slices"
	"strconv"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/cephop"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/spec"
)

// CephConfig returns the step that sets options in the configuration database of Ceph. It runs `ceph config set`, because the API can only
// read this database.
func CephConfig(e *op.Env) engine.Step {
	return engine.Step{
		Name:   "ceph-config",
		Title:  "Ceph configuration database",
		Needs:  []string{"ceph-mgrs"},
		Unused: len(e.Want().Ceph.Config) == 0,
		Plan:   e.Plan(planCephConfig),
	}
}

func planCephConfig(o *op.Op) ([]engine.Change, error) {
	have, err := cephop.Read[[]pve.CephSetting](o, "cfg/db")
	if err != nil {
		return nil, err
	}
	var changes []engine.Change
	config := o.Want().Ceph.Config
	for _, section := range slices.Sorted(maps.Keys(config)) {
		for _, option := range slices.Sorted(maps.Keys(config[section])) {
			for _, c := range planCephOption(o.Env, have, section, option, string(config[section][option])) {
				why, err := dangerOfOption(o, section, option, c.To)
				if err != nil {
					return nil, err
				}
				if why != "" {
					c = o.UnlessAccepted(c, acceptCephOption, "%s; correct ceph.config in the file", why)
				}
				changes = append(changes, c)
			}
		}
	}
	return changes, nil
}

// planCephOption plans to set one option, unless it has the wanted value already. have is the configuration database.
func planCephOption(e *op.Env, have []pve.CephSetting, section, option, want string) []engine.Change {
	c := engine.Change{Path: "ceph-config/" + section + "/" + option, To: want, Action: engine.Create, Risk: engine.Low}
	for _, s := range have {
		if s.Who() == section && s.Name == option {
			c.From = string(s.Value)
			c.Action = engine.Update
		}
	}
	if c.Action == engine.Update && sameValue(c.From, want) {
		return nil
	}
	c.Text = "set the Ceph option " + option + " of " + section + " " + fromTo(c.From, want)
	c.Do = e.Do(func(o *op.Op) error {
		if c.Action == engine.Update {
			if err := o.Keep("ceph-config-"+section+"-"+option, c.From); err != nil {
				return err
			}
		}
		_, err := cephop.Run(o, nodes.Change("ceph", "config", "set", section, option, want))
		return err
	})
	return []engine.Change{c}
}

// sameValue returns whether two texts are the same value of a Ceph option. Ceph normalises values: it stores 1 as true, and 64M as a number
// of bytes.
func sameValue(a, b string) bool {
	parseFloat := func(s string) (float64, error) { return strconv.ParseFloat(s, 64) }
	return a == b || equalAfterParsing(a, b, strconv.ParseBool) || equalAfterParsing(a, b, parseFloat) || equalAfterParsing(a, b, spec.ParseBytes)
}

// equalAfterParsing returns whether two texts can be parsed and have the same value.
func equalAfterParsing[T comparable](a, b string, parse func(string) (T, error)) bool {
	x, errX := parse(a)
	y, errY := parse(b)
	return errX == nil && errY == nil && x == y
}
