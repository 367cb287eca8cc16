package nodes

import (
	"context"
	"encoding/json"

	"github.com/quorate/quorate/internal/pve"
)

// ReadDrillsFile returns the text for pve.ParseDrills.
func ReadDrillsFile(ctx context.Context, shell Shell) (string, error) {
	files, err := readClusterFiles(ctx, shell, []string{pve.DrillsFile})
	return files[pve.DrillsFile], err
}

// WriteDrills replaces the results of the drills in one step.
func WriteDrills(all pve.Drills) ([]Command, error) {
	text, err := json.MarshalIndent(all, "", "  ")
	return ReplaceClusterFile(pve.DefaultFilesRoot+"/"+pve.DrillsFile, append(text, '\n')), err
}
