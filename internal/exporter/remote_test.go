package exporter

import (
	"log/slog"
	"sync"
	"testing"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/exporter/privsep"
	"github.com/quorate/quorate/internal/source/clib"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestWithAURLAndNoTokenTheCollectorCephNeedsNoKeyAtTheStart(t *testing.T) {
	if !clib.Supported {
		t.Skip("a static build reads Ceph only with a token")
	}
	p := &Program{Collectors: map[string]*Switch{}, Clusters: collector.ScopeAll}
	for _, c := range collector.Specs() {
		p.Collectors[c.Name] = &Switch{}
	}
	p.Collectors["ceph"] = &Switch{On: true, Asked: true}
	p.Sources.PVE.URLs = []string{"https://" + testkit.Address(t)}
	p.ApplyRemoteDefaults()

	web, root, err := privsep.Pair()
	if err != nil {
		t.Fatal(err)
	}
	client := privsep.NewClient(web)
	log := slog.New(slog.DiscardHandler)
	var served sync.WaitGroup
	served.Go(func() { _ = p.Sources.ServeRoot(t.Context(), root, p.On, "", log) })
	defer served.Wait()
	defer client.Close()

	src, err := p.Sources.Open(t.Context(), client, p.On, log)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.Exporter(src, log); err != nil {
		t.Errorf("the exporter does not start: %v", err)
	}
}
