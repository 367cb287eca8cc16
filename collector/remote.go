package collector

import (
	"errors"
	"fmt"
	"strings"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

var (
	remoteUp = NewGauge(metricname.RemoteUp,
		"1 if a URL of the API answers and accepts the token, else 0. Only from an exporter that is not on a node.")
	remoteURLsFailed = NewGauge("quorate_remote_urls_failed",
		"Number of URLs of the API that fail for a reason: token (rejected), token_file, certificate, no_answer or other. Only while quorate_remote_up is 0.",
		"reason")
	remoteNodeUp = NewGauge("quorate_remote_node_up",
		"1 if a node with quorum reports this node as online, else 0. Only from an exporter that is not on a node. Absent without quorum.", "node")
	remoteVotes = NewGauge("quorate_remote_votes",
		"Votes of the online nodes and of the quorum device, calculated from the API. Only from an exporter that is not on a node. Absent without quorum.")
	remoteConfiguredVotes = NewGauge("quorate_remote_configured_votes",
		"Like quorate_remote_votes, for all nodes of corosync.conf and the quorum device.")
)

// addRemote adds what an exporter on a node would get from corosync.
func (m *Metrics) addRemote(members pve.Members, quorum pve.Bool) {
	m.Add(remoteUp, boolean(len(members.Nodes) > 0))
	if !quorum.Known {
		return
	}

	m.Add(clusterQuorum, boolean(quorum.V))
	if quorum.V {
		for _, n := range members.Nodes {
			m.Add(remoteNodeUp, boolean(n.Online.V), n.Name)
		}
	}
}

// A urlFaults is the error of a request for which all URLs have failed.
type urlFaults interface {
	error
	CountFaults() map[pve.AccessFault]int
}

// addURLFaults adds why no URL works, if err says that.
func (m *Metrics) addURLFaults(err error) {
	if all, ok := errors.AsType[urlFaults](err); ok {
		for fault, urls := range all.CountFaults() {
			m.Add(remoteURLsFailed, float64(urls), string(fault))
		}
	}
}

// ownAccessFault returns the fault of the exporter's token or trust for which it reads no node, or "".
func (f MetricSet) ownAccessFault() pve.AccessFault {
	urls := f.By(remoteURLsFailed.Name, "reason")
	for _, fault := range pve.FaultsOfClient() {
		if urls[string(fault)] > 0 {
			return fault
		}
	}
	return ""
}

// addRemoteErrors marks in the state of a remote exporter what the API has not delivered. Its metrics alone look like those of a cluster
// without Ceph, or without the guests that the token may not see.
func (s *Scrape) addRemoteErrors(state *cluster.State, f MetricSet) {
	apiErr := firstLineWithRepair(s.Errors["pve"])
	answers := f.Is(remoteUp.Name, 1)
	if !answers && apiErr != nil {
		state.Unread[cluster.PartQuorum] = fmt.Errorf("no node answers: %w", apiErr)
		s.addLastAnswer(state, apiErr)
		if state.AccessFault = f.ownAccessFault(); state.AccessFault != "" {
			state.Unread[cluster.PartQuorum] = apiErr
		}
	}
	if f.By(metricname.SourceUp, "source")["pve"] != 1 && apiErr != nil {
		state.Guests = nil
		state.Unread[cluster.PartNodes] = apiErr
	}

	if err := s.Errors["ha"]; err != nil {
		state.Unread[cluster.PartHA] = firstLine(err)
	}
	if err := s.Errors["ceph"]; err != nil && (state.Ceph == nil || state.Ceph.Absent) {
		state.Ceph = nil
		delete(state.Unread, cluster.PartCeph)
		if answers {
			state.Unread[cluster.PartCeph] = firstLine(err)
		}
	}
}

// A urlError is the failure of a URL of the API.
type urlError interface {
	error
	IsSilent() bool
}

// addLastAnswer adds what is remembered to a state in which no node is read. A cluster that has answered before and is silent now gets no
// advice about its URLs.
func (s *Scrape) addLastAnswer(state *cluster.State, apiErr error) {
	if s.lastAnswer == nil {
		return
	}
	state.LastAnswer = s.lastAnswer
	state.Name = s.lastAnswer.Name
	state.Unread[cluster.PartQuorum] = apiErr

	urls, _ := errors.AsType[repairableError](s.Errors["pve"])
	if first, ok := errors.AsType[urlError](urls); ok && first.IsSilent() {
		state.Unread[cluster.PartQuorum] = firstLine(urls)
	}
}

// firstLine returns the first of several joined errors, or nil.
func firstLine(err error) error {
	if err == nil {
		return nil
	}
	line, _, _ := strings.Cut(err.Error(), "\n")
	return errors.New(line)
}

// A repairableError has a second, longer text that also says what to do.
type repairableError interface {
	error
	WithRepair() string
}

// firstLineWithRepair is firstLine, with the longer text of a repairableError in that line.
func firstLineWithRepair(err error) error {
	repairable, ok := errors.AsType[repairableError](err)
	if !ok {
		return firstLine(err)
	}
	return firstLine(errors.New(strings.Replace(err.Error(), repairable.Error(), repairable.WithRepair(), 1)))
}

// ClusterFilter selects the collectors that describe the cluster. The hardware of a remote exporter's machine is no part of it.
func (e *Exporter) ClusterFilter() Filter {
	if api := e.sources.PVE; api != nil && api.Remote != nil {
		return Filter{Collect: []string{"pve", "ha", "ceph", "faults"}}
	}
	return Filter{}
}
