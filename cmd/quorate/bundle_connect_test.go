package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/bundle"
	"github.com/quorate/quorate/internal/bundle/ammerge"
)

func TestABundleDoesNotReplaceTheReceiversOfConnect(t *testing.T) {
	merged, err := ammerge.Merge([]byte("route: {receiver: a}\nreceivers: [{name: a}]\n"), ammerge.Choice{Core: true, Delivery: &ammerge.Delivery{}}, "")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "config.yml")
	if err := os.WriteFile(file, merged.Text, 0o600); err != nil {
		t.Fatal(err)
	}

	for _, err := range []error{
		mergeAlertmanager(io.Discard, io.Discard, file, ammerge.Choice{}, false),
		mergePrometheus(io.Discard, io.Discard, bundle.PrometheusFile{}, file, "", false),
	} {
		if err == nil || !strings.Contains(err.Error(), "has entries of `quorate connect`") {
			t.Errorf("the error is %v, want a refusal", err)
		}
	}
}
