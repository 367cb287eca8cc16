package watch

import (
	"bytes"
	"context"
	"strings"

	"github.com/quorate/quorate/internal/pve"
)

// stopModeLine is in the log of a backup for each guest that it saves in the mode "stop".
const stopModeLine = "INFO: backup mode: stop"

// isBackupLine reports whether a line in the log of a backup is about its command, a guest, its shutdown, or its lack of disks.
func isBackupLine(line []byte) bool {
	switch {
	case bytes.HasPrefix(line, []byte("INFO: starting new")), bytes.Contains(line, []byte("Backup of VM")):
		return true
	case bytes.HasPrefix(line, []byte(stopModeLine)), bytes.HasPrefix(line, []byte("INFO: status = stopped")):
		return true
	case bytes.HasPrefix(line, []byte(noDisksLine)):
		return true
	}
	return false
}

// A partialLog is what has been read of the log of a backup through the API. One that lists each saved file can need several reads.
type partialLog struct {
	lines int
	kept  string // the lines for which isBackupLine is true
}

// continued returns the log with its next lines. With an error, it has those that have arrived before. Proxmox VE answers for a log that it
// has removed with a line of text, not an error.
func (p partialLog) continued(ctx context.Context, api pve.API, node, upid string) (partialLog, error) {
	lines, err := pve.ReadTaskLines(ctx, api, node, upid, p.lines)

	var kept strings.Builder
	for _, line := range lines {
		if isBackupLine([]byte(line)) {
			kept.WriteString(line + "\n")
		}
	}
	return partialLog{lines: p.lines + len(lines), kept: p.kept + kept.String()}, err
}
