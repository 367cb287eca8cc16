package metricname

// The HA manager, and its agent (LRM) on each node.
const (
	PVEHAQuorate                    = "pve_ha_quorate" // while it is 0, all other HA metrics are outdated
	PVEHAArmed                      = "pve_ha_armed"
	PVEHADisarmed                   = "pve_ha_disarmed"
	PVEHAManagerInfo                = "pve_ha_manager_info" // names the master
	PVEHAManagerLastUpdateTimestamp = "pve_ha_manager_last_update_timestamp_seconds"
	PVEHALRMLastUpdateTimestamp     = "pve_ha_lrm_last_update_timestamp_seconds"
)

// Guests under HA, by the label id.
const (
	PVEHAState               = "pve_ha_state" // also of nodes
	PVEHARequestedState      = "pve_ha_requested_state"
	PVEHAServiceNodeInfo     = "pve_ha_service_node_info"
	PVEHAServiceFailedStarts = "pve_ha_service_failed_starts" // the number of nodes on which the guest did not start
)

// Fences and failovers since the start of the exporter, by the lost node.
const (
	PVEHAFenceTotal          = "pve_ha_fence_total"
	PVEHAFailoverTotal       = "pve_ha_failover_total"
	PVEHAFailoverFailedTotal = "pve_ha_failover_failed_total"
)
