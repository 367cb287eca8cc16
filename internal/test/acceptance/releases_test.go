package acceptance

import (
	"fmt"
	"testing"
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
