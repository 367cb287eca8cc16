package connect

import (
	"net/url"
	"slices"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/text/textfile"
)

// AlertsFile returns the alerts file of the exporter on this machine that reads one of the hosts, or nil. Names of clusters and of
// nodes are often the same in two clusters, so the hosts are addresses, or names as the user has given them on this machine.
func (r *Run) AlertsFile(hosts []string) (*operation.AlertsFile, error) {
	all, err := r.readInstances()
	if err != nil {
		return nil, err
	}

	for _, i := range all {
		path := i.file(alertsName)
		if i.readsAny(hosts) && r.Machine.Exists(path) {
			text, err := textfile.Read(r.Machine.Path(path), alertconfig.MaxSize)
			return &operation.AlertsFile{Path: path, Text: text}, err
		}
	}
	return nil, nil
}

func (i instance) readsAny(hosts []string) bool {
	for _, value := range i.flags.values(flagURL) {
		if u, err := url.Parse(value); err == nil && slices.Contains(hosts, u.Hostname()) {
			return true
		}
	}
	return i.record != nil && slices.Contains(hosts, i.record.Node)
}
