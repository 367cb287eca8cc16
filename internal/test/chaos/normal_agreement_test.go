package chaos

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/rulegen"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// answers say whether the core, the full set and the page report a fault. A pending alert counts, because the waits differ.
type answers struct{ core, fullSet, page bool }

// A judgedRun has the answers for each alert of a case, and the names of all objects of its cluster.
type judgedRun struct {
	answers map[string]answers
	objects map[normal.Kind][]string
}

// judgeWithFile plays a case with the package, and gives one alerts file to the exporters and to the full set.
func (c restartCase) judgeWithFile(t *testing.T, file string, alerts []string) judgedRun {
	b := coreAloneBundle(t)
	b.plain.jobs[0].Name = metricname.DefaultNames().NodeJob
	readFullSet(t, b, file)
	groups := b.groups
	b.groups = nil

	result := judgedRun{answers: map[string]answers{}, objects: map[normal.Kind][]string{}}
	c.play(t, b, packageWay, func(r *restartRun) {
		r.settings = settingsOf(t, file)
		r.headroom.tags, r.headroom.resourcePool = "prod;lab", "test"
		r.alerts.sharesStore = true
		r.fullSet = newPrometheus(groups, &b.plain, r.alerts.engine, plan{seed: 2}, func(sentAlert, time.Time) {})

		r.playFor(warmUp)
		r.after(tick, r.begin)
		r.playUnscraped(c.unscraped)
		for range 6 { // some faults need 10 minutes, and others end then
			r.playFor(2 * time.Minute)
			found := r.findingsOfPages(result.objects)
			for _, alert := range alerts {
				a := result.answers[alert]
				a.core = a.core || slices.ContainsFunc(slices.Collect(maps.Values(r.alerts.active)), isAlert(alert))
				a.fullSet = a.fullSet || r.fullSet.isActive(alert)
				a.page = a.page || slices.ContainsFunc(found, func(p cluster.Problem) bool { return shows(p, alert) })
				result.answers[alert] = a
			}
		}
	})
	return result
}

func readFullSet(t *testing.T, b *bundle, file string) {
	t.Helper()
	config, err := alertconfig.Parse([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	changed, err := config.Apply(metricname.DefaultNames(), nil)
	if err != nil {
		t.Fatal(err)
	}

	files := map[string][]byte{}
	for name, text := range changed {
		files["rules/"+name] = text
	}
	if err := b.readRules(files); err != nil {
		t.Fatal(err)
	}
}

func (p *prometheus) isActive(alert string) bool {
	for _, g := range p.groups {
		for _, r := range where(g.rules, func(r *rule) bool { return r.Alert == alert }) {
			for _, a := range r.active {
				if a.resolvedAt.IsZero() {
					return true
				}
			}
		}
	}
	return false
}

// findingsOfPages returns the problems and risks on the pages of all nodes, and adds the objects that these know.
func (r *restartRun) findingsOfPages(objects map[normal.Kind][]string) (all []cluster.Problem) {
	add := func(kind normal.Kind, name string) {
		if name != "" && !slices.Contains(objects[kind], name) {
			objects[kind] = append(objects[kind], name)
		}
	}

	for _, h := range r.exporters.(*nodeExporters).sequence.hosts {
		if h.exporter == nil {
			continue
		}
		s, _ := h.exporter.Scrape(r.t.Context(), collector.Filter{}).State(r.clock(r.now))
		found := verdict.Of(s)
		all = slices.Concat(all, found.Problems, found.Risks)

		for _, n := range s.Nodes {
			add(normal.Nodes, n.Name)
		}
		for _, g := range s.Guests {
			add(normal.Guests, fmt.Sprint(g.VMID))
		}
		for _, inside := range s.Inside {
			for _, fs := range inside.FileSystems {
				add(normal.MountPoints, fs.MountPoint)
			}
		}
		for _, v := range s.Storages {
			add(normal.Storages, v.Name)
		}
		for _, d := range s.Disks {
			add(normal.Disks, d.Serial)
		}
		for _, p := range s.LocalPools {
			add(normal.Pools, p.Name)
		}
	}
	add(normal.Pools, poolWithoutStorage)
	add(normal.Services, pve.UnitHAManager)
	add(normal.Tags, "LAB")
	add(normal.ResourcePools, "test")
	return all
}

// shows reports whether a line of the page stands for an alert. The page has only the worse of two levels.
func shows(p cluster.Problem, alert string) bool {
	if alert == "HAFailoverFailed" { // the line of a failover that still runs has this among its alerts too
		return p.Code == cluster.HAFailoverFailed
	}

	worse := map[string]cluster.Code{"StorageNearFull": cluster.StorageFull, "ThinPoolMetadataNearFull": cluster.ThinPoolMetadataFull}
	return string(p.Code) == alert || p.Code == worse[alert] || slices.Contains(p.OtherAlerts, cluster.Code(alert))
}

// filesFor returns alerts files by their names. Each has one kind of entry for all alerts that can have it.
func filesFor(alerts []string, objects map[normal.Kind][]string) map[string]string {
	files := map[string]string{}
	add := func(name, alert, entry string) {
		if files[name] == "" {
			files[name] = "alerts:\n"
		}
		files[name] += "  " + alert + ": " + entry + "\n"
	}

	for _, alert := range alerts {
		add("off", alert, "{enabled: false}")
		lists := map[normal.Kind]string{}
		for _, kind := range normal.KindsOf(alert) {
			lists[kind] = fmt.Sprintf("%s: [%s]", kind, strings.Join(objects[kind], ", "))
			add("except "+string(kind), alert, "{except: {"+lists[kind]+"}}")
		}

		limit, hasLimit := normal.LimitOf(alert)
		if !hasLimit || limit.IsFixed {
			continue
		}
		strict, lax := thresholdRange(alert)
		if limit.Unit == normal.DaysLeft {
			strict, lax = lax, strict
		}
		first := lists[normal.KindsOf(alert)[0]]
		add("lax threshold", alert, fmt.Sprintf("{threshold: %g}", lax))
		add("lax override", alert, fmt.Sprintf("{overrides: [{%s, threshold: %g}, {%[1]s, threshold: %[3]g}]}", first, lax, strict))
		add("strict override", alert, fmt.Sprintf("{threshold: %g, overrides: [{%s, threshold: %g}]}", lax, first, strict))
	}
	return files
}

func thresholdRange(alert string) (lowest, highest float64) {
	all, _ := rulegen.Thresholds() // the source is embedded, and other tests read it
	t := all[slices.IndexFunc(all, func(t rulegen.Threshold) bool { return t.Alert == alert })]
	return t.Min, t.Max
}

// fileForOthers names objects that the cluster does not have.
func fileForOthers(alerts []string) string {
	file := "alerts:\n"
	for _, alert := range alerts {
		var lists []string
		for _, kind := range normal.KindsOf(alert) {
			other := map[normal.Kind]string{normal.MountPoints: "/4711"}[kind]
			lists = append(lists, string(kind)+": ["+cmp.Or(other, "4711")+"]")
		}
		file += "  " + alert + ": {except: {" + strings.Join(lists, ", ") + "}}\n"
	}
	return file
}

// alertsWithObjects returns those of a case that have a limit or an object, and are not in compared. It adds them there.
func (c restartCase) alertsWithObjects(compared map[string]bool) (alerts []string) {
	for _, alert := range c.alertsOf(packageWay) {
		name := alertNameOf(alert)
		if normal.KindsOf(name) != nil && !slices.Contains(normal.Causes(), name) && !compared[name] {
			compared[name] = true
			alerts = append(alerts, name)
		}
	}
	return alerts
}

// withoutAnswer has the readers that do not report a fault of the cases even without a file. They must stay silent.
func withoutAnswer() map[string]answers {
	return map[string]answers{
		// The page of a node has these only as alerts of its pager.
		"BackupFailed":             {page: true},
		"TemperatureCritical":      {page: true},
		"HAMigrationFailed":        {page: true},
		"MigrationNotConverging":   {page: true},
		"NodeRebootedUnexpectedly": {page: true},
		"QuorateFaultsNotSaved":    {page: true},
		"QuorateSourceDown":        {page: true},
		"QuorateDown":              {page: true, fullSet: true}, // the full set reports only the lost node
		"MigrationLongPause":       {page: true, fullSet: true}, // the full set measures the pause in another way
	}
}

// differentAnswers has the answers that differ on purpose, by alert and file.
func differentAnswers() map[string]answers {
	return map[string]answers{
		// The full set has one alert without a node for a storage that all nodes have lost.
		"GuestStorageLost, except nodes":   {fullSet: true},
		"StorageUnavailable, except nodes": {fullSet: true},
		// The page shows that node as lost, which no file excuses.
		"NodeClusterServiceDown, except nodes": {page: true},
		"NodeClusterServiceDown, off":          {page: true},
		// The line of the page is that of GuestStorageLost, which this file does not excuse.
		"CephNodeCutOff, except nodes":        {page: true},
		"CephNodeCutOff, off":                 {page: true},
		"StorageUnavailable, except storages": {page: true},
	}
}

func (c restartCase) compareAnswers(t *testing.T, alerts []string) {
	usual := c.judgeWithFile(t, fileForOthers(alerts), alerts)
	reported := func(alert string) answers {
		lacks := withoutAnswer()[alert]
		return answers{core: true, fullSet: !lacks.fullSet, page: !lacks.page}
	}
	for _, alert := range alerts {
		if got := usual.answers[alert]; got != reported(alert) {
			t.Errorf("%s with exceptions for other objects: %+v", alert, got)
		}
	}

	files := filesFor(alerts, usual.objects)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		named := where(alerts, func(alert string) bool { return strings.Contains(files[name], " "+alert+":") })
		for alert, got := range c.judgeWithFile(t, files[name], named).answers {
			isQuiet, isReported := got == answers{}, got == reported(alert)
			want, differs := differentAnswers()[alert+", "+name]
			switch {
			case differs && got == want:
			case differs, !isQuiet && !isReported, name == "strict override" && !isReported:
				t.Errorf("%s with the file %q: %+v", alert, name, got)
			case !isQuiet && !strings.Contains(name, "strict") && !strings.Contains(name, "lax"):
				t.Errorf("%s is reported despite the file %q", alert, name)
			}
		}
	}
}

func TestOneFileMeansTheSameToTheCoreTheFullSetAndThePage(t *testing.T) {
	testkit.ReleaseOnly(t)
	compared := map[string]bool{}
	for _, c := range slices.Backward(restartCases()) {
		if alerts := c.alertsWithObjects(compared); alerts != nil {
			t.Run(c.name, func(t *testing.T) { c.compareAnswers(t, alerts) })
		}
	}

	for alert := range collector.AlertSources() {
		isUnplayable := slices.ContainsFunc(alertsWithoutCases(), func(m missingCase) bool { return m.alert == alert && m.way == "" })
		if normal.KindsOf(alert) != nil && !compared[alert] && !isUnplayable {
			t.Errorf("no case has %s", alert)
		}
	}
}

// This is the short form of the test above. The cluster is healthy by the default limits.
func TestALowerLimitCountsInTheCoreTheFullSetAndThePage(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	c := restartCase{alerts: []string{"StorageNearFull"}}
	for file, want := range map[string]answers{
		"alerts: {StorageNearFull: {overrides: [{storages: [local], threshold: 10}]}}":                              {true, true, true},
		"alerts: {StorageNearFull: {overrides: [{storages: [local], threshold: 10}], except: {storages: [local]}}}": {},
	} {
		if got := c.judgeWithFile(t, file, c.alerts).answers["StorageNearFull"]; got != want {
			t.Errorf("%s: %+v, want %+v", file, got, want)
		}
	}
}

// The alert of the full set has no node if several nodes lose a storage.
func TestALostStorageIsExcusedIfItIsOnEachOfItsNodes(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	c := restartCase{alerts: []string{"StorageUnavailable"}, begin: func(r *restartRun) { r.beginCondition(subject{kind: storageAway}) }}
	for storages, isReported := range map[string]bool{"nas on pve1, nas on pve2": true, "nas on pve1, nas on pve2, nas on pve3": false} {
		got := c.judgeWithFile(t, "alerts: {StorageUnavailable: {except: {storages: ["+storages+"]}}}", c.alerts).answers["StorageUnavailable"]
		if got.core != isReported || got.fullSet != isReported {
			t.Errorf("%s: %+v", storages, got)
		}
	}
}
