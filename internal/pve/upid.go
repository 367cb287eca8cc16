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
}

// ParseUPID reads UPID:NODE:PID:PSTART:STARTTIME:TYPE:ID:USER: with hexadecimal numbers.
func ParseUPID(s string) (UPID, error) {
	const node, startTime, taskType, id = 1, 4, 5, 6 // indexes of the fields
	f := strings.SplitN(s, ":", 9)
	if len(f) < 9 || f[0] != "UPID" || f[node] == "" || f[taskType] == "" || len(f[startTime]) != 8 {
		return UPID{}, fmt.Errorf("%.120q is not a task ID (UPID)", s)
	}
	start, err := strconv.ParseUint(f[startTime], 16, 32)
	if err != nil {
		return UPID{}, fmt.Errorf("%.120q is not a task ID (UPID): start time: %w", s, err)
	}
	return UPID{Node: f[node], Type: TaskType(f[taskType]), ID: f[id], Start: time.Unix(int64(start), 0)}, nil
}
