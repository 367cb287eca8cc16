package op

import (
	"strconv"

	"github.com/quorate/quorate/internal/pve"
)

// RecordPath returns the file in which a job keeps its record between two runs.
func RecordPath(name string) string { return pve.DefaultFilesRoot + "/priv/quorate-" + name + ".json" }

// OSDRecordName returns the name of the record of `osd replace` for an OSD.
func OSDRecordName(id int) string { return "osd-" + strconv.Itoa(id) }
