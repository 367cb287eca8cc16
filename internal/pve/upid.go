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
	f := strings.SplitN(s, ":", 9)
	if len(f) < 9 || f[0] != "UPID" || f[1] == "" || f[5] == "" || len(f[4]) != 8 {
		return UPID{}, fmt.Errorf("%.120q is not a task ID (UPID)", s)
	}
	start, err := strconv.ParseUint(f[4], 16, 32)
	if err != nil {
		return UPID{}, fmt.Errorf("%.120q is not a task ID (UPID): start time: %w", s, err)
	}
	return UPID{Node: f[1], Type: TaskType(f[5]), ID: f[6], Start: time.Unix(int64(start), 0)}, nil
}
