package watch

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A NodeTask is an entry of the task lists of a node.
type NodeTask struct {
	UPID   string
	Node   string
	Type   pve.TaskType
	ID     string // the VMID of the task's guest, or ""
	Start  time.Time
	End    time.Time // zero while it runs
	Status string    // OK, "WARNINGS: n" or an error; "" while it runs
}

// OK returns whether the task was successful. Warnings are no failure.
func (t NodeTask) OK() bool { return pve.ResultOf(t.Status).Succeeded() }

// replacesGuest reports whether the task has destroyed or created a guest.
func (t NodeTask) replacesGuest() bool {
	effect := t.Type.Effect()
	return (effect == pve.Destroys || effect == pve.Creates) && t.OK()
}

// ofGuest converts the task to a pve.GuestTask, whose methods say what the task means for its guest.
func (t NodeTask) ofGuest() pve.GuestTask {
	return pve.GuestTask{Type: t.Type, Result: pve.ResultOf(t.Status), Start: t.Start, End: t.End}
}

// ParseTasks parses a task list of /var/log/pve/tasks. The files index and index.1 have lines "UPID ENDTIME STATUS". The file active has
// lines "UPID SAVED [ENDTIME STATUS]". Incomplete lines are skipped. Each line is copied, so that a caller that keeps one task does not
// keep the whole text in memory.
func ParseTasks(text string) (tasks []NodeTask) {
	for line := range strings.Lines(text) {
		line, complete := strings.CutSuffix(strings.Clone(line), "\n")
		upid, rest, _ := strings.Cut(line, " ")
		id, err := pve.ParseUPID(upid)
		if err != nil || !complete {
			continue
		}

		t := NodeTask{UPID: upid, Node: id.Node, Type: id.Type, ID: id.ID, Start: id.Start}
		if saved, afterSaved, _ := strings.Cut(rest, " "); len(saved) == 1 { // skip SAVED, which is 0 or 1
			rest = afterSaved
		}
		if rest != "" {
			hex, status, _ := strings.Cut(rest, " ")
			end, err := strconv.ParseUint(hex, 16, 32)
			if err != nil || status == "" {
				continue
			}
			t.End = time.Unix(int64(end), 0)
			t.Status = status
		}
		tasks = append(tasks, t)
	}
	return tasks
}

var targetText = regexp.MustCompile(`starting migration of (?:VM|CT) \d+ to node '([\w.-]+)'`)

// ParseTaskTarget returns the target node in the log of a migration, or in one of its lines.
func ParseTaskTarget(log string) (node string, ok bool) {
	found := targetText.FindStringSubmatch(log)
	if found == nil {
		return "", false
	}
	return found[1], true
}

// downtimeText is in the line "average migration speed: 40.3 MiB/s - downtime 33 ms".
var downtimeText = regexp.MustCompile(` - downtime (\d+) ms`)

// ParseTaskDowntime returns the downtime in the log of a live migration. QEMU measures it on the source node; the guest is paused for
// longer than that. ok is false if the log has no downtime, as for an offline migration.
func ParseTaskDowntime(log string) (downtime time.Duration, ok bool) {
	found := downtimeText.FindStringSubmatch(log)
	if found == nil {
		return 0, false
	}
	downtime, err := time.ParseDuration(found[1] + "ms")
	return downtime, err == nil
}

// TaskFiles gives access to the task lists and task logs of the local node.
type TaskFiles struct {
	Root fs.FS // the file system, from "/"
}

const taskFolder = "var/log/pve/tasks"

// TaskDir has the task lists of a node, and folders with the logs.
const TaskDir = "/" + taskFolder

// A TaskList reads the tasks of a node, and parses the files only if one has changed. It is not safe for concurrent use.
type TaskList struct {
	texts taskTexts
	tasks []NodeTask // parsed from texts
}

// taskTexts has the contents of the files active, index and index.1, in this order.
type taskTexts [3]string

// Read returns all tasks, and whether the files differ from the last successful read. The caller must not change the tasks.
func (l *TaskList) Read(files TaskFiles) (tasks []NodeTask, changed bool, err error) {
	texts := l.texts
	// A task moves from active to index, and later to index.1. Reading in this order does not miss a task that moves during the read.
	for i, name := range []string{"active", "index", "index.1"} {
		name = path.Join(taskFolder, name)
		if texts[i] != "" && hasText(files.Root, name, texts[i]) {
			continue
		}
		text, err := pve.ReadFileIfExists(files.Root, name)
		if err != nil {
			return nil, false, fmt.Errorf("read the task list: %w", err)
		}
		if string(text) != texts[i] {
			texts[i] = string(text)
			changed = true
		}
	}

	if texts == (taskTexts{}) { // a fresh node has the folder without files
		if _, err := fs.Stat(files.Root, taskFolder); err != nil {
			return nil, false, fmt.Errorf("read the task list (is this a Proxmox VE node?): %w", err)
		}
	}

	if changed {
		active, index, rotated := texts[0], texts[1], texts[2]
		l.texts = texts
		l.tasks = slices.Concat(ParseTasks(active), ParseTasks(rotated), ParseTasks(index))
	}
	return l.tasks, changed, nil
}

// hasText reports whether a file can be read and has exactly this text. It compares block by block, to avoid a copy of the whole file.
func hasText(fsys fs.FS, name, text string) bool {
	file, err := fsys.Open(name)
	if err != nil {
		return false
	}
	defer file.Close()

	part := make([]byte, 8<<10)
	for {
		n, err := file.Read(part)
		if n > len(text) || string(part[:n]) != text[:n] {
			return false
		}
		text = text[n:]
		if err != nil {
			return err == io.EOF && text == ""
		}
	}
}

// Log reads the log of a task. That fails for an old task, because Proxmox VE removes logs after a while. For a backup, it is backupLog.
func (f TaskFiles) Log(t NodeTask) (string, error) {
	if t.Type.Effect() == pve.BacksUp {
		return f.backupLog(t)
	}

	b, err := pve.ReadFile(f.Root, t.logFile())
	return string(b), err
}

// logFile returns the path of the task's log. Proxmox VE names its folder after the last hexadecimal digit of the start time. path.Base
// keeps a UPID that contains slashes from leading out of that folder.
func (t NodeTask) logFile() string {
	lastHexDigit := fmt.Sprintf("%X", t.Start.Unix()&0xF)
	return path.Join(taskFolder, lastHexDigit, path.Base(t.UPID))
}

// clockTolerance is how far the time of a task may be ahead of our clock before it counts as being in the future.
const clockTolerance = time.Minute

// EndedTasks finds the tasks that end after the time begun, and returns each of them once, even if the task lists shrink, are rotated or
// repeat a task. It is not safe for concurrent use.
//
// A task that ended before begun, or in the same second, is left out, because an earlier exporter may have counted it. The exception is a
// task that the method Next has seen running.
type EndedTasks struct {
	begun   time.Time // tasks that ended in this second or earlier do not count
	latest  time.Time // tasks that ended after this time are in the future, and do not count
	running map[string]bool
	counted map[string]time.Time // the end times of the tasks that Next has returned, by UPID
}

// NewEndedTasks returns an EndedTasks for the tasks that end after begun.
func NewEndedTasks(begun time.Time) *EndedTasks {
	return &EndedTasks{begun: begun, running: map[string]bool{}, counted: map[string]time.Time{}}
}

// Next returns those of the tasks that have ended since the last call.
//
// Proxmox VE writes times of the wall clock, which NTP can change by hours or years after a boot. A task that seems to have ended in the
// future is therefore from before such a change, and does not count.
func (e *EndedTasks) Next(tasks []NodeTask, now time.Time) (ended []NodeTask) {
	// If the wall clock was set since the last call, move e.begun by the same amount. This works because Sub uses the monotonic clock: it
	// gives the real time between the two moments, which is then counted back from now.
	e.begun = now.Add(e.begun.Sub(now))
	e.latest = now.Add(clockTolerance)
	if yesterday := now.Add(-24 * time.Hour); e.begun.Before(yesterday) {
		e.begun = yesterday // so that e.counted keeps only the tasks of one day
	}

	for _, task := range tasks {
		_, counted := e.counted[task.UPID]
		switch {
		case counted: // with only a token, the times of a task move if our clock is set
			e.counted[task.UPID] = cmp.Or(task.End, e.counted[task.UPID])
		case task.End.IsZero():
			e.running[task.UPID] = true
		case !e.isOutOfRange(task.End) || e.running[task.UPID]:
			delete(e.running, task.UPID)
			e.counted[task.UPID] = task.End
			ended = append(ended, task)
		}
	}

	// Forget the tasks that are too old to be counted again. Truncate is needed because tasks have times in whole seconds.
	maps.DeleteFunc(e.counted, func(_ string, end time.Time) bool { return !end.After(e.begun.Truncate(time.Second)) })
	return ended
}

// skip makes sure that Next never returns those of the tasks that have ended.
func (e *EndedTasks) skip(tasks []NodeTask) {
	for _, task := range tasks {
		if !task.End.IsZero() {
			e.counted[task.UPID] = task.End
		}
	}
}

// isOutOfRange reports whether a task with this end time does not count, because it is not after e.begun or is in the future.
func (e *EndedTasks) isOutOfRange(end time.Time) bool {
	return !end.After(e.begun.Truncate(time.Second)) || end.After(e.latest)
}
