package status

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/quorate/quorate/internal/alertconfig"
	"github.com/quorate/quorate/internal/alertconfig/normal"
	"github.com/quorate/quorate/internal/nodes"
)

// readAlertsFile reads what the user has declared normal, from the file that the exporters on the nodes read.
func (n *nodeReport) readAlertsFile(ctx context.Context, shell nodes.Shell) {
	text, err := nodes.Read(ctx, shell, alertconfig.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err != nil {
		n.notRead = append(n.notRead, fmt.Sprintf("%s, so the default limits apply: %v", alertconfig.Path, err))
		return
	}

	settings, err := alertconfig.ReadSettings(alertconfig.Path, []byte(text))
	if err != nil {
		settings = normal.Settings{Path: alertconfig.Path, Mistake: alertconfig.MistakeOf(err)}
	}
	n.normal = &settings
}
