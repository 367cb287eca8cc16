package bootwatch

import (
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestTheStoredReasonOfABootOpensWhole(t *testing.T) {
	var w Watch
	w.config.StateFile = stored.Copy(t, "8a97bdc/boot")
	stored.WantWhole(t, stored.Read(t, "8a97bdc/boot"), w.loadState())
}
