package pve

import "context"

// Units of a node whose state the exporter reads through the API.
const (
	UnitChrony        = "chrony"
	UnitHAManager     = "pve-ha-crm"
	UnitNotifications = "pve-notify-worker" // since Proxmox VE 9.3
	UnitScheduler     = "pvescheduler"
	UnitPVEStatd      = "pvestatd"
)

// A ServiceState is the state of a systemd unit. It is "" if that is unknown, or if the unit is not installed.
type ServiceState string

// The states of a unit.
const (
	ServiceRunning ServiceState = "running" // also if its process hangs
	ServiceStopped ServiceState = "stopped" // on request, or it was never started
	ServiceFailed  ServiceState = "failed"
	// ServiceDisabled is a stopped unit that does not start at boot either, for a reader that tells this from ServiceStopped.
	ServiceDisabled ServiceState = "disabled"
)

// A Service is a systemd unit of a node.
type Service struct {
	State     ServiceState
	IsEnabled bool // it starts at boot
}

// ReadServiceState is ReadService for only the state.
func ReadServiceState(ctx context.Context, api API, node, unit string) (ServiceState, error) {
	s, err := ReadService(ctx, api, node, unit)
	return s.State, err
}

// ReadService reads one unit. The list of all units costs a node 16 times as much.
func ReadService(ctx context.Context, api API, node, unit string) (Service, error) {
	reply, err := Read[struct {
		Active Text `json:"active-state"`
		Unit   Text `json:"unit-state"`
	}](ctx, api, NodePath(node, "services/"+unit+"/state"))
	if err != nil || reply.Unit == "not-found" {
		return Service{}, err
	}

	// The state stays unknown while the unit starts or stops, and if systemctl has failed.
	s := Service{IsEnabled: reply.Unit == "enabled"}
	switch reply.Active {
	case "active", "reloading", "refreshing":
		s.State = ServiceRunning
	case "inactive":
		s.State = ServiceStopped
	case "failed":
		s.State = ServiceFailed
	}
	return s, nil
}
