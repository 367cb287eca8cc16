package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
)

// Shell prepares a shell of root on a node. It starts in RootHome, so its files end with the lab, and finds the program at
// the path quorate by the name "quorate".
func (l *Lab) Shell(ctx context.Context, node int, quorate string) (*exec.Cmd, error) {
	if err := l.IsOn(node); err != nil {
		return nil, err
	}
	if _, err := os.Stat(quorate); err != nil {
		return nil, fmt.Errorf("%w (run make build)", err)
	}
	bin := filepath.Join(l.RootHome(), "bin")
	if err := os.MkdirAll(bin, 0o755); err != nil {
		return nil, err
	}
	if err := os.Symlink(quorate, filepath.Join(bin, "quorate")); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	// Saved certificates and keys of the user are not for the lab's machines.
	return l.Command(ctx, node, "env", "--chdir", l.RootHome(), "--unset", "XDG_STATE_HOME", "--unset", "SSH_AUTH_SOCK",
		"HOME="+l.RootHome(), "PATH="+bin+":"+os.Getenv("PATH"), "bash"), nil
}
