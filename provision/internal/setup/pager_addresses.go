package setup

import (
	"errors"
	"fmt"
	"slices"

	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/pager/install"
	"github.com/quorate/quorate/provision/internal/op"
)

// pagerAddresses returns where the pagers send messages and heartbeats. The two are independent: if the flags or the cluster file give
// addresses for one, these replace its installed addresses. Otherwise the installed ones stay.
func pagerAddresses(o *op.Op) ([]notify.Address, error) {
	p := o.Want().Monitoring.Pager
	endsHeartbeat := p.Heartbeat == notify.NoHeartbeat
	if endsHeartbeat {
		p.Heartbeat = ""
	}
	given, err := notify.Addresses(p.Notify, p.Heartbeat, o.Files.Read)
	if err != nil {
		return nil, fmt.Errorf("addresses for alerts: %w", err)
	}
	if slices.ContainsFunc(given, notify.Address.IsForTeam) {
		return nil, fmt.Errorf("addresses for alerts: %w", notify.ErrPagersHaveNoTeams)
	}
	hasMessages := slices.ContainsFunc(given, getsMessages)
	hasHeartbeat := slices.ContainsFunc(given, notify.Address.IsHeartbeat)
	if endsHeartbeat && hasHeartbeat {
		return nil, errors.New("the heartbeat is set to none, but a file with addresses has one: remove its line that begins with heartbeat")
	}

	installed, err := readInstalledAddresses(o)
	if err != nil {
		return nil, err
	}
	var messages, heartbeats []notify.Address
	if !hasMessages {
		if messages, err = commonAddresses(installed, getsMessages); err != nil {
			return nil, op.Advise(err, "", "run `quorate pager install` with --notify for each address that you want to keep")
		}
	}
	if !hasHeartbeat && !endsHeartbeat {
		if heartbeats, err = commonAddresses(installed, notify.Address.IsHeartbeat); err != nil {
			return nil, op.Advise(err, "", "run `quorate pager install` with --heartbeat for the URL that you want to keep")
		}
	}

	// If nothing changes, keep the order of the installed lines. A new order would restart the pagers, and give the addresses new numbers.
	all := slices.Concat(messages, given, heartbeats)
	for _, on := range installed {
		if haveSameAddresses(all, on.addresses) {
			return on.addresses, nil
		}
	}
	return all, nil
}

func getsMessages(a notify.Address) bool { return !a.IsHeartbeat() }

// installedAddresses is the content of pager.NotifyFile on a node.
type installedAddresses struct {
	node      string
	addresses []notify.Address
}

// readInstalledAddresses reads the addresses of the pagers that this run installs. If they have none yet, it reads those of the other
// pagers of the cluster, so that an added pager gets them too.
func readInstalledAddresses(o *op.Op) ([]installedAddresses, error) {
	read := func(o *op.Op, node string) ([]installedAddresses, error) {
		text, err := o.ReadFile(node, pager.NotifyFile)
		on := installedAddresses{node: node}
		for _, a := range notify.ParseInstalled(text) {
			on.addresses = append(on.addresses, a.Upgraded())
		}
		if err != nil || len(on.addresses) == 0 {
			return nil, err
		}
		return []installedAddresses{on}, nil
	}

	installed, err := op.OnNodes(o, o.Want().Monitoring.Pager.Nodes, read)
	if err != nil || len(installed) > 0 {
		return installed, err
	}
	return op.OnNodes(o, o.Names(), read)
}

// commonAddresses returns the installed addresses of one kind. It skips a pager without such an address. If two other pagers differ, it
// returns an error, because there is no way to tell which list is the newer one.
func commonAddresses(installed []installedAddresses, isOfKind func(notify.Address) bool) ([]notify.Address, error) {
	var first installedAddresses
	for _, on := range installed {
		addresses := selectAddresses(on.addresses, isOfKind)
		switch {
		case len(addresses) == 0:
		case first.node == "":
			first = installedAddresses{on.node, addresses}
		case !slices.EqualFunc(first.addresses, addresses, notify.Address.Same):
			return nil, fmt.Errorf("the pagers on %s and %s have different addresses in %s", first.node, on.node, pager.NotifyFile)
		}
	}
	return first.addresses, nil
}

func selectAddresses(all []notify.Address, isOfKind func(notify.Address) bool) (selected []notify.Address) {
	for _, a := range all {
		if isOfKind(a) {
			selected = append(selected, a)
		}
	}
	return selected
}

// haveSameAddresses reports whether two lists differ at most in the position of their heartbeats.
func haveSameAddresses(a, b []notify.Address) bool {
	same := func(isOfKind func(notify.Address) bool) bool {
		return slices.EqualFunc(selectAddresses(a, isOfKind), selectAddresses(b, isOfKind), notify.Address.Same)
	}
	return same(getsMessages) && same(notify.Address.IsHeartbeat)
}

// addressRemovals describes each recipient that the pager of a node loses if it gets the addresses of c.
func addressRemovals(o *op.Op, node string, c install.Config) ([]string, error) {
	installed, err := o.ReadFile(node, pager.NotifyFile)
	return notify.Removals(installed, c.Notify), err
}
