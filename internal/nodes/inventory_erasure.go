package nodes

import (
	"context"
	"strconv"
)

// ReadDataChunks returns the number of data chunks (k) of each erasure-coded pool, by its name. The API of Proxmox VE does not show it.
func ReadDataChunks(ctx context.Context, shell Shell) (map[string]int, error) {
	osdMap, err := askCeph[struct {
		Profiles map[string]map[string]string `json:"erasure_code_profiles"`
		Pools    []struct {
			Name    string `json:"pool_name"`
			Profile string `json:"erasure_code_profile"`
		} `json:"pools"`
	}](ctx, shell, "osd", "dump")
	if err != nil {
		return nil, err
	}

	chunks := map[string]int{}
	for _, p := range osdMap.Pools {
		if k, err := strconv.Atoi(osdMap.Profiles[p.Profile]["k"]); err == nil {
			chunks[p.Name] = k
		}
	}
	return chunks, nil
}
