package connect

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/internal/exporter/alertpath"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/provision/connect/stack"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/setup"
)

// A target is the instance that a run sets up, with its wanted state.
type target struct {
	instance
	others  []instance
	cluster clusterInfo
	nodeAt  map[string]string // the node that has answered at each URL of the instance

	wantRecord record
	wantToken  string // ID=SECRET; "" if the run creates the token
	wantFlags  flagsFile
	api        apiSettings
	shared     installation
	watched    alertpath.Stack
	program    []byte
	programSum [sha256.Size]byte

	backupServers backupServers
}

// connectOne sets up one cluster.
func (r *Run) connectOne(ctx context.Context) error {
	t, monitoring, err := r.prepare(ctx)
	if err != nil {
		return err
	}

	own := []engine.Step{r.recordStep(t), r.tokenStep(t), r.programStep(t), r.exporterStep(t), r.othersStep(t)}
	steps := inOrder(append(own, monitoring.Steps()...))
	plan, err := r.confirm(ctx, t.wantRecord.Cluster, steps)
	if err != nil {
		return err
	}
	if plan.Writes() > 0 {
		// Without a record, a removal would not find the mark. It is then set together with the record.
		if t.record != nil {
			if err := r.Machine.Mark(t.proofMark()); err != nil {
				return err
			}
		}
		if err := r.apply(ctx, plan, steps); err != nil {
			return err
		}
	}
	return r.prove(ctx, t, monitoring)
}

// prepare reads the machine and the cluster, and returns the wanted state. It changes nothing.
func (r *Run) prepare(ctx context.Context) (*target, *stack.Stack, error) {
	ctx, cancel := engine.UntilStop(ctx, r.Stop)
	defer cancel()

	all, err := r.readInstances()
	if err != nil {
		return nil, nil, err
	}
	for _, i := range all {
		if i.mistake != nil { // its cluster and its port may be unknown
			return nil, nil, i.mistake
		}
	}

	isKnown := slices.ContainsFunc(all, func(i instance) bool { return i.isCalled(r.Name) })
	if r.Name != "" && !isKnown && !validName.MatchString(r.Name) {
		return nil, nil, usage("--name: use at most 23 letters, digits, - and _")
	}

	t := &target{}
	if err := r.reach(ctx, t, all); err != nil {
		return nil, nil, err
	}
	t.others = without(all, t.name)
	t.flags = t.flags.withoutExampleURLs(t.nodeAt)
	if err := t.checkFlags(); err != nil {
		return nil, nil, err
	}

	if t.wantRecord, err = r.newRecord(ctx, t); err != nil {
		return nil, nil, err
	}
	if t.api, err = r.findAPI(ctx, t); err != nil {
		return nil, nil, err
	}
	if t.backupServers, err = r.findBackupServers(ctx, t); err != nil {
		return nil, nil, err
	}
	if err := r.choosePage(ctx, t, all); err != nil {
		return nil, nil, err
	}
	if t.program, err = os.ReadFile(r.Program); err != nil {
		return nil, nil, fmt.Errorf("read the running program: %w", err)
	}
	t.programSum = sha256.Sum256(t.program)

	monitoring, err := stack.Open(ctx, r.Machine, stack.Settings{
		Cluster:          t.wantRecord.Cluster,
		Port:             t.wantRecord.Port,
		PageURL:          t.site().PageURL,
		CA:               []byte(t.site().CA),
		Password:         t.site().page.Password,
		UpgradedPorts:    t.upgradedPorts(),
		OtherPasswords:   t.otherPasswords(),
		AlertsFiles:      t.alertsFiles(),
		Notify:           r.Notify,
		Heartbeat:        r.Heartbeat,
		IsGuest:          r.seemsToBeGuest(ctx, t.cluster),
		ReplaceRules:     r.ReplaceRules,
		EditManagedFiles: r.EditManagedFiles,
		Prometheus:       r.Prometheus,
		Redact:           r.Redact,
		Stop:             r.Stop,
	})
	if err != nil {
		return nil, nil, err
	}
	if t.watched, err = monitoring.ForWatch(); err != nil {
		return nil, nil, err
	}
	t.wantFlags = t.flags.withBlock(t.flagsBlock(monitoring.PrometheusURL()))
	return t, monitoring, r.chooseSMART(ctx, t)
}

// reach reads the cluster, and finds its instance and its token. It uses SSH only if no token works. The clients end with ctx.
func (r *Run) reach(ctx context.Context, t *target, all []instance) (err error) {
	node := r.Node
	var known *instance
	if node == "" {
		if known, err = r.named(all); err != nil {
			return err
		}
		node = known.node()
	} else {
		known = instanceOfNode(ctx, all, node)
	}

	var api pve.API
	if r.ReadToken != nil {
		token, access, err := r.logInWithToken(ctx, node)
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, access.close)
		t.wantToken = token
		api = access.api
	} else if known != nil {
		api = r.useSavedToken(ctx, t, *known)
	}
	if api == nil {
		if api, err = r.logIn(ctx, node); err != nil {
			return suggestToken(err)
		}
	}

	if t.cluster, err = readCluster(ctx, api); err != nil {
		return err
	}
	// So far, only an address connects the instance with this cluster, unless the instance's own token has read it.
	if usesSavedToken := t.nodeAt != nil; !usesSavedToken {
		tried := known
		candidates := slices.DeleteFunc(slices.Clone(all), func(i instance) bool { return readsOtherCluster(ctx, i, t.cluster) })
		if known == nil || !slices.ContainsFunc(candidates, func(i instance) bool { return i.name == known.name }) {
			known = instanceOf(ctx, candidates, t.cluster)
		}
		if known != nil && known != tried && t.wantToken == "" {
			r.useSavedToken(ctx, t, *known)
		}
	}
	if t.wantToken == "" && !t.cluster.members.Serves() {
		return errors.New(t.cluster.members.Node + " has no quorum, so it cannot create a token: name another node, or try again when it has")
	}

	if known == nil {
		t.name, err = r.newName(all, t.cluster)
		return err
	}
	if r.Name != "" && !known.isCalled(r.Name) {
		return usage("this cluster has the instance " + known.name + " already: leave out --name")
	}
	t.instance = *known
	return nil
}

// useSavedToken returns the API if the token of an instance works and is not due, and makes that token the wanted one. Otherwise it
// returns nil.
func (r *Run) useSavedToken(ctx context.Context, t *target, i instance) pve.API {
	urls := i.flags.values(flagURL)
	if i.token == "" || len(urls) == 0 {
		return nil
	}
	access, err := openToken(ctx, i.token, urls, trustOf(i.flags, i.ca))
	if err != nil {
		r.report("The token of " + i.unit() + " does not work, so this run logs in over SSH. The error was: " + cmp.Or(errors.Unwrap(err), err).Error())
		return nil
	}
	context.AfterFunc(ctx, access.close)
	t.nodeAt = access.nodeAt

	if i.record != nil && strings.HasPrefix(i.token, tokenUser+"!"+i.record.TokenName+"=") {
		end, endErr := access.api.TokenExpiry(ctx)
		options, optionsErr := pve.ClusterOptions().ByName(ctx, access.api)
		if err := errors.Join(endErr, optionsErr); err != nil {
			r.Machine.Log.Debug("the token is kept, because its expiry is unknown", "err", err)
		} else if !end.IsZero() && setup.TokenIsDue(end, options[""], r.Machine.Clock.Now()) {
			r.report("The token of " + i.unit() + " expires soon, so this run logs in over SSH.")
			return nil
		}
	}
	t.wantToken = i.token
	return access.api
}

// newName returns the name for the instance of a cluster that has none.
func (r *Run) newName(all []instance, c clusterInfo) (string, error) {
	label := cmp.Or(r.Name, c.name())
	name := label
	if r.Name == "" && len(all) == 0 {
		name = firstInstance
	}

	for _, other := range all {
		// With the same label, one cluster would hide the faults of the other.
		if other.name == name || other.record != nil && other.record.Cluster == label {
			return "", usage("another cluster of this machine has the name " + label + ": choose a new one with --name")
		}
	}
	if !validName.MatchString(name) {
		return "", usage(label + " cannot be the name of a unit: choose another one with --name")
	}
	return name, nil
}

// checkLabel refuses to take over an instance with the label of another cluster, whose job it would replace.
func (t *target) checkLabel(label string) error {
	switch {
	case !slices.ContainsFunc(withRecord(t.others), func(i instance) bool { return i.record.Cluster == label }):
		return nil
	case label == t.name:
		return usage("another cluster of this machine has the name " + label + ": rename " + t.dir() + " and its unit")
	}
	return usage("another cluster of this machine has the name " + label + ": to name this one after its instance, add --name " + t.name)
}

// newRecord returns the record of the instance after this run.
func (r *Run) newRecord(ctx context.Context, t *target) (record, error) {
	rec := record{Version: recordVersion, Cluster: cmp.Or(r.Name, t.cluster.name()), Node: cmp.Or(r.Node, t.node())}
	if t.record != nil {
		rec = *t.record
	} else {
		if err := t.checkLabel(rec.Cluster); err != nil {
			return rec, err
		}
		unit, err := r.Machine.Unit(ctx, t.unit())
		if err != nil {
			return rec, err
		}
		if rec.Before, err = r.readBefore(t.instance, unit, t.others); err != nil {
			return rec, err
		}
	}

	if t.wantToken == "" {
		rec.Node = cmp.Or(r.Node, rec.Node) // the node that answers over SSH
		// Two machines can have the same name.
		rec.TokenName = cmp.Or(rec.TokenName, "quorate-"+r.hostName()+"-"+strings.ToLower(rand.Text()[:6]))
	}
	rec.PageAddress = cmp.Or(r.PageAddress, rec.PageAddress)

	if rec.Port = t.port(r.FirstPort); rec.Port == 0 {
		rec.Port = r.freePort(t.others)
	}
	return rec, nil
}

// port returns the port of an instance, or 0 for a new one.
func (i instance) port(byDefault int) int {
	_, text, _ := net.SplitHostPort(i.flags.value(flagListen))
	port, err := strconv.Atoi(text)
	switch {
	case i.record != nil && i.flags.value(flagWebConfig) == "": // the first run has stopped before it wrote the flags
		return i.record.Port
	case err == nil:
		return port
	case i.record != nil:
		return i.record.Port
	case i.token != "":
		return byDefault
	}
	return 0
}

// freePort returns a port that neither an instance nor another program has.
func (r *Run) freePort(others []instance) int {
	const distance, attempts = 10, 100
	for port := r.FirstPort; port < r.FirstPort+distance*attempts; port += distance {
		if slices.ContainsFunc(others, func(i instance) bool { return i.port(r.FirstPort) == port }) {
			continue
		}
		if l, err := net.Listen("tcp", ":"+strconv.Itoa(port)); err == nil { // on all addresses, as the exporter does
			_ = l.Close() // it was only a test
			return port
		}
	}
	return r.FirstPort // the start of the service then shows the cause
}
