package provisionproof

import (
	"context"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

// meta is what a shell would not take for text, in one word.
const meta = "a$(id)`id`;id|id&id>x<x\"'\\$HOME{b,c}*?!~%n [d] #e"

// shellWords is a Set that has a real shell take apart each command as the node's would, and compares.
type shellWords struct {
	nodes.Set
	t    *testing.T
	mu   *sync.Mutex
	seen map[string]bool
}

func (s shellWords) Shell(node string) nodes.Shell { return wordsShell{s.Set.Shell(node), s} }

type wordsShell struct {
	nodes.Shell
	s shellWords
}

func (w wordsShell) Run(ctx context.Context, c nodes.Command) (nodes.Output, error) {
	line := c.String()
	w.s.mu.Lock()
	known := w.s.seen[line]
	w.s.seen[line] = true
	w.s.mu.Unlock()
	if !known && (len(w.s.seen) < 20 || strings.Contains(line, "$(id)")) {
		out, err := exec.CommandContext(ctx, "sh", "-c", `printf '%s\0' `+line).Output()
		if words := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"); err != nil || !slices.Equal(words, c.Argv) {
			w.s.t.Errorf("%q is %q for a shell, %v", c.Argv, words, err)
		}
	}
	if i := slices.Index(c.Argv, "-c"); i > 0 && i+1 < len(c.Argv) && strings.Contains(c.Argv[i+1], "$(id)") {
		w.s.t.Errorf("a value of the file is part of a script: %q", c.Argv)
	}
	return w.Shell.Run(ctx, c)
}

// The fields that take any text are those of Ceph's configuration, and those for this machine. What the others refuse
// is tested beside them.
func TestNoValueOfTheFileIsACommandForANode(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	s := &w.Spec.Spec
	s.Ceph.Config = map[string]map[string]spec.Value{"client": {"rbd_default_features": meta}, "osd": {"osd_class_dir": spec.Value(meta)}}
	s.Monitoring.Targets, s.Monitoring.Token.SecretOut = meta+".json", meta+".token"
	if errs := w.Spec.Validate(); len(errs) > 0 {
		t.Fatal(errs)
	}
	words := shellWords{t: t, mu: &sync.Mutex{}, seen: map[string]bool{}}
	w.Change = func(e *steps.Env) {
		words.Set = e.Nodes
		e.Nodes = words
	}
	if _, err := w.Apply(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	reached := false
	for line := range words.seen {
		reached = reached || strings.Contains(line, "$(id)")
	}
	if !reached {
		t.Error("no such value reached a node: this test sees nothing")
	}
}
