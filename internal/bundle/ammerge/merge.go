// Package ammerge adds the inhibition rules of Quorate to the user's alertmanager.yml, and a route that drops our info alerts. The
// rules come from the example configuration or from those of the core, and are limited to our alerts. The user's routes and receivers send all other alerts,
// unless a Delivery has addresses for ours.
package ammerge

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/amroute"
	"github.com/quorate/quorate/internal/bundle/amtemplate"
	"github.com/quorate/quorate/internal/bundle/yamledit"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/packaging"
)

// A Result is a merged file, and what the user must know about it.
type Result struct {
	Text     []byte
	Notes    []string
	Warnings []string
	Losses   []Loss // each is among the Warnings too

	Templates []string // the files that Text lists, as keys of amtemplate.Files
	IsSilent  bool     // no route sends Quorate's critical alerts to a real address

	NeedsLastRoute bool // Text must not be used before the user has followed LastRouteAdvice
}

// A config is a parsed alertmanager.yml. readConfig leaves out the blocks that Quorate has added.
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

// Merge returns text with our blocks added or replaced. mountedAt is the path of the bundle in a container, or "".
func Merge(text []byte, choice Choice, mountedAt string) (*Result, error) {
	example, exampleErr := readExample()
	all, alertsErr := ourAlerts()
	core, coreErr := yamledit.Parse(alerts.CoreInhibitions())
	if err := errors.Join(exampleErr, alertsErr, coreErr, choice.CompleteFrom(text)); err != nil {
		return nil, err
	}
	choice.Critical = distinctNames(choice.Critical)
	choice.Warning = distinctNames(choice.Warning)

	text, pasted, err := commentOutPasted(text, example.root, core)
	if err != nil {
		return nil, err
	}

	theirs, err := readConfig(text)
	if err != nil {
		return nil, err
	}
	loaded := all
	shipped := example.root
	ruleSet := alerts.Rules()
	if choice.Core {
		shipped = core
		ruleSet = alerts.Core()
		if loaded, err = alertsIn(ruleSet); err != nil {
			return nil, err
		}
	}

	ours, err := choice.Delivery.entries(theirs, loaded, choice.Core)
	if err != nil {
		return nil, err
	}
	ours.add(&yaml.Node{Kind: yaml.MappingNode}, discardReceiver)
	ours.routes = append(ours.routes, ourRoutes(all, choice)...)
	for _, name := range ours.names {
		if r := theirs.receiver(name); r != nil {
			return nil, fmt.Errorf("line %d: the receiver name %q is reserved for Quorate: rename or remove this receiver", r.Line, name)
		}
	}
	if err := errors.Join(theirs.checkRoutedReceivers(ours.names...), theirs.checkChosen(choice)); err != nil {
		return nil, err
	}

	// Alertmanager resolves a relative path from the directory of its configuration.
	r := &Result{Templates: theirs.neededTemplates(ours)}
	for _, file := range r.Templates {
		ours.templates = append(ours.templates, path.Join(cmp.Or(mountedAt, choice.Bundle, "quorate"), file))
	}
	blocks, err := ourBlocks(shipped, all, choice, ours)
	if err != nil {
		return nil, err
	}
	if r.Text, err = yamledit.Merge(text, blocks...); err != nil {
		return nil, err
	}

	if choice.Sender.Ours, err = rulesIn(ruleSet); err != nil {
		return nil, err
	}
	if choice.Delivery.hasTeams() {
		forTeams, err := rulesIn(alerts.Teams())
		if err != nil {
			return nil, err
		}
		choice.Sender.Ours = append(choice.Sender.Ours, forTeams...)
	}
	if r.Losses, err = choice.Sender.Losses(theirs.root); err != nil {
		return nil, err
	}
	for _, loss := range r.Losses {
		r.Warnings = append(r.Warnings, loss.String())
	}

	if pasted > 0 {
		r.Notes = append(r.Notes, "Commented out and replaced: "+human.Count(pasted, "inhibition rule")+" from the example of Quorate.")
	}
	if choice.Delivery != nil {
		return r, r.describe(example, loaded, choice)
	}

	if ours.templates != nil {
		r.Notes = append(r.Notes, "Alertmanager must be able to read "+strings.Join(ours.templates, ", ")+
			". Otherwise a message about Quorate's alerts can be empty, or too long for the service.")
	}
	if names := theirs.withDefaultMail(); names != nil {
		r.Notes = append(r.Notes, "The mails of "+quoted(names)+" keep Alertmanager's default text. For short mails, "+
			"add these settings to their email_configs, and run this command again:\n"+shortMail)
	}
	if choice.Core {
		r.Notes = append(r.Notes, "The bundle has the core alerts, so the file gets only their inhibition rules.")
	}
	return r, r.describe(example, loaded, choice)
}

// entries are what Quorate adds to the lists of the user's file, apart from the inhibition rules.
type entries struct {
	templates []string
	routes    []*yaml.Node
	receivers []*yaml.Node
	names     []string // of the receivers
}

// add adds a receiver, and gives it a name.
func (e *entries) add(receiver *yaml.Node, name string) {
	receiver.Content = slices.Insert(receiver.Content, 0, yamledit.String("name"), yamledit.String(name))
	e.receivers = append(e.receivers, receiver)
	e.names = append(e.names, name)
}

// neededTemplates returns the template files of a bundle that the user's receivers or ours use.
func (c config) neededTemplates(ours entries) (files []string) {
	for _, d := range amtemplate.Defaults() {
		if slices.ContainsFunc(yamledit.Items(c.root, "receivers"), d.IsUsedBy) {
			files = append(files, d.Path())
		}
	}
	if c.callsOurTemplates() || templateCall.MatchString(yamledit.Canonical(yamledit.Sequence(ours.receivers...))) {
		files = append(files, amtemplate.Path)
	}
	return files
}

// ourBlocks returns the blocks to add to the user's file: template files, routes, inhibition rules, and receivers.
// shipped is the file with the inhibition rules.
func ourBlocks(shipped *yaml.Node, all []alert, choice Choice, ours entries) (blocks []yamledit.Block, err error) {
	inhibitions, inhibitionsErr := ourInhibitions(shipped, all)
	note, noteErr := choice.note()
	if err := errors.Join(inhibitionsErr, noteErr); err != nil {
		return nil, err
	}

	for _, part := range []struct {
		block yamledit.Block
		items []*yaml.Node
	}{
		// Our template files come first: a later definition wins, so the user's own default texts stay in effect.
		{yamledit.Block{Path: []string{"templates"}, First: true, Pinned: true}, flowList(ours.templates...).Content},
		{yamledit.Block{Path: []string{"route", "routes"}, First: true, Note: note}, ours.routes},
		{yamledit.Block{Path: []string{"inhibit_rules"}}, inhibitions},
		{yamledit.Block{Path: []string{"receivers"}}, ours.receivers},
	} {
		if len(part.items) == 0 {
			continue
		}
		if part.block.Items, err = yamledit.Encode(yamledit.Sequence(part.items...)); err != nil {
			return nil, err
		}
		if choice.Delivery != nil {
			part.block.By = yamledit.ByConnect
		}
		blocks = append(blocks, part.block)
	}
	return blocks, nil
}

// describe adds notes and warnings about what the user's routes do with Quorate's alerts.
func (r *Result) describe(example config, all []alert, choice Choice) error {
	root, err := yamledit.Parse(r.Text)
	if err != nil {
		return err
	}
	tree, err := amroute.Read(yamledit.Get(root, "route"))
	if err != nil {
		return err
	}
	withoutTeamRoutes(tree)
	merged := config{root, tree}

	r.describeRoutes(merged, all, "critical", choice)
	r.describeRoutes(merged, all, "warning", choice)
	r.IsSilent = !slices.ContainsFunc(merged.possibleRoutes(withSeverity(all, "critical")), merged.isReal)
	r.NeedsLastRoute = choice.Delivery.losesDefaultReceiver(merged, all)
	waits := example
	if choice.Core {
		if waits, err = readFirstExample(); err != nil {
			return err
		}
	}
	r.Warnings = slices.Concat(r.Warnings, delayWarnings(merged, all), groupWaitWarnings(merged, waits, all), choice.Delivery.teamWarnings(merged))
	return nil
}

// Remove returns text without what Merge has added. original is the file before the first merge, or nil.
func Remove(text, original []byte) ([]byte, error) {
	theirs, err := readConfig(text)
	if err != nil {
		return nil, err
	}
	if err := theirs.checkRoutedReceivers(); err != nil {
		return nil, err
	}
	if yamledit.HasBlocks(text) && theirs.callsOurTemplates() && !theirs.listsOurTemplates() {
		return nil, errors.New("your receivers call templates of Quorate, and would fail without them: " +
			"remove these calls, or keep a copy of quorate.tmpl and list it by that name below `templates`")
	}
	return yamledit.Remove(text, original, "inhibit_rules", []string{"templates"}, []string{"route", "routes"}, []string{"receivers"})
}
