package check

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/test/pbssim"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestTheCheckLeadsToATokenThatAuditsTheBackupServer(t *testing.T) {
	sim, p := simulateRemote(t, time.Now().AddDate(1, 0, 0), testkit.Address(t))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := pbssim.New(pbssim.V3, l)
	defer server.Close()
	server.AddNamespace("store1", "lab")
	sim.RunCommand(1, fmt.Sprintf("pvesh create /storage --storage pbs --type pbs --server 127.0.0.1 --port %d --datastore store1 --namespace lab --fingerprint %s",
		l.Addr().(*net.TCPAddr).Port, server.Fingerprint()), "")
	p.Sources.PBS.TokenFile = filepath.Join(t.TempDir(), "pbs-tokens")

	want := func(tokens string, state State, found string) Item {
		t.Helper()
		if err := os.WriteFile(p.Sources.PBS.TokenFile, []byte(tokens), 0o600); err != nil {
			t.Fatal(err)
		}
		r, err := Here(t.Context(), p)
		i := slices.IndexFunc(r.Items, func(i Item) bool { return i.State == state && strings.Contains(i.Found, found) })
		if err != nil || i < 0 {
			t.Fatalf("no item is %s with %q: %v\n%s", state, found, err, r.Text())
		}
		return r.Items[i]
	}
	follow := func(i Item) (output string) {
		t.Helper()
		commands, _, _ := strings.Cut(i.Repair, "#")
		for command := range strings.SplitSeq(commands, "; ") {
			out, err := server.Manager(command)
			if err != nil {
				t.Fatal(err)
			}
			output += out
		}
		return output
	}

	created := strings.Split(follow(want("", Absent, `no token, so this exporter knows only "task OK"`)), `"`)
	token := created[3] + "=" + created[7]
	want(l.Addr().String()+" "+token, OK, "can audit /datastore/store1/lab")
	want(token, Failed, "line 1: write the server")
	want("127.0.0.1:1 "+token, Warning, "no storage has the server 127.0.0.1:1")

	weak := l.Addr().String() + " " + server.AddToken("a@pbs!b", "/datastore/store1/lab", "DatastoreBackup")
	follow(want(weak, Failed, "the token a@pbs!b lacks Datastore.Audit on /datastore/store1/lab"))
	want(weak, Warning, "the token a@pbs!b also has Datastore.Backup")
}
