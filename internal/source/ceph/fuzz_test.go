package ceph

import (
	"errors"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/source/ceph/cephconf"
)

// FuzzAnswers replaces one answer of a healthy cluster. The other parts of the Snapshot must still be read, and an error
// must say that the answer was the reason.
func FuzzAnswers(f *testing.F) {
	files, err := fs.Glob(os.DirFS("testdata/healthy"), "*.json")
	if err != nil {
		f.Fatal(err)
	}
	for i, name := range files {
		text, err := os.ReadFile("testdata/healthy/" + name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(uint8(i), text)
		f.Add(uint8(i), []byte(`{}`))
		f.Add(uint8(i), []byte(`null`))
		f.Add(uint8(i), []byte(`[{"id":inf}]`))
	}
	f.Fuzz(func(t *testing.T, file uint8, answer []byte) {
		command := strings.ReplaceAll(strings.TrimSuffix(files[int(file)%len(files)], ".json"), "_", " ")
		fake := healthy()
		fake.text("mds metadata", "[]") // is read if the answer adds a file system
		fake.text(strings.TrimSuffix(command, " detail"), string(answer))
		s, err := Read(fake)
		if err != nil && !errors.Is(err, ErrAnswer) && !errors.Is(err, ErrNoManager) && !errors.Is(err, ErrNoQuorum) {
			t.Errorf("%s: %v", command, err)
		}
		if command != "status" && (!s.HasMon || s.Mon.Status.Health.Status != "HEALTH_OK") {
			t.Errorf("%s cost the health: %v", command, err)
		}
		for _, text := range []string{string(answer)} {
			slowOps(text).SlowOps()
		}
	})
}

func FuzzConf(f *testing.F) {
	f.Add([]byte("[global]\n fsid = x ; c\nmon host = a, \\\n b\n[client.q]\nkey=AAAA==\n"))
	f.Fuzz(func(t *testing.T, b []byte) {
		if c, err := cephconf.Parse(b); err == nil {
			Access{Cluster: "ceph", User: "quorate"}.option(c, "keyring")
		}
	})
}
