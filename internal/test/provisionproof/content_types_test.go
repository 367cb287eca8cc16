package provisionproof

import (
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestGuestsAreBuiltOnAStorageWithTheContentTypesOf93(t *testing.T) {
	testkit.Slow(t)
	w := newWorld(t, pvesim.V93)
	w.Spec.Spec.Storage[0].Content = []string{"vm-vol", "ct-vol"}
	applied(t, w, "first apply", -1)
	applied(t, w, "again", 0)

	// Proxmox VE drops vm-vol beside images, so the file's word must not count as missing.
	output(t, w, 1, "pvesh set /storage/"+w.Spec.Spec.Storage[0].ID+" --content images,rootdir")
	applied(t, w, "with the generic types", 0)
}
