package provisionproof

import (
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/provision/steps"
)

func TestUndoKeepsACephUserWithFurtherRights(t *testing.T) {
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, ""), pvesim.V93)
	apply(t, w)
	output(t, w, 1, "ceph auth get-or-create client.quorate mon 'allow r' mgr 'allow r' osd 'allow rw'")
	expect(t, w, undoSetup, operation.ExitOK, "the Ceph user client.quorate is kept")

	output(t, w, 1, "ceph auth rm client.quorate")
	output(t, w, 1, "ceph auth get-or-create client.quorate mon 'allow r' mgr 'allow r'")
	expect(t, w, undoSetup, operation.ExitOK, "remove the Ceph user client.quorate")
}

func TestUndoKeepsTheRunningProgram(t *testing.T) {
	const program = "/usr/local/bin/quorate"
	w := machinesFor(t, smallFile(t, pvesim.V93, 3, oneOSD, monitored), pvesim.V93)
	apply(t, w)
	this, err := w.Program()
	must(t, err)
	this.Path = program
	this.Host = "pve2.example.org"
	w.Program = func() (steps.Program, error) { return this, nil }

	expect(t, w, undoSetup, operation.ExitOK)
	for node, want := range map[int]bool{1: false, 2: true} {
		if _, _, exists := w.Fake.FileOf(node, program); exists != want {
			t.Errorf("the program exists on pve%d: %t", node, exists)
		}
	}
}
