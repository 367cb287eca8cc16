package chaos

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/docs/runbooks"
)

// A form is a kind of sentence. In its pattern, N stands for nodes, G for guests, D for daemons, T for a time of day, P for a period, X for
// a number, and C for a command, each in braces.
type form struct {
	pattern    *regexp.Regexp
	assertions []assertion
}

func says(pattern string, all ...assertion) form {
	const period = `\{P\}( \{P\})?` // 1h 2m 3s has two slots
	pattern = strings.NewReplacer("{P}", period, "{", `\{`, "}", `\}`).Replace(pattern)
	return form{regexp.MustCompile("^(?i:" + pattern + ")$"), all}
}

// details are sentences that repeat the claim of their alert with its measured values. They are true if the alert is.
func details(patterns ...string) form { return says(strings.Join(patterns, "|")) }

// advice are sentences that explain, warn or instruct. They claim nothing about the state of the cluster.
func advice(patterns ...string) form { return says(strings.Join(patterns, "|")) }

// unmodelled are sentences about things that the model does not have. So they are false whenever they appear.
func unmodelled(patterns ...string) form {
	return says(strings.Join(patterns, "|"), func(s *sentence) { s.isFalse("names a fault that the model does not have", s.situation()) })
}

// A grammar has all forms of some reporters.
type grammar struct {
	forms []form
	found map[string]int // index of the form, by the shape of a sentence; -1 if there is none
}

func newGrammar(forms ...[]form) *grammar {
	return &grammar{forms: slices.Concat(forms...), found: map[string]int{}}
}

// rating matches the word that the page puts before a risk or an unknown value.
var rating = regexp.MustCompile(`^(risk|unknown): `)

// find returns the form of a sentence. A view can put a rating and a heading before any of them.
func (g *grammar) find(shape string) (form, bool) {
	i, known := g.found[shape]
	if !known {
		plain := rating.ReplaceAllString(shape, "")
		if i = g.index(plain); i < 0 {
			i = g.index(heading.ReplaceAllString(plain, ""))
		}
		g.found[shape] = i
	}
	if i < 0 {
		return form{}, false
	}
	return g.forms[i], true
}

func (g *grammar) index(shape string) int {
	return slices.IndexFunc(g.forms, func(f form) bool { return f.pattern.MatchString(shape) })
}

// meanings are the first sentences of the runbooks. A view shows one for an alert that does not fire yet.
func meanings() (all []form) {
	for _, name := range slices.Sorted(maps.Keys(claims)) {
		for _, text := range splitSentences(runbooks.PlainText(runbooks.Meaning(name))) {
			all = append(all, form{regexp.MustCompile("^" + regexp.QuoteMeta(shapeOf(text, nil)) + "$"), []assertion{alert(name)}})
		}
	}
	return all
}

// otherForms are the sentences about times, storages, hardware and the product itself.
func otherForms() []form {
	const withGuests = `(, and {X} running guests? (has|have) disks there(: {G})?)?`
	return []form{
		says(`Since {T} \({P}\)|for {P} since {T}`, beganAgo),
		says(`for {P} since {T}(, alert \w+ fires)+`, namedAlertIsTrue, beganAgo),
		says(`From {T} to {T} \({P}\)|It began at {T}(, and ended within {P})?`, beganAt),
		says(`Seen since {T} \({P}\)|Seen from {T} to {T} \({P}\)|It was seen at {T}(, and ended within {P})?`, seenAt),
		says(`seen for {P} since {T}`, seenAgo),
		says(`seen for {P} since {T}(, alert \w+ fires)+`, namedAlertIsTrue, seenAgo),
		says(`alert \w+ fires(, alert \w+ fires)*`, namedAlertIsTrue),

		says(`Guests (on {N} )?have lost their storage nas|Storage nas is not available( on (several nodes|{N}))?`+withGuests, thereIs(storageAway)),
		says(`Guests (on {N} )?have probably lost their storage (nas|rbd)`, thereIs(storageAway), thereIs(statusStale)),
		says(`Storage (nas|rbd) probably hangs(( on {N})?: pvestatd has stopped reporting)?`+withGuests, thereIs(storageAway), thereIs(statusStale)),
		says(`({N} has|Nodes have) no access to storage nas(: {N})?`, thereIs(storageAway)),
		says(`Guests with disks there may hang, and backups to it fail`, guestStorageIsAway),
		says(`{X} nodes have no access to storage nas(: {N})?`, thereIs(storageAway), countsNodesWithoutStorage),
		says(`Guests (on {N} )?have lost their storage rbd`, cannotOpenDisks, guestsHang),
		says(`storage rbd is not available( on (several nodes|{N}))?`+withGuests, cannotOpenDisks),
		says(`({N} has|({X} )?nodes have) no access to storage rbd(: {N})?`, cannotOpenDisks),
		says(`Guests with disks there hang or get I/O errors`, guestsHang),
		says(`{X} guests? with disks there (hangs or gets|hang or get) I/O errors: {G}`, countsGuests, guestsHang),
		says(`If so, {X} guests? with disks there (hangs or gets|hang or get) I/O errors: {G}`, countsGuests),
		says(`Storage local of {N} is full|storage local on {N} is full: {X} % of {X} TiB are used`, alert("StorageFull")),
		says(`ZFS pool tank on {N} is (not available|suspended)`, alert("ZFSPoolUnavailable")),
		says(`Thin pool pve/data on {N} has failed, or its metadata is full|thin pool pve/data on {N} has failed, or its metadata is full`,
			alert("ThinPoolMetadataFull")),
		says(`The metadata of thin pool pve/data on {N} is nearly full`, alert("ThinPoolMetadataNearFull")),
		says(`A backup on node {N} failed( for {G})?`, alert("BackupFailed")),
		says(`{N} is too hot`, alert("TemperatureCritical")),
		says(`Sensor temp1 of platform_coretemp_0 had its critical temperature when the node last answered`, nodesWereHotAtLastAnswer),

		says(`Ceph: (connection refused|no API answers)|why guests are off: {G}: .*HTTP {X} Connection refused`, anyNodeLacks(apiAnswers)),
		says(`no API answers on a node with quorum|nodes and guests: the API of Proxmox VE cannot be read on this node`, anyNodeLacks(apiAnswers)),
		says(`over SSH, {N} reports quorum`, nodesHold(nodeInCluster)),
		says(`quorum: corosync cannot be read on this node`, anyNodeLacks(corosyncRuns)),
		says(`whether alerts are sent or silenced: Alertmanager does not answer: .*`, anAlertmanagerIsOff),
		says(`the alerts of the pager: .*`, aPagerIsUnread),
		says(`{N}: its Prometheus does not answer: connection refused`, aPagerIsUnread),
		says(`Prometheus has not confirmed the alert \w+ for more than a minute`, dataWasMissing),
		says(`seen from {N}, (Mon|Tue|Wed|Thu|Fri|Sat|Sun) {X}-{X}-{X} {T} UTC`),
		says(`the alert about node {N} has ended, but the state of the node is unknown`),
		details(
			`Sensor temp1 of platform_coretemp_0 measures {X} °C, which is its critical temperature`,
			`Too many disks of tank have failed`,
			`({X}% of the space|At least {X}% of the metadata) is used`,
			`{X} (backup has|backups have) not succeeded since then: {G}( to (nas|rbd)(, {G})?)*( and {X} more)?`,
			`Some guests of {N} may have no new backup`,
			`The pager on {N} had this alert at {T}, and restarted before it was sent`,
			`The alert has not fired again`,
			`This message could not be sent then`,
			`…( and {X} more)?`,
		),
		advice(
			`{C} shows (the (current state|error|forecast)|{X} more problems?)`,
			`(check|run) {C} (there|on this node)`,
			`The pager could not read whether all guests run again`,
			`The pager could not read whether other problems remain: run {C}`,
			`Guests with disks there stop when no space is left, and can lose data`,
			`guests stop when they write and no space is left`,
			`such guests hang or get I/O errors, and HA does not move them`,
			`if it does, these guests hang, and HA does not move them`,
			`If so, guests with disks there hang or get I/O errors`,
			`If such a guest still works, look for another storage that hangs, such as one for backups`,
			`The node can switch itself off`,
			`If the rest is used up, the pool becomes read-only and needs a repair`,
			`Writes of guests with disks in pve/data fail now or soon, even if the storage shows free space`,
		),
		unmodelled(
			`The root file system of {N} is full`,
			`Without free space, services of the node fail`,
			`{C} has stopped it, and the start of the cluster is not complete`,
			`{C} shows what is missing`,
		),
	}
}

var alertName = regexp.MustCompile(`\balert (\w+)`)

// namedAlertIsTrue asserts the claim of the alert in the note below a problem. The last sentence of the problem can have other subjects.
func namedAlertIsTrue(s *sentence) {
	name := alertName.FindStringSubmatch(s.text)[1]
	if name == "ClusterQuorumLost" && s.wasCutOff() { // the problem above the note says which nodes have no quorum
		s.troubles = s.withOwnOutage(name, s.troubles)
		return
	}
	if !slices.ContainsFunc(s.troubles, func(t *trouble) bool { return t.kind.in(claims[name].kinds...) }) {
		s.nodes, s.guests, s.daemons = nil, nil, nil
		alert(name)(s)
	}
}

func anyNodeLacks(k kind) assertion {
	return func(s *sentence) {
		lacksIt := func(n *node) bool {
			return !s.always(subject{kind: k, node: n}) || s.truth.held(subject{kind: nodeApart, node: n}, s.in)
		}
		if !slices.ContainsFunc(s.world.members(), lacksIt) {
			s.isFalse("denies that "+string(k), "it is true of each node")
		}
	}
}

// countsNodesWithoutStorage asserts that as many nodes have run as the first number says. The shared storage fails on all of them.
func countsNodesWithoutStorage(s *sentence) {
	ran := where(s.world.members(), func(n *node) bool { return !s.always(subject{kind: nodeIsOff, node: n}) })
	if count, err := strconv.Atoi(s.numbers[0]); err != nil || count > len(ran) {
		s.isFalse("miscounts nodes", strconv.Itoa(len(ran))+" run")
	}
}

// nodesWereHotAtLastAnswer asserts that each node was too hot, and that the reporter could not read it after it had cooled down.
func nodesWereHotAtLastAnswer(s *sentence) {
	for _, n := range s.nodes {
		hot := s.find([]kind{overheated}, s.in.from, func(t *trouble) bool { return t.node == n })
		if hot == nil {
			s.isFalse("blames a node for: "+string(overheated), s.situation())
			continue
		}
		for at := hot[len(hot)-1].until; at < s.in.from; at += tick {
			if s.couldScrape(n, span{at, at + s.scrape}) {
				s.isFalse("a node was hot at its last answer that was not", n.name+" answered at "+at.String())
				break
			}
		}
	}
}

// couldScrape returns whether the pager of the reporter has reached the exporter of a node in a whole span.
func (s *sentence) couldScrape(n *node, in span) bool {
	wasApart := func(n *node) bool { return n != nil && s.truth.held(subject{kind: nodeApart, node: n}, in) }
	ran := s.monitor == nil || !s.monitor.missed(in.from, in.to)
	return ran && !wasApart(n) && !wasApart(s.node) && !s.truth.lacked(subject{kind: exporterRuns, node: n}, in)
}

// cannotOpenDisks asserts that a node of the sentence, or any, cannot use the storage in Ceph.
func cannotOpenDisks(s *sentence) {
	isCutOff := func(n *node) bool {
		return !s.always(subject{kind: onCephNetwork, node: n}) && (s.nodes == nil || slices.Contains(s.nodes, n))
	}
	if s.always(subject{kind: cephAnswers}) && !slices.ContainsFunc(s.world.members(), isCutOff) {
		s.isFalse("a storage is not available that is", s.situation())
	}
}

// guestStorageIsAway asserts that the storage with the disks of the guests is not available.
func guestStorageIsAway(s *sentence) {
	if s.world.ceph == nil {
		thereIs(storageAway)(s)
	} else {
		cannotOpenDisks(s)
	}
}

// anAlertmanagerIsOff asserts that the Alertmanager of a pager does not run, or that the pager has just started.
func anAlertmanagerIsOff(s *sentence) {
	if !slices.ContainsFunc(s.monitors, func(m *monitor) bool { return !m.alertmanagerRuns() || !m.hasRunFor(viewLag) }) {
		s.isFalse("an Alertmanager does not answer that does", "each one runs")
	}
}

// aPagerIsUnread asserts that the reporter has no pager that it can read.
func aPagerIsUnread(s *sentence) {
	canRead := func(m *monitor) bool {
		reached := m.node == nil || (reaches(s.node, m.node) && (s.view == "status" || m.node.exporterRuns))
		return m.hasRunFor(viewLag) && m.alertmanagerRuns() && reached
	}
	if slices.ContainsFunc(s.monitors, canRead) {
		s.isFalse("the alerts are unknown although a pager answers", "one does")
	}
}
