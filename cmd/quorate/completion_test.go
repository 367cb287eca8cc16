package main

import (
	"regexp"
	"strings"
	"testing"
)

func TestCompletion(t *testing.T) {
	description := regexp.MustCompile(`\t.*`)
	for line, want := range map[string]string{
		"sta":                           "status",
		"pager ":                        "install test",
		"help no":                       "node",
		"history --host pve1 --si":      "--since",
		"status -o ":                    "text json",
		"status --output=j":             "json",
		"status --host ":                "",
		"setup --auto":                  "",
		"serve --no-collector.hw":       "--no-collector.hwmon",
		"serve --web.config.file=":      ":paths",
		"provision plan -f ":            ":paths",
		"backup show old ":              ":paths",
		"runbook NodeDow":               "NodeDown",
		"accept NoAllowedN":             "NoAllowedNode",
		"accept NoAllowedNode NoAllowe": "",
		"frobnicate ":                   "",
	} {
		code, out, errs := command(strings.Split(completeWord+" "+line, " ")...)
		if got := strings.Join(strings.Fields(description.ReplaceAllString(out, "")), " "); got != want || code != 0 || errs != "" {
			t.Errorf("%q: got %q, want %q; exit code %d, %q", line, got, want, code, errs)
		}
	}
}
