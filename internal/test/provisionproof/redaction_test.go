package provisionproof

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/test/pvesim"
	"github.com/quorate/quorate/internal/ui"
	"github.com/quorate/quorate/provision"
	"github.com/quorate/quorate/provision/engine"
)

// These passwords are also keys, parts of the time, names of XML elements, and words in the plan.
func TestOutputForProgramsStaysValidWithAnyPassword(t *testing.T) {
	w := newWorld(t, pvesim.V93)
	session := func(format string) (*provision.Session, *bytes.Buffer) {
		s, out, _ := newSession(t, w, format)
		for _, password := range []string{"2026", "node", "path", "seconds", "testcase", "vm-storage"} {
			s.Redact.Add(password)
		}
		return s, out
	}

	s, out := session(provision.FormatJSON)
	code, file, err := savedPlan(t, s)
	if err != nil || file != out.String() || strings.Contains(file, "vm-storage") || !strings.Contains(file, `"path": "pool/***"`) {
		t.Fatalf("plan: exit code %d, %v\n%s", code, err, file)
	}
	saved, err := engine.ReadPlan(strings.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}

	s, out = session(provision.FormatJSONL)
	if _, err := s.Apply(t.Context(), saved); err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(out.String()) {
		var e ui.Event
		if err := json.Unmarshal([]byte(line), &e); err != nil || strings.Contains(line, "vm-storage") {
			t.Fatalf("apply: %v: %s", err, line)
		}
	}
	records, _ := filepath.Glob(filepath.Join(s.StateDir, "*", "*", "plan.json"))
	if len(records) != 1 {
		t.Fatalf("records of the plan: %q", records)
	}
	if record, err := os.ReadFile(records[0]); err != nil || !strings.Contains(string(record), `"hash": "`+saved.Hash+`"`) {
		t.Errorf("the record of the plan: %v\n%s", err, record)
	}

	s, out = session(provision.FormatJUnit)
	if _, err := s.Verify(t.Context(), nil); err != nil {
		t.Fatal(err)
	}
	var suite struct {
		Cases []struct{} `xml:"testcase"`
	}
	if err := xml.Unmarshal(out.Bytes(), &suite); err != nil || len(suite.Cases) == 0 {
		t.Errorf("verify: %v\n%s", err, out)
	}
}
