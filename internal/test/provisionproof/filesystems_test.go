package provisionproof

import (
	"testing"

	"github.com/quorate/quorate/internal/operation"
	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/provision/spec"
)

func TestEachFileSystemNeedsAMetadataServer(t *testing.T) {
	testkit.Slow(t)
	w := mixedWorld(t, twoTiers)
	withPool(t, w, "name: vms")
	w.Spec.Spec.Ceph.Filesystems = []spec.Filesystem{{Name: "files", PGNum: 32}, {Name: "media", PGNum: 32}}

	w.Spec.Spec.Ceph.MDS = []string{"pve1"}
	refused(t, w, applyChecked, "each file system needs its own metadata server, and there are 1 for 2")
	w.Spec.Spec.Ceph.MDS = []string{"pve1", "pve2"}
	expect(t, w, applyChecked, operation.ExitOK)
}
