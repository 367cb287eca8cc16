package pve

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/quorate/quorate/internal/source"
	"github.com/quorate/quorate/internal/test/testkit"
)

const (
	membersQuorate = `{
"nodename": "pve1",
"version": 9,
"cluster": { "name": "lab", "version": 3, "nodes": 2, "quorate": 1 },
"nodelist": {
  "pve2": { "id": 2, "online": 0, "ip": "10.77.0.2"},
  "pve1": { "id": 1, "online": 1, "ip": "10.77.0.1"}
  }
}
`
	confLocked = "#lock%3A backup\nboot: order=ide0\nlock: migrate\nname: web\nonboot: 1\n\n[snap1]\nlock: snapshot\nname: old\n"
)

func lab() fstest.MapFS {
	file := func(s string) *fstest.MapFile { return &fstest.MapFile{Data: []byte(s)} }
	return fstest.MapFS{
		".members":                         file(membersQuorate),
		".vmlist":                          file("{\n\"version\": 2,\n\"ids\": {\n\"200\": { \"node\": \"pve2\", \"type\": \"lxc\", \"version\": 7 },\n\"100\": { \"node\": \"pve1\", \"type\": \"qemu\", \"version\": 3 }}\n\n}\n"),
		".version":                         file(`{"starttime": 1795222900, "clinfo": 9, "vmlist": 2, "ha/manager_status": 32, "kvstore": {"pve1": {"tasklist": 1}}}`),
		"corosync.conf":                    file("totem {\n  cluster_name: lab\n  version: 2\n}\nnodelist {\n  node {\n    name: pve1\n    nodeid: 1\n    ring0_addr: 10.77.0.1\n  }\n}\n"),
		"ha/manager_status":                file(`{"node_status":{}}`),
		"nodes/pve1/qemu-server/100.conf":  file(confLocked),
		"nodes/pve1/qemu-server/100.conf~": file("lock: backup\n"),
		"nodes/pve1/lxc":                   &fstest.MapFile{Mode: fs.ModeDir | 0o755},
		"nodes/pve2/lxc/200.conf":          file("arch: amd64\nhostname: db\ntemplate: 1\nlxc.cap.drop: \nlock: \n[pve:pending]\nonboot: 1\n"),
	}
}

func TestFilesAreReadAsPmxcfsWritesThem(t *testing.T) {
	m, err := fromFiles("/etc/pve", lab(), ReadMembersFile)()
	if err != nil || m.Node != "pve1" || m.Name != "lab" || !m.Quorate || m.Version.V != 3 ||
		!slices.Equal(m.Nodes, []Member{{"pve1", Int{1, true}, "10.77.0.1", Bool{true, true}, ""}, {"pve2", Int{2, true}, "10.77.0.2", Bool{false, true}, ""}}) {
		t.Errorf("members: %+v, %v", m, err)
	}
	for node, want := range map[string]map[GuestID]bool{
		"pve1": {{"qemu", 100}: true},
		"pve2": {{"lxc", 200}: false},
	} {
		fsys := lab()
		fsys[".members"].Data = []byte(strings.Replace(membersQuorate, `"nodename": "pve1"`, `"nodename": "`+node+`"`, 1))
		if got, err := fromFiles("/etc/pve", fsys, ReadGuestFiles)(); err != nil || !maps.Equal(got, want) {
			t.Errorf("guests of %s: %+v, %v", node, got, err)
		}
	}
}

func TestTheLastBackupIsRead(t *testing.T) {
	for text, want := range map[string]int64{"": 0, "1700000000\n": 1700000000, "x": -1} {
		fsys := lab()
		if text != "" {
			fsys[BackupNote] = &fstest.MapFile{Data: []byte(text)}
		}
		at, err := fromFiles("/etc/pve", fsys, ReadLastBackup)()
		if want < 0 && !IsKind(err, Type) || want == 0 && (err != nil || !at.IsZero()) || want > 0 && (err != nil || at.Unix() != want) {
			t.Errorf("%q: %s, %v", text, at, err)
		}
	}
}

func TestNobodyIsCalledOnlineWithoutQuorum(t *testing.T) {
	// As measured on a node whose corosync was stopped: all nodes stay online.
	m, err := ParseMembers([]byte(strings.Replace(membersQuorate, `"quorate": 1`, `"quorate": 0`, 1)))
	if err != nil || m.Quorate {
		t.Fatalf("got %+v, %v", m, err)
	}
	for _, n := range m.Nodes {
		if n.Online.Known {
			t.Errorf("%s: online is said to be %t", n.Name, n.Online.V)
		}
	}
}

func TestAStandaloneNodeHasNoCluster(t *testing.T) {
	fsys := lab()
	fsys[".members"] = &fstest.MapFile{Data: []byte("{\n\"nodename\": \"pve1\",\n\"version\": 2\n}\n")}
	delete(fsys, "corosync.conf")
	if m, err := fromFiles("/etc/pve", fsys, ReadMembersFile)(); err != nil || m.Name != "" || m.Node != "pve1" {
		t.Errorf("members: %+v, %v", m, err)
	}
}

// brokenFS opens files as open says.
type brokenFS struct {
	open func(name string) (fs.File, error)
}

func (b brokenFS) Open(name string) (fs.File, error) { return b.open(name) }

func TestFailuresOfTheFileSystemAreToldApart(t *testing.T) {
	fail := func(err error) fs.FS {
		return brokenFS{func(name string) (fs.File, error) { return nil, &fs.PathError{Op: "open", Path: name, Err: err} }}
	}
	good := lab()
	with := func(name, data string) fs.FS {
		c := maps.Clone(good)
		c[name] = &fstest.MapFile{Data: []byte(data)}
		return c
	}
	for _, c := range []struct {
		name string
		fsys fs.FS
		kind Kind
		text string
	}{
		{"not mounted", fstest.MapFS{}, NotMounted, "pve-cluster"},
		{"pmxcfs died", fail(syscall.ENOTCONN), NotMounted, "pve-cluster"},
		{"no rights", fail(syscall.EACCES), Access, "www-data"},
		{"I/O error", fail(syscall.EIO), IO, ""},
		{"not JSON", with(".members", "{"), Type, "/etc/pve/.members"},
		{"empty", with(".members", ""), Type, "/etc/pve/.members"},
		{"other form", with(".members", `{"nodename":["a"]}`), Type, "/etc/pve/.members"},
		{"quorate missing", with(".members", `{"nodename":"pve1","cluster":{}}`), Type, "no quorate"},
		{"huge", with(".members", strings.Repeat(" ", maxFileBytes+1)), TooLarge, "larger than"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m, err := fromFiles("/etc/pve", c.fsys, ReadMembersFile)()
			var e *Error
			if !errors.As(err, &e) || e.Kind != c.kind || !strings.Contains(err.Error(), c.text) || source.Reason(err) != string(c.kind) {
				t.Errorf("got %v, want kind %s saying %q", err, c.kind, c.text)
			}
			if m.Node != "" {
				t.Errorf("got %+v beside the error", m)
			}
			if !slices.Contains(FileKinds(), string(c.kind)) {
				t.Errorf("kind %s has no counter", c.kind)
			}
		})
	}
}

func TestAGuestThatMovesWhileWeReadIsNoError(t *testing.T) {
	got, err := fromFiles("/etc/pve", movedFS{lab()}, ReadGuestFiles)()
	if err != nil || len(got) != 0 {
		t.Errorf("got %+v, %v", got, err)
	}
}

// movedFS lists files that are gone when they are opened.
type movedFS struct{ fstest.MapFS }

func (m movedFS) Open(name string) (fs.File, error) {
	if strings.HasSuffix(name, ".conf") {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return m.MapFS.Open(name)
}

// Every state of the recorded clusters, as every node of it had it on disk.
func TestRecordedFilesAreUnderstood(t *testing.T) {
	roots := slices.Concat(recorded(t, "files/*/etc/pve"), recorded(t, "files/*/*/etc/pve"))
	nodes, guests := 0, 0
	for _, root := range roots {
		_, name, _ := strings.Cut(root, "/files/")
		if _, err := os.Stat(filepath.Join(root, ".members")); err != nil {
			continue // only the configurations of a guest that was moving were recorded
		}
		m, err := FromFiles(root, ReadMembersFile)()
		of, gerr := FromFiles(root, ReadGuestFiles)()
		if err := errors.Join(err, gerr); err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if quorate := !strings.HasPrefix(name, "no-quorum"); m.Quorate != quorate || m.Nodes[0].Online.Known != quorate {
			t.Errorf("%s: %+v", name, m)
		}
		nodes++
		guests += len(of)
	}
	t.Logf("%d roots, %d with .members, %d guests", len(roots), nodes, guests)
	if nodes < 20 || guests < 30 {
		t.Errorf("only %d nodes and %d guests were read", nodes, guests)
	}
}

func TestRecordedMembersOfAStoppedCorosyncAreNotBelieved(t *testing.T) {
	for state, quorate := range map[string]bool{"node3-corosync-down/pve3": false, "node3-corosync-down/pve1": true, "quorum-lost/pve1": false, "healthy/pve2": true} {
		b := read(t, testkit.Recordings(t, "corosync/pmxcfs/"+state+"/dot.members"))
		m, err := ParseMembers(b)
		if err != nil || len(m.Nodes) != 3 || m.Quorate != quorate {
			t.Fatalf("%s: %+v, %v", state, m, err)
		}
		for _, n := range m.Nodes {
			if n.Online.Known != quorate {
				t.Errorf("%s: online of %s known: %t", state, n.Name, n.Online.Known)
			}
		}
		if state == "node3-corosync-down/pve1" && m.Nodes[2].Online.V {
			t.Errorf("%s: pve3 is online", state)
		}
	}
}

func FuzzFileParsers(f *testing.F) {
	for name, file := range lab() {
		if !file.Mode.IsDir() && name != "corosync.conf" {
			f.Add(file.Data)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if m, err := ParseMembers(b); err == nil && m.Node == "" {
			t.Fatalf("members without a name: %+v", m)
		} else if err == nil && !m.Serves() {
			for _, n := range m.Nodes {
				if n.Online.Known {
					t.Fatal("online without quorum")
				}
			}
		}
	})
}

func TestAnUnreadableGuestDirectoryIsAnError(t *testing.T) {
	for _, dir := range []string{"/qemu-server", "/lxc"} {
		fsys := brokenFS{func(name string) (fs.File, error) {
			if strings.HasSuffix(name, dir) {
				return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.EIO}
			}
			return lab().Open(name)
		}}
		if guests, err := fromFiles("/etc/pve", fsys, ReadGuestFiles)(); !IsKind(err, IO) || !strings.Contains(err.Error(), dir) {
			t.Errorf("%s: guests %v, error %v", dir, guests, err)
		}
	}
}
