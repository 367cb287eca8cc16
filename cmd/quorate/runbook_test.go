package main

import (
	"strings"
	"testing"
)

func TestRunbook(t *testing.T) {
	for _, tt := range []struct {
		name string
		code int
		has  string
	}{
		{"", 0, "\nNodeDown\n"},
		{"NodeDown", 0, "See `quorate runbook replace`."},
		{"node-down", 0, "# NodeDown\n"},
		{"http://192.0.2.1:9921/runbooks/NodeDown", 0, "# NodeDown\n"},
		{"docs/security.md", 0, "# Security\n"},
		{"PagersMissing", 0, "## If the pager reports itself\n"},
		{"NodeDwon", 1, `unknown runbook "NodeDwon" (did you mean NodeDown?)`},
		{"MyOwnAlert", 1, "`quorate runbook` lists all names"},
	} {
		var out strings.Builder
		if code := run(strings.Fields("runbook "+tt.name), &out, &out); code != tt.code || !strings.Contains(out.String(), tt.has) {
			t.Errorf("%q: exit %d\n%s", tt.name, code, out.String())
		}
	}
}
