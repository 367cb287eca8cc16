package spec

import (
	"testing"

	"github.com/quorate/quorate/internal/pve"
)

func TestImportKeepsAStorageWithNewContentTypes(t *testing.T) {
	f := living()
	all := f.Storages.Or(nil)
	for i := range all {
		if all[i].ID == "vm-storage" {
			all[i].Content = pve.List{"vm-vol", "ct-vol", "from-a-later-release"}
		}
	}
	wantTexts(t, importWith(t, f, nil), "content: [ct-vol, vm-vol]", "content types of storage vm-storage: from-a-later-release", "storage: vm-storage")
}
