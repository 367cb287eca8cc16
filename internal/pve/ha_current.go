package pve

import (
	"bytes"
	"context"
	"encoding/json"
	"time"
)

// HACurrent is the data of /cluster/ha/status/current.
type HACurrent json.RawMessage

// ReadHACurrent reads the first of the two replies of ReadHA.
func ReadHACurrent(ctx context.Context, api API) (HACurrent, error) {
	current, err := ReadOften[json.RawMessage](ctx, api, "/cluster/ha/status/current")
	return HACurrent(current), err
}

// Quorum returns the node that has sent the reply, or "", and whether it has quorum. The reply says that also if HA was never used. It has
// the same flag of pmxcfs as /cluster/status, which is set on a standalone node.
func (c HACurrent) Quorum() (node string, isQuorate bool) {
	d := json.NewDecoder(bytes.NewReader(c)) // that row is the first, and one follows for each HA guest
	if readDelim(d, '[') != nil {
		return "", false
	}

	for d.More() {
		var row struct {
			Type    Text `json:"type"`
			Node    Text `json:"node"`
			Quorate Bool `json:"quorate"`
		}
		if d.Decode(&row) != nil {
			break
		}
		if row.Type == "quorum" {
			return string(row.Node), row.Quorate.V
		}
	}
	return "", false
}

// ReadRest reads the second reply of ReadHA, and returns the HA state.
func (c HACurrent) ReadRest(ctx context.Context, api API, now func() time.Time) (HA, error) {
	manager, err := ReadOften[json.RawMessage](ctx, api, "/cluster/ha/status/manager_status")
	if err != nil {
		return HA{}, err
	}
	return ParseHAReplies(c, manager, now())
}
