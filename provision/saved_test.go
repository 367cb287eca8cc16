package provision

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/testkit"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/spec"
)

func TestASecretIsReadInEachEncodingAndIsNotCleaned(t *testing.T) {
	const secret = "p “a”\u00a0#\u200b "
	path := filepath.Join(t.TempDir(), "secret")
	for name, data := range testkit.Encodings(secret + "\nnot this line\n") {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := spec.SecretFile(path).Resolve(t.Context(), &Terminal{}); err != nil || got != secret {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

func TestASecretInAnotherEncodingIsRefusedWithItsRepair(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	for data, want := range map[string]string{
		"p\x00w\x00":                    "save the file as UTF-8",
		"\xff\xfe\x00\x00p\x00\x00\x00": "save the file as UTF-8",
		"pw\x1a":                        "U+001A: remove it",
	} {
		if err := os.WriteFile(path, []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
		if got, err := spec.SecretFile(path).Resolve(t.Context(), &Terminal{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %q, %v", data, got, err)
		}
	}
}

func TestAPlanIsReadInEachEncoding(t *testing.T) {
	plan := (&engine.Plan{Cluster: "büro"}).Redacted(nil)
	var text strings.Builder
	if err := ui.WriteJSON(&text, plan); err != nil {
		t.Fatal(err)
	}
	for name, data := range testkit.Encodings(text.String()) {
		if got, err := engine.ReadPlan(strings.NewReader(string(data))); err != nil || got.Hash != plan.Hash {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestOnlyAPackageCanBeLarge(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	for _, tt := range []struct {
		start string
		size  int64
		want  string
	}{{"!<arch>\ndebian-binary", 9 << 20, ""}, {"!<arch>\ndebian-binary", 3 << 30, "larger than 256 MiB"}, {"text", 9 << 20, "larger than 8 MiB"}} {
		if err := os.WriteFile(path, []byte(tt.start), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Truncate(path, tt.size); err != nil {
			t.Fatal(err)
		}
		data, err := OSFiles{}.Read(path)
		if tt.want == "" && (err != nil || int64(len(data)) != tt.size) || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
			t.Errorf("%q with %d bytes: got %d, %v", tt.start, tt.size, len(data), err)
		}
	}
}
