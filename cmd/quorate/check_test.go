package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/command/check"
	"github.com/quorate/quorate/internal/test/testkit"
)

func TestCheckOfAPrometheusThatDoesNotAnswer(t *testing.T) {
	address := testkit.Address(t)
	var out, errs strings.Builder
	code := run([]string{"check", "--prometheus", "http://me:secret@" + address, "--output=json"}, &out, &errs)
	var report check.Report
	if err := json.Unmarshal([]byte(out.String()), &report); err != nil {
		t.Fatal(err, errs.String())
	}
	if code != 6 || report.Machine != "http://"+address || report.Items[0].State != check.Unknown || strings.Contains(out.String()+errs.String(), "secret") {
		t.Errorf("exit code %d: %s%s", code, &out, &errs)
	}
	for _, args := range [][]string{{"check", "--prometheus", address, "--all"}, {"check", "--alertmanager", address}} {
		if code := run(args, &out, &errs); code != exitSyntax {
			t.Errorf("%v: exit code %d", args, code)
		}
	}
}
