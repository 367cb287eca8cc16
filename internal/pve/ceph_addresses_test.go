package pve

import (
	"fmt"
	"testing"
)

func TestTheAddressesOfAnOSDAreRead(t *testing.T) {
	for text, want := range map[string]string{
		"[v2:10.0.0.1:6800/17,v1:10.0.0.1:6801/17]":   "[10.0.0.1]",
		"[v2:[fd00::1]:6800/17,v1:[fd00::1]:6801/17]": "[fd00::1]",
		"[v2:10.0.0.1:6800/17,v2:[fd00::1]:6800/17]":  "[10.0.0.1 fd00::1]",
		"v2:[fd00::1]:6800/17":                        "[fd00::1]",
		"[v2:0.0.0.0:6800/17]":                        "[]",
		"":                                            "[]",
	} {
		if got := fmt.Sprint(parseAddressVector(text)); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
