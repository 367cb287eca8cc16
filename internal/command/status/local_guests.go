package status

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/exporter/nodestatus"
	"github.com/quorate/quorate/internal/nodes"
	"github.com/quorate/quorate/internal/parallel"
)

// checkNoCrash returns an error if a guest of another node is off although it has "Start at boot". Only the tasks of that node show
// whether it has crashed, and the exporter does not read them.
func (n LocalNode) checkNoCrash(ctx context.Context, guests []nodestatus.Guest) error {
	ctx, cancel := context.WithTimeout(ctx, localFileTimeout)
	defer cancel()

	_, err := parallel.MapLimit(guests, maxParallelGuests, func(g nodestatus.Guest) (struct{}, error) {
		return struct{}{}, n.checkMayBeOff(ctx, g)
	})
	return err
}

func (n LocalNode) checkMayBeOff(ctx context.Context, g nodestatus.Guest) error {
	if g.OffOn == "" {
		return nil
	}

	config, err := nodes.Read(ctx, n.Shell, configPath(g.OffOn, g.ID))
	if err != nil {
		return fmt.Errorf("read whether %s starts at boot: %w", g.ID, err)
	}
	if onBoot := strings.ToLower(settingIn(config, "onboot")); slices.Contains([]string{"1", "on", "yes", "true"}, onBoot) {
		return fmt.Errorf("%s is off on %s, and may have crashed", g.ID, g.OffOn)
	}
	return nil
}
