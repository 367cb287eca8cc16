package watch

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/pve"
)

// A storagesAPI lists one NAS, unless err is set.
type storagesAPI struct {
	pve.API
	err      error
	requests int
}

func (a *storagesAPI) Do(_ context.Context, _, _ string, _ pve.Params, out any) error {
	a.requests++
	if a.err != nil {
		return a.err
	}
	return json.Unmarshal([]byte(`[{"storage": "nas", "type": "nfs", "server": "10.0.0.8"}]`), out)
}

func TestTheStoragesAreReadOnlyForASilentNodeAndOutlastAnError(t *testing.T) {
	now := june(1, 9)
	api := &storagesAPI{}
	c := NewClusterWatch(api, func() time.Time { return now }, slog.New(slog.DiscardHandler))
	c.EnableForecast()
	n := &nodeWatch{cluster: c}

	if n.readStorages(t.Context()); api.requests > 0 {
		t.Errorf("a node that reports causes %d requests", api.requests)
	}

	n.setSilent(true)
	for range 4 {
		if n.readStorages(t.Context()); c.Storages()["nas"].Server != "10.0.0.8" {
			t.Fatalf("after %d requests, the storages are %v", api.requests, c.Storages())
		}
		api.err = errors.New("connection reset")
		now = now.Add(haConfigInterval)
	}
}
