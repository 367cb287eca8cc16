package ruletests

// missingDataCases returns the descriptions of the alerts about a source or a node that reports nothing.
func missingDataCases() []namingCase {
	const cannotFire = ", so alerts that need this data cannot fire. The query `quorate_source_up == 0` shows the exporter."
	const runCheck = "Run `quorate check` as root on the exporter's machine, or read the exporter's log."
	disks := map[string]string{"source": "node_disks"}

	return []namingCase{
		{
			name: "the alerts file has a mistake", alert: "QuorateSourceDown", labels: map[string]string{"source": "alerts_file"},
			series: []string{`quorate_alerts_file_mistake_line{}`},
			want:   "The exporter's alerts file has a mistake in line 1, so the last good one stays in effect.",
			step:   "Open the exporter's status page or its log, which say what is wrong, and correct the file.",
		},
		{
			name: "a source is down because of some nodes", alert: "QuorateSourceDown", labels: disks,
			series: []string{
				`quorate_source_up{source="node_disks"} 0`,
				`quorate_source_node_failed{source="node_disks", node="pve1", reason="hang"}`,
				`quorate_source_node_failed{source="node_disks", node="pve2", reason="hang"}`,
				`quorate_source_node_failed{source="tasks", node="pve3", reason="hang"}`,
			},
			want: "An exporter gets no data from the source node_disks of pve1, pve2" + cannotFire,
			step: runCheck,
		},
		{
			name: "a request hangs", alert: "QuorateSourceDown", labels: disks,
			series: []string{
				`quorate_source_node_failed{source="node_disks", node="pve1", reason="timeout"}`,
				`quorate_source_node_failed{source="node_disks", node="pve2", reason="hang", request="ZFS pools"}`,
				`quorate_source_node_failed{source="node_services", node="pve1", reason="hang", request="the service chrony"}`,
			},
			want: "pve2 has not answered the request for ZFS pools, so the exporter sends it no more of that kind. " +
				"An exporter gets no data from the source node_disks of pve1, pve2" + cannotFire,
			step: "Repair what hangs on pve2, and then run `pvesh create /nodes/pve2/services/pvedaemon/restart` there.",
		},
		{
			name: "a source is down on a node", alert: "QuorateSourceDown", labels: map[string]string{"source": "qemu"},
			series: []string{`quorate_source_up{source="qemu"} 0`, `quorate_node_info{node="pve2"}`},
			want:   "An exporter gets no data from the source qemu of pve2" + cannotFire,
			step:   runCheck,
		},
		{
			name: "a source is down without a node", alert: "QuorateSourceDown", labels: disks,
			want: "An exporter gets no data from the source node_disks" + cannotFire,
			step: runCheck,
		},
		{
			name: "a silent node has guests that may hang", alert: "NodeStatusUnknown",
			series: []string{`quorate_guest_affected_info{effect="storage_suspected", node="pve3", id="qemu/101", name="db"}`},
			want: "pvestatd on pve3 probably waits for a storage. That can be one without guests, such as a NAS for backups. " +
				"Otherwise these running guests can hang: vm:101 (db).",
			step: "Test whether such a guest can still write to its disk. Then check the servers of the shared storages.",
		},
		{
			name: "a silent node has no such guests", alert: "NodeStatusUnknown",
			want: "pvestatd on pve3 is dead, or waits for a storage. The state of the storages of this node is unknown.",
			step: "On pve3, run `pvesm status`. If it hangs, repair that storage. Otherwise run `systemctl restart pvestatd`.",
		},
	}
}
