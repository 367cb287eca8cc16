package mutants

// Faults returns the faults to plant. Each changes what a user is told after an ordinary fault in a cluster of 3 to 5 nodes.
//
// If the code changes, adapt its fault. Do not replace a fault because the test misses it.
func Faults() []Fault {
	const jobs = `job=~"proxmox|ceph|quorate-ceph"` // of each selector in the generated rules

	return []Fault{
		// These twelve were chosen with knowledge of the exemptions of the test.
		{
			Name: "node_up trusts a minority",
			File: "alerts/rules/quorum.yaml",
			Old:  `and on (cluster, instance) (corosync_quorate{` + jobs + `} == 1)`,
			New:  ``,
		},
		{
			Name: "guest_up forgets stopped containers",
			File: "alerts/rules/guests.yaml",
			Old:  `(pve_up{id=~"(qemu|lxc)/.+", ` + jobs + `}) *`,
			New:  `(pve_up{id=~"qemu/.+"} or pve_up{id=~"lxc/.+"} == 1) *`,
		},
		{
			Name: "NodeDown suppresses the alerts of all nodes",
			File: "packaging/alertmanager/alertmanager.yml",
			Old: `['subject =~ "links|exporter|ceph"']
    equal: [cluster, node]`,
			New: `['subject =~ "links|exporter|ceph"']
    equal: [cluster]`,
		},
		{
			Name: `ceph_osd_up has the value of "in"`,
			File: "collector/ceph_osd.go",
			Old:  `m.Add(cephOSDUp, boolean(o.Up), name)`,
			New:  `m.Add(cephOSDUp, boolean(o.In), name)`,
		},
		{
			Name: "the stop time of a guest is in milliseconds",
			File: "collector/tasks.go",
			Old:  `m.Add(guestStopped, float64(at.Unix()), id)`,
			New:  `m.Add(guestStopped, float64(at.UnixMilli()), id)`,
		},
		{
			Name: "an OSD that is out is no problem",
			File: "internal/cluster/verdict/problems_ceph.go",
			Old:  `if !o.Up {`,
			New:  `if !o.Up && o.In {`,
		},
		{
			Name: "NodeDown ignores maintenance mode",
			File: "alerts/rules/quorum.yaml",
			Old:  `quorate:node_maintenance or quorate:node_boots`,
			New:  `quorate:node_boots`,
		},
		{
			Name: "CephOSDDown ends when Ceph is silent",
			File: "alerts/rules/ceph-osd.yaml",
			Old:  `or ((last_over_time(quorate:osd_down:lasting[2h]) or last_over_time(quorate:osd_down:lasting:last_7d[2h])) > 0)`,
			New:  `or (quorate:osd_down:lasting > 0)`,
		},
		{
			Name: "old OSD values of a dead exporter count",
			File: "alerts/rules/ceph-recording.yaml",
			Old: `(up{job=~".+"} == 0 or quorate_scrape_copies_omitted{job=~".+"} == 1))
            * on (cluster, ceph_daemon) group_left (node) ceph_daemon:ceph_osd_metadata:info`,
			New: `(quorate_scrape_copies_omitted == 1))
            * on (cluster, ceph_daemon) group_left (node) ceph_daemon:ceph_osd_metadata:info`,
		},
		{
			Name: "pve_cluster_quorum is absent without corosync",
			File: "collector/corosync.go",
			Old:  `m.Add(clusterQuorum, 0) // if corosync does not run`,
			New:  `// if corosync does not run`,
		},
		{
			Name: "stopped guests count as lost",
			File: "internal/cluster/verdict/problems_guests.go",
			Old:  `!g.Template && !g.IsOff() && !s.UnderHA(g)`,
			New:  `!g.Template && !s.UnderHA(g)`,
		},
		{
			Name: "NodeDown names the guests of all nodes",
			File: "alerts/rules/quorum.yaml",
			Old:  `printf $lost $of "no-ha"`,
			New:  `"quorate:guest_ran"`,
		},

		// This one was in a release.
		{
			Name: "a node without quorum hides each lost storage",
			File: "alerts/rules/backups.yaml",
			Old:  `unless on (cluster, instance, node) label_replace(pve_up`,
			New:  `unless on (cluster, node) label_replace(pve_up`,
		},

		// The other eighteen were chosen without a look at the test. First the rules, their texts and the inhibition rules.
		{
			Name: "ClusterQuorumLost also names nodes that answer",
			File: "alerts/rules/quorum.yaml",
			Old:  `(up{job=''proxmox''} == 0)`,
			New:  `up{job=''proxmox''}`,
		},
		{
			Name: "NodeDown takes each lost node for the HA master",
			File: "alerts/rules/quorum.yaml",
			Old:  `printf "quorate:ha_master{%s}" $of`,
			New:  `"quorate:ha_master"`,
		},
		{
			Name: "a crash of a node counts as a shutdown",
			File: "internal/cluster/faults/nodes.go",
			Old:  `earliest), How: cluster.Failed`,
			New:  `earliest), How: cluster.ShutDown`,
		},
		{
			Name: "CorosyncLinkDown leaves out the enabled links",
			File: "alerts/rules/links.yaml",
			Old:  `1 - (corosync_link_connected{` + jobs + `} unless corosync_link_enabled{` + jobs + `} == 0)`,
			New:  `1 - (corosync_link_connected unless corosync_link_enabled)`,
		},
		{
			Name: "HARecoveryStuck waits for an hour",
			File: "alerts/rules/ha.yaml",
			Old:  `{condition="recovery"} >= 30`,
			New:  `{condition="recovery"} >= 3600`,
		},
		{
			Name: "GuestDown does not end when the guest runs again",
			File: "alerts/rules/guests.yaml",
			Old:  `quorate:guest_runs or quorate:guest_excused`,
			New:  `quorate:guest_excused`,
		},
		{
			Name: "CephOSDHostDown fires for a single OSD",
			File: "alerts/rules/ceph-osd.yaml",
			Old:  `unless on (cluster, node) ceph_daemon:ceph_osd_up:max == 1`,
			New:  `or count by (cluster, node) (ceph_daemon:ceph_osd_up:max == 0)`,
		},
		{
			Name: "lost nodes suppress CephPGsInactive",
			File: "packaging/alertmanager/alertmanager.yml",
			Old:  `"CephNextHostLossInactive|CephPGsUndersized"`,
			New:  `"CephNextHostLossInactive|CephPGs.+"`,
		},
		{
			Name: "HAMigrationFailed counts all migrations",
			File: "internal/pve/watch/tasks_watch.go",
			Old:  "c.Migrations++\n\t\tif !t.OK() {",
			New:  "c.Migrations++\n\t\tif true {",
		},

		// The collectors.
		{
			Name: "the monitors with the lowest ranks count as in quorum",
			File: "collector/ceph.go",
			Old:  `boolean(slices.Contains(mon.Status.Quorum, d.Rank))`,
			New:  `boolean(d.Rank < len(mon.Status.Quorum))`,
		},
		{
			Name: "PGs in different states are not added up",
			File: "collector/ceph_pool.go",
			Old:  `count[bit] += n`,
			New:  `count[bit] = n`,
		},
		{
			Name: "the requested HA state has the value of the current one",
			File: "collector/ha.go",
			Old:  `addHAState(m, haRequestedState, id, requested,`,
			New:  `addHAState(m, haRequestedState, id, state,`,
		},
		{
			Name: "a failed migration of a VM is not counted",
			File: "internal/pve/watch/tasks_watch.go",
			Old:  `if t.Type.MigratesGuest() {`,
			New:  `if t.Type == pve.TaskMigrateContainer {`,
		},

		// The verdict and the views.
		{
			Name: "the verdict asks for all missing votes to regain quorum",
			File: "internal/cluster/verdict/problems_nodes.go",
			Old:  `human.Count(v.Majority-v.Present, "more vote")`,
			New:  `human.Count(v.Expected-v.Present, "more vote")`,
		},
		{
			Name: "the verdict says that guests of a dead node may still run",
			File: "internal/cluster/verdict/problems_guests.go",
			Old:  `s.LifeOf(node) == cluster.Alive`,
			New:  `s.Ceph.Runs()`,
		},
		{
			Name: "the history says that HA restarted guests on the lost node",
			File: "internal/pager/history/guests.go",
			Old:  `restarted[a.toNode] = append(restarted[a.toNode], a)`,
			New:  `restarted[a.fromNode] = append(restarted[a.fromNode], a)`,
		},
		{
			Name: "the history swaps the nodes of a migration",
			File: "internal/pager/history/guests.go",
			Old:  `route{source.node, target.node}`,
			New:  `route{target.node, source.node}`,
		},
		{
			Name: "a message adds the waiting time of a rule to the start of the fault",
			File: "internal/pager/relay/fault_start.go",
			Old:  `cmp.Or(seen, a.faultStart())`,
			New:  `cmp.Or(seen, a.faultStart()).Add(a.timing().forDuration)`,
		},
	}
}
