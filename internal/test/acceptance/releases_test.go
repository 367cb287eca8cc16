package acceptance

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/lab"
)

// checkOut returns a directory with the source of an earlier release. The release gets today's versions of the modules and the
// binding of librados of 0.10.0, because a module proxy may refuse what it had.
func checkOut(t *testing.T, commit string) string {
	t.Helper()
	dir := t.TempDir()
	runIn(t, "../../..", fmt.Sprintf(`commit=%q dir=%q
git archive "$commit" | tar -x -C "$dir"

if [ -d "$dir/internal/ceph" ]; then # later releases have their own binding
  binding=$dir/internal/ceph/rados
  mkdir "$binding"
  for file in handle.go handle_librados.go; do
    git show "55a90ee8:internal/source/ceph/$file" | sed 's/^package ceph$/package rados/' >"$binding/$file"
  done
  cp internal/test/acceptance/testdata/earlier_rados.go.txt "$binding/conn.go"
  sed -i 's|github.com/ceph/go-ceph/rados|github.com/quorate/quorate/internal/ceph/rados|' "$dir/internal/ceph/rados_cgo.go"
fi

cp go.mod "$dir"
cat go.sum >>"$dir/go.sum"
cd "$dir"
go mod edit -require=github.com/goccy/go-yaml@v1.19.2 # only the first release imports it
CGO_ENABLED=1 go list -mod=mod -deps ./cmd/quorate >"$0"`, commit, dir))
	return dir
}

func TestEarlierReleasesBuild(t *testing.T) {
	lab.Soak(t)
	for _, commit := range []string{"e515c1a", "e4aa08b", "8a97bdc", "687bd9d4", "24cbb4fb", "55a90ee8"} {
		t.Run(commit, func(t *testing.T) {
			help := runIn(t, checkOut(t, commit), `CGO_ENABLED=1 go run ./cmd/quorate serve --help >"$0" 2>&1`)
			if !strings.Contains(string(help), "--ceph.config") {
				t.Errorf("the help of serve lacks the flags for Ceph:\n%s", help)
			}
		})
	}
}
