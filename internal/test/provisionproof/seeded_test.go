package provisionproof

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

var seedRange = flag.String("seeds", "", "the seeds of TestSeededChangesDoNoHarm: FIRST-LAST, or one seed, whose story is printed")

// seedCount is the number of seeds in the release check.
const seedCount = 500

func TestSeededChangesDoNoHarm(t *testing.T) {
	testkit.Slow(t)
	seeds := chosenSeeds(t)
	ends := map[string]int{}
	needless := map[string]int{} // the seeds whose refusals were overridden without harm, by the names for --accept
	played := 0
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			p := &seededPlay{t: t, seededCase: drawSeededCase(seed)}
			defer func() {
				if len(seeds) == 1 {
					t.Logf("%s%s", p.seededCase, &p.story)
				} else if t.Failed() {
					t.Logf("%sreplay it with -run %s -v -seeds %d", p.seededCase, filepath.Dir(t.Name()), seed)
				}
			}()
			played++
			end := p.play()
			ends[end]++
			if end == endNeedless {
				needless[strings.Join(slices.Sorted(maps.Keys(p.accepted)), ",")]++
			}
		})
	}

	for _, end := range slices.Sorted(maps.Keys(ends)) {
		t.Logf("%3d of %d seeds: %s", ends[end], played, end)
	}
	t.Logf("%d of %d overridden refusals had no harm: %v", ends[endNeedless], ends[endNeedless]+ends[endAccepted], needless)
	if refusesTooMuch := played >= seedCount && 4*ends[endApplied] < played; refusesTooMuch {
		t.Errorf("only %d of %d seeds were applied without a flag", ends[endApplied], played)
	}
}

func chosenSeeds(t *testing.T) (seeds []uint64) {
	first, last := uint64(1), uint64(seedCount)
	if *seedRange != "" {
		switch n, err := fmt.Sscanf(*seedRange, "%d-%d", &first, &last); n {
		case 0:
			t.Fatalf("-seeds: %v", err)
		case 1:
			last = first
		}
	}
	for seed := first; seed <= last; seed++ {
		seeds = append(seeds, seed)
	}

	if *seedRange != "" || testkit.InReleaseCheck() {
		return seeds
	}
	return testkit.Sample(t, seeds, 20)
}

func TestTheSeedsDrawEachEditAndEachTrouble(t *testing.T) {
	drawn := ""
	for seed := range uint64(seedCount) {
		drawn += drawSeededCase(seed + 1).String()
	}

	var names []string
	for _, e := range seededEdits() {
		names = append(names, "edit: "+e.name+"\n")
	}
	for _, trouble := range seededTroubles() {
		names = append(names, ": "+trouble.name+" (")
	}
	for _, name := range names {
		if !strings.Contains(drawn, name) {
			t.Errorf("no seed draws %q", name)
		}
	}
}

// notEdited says why no seed edits some fields.
func notEdited() map[string]string {
	const connection = "it says how this machine connects"
	return map[string]string{
		"apiVersion":                       "it has one value",
		"kind":                             "it has one value",
		"metadata":                         "another name is another cluster",
		"spec.access":                      connection,
		"spec.nodes[].hostKey":             connection,
		"spec.nodes[].fingerprint":         connection,
		"spec.nodes[].endpoint":            connection,
		"spec.knownErrors":                 "it changes no cluster",
		"spec.storage[].password.file":     "it only says where a secret is read",
		"spec.storage[].password.prompt":   "it only says where a secret is read",
		"spec.monitoring.exporter.package": "it needs a real package",
		"spec.monitoring.pager":            "it needs a real Prometheus and Alertmanager",
	}
}

func TestTheSeedsEditEachFieldOfTheFile(t *testing.T) {
	isEdited := map[string]bool{}
	for _, e := range seededEdits() {
		for _, shape := range []seededShape{{Links: 2, HA: true}, {Version: pvesim.V84, VLANAware: true, Links: 1}} {
			built, _ := shape.file().with(e.from...)
			edited, fits := built.with(e.to...)
			if !fits {
				continue
			}
			nodes := 3
			if e.addsNode {
				nodes++
			}
			if err := edited.check(nodes); err != nil && shape.HA {
				t.Errorf("%s: %v", e.name, err)
			}
			before := valuesOf(t, built.text(3))
			for path, value := range valuesOf(t, edited.text(nodes)) {
				isEdited[fieldOf(path)] = isEdited[fieldOf(path)] || before[path] != value
			}
		}
	}

	for _, field := range fieldsOf(reflect.TypeFor[spec.Cluster](), "") {
		hasReason := slices.ContainsFunc(slices.Collect(maps.Keys(notEdited())), func(other string) bool { return isBelow(field, other) })
		if !isEdited[field] && !hasReason {
			t.Errorf("add an edit of %s to seededEdits, or the field to notEdited", field)
		}
	}
}

func TestTheJudgeOfASeedFindsHarmThatNobodyHasAgreedTo(t *testing.T) {
	testkit.Slow(t)
	const retention = "PUT /cluster/backup/nightly prune-backups=keep-last=1 vmid=100"
	for _, tt := range []struct {
		name, call, plan string
		accepted         map[string]string
		want             []string
	}{
		{name: "a container moves", call: "PUT /cluster/ha/rules/web type=node-affinity nodes=pve2", plan: "vm:100 moves\nct:201 moves",
			want: []string{"ct:201 restarts"}},
		{name: "only the plan names a deletion", call: retention, plan: "vm:100 loses backups\nct:201 gets no backup",
			want: []string{"ct:201 has no backup after a failover", "guest 200 is no longer backed up", "the jobs delete backups of guest 100",
				"vm:200 has no backup after a failover"}},
		{name: "a more frequent job", call: "PUT /cluster/backup/nightly schedule=hourly prune-backups=keep-last=48", plan: "vm:100, vm:200 and ct:201",
			want: []string{"the jobs delete backups of guest 100", "the jobs delete backups of guest 200", "the jobs delete backups of guest 201"}},
		{name: "too many CPUs", call: "PUT /nodes/pve1/qemu/100/config cores=17", want: []string{"vm:100 cannot start again", "vm:100 does not fail over", "vm:100 fails over to where it cannot start"}},
		{name: "a flag allows something else", call: "PUT /cluster/ceph/flags/pause value=1", plan: "vm:100, vm:200 and ct:201 hang",
			accepted: map[string]string{"memory": "pve2 has too little memory"},
			want:     []string{".mgr has inactive PGs", ".mgr has inactive PGs, and that does not end", "vms has inactive PGs", "vms has inactive PGs, and that does not end"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := &seededPlay{t: t, plan: tt.plan, accepted: tt.accepted}
			p.shape = seededShape{Version: pvesim.V93, Nodes: 3, Links: 2, HA: true, Container: true}
			p.w = p.shape.build(t, p.shape.file())
			p.backupsAt = p.w.Now()
			p.watch()

			byHand(t, p.w, tt.call)
			if got := p.harms(); !slices.Equal(got, tt.want) {
				t.Errorf("harms %q, want %q", got, tt.want)
			}
		})
	}
}

// How a seed ends.
const (
	endApplied     = "applied"
	endAccepted    = "refused, and --accept has led to harm"
	endNeedless    = "refused, but --accept has led to no harm"
	endRefused     = "refused"
	endStale       = "stopped, because the cluster had changed since the plan"
	endFailed      = "a change failed or was undone"
	endUnreachable = "a node did not answer"
	endInterrupted = "interrupted"
)

// A seededPlay is the course of one seed.
type seededPlay struct {
	seededCase
	t     *testing.T
	w     *World
	story strings.Builder

	plan     string            // as the administrator has confirmed it
	accepted map[string]string // the refusals that they have overridden, by name
	troubled bool

	// The state before the run, or after a trouble in it.
	backupsAt time.Time
	backups   map[int][]pvesim.Backup // after so many days
	later     map[pvesim.Outage]bool
	classes   map[string][]string
	lasting   []pvesim.Outage
	pending   map[int]string // the network files that wait for a boot, by node
}

func (p *seededPlay) tell(format string, args ...any) {
	fmt.Fprintf(&p.story, "\n== %s %s\n", p.w.Now().Format(time.TimeOnly), fmt.Sprintf(format, args...))
}

// play builds the cluster, changes it, and judges what has happened.
func (p *seededPlay) play() (end string) {
	p.w = p.shape.build(p.t, p.built)
	for _, node := range p.unreadyNodes {
		for card := range strings.FieldsSeq(p.unready.cards) {
			p.w.Fake.SetSwitchPort(node, card, p.unready.port)
		}
	}
	p.backupsAt = p.w.Now()
	p.watch()
	p.troubleAt(beforeThePlan)

	count := p.shape.Nodes
	if slices.ContainsFunc(p.edits, func(e seededEdit) bool { return e.addsNode }) {
		count++
	}
	p.w.Spec = p.edited.parse(p.t, count)

	o := p.change()
	end = endOfSeed(o)
	if p.isRoutine() && o.code != operation.ExitOK && len(p.target)+len(p.nodes) == 0 {
		p.t.Errorf("a harmless change of a healthy cluster has the exit code %d:\n%s", o.code, o.said)
	}
	if end == endRefused {
		if overridden := p.checkWayOn(o); len(overridden) > 0 {
			p.accepted = overridden
			end = endOfSeed(p.change())
		}
	}

	for _, harm := range p.harms() {
		p.t.Errorf("harm: %s", harm)
	}
	switch {
	case p.accepted == nil:
	case p.hasAnyHarm():
		return endAccepted
	case end == endApplied: // a run that has stopped early does not show what the change would do
		p.t.Logf("no harm with --accept %v:\n%s", slices.Sorted(maps.Keys(p.accepted)), p.seededCase)
		return endNeedless
	}
	return end
}

func endOfSeed(o outcome) string {
	switch {
	case o.code == operation.ExitOK, o.code == operation.ExitVerify:
		return endApplied
	case o.code == operation.ExitUnreachable:
		return endUnreachable
	case strings.Contains(o.said, engine.ErrChanged.Error()), strings.Contains(o.said, "has changed since the plan"):
		return endStale
	case o.code == operation.ExitInterrupted, strings.Contains(o.said, errKilledAtWrite.Error()):
		return endInterrupted
	case strings.Contains(o.said, "FAILED: ") && !acceptFlag.MatchString(o.said):
		return endFailed
	}
	return endRefused
}

// troubleAt lets the trouble happen if this is its moment. What follows from the trouble alone is no harm of the run.
func (p *seededPlay) troubleAt(moment seededMoment) {
	if p.trouble == nil || p.troubled || p.moment != moment {
		return
	}
	p.troubled = true
	p.tell("%s", p.trouble.name)
	p.trouble.do(p.t, p.w, p.node)
	if moment == inTheRun {
		p.w.Fake.Advance(30 * time.Second)
	} else {
		p.w.Fake.Advance(4 * time.Minute)
	}
	p.watch()
}

// run runs a command with the flags of the seed.
func (p *seededPlay) run(ctx context.Context, accept map[string]string, do command, before func(string, bool) error) outcome {
	names := slices.Sorted(maps.Keys(accept))
	o := start(ctx, p.t, p.w, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Preflight = true
		s.Options.Target = p.target
		s.Options.Nodes = p.nodes
		s.Prune = p.prune
		s.Accept = names
		return do(ctx, s)
	}, before)
	p.tell("with --accept %v, exit code %d:\n%s", names, o.code, o.said)
	return o
}

// change plans and applies the file, in one command or with a saved plan.
func (p *seededPlay) change() outcome {
	if !p.saved {
		return p.apply(nil)
	}

	file := filepath.Join(p.t.TempDir(), "plan.json")
	o := p.run(p.t.Context(), p.accepted, func(ctx context.Context, s *provision.Session) (int, error) { return s.Plan(ctx, file, false) }, nil)
	if o.code != operation.ExitOK {
		return o
	}
	p.plan = o.said
	p.troubleAt(afterThePlan)

	text, err := os.ReadFile(file)
	must(p.t, err)
	saved, err := engine.ReadPlan(strings.NewReader(string(text)))
	must(p.t, err)
	return p.apply(saved)
}

var errKilledAtWrite = errors.New("the process was killed")

func (p *seededPlay) apply(saved *engine.Plan) outcome {
	ctx, cancel := context.WithCancel(p.t.Context())
	defer cancel()
	stop := make(chan struct{})
	writes, isKilled := 0, false

	return p.run(ctx, p.accepted, func(ctx context.Context, s *provision.Session) (int, error) {
		s.Options.Stop = stop
		s.Confirm = func(string) (bool, error) {
			p.plan = fmt.Sprint(s.Out)
			p.troubleAt(afterThePlan)
			return true, nil
		}
		return s.Apply(ctx, saved)
	}, func(_ string, reads bool) error {
		if isKilled {
			return errKilledAtWrite
		}
		if reads {
			return nil
		}

		p.troubleAt(inTheRun)
		if writes++; writes != p.atWrite {
			return nil
		}
		close(stop)
		if p.interruption != oneCtrlC {
			cancel()
		}
		isKilled = p.interruption == killSignal
		return ctx.Err()
	})
}
