package main

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestAReadThatHangsShowsASignOfLife(t *testing.T) {
	const notice = "still reading after 5s\n"
	for line, want := range map[string]string{
		"status":          notice,
		"silence list":    notice,
		"provision plan":  notice,
		"shutdown --plan": notice,
		"connect":         "still working after 3s\nstill working after 6s\nstill working after 9s\nstill working after 12s\nstill working after 15s\n",
		"status -o json":  "",
		"serve":           "",
	} {
		synctest.Test(t, func(t *testing.T) {
			app, _ := newApplication()
			parsed, err := app.ParseContext(strings.Fields(line))
			if err == nil {
				_, err = app.Parse(strings.Fields(line))
			}
			if err != nil {
				t.Fatal(err)
			}
			hanging := subcommand{parsed.SelectedCommand, func(_, _ io.Writer) (int, error) {
				time.Sleep(17 * time.Second)
				return 0, nil
			}}
			var out, errs strings.Builder
			if _, err := hanging.runWithNotice(&out, &errs); err != nil || errs.String() != want || out.Len() > 0 {
				t.Errorf("%s: output %q, error output %q, %v", line, &out, &errs, err)
			}
		})
	}
}
