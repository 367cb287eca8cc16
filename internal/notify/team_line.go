package notify

import (
	"errors"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/lazyregexp"
)

// A Team has the guests with a tag, or those in a resource pool. The zero value stands for the administrator, who gets all alerts.
type Team struct {
	Tag, Pool string // one of them is set; the tag is in lower case, because Proxmox VE ignores its case
	Cluster   string // "" for all clusters
}

// The names that Proxmox VE accepts.
var (
	tagName     = lazyregexp.New(`^[A-Za-z0-9_][A-Za-z0-9_.+-]{0,99}$`)
	poolName    = lazyregexp.New(`^[A-Za-z0-9_.-]{1,100}(/[A-Za-z0-9_.-]{1,100}){0,2}$`)
	clusterName = lazyregexp.New(`^[A-Za-z0-9_.-]{1,100}$`)
)

// ErrPagersHaveNoTeams refuses the line of a team for the pagers, whose alerts lack the tags and the pool of a guest.
var ErrPagersHaveNoTeams = errors.New("the pagers cannot send to a team: remove each line with tag: or pool:, or use `quorate connect`")

// String returns the word for the team in a notify file, such as tag:web@lab. It is "" for the administrator.
func (t Team) String() (word string) {
	switch {
	case t.Tag != "":
		word = "tag:" + t.Tag
	case t.Pool != "":
		word = "pool:" + t.Pool
	}
	if t.Cluster != "" {
		word += "@" + t.Cluster
	}
	return word
}

func isTeamWord(word string) bool {
	word = strings.ToLower(word)
	return strings.HasPrefix(word, "tag:") || strings.HasPrefix(word, "pool:")
}

// parseTeam parses a word for which isTeamWord is true. Its error does not quote the word, which can run into a secret.
func parseTeam(word string) (Team, error) {
	kind, rest, _ := strings.Cut(word, ":")
	name, cluster, hasCluster := strings.Cut(rest, "@")
	isTag := strings.EqualFold(kind, "tag")

	switch {
	case isTag && !tagName.MatchString(name):
		return Team{}, errors.New("write one tag, a space and the address, as in tag:web ADDRESS; a tag has only letters, digits and the signs . _ - +")
	case !isTag && !poolName.MatchString(name):
		return Team{}, errors.New("write one pool, a space and the address, as in pool:shop ADDRESS; a pool has only letters, digits and the signs . _ - /")
	case hasCluster && !clusterName.MatchString(cluster):
		return Team{}, errors.New("write the name of a cluster after the @ of a team, as in tag:web@lab ADDRESS")
	case isTag:
		return Team{Tag: strings.ToLower(name), Cluster: cluster}, nil
	}
	return Team{Pool: name, Cluster: cluster}, nil
}

// IsForTeam reports whether the address gets only the alerts about the guests of a team.
func (a Address) IsForTeam() bool { return a.Team != Team{} }

// WithoutTeams returns the addresses for a pager: the line of a team has a Problem, and gets no message.
func WithoutTeams(all []Address) []Address {
	all = slices.Clone(all)
	for i, a := range all {
		if a.IsForTeam() {
			all[i].problem = ErrPagersHaveNoTeams.Error()
		}
	}
	return all
}

// A TeamAddress is one chat, topic or mailbox, with all teams whose lines name it.
type TeamAddress struct {
	URL   string
	Teams []Team // sorted
}

// TeamAddresses returns where the teams get the messages of a receiver, page or day. So that no alert arrives twice, it leaves out an
// address that gets these messages as that of the administrator.
func TeamAddresses(all []Address, receiver string) (found []TeamAddress) {
	var identities []string
	byIdentity := map[string]TeamAddress{}
	for _, line := range all {
		if line.For != "" && line.For != receiver {
			continue
		}
		for _, a := range line.Split() {
			id := a.identity()
			known, isKnown := byIdentity[id]
			if !isKnown {
				identities = append(identities, id)
			}
			byIdentity[id] = TeamAddress{URL: a.URL, Teams: append(known.Teams, a.Team)}
		}
	}

	for _, id := range identities {
		a := byIdentity[id]
		if !slices.Contains(a.Teams, Team{}) {
			a.Teams = distinctTeams(a.Teams)
			found = append(found, a)
		}
	}
	return found
}

// TeamsOf returns the teams of some addresses, sorted.
func TeamsOf(all []Address) (teams []Team) {
	for _, a := range all {
		if a.IsForTeam() {
			teams = append(teams, a.Team)
		}
	}
	return distinctTeams(teams)
}

func distinctTeams(all []Team) []Team {
	slices.SortFunc(all, func(a, b Team) int { return strings.Compare(a.String(), b.String()) })
	return slices.Compact(all)
}
