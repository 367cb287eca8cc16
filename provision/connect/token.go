package connect

import (
	"context"
	"io/fs"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/pve"
	"github.com/quorate/quorate/internal/wait"
	"github.com/quorate/quorate/provision/connect/machine"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/op"
	"github.com/quorate/quorate/provision/internal/setup"
	"github.com/quorate/quorate/provision/spec"
)

// tokenUser is the API user that the manual's steps by hand create too.
const tokenUser = "monitor@pve"

// tokenStep returns the step that creates the token over SSH, or saves the one that the user has given.
func (r *Run) tokenStep(t *target) engine.Step {
	step := engine.Step{Name: "token", Title: "access to the API"}
	if t.wantToken != "" {
		step.Plan = func(context.Context) ([]engine.Change, error) { return r.planSavedToken(t) }
		return step
	}

	planToken := r.tokenEnv(t.instance, t.wantRecord, t.cluster.name()).Plan(setup.PlanMachineToken)
	step.Plan = func(ctx context.Context) ([]engine.Change, error) {
		changes, err := planToken(ctx)
		return append(changes, r.noteOtherTokens(ctx, t)...), err
	}
	step.Wait = func(ctx context.Context, report operation.Reporter) error {
		poll := wait.Poll{Clock: r.Machine.Clock, What: "the API to accept the token", Limit: 20 * time.Second, Show: report.ShowWait("")}
		return poll.Until(ctx, func(ctx context.Context) (bool, string, error) {
			if err := r.tryNewToken(ctx, t); err != nil {
				return false, err.Error(), nil
			}
			return true, "", nil
		})
	}
	return step
}

// noteOtherTokens names the tokens that this command has created on other machines, or on this one before it was rebuilt. None is
// removed, because its machine may still run.
func (r *Run) noteOtherTokens(ctx context.Context, t *target) (notes []engine.Change) {
	tokens, err := pve.Read[[]struct {
		Name string `json:"tokenid"`
	}](ctx, t.cluster.api, "/access/users/"+tokenUser+"/token")
	if err != nil {
		r.Machine.Log.Debug("no other token is named; the user may not exist yet", "err", err)
	}

	for _, token := range tokens {
		if strings.HasPrefix(token.Name, "quorate-") && token.Name != t.wantRecord.TokenName {
			notes = append(notes, machine.Note("token/"+token.Name, "the token "+token.Name+" of an earlier setup stays; "+
				"if its machine is gone, run `pveum user token remove "+tokenUser+" "+token.Name+"` on a node"))
		}
	}
	return notes
}

// planSavedToken keeps a file that has the wanted token, with its comments.
func (r *Run) planSavedToken(t *target) ([]engine.Change, error) {
	saved, err := r.readToken(t.instance)
	if err == nil && saved == t.wantToken {
		return nil, nil
	}
	return r.Machine.PlanFiles(t.privateFile(tokenName, []byte(t.wantToken+"\n")))
}

func (r *Run) readToken(i instance) (string, error) {
	data, err := r.Machine.Read(i.file(tokenName))
	if err != nil {
		return "", err
	}
	return pve.ParseTokenFile(i.file(tokenName), data)
}

func (r *Run) tryNewToken(ctx context.Context, t *target) error {
	token, err := r.readToken(t.instance)
	if err != nil {
		return err
	}
	access, err := openToken(ctx, token, t.wantFlags.values(flagURL), trustOf(t.wantFlags, t.api.ca))
	if err == nil {
		access.close()
	}
	return err
}

// tokenEnv returns what the steps of `quorate setup` need to create or remove the token of an instance, over the SSH connection.
func (r *Run) tokenEnv(i instance, rec record, cluster string) *op.Env {
	c := &spec.Cluster{Metadata: spec.Metadata{Name: cluster}}
	c.Spec.Nodes = []spec.Node{{Name: rec.Node}}
	c.Spec.Monitoring = spec.Monitoring{
		User:  tokenUser,
		Role:  nodes.ExporterRole,
		Token: spec.MonitoringToken{ID: rec.TokenName, PrivSep: true, SecretOut: i.file(tokenName)},
	}
	return &op.Env{Spec: c, Nodes: r.fleet, Clock: r.Machine.Clock, Redact: r.Redact, Files: unitFiles{r.Machine, i.unit()}, Stop: r.Stop}
}

// unitFiles implements op.Files for the files that a unit reads at its start.
type unitFiles struct {
	*machine.Machine
	unit string
}

func (f unitFiles) Read(path string) ([]byte, error) {
	data, err := f.Machine.Read(path)
	if data == nil && err == nil {
		return nil, fs.ErrNotExist
	}
	return data, err
}

func (f unitFiles) Write(path string, data []byte, mode uint32) error {
	return f.Machine.Write(machine.File{Path: path, Data: data, Mode: fs.FileMode(mode), Marks: []string{f.unit}})
}
