package hardware

import (
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

func TestAStoredDiskOpensWhole(t *testing.T) {
	inv := inventory{dir: filepath.Dir(stored.Copy(t, "8a97bdc/disk"))}
	if err := inv.load(); err != nil || len(inv.entries) != 1 {
		t.Fatal(inv.entries, err)
	}
	stored.WantWhole(t, stored.Read(t, "8a97bdc/disk"), inv.entries[0])
}
