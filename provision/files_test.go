package provision

import "testing"

func TestOnlyAPathInTheHomeDirectoryGetsATilde(t *testing.T) {
	t.Setenv("HOME", "/home/ann")
	for path, want := range map[string]string{
		"/home/ann/.local/known_hosts": "~/.local/known_hosts",
		"/home/anna/known_hosts":       "/home/anna/known_hosts",
		"":                             "",
	} {
		if got := withTilde(path); got != want || Home(got) != path {
			t.Errorf("%q becomes %q and then %q, want %q", path, got, Home(got), want)
		}
	}
}
