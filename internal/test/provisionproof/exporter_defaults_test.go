package provisionproof

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/spec"
	"github.com/quorate/quorate/provision/steps"
)

const (
	onlyExporter = "  monitoring:\n    exporter: {install: true}\n"

	usualKeyring   = "/etc/ceph/ceph.client.quorate.keyring"
	installedToken = "/etc/quorate/pve-token"
)

// applyEdited applies a copy of the cluster file, after edits of the session. Each session has a new state directory.
func applyEdited(edits ...func(*provision.Session)) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		s.Spec = new(*s.Spec)
		s.Preflight = false
		for _, edit := range edits {
			edit(s)
		}
		return s.Apply(ctx, nil)
	}
}

func omitCeph(s *provision.Session) {
	s.Spec.Spec.Ceph = spec.Ceph{}
	s.Spec.Spec.Storage = nil
	s.Spec.Spec.Nodes = slices.Clone(s.Spec.Spec.Nodes)
	for i := range s.Spec.Spec.Nodes {
		s.Spec.Spec.Nodes[i].OSDs = nil
	}
}

func omitLastNode(s *provision.Session) {
	s.Spec.Spec.Nodes = s.Spec.Spec.Nodes[:len(s.Spec.Spec.Nodes)-1]
}

// setupWith is `quorate setup`.
func setupWith(flags steps.Flags) command {
	return func(ctx context.Context, s *provision.Session) (int, error) {
		s.Spec = new(*s.Spec)
		s.Flags = flags
		if err := s.PrepareSetup(ctx, ""); err != nil {
			return operation.ExitError, err
		}
		return s.Apply(ctx, nil)
	}
}

// allNodesHave checks that a file contains a text on each node.
func allNodesHave(t *testing.T, w *World, path, want string) {
	t.Helper()
	for i, n := range w.Spec.Spec.Nodes {
		if text, _, _ := w.Fake.FileOf(i+1, path); !strings.Contains(text, want) {
			t.Errorf("%s on %s is %q, want it to contain %q", path, n.Name, text, want)
		}
	}
}

func TestInstallAloneDoesWhatSetupDoes(t *testing.T) {
	const withPager = onlyExporter + "    pager: {nodes: [pve1, pve2, pve3], notify: [me@example.com]}\n"
	omitMonitoring := func(s *provision.Session) { s.Spec.Spec.Monitoring = spec.Monitoring{} }

	for name, tt := range map[string]struct {
		monitoring string
		runs       []command
	}{
		"a new cluster":                 {onlyExporter, []command{applyEdited()}},
		"Ceph is added later":           {onlyExporter, []command{applyEdited(omitCeph), applyEdited()}},
		"Ceph is not in the file":       {onlyExporter, []command{applyEdited(omitMonitoring), applyEdited(omitCeph)}},
		"another workstation adds pve4": {withPager, []command{applyEdited(omitLastNode), applyEdited()}},
	} {
		t.Run(name, func(t *testing.T) {
			w := machinesFor(t, smallFile(t, pvesim.V93, 4, oneOSD, tt.monitoring), pvesim.V93)
			for _, run := range tt.runs {
				expect(t, w, run, operation.ExitOK)
				expect(t, w, run, operation.ExitOK, "Nothing to change")
			}

			allNodesHave(t, w, usualKeyring, "[client.quorate]")
			allNodesHave(t, w, installedToken, "quorate@pve!exporter=")
			expect(t, w, setupWith(steps.Flags{}), operation.ExitOK, "Nothing to change")
		})
	}
}

func TestSetupKeepsTheAccountThatTheClusterFileNames(t *testing.T) {
	const own = "  monitoring:\n    user: monitoring@pve\n    cephx: {name: client.watch}\n    exporter: {install: true, port: 9922}\n"
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, own), pvesim.V93)
	expect(t, w, applyEdited(), operation.ExitOK)

	expect(t, w, setupWith(steps.Flags{}), operation.ExitOK, "Nothing to change")
}
