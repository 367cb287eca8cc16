package install

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
)

func TestSilencesThatAreCutAnywhereKeepTheirWholeEntries(t *testing.T) {
	file := filepath.Join(t.TempDir(), "silences")
	if repaired, err := RepairSilences(file); repaired || err != nil {
		t.Fatalf("without a file: repaired %t, error %v", repaired, err)
	}

	var whole []byte
	for _, size := range []int{1, 127, 128, 3} {
		next := append(binary.AppendUvarint(bytes.Clone(whole), uint64(size)), bytes.Repeat([]byte{0xff}, size)...)
		for cut := len(whole); cut < len(next); cut++ {
			if err := os.WriteFile(file, next[:cut], 0o600); err != nil {
				t.Fatal(err)
			}

			repaired, err := RepairSilences(file)
			if err != nil || repaired != (cut > len(whole)) {
				t.Fatalf("cut at byte %d: repaired %t, error %v", cut, repaired, err)
			}
			if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, whole) {
				t.Fatalf("cut at byte %d: %d bytes are left, want %d; error %v", cut, len(got), len(whole), err)
			}
		}
		whole = next
	}
}
