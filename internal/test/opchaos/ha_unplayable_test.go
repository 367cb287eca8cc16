package opchaos

// unplayableScenarios are the recorded scenarios that need something which the model does not have, by reason.
func unplayableScenarios() map[string][]string {
	return map[string][]string{
		"the model has only the scheduler basic": {
			"test-crs-dynamic-auto-rebalance-topsis3", "test-crs-dynamic-auto-rebalance-topsis4", "test-crs-dynamic-auto-rebalance3",
			"test-crs-dynamic-auto-rebalance4", "test-crs-dynamic-constrained-auto-rebalance1",
			"test-crs-dynamic-constrained-auto-rebalance2", "test-crs-dynamic-constrained-auto-rebalance3",
			"test-crs-dynamic-rebalance1", "test-crs-static-auto-rebalance3", "test-crs-static-rebalance-resource-affinity1",
			"test-crs-static-rebalance-resource-affinity3", "test-crs-static-rebalance1", "test-crs-static-rebalance2",
			"test-crs-static2",
		},
		"the model has no resource affinity": {
			"test-resource-affinity-strict-mixed1", "test-resource-affinity-strict-mixed2", "test-resource-affinity-strict-mixed4",
			"test-resource-affinity-strict-negative1", "test-resource-affinity-strict-negative3",
			"test-resource-affinity-strict-negative4", "test-resource-affinity-strict-negative5",
			"test-resource-affinity-strict-negative6", "test-resource-affinity-strict-negative8",
			"test-resource-affinity-strict-positive1", "test-resource-affinity-strict-positive3",
			"test-resource-affinity-strict-positive4", "test-resource-affinity-strict-positive6",
			"test-resource-affinity-with-node-affinity-strict-negative2",
			"test-resource-affinity-with-node-affinity-strict-negative3",
			"test-resource-affinity-with-node-affinity-strict-positive1",
			"test-resource-affinity-with-node-affinity-strict-positive2",
		},
		"the model has only rules that bind a guest to one node": {
			"test-basic5", "test-node-affinity-nonstrict4", "test-node-affinity-nonstrict5", "test-node-affinity-nonstrict6",
			"test-node-affinity-strict5",
		},
		"the model has no upgrade from HA groups to rules": {
			"test-group-migrate3", "test-group-migrate4",
		},
		"it begins with a state of the manager or of a node that the commands do not make": {
			"begins-with-a-fence", "begins-with-an-error", "test-recovery3", "test-service-command7",
		},
		"pmxcfs of the model cannot fail for files and still work for locks": {
			"pmxcfs-fails-on-the-master", "test-cfs-unavailable1",
		},
		"the model cannot skip a round of the CRM": {
			"short-loss-of-network", "test-service-command9",
		},
		"a guest of the model can always be stopped by force": {
			"test-disarm-failing-service1", "test-resource-failure4", "test-stop-command1",
		},
		"in the model, a live migration can fail, but a relocation cannot": {
			"migration-that-fails", "test-shutdown-policy-migrate-fail1",
		},
	}
}
