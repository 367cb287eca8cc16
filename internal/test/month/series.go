package month

import (
	"fmt"
	"math"
	"strconv"
	"time"

	prommodel "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"

	"github.com/quorate/quorate/internal/pve"
)

// A series has a sample in each scrape during its time, unless its value is NaN.
type series struct {
	labels  labels.Labels
	during  Interval
	value   func(time.Time) float64
	pattern string // series with the same one have the same samples; "" if there is no other
}

// A model collects the series of a story.
type model struct {
	Story
	target []string // the labels that Prometheus adds
	now    present
	all    []series
}

// present returns the value that a metric has in the first scrape of the real exporter, for the series with a label.
type present func(metric, label, value string) float64

// add adds a series that is absent while no node answers.
func (m *model) add(during Interval, pattern string, value func(time.Time) float64, name string, pairs ...string) {
	m.addAlways(during, pattern, func(t time.Time) float64 {
		if m.Dark.has(t) {
			return math.NaN()
		}
		return value(t)
	}, name, pairs...)
}

func (m *model) addAlways(during Interval, pattern string, value func(time.Time) float64, name string, pairs ...string) {
	all := append(append(pairs, prommodel.MetricNameLabel, name), m.target...)
	if pattern != "" {
		pattern = name + pattern
	}
	m.all = append(m.all, series{labels.FromStrings(all...), during, value, pattern})
}

func constant(v float64) func(time.Time) float64 { return func(time.Time) float64 { return v } }

func boolean(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

func unix(t time.Time) float64 { return float64(t.Unix()) }

// load returns a value from 0 to 1 that follows the working day, with some noise. It changes each minute.
func load(t time.Time, seed int) float64 {
	const width = 4 * 3600 // of the busy hours
	minute := uint64(t.Unix() / 60)
	noise := float64((minute+uint64(seed)*7919)*0x9E3779B97F4A7C15>>58) / 64
	fromNoon := float64(t.Unix()%86400-13*3600) / width
	work := 1 / (1 + fromNoon*fromNoon*fromNoon*fromNoon)
	if weekday := (t.Unix()/86400 + 4) % 7; weekday == 0 || weekday == 6 {
		work /= 4
	}
	return math.Round(256*(0.15+0.6*work+0.25*noise*(0.3+0.7*work))) / 256
}

// growing returns a share that reaches its last value at the end. It changes each hour.
func (m *model) growing(last, daily float64) func(time.Time) float64 {
	return func(t time.Time) float64 { return last - daily*math.Floor(m.Whole.To.Sub(t).Hours())/24 }
}

func times(factor float64, value func(time.Time) float64) func(time.Time) float64 {
	return func(t time.Time) float64 { return math.Round(factor * value(t)) }
}

func (m *model) addAll() {
	m.addAlways(m.Whole, "", func(t time.Time) float64 { return boolean(!m.Dark.has(t)) }, "quorate_source_up", "source", "pve")
	m.add(m.Whole, "", constant(1), "pve_cluster_quorum")
	m.add(m.Whole, "", constant(1), "quorate_scrape_collector_success", "collector", "pve")
	m.addCeph()
	for i := 1; i <= m.shape.Nodes; i++ {
		m.addNode(i)
	}
	for i, g := range m.Guests {
		during := m.Whole
		if g.ID.VMID != Database && m.shape.Days > crowdDays {
			during.From = m.Whole.To.Add(-crowdDays * day)
		}
		m.addStatus(g, during)
		m.addReports(g)
		if i < maxDrawnGuests {
			m.addLoad(g, during)
		}
	}
}

func (m *model) addCeph() {
	used := m.growing(PoolUsed, PoolGrowth)
	raw := m.now("ceph_cluster_total_bytes", "", "")
	m.add(m.Whole, "", constant(raw), "ceph_cluster_total_bytes")
	m.add(m.Whole, "", times(raw, used), "ceph_cluster_total_used_raw_bytes")
	m.add(m.Whole, "", used, "ceph_pool_percent_used", "pool_id", poolID)
	m.add(m.Whole, "", constant(1), "ceph_pool_metadata", "pool_id", poolID, "name", poolName)
	m.add(m.Whole, "", used, "quorate_storage_used_ratio", "storage", poolName, "holds", "guests")
	m.add(m.Whole, "", constant(0.25), "quorate_storage_used_ratio", "storage", "backups", "holds", "backups")

	for i, operation := range []string{"read", "write"} {
		m.add(m.Whole, "", func(t time.Time) float64 {
			return 40e6*load(t, i)/float64(1+i) + 180e6*boolean(i == 0 && m.SlowNight.has(t))
		}, "quorate_ceph_client_bytes_per_second", "operation", operation)
	}
	for i := 1; i <= 3; i++ {
		id := "storage/" + nodeName(i) + "/" + poolName
		m.add(m.Whole, "pool", constant(poolSize), "pve_disk_size_bytes", "id", id)
		m.add(m.Whole, "pool", times(poolSize, used), "pve_disk_usage_bytes", "id", id)
	}
}

// detection is the time after which an exporter reports a lost node.
const detection = 15 * time.Second

func (m *model) addNode(i int) {
	name, id := nodeName(i), "node/"+nodeName(i)
	var off Interval
	pattern := "node"
	if name == LostNode {
		off = Interval{m.NodeLoss.From.Add(detection), m.NodeLoss.To}
		pattern = ""
		m.add(off, "", constant(2), "quorate_node_down", "node", name, "departure", "failure")
		m.add(off, "", constant(unix(off.From)), "quorate_node_absent_timestamp_seconds", "node", name)
	}

	var boots []time.Time
	for _, loss := range []Interval{off, m.Dark} {
		if loss.Length() > 0 {
			boot := loss.To.Add(-30 * time.Second)
			boots = append(boots, boot)
			m.add(lasting(loss.To, time.Hour), "", func(t time.Time) float64 { return t.Sub(boot).Seconds() },
				"quorate_unexpected_boot_uptime_seconds", "node", name, "boot", strconv.FormatInt(boot.Unix(), 10))
		}
	}

	isUp := func(t time.Time) float64 { return boolean(!off.has(t)) }
	m.add(m.Whole, pattern, isUp, "pve_up", "id", id)
	m.add(m.Whole, pattern, isUp, "quorate_remote_node_up", "node", name)
	whileUp := func(value func(time.Time) float64, metric string, pairs ...string) {
		m.add(m.Whole, pattern, func(t time.Time) float64 {
			if off.has(t) {
				return math.NaN()
			}
			return value(t)
		}, metric, pairs...)
	}
	whileUp(func(t time.Time) float64 {
		start := m.Whole.From.Add(-day)
		for _, boot := range boots {
			if t.After(boot) {
				start = boot
			}
		}
		return t.Sub(start).Seconds()
	}, "pve_uptime_seconds", "id", id)

	slow := func(t time.Time) float64 { return boolean(name == LostNode && m.SlowNight.has(t)) }
	memory := m.now("pve_memory_usage_bytes", "id", id) / nodeMemory
	memoryShare := func(t time.Time) float64 { return memory * (0.9 + load(t, 1)/4) }
	whileUp(func(t time.Time) float64 { return 0.15 + load(t, 0)/2 + slow(t)/8 }, "pve_cpu_usage_ratio", "id", id)
	whileUp(memoryShare, "quorate_node_memory_used_ratio", "node", name)
	if i > 3 {
		return
	}
	whileUp(times(nodeMemory, memoryShare), "pve_memory_usage_bytes", "id", id)
	whileUp(constant(nodeMemory), "pve_memory_size_bytes", "id", id)
	whileUp(constant(m.now("pve_disk_usage_bytes", "id", id)), "pve_disk_usage_bytes", "id", id)
	whileUp(constant(m.now("pve_disk_size_bytes", "id", id)), "pve_disk_size_bytes", "id", id)
	whileUp(func(t time.Time) float64 { return load(t, 2)/64 + slow(t)/4 }, "quorate_node_io_wait_ratio", "node", name)
	whileUp(func(t time.Time) float64 { return 8*load(t, 3) + 12*slow(t) }, "quorate_node_load1", "node", name)
	whileUp(func(t time.Time) float64 { return 30e6*load(t, 4) + 180e6*slow(t) }, "quorate_node_network_receive_bytes_per_second", "node", name)
	whileUp(func(t time.Time) float64 { return 20e6 * load(t, 5) }, "quorate_node_network_transmit_bytes_per_second", "node", name)
}

// addStatus adds where a guest is, and whether it runs. Proxmox VE repeats the last uptime of a guest on a lost node for five minutes.
func (m *model) addStatus(g Guest, during Interval) {
	id, pattern := g.ID.Label(), fmt.Sprint(g.Outages, g.Stopped, during)
	isStale := func(t time.Time) bool {
		return nodeName(g.Node) == LostNode && lasting(m.NodeLoss.From, 5*time.Minute).has(t) && !g.away.has(t)
	}

	m.add(during, pattern, func(t time.Time) float64 {
		if isStale(t) && g.runsAt(m.NodeLoss.From.Add(-time.Second)) {
			return math.NaN()
		}
		return boolean(g.runsAt(t))
	}, "pve_up", "id", id)
	m.add(during, pattern, func(t time.Time) float64 {
		if isStale(t) {
			t = m.NodeLoss.From.Add(-time.Second)
		}
		return boolean(g.runsAt(t)) * t.Sub(g.startBefore(t, m.Whole.From.Add(-day))).Seconds()
	}, "pve_uptime_seconds", "id", id)

	info := func(node string) []string { return []string{"id", id, "name", g.Name, "node", node, "template", "0"} }
	m.add(during, fmt.Sprint(g.away, during), func(t time.Time) float64 {
		if g.away.has(t) {
			return math.NaN()
		}
		return 1
	}, "pve_guest_info", info(nodeName(g.Node))...)
	if g.away.Length() > 0 {
		m.add(g.away, "", constant(1), "pve_guest_info", info("pve1")...)
		m.add(lasting(g.away.To, time.Hour), "", constant(unix(g.away.To.Add(-time.Minute))), "quorate_migration_start_timestamp_seconds",
			"id", id, "node", "pve1", "target", LostNode, "task", strconv.Itoa(g.ID.VMID), "result", "completed")
	}
}

// addReports adds the series by which an exporter reports the outages of a guest.
func (m *model) addReports(g Guest) {
	about := func(more ...string) []string {
		return append([]string{"id", g.ID.Label(), "name", g.Name, "node", nodeName(g.Node)}, more...)
	}
	off := func(reported Interval, since time.Time, cause string) {
		m.add(Interval{reported.From, reported.To.Add(10 * time.Minute)}, fmt.Sprint(reported), func(t time.Time) float64 {
			return unix(since) * boolean(reported.has(t))
		}, "quorate_guest_off_timestamp_seconds", about("cause", cause)...)
	}

	for _, o := range g.Outages {
		reported := Interval{o.From.Add(detection), o.To.Add(detection)}
		switch {
		case o == m.Crash:
			off(reported, reported.From, "ended")
		case o.From.Equal(m.Dark.From):
			off(Interval{m.Dark.To, reported.To}, m.Dark.To, "interrupted")
		case g.HasHA:
			m.add(reported, "", constant(1), "quorate_guest_outage_info", about("state", "restarting")...)
		default:
			m.add(Interval{reported.From, m.NodeLoss.To}, "", constant(1), "quorate_guest_outage_info", about("state", "stays_off")...)
		}
	}
}

func (m *model) addLoad(g Guest, during Interval) {
	id, seed := g.ID.Label(), g.ID.VMID%2
	pattern := fmt.Sprint(g.Outages, g.Stopped, seed, during)
	var slowNight, peak Interval
	if g.ID.VMID == Database {
		slowNight, peak = m.SlowNight, m.Peak
	}

	gauge := func(value func(time.Time) float64, metric string, pairs ...string) {
		m.add(during, pattern, func(t time.Time) float64 { return boolean(g.runsAt(t)) * value(t) }, metric, append(pairs, "id", id)...)
	}
	gauge(func(t time.Time) float64 {
		return max(load(t, seed)/4+boolean(slowNight.has(t))/4, 0.98*boolean(peak.has(t)))
	}, "pve_cpu_usage_ratio")
	gauge(func(t time.Time) float64 { return guestMemory * (0.45 + load(t, seed)/8) }, "pve_memory_usage_bytes")
	m.add(during, fmt.Sprint(during), constant(guestMemory), "pve_memory_size_bytes", "id", id)
	if g.ID.Kind == pve.KindVM {
		gauge(func(t time.Time) float64 { return load(t, seed)/32 + 0.6*boolean(slowNight.has(t)) }, "quorate_guest_pressure_ratio", "resource", "io")
	}

	// The samples of a series are calculated in the order of their times.
	counter := func(metric string, usual, extra float64, extraDuring Interval) {
		sum := 0.0
		m.add(during, pattern, func(t time.Time) float64 {
			rate := usual*load(t, seed+len(metric)) + extra*boolean(extraDuring.has(t.Add(-time.Second)))
			sum = boolean(g.runsAt(t)) * (sum + rate*scrapeInterval.Seconds())
			return sum
		}, metric, "id", id)
	}
	counter("pve_disk_read_bytes_total", 4<<20, 170<<20, slowNight)
	counter("pve_disk_written_bytes_total", 2<<20, 0, Interval{})
	counter("pve_network_receive_bytes_total", 1<<20, 100<<20, peak)
	counter("pve_network_transmit_bytes_total", 1<<19, 0, Interval{})

	m.add(during, fmt.Sprint(during), func(t time.Time) float64 {
		const end = 22*time.Hour + 20*time.Minute // of the nightly backup, in UTC
		return unix(t.Add(-end).Truncate(day).Add(end))
	}, "quorate_guest_backup_timestamp_seconds", "id", id)

	if g.ID.VMID == FileServer {
		srv := []string{"id", id, "mountpoint", "/srv", "fstype", "ext4"}
		m.add(during, "", constant(fileSystemSize), "quorate_guest_filesystem_size_bytes", srv...)
		m.add(during, "", times(fileSystemSize, m.growing(FileSystemUsed, FileSystemGrowth)), "quorate_guest_filesystem_used_bytes", srv...)
	}
}
