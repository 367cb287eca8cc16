package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

const (
	day             = 24 * time.Hour
	oldSnapshotDays = 30
	// maxSnapshotLines limits the guests in the text, so that they do not push the risks off the screen.
	maxSnapshotLines = 10
	snapshotsTimeout = 20 * time.Second
)

// An OldSnapshot is a snapshot of a guest that may have been forgotten.
type OldSnapshot struct {
	Guest     string    `json:"guest"` // such as vm:100
	GuestName string    `json:"guestName,omitempty"`
	Name      string    `json:"name"`
	Taken     time.Time `json:"taken"`
}

// listOldSnapshots sets OldSnapshots or SnapshotsNotRead. shell is that of a node with quorum.
func (r *Report) listOldSnapshots(ctx context.Context, shell nodes.Shell, guests []pve.Guest) {
	ctx, cancel := context.WithTimeout(ctx, snapshotsTimeout)
	defer cancel()
	all, err := nodes.ReadGuestSnapshots(ctx, shell)
	if err != nil {
		r.SnapshotsNotRead = plaintext.Line(err.Error())
		return
	}

	guestNames := map[pve.GuestID]string{}
	for _, g := range guests {
		guestNames[g.ID()] = g.Name
	}

	slices.SortStableFunc(all, func(a, b nodes.GuestSnapshot) int {
		return cmp.Or(a.Taken.Compare(b.Taken), cmp.Compare(a.Guest.VMID, b.Guest.VMID))
	})
	for _, s := range all {
		if r.At.Sub(s.Taken) > oldSnapshotDays*day {
			old := OldSnapshot{Guest: s.Guest.String(), GuestName: guestNames[s.Guest], Name: s.Name, Taken: s.Taken}
			r.OldSnapshots = append(r.OldSnapshots, old)
		}
	}
}

// writeOldSnapshots writes the oldest snapshot of each guest, and counts its other old ones.
func (r *Report) writeOldSnapshots(b *strings.Builder) {
	if r.SnapshotsNotRead != "" {
		fmt.Fprintf(b, "\nOld snapshots could not be listed: %s\n", r.SnapshotsNotRead)
	}
	if len(r.OldSnapshots) == 0 {
		return
	}

	var oldest []OldSnapshot
	counts := map[string]int{}
	for _, s := range r.OldSnapshots {
		if counts[s.Guest] == 0 {
			oldest = append(oldest, s)
		}
		counts[s.Guest]++
	}

	fmt.Fprintf(b, "\nSnapshots older than %d days (not counted as a risk)\n", oldSnapshotDays)
	for _, s := range oldest[:min(len(oldest), maxSnapshotLines)] {
		fmt.Fprintf(b, "  %s%s: %q, %d days old", s.Guest, operation.Brackets(s.GuestName), s.Name, r.At.Sub(s.Taken)/day)
		if more := counts[s.Guest] - 1; more > 0 {
			fmt.Fprintf(b, ", and %d more", more)
		}
		b.WriteString("\n")
	}
	if more := len(oldest) - maxSnapshotLines; more > 0 {
		fmt.Fprintf(b, "  and %s; `-o json` lists all\n", human.Count(more, "other guest"))
	}
	b.WriteString("A snapshot uses more space as its guest writes. Remove those that you no longer need in the guest's panel Snapshots.\n")
}
