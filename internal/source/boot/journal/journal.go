// Package journal has the arguments of journalctl and the parsers of its output. It runs no program: the caller chooses where
// journalctl runs, and limits its time and output.
//
// The texts are as the journal has them. They can contain secrets and control characters.
package journal

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"time"
)

// An Entry is one message of the journal.
type Entry struct {
	Time    time.Time     // by the clock of the node
	Uptime  time.Duration // the time since the boot, which does not jump when the clock is set
	Boot    string        // ID of the boot
	Cursor  string        // the position of the entry in the journal
	Program string        // the name that the sender gave itself
	PID     int           // 0 if unknown
	Kernel  bool          // the entry is from the kernel; journald sets this, so a program cannot forge it
	Root    bool          // the sender ran as root; journald sets this, so a program cannot forge it
	Unit    string        // for a message of systemd, the unit that it is about
	Message string
	File    string // for a message of systemd-pstore, the content of the saved record
}

// command returns a journalctl command with args, and with the output format that Parse reads. It needs --all, because journalctl
// otherwise prints null for a field of more than 4096 bytes.
func command(args ...string) []string {
	return append([]string{"journalctl", "--quiet", "--no-pager", "--all", "--output=json",
		"--output-fields=MESSAGE,SYSLOG_IDENTIFIER,_COMM,_PID,_UID,_TRANSPORT,UNIT,FILE"}, args...)
}

// A Priority is a syslog level. As a filter, it selects the entries of this level and of all more important levels.
type Priority string

// The priorities.
const (
	Warning Priority = "warning"
	Debug   Priority = "debug"
)

// Period returns the command for the entries of a period, newest first. The period is widened to whole seconds.
func Period(from, to time.Time, least Priority) []string {
	args := []string{"--reverse", "--since=@" + strconv.FormatInt(max(from.Unix(), 0), 10), "--until=@" + strconv.FormatInt(to.Unix()+1, 10)}
	// Debug means all entries, so it gets no filter: --priority=debug would drop the entries that have no priority.
	if least != Debug {
		args = append(args, "--priority="+string(least))
	}
	return command(args...)
}

// EndOfBoot returns the command for the last entries of a boot, newest first.
func EndOfBoot(id string, entries int) []string {
	return command("--reverse", "--lines="+strconv.Itoa(entries), "_BOOT_ID="+id)
}

// StartOfBoot returns the command for the entries of the kernel and of systemd-pstore in a boot, oldest first. These entries show the
// panics and hardware errors that the firmware has saved from the previous boot.
func StartOfBoot(id string) []string {
	return command("_BOOT_ID="+id, "_TRANSPORT=kernel", "+", "_BOOT_ID="+id, "SYSLOG_IDENTIFIER=systemd-pstore")
}

// A field is the value of a journal field as text. In its JSON, journalctl writes a string, or null, or an array of bytes if the value is
// not printable. If an entry has the field several times, journalctl writes an array of values, which are joined with newlines here.
type field string

func (f *field) UnmarshalJSON(data []byte) error {
	if data[0] != '[' {
		return json.Unmarshal(data, (*string)(f))
	}
	if first := bytes.TrimSpace(data[1:])[0]; first >= '0' && first <= '9' { // an array of bytes
		var raw []byte
		err := json.Unmarshal(data, &raw)
		*f = field(raw)
		return err
	}

	var several []field
	if err := json.Unmarshal(data, &several); err != nil {
		return err
	}
	texts := make([]string, len(several))
	for i, text := range several {
		texts[i] = string(text)
	}
	*f = field(strings.Join(texts, "\n"))
	return nil
}

type record struct {
	Realtime   int64 `json:"__REALTIME_TIMESTAMP,string"`
	Monotonic  int64 `json:"__MONOTONIC_TIMESTAMP,string"`
	Boot       field `json:"_BOOT_ID"`
	Cursor     field `json:"__CURSOR"`
	Identifier field `json:"SYSLOG_IDENTIFIER"`
	Comm       field `json:"_COMM"`
	PID        field `json:"_PID"`
	UID        field `json:"_UID"`
	Transport  field `json:"_TRANSPORT"`
	Unit       field `json:"UNIT"`
	Message    field `json:"MESSAGE"`
	File       field `json:"FILE"`
}

// Parse reads the output of journalctl. It returns the entries in the order of the output, and the number of lines that are no valid
// entry.
func Parse(output string) (entries []Entry, damaged int) {
	for line := range strings.Lines(output) {
		if e, ok := ParseLine([]byte(line)); ok {
			entries = append(entries, e)
		} else {
			damaged++
		}
	}
	return entries, damaged
}

// ParseLine reads one line of the output, and reports whether it is an entry.
func ParseLine(line []byte) (Entry, bool) {
	var r record
	if err := json.Unmarshal(line, &r); err != nil || r.Realtime <= 0 {
		return Entry{}, false
	}

	pid, _ := strconv.Atoi(string(r.PID)) // entries of the kernel have no PID, and get 0
	return Entry{
		Time:    time.UnixMicro(r.Realtime).UTC(),
		Uptime:  time.Duration(r.Monotonic) * time.Microsecond,
		Boot:    string(r.Boot),
		Cursor:  string(r.Cursor),
		Program: string(cmp.Or(r.Identifier, r.Comm)),
		PID:     pid,
		Kernel:  r.Transport == "kernel",
		Root:    r.UID == "0",
		Unit:    string(r.Unit),
		Message: string(r.Message),
		File:    string(r.File),
	}, true
}

// A Boot is the part of the journal between two starts of a machine.
type Boot struct {
	ID          string
	First, Last time.Time // the times of the first and the last entry
}

// ListBoots returns the command whose output ParseBoots reads. It needs systemd 251 or later.
func ListBoots() []string {
	return []string{"journalctl", "--quiet", "--no-pager", "--list-boots", "--output=json"}
}

// ParseBoots returns the boots, oldest first. An output without any boot is an error.
func ParseBoots(output string) ([]Boot, error) {
	var rows []struct {
		ID    string `json:"boot_id"`
		First int64  `json:"first_entry"`
		Last  int64  `json:"last_entry"`
	}
	if err := json.Unmarshal([]byte(output), &rows); err != nil || len(rows) == 0 {
		return nil, errors.New("`journalctl --list-boots` lists no boot: check `systemctl status systemd-journald`")
	}
	boots := make([]Boot, len(rows))
	for i, r := range rows {
		boots[i] = Boot{ID: r.ID, First: time.UnixMicro(r.First).UTC(), Last: time.UnixMicro(r.Last).UTC()}
	}
	return boots, nil
}
