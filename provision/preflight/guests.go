package preflight

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/human"
	"github.com/quorate/quorate/provision/spec"
)

func rbdNoBackup(r *run) {
	const fix = "use a storage of type pbs, cephfs or nfs for backups"
	for i, s := range r.spec.Storage {
		if j := slices.Index(s.Content, "backup"); s.Type == spec.StorageRBD && j >= 0 {
			r.add(Error, fmt.Sprintf("spec.storage[%d].content[%d]", i, j), fix, "storage %s has the type rbd, which does not support backups", s.ID)
		}
	}
	for i, j := range r.spec.Backup.Jobs {
		if s, ok := r.Spec.Storage(j.Storage); ok && s.Type == spec.StorageRBD {
			r.add(Error, fmt.Sprintf("spec.backup.jobs[%d].storage", i), fix, "job %s uses storage %s of type rbd, which does not support backups", j.ID, s.ID)
		}
	}
}

func backupSchedule(r *run) {
	for i, j := range r.spec.Backup.Jobs {
		at := fmt.Sprintf("spec.backup.jobs[%d].schedule", i)
		if cronLine.MatchString(j.Schedule) {
			fix := "example: \"02:00\" or \"sun 03:00\""
			if event := fromCron(j.Schedule); event != "" {
				fix = fmt.Sprintf("write %q", event)
			}
			r.add(Error, at, fix, "%q is a cron line, but Proxmox VE needs a calendar event", j.Schedule)
			continue
		}
		if err := checkCalendar(j.Schedule); err != nil {
			r.add(Error, at, "example: \"02:00\", \"sun 03:00\" or \"mon..fri 22:30\"", "%q is not a calendar event: %v", j.Schedule, err)
		}
	}
}

// forEachHAGuest calls f for each guest that HA manages, with the guest's path in the cluster file.
func (r *run) forEachHAGuest(f func(g spec.Guest, at string)) {
	for i, g := range r.spec.Guests {
		if g.HA != nil && pve.ParseHARequest(g.HA.State) != pve.HARequestIgnored {
			f(g, fmt.Sprintf("spec.guests[%d]", i))
		}
	}
}

func (r *run) hasHA() bool {
	found := slices.ContainsFunc(r.spec.Containers, func(c spec.Container) bool { return pve.ParseHARequest(c.HA.State) != pve.HARequestIgnored })
	r.forEachHAGuest(func(spec.Guest, string) { found = true })
	return found
}

func haGroupOn9(r *run) {
	if r.spec.PVE.Major < 9 {
		return
	}
	for i, g := range r.spec.HA.Groups {
		r.add(Info, fmt.Sprintf("spec.ha.groups[%d]", i), "no action needed", "Proxmox VE 9 has no HA groups: apply creates a node-affinity rule for the group %s, and sets nofailback on its guests", g.Name)
	}
	if r.Facts == nil {
		return
	}
	if groups := r.Facts.HAGroups.Or(nil); len(groups) > 0 {
		r.add(Warning, "", "upgrade all nodes to 9, and wait until the HA manager has converted the groups",
			"%s of Proxmox VE 8 %s not yet converted to rules", human.Count(len(groups), "HA group"), human.Plural(len(groups), "is", "are"))
	}
}

func shutdownPolicy(r *run) {
	if p := r.spec.HA.ShutdownPolicy; r.hasHA() && p != "migrate" {
		if p == "" {
			p = "not in the file (default: conditional)"
		}
		r.add(Info, "spec.ha", "write shutdownPolicy: migrate", "the shutdown policy is %s: when a node shuts down, its HA guests are stopped instead of moved by live migration", p)
	}
}

func watchdogPresent(r *run) {
	if !r.hasHA() {
		return
	}
	const fix = "if the machines have a hardware watchdog, write watchdog: ipmi_watchdog or iTCO_wdt"
	if w := r.spec.HA.Watchdog; w == "softdog" {
		r.add(Warning, "spec.ha.watchdog", fix, "the watchdog softdog is part of the kernel: it does not reset a node if the kernel hangs")
	}
	if r.Facts == nil || r.spec.HA.Watchdog != "" {
		return
	}
	for _, n := range r.reachableNodes() {
		if w, ok := n.facts.Host.Watchdog.Get(); ok && w == "softdog" {
			r.addNode(n.Name, Warning, fix, "uses the watchdog softdog, which is part of the kernel: it does not reset a node if the kernel hangs")
		}
	}
}

func diskNames(r *run) {
	var nodes []string
	for _, n := range r.spec.Nodes {
		// A kernel name such as /dev/sdb has two slashes, and a stable one such as /dev/disk/by-id/… has more.
		hasKernelName := func(o spec.OSD) bool { return strings.Count(o.Dev, "/") == 2 }
		if slices.ContainsFunc(n.OSDs, hasKernelName) {
			nodes = append(nodes, n.Name)
		}
	}
	if len(nodes) > 0 {
		r.add(Info, "spec.nodes", "use byId: or match:", "device names such as /dev/sdb can change at a reboot (%s)", strings.Join(nodes, ", "))
	}
}

// calendarWords are the keywords that are a calendar event by themselves.
var calendarWords = []string{"minutely", "hourly", "daily", "weekly", "monthly", "quarterly", "semiannually", "semi-annually", "yearly", "annually"}

// calendarParts returns the regular expressions for the three parts of a calendar event of Proxmox VE, in their order: weekdays, date and
// time. Each part is optional. They are compiled on first use, because they take 300 KiB, and the exporter in the same program never needs
// them.
var calendarParts = sync.OnceValue(func() (parts []*regexp.Regexp) {
	list := func(item string) string { return item + "(," + item + ")*" }
	// values returns the expression for a comma-separated list of items such as *, 5, 1..7, */15 or 0/30.
	values := func(number string) string {
		return list(`(\*|` + number + `(\.\.` + number + `)?)(/0*[1-9]\d{0,3})?`)
	}
	day := "(sun(day)?|mon(day)?|tue(sday)?|wed(nesday)?|thu(rsday)?|fri(day)?|sat(urday)?)"
	minute := values(`[0-5]?\d`)
	hour := values(`([01]?\d|2[0-3])`)
	year := values(`(19[7-9]\d|[2-9]\d{3})`)
	month := values(`(0?[1-9]|1[0-2])`)
	dayOfMonth := values(`(0?[1-9]|[12]\d|3[01])`)

	weekdays := list(day + `(\.\.` + day + `)?`)
	date := "(" + year + "-)?" + month + "-" + dayOfMonth
	timeOfDay := minute + "|" + hour + ":" + minute + "(:" + minute + ")?" // MINUTE, or HOUR:MINUTE with optional seconds
	for _, part := range []string{weekdays, date, timeOfDay} {
		parts = append(parts, regexp.MustCompile("^("+part+")$"))
	}
	return parts
})

// checkCalendar returns an error if Proxmox VE would refuse a calendar event.
func checkCalendar(s string) error {
	fields := strings.Fields(strings.ToLower(s))
	if len(fields) == 0 {
		return errors.New("the text is empty")
	}
	if len(fields) == 1 && slices.Contains(calendarWords, fields[0]) {
		return nil
	}
	for _, part := range calendarParts() {
		if len(fields) > 0 && part.MatchString(fields[0]) {
			fields = fields[1:]
		}
	}
	if len(fields) > 0 {
		return fmt.Errorf("%q is not a weekday, a date or a time", fields[0])
	}
	return nil
}

var (
	// cronLine matches @daily and the like, and each line with five fields.
	cronLine = regexp.MustCompile(`^@|^\s*([0-9*/,A-Za-z-]+\s+){4}[0-9*/,A-Za-z-]+\s*$`)
	// simpleCron matches "MINUTE HOUR * * WEEKDAY". The hour and the weekday can be *.
	simpleCron = regexp.MustCompile(`^([0-5]?\d) (\*|[01]?\d|2[0-3]) \* \* (\*|[0-7])$`)
	// everyCron matches "*/N * * * *": every N minutes.
	everyCron = regexp.MustCompile(`^(\*/0*[1-9]\d?) \* \* \* \*$`)
)

// fromCron returns the calendar event for a simple line of a crontab, or "".
func fromCron(s string) string {
	if word := strings.TrimPrefix(s, "@"); slices.Contains(calendarWords, word) {
		return word
	}

	s = strings.Join(strings.Fields(s), " ")
	if m := everyCron.FindStringSubmatch(s); m != nil {
		return m[1]
	}
	m := simpleCron.FindStringSubmatch(s)
	if m == nil {
		return ""
	}

	minute, _ := strconv.Atoi(m[1])
	event := fmt.Sprintf("*:%02d", minute)
	if hour, err := strconv.Atoi(m[2]); err == nil {
		event = fmt.Sprintf("%02d:%02d", hour, minute)
	}
	if day, err := strconv.Atoi(m[3]); err == nil {
		event = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}[day%7] + " " + event
	}
	return event
}
