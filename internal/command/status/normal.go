package status

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/operation"
)

// readAlertsFile reads what the user has declared normal.
func (n *nodeReport) readAlertsFile(ctx context.Context, c *operation.Cluster, node string) {
	var err error
	if n.normal, err = c.ReadNormal(ctx, node); err != nil {
		n.notRead = append(n.notRead, fmt.Sprintf("%s, so the default limits apply: %v", alertconfig.Path, err))
	}
}
