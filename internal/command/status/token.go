package status

import (
	"time"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/text/human"
)

// OfTokenExporter returns the verdict of an exporter with a token, which runs as unit. name is that of its cluster, which the answer lacks
// while no node answers. The report lacks the fields of the JSON output that describe nodes, HA and Ceph.
func OfTokenExporter(a nodestatus.Answer, name, unit string) *Report {
	r := reportOf(a)
	r.At = r.At.In(time.Local)
	r.Cluster = name
	r.Answers = []cluster.Answer{}
	r.Pager = nil
	r.unit = unit
	r.Monitoring = a.Monitoring

	// No node can be asked instead, so a gap must show in the headline and in the exit code.
	r.NotRead = a.NotRead
	r.Unknown = append(r.Unknown, a.Gaps...)
	if a.UnknownLoss != "" {
		r.Unknown = append(r.Unknown, "whether the cluster survives the loss of a node: "+a.UnknownLoss)
	}
	if a.UnreadDisks != nil {
		r.NotRead = append(r.NotRead, "the disks of "+human.ShortList(a.UnreadDisks)+", so far")
	}
	return r
}

// gaps returns why an exporter with a token can miss a problem.
func (r *Report) gaps() []string {
	if r.unit == "" {
		return nil
	}
	return r.answer.Gaps
}
