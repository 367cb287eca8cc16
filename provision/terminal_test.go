package provision

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/nodes"
)

func TestAnUnknownCertificateIsNotCalledAHostKey(t *testing.T) {
	keys := []nodes.HostKey{{Node: "pve1", Addr: "10.0.10.11:8006", Type: "certificate", Fingerprint: "AA:BB"}}
	noTerminal, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer noTerminal.Close()
	var out strings.Builder
	terminal := &Terminal{In: noTerminal, Out: &out}

	err = terminal.HostKeys(false)(keys)
	if err == nil || !strings.Contains(err.Error(), "tls.caFile") || strings.Contains(strings.ToLower(err.Error()), "ssh") {
		t.Errorf("the error is %v", err)
	}
	if err := terminal.HostKeys(true)(keys); err != nil || !strings.Contains(out.String(), "Their certificates are accepted") {
		t.Errorf("%v\n%s", err, &out)
	}
}
