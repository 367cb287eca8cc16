package nodes

import (
	"context"
	"testing"
)

// failingSum is a shell whose sha256sum prints the sum of /etc/a, and fails with this error output.
type failingSum string

func (stderr failingSum) Run(context.Context, Command) (Output, error) {
	return Output{Stdout: "1234  /etc/a\n"}, &CommandError{Code: 1, Stderr: string(stderr)}
}

func TestASumIsMissingOnlyIfItsFileDoesNotExist(t *testing.T) {
	for _, tt := range []struct {
		name, path, stderr string
		missing            bool
	}{
		{"no such file", "/etc/b", "sha256sum: /etc/b: No such file or directory\n", true},
		{"a damaged disk", "/etc/b", "sha256sum: /etc/b: Input/output error\n", false},
		{"a message of the login shell", "/etc/b", "bash: /root/x: No such file or directory\nsha256sum: /etc/b: Input/output error\n", false},
		{"no evidence that pmxcfs is mounted", "/etc/pve/b", "sha256sum: /etc/pve/b: No such file or directory\n", false},
	} {
		sums, err := Sums(t.Context(), failingSum(tt.stderr), "/etc/a", tt.path)
		if missing := err == nil && len(sums) == 1; missing != tt.missing {
			t.Errorf("%s: got %v, %v", tt.name, sums, err)
		}
	}
}
