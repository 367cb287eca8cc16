package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/pve/watch"
	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/source/ceph"
	"github.com/quorate/quorate/internal/source/hardware"
	"github.com/quorate/quorate/internal/source/netports"
	"github.com/quorate/quorate/internal/test/sites"
	"github.com/quorate/quorate/internal/text/measured"
)

// siteSources are the sources of one exporter that a site has in more detail than the model.
type siteSources struct {
	*week
	exporter *exporter
	self     *node
}

func (k *week) equip(e *exporter, all *collector.Sources) error {
	api := siteAPI{exporterAPI{viewpoint: e.viewpoint}, k}
	all.Failover = siteSources{k, e, e.self}.watchFailover(api).Failover
	return k.addSources(e, all)
}

// addSources adds those that need no goroutine.
func (k *week) addSources(e *exporter, all *collector.Sources) error {
	s := siteSources{k, e, e.self}
	api := siteAPI{exporterAPI{viewpoint: e.viewpoint}, k}
	schedules := watch.NewScheduleWatch(e.self.name, "", func() time.Time { return k.clock(k.now) })
	links := k.corosyncNetworks()
	e.roundTrip = func(peer *node, link int) time.Duration {
		return time.Duration(max(k.valueOn(e.self, links[link].RTT), k.valueOn(peer, links[link].RTT)) * float64(time.Millisecond))
	}
	all.PVE.API = api
	all.PVENode.API = api
	all.Schedules = func(context.Context) ([]watch.GuestSchedule, error) { return schedules.ReadFiles(k.files()) }
	all.Ceph = s.readCeph
	all.Network = s.readNetworks
	all.Disks = s.readDisks
	all.Sensors = s.readSensors
	all.Pools = s.readPools
	all.PVENode.CertificateEnd = certificateEndOf(api)
	return trackBackups(e, all, func(context.Context) (watch.BackupSetup, error) {
		return watch.ReadBackupSetup(s.files(), s.clock(s.now))
	})
}

// trackBackups updates a tracker of failed backups with each read of the tasks. It does not ask other nodes.
func trackBackups(e *exporter, all *collector.Sources, setup func(context.Context) (watch.BackupSetup, error)) error {
	tracker, err := e.kept.NewBackupTracker(watch.BackupSources{Runs: e.tasks.BackupRuns, Setup: setup}, nil)
	all.FailedBackups = tracker.Failed
	all.Tasks = func(ctx context.Context) (watch.TaskCounts, error) {
		counts, err := e.tasks.Tasks(ctx)
		return counts, errors.Join(err, tracker.Update(ctx, e.clock(e.now)))
	}
	return err
}

// watchFailover starts a watch that ends with the exporter.
func (s siteSources) watchFailover(api pve.API) *watch.FailoverWatch {
	var files pve.FailoverFiles
	var reading sync.Mutex
	config := func(context.Context) (pve.FailoverConfig, error) {
		reading.Lock()
		defer reading.Unlock()
		return files.Read(s.files())
	}
	w := watch.NewFailoverWatch(watch.FailoverSources{
		Members: s.exporter.membersFile,
		Stamp:   func(context.Context) (uint64, error) { return pve.ReadFailoverStamp(s.files()) },
		Config:  config,
		Local: func(ctx context.Context) (map[string]bool, error) {
			c, err := config(ctx)
			return c.LocalNeeds(s.self.name, rootOf(s.machineOf(s.self))), err
		},
		API: api,
		Now: time.Now,
		Log: source.NewChangeLog(slog.New(slog.DiscardHandler), "", ""),
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(ctx) }) // it has no error
	s.exporter.stop = func() {
		cancel()
		running.Wait()
	}
	return w
}

// valueOn returns the value of a range that a node has now.
func (k *week) valueOn(n *node, r sites.Range) float64 {
	if k.backsUp[n] {
		return r.Busy
	}
	return r.Idle
}

// celsius adds the warmth of the room in the afternoon.
func (s siteSources) celsius(r sites.Range) float64 {
	if hour := s.clock(s.now).Hour(); hour >= 12 && hour < 20 {
		return s.valueOn(s.self, r) + 4
	}
	return s.valueOn(s.self, r)
}

func (s siteSources) readSensors(ctx context.Context) ([]hardware.Sensor, error) {
	all, err := s.exporter.sensors(ctx)
	all[0].Values["temp_input"] = 1000 * s.celsius(s.machineOf(s.self).Celsius)
	return all, err
}

func (s siteSources) readDisks(context.Context) (all []hardware.Disk, err error) {
	osd := (s.self.id - 1) * s.shape.osdsPerNode
	for _, d := range s.machineOf(s.self).Disks {
		disk := hardware.Disk{
			Node: s.self.name, Device: d.Device, Path: "/dev/" + d.Device, Model: d.Model, Serial: s.self.name + "-" + d.Device,
			State: "ok", ReadAt: s.clock(s.now),
		}
		if d.OSD {
			disk.Use = s.ceph.osds[osd].name
			osd++
		}
		if slices.Contains(s.lostDisks, disk.Use) {
			disk.State = hardware.DiskMissing
		} else if disk.Report, err = json.Marshal(s.smartReport(d, disk.Serial)); err != nil {
			return nil, err
		}
		all = append(all, disk)
	}
	return all, nil
}

func (s siteSources) smartReport(d sites.Disk, serial string) object {
	report := object{
		"model_name": d.Model, "serial_number": serial, "smart_status": object{"passed": !d.Fails}, "temperature": object{"current": s.celsius(d.Celsius)},
	}
	if strings.HasPrefix(d.Device, "nvme") {
		report["device"] = object{"type": "nvme", "protocol": "NVMe"}
		report["nvme_smart_health_information_log"] = object{
			"critical_warning": 0, "available_spare": 100, "available_spare_threshold": 10, "media_errors": 0,
			"percentage_used": d.PercentUsed + int(s.now/(4*day)),
		}
		return report
	}
	raw := object{"value": d.Reallocated, "string": fmt.Sprint(d.Reallocated)}
	report["device"] = object{"type": "sat", "protocol": "ATA"}
	report["ata_smart_attributes"] = object{"table": []object{{"id": 5, "name": "Reallocated_Sector_Ct", "value": 100, "thresh": 5, "raw": raw}}}
	return report
}

func (s siteSources) readNetworks(ctx context.Context) (collector.NetworkState, error) {
	state, err := s.exporter.networkState(ctx)
	state.Ports = netports.Snapshot{}
	for _, described := range s.site.Networks {
		n := netports.Network{Device: cmp.Or(described.Bridge, described.Bond, described.Ports[0]), MTU: described.MTU, Ports: described.Ports}
		for _, name := range described.Ports {
			port := s.port(name, described)
			n.Fault = port.Fault
			state.Ports.Ports = append(state.Ports.Ports, port)
		}
		for _, n.Name = range described.Uses {
			state.Ports.Networks = append(state.Ports.Networks, n)
		}
	}
	return state, err
}

// port returns a port. In a network for two addresses, its cable ends at the other node. While that one is off, a port on the
// board is slow, because it waits for Wake-on-LAN, and a card has no carrier.
func (s siteSources) port(name string, n sites.Network) netports.Port {
	carrier, changes := true, int64(2)
	if peer := s.otherNode(s.self); n.Prefix.Bits() == 30 {
		carrier = peer.on || strings.HasPrefix(name, "eno")
		if !peer.on {
			n.Speed = 100
		}
		changes += 4 * int64(peer.boots) // the firmware and the driver each reset the port
	}
	port := newPort(name, n.Bond, carrier)
	port.CarrierChanges = &changes
	port.CRCErrors = new(int64(s.now / day))
	if carrier {
		port.Speed = &n.Speed
	}
	return port
}

func (s siteSources) readCeph(ctx context.Context) (ceph.Snapshot, error) {
	snapshot, err := s.exporter.readCeph(ctx)
	if err != nil {
		return snapshot, err
	}
	mgr := &snapshot.Mgr
	used := s.usedOf(s.storageNamed("rbd"))
	for i, usage := range mgr.OSDUsage {
		mgr.OSDUsage[i].KBUsed = usage.KB * measured.Number(used)
		latency := ceph.OSDLatency{ID: usage.ID}
		latency.Stats.CommitMS = measured.Number(float64(1+usage.ID%3) * s.valueOn(s.ceph.osds[usage.ID].node, s.site.OSDLatency))
		mgr.Latencies = append(mgr.Latencies, latency)
	}
	if states := mgr.PoolPGs[1]; s.clock(s.now).Hour() < 6 && states["active+clean"] == pgCount {
		states["active+clean"]--
		states["active+clean+scrubbing+deep"]++
	}
	bytesUsed := poolSize * float64(s.storageNamed("rbd").Size) * used
	return snapshot, json.Unmarshal(fmt.Appendf(nil, `{"pools": [{"id": 1, "stats": {"percent_used": %g, "bytes_used": %g}}]}`, used, bytesUsed), &mgr.Usage)
}
