package build

import (
	"encoding/json"
	"fmt"

	"github.com/quorate/quorate/provision/engine"
	"github.com/quorate/quorate/provision/internal/nodedisk"
	"github.com/quorate/quorate/provision/internal/op"
)

// forbidDuringReplacement forbids the new OSDs among the changes for a node on which `osd replace` waits for its second run. Both the erased
// disk and the new one are empty then. An OSD on either would get another ID and other settings, and the destroyed one would stay down.
func forbidDuringReplacement(o *op.Op, node string, changes []engine.Change) error {
	if len(engine.Of(changes, engine.Create, engine.Forbidden)) == 0 {
		return nil
	}
	id, found, err := openReplacement(o, node)
	if err != nil || !found {
		return err
	}

	why := fmt.Sprintf("the replacement of osd.%d has begun; put in the new disk, and finish it with `quorate osd replace %[1]d --disk SERIAL`", id)
	for i, c := range changes {
		if c.Action == engine.Create || c.Action == engine.Forbidden {
			changes[i] = op.Forbidden(c, why)
		}
	}
	return nil
}

// openReplacement returns an OSD of a node that `osd replace` has destroyed, and not yet replaced.
func openReplacement(o *op.Op, node string) (id int, found bool, err error) {
	osds, err := nodedisk.CurrentOSDs(o)
	if err != nil {
		return 0, false, err
	}
	for _, osd := range osds.OSDs {
		if !osd.Destroyed() {
			continue
		}
		path := op.RecordPath(op.OSDRecordName(osd.ID))
		text, err := o.ReadClusterFile(path)
		if err != nil {
			return 0, false, err
		}
		if text == "" { // destroyed by hand
			continue
		}

		var record struct {
			Node string `json:"node"`
		}
		if err := json.Unmarshal([]byte(text), &record); err != nil {
			return 0, false, fmt.Errorf("%s is damaged: %w (correct the file; docs/guides/recover.md describes it)", path, err)
		}
		if record.Node == node {
			return osd.ID, true, nil
		}
	}
	return 0, false, nil
}
