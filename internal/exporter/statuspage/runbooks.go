package statuspage

import (
	"cmp"

	"github.com/quorate/quorate/internal/cluster"
)

// runbookOf returns the path of the page that helps with a problem or risk. For a code without an alert, that is the runbook of the alert
// that can follow, or a page of the manual.
func runbookOf(p cluster.Problem) string {
	switch p.Code {
	case cluster.NotRead:
		return cluster.QuorateSourceDown.Runbook()
	case cluster.GuestEnded, cluster.HAGuestNotAsRequested:
		return cluster.GuestDown.Runbook()
	case cluster.MigrationTargetOffline:
		return cluster.NodeDown.Runbook()
	case cluster.ShutdownNotOver:
		return "/docs/guides/power-off"
	case cluster.AlertsNotDelivered:
		return "/docs/03-alerts#if-no-message-arrives"
	case cluster.NodeLossNotTolerated, cluster.FailoverUnknown:
		return "/docs/guides/forecast"
	}
	return cmp.Or(p.Code.Runbook(), p.Runbook, "/docs/reference/risks#risks-of-the-audit")
}
