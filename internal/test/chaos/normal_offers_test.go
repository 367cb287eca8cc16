package chaos

import (
	"html"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/collector"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/cluster/verdict"
	"github.com/quorate/quorate/internal/exporter/server"
	"github.com/quorate/quorate/internal/history"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/text/metricname"
)

// An objectFault is a fault of one object. alert has the name of its alert, and the values of the labels that name the object.
type objectFault struct {
	alert string
	cause func(*offerRun)
}

// An offerCase is a fault that the user declares normal, and the faults that this must not hide.
type offerCase struct {
	known      objectFault
	neighbours []objectFault // the same fault on another node, and of another object of that node
	worse      []objectFault // of the same object
	onlyFull   bool          // only the full set has the alert
}

func usedAt(alert, key string, percent int) objectFault {
	return objectFault{alert, func(r *offerRun) { r.headroom.objects.used[key] = percent }}
}

func inState(alert, key, state string) objectFault {
	return objectFault{alert, func(r *offerRun) { r.headroom.objects.state[key] = state }}
}

// caseOnNodes returns the case of an object on pve2. Its neighbours have the same name on pve3, and another one on pve2.
func caseOnNodes(fault func(node, name string) objectFault, name, other string, worse ...objectFault) offerCase {
	return offerCase{known: fault("pve2", name), neighbours: []objectFault{fault("pve3", name), fault("pve2", other)}, worse: worse}
}

func (c offerCase) inFullSet() offerCase {
	c.onlyFull = true
	return c
}

// A used share is 1 % above its default limit, as in the example of its runbook.
func objectOfferCases() []offerCase {
	used := func(alert, prefix string, percent int) func(node, name string) objectFault {
		return func(node, name string) objectFault {
			return usedAt(alert+" "+node+" "+prefix+name, node+" "+name, percent)
		}
	}
	state := func(alert, prefix, state string) func(node, name string) objectFault {
		return func(node, name string) objectFault {
			return inState(alert+" "+node+" "+prefix+name, node+" "+name, state)
		}
	}
	service := func(node, name string) objectFault {
		return objectFault{"NodeServiceDown " + node + " " + name, func(r *offerRun) {
			r.headroom.objects.state[node+" "+name] = "failed"
			r.breakUnit(r.nodeNamed(node), unit(name), unitDead)
		}}
	}
	share := func(alert, what string, percent, worse int, name string, others ...string) offerCase {
		at := func(name string, percent int) objectFault { return usedAt(alert+" "+name, name+what, percent) }
		c := offerCase{known: at(name, percent), worse: []objectFault{at(name, worse)}}
		for _, other := range others {
			c.neighbours = append(c.neighbours, at(other, percent))
		}
		return c
	}
	unsaved := func(i int) objectFault {
		return objectFault{"GuestNotBackedUp lxc/" + strconv.Itoa(100+i), func(r *offerRun) {
			r.headroom.objects.unsaved = append(r.headroom.objects.unsaved, r.guests[i])
		}}
	}

	return []offerCase{
		caseOnNodes(state("ZFSPoolDegraded", "", "degraded"), "rpool", "tank", state("ZFSPoolUnavailable", "", "suspended")("pve2", "rpool")),
		caseOnNodes(state("RAIDArrayDegraded", "", "degraded"), "md0", "md1", state("RAIDArrayFailed", "", "failed")("pve2", "md0")).inFullSet(),
		caseOnNodes(used("ThinPoolMetadataNearFull", "", 81), "pve/data", "pve/more", used("ThinPoolMetadataNearFull", "", 86)("pve2", "pve/data")),
		caseOnNodes(used("StorageNearFull", "", 91), "fast", "slow", used("StorageNearFull", "", 95)("pve2", "fast")),
		caseOnNodes(state("StorageUnavailable", "", "unknown"), "usb-a", "usb-b"),
		caseOnNodes(used("DiskWearOut", "S-", 86), "sda", "sdb", used("DiskWearOut", "S-", 90)("pve2", "sda")),
		caseOnNodes(state("DiskFailing", "S-", "FAILED!"), "sdb", "sda"),
		caseOnNodes(service, "chrony", "pvescheduler"),
		share("ContainerDiskNearFull", " disk", 91, 93, "lxc/100", "lxc/101", "lxc/102"),
		share("ContainerMemoryLow", " memory", 96, 99, "lxc/100", "lxc/101", "lxc/102"),
		share("NodeMemoryLow", " memory", 91, 95, "pve2", "pve3"),
		share("CephPoolNearFull", "", 86, 90, "k8s", "s3"),
		{known: unsaved(0), neighbours: []objectFault{unsaved(1), unsaved(2)}},
		caseOnNodes(state("DiskDamaged", "S-", "damaged"), "sdc", "sdd", state("DiskFailing", "S-", "FAILED!")("pve2", "sdc")).inFullSet(),
	}
}

func fileSystemOfferCases() []offerCase {
	at := func(id, mountPoint string, percent int) objectFault {
		return usedAt("VMDiskNearFull "+id+" "+mountPoint, id+" "+mountPoint, percent)
	}
	return []offerCase{{
		known:      at("qemu/100", "/data", 91),
		neighbours: []objectFault{at("qemu/101", "/data", 91), at("qemu/100", "/", 91)},
		worse:      []objectFault{at("qemu/100", "/data", 96)},
	}}
}

func nodeOfferCases() []offerCase {
	deadAgent := func(node string) objectFault {
		return objectFault{"HALRMDead " + node, func(r *offerRun) { r.breakUnit(r.nodeNamed(node), unitLRM, unitDead) }}
	}
	shutDown := func(node string) objectFault {
		return objectFault{"NodeNotBack " + node, func(r *offerRun) { r.powerDown(r.nodeNamed(node), func() {}) }}
	}
	crash := objectFault{"NodeDown pve6", func(r *offerRun) {
		spare := r.nodeNamed("pve6")
		spare.unpowered = false
		r.boot(spare)
		r.after(6*time.Minute, func() { r.cutPower(spare, never) })
	}}
	withoutData := func(node, name string) objectFault {
		return inState("DiskHealthUnknown "+node+" S-"+name, node+" "+name, "no data")
	}

	return []offerCase{
		{known: deadAgent("pve2"), neighbours: []objectFault{deadAgent("pve3")}},
		{known: shutDown("pve6"), neighbours: []objectFault{shutDown("pve7")}, worse: []objectFault{crash}},
		caseOnNodes(withoutData, "sda", "sdb").inFullSet(),
	}
}

// An offerRun plays some cases at once, so that most offers meet a file that has entries already.
type offerRun struct {
	*restartRun
	file string
}

func TestEachOfferEndsItsWarningAndHidesNoNeighbour(t *testing.T) {
	testkit.Slow(t)
	tested := []string{"NodeNotMonitored"} // see TestCoreReportsANodeWithoutATargetUnlessThatIsNormal
	for name, group := range map[string]struct {
		cluster rowCluster
		cases   []offerCase
	}{
		"objects": {rowCluster{containers: true, ceph: true, idle: true}, objectOfferCases()},
		"nodes":   {rowCluster{large: true, idle: true}, nodeOfferCases()},
		"VMs":     {rowCluster{idle: true}, fileSystemOfferCases()},
	} {
		for _, c := range group.cases {
			tested = append(tested, alertNameOf(c.known.alert))
		}
		for _, w := range []way{tokenWay, packageWay} {
			t.Run(name+" "+string(w), func(t *testing.T) {
				t.Parallel()
				playOffers(t, w, group.cluster, where(group.cases, func(c offerCase) bool { return w == packageWay || !c.onlyFull }))
			})
		}
	}

	if slices.Sort(tested); !slices.Equal(tested, normal.Offered()) {
		t.Errorf("the cases have %q, but these alerts have offers: %q", tested, normal.Offered())
	}
}

func playOffers(t *testing.T, w way, row rowCluster, cases []offerCase) {
	c := restartCase{cluster: row, before: func(r *restartRun) {
		r.headroom.objects = &objectStates{used: map[string]int{}, state: map[string]string{}}
	}}
	var known, neighbours, worse []objectFault
	for _, one := range cases {
		known = append(known, one.known)
		neighbours = append(neighbours, one.neighbours...)
		worse = append(worse, one.worse...)
	}
	for _, f := range slices.Concat(known, worse) {
		c.alerts = append(c.alerts, f.alert)
	}

	b := coreAloneBundle(t)
	b.plain.jobs[0].Name = metricname.DefaultNames().NodeJob
	c.play(t, b, w, func(run *restartRun) {
		r := &offerRun{restartRun: run}
		fullSet := r.loadFullSet(known)
		r.playFor(warmUp)
		r.causeAndWantReported(known)
		for _, one := range cases {
			r.takeOffer(one.known)
		}
		r.wantEnded()

		r.fullSet = fullSet
		r.playFor(4 * time.Minute)
		r.wantQuiet(known)
		r.wantInGrey(known)

		r.causeAndWantReported(neighbours)
		r.wantQuiet(known)
		r.causeAndWantReported(worse)
	})
}

// inCore returns how the core names the alert of a fault, or "" if it has none. Two of its alerts sum up several objects.
func (r *offerRun) inCore(f objectFault) string {
	words := strings.Fields(f.alert)
	switch {
	case !slices.ContainsFunc(r.rules, func(rule *coreRule) bool { return rule.Alert == words[0] }):
		return ""
	case words[0] == "GuestNotBackedUp":
		return words[0]
	case words[0] == "StorageUnavailable":
		return words[0] + " " + words[2]
	}
	return f.alert
}

func (r *offerRun) causeAndWantReported(faults []objectFault) {
	var alerts []string
	for i, f := range faults {
		r.after(time.Duration(i+1)*tick, func() { f.cause(r) })
		if alert := r.inCore(f); alert != "" {
			alerts = append(alerts, alert)
		}
	}
	r.playFor(time.Duration(len(faults)+1) * tick)
	if e, hasToken := r.exporters.(*tokenExporter); hasToken && slices.ContainsFunc(faults, isOfDisk) {
		e.token.restartExporter() // a new one reads the disks at once
	}

	// The full set is slow to evaluate, so a pending alert counts.
	if fullSet := r.fullSet; fullSet != nil {
		isMissing := func(f objectFault) bool { return !r.isInFullSet(f) }
		r.playUntil(10*time.Minute, func() bool { return !slices.ContainsFunc(faults, isMissing) })
		for _, f := range where(faults, isMissing) {
			r.t.Errorf("the full set lacks %s", f.alert)
		}
		r.fullSet = nil
		defer func() { r.fullSet = fullSet }()
	}

	r.wantFiring(alerts, restartFiresWithin)
	for _, f := range faults {
		if !r.isOnPage(f) && alertNameOf(f.alert) != "DiskHealthUnknown" {
			r.t.Errorf("no page has %s with the file\n%s", f.alert, r.file)
		}
	}
}

func isOfDisk(f objectFault) bool { return strings.HasPrefix(f.alert, "Disk") }

func (r *offerRun) isInFullSet(f objectFault) bool {
	if f.alert == "StorageUnavailable pve3 usb-a" { // the alert of a storage that several nodes lack has no node
		f.alert = r.inCore(f)
	}
	for _, g := range r.fullSet.groups {
		for _, one := range where(g.rules, func(one *rule) bool { return one.Alert == alertNameOf(f.alert) }) {
			for _, a := range one.active {
				if a.resolvedAt.IsZero() && isAlert(f.alert)(&tokenAlert{coreAlert: coreAlert{name: one.Alert, labels: a.labels}}) {
					return true
				}
			}
		}
	}
	return false
}

// exporterOf returns the exporter whose page shows a fault.
func (r *offerRun) exporterOf(f objectFault) *collector.Exporter {
	e, hasNodes := r.exporters.(*nodeExporters)
	if !hasNodes {
		return r.exporters.(*tokenExporter).token.exporter
	}
	for _, h := range e.sequence.hosts {
		isOfVM := func(g *guest) bool {
			return g.node == h.self && g.kind == pve.KindVM && strings.Contains(f.alert, g.id())
		}
		if h.exporter != nil && (strings.Contains(f.alert, h.self.name) || slices.ContainsFunc(r.guests, isOfVM)) {
			return h.exporter.Exporter
		}
	}
	return e.sequence.hosts[0].exporter.Exporter
}

func (r *offerRun) problemOf(f objectFault) (cluster.Problem, bool) {
	s, _ := r.exporterOf(f).Scrape(r.t.Context(), collector.Filter{}).State(r.clock(r.now))
	found := verdict.Of(s)
	words := strings.Fields(strings.NewReplacer("lxc/", "ct:", "qemu/", "vm:").Replace(f.alert))
	for _, p := range slices.Concat(found.Problems, found.Risks) {
		lacks := func(word string) bool { return !strings.Contains(p.Object+" "+p.Sentence(), word) }
		if shows(p, words[0]) && !slices.ContainsFunc(words[1:], lacks) {
			return p, true
		}
	}
	return cluster.Problem{}, false
}

func (r *offerRun) isOnPage(f objectFault) bool {
	_, found := r.problemOf(f)
	return found
}

func (r *offerRun) pageOf(f objectFault) string {
	pages, err := server.New(server.Config{
		Scraper: r.exporterOf(f), History: &history.Recent{}, DefaultTimeout: 10 * time.Second, MaxRequests: 1, Log: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		r.t.Fatal(err)
	}
	answer := httptest.NewRecorder()
	pages.Handler().ServeHTTP(answer, httptest.NewRequestWithContext(r.t.Context(), http.MethodGet, "/", nil))
	return pageHead.FindString(answer.Body.String())
}

var (
	pageOffer    = regexp.MustCompile(`(?s)(replace line|add this below line|add this at the end) ?(\d*).*?<pre>(.*?)</pre>`)
	runbookLines = regexp.MustCompile("(?s)## If this is normal here\n.*?```\n(.*?)```")
)

// offerOfPage returns what the page says beside a warning: what to do, with which line of the file, and the text. It is nil without one.
func (r *offerRun) offerOfPage(f objectFault, file string) []string {
	r.setFile(file)
	p, _ := r.problemOf(f)
	id := strings.Join(strings.Fields("normal "+string(p.Code)+" "+p.Subject+" "+p.Object), "-")
	_, hint, _ := strings.Cut(r.pageOf(f), ` id="`+id+`"`)
	hint, _, _ = strings.Cut(hint, "</details>")
	if found := pageOffer.FindStringSubmatch(html.UnescapeString(hint)); found != nil {
		return found[1:]
	}
	return nil
}

// offerOfRunbook returns the lines of a runbook, with the object of a fault.
func (r *offerRun) offerOfRunbook(f objectFault) string {
	words := strings.Fields(f.alert)
	page, err := os.ReadFile("../../../docs/runbooks/" + words[0] + ".md")
	if err != nil {
		r.t.Fatal(err)
	}

	name := strings.TrimPrefix(words[len(words)-1], "lxc/")
	names := strings.NewReplacer("NODE", words[1], "POOL", name, "STORAGE", name, "SERIAL", name, "SERVICE", name, "/MOUNTPOINT", name, "[100]", "["+name+"]")
	return names.Replace(runbookLines.FindStringSubmatch(string(page))[1])
}

// takeOffer changes the file as the page says. For an empty file, the runbook must have the same lines.
func (r *offerRun) takeOffer(f objectFault) {
	file, lines := r.file, r.offerOfRunbook(f)
	if alertNameOf(f.alert) == "DiskHealthUnknown" { // the page has only its alert
		r.setFile(strings.Replace(file, "alerts:\n", lines, 1))
		return
	}
	if first := r.offerOfPage(f, ""); first == nil || first[2] != lines {
		r.t.Fatalf("for %s, the page offers %q, and the runbook\n%s", f.alert, first, lines)
	}

	offer := r.offerOfPage(f, file)
	all := slices.Collect(strings.Lines(file))
	switch line, _ := strconv.Atoi(offer[1]); offer[0] {
	case "replace line":
		all[line-1] = offer[2]
	case "add this below line":
		all = slices.Insert(all, line, offer[2])
	default:
		all = append(all, offer[2])
	}
	r.setFile(strings.Join(all, ""))
}

func (r *offerRun) setFile(file string) {
	r.file = file
	r.settings = settingsOf(r.t, file)
	if e, hasToken := r.exporters.(*tokenExporter); hasToken {
		e.token.settings = r.settings
	}
}

// loadFullSet returns the full set with the lines of the runbooks, or nil with a token. It must come before the first scrape.
func (r *offerRun) loadFullSet(known []objectFault) *prometheus {
	if r.way != packageWay {
		return nil
	}

	file := "alerts:\n"
	for _, f := range known {
		if lines, isOfAlert := strings.CutPrefix(r.offerOfRunbook(f), "alerts:\n"); isOfAlert {
			file += lines
		} else {
			file = lines + file
		}
	}
	b := coreAloneBundle(r.t)
	b.plain.jobs[0].Name = metricname.DefaultNames().NodeJob
	readFullSet(r.t, b, file)
	return newPrometheus(b.groups, &b.plain, r.alerts.engine, plan{seed: 2}, func(sentAlert, time.Time) {})
}

func (r *offerRun) wantEnded() {
	if !r.playUntil(40*time.Minute, func() bool { return len(r.alerts.active) == 0 }) {
		r.t.Fatalf("%q have not ended with the file\n%s", slices.Collect(maps.Keys(r.alerts.active)), r.file)
	}
}

// wantInGrey checks that the page still shows some excused faults, with the words that it has for them without the file.
func (r *offerRun) wantInGrey(faults []objectFault) {
	for _, f := range faults {
		_, excused, _ := strings.Cut(html.UnescapeString(r.pageOf(f)), `id="excused"`)
		file := r.file
		r.setFile("")
		p, isOnPage := r.problemOf(f)
		r.setFile(file)
		if isOnPage && !strings.Contains(excused, p.Text) {
			r.t.Errorf("the page does not show that %s: %s", p.Text, excused)
		}
	}
}

func (r *offerRun) wantQuiet(faults []objectFault) {
	for _, f := range faults {
		isOwn := r.inCore(f) == f.alert // else the neighbours fire it
		if isOwn && slices.ContainsFunc(slices.Collect(maps.Values(r.alerts.active)), isAlert(f.alert)) {
			r.t.Errorf("the core has %s with the file\n%s", f.alert, r.file)
		}
		if r.fullSet != nil && r.isInFullSet(f) {
			r.t.Errorf("the full set has %s", f.alert)
		}
		if r.isOnPage(f) {
			r.t.Errorf("the page has %s with the file\n%s", f.alert, r.file)
		}
	}
}
