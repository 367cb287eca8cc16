package statuspage

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
)

// maxOpenExcuses is the number of excuses above which the header folds their list.
const maxOpenExcuses = 8

// A normalView is what the header shows of the user's alerts file.
type normalView struct {
	RuleKeys ruleKeysView
	state    cluster.State
	Excuses  []cluster.Excuse
	Faults   []string // those that the file excuses
}

func newNormalView(s cluster.State) normalView {
	return normalView{state: s, Excuses: s.ListExcuses(), Faults: verdict.ExcusedFaults(s)}
}

// Path returns that of the file, or "" if the exporter has none.
func (n normalView) Path() string { return n.state.Normal.Path }

// A normalHint has the change that makes one warning normal.
type normalHint struct {
	normal.Offer
	ID      string
	Command string // to run in place of the Offer
	Path    string
	Hidden  string // see normal.Settings
}

// Hint returns nil if the line is no warning that can be normal.
func (n normalView) Hint(l headerLine) *normalHint {
	settings := n.state.Normal
	if settings.Path == "" && settings.Hidden == "" {
		return nil
	}
	offer, command := verdict.NormalOffer(n.state, l.Problem), verdict.MuteCommand(n.state, l.Problem)
	if offer == (normal.Offer{}) && command == "" {
		return nil
	}

	id := strings.Join(strings.Fields("normal "+string(l.Code)+" "+l.Subject+" "+l.Object), "-")
	return &normalHint{Offer: offer, ID: id, Command: command, Path: settings.Path, Hidden: settings.Hidden}
}

// IsOpen reports whether the list of excuses is unfolded at first.
func (n normalView) IsOpen() bool {
	return len(n.Excuses) <= maxOpenExcuses || slices.ContainsFunc(n.Excuses, func(e cluster.Excuse) bool { return e.MatchesNothing })
}

// AreFaultsOpen reports whether the list of excused faults is unfolded at first.
func (n normalView) AreFaultsOpen() bool { return len(n.Faults) <= maxOpenExcuses }
