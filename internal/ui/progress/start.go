package progress

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/text/human"
)

// A Start is the start of a cluster after `quorate shutdown`, as the nodes show it. A record cannot say that: it needs quorum.
type Start struct {
	Node    string   // a node that has booted, and has not started its guests yet
	Quorate bool     // the cluster has quorum
	Missing []string // the nodes that do not answer
}

// ShowStart puts the start before the other operations. It leaves out a shutdown that has stopped reporting, which is its normal end.
func ShowStart(all []Operation, s Start) []Operation {
	o := Operation{Command: string(Shutdown), State: Starting, Host: s.Node, Text: "the cluster starts after `quorate shutdown`"}
	if !s.Quorate {
		o.Text += ", and waits for quorum"
	}

	switch {
	case len(s.Missing) > 0:
		o.Details = append(o.Details, "switch on "+strings.Join(s.Missing, ", ")+"; "+human.Plural(len(s.Missing), "it does", "they do")+" not answer yet")
	case !s.Quorate:
		o.Details = append(o.Details, "all nodes answer; if the quorum does not come within a minute, check corosync with `pvecm status`")
	}
	o.Details = append(o.Details, "the guests start by themselves; `journalctl -u quorate-shutdown` on "+s.Node+" has the details")

	others := slices.DeleteFunc(slices.Clone(all), func(other Operation) bool {
		command, _, _ := strings.Cut(other.Command, " ")
		return command == string(Shutdown) && other.State == Silent
	})
	return append([]Operation{o}, others...)
}
