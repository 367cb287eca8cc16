package pvesim

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A LogEntry is a message for the journal of a node.
type LogEntry struct {
	At       time.Time // zero: now
	Program  string    // "kernel" is the kernel; "systemd" has PID 1
	Message  string
	Priority int // of syslog; 0 stands for 6, info
}

// logged is an entry of a journal. The journal is persistent.
type logged struct {
	LogEntry
	boot time.Time
}

// Log adds entries to the current boot of node i. They must be in the order of their times.
func (c *Cluster) Log(i int, entries ...LogEntry) {
	c.update(func() {
		for _, e := range entries {
			c.node(i).log(e)
		}
	})
}

// LogEarlierBoot begins the journal of node i with a boot some time before the current one, which ended with an orderly shutdown.
func (c *Cluster) LogEarlierBoot(i int, before time.Duration) {
	c.update(func() {
		n := c.node(i)
		boot := n.booted.Add(-before)
		n.journal = slices.Insert(n.journal, 0,
			logged{LogEntry{At: boot, Program: "kernel", Message: "Linux version " + n.kernel, Priority: 5}, boot},
			logged{LogEntry{At: n.booted.Add(-time.Minute), Program: "systemd", Message: "Shutting down.", Priority: 6}, boot})
	})
}

// BeginBoot starts a new boot in the journal and the uptime of node i. Its guests keep running.
func (c *Cluster) BeginBoot(i int) {
	c.update(func() {
		n := c.node(i)
		n.logBoot()
		n.booted = c.now
	})
}

func (n *node) log(e LogEntry) {
	n.logBoot()
	e.At = choose(e.At.IsZero(), n.c.now.Add(n.spec.ClockSkew), e.At)
	e.Priority = choose(e.Priority == 0, 6, e.Priority)
	n.journal = append(n.journal, logged{e, n.booted})
}

// logBoot adds the first entry of the current boot, unless the journal has it.
func (n *node) logBoot() {
	if len(n.journal) == 0 || !n.journal[len(n.journal)-1].boot.Equal(n.booted) {
		first := LogEntry{At: n.booted.Add(n.spec.ClockSkew), Program: "kernel", Message: "Linux version " + n.kernel, Priority: 5}
		n.journal = append(n.journal, logged{first, n.booted})
	}
}

// endShutdown is the end of an orderly shutdown, unless the node has lost its power meanwhile.
func (n *node) endShutdown(reboot bool) {
	if n.up {
		n.log(LogEntry{Program: "systemd", Message: "Shutting down."})
	}
	if n.up && n.switchMachine(choose(reboot, Reboot, PowerOff)) {
		n.stopping = true
		return
	}
	n.goDown(reboot)
}

func (n *node) journalBootID(boot time.Time) string {
	return fmt.Sprintf("%08x000040008000%012x", boot.Unix(), n.id)
}

// reportCommands are those that only `quorate report` sends.
func reportCommands() (all []command) {
	for _, c := range []struct {
		pattern string
		run     func(*shell) string
	}{
		{`bash -c timeout .*? bounded \d+ (\d+) .+`, runBounded},
		{`journalctl --quiet --no-pager --list-boots --output=json`, listBoots},
		{`journalctl --quiet --no-pager --all --output=json --output-fields=\S+ (.+)`, showJournal},
		{`ip -brief address`, briefAddresses},
		{`systemctl --failed --no-legend --plain`, func(*shell) string { return "" }}, // the simulator keeps no list of failed units
		{`ceph health detail`, viaCeph(cephHealthDetail)},
	} {
		all = append(all, command{regexp.MustCompile(`(?s)^(?:` + c.pattern + `)$`), c.run})
	}
	return all
}

// runBounded is a command whose output goes through head. It ends by SIGPIPE if there is more.
func runBounded(s *shell) string {
	var quoted []string
	for _, word := range s.words[slices.Index(s.words, "bounded")+3:] {
		quoted = append(quoted, "'"+word+"'")
	}
	out := s.executeAnywhere(strings.Join(quoted, " "), s.stdin)
	if limit := numberOr(s.args[1], 0); len(out.stdout) > limit {
		return s.end(out.stdout[:limit], 141, "")
	}
	return s.end(out.stdout, out.exit, strings.TrimSuffix(out.stderr, "\n"))
}

func listBoots(s *shell) string {
	s.logBoot()
	var boots []obj
	for i, e := range s.journal {
		if i == 0 || !e.boot.Equal(s.journal[i-1].boot) {
			boots = append(boots, obj{"boot_id": s.journalBootID(e.boot), "first_entry": e.At.UnixMicro()})
		}
		boots[len(boots)-1]["last_entry"] = e.At.UnixMicro()
	}
	for i, b := range boots {
		b["index"] = i + 1 - len(boots)
	}
	return string(must(json.Marshal(boots))) + "\n"
}

func showJournal(s *shell) string {
	s.logBoot()
	flags, groups := map[string]string{}, [][]string{nil}
	for _, arg := range strings.Fields(s.args[1]) {
		switch name, value, _ := strings.Cut(arg, "="); {
		case slices.Contains([]string{"--reverse", "--since", "--until", "--lines"}, name), arg == "--priority=warning":
			flags[name] = strings.TrimPrefix(value, "@")
		case arg == "+":
			groups = append(groups, nil)
		default:
			refuseIf(strings.HasPrefix(arg, "-"), 1, "journalctl: unrecognized option '%s'", arg)
			groups[len(groups)-1] = append(groups[len(groups)-1], arg)
		}
	}
	var lines []string
	for _, e := range s.journal {
		early := e.At.Before(time.Unix(int64(numberOr(flags["--since"], 0)), 0))
		late := flags["--until"] != "" && e.At.After(time.Unix(int64(numberOr(flags["--until"], 0)), 0))
		fields := s.journalFields(e)
		if !early && !late && (flags["--priority"] == "" || e.Priority <= 4) && slices.ContainsFunc(groups, fields.match) {
			lines = append(lines, fields.json())
		}
	}
	lines = lines[max(0, len(lines)-numberOr(flags["--lines"], len(lines))):]
	if _, reverse := flags["--reverse"]; reverse {
		slices.Reverse(lines)
	}
	return strings.Join(lines, "")
}

type journalFields map[string]string

func (n *node) journalFields(e logged) journalFields {
	f := journalFields{
		"__REALTIME_TIMESTAMP":  strconv.FormatInt(e.At.UnixMicro(), 10),
		"__MONOTONIC_TIMESTAMP": strconv.FormatInt(max(e.At.Sub(e.boot).Microseconds(), 0), 10),
		"_BOOT_ID":              n.journalBootID(e.boot),
		"_TRANSPORT":            choose(e.Program == "kernel", "kernel", "syslog"),
		"SYSLOG_IDENTIFIER":     e.Program,
		"MESSAGE":               e.Message,
	}
	if e.Program != "kernel" {
		f["_UID"] = "0"
		f["_PID"] = choose(e.Program == "systemd", "1", "1200")
	}
	return f
}

func (f journalFields) match(conditions []string) bool {
	return !slices.ContainsFunc(conditions, func(c string) bool {
		name, value, _ := strings.Cut(c, "=")
		return f[name] != value
	})
}

// json writes a value that is not printable as an array of bytes, as journalctl does.
func (f journalFields) json() string {
	o := obj{}
	for name, value := range f {
		o[name] = value
		if strings.ContainsFunc(value, func(r rune) bool { return r < ' ' && r != '\n' && r != '\t' || r >= 0x7f && r <= 0x9f || r == '\ufffd' }) {
			var numbers []int
			for _, b := range []byte(value) {
				numbers = append(numbers, int(b))
			}
			o[name] = numbers
		}
	}
	return string(must(json.Marshal(o))) + "\n"
}

func briefAddresses(s *shell) string {
	byLink := map[string]string{}
	for _, a := range s.addresses {
		byLink[a.link] += a.prefix.String() + " "
	}
	text := fmt.Sprintf("%-16s %-14s 127.0.0.1/8 ::1/128 \n", "lo", "UNKNOWN")
	for _, link := range sortedKeys(byLink) {
		text += fmt.Sprintf("%-16s %-14s %s\n", link, "UP", byLink[link])
	}
	return text
}

func cephHealthDetail(s *shell) string {
	status, checks, severities := s.c.ceph.withKeyChecks(s.c.ceph.currentHealth(s.c.now))
	var summaries []string
	details := ""
	for _, code := range sortedKeys(checks) {
		summaries = append(summaries, checks[code])
		details += choose(severities[code] == "HEALTH_ERR", "[ERR] ", "[WRN] ") + code + ": " + checks[code] + "\n"
	}
	return strings.TrimSpace(status+" "+strings.Join(summaries, "; ")) + "\n" + details
}
