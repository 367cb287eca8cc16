package nodes

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"time"
)

// osdMapTimeout limits `ceph osd dump`, which hangs if the monitors lose quorum.
const osdMapTimeout = 30 * time.Second

// readDataChunks returns the number of data chunks (k) of each erasure-coded pool, by its name. The API of Proxmox VE does not show it.
func readDataChunks(ctx context.Context, shell Shell) (map[string]int, error) {
	ctx, cancel := context.WithTimeout(ctx, osdMapTimeout)
	defer cancel()
	text, err := Run(ctx, shell, Query("ceph", "osd", "dump", "--format", "json"))
	if err != nil {
		return nil, err
	}

	var osdMap struct {
		Profiles map[string]map[string]string `json:"erasure_code_profiles"`
		Pools    []struct {
			Name    string `json:"pool_name"`
			Profile string `json:"erasure_code_profile"`
		} `json:"pools"`
	}
	if err := json.Unmarshal([]byte(text), &osdMap); err != nil {
		return nil, fmt.Errorf("output of `ceph osd dump`: %w", err)
	}

	chunks := map[string]int{}
	for _, p := range osdMap.Pools {
		if k, err := strconv.Atoi(osdMap.Profiles[p.Profile]["k"]); err == nil {
			chunks[p.Name] = k
		}
	}
	return chunks, nil
}
