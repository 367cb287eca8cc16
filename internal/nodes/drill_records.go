package nodes

import (
	"context"
	"encoding/json"

	"github.com/quorate/quorate/internal/pve"
)

// ReadDrillsFile returns the file with the results of the drills, for pve.ParseDrills. It returns "" if the file does not exist.
func ReadDrillsFile(ctx context.Context, shell Shell) (string, error) {
	files, err := readClusterFiles(ctx, shell, []string{pve.DrillsFile})
	return files[pve.DrillsFile], err
}

// WriteDrills returns the commands that replace the file with the results of the drills atomically.
func WriteDrills(all pve.Drills) ([]Command, error) {
	text, err := json.MarshalIndent(all, "", "  ")
	return ReplaceClusterFile(pve.DefaultFilesRoot+"/"+pve.DrillsFile, append(text, '\n')), err
}
