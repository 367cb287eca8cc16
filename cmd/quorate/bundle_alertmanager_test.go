package main

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestBundleAlertmanagerWritesOnlyAFileThatCanSend(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "alertmanager.yml")
	if err := os.WriteFile(file, []byte("route: {receiver: a}\nreceivers: [{name: a, webhook_configs: [{url: 'http://localhost/'}]}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	template := filepath.Join(dir, "templates", "quorate.tmpl")
	if err := errors.Join(os.Mkdir(filepath.Dir(template), 0o700), os.WriteFile(template, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"alertmanager", file}, 0, "warning: the messages need the templates"},
		{[]string{"alertmanager", file, "--write"}, exitFailed, "the messages need the templates"},
		{[]string{"alertmanager", file, "--write", "--bundle", dir}, 0, "alertmanager.yml: updated"},
		{[]string{"alertmanager", file, "--write"}, 0, "alertmanager.yml: unchanged"},
	} {
		var out strings.Builder
		if code := run(append([]string{"bundle"}, step.args...), &out, &out); code != step.code || !strings.Contains(out.String(), step.want) {
			t.Fatalf("%v: exit %d, %q", step.args, code, out.String())
		}
	}
}
