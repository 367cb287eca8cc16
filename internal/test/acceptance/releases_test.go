package acceptance

import (
	"fmt"
	"testing"

	"github.com/quorate/quorate/internal/test/stored"
)

const (
	lastVersion = stored.LastVersion
	lastCommit  = stored.LastCommit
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
