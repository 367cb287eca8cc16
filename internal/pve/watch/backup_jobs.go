package watch

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/calendar"
)

// A backupJob is an enabled job of jobs.cfg or vzdump.cron.
type backupJob struct {
	name     string // for error messages
	schedule string
	event    calendar.Event
	valid    bool // schedule could be parsed into event
	storage  string
	node     string          // "" for all nodes
	all      bool            // the job selects all guests except those in vmids
	vmids    map[string]bool // the guests that the job lists, the members of its pool, or the exceptions from all
	changed  time.Time       // the last change of the files that define the job
}

// selects reports whether the job saves the guest vmid while that guest is on node.
func (j backupJob) selects(vmid, node string) bool {
	if j.node != "" && j.node != node {
		return false
	}
	if j.all {
		return !j.vmids[vmid]
	}
	return j.vmids[vmid]
}

// vzdumpOptions are the options of a job or of a command line, by name.
type vzdumpOptions map[string]string

// storage returns the directory or the storage to which the backups go. Without either option, it returns "local". That is wrong if
// vzdump.conf sets another default. But the task logs do not name that default either, so a job and its tasks both get "local", and still
// match.
func (o vzdumpOptions) storage() string { return cmp.Or(o["dumpdir"], o["storage"], "local") }

// isOn returns the value of a boolean option, or byDefault if the option is not set.
func (o vzdumpOptions) isOn(name string, byDefault bool) bool {
	value, set := o[name]
	if !set {
		return byDefault
	}

	switch value {
	case "0", "no", "off", "false":
		return false
	}
	return true
}

// readBackupJobs reads the enabled jobs. A job whose schedule cannot be parsed is returned too, with valid set to false.
func readBackupJobs(etcPVE fs.FS) ([]backupJob, error) {
	current, currentAt, currentErr := readWithTime(etcPVE, "jobs.cfg")
	legacy, legacyAt, legacyErr := readWithTime(etcPVE, "vzdump.cron")
	users, usersAt, usersErr := readWithTime(etcPVE, "user.cfg")
	if err := cmp.Or(currentErr, legacyErr, usersErr); err != nil {
		return nil, err
	}

	var jobs []backupJob
	add := func(all []vzdumpOptions, changed time.Time) {
		for _, o := range all {
			if !o.isOn("enabled", true) {
				continue
			}
			j := newBackupJob(o, users)
			j.changed = changed
			if o["pool"] != "" {
				j.changed = later(changed, usersAt)
			}
			jobs = append(jobs, j)
		}
	}

	add(parseJobsConfig(current), currentAt)
	add(parseVzdumpCron(legacy), legacyAt)
	return jobs, nil
}

// newBackupJob returns the job with these options. userConfig is the text of user.cfg, which defines the pools. As in vzdump, "pool" takes
// precedence over "vmid", and "vmid" over "all". The option "exclude" implies "all".
func newBackupJob(o vzdumpOptions, userConfig string) backupJob {
	j := backupJob{name: o["id"], schedule: o["schedule"], storage: o.storage(), node: o["node"]}
	event, err := calendar.Parse(j.schedule)
	j.event = event
	j.valid = err == nil
	switch {
	case o["pool"] != "":
		j.vmids = vmidSet(poolMembers(userConfig, o["pool"]))
	case o["vmid"] != "":
		j.vmids = vmidSet(o["vmid"])
	case o.isOn("all", false) || o["exclude"] != "":
		j.all = true
		j.vmids = vmidSet(o["exclude"])
	}
	return j
}

// vmidSet returns the VMIDs in a list with any separators.
func vmidSet(list string) map[string]bool {
	set := map[string]bool{}
	for vmid := range strings.FieldsFuncSeq(list, func(r rune) bool { return r < '0' || r > '9' }) {
		set[vmid] = true
	}
	return set
}

// poolMembers returns the field VMIDS of the line "pool:NAME:COMMENT:VMIDS:STORAGES:" in user.cfg. It leaves out the guests of nested
// pools.
func poolMembers(userConfig, pool string) string {
	for line := range strings.Lines(userConfig) {
		if rest, ok := strings.CutPrefix(line, "pool:"+pool+":"); ok {
			if fields := strings.Split(rest, ":"); len(fields) > 1 {
				return fields[1]
			}
		}
	}
	return ""
}

// parseJobsConfig returns the backup jobs in jobs.cfg, which also has jobs of other types.
func parseJobsConfig(text string) (jobs []vzdumpOptions) {
	for _, section := range pve.ParseSections(text) {
		if section.Type != "vzdump" {
			continue
		}
		job := vzdumpOptions(section.Settings())
		job["id"] = section.ID
		jobs = append(jobs, job)
	}
	return jobs
}

// cronJob matches the lines of vzdump.cron that Proxmox VE treats as enabled jobs. A disabled job has "#vzdump" as its command.
var cronJob = regexp.MustCompile(`^(\d+)\s+(\d+)\s+\*\s+\*\s+(\S+)\s+root\s+(?:/\S+/)?vzdump(\s.*)?$`)

// cronWeekdays converts the weekdays of cron to those of a calendar event.
var cronWeekdays = strings.NewReplacer(
	"*", "", "-", "..", "0", "sun", "1", "mon", "2", "tue", "3", "wed", "4", "thu", "5", "fri", "6", "sat", "7", "sun")

// parseVzdumpCron returns the jobs in vzdump.cron. Proxmox VE kept its backup jobs in that file before version 7.1.
func parseVzdumpCron(text string) (jobs []vzdumpOptions) {
	for i, line := range strings.Split(text, "\n") {
		m := cronJob.FindStringSubmatch(strings.TrimSpace(line))
		if m == nil {
			continue
		}

		minute, hour, weekdays, arguments := m[1], m[2], m[3], m[4]
		job := parseVzdumpArguments(arguments)
		job["id"] = "in line " + strconv.Itoa(i+1) + " of vzdump.cron"
		job["schedule"] = fmt.Sprintf("%s %s:%s", cronWeekdays.Replace(weekdays), hour, minute)
		jobs = append(jobs, job)
	}
	return jobs
}

// shellWord matches one word of a shell command line. Spaces inside of quotes do not end the word.
var shellWord = regexp.MustCompile(`(?:[^\s'"\\]|\\.|'[^']*'|"[^"]*")+`)

// parseVzdumpArguments parses a command line "VMID … --NAME VALUE …". The VMIDs become the option "vmid".
func parseVzdumpArguments(text string) vzdumpOptions {
	options := vzdumpOptions{}
	name := "" // of the option whose value comes next
	for _, word := range shellWord.FindAllString(text, -1) {
		switch {
		case strings.HasPrefix(word, "-"):
			key, value, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "=")
			options[key] = strings.Trim(value, `'"`)
			name = key
			if hasValue { // --NAME=VALUE
				name = ""
			}
		case name != "":
			options[name] = strings.Trim(word, `'"`)
			name = ""
		default:
			options["vmid"] += " " + word
		}
	}
	return options
}

// readWithTime returns the text of a file and its modification time. A file that does not exist is empty.
func readWithTime(fsys fs.FS, name string) (text string, changed time.Time, err error) {
	b, err := pve.ReadFile(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", time.Time{}, nil
	}
	if err != nil {
		return "", time.Time{}, err
	}
	info, err := fs.Stat(fsys, name)
	if errors.Is(err, fs.ErrNotExist) { // the file was moved after the read, for example by a migration
		return string(b), time.Time{}, nil
	}
	if err != nil {
		return "", time.Time{}, err
	}
	return string(b), info.ModTime(), nil
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
