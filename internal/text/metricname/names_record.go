package metricname

import (
	"fmt"
	"strings"

	"github.com/prometheus/common/model"
)

// NamesRecord is a recorded series whose labels have the Names, so that other programs can read them from Prometheus. It does not exist
// for the DefaultNames. The bundles that users have installed record these labels, so their names never change.
const NamesRecord = "quorate:names"

// NamesOfRecord returns the names in a series of NamesRecord.
func NamesOfRecord(series model.Metric) (Names, error) {
	jobs := strings.Split(string(series["jobs"]), ",")
	n := Names{NodeJob: jobs[0], OtherJobs: jobs[1:], Prefix: string(series["prefix"])}
	if series["beside"] != "" {
		n.Beside = SplitExporters(string(series["beside"]))
		n.Prefix = string(series["beside_prefix"])
	}

	if err := n.Validate(); err != nil {
		return n, fmt.Errorf("the series %s is not valid: %w", NamesRecord, err)
	}
	return n, nil
}
