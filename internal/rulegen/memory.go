package rulegen

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
)

const (
	// recentRange is the range in which a rule looks for the last value itself. Prometheus decodes each sample of a range, so only a
	// slow group reads further back, and records what it finds. After a pause of Prometheus that is longer than this range, older
	// values are unknown until that group has run.
	recentRange = 2 * time.Hour
	// memoryInterval is the interval of that group.
	memoryInterval = "4m"
	// MemoryGroupSuffix ends the name of each such group.
	MemoryGroupSuffix = "-last-known"
)

// A memory collects the slow rules that the calls of $last_known need.
type memory struct {
	copies []slowCopy
	file   string // that is generated now
}

// A slowCopy records the last value of each series of a metric.
type slowCopy struct {
	alerts.Rule
	metric          string
	firstCallerFile string // a file
}

// lastKnown is $last_known(SELECTOR, TIME), or $last_known(SELECTOR, TIME, offset DURATION). It gives the last value of each series
// for that time, as last_over_time does.
func (m *memory) lastKnown(arguments []string) (string, error) {
	if len(arguments) != 2 && len(arguments) != 3 {
		return "", errors.New("it needs a selector and a time, and can have an offset")
	}
	hold, err := model.ParseDuration(arguments[1])
	if err != nil || time.Duration(hold) <= recentRange {
		return "", fmt.Errorf("%q is no time of more than %s: use last_over_time", arguments[1], model.Duration(recentRange))
	}

	name := arguments[0]
	matchers := ""
	if at := strings.IndexByte(name, '{'); at >= 0 {
		name, matchers = name[:at], name[at:]
	}
	window := "[" + model.Duration(recentRange).String() + "]"
	if len(arguments) == 3 {
		window += " " + arguments[2] // the offset
	}
	copied := m.copyOf(name, arguments[1], time.Duration(hold))

	return fmt.Sprintf("(last_over_time(%[1]s%[3]s%[4]s) or last_over_time(%[2]s%[3]s%[4]s))", name, copied, matchers, window), nil
}

// copyOf returns the name of the slow copy of a metric.
func (m *memory) copyOf(name, holdText string, hold time.Duration) string {
	record := name + ":last_" + holdText
	if !strings.Contains(name, ":") {
		record = "quorate:" + strings.TrimPrefix(record, "quorate_")
	}
	for _, c := range m.copies {
		if c.Record == record {
			return record
		}
	}

	expr := fmt.Sprintf("last_over_time(%s[%s])", name, model.Duration(hold-recentRange))
	m.copies = append(m.copies, slowCopy{Rule: alerts.Rule{Record: record, Expr: expr}, metric: name, firstCallerFile: m.file})
	return record
}

// addGroups gives each file a group with the copies of what it records. The copy of an exported metric goes to its first user.
func (m *memory) addGroups(files map[string][]alerts.Group, names Names) {
	recordedIn := map[string]string{}
	for file, groups := range files {
		for _, group := range groups {
			for _, rule := range group.Rules {
				recordedIn[rule.Record] = file
			}
		}
	}

	byFile := map[string][]alerts.Rule{}
	for _, c := range m.copies {
		file, isRecorded := recordedIn[c.metric]
		if !isRecorded {
			file = c.firstCallerFile
		}
		byFile[file] = append(byFile[file], alerts.Rule{Record: c.Record, Expr: names.Query(c.Expr)})
	}

	for file, rules := range byFile {
		name := "quorate-" + strings.TrimSuffix(file, ".yaml") + MemoryGroupSuffix
		files[file] = append(files[file], alerts.Group{Name: name, Interval: memoryInterval, Rules: rules})
	}
}
