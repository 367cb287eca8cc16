# The core alerts of Quorate, for Prometheus 2.42 or newer. Copy this file, add it to rule_files, and change what you like.
#
# Scrape the exporter of each node every 15 s, all in one job of any name that has no other targets. If you have several clusters,
# give their targets the label "cluster". A standalone node counts as a cluster. Do not give the targets a label "node".
#
# Load either this file or the full set of rules, not both. These rules are simpler than the full set:
# - One fault can fire two or more true alerts, such as NodeDown and CephOSDDown.
# - An alert ends when its data ends, so "resolved" does not prove a repair. ClusterQuorumLost or an alert of the last
#   group then says that data is missing.
# - A gap in the data, as in a restart of an exporter, starts the wait ("for") again.
#
# Several exporters report the same fault. "by (cluster, ...)" makes one alert of their reports.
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
          description: These nodes cannot start guests. Those with active HA guests reset themselves.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumLost.md

      # The vote of a node or of the quorum device is missing, and one more failure can end the quorum.
      - alert: ClusterQuorumAtRisk
        expr: group by (cluster) (corosync_quorum_at_risk == 1 and corosync_total_votes < corosync_configured_votes)
        for: 15m
        labels: {severity: warning, subject: quorum}
        annotations:
          summary: The cluster can lose quorum with the next failure
          description: A node or the quorum device does not vote. Do not reboot another node.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumAtRisk.md

      # The nodes with quorum have lost a node, and it was not shut down (for that, quorate_node_failed is 0).
      # Or the exporter of a node answers, but its corosync does not.
      - alert: NodeDown
        expr: |
          group by (cluster, node) (corosync_member_up == 0 and on (cluster, instance) corosync_quorate == 1)
            unless max by (cluster, node) (quorate_node_failed) == 0
          or group by (cluster, node) (quorate_node_info and on (cluster, instance) (pve_cluster_quorum == 0 unless corosync_quorate))
        for: 1m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: Node {{ $labels.node }} is offline in the cluster
          description: It has failed or is cut off, or its corosync does not work. Its guests may be off.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

      # The service pve-cluster (pmxcfs) of a node is dead or hangs. Corosync can still count that node as a member.
      - alert: NodeClusterServiceDown
        expr: max by (cluster, node) (quorate_node_pmxcfs_down) == 1
        for: 30s
        keep_firing_for: 2m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: pve-cluster does not work on node {{ $labels.node }}
          description: The node cannot start guests. If it has active HA guests, it resets itself.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClusterServiceDown.md

      # A node left the cluster in an orderly way, as in a shutdown or a reboot, and has not joined again.
      - alert: NodeNotBack
        expr: max by (cluster, node) (quorate_node_failed and on (cluster, instance) corosync_quorate == 1) == 0
        for: 15m
        labels: {severity: warning, subject: quorum}
        annotations:
          summary: Node {{ $labels.node }} has left the cluster and is not back
          description: It was shut down, or its corosync was stopped. Guests that stayed on it may be off.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeNotBack.md

      # A corosync link between two nodes is down, while another link between them works.
      - alert: CorosyncLinkDown
        expr: group by (cluster, link) (corosync_link_connected == 0 and on (cluster, instance, peer) corosync_link_connected == 1)
        for: 1m
        labels: {severity: warning, subject: links}
        annotations:
          summary: Corosync link {{ $labels.link }} is down between some nodes
          description: They use another link. The query `corosync_link_connected == 0` shows the nodes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkDown.md

  - name: quorate-core-ceph
    interval: 15s
    rules:
      # A monitor is not in the quorum of Ceph's monitors.
      - alert: CephMonDown
        expr: group by (cluster, ceph_daemon) (ceph_mon_quorum_status == 0)
        for: 15m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Ceph monitor {{ $labels.ceph_daemon }} is not in quorum
          description: Ceph stops if it loses half of its monitors.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonDown.md

      # An OSD is down, also if Ceph has marked it out.
      - alert: CephOSDDown
        expr: group by (cluster, ceph_daemon) (ceph_osd_up == 0)
        for: 15m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Ceph daemon {{ $labels.ceph_daemon }} is down
          description: Its copies of the data are not available. `ceph osd tree down` shows its node.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDown.md

      # Some placement groups (PGs) are not active, or are stale: no OSD reports on them. A few seconds of that are normal.
      - alert: CephPGsInactive
        expr: sum by (cluster) (max by (cluster, pool_id) ((ceph_pg_total - ceph_pg_active) > ceph_pg_stale or ceph_pg_stale)) > 0
        for: 1m
        keep_firing_for: 2m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Guests cannot read or write some of the data in Ceph
          description: 'Number of inactive PGs: {{ $value }}. A guest hangs when it uses one of them.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsInactive.md

      # Some PGs lack a copy of their data. Ceph calls them degraded, or only undersized if they are empty.
      - alert: CephPGsDegraded
        expr: sum by (cluster) (max by (cluster, pool_id) (ceph_pg_degraded > ceph_pg_undersized or ceph_pg_undersized)) > 0
        for: 20m
        keep_firing_for: 2m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Placement groups in Ceph are degraded
          description: 'Number of PGs that lack a copy: {{ $value }}. Do not stop another OSD or node.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDegraded.md

      # An OSD is above one of Ceph's limits for used space. By default, the lowest one is 85 %.
      - alert: CephOSDNearFull
        expr: group by (cluster) (ceph_health_detail{name=~"OSD_NEARFULL|OSD_BACKFILLFULL|OSD_FULL"} == 1)
        for: 5m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: An OSD is full or nearly full
          description: Ceph refuses writes when one OSD is full. `ceph osd df` shows the used space.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDNearFull.md

      # A health check of Ceph reports an error, such as OSD_FULL, and is not muted. Checks for insecure keys do not count.
      - alert: CephHealthError
        expr: |
          group by (cluster, name) (ceph_health_detail{severity="HEALTH_ERR", name!~"AUTH_INSECURE_.+"} == 1)
            unless on (cluster, name) quorate_ceph_health_muted
        for: 1m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Ceph reports the error {{ $labels.name }}
          description: Data can be blocked or damaged. `ceph health detail` shows the cause.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephHealthError.md

      # A health check of Ceph reports a warning, such as SLOW_OPS, and is not muted. The last line leaves out what the rules above report.
      - alert: CephHealthWarning
        expr: |
          group by (cluster, name) (ceph_health_detail{severity="HEALTH_WARN"} == 1)
            unless on (cluster, name) quorate_ceph_health_muted
            unless on (cluster, name) ceph_health_detail{name=~"(MON|OSD|OSD_HOST)_DOWN|PG_(AVAILABILITY|DEGRADED)|.+_(NEAR|BACKFILL)FULL"}
        for: 15m
        labels: {severity: warning, subject: ceph}
        annotations:
          summary: Ceph reports the warning {{ $labels.name }}
          description: Run `ceph health detail` for the cause, or `ceph health mute {{ $labels.name }}` to accept it.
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
          description: If a node fails now, its HA guests do not start on another node.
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
          summary: Failover of {{ $labels.id }} from {{ $labels.node }} failed
          description: HA has not started the guest on another node. `ha-manager status` shows its state.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

      # A guest is off, but no task has stopped it. It counts if it is under HA, has "Start at boot", was killed for lack of memory,
      # or ran when its node failed and that node is back. Left out are guests with the tag no-alert, and those that may wait
      # for their turn to start: their node has booted less than 15 minutes ago, and still runs a task, such as "Start all".
      # If pvestatd is dead, other nodes have an old status of a guest. So a guest whose process runs is left out too.
      - alert: GuestDown
        expr: |
          group by (cluster, id, name) (quorate_guest_off_timestamp_seconds{cause=~"ha|onboot|oom_kill|interrupted"} > 0
            unless on (cluster, id) (pve_guest_info{tags=~"(.*;)?no-alert(;.*)?"} or quorate_guest_process_up == 1)
            unless on (cluster, node) (time() - quorate_boot_timestamp_seconds < 900 and on (cluster, node) quorate_guest_tasks_running > 0))
        for: 3m
        keep_firing_for: 2m
        labels: {severity: critical, subject: guests}
        annotations:
          summary: Guest {{ $labels.id }} ({{ $labels.name }}) does not run
          description: It should run, and no task has stopped it.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

      # Running guests have a disk on a storage that does not work on their node.
      - alert: GuestStorageLost
        expr: count by (cluster) (quorate_guest_affected_info{effect="storage"})
        for: 3m
        keep_firing_for: 2m
        labels: {severity: critical, subject: backups}
        annotations:
          summary: Running guests have lost a storage
          description: 'Number of guests that can hang: {{ $value }}. The query `quorate_guest_affected_info` shows them and their nodes.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStorageLost.md

      # QEMU has halted a VM without a request, as after an error of its disk. Or QEMU has not answered for 10 minutes.
      - alert: VMStoppedByError
        expr: group by (cluster, vmid, status) (qemu_vm_halted{status!~"paused|suspended|debug"} or qemu_vm_silent_seconds > 600)
        for: 30s
        keep_firing_for: 2m
        labels: {severity: critical, subject: migration}
        annotations:
          summary: VM {{ $labels.vmid }} was stopped by an error, or hangs
          description: QEMU {{ with $labels.status }}reports the status {{ . }}{{ else }}does not answer{{ end }}.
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
          description: Check that it does not run on another node before you resume it.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMPausedAfterMigration.md

      # A running live migration has made no progress for most of the last 90 s.
      - alert: MigrationNotConverging
        expr: group by (cluster, vmid) (qemu_migration_active == 1 and avg_over_time(qemu_migration_converging[90s]) < 0.5)
        for: 5m
        labels: {severity: warning, subject: migration}
        annotations:
          summary: The migration of VM {{ $labels.vmid }} makes no progress
          description: The VM changes its memory as fast as QEMU sends it, or nothing is sent.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationNotConverging.md

  - name: quorate-core-missing-data
    interval: 15s
    rules:
      # No exporter of a cluster answers. A job counts as Quorate's if it has delivered pve_cluster_quorum in the last day.
      - alert: ClusterUnreachable
        expr: max by (cluster) (up and on (job) last_over_time(pve_cluster_quorum[1d])) == 0
        for: 2m
        labels: {severity: critical, subject: quorum}
        annotations:
          summary: No node of the cluster answers
          description: The nodes are off, or Prometheus cannot reach their exporters. The state of the guests is unknown.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterUnreachable.md

      # None of the exporters that answer can read Ceph's monitors. The election of a new leader takes up to 30 s.
      - alert: CephMonitorsUnreachable
        expr: max by (cluster) (quorate_source_up{source="ceph"}) == 0
        for: 1m
        labels: {severity: critical, subject: ceph}
        annotations:
          summary: Ceph monitors do not answer or have no quorum
          description: Guests with disks in Ceph can hang. If `ceph -s` works, check the Ceph key of the exporters.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonitorsUnreachable.md

      # An exporter does not answer, while another one of the same cluster does.
      - alert: QuorateDown
        expr: group by (cluster, instance) (up == 0 and on (cluster, job) quorate_source_up)
        for: 15m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: The exporter at {{ $labels.instance }} does not answer
          description: Most alerts about the guests of its node cannot fire.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateDown.md

      # One or more exporters answer, but cannot read a source, such as corosync, the API of Proxmox VE or Ceph's manager.
      - alert: QuorateSourceDown
        expr: group by (cluster, source) (quorate_source_up == 0)
        for: 5m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: An exporter gets no data from {{ $labels.source }}
          description: Alerts that need this data cannot fire. The query `quorate_source_up == 0` shows the nodes.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateSourceDown.md

      # Prometheus has no data from any exporter: the scrape job is missing or wrong, or none of its targets answers.
      - alert: QuorateNoTargets
        expr: absent(pve_cluster_quorum)
        for: 10m
        labels: {severity: warning, subject: exporter}
        annotations:
          summary: Prometheus gets no metrics of Quorate
          description: No cluster is monitored. Check the scrape job on the page Targets of Prometheus.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateNoTargets.md
