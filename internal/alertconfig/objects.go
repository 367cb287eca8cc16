package alertconfig

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/text/yamlfile"
)

const kindKeys = "guests, tags, resourcePools, nodes, storages, pools, disks, services, mountPoints"

// expectedList describes a list of objects of one kind.
func expectedList(kind normal.Kind) string {
	switch kind {
	case normal.Guests:
		return "a list of VMIDs, such as [100, 101@CLUSTER]"
	case normal.Nodes:
		return "a list of node names without a domain, such as [pve1, pve2@CLUSTER]"
	case normal.Tags:
		return "a list of tags, such as [lab, test]"
	case normal.Disks:
		return "a list of serial numbers, such as [S4EVNX0N123456, S4EVNX0N654321 on pve1]"
	case normal.MountPoints:
		return `a list of mount points as the status page shows them, such as [/boot, /var/lib/mysql in 100, 'D:\ in 101']`
	case normal.ResourcePools:
		return "a list of names, such as [one, other@CLUSTER]"
	}
	return "a list of names, such as [one, other on pve1, third@CLUSTER]"
}

// readList reads the list of objects of one kind behind key.
func readList(kind normal.Kind, key, list *yaml.Node) (all []normal.Selector, err error) {
	if list.Kind != yaml.SequenceNode {
		return nil, errorAt(key.Line, "%s: expected %s", key.Value, expectedList(kind))
	}

	for _, item := range list.Content {
		one, isValid := normal.ParseSelector(kind, item.Value)
		if !isValid || yamlfile.IsNull(item) {
			return nil, errorAt(item.Line, "%s: %.40q is not valid: expected %s", key.Value, item.Value, expectedList(kind))
		}
		one.Line = item.Line
		all = append(all, one)
	}
	return all, nil
}

func isKind(key *yaml.Node) bool { return slices.Contains(normal.Kinds(), normal.Kind(key.Value)) }

// readExceptions reads one list below except:.
func (c *change) readExceptions(key, list *yaml.Node) error {
	if !isKind(key) {
		return unknownKey(key, kindKeys)
	}
	objects, err := readList(normal.Kind(key.Value), key, list)
	if err != nil {
		return err
	}

	c.exempt = append(c.exempt, objects...)
	if len(c.exempt) > normal.MaxObjects {
		return errorAt(key.Line, "an alert can have at most %d exemptions: shorten the list, or use enabled: false", normal.MaxObjects)
	}
	return nil
}

// readOverrides reads the list overrides: of an alert.
func (c *change) readOverrides(key, list *yaml.Node) error {
	const example = "{guests: [205], threshold: 92}"
	if list.Kind != yaml.SequenceNode {
		return errorAt(key.Line, "overrides: expected a list, with lines such as - %s", example)
	}

	count := 0
	for _, item := range list.Content {
		override := normal.Override{Line: item.Line, Threshold: math.NaN()}
		err := eachKey(item, "objects and their threshold, such as "+example, func(key, value *yaml.Node) (err error) {
			if key.Value == "threshold" {
				override.Threshold, err = readThreshold(value)
				return err
			}
			if !isKind(key) {
				return unknownKey(key, "threshold, "+kindKeys)
			}
			objects, err := readList(normal.Kind(key.Value), key, value)
			override.Objects = append(override.Objects, objects...)
			return err
		})

		count += len(override.Objects)
		switch {
		case err != nil:
			return err
		case override.Objects == nil, math.IsNaN(override.Threshold):
			return errorAt(item.Line, "an override needs objects and a threshold, such as %s", example)
		case count > normal.MaxObjects:
			return errorAt(item.Line, "the overrides of an alert can have at most %d objects: give the guests a tag, and name that", normal.MaxObjects)
		}
		c.overrides = append(c.overrides, override)
	}
	return nil
}

func readThreshold(value *yaml.Node) (float64, error) {
	number, err := strconv.ParseFloat(value.Value, 64)
	if err != nil || math.IsNaN(number) {
		return 0, errorAt(value.Line, "threshold: expected a number without a unit, such as 95 or 2.5")
	}
	return number, nil
}

func (c *Config) readSpareNodes(key, list *yaml.Node) (err error) {
	if c.spareNodes, err = readList(normal.Nodes, key, list); err != nil {
		return err
	}
	if len(c.spareNodes) > normal.MaxObjects {
		return errorAt(key.Line, "spareNodes can have at most %d nodes: shorten the list", normal.MaxObjects)
	}
	return nil
}

// checkObjects refuses an object that would have no effect, and an exception that would hide the loss of a node.
func (c Config) checkObjects() error {
	for _, one := range c.changes {
		if one.exempt != nil && slices.Contains(Causes(), one.alert) {
			return errorAt(one.exempt[0].Line, "%s cannot have exemptions, because other alerts do not fire for the fault that it reports: "+
				"use `quorate silence add`, or spareNodes for a node that is shut down", one.alert)
		}

		objects := slices.Clone(one.exempt)
		for _, override := range one.overrides {
			objects = append(objects, override.Objects...)
		}
		for _, o := range objects {
			if o.Kind.LabelIn(one.alert) == "" {
				return errorAt(o.Line, "%s has no label for a %s, so it cannot exempt one: remove %s:%s",
					one.alert, o.Kind.Noun(), o.Kind, otherKinds(one.alert))
			}
			if !o.FitsAlert(one.alert) {
				return errorAt(o.Line, "%s is not about one node: write %s without \"on %s\"", one.alert, o.Name, o.Node)
			}
		}
	}
	return nil
}

// otherKinds returns the end of an error, with the lists that an alert can have.
func otherKinds(alert string) string {
	var keys []string
	for _, kind := range normal.KindsOf(alert) {
		keys = append(keys, string(kind))
	}
	if keys == nil {
		return ""
	}
	return ", or use one of " + strings.Join(keys, ", ")
}

// matchersOf returns what follows "and" or "unless" in an expression of the full set, to match the series of an alert that are about an
// object. One of them must match.
func matchersOf(alert string, o normal.Selector) (all []string) {
	label := o.Kind.LabelIn(alert)
	if o.Kind == normal.Tags || o.Kind == normal.ResourcePools {
		return []string{guestsMatcher(label, o)}
	}

	if o.Node != "" {
		return []string{constantMatcher(o.Cluster, "node", o.Node, label, o.Name)}
	}

	if o.Guest != "" {
		return []string{constantMatcher(o.Cluster, "id", pve.GuestIDOfKind(pve.KindVM, o.Guest).Label(), label, o.Name)}
	}

	values := []string{o.Name}
	if label == "id" {
		values = []string{pve.GuestIDOfKind(pve.KindVM, o.Name).Label(), pve.GuestIDOfKind(pve.KindContainer, o.Name).Label()}
	}
	for _, value := range values {
		all = append(all, constantMatcher(o.Cluster, label, value))
	}
	return all
}

// constantMatcher matches the series that have some labels. pairs has the name and the value of each.
func constantMatcher(cluster string, pairs ...string) string {
	if cluster != "" {
		pairs = append([]string{"cluster", cluster}, pairs...)
	}
	var names []string
	for pair := range slices.Chunk(pairs, 2) {
		names = append(names, pair[0])
	}
	return fmt.Sprintf("on (%s) %s", strings.Join(names, ", "), rulegen.ConstantSeries(pairs...))
}

// guestsMatcher matches the guests with a tag, or in a resource pool. While no exporter lists a guest, its last hour counts.
func guestsMatcher(label string, o normal.Selector) string {
	matchers := fmt.Sprintf("tags=~%q", "(?i)(.*;)?"+regexp.QuoteMeta(o.Name)+"(;.*)?")
	metric := "pve_guest_info"
	if o.Kind == normal.ResourcePools {
		matchers = fmt.Sprintf("resource_pool=%q", o.Name)
		metric = "quorate_guest_resource_pool_info"
	}
	if o.Cluster != "" {
		matchers += fmt.Sprintf(", cluster=%q", o.Cluster)
	}

	guests := fmt.Sprintf("%[1]s{%[2]s} or last_over_time(%[1]s{%[2]s}[1h]) unless on (cluster, id) pve_guest_info", metric, matchers)
	if label == "vmid" {
		guests = `label_replace(` + guests + `, "vmid", "$1", "id", "qemu/(.+)")`
	}
	return fmt.Sprintf("on (cluster, %s) %s", label, rulegen.MarkAsUsers(guests))
}
