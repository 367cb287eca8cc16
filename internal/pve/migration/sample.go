package migration

import (
	"slices"

	"github.com/quorate/quorate/internal/pve"
)

// A Sample is the state of a running migration as QEMU reports it to the exporter on the source node.
type Sample struct {
	VMID                   int
	Source                 string
	Pass                   int     // the number of the current pass over the memory; the first is 1
	Sent, Total, Remaining int64   // bytes
	Rate, DirtyRate        float64 // bytes per second
	Converges              *bool
}

// WithSamples returns the migrations with the facts that only a sample has: the pass, the memory that remains, and whether the migration
// converges. A sample that belongs to none of the migrations is added as a new one.
func WithSamples(all []Progress, samples []Sample, c Cluster) []Progress {
	all = slices.Clone(all)
	for _, s := range samples {
		i := slices.IndexFunc(all, func(p Progress) bool { return p.Guest.VMID == s.VMID && p.Source == s.Source })
		if i < 0 {
			g, _ := c.Guest(s.VMID)
			sent := Transfer{Sent: s.Sent, Total: s.Total, Rate: s.Rate}
			withoutTask := Progress{Guest: pve.IDOfVM(s.VMID), Name: g.Name, Source: s.Source, Phase: Memory, Transfer: sent}
			all = append(all, s.refine(withoutTask))
		} else if all[i].sendsMemory() {
			all[i] = s.refine(all[i])
		}
	}
	return all
}

// refine returns p, which comes from the task log, with the facts of the sample added.
func (s Sample) refine(p Progress) Progress {
	p.Remaining = s.Remaining
	diverges := s.Converges != nil && !*s.Converges
	if diverges || !p.Troubled() { // if the log shows trouble, a single sample that converges does not override it
		p.Converges = s.Converges
	}
	if diverges && s.Rate <= 0 { // the transfer has stalled; the log gets no line then, so its last rate is outdated
		p.Rate = 0
		p.Left = 0
	}

	if s.Pass > 1 || p.Sent > p.Total {
		p.Phase = Changes
		p.Left = 0
	}
	if p.Phase == Changes && p.Converges != nil && *p.Converges {
		// The sample can be older than the log. Its age is the time needed for the bytes that the log reports beyond those of the sample.
		// Subtract that age from the time that was left at the sample.
		sampleAge := secondsFor(p.Sent-s.Sent, s.Rate)
		leftAtSample := secondsFor(s.Remaining, s.Rate-s.DirtyRate)
		p.Left = max(leftAtSample-sampleAge, 0)
	}
	return p
}
