package status

import (
	"testing"

	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/pve"
)

func TestAGuestThatMayHaveCrashedElsewhereGivesNoAllClear(t *testing.T) {
	for config, isHealthy := range map[string]bool{
		"name: web\nonboot: 1\n":          false,
		"onboot: yes\n":                   false,
		"":                                false, // the file cannot be read
		"name: web\n":                     true,
		"onboot: 0\n":                     true,
		"name: web\n\n[old]\nonboot: 1\n": true,
	} {
		e := newLocalExporter()
		e.answer.Guests = []nodestatus.Guest{{ID: pve.IDOfVM(100)}, {ID: pve.IDOfVM(105), OffOn: "pve3"}}
		e.config = config

		if _, err := e.read(t); (err == nil) != isHealthy {
			t.Errorf("with %q, the error is %v", config, err)
		}
	}
}
