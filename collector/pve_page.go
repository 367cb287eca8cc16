package collector

import (
	"context"
	"errors"

	dto "github.com/prometheus/client_model/go"

	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/source"
)

// PVEPageAPI is the API that ReadPVEPage needs.
type PVEPageAPI interface {
	PVEAPI
	// OnBoot returns the setting onboot of all guests of a node.
	OnBoot(ctx context.Context, node string) (map[pve.GuestID]pve.Bool, error)
}

// A PVEPage has the API's answers for one scrape of /pve, the replacement for prometheus-pve-exporter.
type PVEPage struct {
	pveData
	ofCluster bool
	onBoot    map[pve.GuestID]pve.Bool
}

// ReadPVEPage reads the data of the cluster if ofCluster is set, and that of the node that answers if ofNode is set. If it returns an
// error, the page has the part that could be read.
func ReadPVEPage(ctx context.Context, api PVEPageAPI, ofCluster, ofNode bool) (*PVEPage, error) {
	d := &PVEPage{pveData: pveData{allLocks: true, haStates: true, onlyRunningIsUp: true}, ofCluster: ofCluster}
	reads := map[string]func() error{}
	if ofCluster {
		reads["cluster resources"] = func() (err error) { d.resources, err = api.Resources(ctx); return err }
		reads["facts"] = func() error { return d.readFacts(ctx, api) }
	}

	if ofCluster || ofNode {
		reads["cluster status"] = func() (err error) {
			d.status, err = api.ClusterStatus(ctx)
			if !ofNode {
				return err
			}

			// The requests about the node need its name, which only the cluster status has.
			if d.status.Node == "" {
				return errors.Join(err, errors.New("it does not show which node answered"))
			}
			return errors.Join(err, readAll(map[string]func() error{
				"replication":  func() error { return d.readReplication(ctx, api, d.status) },
				"subscription": func() (err error) { d.subscription, err = api.Subscription(ctx, d.status.Node); return err },
				"guests":       func() (err error) { d.onBoot, err = api.OnBoot(ctx, d.status.Node); return err },
			}))
		}
	}
	return d, readAll(reads)
}

// Gather returns the metrics of the page, and the quorate_source_* metrics for s, the status of the API client.
func (d *PVEPage) Gather(s source.Status) ([]*dto.MetricFamily, error) {
	var m Metrics
	if d.ofCluster {
		m.addPVE(d.pveData)
	}

	kinds := map[int64]string{}
	for g, on := range d.onBoot {
		kinds[int64(g.VMID)] = g.Kind
		if on.Known {
			m.Add(pveOnBoot, boolean(on.V), g.Label(), d.status.Node, g.Kind)
		}
	}
	m.addPVENode(d.status.Node, d.pveData, kinds)

	m.addStatus(s)
	families, err := m.Gather()
	if err != nil {
		err = droppedError{err}
	}
	return families, err
}
