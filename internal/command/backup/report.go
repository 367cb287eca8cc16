package backup

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/internal/text/plaintext"
)

// A BackupReport is the result of a Backup.
type BackupReport struct {
	Archive string    `json:"archive"`
	Cluster string    `json:"cluster"`
	At      time.Time `json:"at"`
	Bytes   int64     `json:"bytes"`
	Files   int       `json:"files"`
	Missing []string  `json:"missing,omitempty"` // parts that could not be read, with the reason
	Removed []string  `json:"removed,omitempty"` // older archives
	Noted   bool      `json:"noted"`             // the time of the backup was written to /etc/pve for the exporters

	// WithoutQuorum is the node from which /etc/pve was read, if that node had no quorum.
	WithoutQuorum string `json:"withoutQuorum,omitempty"`
}

// OK reports whether the backup is complete.
func (r *BackupReport) OK() bool { return len(r.Missing) == 0 }

// Text returns the report for people.
func (r *BackupReport) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "created %s: %s, %s, verified\n", r.Archive, human.Count(r.Files, "file"), human.Size(r.Bytes))
	if r.WithoutQuorum != "" {
		fmt.Fprintf(&b, "WARNING: /etc/pve was read from %s, which has no quorum\n", plaintext.Line(r.WithoutQuorum))
	}
	for _, m := range r.Missing {
		fmt.Fprintf(&b, "MISSING: %s\n", plaintext.Line(m))
	}
	if !r.OK() {
		b.WriteString("the archive is incomplete, so no older archive was removed\n")
		b.WriteString("Next step: correct the cause, then run this command again\n")
	} else if !r.Noted {
		b.WriteString("WARNING: cannot write the time of this backup to /etc/pve, so the alert ClusterBackupOld can fire\n")
	}
	if len(r.Removed) > 0 {
		fmt.Fprintf(&b, "removed old archives: %s\n", strings.Join(r.Removed, ", "))
	}
	return b.String()
}
