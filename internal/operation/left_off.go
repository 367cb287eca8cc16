package operation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"time"

	"github.com/quorate/quorate/internal/nodes"
)

// leftOffFile lists the guests that an operation has stopped, and could not start again. The result of that operation names them, but
// it may stay unread, for example after a power failure. So `quorate status` names them too.
const leftOffFile = "/etc/pve/priv/quorate-left-off.json"

const leftOffVersion = 1

// leftOffLimit is how long an entry of leftOffFile counts. Proxmox VE forgets old tasks, so it is later unknown whether a person has
// started and stopped the guest since then.
const leftOffLimit = 7 * 24 * time.Hour

// leftOff is the content of leftOffFile.
type leftOff struct {
	Version int               `json:"version"`
	Guests  map[int]time.Time `json:"guests"` // when the operation gave up, by VMID
}

// ReadLeftOff returns the guests that an operation could not start again, with the time at which it gave up. They may have been
// started since. reader is a node with quorum.
func (c *Cluster) ReadLeftOff(ctx context.Context, reader string) (map[int]time.Time, error) {
	text, err := nodes.Read(ctx, c.Nodes.Shell(reader), leftOffFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	var saved leftOff
	if err := json.Unmarshal([]byte(text), &saved); err != nil {
		return nil, fmt.Errorf("%s is damaged; remove it: %w", leftOffFile, err)
	}
	if saved.Version != leftOffVersion {
		return nil, fmt.Errorf("%s has the unknown version %d; upgrade Quorate, or remove the file", leftOffFile, saved.Version)
	}
	maps.DeleteFunc(saved.Guests, func(_ int, since time.Time) bool { return c.Clock.Now().Sub(since) > leftOffLimit })
	return saved.Guests, nil
}

// RememberLeftOff saves that this operation has stopped these guests, and could not start them again. An error is only a warning in
// log, because the result of the operation names the guests.
func (c *Cluster) RememberLeftOff(ctx context.Context, vmids []int, log *EventLog) {
	if len(vmids) == 0 {
		return
	}

	all := map[int]time.Time{}
	err := onNodeWithQuorum(ctx, c, "read "+leftOffFile, func(ctx context.Context, node string) error {
		earlier, err := c.ReadLeftOff(ctx, node)
		maps.Copy(all, earlier)
		return err
	})
	for _, vmid := range vmids {
		all[vmid] = c.Clock.Now()
	}
	if err == nil {
		err = WriteSaved(ctx, c, leftOffFile, leftOff{Version: leftOffVersion, Guests: all})
	}
	if err != nil {
		log.Warning("", "", "`quorate status` may not name the guests that are off: "+err.Error(), nil)
	}
}
