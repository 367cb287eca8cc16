# The core alerts of Quorate, for Prometheus 2.42 or newer. Copy this file, add it to rule_files, and change what you like.
#
# If your Prometheus has prometheus-pve-exporter, Ceph's module or Rook, this job doubles their metric names, which can break your
# own rules. Use `quorate bundle write --rules core` then. Otherwise, add this to prometheus.yml, with all nodes as targets:
#
#   rule_files: [core.yaml]
#   scrape_configs:
#     - job_name: quorate
#       scrape_interval: 15s
#       honor_labels: true
#       params: {copies: ['3']}
#       metric_relabel_configs: [{source_labels: [__name__], regex: 'ceph_disk_occupation.*', action: drop}]
#       static_configs:
#         - targets: ['pve1:9921', 'pve2:9921', 'pve3:9921']
#
# A job of any name works, if it has no other targets. Scrape from outside: an agent on a node cannot report the loss of that node.
# An exporter with only an API token is the one target of its cluster. Do not mix it with exporters on the nodes.
# If you have several clusters, give their targets the label "cluster". A standalone node counts as a cluster.
# After `quorate setup --secure`, the job needs three more lines: https://github.com/quorate/quorate/blob/main/docs/04-prometheus.md
#
# Load either this file or the full set of rules, not both. These rules are simpler than the full set:
# - One fault can fire two or more true alerts, such as NodeDown and CephOSDDown.
# - An alert ends when its data ends, so "resolved" does not prove a repair. ClusterQuorumLost or an alert of the last
#   group then says that data is missing.
# - A gap in the data, as in a restart of an exporter, starts the wait ("for") again.
#
# Several exporters report the same fault. "by (cluster, ...)" makes one alert of their reports.
# Other exporters have ceph_* and pve_* too. "and on (job) quorate_source_up" leaves out their series.
# Keep "First step: " in each description: by these words, Quorate's templates for Alertmanager recognise its alerts.
# A wait of 15 minutes or more lets a node reboot without an alert.
# keep_firing_for bridges a short gap in the data, as in a restart of an exporter or of Ceph's manager. It also delays the end.
# The metrics: https://github.com/quorate/quorate/blob/main/docs/reference/metrics.md
groups:
  - name: quorate-core-cluster
    interval: 15s
    rules:
      # None of the nodes that answer had quorum at its last reading. There is no wait, because HA resets such nodes after 60 s.
      - alert: ClusterQuorumLost
        expr: max by (cluster) (last_over_time(pve_cluster_quorum[2m]) and on (cluster, job, instance) up == 1) == 0
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: No node that answers has quorum
          description: >-
            These nodes cannot start guests. Those with active HA guests reset themselves.
            First step: Find out which nodes are off (ping, IPMI), and start them. If all nodes run, repair the corosync network.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumLost.md

      # The vote of a node or of the quorum device is missing, and one more failure can end the quorum.
      - alert: ClusterQuorumAtRisk
        expr: max by (cluster) (quorate_quorum_at_risk) == 1
        for: 15m
        labels: {severity: warning, subject: quorum}
        annotations:
          summary: The cluster can lose quorum with the next failure
          description: >-
            A node or the quorum device does not vote. Do not reboot another node.
            First step: Start the missing node, or repair the quorum device, before you do any other work on the cluster.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumAtRisk.md

      # A node with quorum does not get the vote of the quorum device. The server of the device can reboot in about 4 minutes.
      - alert: CorosyncQdeviceLost
        expr: max by (cluster) (quorate_qdevice_lost) == 1
        for: 5m
        labels: {severity: warning, subject: quorum}
        annotations:
          summary: The quorum device does not vote
          description: >-
            The vote of the quorum device is missing, so the next failure of a node can end the quorum.
            First step: Run `corosync-qdevice-tool -s` on each node, and check that the server of the device runs.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncQdeviceLost.md

      # The nodes with quorum have lost a node, and it was not shut down (for that, quorate_node_failed is 0).
      # Or the exporter of a node answers, but its corosync does not.
      - alert: NodeDown
        expr: |
          group by (cluster, node) (corosync_member_up == 0 and on (cluster, instance) corosync_quorate == 1 or quorate_remote_node_up == 0)
            unless max by (cluster, node) (quorate_node_failed) == 0
          or group by (cluster, node) (quorate_node_info and on (cluster, instance) (pve_cluster_quorum == 0 unless corosync_quorate))
        for: 1m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: Node {{ $labels.node }} is offline in the cluster
          description: >-
            It has failed or is cut off, or its corosync does not work. Its guests may be off; the exporter's status page lists them.
            First step: Find out if the node still runs: try ping, SSH and its console. If it runs, do not reset it: check corosync.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

      # The service pve-cluster (pmxcfs) of a node is dead or hangs. Corosync can still count that node as a member.
      - alert: NodeClusterServiceDown
        expr: max by (cluster, node) (quorate_node_pmxcfs_down) == 1
        for: 30s
        keep_firing_for: 2m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: pve-cluster does not work on node {{ $labels.node }}
          description: >-
            The node cannot start guests. If it has active HA guests, it resets itself.
            First step: Run `systemctl restart pve-cluster` on the node. This stops no guest.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClusterServiceDown.md

      # A node left the cluster in an orderly way, as in a shutdown or a reboot, and has not joined again.
      - alert: NodeNotBack
        expr: max by (cluster, node) (quorate_node_failed unless on (cluster, instance) pve_cluster_quorum == 0) == 0
        for: 15m
        labels: {severity: warning, subject: quorum}
        annotations:
          summary: Node {{ $labels.node }} has left the cluster and is not back
          description: >-
            It was shut down, or its corosync was stopped. Guests that stayed on it may be off.
            First step: Find out if the node is off on purpose. If not, look at its console (IPMI), and start it.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeNotBack.md

      # A node has booted in the last hour, and its journal or its tasks show no shutdown. A quick boot ends before NodeDown fires.
      - alert: NodeRebootedUnexpectedly
        expr: group by (cluster, node, reason) (time() - quorate_boot_timestamp_seconds{journal=~"read|tasks", reason!="orderly"} < 3600)
        for: 0s
        keep_firing_for: 2m
        labels: {severity: warning, subject: boot}
        annotations:
          summary: Node {{ $labels.node }} rebooted without a shutdown
          description: >-
            Guests that ran there have crashed. The reason is {{ $labels.reason }}.
            First step: Run `quorate report --since 2h`, and read the section Boots and the timeline before the boot.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeRebootedUnexpectedly.md

      # A corosync link between two nodes is down, while another link between them works.
      - alert: CorosyncLinkDown
        expr: group by (cluster, link) (corosync_link_connected == 0 and on (cluster, instance, peer) corosync_link_connected == 1)
        for: 1m
        labels: {severity: warning, subject: links}
        annotations:
          summary: Corosync link {{ $labels.link }} is down between some nodes
          description: >-
            They use another link. The query `corosync_link_connected == 0` shows the nodes.
            First step: Check the ports of this link on these nodes with `ip -br link`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkDown.md

  - name: quorate-core-ceph
    interval: 15s
    rules:
      # A monitor is not in the quorum of Ceph's monitors.
      - alert: CephMonDown
        expr: group by (cluster, ceph_daemon) (ceph_mon_quorum_status == 0 and on (job) quorate_source_up)
        for: 15m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Ceph monitor {{ $labels.ceph_daemon }} is not in quorum
          description: >-
            Ceph stops if it loses half of its monitors.
            First step: If the node is up, run there: `systemctl reset-failed ceph-mon@NODE; systemctl start ceph-mon@NODE`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDown.md

      # An OSD is down, also if Ceph has marked it out. The last line is for an OSD whose host is unknown.
      - alert: CephOSDDown
        expr: |
          group by (cluster, ceph_daemon, hostname) (ceph_osd_metadata{exported_hostname=""} and on (job) quorate_source_up
            and on (cluster, job, ceph_daemon) ceph_osd_up == 0)
          or on (cluster, ceph_daemon) group by (cluster, ceph_daemon) (ceph_osd_up == 0 and on (job) quorate_source_up)
        for: 15m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Ceph daemon {{ $labels.ceph_daemon }}{{ with $labels.hostname }} on {{ . }}{{ end }} is down
          description: >-
            Its copies of the data are not available.
            First step: Look for disk errors in `dmesg -T` on its node, which `ceph osd tree down` shows.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDown.md

      # Some placement groups (PGs) are not active, or are stale: no OSD reports on them. A few seconds of that are normal.
      - alert: CephPGsInactive
        expr: |
          sum by (cluster) (max by (cluster, pool_id) (
            ((ceph_pg_total - ceph_pg_active) > ceph_pg_stale or ceph_pg_stale) and on (job) quorate_source_up)) > 0
        for: 1m
        keep_firing_for: 2m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Guests cannot read or write some of the data in Ceph
          description: >-
            Number of inactive PGs: {{ $value }}. A guest hangs when it uses one of them.
            First step: Start the nodes and OSDs that `ceph osd tree down` shows.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsInactive.md

      # Some PGs lack a copy of their data. Ceph calls them degraded, or only undersized if they are empty.
      - alert: CephPGsDegraded
        expr: |
          sum by (cluster) (max by (cluster, pool_id) (
            (ceph_pg_degraded > ceph_pg_undersized or ceph_pg_undersized) and on (job) quorate_source_up)) > 0
        for: 20m
        keep_firing_for: 2m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Placement groups in Ceph are degraded
          description: >-
            Number of PGs that lack a copy: {{ $value }}. Do not stop another OSD or node.
            First step: Open the exporter's status page. It shows the OSDs that are down, and whether Ceph restores the copies.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDegraded.md

      # An OSD is above one of Ceph's limits for used space. By default, the lowest one is 85 %.
      - alert: CephOSDNearFull
        expr: group by (cluster) (ceph_health_detail{name=~"OSD_NEARFULL|OSD_BACKFILLFULL|OSD_FULL"} == 1 and on (job) quorate_source_up)
        for: 5m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: An OSD is full or nearly full
          description: >-
            Ceph refuses writes when one OSD is full.
            First step: Compare the used space of the OSDs with `ceph osd df`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDNearFull.md

      # A health check of Ceph reports an error, such as OSD_FULL, and is not muted. Insecure keys do not count,
      # and a failed module of the manager is only a warning.
      - alert: CephHealthError
        expr: |
          group by (cluster, name) (ceph_health_detail{severity="HEALTH_ERR", name!~"AUTH_INSECURE_.+|MGR_MODULE_ERROR"} == 1
            and on (job) quorate_source_up)
          unless on (cluster, name) quorate_ceph_health_muted
        for: 1m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Ceph reports the error {{ $labels.name }}
          description: >-
            Data can be blocked or damaged.
            First step: Run `ceph health detail`. It names the daemons, pools or PGs with the problem.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthError.md

      # A health check of Ceph reports a warning, such as SLOW_OPS, and is not muted. The last line leaves out what the rules above report.
      - alert: CephHealthWarning
        expr: |
          group by (cluster, name) ((ceph_health_detail{severity="HEALTH_WARN"} or ceph_health_detail{name="MGR_MODULE_ERROR"}) == 1
            and on (job) quorate_source_up unless on (cluster, name) quorate_ceph_health_muted)
          unless on (cluster, name) ceph_health_detail{name=~"(MON|OSD|OSD_HOST)_DOWN|PG_(AVAILABILITY|DEGRADED)|.+_(NEAR|BACKFILL)FULL"}
        for: 15m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Ceph reports {{ $labels.name }}
          description: >-
            To accept this state, run `ceph health mute {{ $labels.name }}`.
            First step: Run `ceph health detail`, and look up the check on docs.ceph.com, page "Health checks".
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthWarning.md

  - name: quorate-core-guests
    interval: 15s
    rules:
      # There are HA guests, but no HA manager has worked for 150 s. Another node normally takes over within 130 s.
      - alert: HAManagerDead
        expr: group by (cluster) (quorate_ha_condition_seconds{condition=~"manager|no_master"} >= 150)
        for: 30s
        labels: {severity: critical, subject: ha}
        annotations:
          summary: The HA manager does not work
          description: >-
            If a node fails now, its HA guests do not start on another node.
            First step: On every node, run `systemctl start watchdog-mux pve-ha-crm`. A node becomes HA master within two minutes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAManagerDead.md

      # An HA guest has not run since the loss of its node, and either 330 s have passed or HA has given up (state error).
      # A failover normally takes 140 to 200 s.
      - alert: HAFailoverFailed
        expr: |
          max by (cluster, id, node) (quorate_ha_condition_seconds{condition="lost"}) > 0
            and on (cluster, id)
            (quorate_ha_condition_seconds{condition="lost"} >= 330 or quorate_ha_condition_seconds{condition="error"} > 0)
        for: 30s
        labels: {severity: critical, subject: ha}
        annotations:
          summary: Failover of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} from {{ $labels.node }} failed
          description: >-
            HA has not started the guest on another node.
            First step: Open the exporter's status page. It shows why the guest does not run.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

      # A guest is off, but no task has stopped it. It counts if it is under HA, has "Start at boot", was killed for lack of memory,
      # or ran when its node failed and that node is back. Left out are guests with the tag no-alert, and those that may wait
      # for their turn to start: their node has booted less than 15 minutes ago, and still runs a task, such as "Start all".
      # If pvestatd is dead, other nodes have an old status of a guest. So a guest whose process runs is left out too.
      - alert: GuestDown
        expr: |
          group by (cluster, id, name) (quorate_guest_off_timestamp_seconds{cause=~"ha|onboot|oom_kill|interrupted"} > 0
            unless on (cluster, job, id) (pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"} or quorate_guest_process_up == 1)
            unless on (cluster, node) (time() - quorate_boot_timestamp_seconds < 900 and on (cluster, node) quorate_guest_tasks_running > 0))
        for: 3m
        keep_firing_for: 2m
        labels: {severity: critical, subject: guests}
        annotations:
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} ({{ $labels.name }}) does not run
          description: >-
            It should run. It has crashed, was shut down from inside, or has not started.
            First step: Start it on its node with `qm start VMID` or `pct start VMID`. If that fails, the output has the reason.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

      # Running guests have a disk on a storage that does not work on their node.
      - alert: GuestStorageLost
        expr: count by (cluster) (quorate_guest_affected_info{effect="storage"})
        for: 3m
        keep_firing_for: 2m
        labels: {severity: critical, subject: backups}
        annotations:
          summary: Running guests have lost a storage
          description: >-
            Number of guests that can hang: {{ $value }}. The query `quorate_guest_affected_info` shows them and their nodes.
            First step: Check that the server of the storage runs and that the node reaches it. `pvesm status` prints the error.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStorageLost.md

      # QEMU has halted a VM without a request, as after an error of its disk. Or QEMU has not answered for 10 minutes.
      - alert: VMStoppedByError
        expr: |
          group by (cluster, vmid, status) (qemu_vm_halted{status!~"paused|suspended|debug"} or qemu_vm_silent_seconds > 600
            or label_replace(quorate_guest_status{status=~"io-error|internal-error|guest-panicked|watchdog"}, "vmid", "$1", "id", "qemu/(.+)"))
        for: 30s
        keep_firing_for: 2m
        labels: {severity: critical, subject: migration}
        annotations:
          summary: VM {{ $labels.vmid }} was stopped by an error, or hangs
          description: >-
            QEMU {{ with $labels.status }}reports the status {{ . }}{{ else }}does not answer{{ end }}.
            First step: With the status io-error, make space on the storage first, then resume the VM: `qm resume VMID`. No data is lost.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMStoppedByError.md

      # A VM is still paused 30 s after its migration. A VM that was already paused before a migration is left out for a week.
      - alert: VMPausedAfterMigration
        expr: |
          group by (cluster, vmid) (qemu_paused_after_migration_seconds > 30)
            unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds[1w])
        for: 0s
        keep_firing_for: 2m
        labels: {severity: critical, subject: migration}
        annotations:
          summary: VM {{ $labels.vmid }} has been paused since its migration
          description: >-
            It does not continue by itself.
            First step: Check that it does not run on another node before you resume it.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMPausedAfterMigration.md

      # Three minutes after its first pass over the memory, a live migration still runs. It has made no progress for much of the
      # last 4 minutes, and also in the last one. Proxmox VE can force its end with a long pause after 4.5 minutes.
      - alert: MigrationNotConverging
        expr: |
          group by (cluster, vmid) (qemu_migration_converging and last_over_time(qemu_migration_converging[1m] offset 150s)
            and avg_over_time(qemu_migration_converging[4m]) < 0.6 and min_over_time(qemu_migration_converging[1m]) == 0)
        for: 30s
        keep_firing_for: 1m
        labels: {severity: warning, subject: migration}
        annotations:
          summary: The migration of VM {{ $labels.vmid }} makes no progress
          description: >-
            The VM changes its memory as fast as QEMU sends it, or nothing is sent.
            First step: If a long freeze is a problem for this VM, stop the migration task now.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationNotConverging.md

      # The migration of a guest, with or without HA, has failed in the last 10 minutes. One that a user has stopped does not count.
      - alert: HAMigrationFailed
        expr: |
          group by (cluster, node, id, target) (quorate_guest_migration_failed_target_info)
          or on (cluster, node, id) group by (cluster, node, id) (quorate_guest_migration_failed_timestamp_seconds)
        for: 0s
        labels: {severity: warning, subject: migration}
        annotations:
          summary: The migration of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} failed
          description: >-
            The guest usually stays on {{ $labels.node }}{{ with $labels.target }}; the target was {{ . }}{{ end }}.
            First step: Open the failed task of the node in the web interface. The last lines of its log show the reason.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMigrationFailed.md

      # A live migration of the last 10 minutes has paused a running VM for more than 5 s. Up to about 1 s is normal.
      - alert: MigrationLongPause
        expr: |
          max by (cluster, vmid) (qemu_migration_longest_pause_seconds) > 5
            unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds[10m])
        for: 30s
        labels: {severity: warning, subject: migration}
        annotations:
          summary: VM {{ $labels.vmid }} was paused for long by its migration
          description: >-
            It did not answer for at least {{ $value | humanizeDuration }}. Clients may have lost their connections.
            First step: Open the log of the migration task. If it contains "auto-increased downtime", the VM wrote to its memory too fast.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationLongPause.md

  - name: quorate-core-storage
    interval: 15s
    rules:
      # More than 90 % of a storage for guests or backups are used. Thick LVM is left out: its disks have all their space.
      # The first line removes the node from a shared storage, so that it fires only one alert.
      - alert: StorageNearFull
        expr: |
          group by (cluster, node, storage) ((group by (cluster, id, storage) (pve_storage_info and on (cluster, id) pve_storage_shared == 1)
          or on (cluster, id) pve_storage_info) and on (cluster, id) (pve_disk_usage_bytes / (pve_disk_size_bytes > 0) > 0.9
          and on (cluster, job, id) pve_storage_info{plugintype!="lvm", content=~".*(images|rootdir|backup).*"} and on (job) quorate_source_up))
        for: 15m
        keep_firing_for: 2m
        labels: {severity: warning, subject: backups}
        annotations:
          summary: Storage {{ $labels.storage }}{{ with $labels.node }} on {{ . }}{{ end }} is nearly full
          description: >-
            If the rest is used up, guests with disks there can stop, and backups to it fail.
            First step: Find out what needs the space with `pvesm list {{ $labels.storage }}`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageNearFull.md

      # More than 98 % of a storage for the disks of guests are used. It is built like StorageNearFull.
      - alert: StorageFull
        expr: |
          group by (cluster, node, storage) ((group by (cluster, id, storage) (pve_storage_info and on (cluster, id) pve_storage_shared == 1)
          or on (cluster, id) pve_storage_info) and on (cluster, id) (pve_disk_usage_bytes / (pve_disk_size_bytes > 0) > 0.98
          and on (cluster, job, id) pve_storage_info{plugintype!="lvm", content=~".*(images|rootdir).*"} and on (job) quorate_source_up))
        for: 5m
        keep_firing_for: 2m
        labels: {severity: critical, subject: backups}
        annotations:
          summary: Storage {{ $labels.storage }}{{ with $labels.node }} on {{ . }}{{ end }} is full
          description: >-
            Guests with disks there can stop, and lose data. On ZFS without thin provisioning, the space may only be reserved.
            First step: Delete what is not needed: old snapshots, backups, ISO images and unused disks of guests.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageFull.md

      # A storage is not available on a node that is online. The wait is longer than the reboot of a file server or a backup server.
      - alert: StorageUnavailable
        expr: sum by (cluster, storage) (quorate_storage_unavailable) > 0
        for: 15m
        labels: {severity: warning, subject: backups}
        annotations:
          summary: Storage {{ $labels.storage }} is not available
          description: >-
            Number of nodes without access to storage {{ $labels.storage }}: {{ $value }}. Guests with disks there cannot start, and backups to it fail.
            First step: Check that the server of the storage runs. On a node, `pvesm status` prints the error.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageUnavailable.md

      # A backup task of a node has failed, and its guests have not been saved since.
      - alert: BackupFailed
        expr: max by (cluster, node) (quorate_node_backup_failed) == 1
        for: 0s
        keep_firing_for: 2m
        labels: {severity: warning, subject: backups}
        annotations:
          summary: A backup on node {{ $labels.node }} failed
          description: >-
            Some of its guests may have no new backup.
            First step: Open the log of the task (node > Task History). It shows the error of each guest.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/BackupFailed.md

  - name: quorate-core-missing-data
    interval: 15s
    rules:
      # No exporter of a cluster answers. A job counts as Quorate's if it has delivered pve_cluster_quorum in the last day.
      # A target that has vanished counts as down for a day, so silence this alert if you remove a cluster. That does not
      # apply if it answers with other labels, or if it had no label cluster and any exporter answers.
      # An exporter with only a token counts as down if none of its URLs works.
      - alert: ClusterUnreachable
        expr: |
          max by (cluster) (quorate_remote_up or up and on (job) last_over_time(pve_cluster_quorum[1d])
            or 0 * last_over_time(pve_cluster_quorum{cluster!=""}[1d]) unless on (instance) pve_cluster_quorum
            or 0 * last_over_time(pve_cluster_quorum[1d]) unless on () pve_cluster_quorum) == 0
        for: 2m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: No node of the cluster answers
          description: >-
            The nodes are off, or Prometheus cannot reach their exporters. The state of the guests is unknown.
            With only an API token, the token or a certificate can also be the cause: see the log of the exporter.
            First step: Try to reach the nodes another way: the web interface of Proxmox VE, SSH, IPMI.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterUnreachable.md

      # None of the exporters that answer can read Ceph's monitors. The election of a new leader takes up to 30 s.
      - alert: CephMonitorsUnreachable
        expr: max by (cluster) (quorate_source_up{source="ceph"}) == 0
        for: 1m
        keep_firing_for: 2m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Ceph monitors do not answer or have no quorum
          description: >-
            Guests with disks in Ceph can hang.
            First step: Run `ceph -s`. If it hangs, start the monitors. If it works, run `quorate check` where the exporter runs.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonitorsUnreachable.md

      # An exporter does not answer, while another one of the same cluster does.
      - alert: QuorateDown
        expr: group by (cluster, instance) (up == 0 and on (cluster, job) quorate_source_up)
        for: 15m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: The exporter at {{ $labels.instance }} does not answer
          description: >-
            Most alerts about the guests of its node cannot fire.
            First step: On the node, run `systemctl restart quorate`, or `quorate setup` if the node is new. This does not affect guests.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateDown.md

      # One or more exporters answer, but cannot read a source, such as corosync, the API of Proxmox VE or Ceph's manager.
      - alert: QuorateSourceDown
        expr: group by (cluster, source) (quorate_source_up == 0)
        for: 5m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: An exporter gets no data from {{ $labels.source }}
          description: >-
            Alerts that need this data cannot fire. The query `quorate_source_up == 0` shows the nodes.
            First step: Run `quorate check` where the exporter runs. It shows the reason, and the command that repairs it.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateSourceDown.md

      # A node is online, but its pvestatd has sent nothing for 5 minutes. The web interface shows grey question marks.
      - alert: NodeStatusUnknown
        expr: max by (cluster, node) (quorate_node_status_unknown) == 1
        for: 2m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: pvestatd on node {{ $labels.node }} reports nothing
          description: >-
            pvestatd on {{ $labels.node }} is dead, or waits for a storage. Alerts about the storages of this node cannot fire.
            First step: Run `pvesm status` on the node. If it hangs, repair that storage. Otherwise run `systemctl restart pvestatd`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeStatusUnknown.md

      # The API token of the exporter expires within a week.
      - alert: QuorateTokenExpires
        expr: min by (cluster) (last_over_time(quorate_pve_token_expiry_timestamp_seconds[3m])) - time() < 7 * 86400
        for: 0s
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: The API token of the exporter expires soon
          description: >-
            The token expires in {{ $value | humanizeDuration }}. After that, alerts about guests, storages and HA cannot fire.
            First step: On a node, run `pveum user token modify USER NAME --expire 0`. With the package, run `quorate setup`.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateTokenExpires.md

      # Several clusters or standalone nodes have the same label cluster, or none. The first two lines count them. The last one
      # finds clusters of the same name: there are more exporters than a cluster has nodes.
      - alert: QuorateClustersMixed
        expr: |
          count by (cluster) (group by (cluster, id) (pve_cluster_info and on (job) quorate_source_up)
            or (pve_cluster_quorum == 1 unless on (cluster, instance) (quorate_source_up{source="corosync"} or pve_cluster_info))) > 1
          or count by (cluster) (pve_cluster_quorum) > max by (cluster) (count by (cluster, instance) (corosync_member_up))
        for: 5m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: Prometheus treats several clusters as one, or scrapes a node twice
          description: >-
            The quorum of one cluster or standalone node can hide the loss of quorum in another.
            First step: Keep one target for each node, and add `labels: {cluster: NAME}` to the targets of each cluster.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateClustersMixed.md

      # Prometheus has no data from any exporter: the scrape job is missing or wrong, or none of its targets answers.
      - alert: QuorateNoTargets
        expr: absent(pve_cluster_quorum) and absent(quorate_remote_up)
        for: 10m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: Prometheus gets no metrics of Quorate
          description: >-
            No cluster is monitored.
            First step: Check the scrape job on the page Targets of Prometheus.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateNoTargets.md
