package alertconfig

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// A Threshold is a number in the shipped rules that users may change.
type Threshold struct {
	Alert    string
	Meaning  string // with the unit
	Default  float64
	Min, Max float64
	places   []place
}

// A place is a text of the rules that has the threshold at %s. Other alerts and recording rules can depend on it too.
type place struct {
	text  string
	scale float64 // from the unit of the user to that of the text
}

func percent(texts ...string) (all []place) {
	for _, text := range texts {
		all = append(all, place{text, 0.01})
	}
	return all
}

func plain(texts ...string) (all []place) {
	for _, text := range texts {
		all = append(all, place{text, 1})
	}
	return all
}

// Thresholds returns all thresholds, by the name of the alert. The others are those of Proxmox VE and Ceph, or depend on each other.
func Thresholds() []Threshold {
	return []Threshold{
		{"CephOSDFlapping", "changes between up and down in 30 minutes", 5, 2, 100, plain("changes(ceph_daemon:ceph_osd_up:max[30m]) >= %s")},
		{"CephOSDSlow", "write latency above which an OSD can count as slow, in ms", 20, 1, 10000, plain("ceph_daemon:ceph_osd_commit_latency_ms:avg10m > %s")},
		{"CephPoolNearFull", "used space, in percent", 85, 51, 99, percent(
			"pool:ceph_pool_percent_used:max > %s", "%s >= pool:ceph_pool_percent_used:max",
			"pool:ceph_pool_quota_used:max > %s", "(pool:ceph_pool_quota_used:max < 1) > %s")},
		{"ClusterBackupOld", "age, in days", 2, 1, 365, plain("quorate:cluster_backup_age:seconds[30d]) > %s * 86400")},
		{"CorosyncLinkLossy", "lost packets, in percent", 1, 0.1, 90, percent("quorate:link_loss:ratio > bool %s")},
		{"CorosyncLinkSlow", "round-trip time, in ms", 5, 0.5, 250, []place{{"quorate:link_rtt:p95 > bool %s", 0.001}, {"The limit is {{ end }}%s ms", 1}}},
		{"GuestRestartLoop", "restarts in 30 minutes", 3, 1, 100, plain("changes(quorate_guest_restart_timestamp_seconds[30m])) >= %s")},
		{"MigrationFailing", "failed migrations in an hour", 3, 1, 1000, plain("< 3600\n) >= %s")},
		{"MigrationLongPause", "pause, in seconds", 2.5, 0.1, 300, plain("(qemu_migration_longest_pause_seconds) > %s", "paused for more than %s s by its migration")},
		{"ReplicationFailed", "failed runs in a row", 2, 1, 100, plain("(pve_replication_failed_syncs) >= %s")},
		{"StorageFull", "used space, in percent", 98, 50, 99.9, percent("quorate:storage_used:ratio > %s")},
		{"StorageGrowth", "time until the storage is full, in days", 4, 1, 365, plain("quorate:storage_full:seconds < %s * 86400")},
		{"StorageNearFull", "used space, in percent", 90, 10, 99.9, percent("quorate:storage_used:ratio > %s")},
		{"TemperatureUnusual", "difference from the week before, in °C", 10, 1, 100, plain("node_hwmon_temp_celsius > %s + ", "it was at least %s °C cooler")},
		{"ThinPoolMetadataNearFull", "used metadata, in percent", 80, 10, 95, percent("(quorate:thin_pool_metadata:min30m[7d])) > %s")},
	}
}

// with returns the text of the place with a value.
func (p place) with(value float64) string {
	const digits = 12 // 95 * 0.01 must be 0.95
	return strings.Replace(p.text, "%s", strconv.FormatFloat(value*p.scale, 'g', digits, 64), 1)
}

// An editor replaces thresholds. It reads each text once, because a new value can be the default of another threshold.
type editor struct {
	pattern *regexp.Regexp // nil if there is nothing to replace
	by      map[string]string
}

func newEditor(changes []change) (editor, error) {
	e := editor{by: map[string]string{}}
	var patterns []string
	for _, c := range changes {
		if c.threshold == nil {
			continue
		}
		t, err := thresholdOf(c)
		if err != nil {
			return e, err
		}
		for _, p := range t.places {
			old := p.with(t.Default)
			e.by[old] = p.with(*c.threshold)
			pattern := regexp.QuoteMeta(old)
			if strings.HasSuffix(p.text, "%s") {
				pattern += `\b` // 0.9 is not the beginning of 0.98
			}
			patterns = append(patterns, pattern)
		}
	}
	if patterns != nil {
		e.pattern = regexp.MustCompile(strings.Join(patterns, "|"))
	}
	return e, nil
}

func thresholdOf(c change) (Threshold, error) {
	var names []string
	for _, t := range Thresholds() {
		switch {
		case t.Alert != c.alert:
			names = append(names, t.Alert)
		case *c.threshold < t.Min || *c.threshold > t.Max:
			return t, errorAt(c.line, "the threshold of %s is the %s: expected %s", t.Alert, t.Meaning, fmt.Sprintf("%g to %g", t.Min, t.Max))
		default:
			return t, nil
		}
	}
	return Threshold{}, errorAt(c.line, "%s has no threshold that can be changed: change its time with for:, or switch it off and add a rule. "+
		"These alerts have one: %s", c.alert, strings.Join(names, ", "))
}

func (e editor) edit(text string) string {
	if e.pattern == nil {
		return text
	}
	return e.pattern.ReplaceAllStringFunc(text, func(old string) string { return e.by[old] })
}
