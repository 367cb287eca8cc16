package hardware

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTheSizeOfTheCacheOfZFSIsRead(t *testing.T) {
	r := NewPoolReader("pve1")
	r.root = t.TempDir()
	if got := r.readZFSCache(); got != (ZFSCache{Known: true}) {
		t.Errorf("without ZFS: got %+v, want a known size of 0", got)
	}

	dir := filepath.Join(r.root, zfsStats)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}

	const head = "9 1 0x01 147 39984 5094536224 81294718523\nname    type data\nc_max   4    8589934592\n"
	for text, want := range map[string]ZFSCache{
		head + "size    4    6442450944\nl2_size 4    77\n": {Known: true, Bytes: 6 << 30},
		head + "size    4    many\n":                        {},
		head:                                                {},
	} {
		if err := os.WriteFile(filepath.Join(dir, "arcstats"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := r.readZFSCache(); got != want {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}
