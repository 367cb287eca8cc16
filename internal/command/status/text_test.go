package status

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/test/operatelab"
)

func TestATaskErrorIsOneLineOfStatus(t *testing.T) {
	r := &Report{}
	r.SourceNode = "pve1"
	r.Failed = []Task{{Type: "qmstart", Node: "pve1", Status: "failed\x1b[2J\nCluster home: healthy\tx"}}
	if text := r.Text(); !strings.Contains(text, `qmstart on pve1: failed\x1b[2J Cluster home: healthy x`+"\n") {
		t.Error(text)
	}
}

func TestARiskDoesNotHideAFailedBackup(t *testing.T) {
	r := &Report{Cluster: "pve", Failed: []Task{{Type: "vzdump"}}, Risks: []cluster.Problem{{Code: cluster.NodeLossNotTolerated}}}
	if text := r.Text(); !strings.HasPrefix(text, "Cluster pve: healthy, but the loss of a node is a risk, and a backup failed in the last 24 hours (") {
		t.Error(text)
	}
}

func TestGuestsWithoutHAAreNoWarning(t *testing.T) {
	r, err := Read(t.Context(), newLab(t, operatelab.SampledReleases(t)[0]).Cluster)
	if err != nil {
		t.Fatal(err)
	}
	if text := r.Text(); strings.Contains(text, "Warnings") || !strings.Contains(text, "\nWithout HA vm:200 (build)\n") {
		t.Error(text)
	}
}

func TestTheHeadlineWithoutTheNameOfTheCluster(t *testing.T) {
	r := &Report{Details: []cluster.Problem{{Code: cluster.NodeClusterServiceDown}}}
	if got := r.headline().Text; got != "Cluster: NOT HEALTHY" {
		t.Error(got)
	}
}
