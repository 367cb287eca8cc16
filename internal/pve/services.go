package pve

import "context"

// Units of a node whose state the exporter reads through the API.
const (
	UnitChrony    = "chrony"
	UnitHAManager = "pve-ha-crm"
	UnitScheduler = "pvescheduler"
	UnitPVEStatd  = "pvestatd"
)

// A ServiceState is the state of a systemd unit. It is "" if that is unknown, or if the unit is not installed.
type ServiceState string

// The states of a unit.
const (
	ServiceRunning ServiceState = "running" // also if its process hangs
	ServiceStopped ServiceState = "stopped" // on request, or it was never started
	ServiceFailed  ServiceState = "failed"
)

// ReadServiceState reads one unit. The list of all units costs a node 16 times as much.
func ReadServiceState(ctx context.Context, api API, node, unit string) (ServiceState, error) {
	reply, err := Read[struct {
		Active Text `json:"active-state"`
		Unit   Text `json:"unit-state"`
	}](ctx, api, NodePath(node, "services/"+unit+"/state"))
	if err != nil || reply.Unit == "not-found" {
		return "", err
	}

	switch reply.Active {
	case "active", "reloading", "refreshing":
		return ServiceRunning, nil
	case "inactive":
		return ServiceStopped, nil
	case "failed":
		return ServiceFailed, nil
	}
	return "", nil // it starts or stops, or systemctl has failed
}
