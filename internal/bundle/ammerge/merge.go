// Package ammerge adds the routes, inhibition rules and templates of Quorate to the user's alertmanager.yml. They come from the example
// configuration, and are limited to our alerts. The receivers are copies of the user's.
package ammerge

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/packaging"
)

// A Result is a merged file, and what the user must know about it.
type Result struct {
	Text     []byte
	Template string // the file that Text needs; Alertmanager resolves a relative path from the directory of its configuration
	Notes    []string
	Warnings []string
}

// A config is a parsed alertmanager.yml, without our blocks.
type config struct {
	root  *yaml.Node
	route *amroute.Route
}

func readConfig(text []byte) (config, error) {
	root, err := yamledit.Theirs(text)
	if err != nil {
		return config{}, err
	}
	if yamledit.Text(root, "route", "receiver") == "" {
		return config{}, errors.New("the file has no `route` with a `receiver`: give the configuration file of your Alertmanager")
	}
	tree, err := amroute.Read(yamledit.Get(root, "route"))
	return config{root, tree}, err
}

func readExample() (config, error) {
	text, err := fs.ReadFile(packaging.Examples(), packaging.Alertmanager)
	if err != nil {
		return config{}, err
	}
	return readConfig(text)
}

// Merge returns text with our blocks added or replaced.
func Merge(text []byte, choice Choice) (*Result, error) {
	example, exampleErr := readExample()
	all, alertsErr := ourAlerts()
	if err := errors.Join(exampleErr, alertsErr, choice.completeFrom(text)); err != nil {
		return nil, err
	}
	text, pasted, err := commentOutPasted(text, example.root)
	if err != nil {
		return nil, err
	}
	theirs, err := readConfig(text)
	if err != nil {
		return nil, err
	}
	r := &Result{Template: path.Join(cmp.Or(choice.Bundle, "quorate"), amtemplate.Path)}
	if r.Warnings, err = inhibitionWarnings(theirs.root, all); err != nil {
		return nil, err
	}
	receivers, err := r.ourReceivers(theirs, all, &choice)
	if err != nil {
		return nil, err
	}
	r.Notes = append(r.Notes, "Run this command again after you change the address or password of a receiver.")
	if pasted > 0 {
		r.Notes = append(r.Notes, "Commented out and replaced: "+human.Count(pasted, "inhibition rule")+" from the example of Quorate.")
	}
	if hasPastedRoute(theirs.route) {
		r.Notes = append(r.Notes, "The routes that you copied from the example no longer get the alerts of Quorate. "+
			"Remove them unless your own alerts need them. Keep their receivers.")
	}
	inhibitions, inhibitionsErr := ourInhibitions(example.root, all)
	note, noteErr := choice.note()
	if err := errors.Join(inhibitionsErr, noteErr); err != nil {
		return nil, err
	}
	var blocks []yamledit.Block
	for _, part := range []struct {
		block yamledit.Block
		items []*yaml.Node
	}{
		{yamledit.Block{Path: []string{"templates"}}, []*yaml.Node{yamledit.String(r.Template)}},
		{yamledit.Block{Path: []string{"route", "routes"}, First: true}, ourRoutes(example.route, all)},
		{yamledit.Block{Path: []string{"inhibit_rules"}}, inhibitions},
		{yamledit.Block{Path: []string{"receivers"}, Note: copiesNote + "\n" + note}, receivers},
	} {
		if part.block.Items, err = yamledit.Encode(yamledit.Sequence(part.items...)); err != nil {
			return nil, err
		}
		blocks = append(blocks, part.block)
	}
	if r.Text, err = yamledit.Merge(text, blocks...); err != nil {
		return nil, err
	}
	return r, nil
}

// ourReceivers returns a receiver for each severity, and notes where it sends.
func (r *Result) ourReceivers(theirs config, all []alert, choice *Choice) (receivers []*yaml.Node, err error) {
	for _, level := range []struct {
		severity, receiver string
		chosen             *[]string
	}{{"critical", "page", &choice.Critical}, {"warning", "day", &choice.Warning}} {
		from := slices.Compact(slices.Sorted(slices.Values(*level.chosen)))
		isChosen := len(from) > 0
		if !isChosen {
			var warnings []string
			from, warnings = usualReceivers(theirs.route, filter(all, func(a alert) bool { return a["severity"] == level.severity }))
			r.Warnings = append(r.Warnings, warnings...)
		}
		if hasPastedRoute(theirs.route) {
			*level.chosen = from // so that the user can remove that route
		}
		derived, err := deriveReceiver(theirs.root, receiverPrefix+level.receiver, from)
		if err != nil {
			return nil, err
		}
		switch {
		case sendsNothing(derived) && !isChosen:
			return nil, fmt.Errorf("your routes send %s alerts to receiver %s, which has no address: choose a receiver with --%[1]s-receiver",
				level.severity, quoted(from))
		case sendsNothing(derived):
			r.Warnings = append(r.Warnings, fmt.Sprintf("receiver %s has no address, so %s alerts are not sent", quoted(from), level.severity))
		case placeholder.MatchString(yamledit.Canonical(derived)):
			r.Warnings = append(r.Warnings, fmt.Sprintf("receiver %s for %s alerts has an example address: enter yours, and run this command again",
				quoted(from), level.severity))
		}
		r.Notes = append(r.Notes, fmt.Sprintf("Quorate's %s alerts go to a copy of receiver %s.", level.severity, quoted(from)))
		receivers = append(receivers, derived)
	}
	nobody, err := deriveReceiver(theirs.root, receiverPrefix+"nobody", nil)
	return append(receivers, nobody), err
}
