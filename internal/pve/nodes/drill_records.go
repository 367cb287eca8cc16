package nodes

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/quorate/quorate/internal/pve"
)

// ReadDrillsFile returns the text for pve.ParseDrills.
func ReadDrillsFile(ctx context.Context, shell Shell) (string, error) {
	files, err := readClusterFiles(ctx, shell, []string{pve.DrillsFile, mountedProof})
	if err == nil && files[mountedProof] == "" {
		err = errors.New("the cluster file system is not mounted")
	}
	return files[pve.DrillsFile], err
}

// WriteDrills replaces the results of the drills in one step.
func WriteDrills(all pve.Drills) ([]Command, error) {
	text, err := json.MarshalIndent(all, "", "  ")
	name := pve.DefaultFilesRoot + "/" + pve.DrillsFile
	return []Command{WriteClusterFile(name+".new", append(text, '\n')), Change("mv", "-f", name+".new", name)}, err
}
