package status

import (
	"strings"
	"testing"
)

func TestATaskErrorIsOneLineOfStatus(t *testing.T) {
	r := &Report{}
	r.Reader = "pve1"
	r.Failed = []Task{{Type: "qmstart", Node: "pve1", Status: "failed\x1b[2J\nCluster home: healthy\tx"}}
	if text := r.Text(); !strings.Contains(text, `qmstart on pve1: failed\x1b[2J Cluster home: healthy x`+"\n") {
		t.Error(text)
	}
}
