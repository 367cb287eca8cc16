package maintenance

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/quorate/quorate/internal/cluster"
	"github.com/quorate/quorate/internal/operation"
)

// UpdateFile is the saved state of a rolling update. Its key "current" says what the update has changed for one node and not undone
// yet.
const UpdateFile = "/etc/pve/priv/quorate-rolling-update.json"

// releaseFromRollingUpdate notes in UpdateFile that a person has begun or ended the maintenance of a node. An interrupted rolling update then no
// longer treats the maintenance of that node as its own, and does not end it. An error is only a warning, so that a damaged file
// prevents no maintenance.
//
// If a person ends the maintenance and begins it again with ha-manager, nothing is noted, and the update still treats it as its own.
func releaseFromRollingUpdate(ctx context.Context, c *operation.Cluster, s cluster.State, node string) {
	if err := editUpdateRecord(ctx, c, s, node); err != nil && ctx.Err() == nil {
		c.Log("maintenance").Warning(node, "", "cannot check whether a rolling update has left this node unfinished: "+err.Error(), nil)
	}
}

// editUpdateRecord sets "maintenance" to false in UpdateFile, if the update was interrupted at this node. It also sets "noout" to
// false if Ceph no longer has that flag. All other keys stay as they are.
func editUpdateRecord(ctx context.Context, c *operation.Cluster, s cluster.State, node string) error {
	record, err := operation.ReadSaved[map[string]json.RawMessage](ctx, c, UpdateFile)
	if err != nil || record["current"] == nil {
		return err
	}

	var current map[string]json.RawMessage
	if err := json.Unmarshal(record["current"], &current); err != nil {
		return err
	}
	var updated string
	if err := json.Unmarshal(current["node"], &updated); err != nil || updated != node {
		return err
	}

	current["maintenance"] = json.RawMessage("false")
	if s.Ceph.Runs() && !slices.Contains(s.Ceph.Flags, "noout") {
		current["noout"] = json.RawMessage("false")
	}
	if record["current"], err = json.Marshal(current); err != nil {
		return err
	}
	return operation.WriteSaved(ctx, c, UpdateFile, record)
}
