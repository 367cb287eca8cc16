// Package journalsim plays the journal of a node for internal/source/boot/bootwatch: its files, and the calls of journalctl that the watch makes.
// TestLabExporterNamesTheReasonForEachBoot runs the same code on a real journal.
package journalsim

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"testing/fstest"
	"time"
)

const machineID = "0b1c2d3e111142228333444455556666"

// firstNumber has more digits than a float prints without an exponent by default.
const firstNumber = 2_000_000_000

// A Journal has the boots of a node, oldest first. It is not safe for concurrent use.
type Journal struct {
	Volatile bool // it has only the current boot
	Boots    []*Boot
	count    int
}

// A Boot has the entries of one boot.
type Boot struct {
	ID      string
	At      time.Time
	last    time.Time
	entries []entry
}

// An entry has the fields that journalctl writes.
type entry map[string]string

// Boot begins a new boot.
func (j *Journal) Boot(at time.Time) {
	j.count++
	j.Boots = append(j.Boots, &Boot{ID: fmt.Sprintf("%08x%024x", firstNumber+j.count, j.count), At: at})
	j.Unit(at, "sysinit.target", "Reached target sysinit.target - System Initialization.")
}

func (j *Journal) current() *Boot { return j.Boots[len(j.Boots)-1] }

func (j *Journal) add(at time.Time, e entry) {
	b := j.current()
	e["_BOOT_ID"] = b.ID
	e["__CURSOR"] = strconv.Itoa(len(b.entries))
	e["__REALTIME_TIMESTAMP"] = strconv.FormatInt(at.UnixMicro(), 10)
	e["__MONOTONIC_TIMESTAMP"] = strconv.FormatInt(at.Sub(b.At).Microseconds(), 10)
	b.entries = append(b.entries, e)
	b.last = at
}

// Log adds a message of the program "kernel", or of a service of root.
func (j *Journal) Log(at time.Time, program, message string) {
	e := entry{"SYSLOG_IDENTIFIER": program, "MESSAGE": message, "_TRANSPORT": "kernel"}
	if program != "kernel" {
		e["_TRANSPORT"] = "stdout"
		e["_UID"] = "0"
		e["_PID"] = "900"
	}
	j.add(at, e)
}

// Unit adds a message of systemd about a unit.
func (j *Journal) Unit(at time.Time, unit, message string) {
	j.add(at, entry{"SYSLOG_IDENTIFIER": "systemd", "_UID": "0", "_PID": "1", "PRIORITY": "6", "UNIT": unit, "MESSAGE": message})
}

// Fail adds the message of systemd about a unit whose process has crashed.
func (j *Journal) Fail(at time.Time, unit string) {
	j.add(at, entry{"SYSLOG_IDENTIFIER": "systemd", "_UID": "0", "_PID": "1", "UNIT": unit,
		"MESSAGE_ID": "d9b373ed55a64feb8242e02dbe79a49c", "MESSAGE": unit + ": Failed with result 'signal'."})
}

// FailToStart adds the messages of systemd about a unit whose start has failed.
func (j *Journal) FailToStart(at time.Time, unit string) {
	j.Fail(at, unit)
	j.add(at, entry{"SYSLOG_IDENTIFIER": "systemd", "_UID": "0", "_PID": "1", "UNIT": unit,
		"MESSAGE_ID": "be02cf6855d2428ba40df7e9d022f03d", "MESSAGE": "Failed to start " + unit + "."})
}

// Started adds the message of systemd about a unit that has started.
func (j *Journal) Started(at time.Time, unit string) {
	j.add(at, entry{"SYSLOG_IDENTIFIER": "systemd", "_UID": "0", "_PID": "1", "UNIT": unit,
		"MESSAGE_ID": "39f53479d3a045ac8e11786248231fbf", "MESSAGE": "Started " + unit + "."})
}

// Stop adds the first message of `systemctl stop` or `systemctl restart`.
func (j *Journal) Stop(at time.Time, unit string) {
	j.add(at, entry{"SYSLOG_IDENTIFIER": "systemd", "_UID": "0", "_PID": "1", "UNIT": unit,
		"MESSAGE_ID": "de5b426a63be47a7b6ac3eaac82e2f6f", "MESSAGE": "Stopping " + unit + "..."})
}

// Shutdown adds the end of an orderly shutdown.
func (j *Journal) Shutdown(at time.Time) {
	j.Unit(at, "shutdown.target", "Reached target shutdown.target - System Shutdown.")
}

// Pstore adds a record from the boot before, as systemd-pstore logs it.
func (j *Journal) Pstore(at time.Time, record string) {
	j.add(at, entry{"SYSLOG_IDENTIFIER": "systemd-pstore", "_UID": "0", "_PID": "300", "MESSAGE": "PStore dmesg-efi-1 moved", "FILE": record})
}

// Kill adds the kernel's summary of a kill of a guest, such as qemu/100, for lack of memory.
func (j *Journal) Kill(at time.Time, guest string) {
	kind, vmid, _ := strings.Cut(guest, "/")
	task := "/qemu.slice/" + vmid + ".scope,task=kvm"
	if kind == "lxc" {
		task = "/lxc/" + vmid + "/ns/init.scope,task=systemd"
	}
	j.Log(at, "kernel", "oom-kill:constraint=CONSTRAINT_NONE,nodemask=(null),cpuset=/,mems_allowed=0,global_oom,task_memcg="+task+",pid=4711,uid=0")
}

// Open implements fs.FS, from "/".
func (j *Journal) Open(name string) (fs.File, error) {
	files := fstest.MapFS{
		"etc/machine-id":                 {Data: []byte(machineID + "\n")},
		"proc/sys/kernel/random/boot_id": {Data: []byte(j.current().ID + "\n")},
		"proc/stat":                      {Data: fmt.Appendf(nil, "ctxt 1\nbtime %d\nprocesses 1\n", j.current().At.Unix())},
	}
	if !j.Volatile {
		files["var/log/journal/"+machineID+"/system.journal"] = &fstest.MapFile{}
	}
	return files.Open(name)
}

// Run is a bootwatch.Runner.
func (j *Journal) Run(_ context.Context, argv []string, read func(io.Reader) error) error {
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	if slices.Contains(argv, "--list-boots") {
		if err := encoder.Encode(j.list()); err != nil {
			return err
		}
		return read(&out)
	}
	entries, err := j.find(argv[1:])
	for _, e := range entries {
		if err := encoder.Encode(e); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	return read(&out)
}

type listedBoot struct {
	ID    string `json:"boot_id"`
	First int64  `json:"first_entry"`
	Last  int64  `json:"last_entry"`
}

func (j *Journal) list() (all []listedBoot) {
	for _, b := range j.Boots {
		all = append(all, listedBoot{ID: b.ID, First: b.At.UnixMicro(), Last: b.last.UnixMicro()})
	}
	return all
}

// find returns the entries that fit all matches of one group. "+" separates the groups.
func (j *Journal) find(args []string) (found []entry, err error) {
	groups := []entry{{}}
	after, lines := -1, 0
	for _, arg := range args {
		switch name, value, _ := strings.Cut(arg, "="); {
		case name == "--after-cursor":
			after, err = strconv.Atoi(value)
		case name == "--lines":
			lines, err = strconv.Atoi(value)
		case name == "+":
			groups = append(groups, entry{})
		case !strings.HasPrefix(name, "--"):
			groups[len(groups)-1][name] = value
		}
		if err != nil {
			return nil, err
		}
	}
	for _, b := range j.Boots {
		for i, e := range b.entries {
			if i > after && slices.ContainsFunc(groups, e.fits) {
				found = append(found, e)
			}
		}
	}
	if lines > 0 {
		found = found[max(len(found)-lines, 0):]
	}
	if slices.Contains(args, "--reverse") {
		slices.Reverse(found)
	}
	return found, nil
}

func (e entry) fits(matches entry) bool {
	for name, value := range matches {
		if e[name] != value {
			return false
		}
	}
	return true
}

// Number returns the value of quorate_boot_id for the current boot.
func (j *Journal) Number() string { return strconv.Itoa(firstNumber + j.count) }
