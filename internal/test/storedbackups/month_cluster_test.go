package storedbackups

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/text/metricname"
)

// A plainCluster has two nodes, and answers only what the check of backups reads. It can run for a month, which takes the simulator of
// Proxmox VE too long. Guests with an even VMID are on pve1.
type plainCluster struct {
	fingerprint string

	mu            sync.Mutex
	guests        map[int]bool // whether each is a template
	tasks         []*task      // the oldest first
	lacksTheStore bool         // no node reaches the backup server
}

type task struct {
	node, kind, id string
	start, end     time.Time
	log            []string
}

func (t *task) upid() string {
	return fmt.Sprintf("UPID:%s:00001000:00002000:%08X:%s:%s:root@pam:", t.node, t.start.Unix(), t.kind, t.id)
}

func nodeOf(vmid int) string { return "pve" + strconv.Itoa(vmid%2+1) }

func (c *plainCluster) change(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

func (c *plainCluster) vmids() []int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Sorted(maps.Keys(c.guests))
}

type row = map[string]any

// Do implements pve.API.
func (c *plainCluster) Do(_ context.Context, _, path string, _ pve.Params, out any) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	u, err := url.Parse(path)
	if err != nil {
		return err
	}
	rows := []row{}
	switch parts := strings.Split(u.Path, "/"); {
	case u.Path == "/storage":
		rows = []row{{"storage": "pbs", "type": "pbs", "server": "backup1", "datastore": "store1", "namespace": "lab", "fingerprint": c.fingerprint}}
	case u.Path == "/cluster/backup":
		rows = []row{{"id": "nightly", "all": 1, "storage": "pbs", "schedule": "02:00"}}
	case u.Path == "/cluster/status":
		rows = []row{
			{"type": "cluster", "id": "cluster", "name": "lab", "quorate": 1, "nodes": 2, "version": 2},
			{"type": "node", "id": "node/pve1", "name": "pve1", "nodeid": 1, "online": 1, "local": 1, "ip": "10.0.0.1"},
			{"type": "node", "id": "node/pve2", "name": "pve2", "nodeid": 2, "online": 1, "local": 0, "ip": "10.0.0.2"},
		}
	case strings.HasSuffix(u.Path, "/tasks"):
		since, _ := strconv.ParseInt(u.Query().Get("since"), 10, 64)
		for _, t := range slices.Backward(c.tasks) {
			switch {
			case t.node != parts[2] || t.start.Unix() < since:
			case t.end.IsZero():
				rows = append(rows, row{"upid": t.upid()})
			default:
				rows = append(rows, row{"upid": t.upid(), "endtime": t.end.Unix(), "status": "OK"})
			}
		}
	case strings.HasSuffix(u.Path, "/log"):
		for _, line := range c.tasks[slices.IndexFunc(c.tasks, func(t *task) bool { return t.upid() == parts[4] })].log {
			rows = append(rows, row{"t": line})
		}
	default:
		return fmt.Errorf("%s is not simulated", path)
	}

	text, _ := json.Marshal(rows)
	return json.Unmarshal(text, out)
}

// spec returns a collector in the place of those that read corosync and the API.
func (c *plainCluster) spec() collector.Spec {
	quorum := collector.NewGauge(metricname.PVEClusterQuorum, "")
	up := collector.NewGauge(metricname.PVEUp, "", "id")
	uptime := collector.NewGauge(metricname.PVEUptimeSeconds, "", "id")
	memory := collector.NewGauge(metricname.PVEMemorySizeBytes, "", "id")
	shared := collector.NewGauge(metricname.PVEStorageShared, "", "id")
	guest := collector.NewGauge(metricname.PVEGuestInfo, "", "id", "node", "name", "template")
	storage := collector.NewGauge(metricname.PVEStorageInfo, "", "id", "node", "storage", "plugintype", "content")
	bit := func(yes bool) int {
		if yes {
			return 1
		}
		return 0
	}

	return collector.Spec{Name: "pve", Scope: collector.Cluster, Collect: func(_ context.Context, _ collector.Sources, m *collector.Metrics) error {
		c.mu.Lock()
		defer c.mu.Unlock()

		m.Add(quorum, 1)
		for _, node := range []string{"pve1", "pve2"} {
			m.Add(up, 1, "node/"+node)
			m.Add(uptime, 1e6, "node/"+node)
			m.Add(memory, 1<<30, "node/"+node)

			id := "storage/" + node + "/pbs"
			m.Add(storage, 1, id, node, "pbs", "pbs", "backup")
			m.Add(shared, 1, id)
			m.Add(up, float64(bit(!c.lacksTheStore)), id)
		}
		for vmid, isTemplate := range c.guests {
			id := "qemu/" + strconv.Itoa(vmid)
			m.Add(guest, 1, id, nodeOf(vmid), "app"+strconv.Itoa(vmid), strconv.Itoa(bit(isTemplate)))
			m.Add(up, float64(bit(!isTemplate)), id)
		}
		return nil
	}}
}
