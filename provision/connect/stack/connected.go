package stack

import "github.com/quorate/quorate/provision/connect/machine"

// An Exporter is a cluster that a run has stored.
type Exporter struct {
	Cluster string
	Port    int
	PageURL string
}

// Connected returns the stored clusters, in the order of their first runs.
func Connected(m *machine.Machine) (all []Exporter, _ error) {
	var stored setup
	err := readStored(m, setupFile, &stored, &stored.Version)
	for _, c := range stored.Clusters {
		all = append(all, Exporter{Cluster: c.Name, Port: c.Port, PageURL: c.PageURL})
	}
	return all, err
}
