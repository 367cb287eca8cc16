package acceptance

import (
	"fmt"
	"testing"
)

// The last release. The labs upgrade from it, and the benchmark compares with it.
const (
	lastVersion = "0.14.0"
	lastCommit  = "24f8d7a6"
)

// checkOut returns a directory with the source of a release. The release gets today's versions of the modules, because a module
// proxy may refuse what it had.
func checkOut(t *testing.T, commit string) string {
	t.Helper()
	dir := t.TempDir()
	runIn(t, "../../..", fmt.Sprintf(`commit=%q dir=%q
git archive "$commit" | tar -x -C "$dir"
cp go.mod "$dir"
cat go.sum >>"$dir/go.sum"
cd "$dir"
go list -mod=mod -deps ./cmd/quorate >"$0"`, commit, dir))
	return dir
}
