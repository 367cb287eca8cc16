package pve

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// A UPID has the parts of the ID of a task.
type UPID struct {
	Node  string
	Type  TaskType
	ID    string // of the guest, or ""
	Start time.Time
	// Uptime is the time from the boot of the node to the start of the task. It is 0 if that is not a number.
	Uptime time.Duration
}

// clockTick is the unit of the start time in /proc/PID/stat.
const clockTick = 10 * time.Millisecond

// ParseUPID reads UPID:NODE:PID:PSTART:STARTTIME:TYPE:ID:USER: with hexadecimal numbers.
func ParseUPID(s string) (UPID, error) {
	const node, processStart, startTime, taskType, id = 1, 3, 4, 5, 6 // indexes of the fields
	f := strings.SplitN(s, ":", 9)
	if len(f) < 9 || f[0] != "UPID" || f[node] == "" || f[taskType] == "" || len(f[startTime]) != 8 {
		return UPID{}, fmt.Errorf("%.120q is not a task ID (UPID)", s)
	}
	start, err := strconv.ParseUint(f[startTime], 16, 32)
	if err != nil {
		return UPID{}, fmt.Errorf("%.120q is not a task ID (UPID): start time: %w", s, err)
	}

	u := UPID{Node: f[node], Type: TaskType(f[taskType]), ID: f[id], Start: time.Unix(int64(start), 0)}
	if ticks, err := strconv.ParseUint(f[processStart], 16, 36); err == nil { // it has a ninth digit after 497 days
		u.Uptime = time.Duration(ticks) * clockTick
	}
	return u, nil
}
