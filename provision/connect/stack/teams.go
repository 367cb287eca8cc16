package stack

import (
	"context"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/bundle/ammerge"
	"github.com/quorate/quorate/internal/notify"
	"github.com/quorate/quorate/internal/pager"
	"github.com/quorate/quorate/internal/prom"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/metricname"
)

// teamsFile is our copy of alerts.TeamsFile. The user can have another under that name.
const teamsFile = "quorate-teams.yaml"

func (s *Stack) hasTeams() bool { return slices.ContainsFunc(s.addresses(), notify.Address.IsForTeam) }

// administratorGets reports whether an address gets all messages of a receiver, page or day.
func (s *Stack) administratorGets(receiver string) bool {
	return slices.ContainsFunc(s.addresses(), func(a notify.Address) bool { return slices.Contains(a.Receivers(), receiver) })
}

// teamRules returns the rule file that tells the teams of a fault of a node, a storage or the cluster.
func (s *Stack) teamRules() ([]byte, error) {
	if s.want.BundleDir == "" {
		return fs.ReadFile(alerts.Teams(), alerts.TeamsFile)
	}
	text, err := s.readConfig(s.prometheus)
	if err != nil {
		return nil, err
	}
	merged, err := s.mergeBundle(text) // it chooses the names of the metrics
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.prometheus.config, err)
	}
	return merged.Settings.TeamRules()
}

// untestedTeams returns the teams with an address for critical alerts that no test message has reached.
func (s *Stack) untestedTeams() (words []string) {
	var known []string
	for _, a := range notify.TeamAddresses(notify.ParseInstalled(strings.Join(s.stored.Addresses, "\n")), pager.PageReceiver) {
		known = append(known, a.URL)
	}

	for _, a := range notify.TeamAddresses(s.addresses(), pager.PageReceiver) {
		word := a.Teams[0].String()
		isUntested := !slices.Contains(known, a.URL) || slices.Contains(s.stored.UntestedTeams, word)
		if isUntested && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return words
}

// describeTeams returns a line for each team with the number of its guests, by which a misspelled tag shows.
func (s *Stack) describeTeams(ctx context.Context, p prom.Client) (text string) {
	for _, team := range notify.TeamsOf(s.addresses()) {
		matchers := strings.Join(ammerge.TeamMatchers(team), ", ")
		guests, err := p.Query(ctx, fmt.Sprintf(`group by (cluster, id) ({__name__=~".*%s", %s})`, metricname.GuestOwnerInfo, matchers), time.Time{})
		switch {
		case err != nil:
			s.m.Log.Debug("the guests of a team are not counted", "err", err)
		case len(guests) == 0:
			text += "Team " + team.String() + ": no running guest. Compare its line with the names in Proxmox VE.\n"
		default:
			text += "Team " + team.String() + ": " + human.Count(len(guests), "running guest") + ".\n"
		}
	}
	return text
}
