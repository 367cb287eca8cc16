package mutants

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// A Fault is a mistake that a maintainer could make.
type Fault struct {
	Name string // what is wrong, in plain words
	File string // from the root of the module
	Old  string // occurs exactly once in the file
	New  string
}

// apply returns the text of the file with the fault.
func (f Fault) apply(root string) (string, error) {
	text, err := os.ReadFile(filepath.Join(root, f.File))
	if err != nil {
		return "", err
	}
	if n := strings.Count(string(text), f.Old); n != 1 {
		return "", fmt.Errorf("%s has the old text %d times instead of once: adapt the fault to the file", f.File, n)
	}
	return strings.Replace(string(text), f.Old, f.New, 1), nil
}

// writeOverlay writes the file with the fault into dir, and returns the file for the flag -overlay. root and dir must be absolute.
func (f Fault) writeOverlay(root, dir string) (string, error) {
	text, err := f.apply(root)
	if err != nil {
		return "", err
	}
	changed := filepath.Join(dir, filepath.Base(f.File))
	if err := os.WriteFile(changed, []byte(text), 0o600); err != nil {
		return "", err
	}
	overlay, err := json.Marshal(struct{ Replace map[string]string }{map[string]string{filepath.Join(root, f.File): changed}})
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, overlay, 0o600)
}
