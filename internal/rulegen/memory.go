package rulegen

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"github.com/quorate/quorate/alerts"
	"github.com/quorate/quorate/internal/text/metricname"
)

const (
	// recentRange is how far back an ordinary rule looks for the last value of a series. Longer ranges are expensive, because Prometheus
	// decodes each sample. So they are read only in a group that is evaluated rarely, and that records what it finds. If Prometheus was off
	// for longer than recentRange, older values are unknown until that group has been evaluated.
	recentRange = 2 * time.Hour
	// memoryInterval is the interval of the groups that read further back than recentRange.
	memoryInterval = "4m"
	// MemoryGroupSuffix ends the name of each group that records old values for $last_known.
	MemoryGroupSuffix = "-last-known"
)

// A memory collects the recording rules that the calls of $last_known need. They are evaluated only every memoryInterval.
type memory struct {
	copies []slowCopy
	file   string // the source file that is being generated
}

// A slowCopy records the last value of each series of a metric.
type slowCopy struct {
	alerts.Rule
	metric          string
	firstCallerFile string // the first source file that calls $last_known for the metric
}

// lastKnown implements $last_known(SELECTOR, TIME) and $last_known(SELECTOR, TIME, offset DURATION). The query gives the last value that
// each series had within TIME, as last_over_time does, but at a lower cost.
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

// copyOf returns the name of the recording rule that keeps the last value of a metric. It adds the rule at the first call.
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

	// The query of $last_known looks back recentRange on this copy, so the copy itself covers only the rest of the time.
	expr := fmt.Sprintf("last_over_time(%s[%s])", name, model.Duration(hold-recentRange))
	m.copies = append(m.copies, slowCopy{Rule: alerts.Rule{Record: record, Expr: expr}, metric: name, firstCallerFile: m.file})
	return record
}

// addGroups adds the collected rules to the files, in one new group for each file. The copy of a recorded series goes to the file that
// records it. The copy of an exported metric goes to the first file that uses it.
func (m *memory) addGroups(files map[string][]Group, names metricname.Names) {
	recordedIn := map[string]string{}
	for file, groups := range files {
		for _, group := range groups {
			for _, rule := range group.Rules {
				recordedIn[rule.Record] = file
			}
		}
	}

	byFile := map[string][]Rule{}
	for _, c := range m.copies {
		file, isRecorded := recordedIn[c.metric]
		if !isRecorded {
			file = c.firstCallerFile
		}
		c.Expr = names.FromAnyCephJob(names.Query(c.Expr), `"`)
		byFile[file] = append(byFile[file], Rule{Rule: c.Rule})
	}

	purpose := comments{above: "# The last known values of series. Long ranges are expensive, so only this slow group reads them."}
	for file, rules := range byFile {
		name := "quorate-" + strings.TrimSuffix(file, ".yaml") + MemoryGroupSuffix
		files[file] = append(files[file], Group{Name: name, Interval: memoryInterval, Rules: rules, comments: purpose})
	}
}
