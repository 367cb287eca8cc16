package watch

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/internal/test/testkit"
)

// A wrong ID or time costs its line. The status is any text.
func TestWrongValueInTheTaskFiles(t *testing.T) {
	for _, name := range []string{"active", "index"} {
		text, err := os.ReadFile(testkit.Recordings(t, "proxmox/files") + "/healthy/pve1/var/log/pve/tasks/" + name)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			right := ParseTasks(line)[0]
			words := strings.Fields(strings.TrimSuffix(line, right.Status+"\n"))
			for i := range words {
				for _, wrong := range []string{"", "NaN", "-24123", "18446744054835569093"} {
					changed := strings.Join(slices.Concat(words[:i], []string{wrong}, words[i+1:], []string{right.Status}), " ")
					if got := slices.Compact(ParseTasks(changed + "\n" + line)); !slices.Equal(got, []NodeTask{right}) {
						t.Errorf("%q: %+v", changed, got)
					}
				}
			}
		}
	}
}

func TestWrongValueInTheReplicationState(t *testing.T) {
	failed := fmt.Sprintf(`{"local/pve2":{"last_try":%d,"fail_count":2,"duration":1.5,"error":"no space"}}`, taskEpoch.Unix()+5)
	for wrong := range testkit.WrongValues(t, []byte(failed)) {
		files := fstest.MapFS{
			"var/log/pve/tasks/index":                        {},
			"var/lib/pve-manager/pve-replication-state.json": {Data: fmt.Appendf(nil, `{"100":%s,"101":%s}`, wrong.Text, failed)},
		}
		c, err := newTaskWatch(files, 0).Tasks(t.Context())
		if n := c.Failed[ReplicationType]; err != nil || n == 0 || n != c.Total[ReplicationType] {
			t.Errorf("%s: %d of %d runs have failed: %v", wrong, n, c.Total[ReplicationType], err)
		}
	}
}
