package hardware

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A ThinPool is an active thin pool of LVM.
type ThinPool struct {
	Name                        string // pve/data
	MetadataUsed, MetadataTotal uint64 // in blocks; both are 0 if the pool no longer reports them
	Failed                      bool   // the pool has failed or lost a disk, or its metadata needs a repair or is read-only
	Full                        bool   // the pool has no space for data; unknown if MetadataTotal is 0
}

// readThin runs dmsetup if there is a thin pool.
func (r *PoolReader) readThin() ([]ThinPool, error) {
	volumes, listErr := r.thinPoolVolumes()
	if len(volumes) == 0 {
		return nil, listErr
	}

	// Without --noflush, the kernel would first write the pool's metadata to the disk, and block if the disk hangs.
	out, err := r.output("dmsetup", "status", "--target", "thin-pool", "--noflush")
	if err != nil {
		return nil, fmt.Errorf("read the thin pools: %w", err)
	}
	pools, err := parseThinPools(out)

	// After the loss of a disk, the status stays the same until the pool next changes its metadata.
	for i, p := range pools {
		pools[i].Failed = p.Failed || slices.ContainsFunc(volumes[p.Name], isDeviceLost)
	}
	return pools, errors.Join(listErr, err)
}

// thinPoolVolumes returns the directories in sysfs of the volumes NAME_tmeta and NAME_tdata, which each active thin pool has.
// The key is the name of the pool.
func (r *PoolReader) thinPoolVolumes() (map[string][]string, error) {
	volumes := map[string][]string{}
	devices, err := namesIn(filepath.Join(r.root, "sys/block"), "dm-")
	for _, device := range devices {
		dir := filepath.Join(r.root, "sys/block", device)
		name, nameErr := os.ReadFile(filepath.Join(dir, "dm/name"))
		if !errors.Is(nameErr, fs.ErrNotExist) { // a device that has just been removed is no error
			err = cmp.Or(err, nameErr)
		}

		for _, suffix := range []string{"_tmeta", "_tdata"} {
			if mapped, found := strings.CutSuffix(strings.TrimSpace(string(name)), suffix); found {
				pool := volumeName(mapped)
				volumes[pool] = append(volumes[pool], dir)
			}
		}
	}

	if err != nil {
		return volumes, fmt.Errorf("look for thin pools: %w", err)
	}
	return volumes, nil
}

// parseThinPools reads lines of this form, which the kernel describes in thin-provisioning.rst:
//
//	NAME: START LENGTH thin-pool TRANSACTION USED/TOTAL_METADATA USED/TOTAL_DATA HELD_ROOT ro|rw|out_of_data_space … needs_check|- …
//	NAME: START LENGTH thin-pool Fail|Error
func parseThinPools(text string) ([]ThinPool, error) {
	var pools []ThinPool
	var errs []error
	for line := range strings.Lines(text) {
		const nameField, targetField, stateField, metadataField, dataField, modeField = 0, 3, 4, 5, 6, 8
		fields := strings.Fields(line)
		if len(fields) <= stateField || fields[targetField] != "thin-pool" {
			continue // for example "No devices found"
		}

		p := ThinPool{Name: volumeName(strings.TrimSuffix(fields[nameField], ":"))}
		if fields[stateField] == "Fail" || fields[stateField] == "Error" {
			p.Failed = true
			pools = append(pools, p)
			continue
		}

		if len(fields) <= modeField {
			errs = append(errs, fmt.Errorf("the status of thin pool %s is incomplete: %q", p.Name, line))
			continue
		}
		if _, err := fmt.Sscanf(fields[metadataField], "%d/%d", &p.MetadataUsed, &p.MetadataTotal); err != nil {
			errs = append(errs, fmt.Errorf("the status of thin pool %s has no size of the metadata: %q", p.Name, line))
			continue
		}

		// A full pool is in the mode rw until a write needs a new block, for example after a boot.
		used, total, _ := strings.Cut(fields[dataField], "/")
		p.Full = fields[modeField] == "out_of_data_space" || used == total
		p.Failed = fields[modeField] == "ro" || slices.Contains(fields[modeField+1:], "needs_check")
		pools = append(pools, p)
	}
	return pools, errors.Join(errs...)
}

// volumeName converts a device-mapper name such as my--vg-data-tpool into GROUP/VOLUME, here my-vg/data. LVM joins the parts of such a
// name with a hyphen, and doubles each hyphen inside a part.
func volumeName(mapped string) string {
	parts := strings.Split(strings.ReplaceAll(mapped, "--", "/"), "-") // "/" stands in for a doubled hyphen during the split
	if len(parts) < 2 {
		return mapped
	}
	return strings.ReplaceAll(parts[0], "/", "-") + "/" + strings.ReplaceAll(parts[1], "/", "-")
}
