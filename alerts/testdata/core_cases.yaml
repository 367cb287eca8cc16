# The tests of core.yaml. Each case plays at least 25 minutes of a cluster with three nodes in promtool.
#
# series: "12 SERIES = VALUE" says that the exporters of pve1 and pve2 report a series. It replaces the healthy one.
#         VALUE is a constant, or has the notation of promtool, with a step of 15 s.
#         The real code of the exporter adds its judgements, such as quorate_osd_down. It restarts without memory while up is 0.
# gone:   the nodes whose exporters answer only the first scrape.
# fires:  each alert that fires, with its labels and the time at which it begins. No other alert may fire.
#         A wait of an hour or more is played as 20 minutes.
# lasts:  a time until which no alert that has begun may end.
# ends:   a time at which no alert is pending or fires any more.
# brief:  the faults do not last. Without this, "lasts" or "ends", each alert also gets two gaps of a minute in all data.
# alone:  the case does not run beside a second cluster with the same addresses.
# remote: the cluster has one exporter with only a token, whose healthy series are those below "remote".
healthy:
  - 123 up = 1
  - 123 pve_cluster_quorum = 1
  - 123 corosync_quorate = 1
  - 123 quorate_quorum_at_risk = 0
  - 123 corosync_member_up{node="pve1"} = 1
  - 123 corosync_member_up{node="pve2"} = 1
  - 123 corosync_member_up{node="pve3"} = 1
  - 12 corosync_link_connected{peer="pve3", link="0"} = 1
  - 12 corosync_link_connected{peer="pve3", link="1"} = 1
  - 3 quorate_node_info{node="pve3"} = 1
  - 123 quorate_source_up{source="corosync"} = 1
  - 123 pve_cluster_info{id="cluster/lab"} = 1
  - 3 quorate_node_pmxcfs_down{node="pve3"} = 0
  - 123 quorate_source_up{source="ceph"} = 1
  - 123 ceph_mon_quorum_status{ceph_daemon="mon.pve3"} = 1
  - 123 ceph_osd_up{ceph_daemon="osd.2"} = 1
  - 123 ceph_pg_total{pool_id="1"} = 128
  - 123 ceph_pg_active{pool_id="1"} = 128
  - 123 ceph_pg_stale{pool_id="1"} = 0
  - 123 ceph_pg_degraded{pool_id="1"} = 0
  - 123 ceph_pg_undersized{pool_id="1"} = 0
  - 123 quorate_ha_condition_seconds{condition="manager"} = 0

remote:
  - 1 up = 1
  - 1 quorate_remote_up = 1
  - 1 quorate_source_up{source="pve"} = 1
  - 1 pve_cluster_quorum = 1
  - 1 pve_cluster_info{id="cluster/lab"} = 1
  - 1 quorate_remote_node_up{node="pve3"} = 1
  - 1 quorate_source_up{source="ceph"} = 1
  - 1 ceph_osd_up{ceph_daemon="osd.2"} = 1
  - 1 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1

# In each case, another job has these series of another cluster.
foreign:
  - ceph_mon_quorum_status{ceph_daemon="mon.a"} = 0
  - ceph_osd_up{ceph_daemon="osd.2"} = 0
  - ceph_osd_metadata{ceph_daemon="osd.2", hostname="worker1"} = 1
  - ceph_pg_stale{pool_id="1"} = 4
  - ceph_pg_undersized{pool_id="1"} = 4
  - ceph_health_detail{name="OSD_FULL", severity="HEALTH_ERR"} = 1
  - ceph_health_detail{name="SLOW_OPS", severity="HEALTH_WARN"} = 1
  - pve_cluster_info{id="cluster/other"} = 1
  - pve_guest_info{id="qemu/100", tags="no-alert"} = 1
  - pve_storage_info{id="storage/pve1/other", node="pve1", storage="other", content="images"} = 1
  - pve_storage_info{id="storage/pve1/thick", node="pve1", storage="thick", content="images"} = 1
  - pve_disk_usage_bytes{id="storage/pve1/other"} = 100
  - pve_disk_size_bytes{id="storage/pve1/other"} = 100

cases:
  - name: no node has quorum
    series:
      - 123 pve_cluster_quorum = 1+0x3 0+0x240
      - 123 corosync_quorate = 1+0x3 0+0x240
      - 12 corosync_member_up{node="pve3"} = 1+0x3 0+0x240
    fires:
      ClusterQuorumLost: 1m

  - name: the nodes with quorum have one slow read, while another node has no quorum
    series:
      - 12 pve_cluster_quorum = 1+0x3 stale 1+0x240
      - 3 pve_cluster_quorum = 0

  - name: two nodes fail, and their last quorum does not count
    gone: [1, 2]
    series:
      - 3 pve_cluster_quorum = 1 0+0x240
    fires:
      ClusterQuorumLost: 15s
      QuorateDown{instance="pve1:9921", node="pve1"}: 15m15s
      QuorateDown{instance="pve2:9921", node="pve2"}: 15m15s

  - name: a node without quorum has old values, and has lost all others
    series:
      - 3 pve_cluster_quorum = 0
      - 3 corosync_quorate = 0
      - 3 corosync_member_up{node="pve1"} = 0
      - 3 quorate_node_failed{node="pve1"} = 0
      - 3 pve_up{id="qemu/100"} = 0
      - 3 pve_ha_state{id="qemu/100", state="error"} = 1
      - 12 corosync_member_up{node="pve3"} = 0
      - 12 quorate_node_failed{node="pve3"} = 1
      - 12 corosync_link_connected{peer="pve3", link="0"} = 0
      - 12 corosync_link_connected{peer="pve3", link="1"} = 0
    fires:
      NodeDown{node="pve3"}: 30s

  - name: a node is lost, and no exporter has seen how
    gone: [3]
    series:
      - 12 corosync_member_up{node="pve3"} = 0
      - 12 quorate_quorum_at_risk = 1
      - 12 ceph_mon_quorum_status{ceph_daemon="mon.pve3"} = 0
      - 12 ceph_osd_up{ceph_daemon="osd.2"} = 1 0x240
      - 12 ceph_pg_degraded{pool_id="1"} = 128
      - 12 ceph_health_detail{name="OSD_HOST_DOWN", severity="HEALTH_WARN"} = 1
      - 12 ceph_health_detail{name="PG_DEGRADED", severity="HEALTH_WARN"} = 1
    fires:
      NodeDown{node="pve3"}: 30s
      ClusterQuorumAtRisk: 15m
      CephMonDown{ceph_daemon="mon.pve3", node="pve3"}: 15m
      CephOSDDown{ceph_daemon="osd.2", node="unknown"}: 5m45s
      QuorateDown{instance="pve3:9921", node="pve3"}: 15m15s
      CephPGsDegraded: 20m

  - name: a node reboots for 5 minutes, and its corosync does not start
    series:
      - 12 corosync_member_up{node="pve3"} = 0
      - 12 quorate_node_failed{node="pve3"} = 0
      - 3 quorate_source_up{source="corosync"} = _x20 0+0x240
      - 3 pve_cluster_quorum = _x20 0+0x240
      - 3 corosync_quorate = _x240
    fires:
      NodeDown{node="pve3"}: 6m
      QuorateSourceDown{source="corosync"}: 10m
      NodeNotBack{node="pve3"}: 15m
    lasts: 25m

  - name: an exporter cannot load a library of corosync
    series:
      - 3 quorate_source_up{source="corosync"} = 0
      - 3 pve_cluster_quorum = _x240
      - 3 corosync_quorate = _x240
    fires:
      QuorateSourceDown{source="corosync"}: 5m

  - name: a node has corosync but no pve-cluster
    series:
      - 123 quorate_node_pmxcfs_down{node="pve3"} = 1
    fires:
      NodeClusterServiceDown{node="pve3"}: 30s

  - name: one link of a node is down, and it cannot read Ceph
    series:
      - 12 corosync_link_connected{peer="pve3", link="1"} = 0
      - 3 corosync_link_connected{peer="pve1", link="1"} = 0
      - 3 corosync_link_connected{peer="pve1", link="0"} = 1
      - 3 quorate_source_up{source="ceph"} = 0
    fires:
      CorosyncLinkDown{link="1"}: 1m
      QuorateSourceDown{source="ceph"}: 5m

  - name: PGs of two pools are inactive or undersized, and an OSD is full
    series:
      - 123 ceph_pg_active{pool_id="1"} = 100
      - 123 ceph_pg_undersized{pool_id="1"} = 28
      - 123 ceph_pg_total{pool_id="2"} = 1
      - 123 ceph_pg_active{pool_id="2"} = 0
      - 123 ceph_health_detail{name="OSD_FULL", severity="HEALTH_ERR"} = 1
      - 123 ceph_health_detail{name="OSD_NEARFULL", severity="HEALTH_WARN"} = 1
      - 123 ceph_health_detail{name="SLOW_OPS", severity="HEALTH_WARN"} = 1
    fires:
      CephPGsInactive: 30s
      CephHealthError{name="OSD_FULL"}: 1m
      CephOSDNearFull: 5m
      CephHealthWarning{name="SLOW_OPS"}: 15m
      CephPGsDegraded: 20m

  - name: all OSDs of some PGs fail at once, so that these are stale and still count as active
    series:
      - 123 ceph_pg_stale{pool_id="1"} = 4
      - 123 ceph_health_detail{name="PG_AVAILABILITY", severity="HEALTH_WARN"} = 1
    fires:
      CephPGsInactive: 30s

  - name: the monitors do not answer
    series:
      - 123 quorate_source_up{source="ceph"} = 1 1 1 1 0+0x240
    fires:
      CephMonitorsUnreachable: 2m30s
      QuorateSourceDown{source="ceph"}: 6m

  - name: one failover hangs, one ends in an error, and the manager is dead
    series:
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = 15+15x240
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/101", node="pve3"} = 15+15x240
      - 12 quorate_ha_condition_seconds{condition="error", id="qemu/101"} = _x12 1+15x240
      - 12 quorate_ha_condition_seconds{condition="manager"} = 0+15x240
    fires:
      HAFailoverFailed{id="qemu/100", node="pve3"}: 5m15s
      HAFailoverFailed{id="qemu/101", node="pve3"}: 3m
      HAManagerDead: 3m

  - name: a failed failover is one alert, also if one exporter does not know the lost node
    series:
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = 15+15x240
      - 123 quorate_ha_condition_seconds{condition="error", id="qemu/100"} = _x12 1+15x240
      - 123 quorate_guest_off_timestamp_seconds{id="qemu/100", name="db", node="pve1", cause="ha"} = _x9 1x240
      # Its start hangs.
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/101", node="pve3"} = 15+15x240
      - 12 quorate_guest_off_timestamp_seconds{id="qemu/101", name="web", node="pve1", cause="ha"} = _x9 1x240
    brief: true
    fires:
      HAFailoverFailed{id="qemu/100", node="pve3"}: 3m
      HAFailoverFailed{id="qemu/101", node="pve3"}: 5m15s

  - name: a failover that never counts as failed does not hide its guest
    brief: true
    series:
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = 1
      - 12 quorate_guest_off_timestamp_seconds{id="qemu/100", name="db", node="pve1", cause="ha"} = 1
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/101", node="pve3"} = 15+15x19 15+15x19 15+15x19 15+15x19 15+15x19 15+15x19
      - 12 quorate_guest_off_timestamp_seconds{id="qemu/101", name="web", node="pve1", cause="ha"} = 1
    fires:
      GuestDown{id="qemu/100", name="db"}: 3m
      GuestDown{id="qemu/101", name="web"}: 11m45s

  - name: a guest that is down stays so when its node is lost
    series:
      - 12 quorate_guest_off_timestamp_seconds{id="qemu/100", name="db", node="pve3", cause="ha"} = 1
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = _x20 15+15x240
    fires:
      GuestDown{id="qemu/100", name="db"}: 3m
      HAFailoverFailed{id="qemu/100", node="pve3"}: 10m15s
    lasts: 25m

  - name: guests are off
    series:
      - 123 quorate_guest_off_timestamp_seconds{id="qemu/100", name="db", node="pve1", cause="ha"} = 1
      - 123 quorate_ha_condition_seconds{condition="error", id="qemu/100"} = 1+15x240
      - 1 quorate_guest_off_timestamp_seconds{id="lxc/101", name="dns", node="pve1", cause="oom_kill"} = 1
      - 2 quorate_guest_off_timestamp_seconds{id="qemu/102", name="ci", node="pve2", cause="interrupted"} = 1
      - 2 quorate_guest_tasks_running{node="pve2", kind="other"} = 0
      - 2 quorate_boot_timestamp_seconds{node="pve2"} = 0
      - 3 quorate_guest_off_timestamp_seconds{id="qemu/103", name="web", node="pve3", cause="onboot"} = 1
      - 3 quorate_guest_tasks_running{node="pve3", kind="other"} = 1
      - 3 quorate_boot_timestamp_seconds{node="pve3"} = 0
    fires:
      GuestDown{id="qemu/100", name="db"}: 3m
      GuestDown{id="lxc/101", name="dns"}: 3m
      GuestDown{id="qemu/102", name="ci"}: 3m
      GuestDown{id="qemu/103", name="web"}: 17m45s

  - name: a guest has started on a node without pvestatd
    series:
      - 12 quorate_guest_off_timestamp_seconds{id="qemu/100", name="db", node="pve3", cause="ha"} = 1
      - 3 quorate_guest_process_up{id="qemu/100", name="db", node="pve3"} = 1

  - name: guests hang
    series:
      - 1 quorate_guest_affected_info{id="qemu/100", node="pve1", effect="storage"} = 1
      - 2 quorate_guest_affected_info{id="qemu/102", node="pve2", effect="storage"} = 1
      - 1 qemu_vm_halted{vmid="100", status="io-error"} = 1
      - 1 qemu_vm_silent_seconds{vmid="101"} = 15+15x240
      - 2 qemu_paused_after_migration_seconds{vmid="102"} = 0+15x240
      - 2 qemu_migration_active{vmid="103"} = 1
      - 2 qemu_migration_converging{vmid="103"} = 0+0x10 1 0+0x240
    fires:
      GuestStorageLost: 3m
      VMStoppedByError{id="qemu/100", vmid="100", status="io-error"}: 30s
      VMStoppedByError{id="qemu/101", vmid="101"}: 10m30s
      VMPausedAfterMigration{id="qemu/102", vmid="102"}: 45s
      MigrationNotConverging{id="qemu/103", vmid="103"}: 3m

  - name: no exporter answers
    gone: [1, 2, 3]
    fires:
      ClusterUnreachable: 2m15s
      QuorateNoTargets: 10m15s

  - name: states that need no alert
    series:
      # pve-cluster restarts, and PGs peer.
      - 123 quorate_node_pmxcfs_down{node="pve3"} = 0 1 1 0+0x240
      - 123 ceph_pg_active{pool_id="1"} = 128 90 90 128+0x240
      # Health checks are over, muted, or about keys.
      - 123 ceph_health_detail{name="OSD_FULL", severity="HEALTH_ERR"} = 0
      - 123 ceph_health_detail{name="PG_DAMAGED", severity="HEALTH_ERR"} = 1
      - 123 quorate_ceph_health_muted{name="PG_DAMAGED"} = 1
      - 123 ceph_health_detail{name="RECENT_CRASH", severity="HEALTH_WARN"} = 1
      - 123 quorate_ceph_health_muted{name="RECENT_CRASH"} = 1
      - 123 ceph_health_detail{name="AUTH_INSECURE_SERVICE_TICKETS", severity="HEALTH_ERR"} = 1
      # A failover with a new master succeeds.
      - 12 quorate_ha_condition_seconds{condition="manager"} = 0+15x9 0+0x240
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = 15+15x13 0+0x240
      # Guests run again, were shut down from inside, or have the tag.
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/100", cause="ha"} = 0
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/101", cause="ended"} = 1
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/102", cause="onboot"} = 1
      - 123 pve_guest_info{id="qemu/102", tags="lab;no-alert"} = 1
      # The monitors have their own alert.
      - 1 quorate_guest_affected_info{id="qemu/100", node="pve1", effect="monitors"} = 1
      # A paused VM has migrated.
      - 1 qemu_migration_source_paused_timestamp_seconds{vmid="103"} = 1+0x40 stale
      - 2 qemu_paused_after_migration_seconds{vmid="103"} = 0+15x240
      - 2 qemu_vm_halted{vmid="103", status="paused"} = 1
      # One migration is long, and one makes progress only after 100 s.
      - 1 qemu_migration_active{vmid="104"} = 1
      - 1 qemu_migration_converging{vmid="104"} = 1
      - 1 qemu_migration_active{vmid="105"} = 1
      - 1 qemu_migration_converging{vmid="105"} = 0x6 1x12 0 1 1 1 0 1 1 1 0 0 1x70

  - name: the reset of all nodes does not end a loss of quorum before the next alert fires
    series:
      - 123 pve_cluster_quorum = 0
    gone: [1, 2, 3]
    fires:
      ClusterQuorumLost: 0s
      ClusterUnreachable: 2m15s
      QuorateNoTargets: 10m15s
    lasts: 2m

  - name: a restart of an exporter or of Ceph's manager ends no alert
    series:
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/103", name="web", node="pve1", cause="onboot"} = 1x87 stale _x3 1x10
      - 1 quorate_guest_affected_info{effect="storage"} = 1x87 stale _x3 1x10
      - 1 qemu_vm_halted{vmid="100", status="io-error"} = 1x87 stale _x3 1x10
      - 1 qemu_paused_after_migration_seconds{vmid="101"} = 31x87 stale _x3 31x10
      - 1 quorate_node_pmxcfs_down{node="pve1"} = 1x87 stale _x3 1x10
      - 123 ceph_pg_stale{pool_id="1"} = 1x87 stale _x3 1x10
      - 123 ceph_pg_undersized{pool_id="1"} = 1x87 stale _x3 1x10
    fires:
      VMPausedAfterMigration{id="qemu/101", vmid="101"}: 0s
      VMStoppedByError{id="qemu/100", vmid="100", status="io-error"}: 30s
      NodeClusterServiceDown{node="pve1"}: 30s
      CephPGsInactive: 30s
      GuestDown{id="qemu/103", name="web"}: 3m
      GuestStorageLost: 3m
      CephPGsDegraded: 20m
    lasts: 22m45s

  - name: an OSD of a known host is down, and a module of the manager has failed
    series:
      - 123 ceph_osd_up{ceph_daemon="osd.2"} = 0
      - 123 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1
      - 123 ceph_health_detail{name="MGR_MODULE_ERROR", severity="HEALTH_ERR"} = 1
    fires:
      CephOSDDown{ceph_daemon="osd.2", hostname="pve3", node="pve3"}: 4m30s
      CephHealthWarning{name="MGR_MODULE_ERROR"}: 15m

  - name: the reset of the last node does not end the alert about the monitors
    series:
      - 123 quorate_source_up{source="ceph"} = 0x7 stale _x2 0x7 1x90
    fires:
      CephMonitorsUnreachable: 1m30s
    lasts: 2m30s

  - name: one node is reset twice, and another one was reset an hour ago
    series:
      - 1 quorate_unexpected_boot_uptime_seconds{node="pve1", reason="ha_watchdog", boot="7"} = _x4 45+15x11 stale
      - 1 quorate_unexpected_boot_uptime_seconds{node="pve1", reason="ha_watchdog", boot="8"} = _x20 45+15x220
      - 2 quorate_unexpected_boot_uptime_seconds{node="pve2", reason="panic", boot="9"} = 3600+15x240
    fires:
      NodeRebootedUnexpectedly{node="pve1", reason="ha_watchdog", boot="7"}: 1m
      NodeRebootedUnexpectedly{node="pve1", reason="ha_watchdog", boot="8"}: 5m
    lasts: 25m

  - name: the hour of a reset ends, although a dead exporter has an old uptime
    series:
      - 1 quorate_unexpected_boot_uptime_seconds{node="pve1", reason="unknown", boot="7"} = 3000+15x240
      - 2 quorate_unexpected_boot_uptime_seconds{node="pve1", reason="unknown", boot="7"} = 3000+15x3 stale
    fires:
      NodeRebootedUnexpectedly{node="pve1", reason="unknown", boot="7"}: 0s
    ends: 10m

  - name: a migration that was recorded with QEMU 10, and whose end Proxmox VE forced at 5m20s
    brief: true
    series:
      - 3 qemu_migration_active{vmid="202"} = 1x21 stale
      - 3 qemu_migration_converging{vmid="202"} = _x3 0 0 0 0 1 0 0 1 1 1 0 0 1 0 0 0 1 1 0 stale
      - 3 qemu_migration_longest_pause_seconds{vmid="202"} = _x23 21.2x40 stale
    fires:
      MigrationNotConverging{id="qemu/202", vmid="202"}: 3m45s
      MigrationLongPause{id="qemu/202", vmid="202"}: 6m15s

  - name: migrations and a backup fail, one pause is normal, one is long, and one VM was paused before
    series:
      - 1 quorate_guest_migration_failed_timestamp_seconds{node="pve1", id="qemu/100"} = 1
      - 1 quorate_guest_migration_failed_target_info{node="pve1", id="qemu/100", target="pve2"} = 1
      - 1 quorate_guest_migration_failed_timestamp_seconds{node="pve1", id="lxc/101"} = 1
      - 1 qemu_migration_longest_pause_seconds{vmid="102"} = 1.2
      - 2 qemu_migration_longest_pause_seconds{vmid="104"} = 8
      - 2 qemu_migration_longest_pause_seconds{vmid="103"} = 20
      - 1 qemu_migration_source_paused_timestamp_seconds{vmid="103"} = 1
      - 1 quorate_node_backup_failed{node="pve1"} = 0
      - 2 quorate_node_backup_failed{node="pve2"} = 1
      - 3 quorate_node_backup_failed{node="pve3"} = 1
      - 3 quorate_guest_backup_failed{node="pve3", id="qemu/105", storage="a"} = 1
      - 3 quorate_guest_backup_failed{node="pve3", id="lxc/106", storage="a"} = _x40 1x200
      - 123 pve_guest_info{id="lxc/106", name="dns"} = 1
    fires:
      BackupFailed{node="pve3", id="qemu/105"}: 0s
      BackupFailed{node="pve3", id="lxc/106", name="dns"}: 10m
      HAMigrationFailed{node="pve1", id="qemu/100", target="pve2"}: 0s
      HAMigrationFailed{node="pve1", id="lxc/101"}: 0s
      BackupFailed{node="pve2"}: 0s
      MigrationLongPause{id="qemu/104", vmid="104"}: 30s

  - name: a local and a shared storage fill up, and thick LVM is fully assigned
    series:
      - 12 pve_storage_info{id="storage/pve3/thin", node="pve3", storage="thin", plugintype="lvmthin", content="images,rootdir"} = 1
      - 12 pve_storage_shared{id="storage/pve3/thin"} = 0
      - 12 pve_disk_usage_bytes{id="storage/pve3/thin"} = 90x3 91x55 98x3 99x50
      - 12 pve_disk_size_bytes{id="storage/pve3/thin"} = 100
      - 12 pve_storage_info{id="storage/pve1/nas", node="pve1", storage="nas", plugintype="nfs", content="backup"} = 1
      - 12 pve_storage_shared{id="storage/pve1/nas"} = 1
      - 12 pve_disk_usage_bytes{id="storage/pve1/nas"} = 99
      - 12 pve_disk_size_bytes{id="storage/pve1/nas"} = 100
      - 12 pve_storage_info{id="storage/pve2/nas", node="pve2", storage="nas", plugintype="nfs", content="backup"} = 1
      - 12 pve_storage_shared{id="storage/pve2/nas"} = 1
      - 12 pve_disk_usage_bytes{id="storage/pve2/nas"} = 99
      - 12 pve_disk_size_bytes{id="storage/pve2/nas"} = 100
      - 12 pve_storage_info{id="storage/pve1/thick", node="pve1", storage="thick", plugintype="lvm", content="images"} = 1
      - 12 pve_storage_shared{id="storage/pve1/thick"} = 0
      - 12 pve_disk_usage_bytes{id="storage/pve1/thick"} = 100
      - 12 pve_disk_size_bytes{id="storage/pve1/thick"} = 100
    fires:
      StorageNearFull{storage="nas"}: 15m
      StorageNearFull{node="pve3", storage="thin"}: 16m
      StorageFull{node="pve3", storage="thin"}: 16m15s

  - name: a full root file system is critical, and stands for the directory on it
    series:
      - 12 pve_disk_usage_bytes{id="node/pve2"} = 99
      - 12 pve_disk_size_bytes{id="node/pve2"} = 100
      - 12 pve_storage_info{id="storage/pve2/local", node="pve2", storage="local", plugintype="dir", content="backup,iso,vztmpl"} = 1
      - 12 pve_disk_usage_bytes{id="storage/pve2/local"} = 99
      - 12 pve_disk_size_bytes{id="storage/pve2/local"} = 100
      - 12 pve_disk_usage_bytes{id="node/pve3"} = 88
      - 12 pve_disk_size_bytes{id="node/pve3"} = 100
      - 3 quorate_root_used_ratio{node="pve3"} = 0.93
    fires:
      StorageFull{node="pve2", storage="/"}: 15s
      StorageNearFull{node="pve2", storage="/"}: 15m
      StorageNearFull{node="pve3", storage="/"}: 15m

  - name: memory and space run out
    remote: true
    series:
      - 1 quorate_node_memory_used_ratio{node="pve1"} = 0.85
      - 1 quorate_node_memory_used_ratio{node="pve2"} = 0.97
      - 1 quorate_container_memory_used_ratio{node="pve2", id="lxc/200", name="build"} = 0.99
      - 1 quorate_container_memory_used_ratio{node="pve2", id="lxc/201", name="dns"} = 0.92
      - 1 quorate_container_disk_used_ratio{node="pve2", id="lxc/200", name="build"} = 0.7
      - 1 quorate_container_disk_used_ratio{node="pve2", id="lxc/201", name="dns"} = 1
      - 1 quorate_container_disk_full_ratio{node="pve2", id="lxc/201", name="dns"} = 1
      - 1 quorate_ceph_pool_used_ratio{pool="k8s"} = 0.91
      - 1 quorate_ceph_pool_used_ratio{pool="s3"} = 0.8
    fires:
      NodeMemoryLow{node="pve2"}: 15m
      ContainerMemoryLow{node="pve2", id="lxc/200", name="build"}: 15m
      ContainerDiskNearFull{node="pve2", id="lxc/201", name="dns"}: 15m
      ContainerDiskFull{node="pve2", id="lxc/201", name="dns"}: 5m
      CephPoolNearFull{pool="k8s"}: 15m

  - name: file systems in VMs fill up, guests are stuck, and a clock is wrong
    remote: true
    series:
      - 1 quorate_vm_disk_used_ratio{node="pve2", id="qemu/100", name="mail", mountpoint="/"} = 0.85
      - 1 quorate_vm_disk_used_ratio{node="pve2", id="qemu/100", name="mail", mountpoint="/var"} = 0.99
      - 1 quorate_guest_stuck_seconds{node="pve1", id="qemu/101", name="web", reason="frozen"} = 120
      - 1 quorate_guest_stuck_seconds{node="pve1", id="lxc/200", name="build", reason="lock"} = 7200
      - 1 quorate_node_clock_error_seconds{node="pve1"} = 20
      - 1 quorate_node_clock_error_seconds{node="pve3"} = 600
    fires:
      VMDiskNearFull{id="qemu/100", name="mail", mountpoint="/var"}: 15m
      VMDiskFull{id="qemu/100", name="mail", mountpoint="/var"}: 0s
      GuestStuck{node="pve1", id="qemu/101", name="web", reason="frozen"}: 0s
      GuestStuck{node="pve1", id="lxc/200", name="build", reason="lock"}: 0s
      NodeClockWrong{node="pve3"}: 15m

  - name: values around their thresholds end no alert
    remote: true
    series:
      - 1 quorate_node_memory_used_ratio{node="pve2"} = 0.91x70 0.89x70 0.91x4 0.89x70
      - 1 quorate_container_memory_used_ratio{node="pve2", id="lxc/200", name="build"} = 0.96x70 0.94x70 0.96x4 0.94x70
      - 1 quorate_container_disk_used_ratio{node="pve2", id="lxc/201", name="dns"} = 0.91x70 0.89x70 0.91x4 0.89x70
      - 1 quorate_ceph_pool_used_ratio{pool="k8s"} = 0.86x70 0.84x70 0.86x4 0.84x70
    fires:
      NodeMemoryLow{node="pve2"}: 15m
      ContainerMemoryLow{node="pve2", id="lxc/200", name="build"}: 15m
      ContainerDiskNearFull{node="pve2", id="lxc/201", name="dns"}: 15m
      CephPoolNearFull{pool="k8s"}: 15m
    lasts: 53m

  - name: a container needs all its memory for ten minutes, and is stopped
    remote: true
    series:
      - 1 quorate_container_memory_used_ratio{node="pve2", id="lxc/200", name="build"} = 0.99x40 stale
    ends: 25m

  - name: an HA agent is dead, a guest is in no backup job, and a certificate expires
    series:
      - 123 quorate_ha_condition_seconds{condition="agent", node="pve1"} = 1
      - 123 quorate_ha_condition_seconds{condition="agent", node="pve2"} = 0+15x240
      - 123 quorate_guests_not_backed_up = 1
      - 123 quorate_guest_not_backed_up_info{node="pve1", id="qemu/100", name="db"} = 1
      - 1 quorate_node_certificate_expiry_timestamp_seconds{node="pve1"} = 2592000
      - 3 quorate_node_certificate_expiry_timestamp_seconds{node="pve3"} = 432000
    fires:
      HALRMDead{node="pve2"}: 3m
      GuestNotBackedUp: 20m
      NodeCertificateExpires{node="pve3"}: 15m

  - name: a restarted exporter counts the silence of an HA agent from 0 again
    remote: true
    series:
      - 1 quorate_ha_condition_seconds{condition="agent", node="pve2"} = 0+15x20 stale _x3 1+15x200
    fires:
      HALRMDead{node="pve2"}: 3m
    lasts: 25m

  - name: a standalone node is among the targets, while a node of the cluster is not
    series:
      - 3 pve_cluster_quorum = _x240
      - 4 pve_cluster_quorum = 1
      - 4 up = 1
    fires:
      QuorateClustersMixed: 5m

  - name: a fourth node is no target
    series:
      - 1 quorate_node_info{node="pve1"} = 1
      - 2 quorate_node_info{node="pve2"} = 1
      - 123 corosync_member_up{node="pve4"} = 1
    fires:
      NodeNotMonitored{node="pve4"}: 30m30s

  - name: a fourth node is no target and reboots, while the exporter of another node is dead
    gone: [2]
    series:
      - 1 quorate_node_info{node="pve1"} = 1
      - 2 quorate_node_info{node="pve2"} = 1
      - 13 corosync_member_up{node="pve4"} = 1x127 0x39 1x80
      - 13 quorate_node_failed{node="pve4"} = _x128 0x39 stale
    fires:
      QuorateDown{instance="pve2:9921", node="pve2"}: 15m15s
      NodeNotMonitored{node="pve4"}: 30m30s
    lasts: 50m

  - name: a fourth node becomes a target after 35 minutes
    series:
      - 1 quorate_node_info{node="pve1"} = 1
      - 2 quorate_node_info{node="pve2"} = 1
      - 123 corosync_member_up{node="pve4"} = 1
      - 4 up = _x140 1x100
      - 4 quorate_node_info{node="pve4"} = _x140 1x100
    fires:
      NodeNotMonitored{node="pve4"}: 30m30s
    ends: 37m

  - name: a fourth node is a target, but has no exporter yet
    series:
      - 1 quorate_node_info{node="pve1"} = 1
      - 2 quorate_node_info{node="pve2"} = 1
      - 123 corosync_member_up{node="pve4"} = 1
      - 4 up = 0
    fires:
      QuorateDown{instance="pve4:9921", node="pve4"}: 15m
    lasts: 35m

  - name: a new job reads one node before the others
    series:
      - 23 up = _ 1x239
      - 1 quorate_node_info{node="pve1"} = 1
      - 2 quorate_node_info{node="pve2"} = _ 1x239
      - 3 quorate_node_info{node="pve3"} = _ 1x239
    ends: 15s

  - name: a node is removed together with its target
    series:
      - 1 quorate_node_info{node="pve1"} = 1
      - 2 quorate_node_info{node="pve2"} = 1
      - 123 corosync_member_up{node="pve4"} = 1x19 stale
      - 4 up = 1x19 stale
      - 4 quorate_node_info{node="pve4"} = 1x19 stale
    ends: 5m

  - name: one exporter is of 0.12.0
    series:
      - 3 quorate_core_metrics_version = _x240
    fires:
      QuorateExporterTooOld{instance="pve3:9921", node="pve3"}: 5m

  - name: an exporter with only a token is of 0.13.0, and is upgraded after 10 minutes
    remote: true
    series:
      - 1 quorate_core_metrics_version = 3x39 4x200
    fires:
      QuorateExporterTooOld{instance="pve1:9921", node="pve1"}: 5m
    ends: 10m

  - name: a target belongs to a cluster of another name
    series:
      - 3 pve_cluster_info{id="cluster/second"} = 1
    fires:
      QuorateClustersMixed: 5m

  - name: a second cluster has the same name
    series:
      - 45 up = 1
      - 45 pve_cluster_quorum = 0
      - 45 quorate_source_up{source="corosync"} = 1
      - 45 pve_cluster_info{id="cluster/lab"} = 1
    fires:
      QuorateClustersMixed: 5m

  - name: agents on the nodes have pushed the metrics, and all fail
    alone: true
    series:
      - 123 up = 1x21 stale # their last values count for 5 minutes
      - 123 pve_cluster_quorum = 1x21 stale
    fires:
      ClusterUnreachable: 7m30s
      QuorateNoTargets: 15m30s

  - name: with only a token, a node is lost
    remote: true
    series:
      - 1 quorate_remote_node_up{node="pve3"} = 1+0x3 0+0x9 stale _ 0+0x240 # two scrapes get no answer
      - 1 ceph_pg_undersized = 0+0x3 32+0x240
    lasts: 3m45s
    fires:
      NodeDown{node="pve3"}: 1m30s
      CephPGsDegraded: 21m

  - name: with only a token, the quorum is lost, and then the last node resets
    remote: true
    series:
      - 1 pve_cluster_quorum = 1+0x3 0+0x3 stale
      - 1 quorate_remote_up = 1+0x7 0+0x240
    fires:
      ClusterQuorumLost: 1m
      ClusterUnreachable: 4m
    lasts: 4m

  - name: with only a token, one migration makes no progress and ends with a long downtime, and one is only slow
    remote: true
    brief: true
    series:
      - 1 quorate_migration_converging{node="pve1", id="qemu/202", vmid="202"} = _x3 0 0 0 0 1 0 0 1 1 1 0 0 1 0 0 0 1 1 0 stale
      - 1 quorate_migration_start_timestamp_seconds{vmid="202", task="a", result="completed"} = _x23 0x240
      - 1 quorate_migration_duration_seconds{vmid="202", task="a", result="completed"} = _x23 335x240
      - 1 quorate_migration_downtime_seconds{vmid="202", task="a", result="completed"} = _x23 12.8x240
      - 1 quorate_migration_converging{node="pve1", id="qemu/203", vmid="203"} = _x3 1x10 0 1x20 stale
      - 1 quorate_migration_start_timestamp_seconds{vmid="203", task="b", result="completed"} = _x36 0x240
      - 1 quorate_migration_duration_seconds{vmid="203", task="b", result="completed"} = _x36 530x240
      - 1 quorate_migration_downtime_seconds{vmid="203", task="b", result="completed"} = _x36 0.2x240
      - 1 quorate_migration_start_timestamp_seconds{vmid="204", task="c", result="completed"} = -1800
      - 1 quorate_migration_duration_seconds{vmid="204", task="c", result="completed"} = 335
      - 1 quorate_migration_downtime_seconds{vmid="204", task="c", result="completed"} = 12.8
    fires:
      MigrationNotConverging{id="qemu/202", vmid="202"}: 3m45s
      MigrationLongPause{id="qemu/202", vmid="202"}: 6m15s
    ends: 18m

  - name: with only a token, no URL has ever worked
    remote: true
    series:
      - 1 pve_cluster_quorum = _x240
      - 1 quorate_remote_up = 0
    fires:
      ClusterUnreachable: 2m

  - name: the exporter with only a token stops
    remote: true
    gone: [1]
    fires:
      ClusterUnreachable: 2m15s
      QuorateNoTargets: 10m15s

  - name: an exporter with only a token is among those of the nodes
    series:
      - 4 up = 1
      - 4 quorate_remote_up = 1
      - 4 pve_cluster_quorum = 1
      - 4 pve_cluster_info{id="cluster/lab"} = 1
    fires:
      QuorateClustersMixed: 5m

  - name: the quorum device is lost, and pvestatd of a node reports nothing
    series:
      - 123 quorate_qdevice_lost = 1
      - 123 quorate_quorum_at_risk = 1
      - 123 quorate_node_status_unknown{node="pve3"} = 1
      - 1 quorate_storage_unavailable{node="pve1", storage="nas"} = 1
      - 2 quorate_storage_unavailable{node="pve2", storage="nas"} = 0
    fires:
      NodeStatusUnknown{node="pve3"}: 2m
      CorosyncQdeviceLost: 5m
      ClusterQuorumAtRisk: 15m
      StorageUnavailable{storage="nas"}: 15m

  - name: with only a token, the quorum device, a storage and pvestatd fail, and the token expires in a week
    remote: true
    series:
      - 1 quorate_qdevice_lost = 1
      - 1 quorate_node_status_unknown{node="pve3"} = 1
      - 1 quorate_storage_unavailable{node="pve1", storage="nas"} = 1
      - 1 quorate_guest_affected_info{id="qemu/100", node="pve1", effect="storage"} = 1
      - 1 quorate_pve_token_expiry_timestamp_seconds = 604850
    fires:
      QuorateTokenExpires: 1m
      NodeStatusUnknown{node="pve3"}: 2m
      GuestStorageLost: 3m
      CorosyncQdeviceLost: 5m
      StorageUnavailable{storage="nas"}: 15m

  - name: with only a token, a node was reset, one VM is halted and one is paused
    remote: true
    series:
      - 1 quorate_unexpected_boot_uptime_seconds{node="pve1", reason="unknown", boot="7"} = 0+15x240
      - 1 quorate_guest_status{id="qemu/100", node="pve1", status="io-error"} = 1
      - 1 quorate_guest_status{id="qemu/101", node="pve1", status="paused"} = 1
    fires:
      NodeRebootedUnexpectedly{node="pve1", reason="unknown", boot="7"}: 0s
      VMStoppedByError{id="qemu/100", vmid="100", status="io-error"}: 30s

  - name: with only a token, a node is shut down and stays off
    remote: true
    series:
      - 1 quorate_remote_node_up{node="pve3"} = 1x3 0x240
      - 1 quorate_node_failed{node="pve3"} = _x4 0x240
      - 1 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x240
    fires:
      NodeNotBack{node="pve3"}: 16m
      CephOSDDown{ceph_daemon="osd.2", hostname="pve3", node="pve3"}: 16m

  - name: with only a token, a node reboots for 10 minutes, the exporter restarts, and the OSD starts 2 minutes after the node
    remote: true
    series:
      - 1 up = 1x19 0x3 1x240
      - 1 quorate_remote_up = 1x19 stale _x3 1x240
      - 1 pve_cluster_quorum = 1x19 stale _x3 1x240
      - 1 quorate_source_up{source="ceph"} = 1x19 stale _x3 1x240
      - 1 quorate_remote_node_up{node="pve3"} = 1x7 0x11 stale _x3 0x23 1x240
      - 1 quorate_node_failed{node="pve3"} = _x8 0x11 stale _x4 0x22 stale # the first scrape has no tasks yet
      - 1 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x15 stale _x3 0x31 1x240
      - 1 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1x19 stale _x3 1x240

  - name: a node reboots, and the last scrape of its exporter has the faults of a shutdown
    series:
      - 3 up = 1x4 0x19 1x240
      - 3 pve_cluster_quorum = 1x3 0 stale _x19 1x240
      - 3 corosync_quorate = 1x3 stale _x20 1x240
      - 3 quorate_node_info{node="pve3"} = 1x4 stale _x19 1x240
      - 3 quorate_node_pmxcfs_down{node="pve3"} = 0x3 1 stale _x19 0x240
      - 3 quorate_guest_off_timestamp_seconds{id="qemu/100", name="db", node="pve3", cause="onboot"} = _x4 1 stale
      - 12 corosync_member_up{node="pve3"} = 1x3 0x20 1x240
      - 12 quorate_node_failed{node="pve3"} = _x4 0x20 stale
      - 12 corosync_link_connected{peer="pve3", link="0"} = 1x3 0x20 1x240
      - 12 corosync_link_connected{peer="pve3", link="1"} = 1x4 0x19 1x240
      - 123 ceph_pg_active{pool_id="1"} = 128x3 90 stale _x3 128x240 # the manager was on that node
      - 123 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x28 1x240
      - 123 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1

  - name: an OSD is stopped with noout, and another one after it was marked out
    series:
      - 123 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x240
      - 123 ceph_health_detail{name="OSDMAP_FLAGS", severity="HEALTH_WARN"} = 1x30 0x240
      - 123 ceph_osd_up{ceph_daemon="osd.3"} = 1x39 0x240
      - 123 ceph_osd_in{ceph_daemon="osd.3"} = 0
      - 123 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1
      - 123 ceph_osd_metadata{ceph_daemon="osd.3", hostname="pve3"} = 1
    brief: true
    fires:
      CephOSDDown{ceph_daemon="osd.2", hostname="pve3", node="pve3"}: 6m30s
      CephOSDDown{ceph_daemon="osd.3", hostname="pve3", node="pve3"}: 15m30s

  - name: an OSD dies while another node reboots, and then its own node reboots
    series:
      - 123 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x240
      - 123 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1
      - 13 quorate_node_failed{node="pve2"} = 0x27 stale
      - 12 quorate_node_failed{node="pve3"} = _x30 0x20 stale
    fires:
      CephOSDDown{ceph_daemon="osd.2", hostname="pve3", node="pve3"}: 2m30s
    lasts: 25m

  - name: with only a token, every tenth request for Ceph fails while an OSD is down
    remote: true
    series:
      - 1 quorate_source_up{source="ceph"} = 1x8 0 1x8 0 1x8 0 1x8 0 1x8 0 1x240
      - 1 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x4 stale 0x8 stale 0x8 stale 0x8 stale 0x8 stale 0x240
      - 1 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1x8 stale 1x8 stale 1x8 stale 1x8 stale 1x8 stale 1x240
      - 1 ceph_pg_degraded = 0x3 9x4 stale 9x8 stale 9x8 stale 9x8 stale 9x8 stale 9x240
      - 1 ceph_pg_undersized = 0x3 9x4 stale 9x8 stale 9x8 stale 9x8 stale 9x8 stale 9x240
    fires:
      CephOSDDown{ceph_daemon="osd.2", hostname="pve3", node="pve3"}: 2m30s
      CephPGsDegraded: 21m
    lasts: 25m

  - name: a node dies, and a second one after 22 minutes
    series:
      - 3 up = 1 0x240
      - 2 up = 1x87 0x240
      - 3 pve_cluster_quorum = 1 stale
      - 2 pve_cluster_quorum = 1x87 stale
      - 1 pve_cluster_quorum = 1x87 0x240
      - 23 corosync_quorate = 1 stale
      - 1 corosync_quorate = 1x87 0x240
      - 1 corosync_member_up{node="pve2"} = 1x87 0x240
      - 1 corosync_member_up{node="pve3"} = 1 0x240
      - 3 quorate_node_info{node="pve3"} = 1 stale
      - 12 quorate_node_failed{node="pve3"} = _ 1x86 stale
      - 123 quorate_quorum_at_risk = 0 1x86 stale
      - 23 quorate_source_up{source="ceph"} = 1 stale
      - 1 quorate_source_up{source="ceph"} = 1x87 0x240
      - 123 ceph_mon_quorum_status{ceph_daemon="mon.pve3"} = 1 0x86 stale
      - 12 ceph_osd_up{ceph_daemon="osd.2"} = 1 0x86 stale
      - 3 ceph_osd_up{ceph_daemon="osd.2"} = 1 stale
      - 12 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1x87 stale
      - 123 ceph_pg_undersized{pool_id="1"} = 0 9x86 stale
      - 123 ceph_pg_degraded{pool_id="1"} = 0x87 stale
      - 123 quorate_ha_condition_seconds{condition="manager"} = 0x87 stale
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = _ 15+15x86 stale
      - 2 quorate_guest_off_timestamp_seconds{id="qemu/101", name="db", node="pve2", cause="onboot"} = _ 1x86 stale
    fires:
      NodeDown{node="pve3"}: 45s
      GuestDown{id="qemu/101", name="db"}: 3m15s
      HAFailoverFailed{id="qemu/100", node="pve3"}: 5m30s
      ClusterQuorumAtRisk: 15m15s
      CephMonDown{ceph_daemon="mon.pve3", node="pve3"}: 15m15s
      CephOSDDown{ceph_daemon="osd.2", hostname="pve3", node="pve3"}: 15m15s
      QuorateDown{instance="pve3:9921", node="pve3"}: 15m15s
      CephPGsDegraded: 20m15s
      ClusterQuorumLost: 22m
      CephMonitorsUnreachable: 23m30s
      QuorateSourceDown{source="ceph"}: 27m
      QuorateDown{instance="pve2:9921", node="pve2"}: 37m
    lasts: 53m

  - name: with only a token, the API is lost after several faults
    remote: true
    series:
      - 1 quorate_remote_up = 1x31 0x240
      - 1 pve_cluster_quorum = 1x31 stale
      - 1 quorate_remote_node_up{node="pve3"} = 0x31 stale
      - 1 quorate_node_failed{node="pve3"} = 1x31 stale
      - 1 quorate_node_lost_guests{node="pve3"} = 2x31 stale
      - 1 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = 15+15x31 stale
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/101", name="db", node="pve1", cause="onboot"} = 1x31 stale
      # These were repaired before, or have the tag.
      - 1 quorate_remote_node_up{node="pve2"} = 0 0 1x29 stale
      - 1 quorate_node_failed{node="pve2"} = 1 1 stale
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/102", name="web", node="pve1", cause="ha"} = 1 1 0x29 stale
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/103", name="lab", node="pve1", cause="onboot"} = 1x31 stale
      - 1 pve_guest_info{id="qemu/103", tags="no-alert"} = 1x31 stale
    fires:
      NodeDown{node="pve3"}: 30s
      GuestDown{id="qemu/101", name="db"}: 3m
      HAFailoverFailed{id="qemu/100", node="pve3"}: 5m15s
      ClusterUnreachable: 10m
    lasts: 39m

  - name: faults are repaired after 21 minutes, while a dead exporter has their old values
    series:
      - 12 corosync_member_up{node="pve2"} = 0x83 1x240
      - 3 corosync_member_up{node="pve2"} = 0x80 stale
      - 1 quorate_node_failed{node="pve2"} = 1x83 stale
      - 3 quorate_node_failed{node="pve2"} = 1x80 stale
      - 12 ceph_osd_up{ceph_daemon="osd.2"} = 0x83 1x240
      - 3 ceph_osd_up{ceph_daemon="osd.2"} = 0x80 stale
      - 12 ceph_pg_undersized{pool_id="1"} = 9x83 0x240
      - 3 ceph_pg_undersized{pool_id="1"} = 9x80 stale
      - 1 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve2"} = 15+15x83 0x7 stale
      - 3 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve2"} = 15+15x80 stale
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/101", name="db", node="pve1", cause="ha"} = 1x83 0x39 stale
      - 3 quorate_guest_off_timestamp_seconds{id="qemu/101", name="db", node="pve1", cause="ha"} = 1x80 stale
    fires:
      NodeDown{node="pve2"}: 30s
      GuestDown{id="qemu/101", name="db"}: 3m
      CephOSDDown{ceph_daemon="osd.2", node="unknown"}: 4m30s
      HAFailoverFailed{id="qemu/100", node="pve2"}: 5m15s
      CephPGsDegraded: 20m
    ends: 23m15s

  - name: a dead node, its OSD, its monitor and two guests are removed after 16 minutes
    series:
      - 123 corosync_member_up{node="pve4"} = 0x63 stale
      - 123 quorate_node_failed{node="pve4"} = 1x63 stale
      - 123 ceph_osd_up{ceph_daemon="osd.4"} = 1 0x62 stale
      - 123 ceph_osd_metadata{ceph_daemon="osd.4", hostname="pve4"} = 1x63 stale
      - 123 ceph_mon_quorum_status{ceph_daemon="mon.pve4"} = 0x63 stale
      - 123 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve4"} = 15+15x63 stale
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/101", name="db", node="pve1", cause="onboot"} = 1x63 stale
    fires:
      NodeDown{node="pve4"}: 30s
      GuestDown{id="qemu/101", name="db"}: 3m
      HAFailoverFailed{id="qemu/100", node="pve4"}: 5m15s
      CephOSDDown{ceph_daemon="osd.4", hostname="pve4", node="pve4"}: 15m
      CephMonDown{ceph_daemon="mon.pve4", node="pve4"}: 15m
    ends: 19m

  - name: HA starts a guest within the wait, just after an exporter has died with its old value
    series:
      - 12 quorate_guest_off_timestamp_seconds{id="qemu/100", name="db", node="pve3", cause="ha"} = 1x9 0x39 stale
      - 3 quorate_guest_off_timestamp_seconds{id="qemu/100", name="db", node="pve3", cause="ha"} = 1x8 stale

  - name: the timers of HA begin again, as after a loss of quorum
    brief: true
    series:
      - 12 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = 15+15x39 1+15x200
      - 123 quorate_ha_condition_seconds{condition="manager"} = 15+15x39 1 1 1 1 1+15x200
    fires:
      HAManagerDead: 2m45s
      HAFailoverFailed{id="qemu/100", node="pve3"}: 5m15s
    lasts: 25m

  - name: a restarted exporter knows only that the guest of a failed failover has the state error
    remote: true
    series:
      - 1 quorate_ha_condition_seconds{condition="manager"} = 0
      - 1 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = 15+15x39 stale
      - 1 quorate_ha_condition_seconds{condition="error", id="qemu/100"} = _x39 1+15x200
    fires:
      HAFailoverFailed{id="qemu/100", node="pve3"}: 5m15s
    lasts: 40m

  - name: a guest is off in the last scrape before all nodes are shut down
    remote: true
    brief: true
    series:
      - 1 quorate_remote_up = 1x4 0x240
      - 1 pve_cluster_quorum = 1x4 stale
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/101", name="db", node="pve1", cause="ha"} = _x4 1 stale
    fires:
      ClusterUnreachable: 3m15s

  - name: pve-cluster is down for a moment at both ends of a quick reboot
    series:
      - 3 quorate_node_pmxcfs_down{node="pve3"} = 0x8 1 stale _ _ _ 1 1 0x240
      - 12 quorate_node_failed{node="pve3"} = _x10 0x3 stale

  - name: the monitors cannot be read for a minute, as in one scrape at the default interval
    remote: true
    series:
      - 1 quorate_source_up{source="ceph"} = 1x8 0x4 1x240

  - name: a replication fails, and a backup is overdue
    series:
      - 1 quorate_replication_failed{id="100-0"} = 1
      - 2 quorate_replication_failed{id="100-0"} = 0x39 stale # the guest has moved
      - 1 quorate_guest_backup_overdue{id="lxc/101", storage="pbs"} = 1
    fires:
      ReplicationFailed{id="100-0"}: 30m
      GuestBackupOld{id="lxc/101", storage="pbs"}: 30m

  - name: with only a token, a failed replication and an overdue backup outlast the reboot of their node, and end with the repair
    remote: true
    series:
      - 1 quorate_replication_failed{id="100-0"} = 1x127 stale _x59 1x10 0x39 stale
      - 1 quorate_guest_backup_overdue{id="qemu/101", storage="pbs"} = 1x127 stale _x59 1x10 0x39 stale
    fires:
      ReplicationFailed{id="100-0"}: 30m
      GuestBackupOld{id="qemu/101", storage="pbs"}: 30m
    lasts: 49m
    ends: 50m

  - name: a backup is missing, and another is corrupt
    remote: true
    series:
      - 1 pve_guest_info{id="qemu/100", name="mail", node="pve1"} = 1
      - 1 pve_guest_info{id="lxc/101", name="dns", node="pve1"} = 1
      - 1 quorate_guest_backup_missing{id="qemu/100", storage="pbs"} = 1
      - 1 quorate_guest_backup_corrupt{id="lxc/101", storage="pbs"} = 1
    fires:
      GuestBackupMissing{id="qemu/100", name="mail", storage="pbs"}: 15m
      GuestBackupCorrupt{id="lxc/101", name="dns", storage="pbs"}: 15m

  - name: a guest is deleted some minutes after its backups
    series:
      - 1 quorate_guest_backup_missing{id="qemu/100", storage="pbs"} = 1x40 0x39 stale

  - name: a replication and a backup catch up, or are late only for a moment after a boot
    series:
      - 1 quorate_replication_failed{id="100-0"} = 1x100 0x39 stale
      - 1 quorate_replication_failed{id="101-0"} = 1x8 stale
      - 1 quorate_guest_backup_overdue{id="qemu/100", storage="pbs"} = 1x100 0x39 stale
      - 1 quorate_guest_backup_overdue{id="qemu/101", storage="pbs"} = 1x8 stale
    ends: 40m

  - name: with only a token, one VM stays paused after its migration, and one is resumed in time
    remote: true
    series:
      - 1 quorate_migration_paused_seconds{node="pve2", id="qemu/100", vmid="100"} = 0+15x240
      - 1 quorate_migration_paused_seconds{node="pve2", id="qemu/101", vmid="101"} = 0 15 30 stale
    fires:
      VMPausedAfterMigration{id="qemu/100", vmid="100"}: 45s

  - name: the exporter with only a token stops, and is started again without its flags
    remote: true
    series:
      - 1 up = 1x8 0x20 1x240
      - 1 quorate_remote_up = 1x8 stale
      - 1 pve_cluster_quorum = 1x8 stale
      - 1 quorate_source_up{source="pve"} = 1x8 stale
      - 1 quorate_source_up{source="ceph"} = 1x8 stale
    fires:
      ClusterUnreachable: 4m15s
      QuorateNoTargets: 12m15s
    lasts: 30m

  - name: the package replaces the exporter with only a token at the same address
    series:
      - 1 quorate_remote_up = 1x8 stale
      - 23 up = _x240

  - name: one exporter cannot save its state, and another one cannot for 20 minutes
    series:
      - 1 quorate_faults_unsaved{node="pve1"} = 1
      - 2 quorate_faults_unsaved{node="pve2"} = 1x80 0x160
    fires:
      QuorateFaultsNotSaved{node="pve1"}: 30m

  - name: the disk of Prometheus is nearly full
    remote: true
    series:
      - 1 quorate_monitoring_disk_near_full = 1
    fires:
      MonitoringDiskNearFull: 5m

  - name: one exporter stays open, and another one gets a login after 10 minutes
    series:
      - 1 quorate_exporter_open{node="pve1"} = 1
      - 2 quorate_exporter_open{node="pve2"} = 1x40 0x120
    fires:
      QuorateExporterOpen{node="pve1"}: 20m

  - name: an exporter with only a token is stopped while a node, an OSD, a failover and a guest are repaired
    remote: true
    series:
      - 1 up = 1x67 0x3 1x240
      - 1 quorate_remote_up = 1x67 stale _x3 1x240
      - 1 pve_cluster_quorum = 1x67 stale _x3 1x240
      - 1 quorate_remote_node_up{node="pve3"} = 0x67 stale _x3 1x240
      - 1 ceph_osd_up{ceph_daemon="osd.2"} = 0x67 stale _x3 1x240
      - 1 quorate_ha_condition_seconds{condition="manager"} = 0x67 stale _x3 0x240
      - 1 quorate_ha_condition_seconds{condition="lost", id="qemu/100", node="pve3"} = 15+15x67 stale
      - 1 quorate_guest_off_timestamp_seconds{id="qemu/101", name="db", node="pve1", cause="onboot"} = 1x67 stale
    fires:
      NodeDown{node="pve3"}: 30s
      GuestDown{id="qemu/101", name="db"}: 3m
      CephOSDDown{ceph_daemon="osd.2", hostname="pve3", node="pve3"}: 4m30s
      HAFailoverFailed{id="qemu/100", node="pve3"}: 5m15s
    ends: 20m15s

  - name: a node reboots for 10 minutes, and only one exporter has seen it leave
    series:
      - 3 corosync_quorate = 1x3 stale _x39 1x240
      - 12 corosync_member_up{node="pve3"} = 1x3 0x39 1x240
      - 1 quorate_node_failed{node="pve3"} = _x4 0x39 stale
      - 123 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x43 1x240
      - 123 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1

  - name: an HA guest waits for its turn after a boot, which only its own node knows
    series:
      - 12 quorate_guest_off_timestamp_seconds{id="qemu/100", name="db", node="pve3", cause="ha"} = 1
      - 3 pve_onboot_status{id="qemu/100", node="pve3"} = 0
      - 3 quorate_guest_tasks_running{node="pve3", kind="other"} = 1
      - 3 quorate_boot_timestamp_seconds{node="pve3"} = 0
    fires:
      GuestDown{id="qemu/100", name="db"}: 15m30s

  - name: the pools, disks and services of a node have faults, and those of another are near their limits
    series:
      - 3 quorate_zfs_pool_fault{node="pve3", pool="rpool"} = 1
      - 3 quorate_thin_pool_metadata_ratio{node="pve3", pool="pve/data"} = 0.81
      - 3 quorate_disk_failing{node="pve3", device="sda", model="M", serial="A"} = 1
      - 3 quorate_disk_wear_ratio{node="pve3", device="sdb", model="M", serial="B"} = 0.85
      - 3 quorate_service_failed{node="pve3", daemon="pve-ha-crm"} = 1
      - 2 quorate_zfs_pool_fault{node="pve2", pool="rpool"} = 0x3 1x11 0x240
      - 2 quorate_thin_pool_metadata_ratio{node="pve2", pool="pve/data"} = 0.79
      - 2 quorate_disk_wear_ratio{node="pve2", device="sdb", model="M", serial="C"} = 0.84
      - 2 quorate_service_failed{node="pve2", daemon="pvestatd"} = 1
    fires:
      ZFSPoolDegraded{node="pve3", pool="rpool"}: 5m
      ThinPoolMetadataNearFull{node="pve3", pool="pve/data"}: 30m
      DiskFailing{node="pve3", model="M", serial="A"}: 10m
      DiskWearOut{node="pve3", model="M", serial="B"}: 15m
      NodeServiceDown{node="pve3", daemon="pve-ha-crm"}: 5m

  - name: a failing disk gets another name at a boot
    series:
      - 3 quorate_disk_failing{node="pve3", device="sda", model="M", serial="A"} = 1x47 stale
      - 3 quorate_disk_failing{node="pve3", device="sdc", model="M", serial="A"} = _x88 1x240
    fires:
      DiskFailing{node="pve3", model="M", serial="A"}: 10m
    lasts: 50m

  - name: a new OSD is down for a moment, and has a host only from its first start on
    remote: true
    series:
      - 1 ceph_osd_up{ceph_daemon="osd.3"} = _x12 0x1 1x240
      - 1 ceph_osd_metadata{ceph_daemon="osd.3", hostname="pve3"} = _x14 1x240

  - name: a node reboots for 10 minutes, and one exporter once fails to read the hosts of the OSDs
    series:
      - 3 corosync_quorate = 1x3 stale _x39 1x240
      - 12 corosync_member_up{node="pve3"} = 1x3 0x39 1x240
      - 12 quorate_node_failed{node="pve3"} = _x4 0x39 stale
      - 123 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x43 1x240
      - 13 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1
      - 2 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1x11 stale 1x240

  - name: warnings about pools and a container get worse, and stay beside their critical alerts
    remote: true
    series:
      - 1 quorate_zfs_pool_fault{node="pve3", pool="tank"} = 1x39 2x240
      - 1 quorate_thin_pool_metadata_ratio{node="pve3", pool="pve/data"} = 0.85x127 1x240
      - 1 quorate_container_disk_used_ratio{node="pve2", id="lxc/201", name="dns"} = 0.92x79 1x240
      - 1 quorate_container_disk_full_ratio{node="pve2", id="lxc/201", name="dns"} = _x80 1x240
    fires:
      ZFSPoolDegraded{node="pve3", pool="tank"}: 5m
      ZFSPoolUnavailable{node="pve3", pool="tank"}: 10m
      ContainerDiskNearFull{node="pve2", id="lxc/201", name="dns"}: 15m
      ContainerDiskFull{node="pve2", id="lxc/201", name="dns"}: 25m
      ThinPoolMetadataNearFull{node="pve3", pool="pve/data"}: 30m
      ThinPoolMetadataFull{node="pve3", pool="pve/data"}: 32m
    lasts: 36m

  - name: a thin pool fails with free metadata, and a ZFS pool is suspended
    series:
      - 3 quorate_thin_pool_metadata_ratio{node="pve3", pool="pve/data"} = 0.1
      - 3 quorate_thin_pool_failed{node="pve3", pool="pve/data"} = 1
      - 2 quorate_thin_pool_failed{node="pve2", pool="pve/data"} = 0
      - 2 quorate_zfs_pool_fault{node="pve2", pool="tank"} = 2
    fires:
      ThinPoolMetadataFull{node="pve3", pool="pve/data"}: 0s
      ZFSPoolUnavailable{node="pve2", pool="tank"}: 0s
      ZFSPoolDegraded{node="pve2", pool="tank"}: 5m

  - name: Ceph calls a full pool, unfound objects and a missing manager only warnings
    series:
      - 123 ceph_health_detail{name="POOL_FULL", severity="HEALTH_WARN"} = 1
      - 123 ceph_health_detail{name="OBJECT_UNFOUND", severity="HEALTH_WARN"} = 1
      - 123 ceph_health_detail{name="MGR_DOWN", severity="HEALTH_WARN"} = 1
    fires:
      CephPoolFull: 15s
      CephObjectsUnfound: 5m
      CephNoActiveMgr: 15m

  - name: the only manager is away for a reboot of 12 minutes
    series:
      - 123 ceph_health_detail{name="MGR_DOWN", severity="HEALTH_WARN"} = 1x47 0x240

  - name: the autoscaler merges PGs, as recorded on a real cluster
    remote: true
    series:
      - 1 ceph_pg_total = 193 193 193 193 191 187 183 182 178 176 173 169 167 163 160 158 154 152 148 147 144 142 141 139 136 134 131 129 126 124 122 120 117 115 113 110 110 110x200
      - 1 ceph_pg_active = 193 193 193 193 191 185 181 181 178 175 173 167 166 163 159 158 153 152 147 146 144 142 139 137 136 132 130 129 125 123 122 120 117 113 112 110 107 110x200
      - 1 ceph_pg_premerge = 0 0 0 0 0 2 2 1 0 1 0 2 1 0 1 0 1 0 1 1 0 0 2 2 0 2 1 0 1 1 0 0 0 2 1 0 3 0x200
      - 1 ceph_health_detail{name="PG_AVAILABILITY", severity="HEALTH_WARN"} = 1 1 1 1 0 0 1 0 0 0 0 0 0 0 0 0 0 0 1 0 0 0 0 0 0 0 1 0 0 0 0 0 0 0 1 0 0 0x200

  - name: new PGs move after a split, as recorded on a real cluster
    series:
      - 123 ceph_pg_active{pool_id="1"} = 128x3 127 127 127 128 127 128 127 128x240
      - 123 ceph_pg_peering{pool_id="1"} = 0x3 1 1 1 0 1 0 1 0x240

  - name: PGs hang in peering
    series:
      - 123 ceph_pg_active{pool_id="1"} = 128x3 120x240
      - 123 ceph_pg_peering{pool_id="1"} = 0x3 8x240
      - 123 ceph_health_detail{name="PG_AVAILABILITY", severity="HEALTH_WARN"} = 0x3 1x240
    fires:
      CephPGsInactive: 2m15s

  - name: PGs hang in peering, and Ceph raises no check
    series:
      - 123 ceph_pg_active{pool_id="1"} = 128x3 120x240
      - 123 ceph_pg_peering{pool_id="1"} = 0x3 8x240
    fires:
      CephPGsInactive: 3m30s
    lasts: 25m

  - name: PGs are below min_size in two of three scrapes, because OSDs flap
    remote: true
    series:
      - 1 ceph_pg_active = 128 128 128 120 120 128 120 120 128 120 120 128 120 120 128 120 120 128 120 120 128 120 120 128 120 120 128 128x240
      - 1 ceph_pg_total = 128
      - 1 ceph_pg_peered = 0 0 0 8 8 0 8 8 0 8 8 0 8 8 0 8 8 0 8 8 0 8 8 0 8 8 0 0x240
    fires:
      CephPGsInactive: 2m45s
    lasts: 6m30s
    ends: 10m

  - name: a pool falls below min_size during a merge
    remote: true
    series:
      - 1 ceph_pg_total = 250-1x240
      - 1 ceph_pg_active = 250-1x3 242-1x236
      - 1 ceph_pg_peered = 0x3 4x240
    fires:
      CephPGsInactive: 1m30s

  - name: the OSDs of a host go down and up for 20 minutes, and one of another host is restarted twice
    remote: true
    series:
      - 1 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 1x240
      - 1 ceph_osd_up{ceph_daemon="osd.3"} = 1x3 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 0x5 1x2 1x240
      - 1 ceph_osd_metadata{ceph_daemon="osd.3", hostname="pve3"} = 1
      - 1 ceph_osd_up{ceph_daemon="osd.0"} = 1x3 0x1 1x9 0x1 1x240
      - 1 ceph_osd_metadata{ceph_daemon="osd.0", hostname="pve1"} = 1
    fires:
      CephOSDFlapping{hostname="pve3", node="pve3"}: 6m30s
    lasts: 35m
    ends: 36m

  - name: an OSD of an unknown host flaps
    series:
      - 123 quorate_osd_flapping{ceph_daemon="osd.2", osd_host=""} = 3
    fires:
      CephOSDFlapping{node="unknown"}: 0s

  - name: a node is shut down three times for 2 minutes
    series:
      - 12 quorate_node_failed{node="pve3"} = _x6 0x5 stale _x13 0x5 stale _x13 0x5 stale
      - 12 ceph_osd_up{ceph_daemon="osd.2"} = 1x3 0x9 1x9 0x9 1x9 0x9 1x240
      - 123 ceph_osd_metadata{ceph_daemon="osd.2", hostname="pve3"} = 1

  - name: Ceph is paused and has too few OSDs, which explains the guests that hang
    series:
      - 123 quorate_ceph_paused = 1
      - 1 quorate_guest_affected_info{id="qemu/100", node="pve1", effect="storage", cause="ceph_paused"} = 1
      - 2 quorate_guest_affected_info{id="qemu/101", node="pve2", effect="storage", cause="too_few_osds"} = 1
    fires:
      CephIOPaused: 3m
      CephPGsInactive: 30s

  - name: a node is cut off from Ceph, and another one has quorum alone
    series:
      - 1 quorate_node_lacks_ceph{node="pve1"} = 1
      - 12 corosync_member_up{node="pve3"} = 0
    fires:
      CephNodeCutOff{node="pve1"}: 1m30s
      ClusterSplitView: 1m15s
      NodeDown{node="pve3"}: 30s

  - name: the hardware of a node fails, and only one of its hot sensors can be trusted
    series:
      - 3 quorate_root_filesystem_failed{node="pve3"} = 1
      - 3 quorate_md_array_state{node="pve3", pool="md0", state="failed"} = 1
      - 3 quorate_md_array_state{node="pve3", pool="md1", state="degraded"} = 1
      - 3 quorate_local_pool_full{node="pve3", pool="pve/data"} = 1
      - 3 node_hwmon_chip_names{chip="cpu", chip_name="k10temp"} = 1
      - 3 node_hwmon_sensor_label{chip="cpu", sensor="temp1", label="Tctl"} = 1
      - 3 node_hwmon_sensor_label{chip="cpu", sensor="temp2", label="Tdie"} = 1
      - 3 node_hwmon_temp_celsius{chip="cpu", sensor="temp1"} = 120
      - 3 node_hwmon_temp_celsius{chip="cpu", sensor="temp2"} = 97
      - 3 node_hwmon_chip_names{chip="board", chip_name="nct6798"} = 1
      - 3 node_hwmon_temp_celsius{chip="board", sensor="temp1"} = 110
      - 3 node_hwmon_temp_crit_celsius{chip="board", sensor="temp1"} = 100
      - 3 node_hwmon_temp_celsius{chip="acpi", sensor="temp1"} = 28
      - 3 node_hwmon_temp_crit_celsius{chip="acpi", sensor="temp1"} = 20
      - 3 node_hwmon_temp_celsius{chip="acpi", sensor="temp2"} = 127
      - 3 node_hwmon_temp_crit_celsius{chip="acpi", sensor="temp2"} = 100
    fires:
      RootFileSystemFailed{node="pve3"}: 0s
      LocalPoolFull{node="pve3", pool="pve/data"}: 0s
      RAIDArrayFailed{node="pve3", pool="md0"}: 1m
      TemperatureCritical{node="pve3", chip="cpu", sensor="temp2"}: 2m
