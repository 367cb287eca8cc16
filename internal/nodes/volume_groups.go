package nodes

import (
	"context"
	"encoding/json"
	"errors"
)

// A PhysicalVolume is a disk or a partition of LVM, with the figures of its volume group.
type PhysicalVolume struct {
	Device  string `json:"pv_name"`
	Group   string `json:"vg_name"` // "" if it is in none
	Volumes int    `json:"lv_count,string"`
	Free    int64  `json:"vg_free,string"` // bytes
}

// On reports whether the physical volume is disk or one of its partitions.
func (p PhysicalVolume) On(disk string) bool {
	_, on := partitionOf(disk, p.Device)
	return on
}

// ReadPhysicalVolumes lists the physical volumes of a node.
func ReadPhysicalVolumes(ctx context.Context, s Shell) ([]PhysicalVolume, error) {
	found := runAndParse(ctx, s, parsePhysicalVolumes,
		Query("pvs", "--reportformat", "json", "--units", "b", "--nosuffix", "--options", "pv_name,vg_name,lv_count,vg_free"))
	return found.Or(nil), found.Err()
}

func parsePhysicalVolumes(out string) ([]PhysicalVolume, error) {
	var answer struct {
		Report []struct {
			Volumes []PhysicalVolume `json:"pv"`
		} `json:"report"`
	}
	if err := json.Unmarshal([]byte(out), &answer); err != nil {
		return nil, err
	}
	if len(answer.Report) != 1 || answer.Report[0].Volumes == nil {
		return nil, errors.New("the output has no report")
	}
	return answer.Report[0].Volumes, nil
}

// CreateVolumeGroup returns a command that creates an empty volume group. The command fails if the device is in use, or has a signature
// such as that of a file system.
func CreateVolumeGroup(name, device string) Command { return Change("vgcreate", name, device) }
