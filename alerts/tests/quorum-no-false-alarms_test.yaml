# What is normal in other people's clusters, with all rules at once: nobody is told.
rule_files: [../rules/quorum.yaml, ../rules/links.yaml, ../rules/exporter.yaml, ../rules/ha.yaml, ../rules/ceph-recording.yaml, ../rules/ceph-osd.yaml, ../rules/ceph-mon.yaml, ../rules/ceph-pg.yaml, ../rules/backups.yaml, ../rules/migration.yaml, ../rules/guests.yaml]
evaluation_interval: 1m

group_eval_order: [quorate-outage, quorate-quorum, quorate-ha-guests, quorate-guests, quorate-storages, ceph-recording, quorate-pause,
  quorate-targets, quorate-links-facts, quorate-links, quorate-exporter, quorate-exporter-lasting, quorate-ha, ceph-osd, ceph-space, ceph-mon,
  ceph-away, ceph-context, ceph-health, ceph-pg, quorate-backups, quorate-backup-ages, quorate-storage-guests, quorate-storage-space,
  quorate-migration, ceph-growth, quorate-links-probes, ceph-usual]
tests:
  - name: 'a node is booted on purpose twice in half an hour'
    interval: 30s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_cluster_quorum{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'corosync_token_lost_total{job="proxmox",instance="pve1:9921"}', values: '0x100'}
      - {series: 'corosync_consensus_timeouts_total{job="proxmox",instance="pve1:9921"}', values: '0x100'}
      - {series: 'corosync_membership_changes_total{job="proxmox",instance="pve1:9921"}', values: '5x9 6x5 7x17 8x5 9x60'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="1",node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="2",node="pve2"}', values: '1x100'}
      - {series: 'corosync_link_connected{job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '1x100'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '2x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="3",node="pve3"}', values: '1x9 0x5 1x17 0x5 1x60'}
      - {series: 'corosync_link_connected{job="proxmox",instance="pve1:9921",peer="pve3",link="0"}', values: '1x9 0x5 1x17 0x5 1x60'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve1:9921",peer="pve3",link="0"}', values: '2x9 4x23 6x70'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '1x100'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.0",hostname="pve1",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '1x100'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1",hostname="pve1",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.2"}', values: '1x100'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.2",hostname="pve2",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.3"}', values: '1x100'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.3",hostname="pve2",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.4"}', values: '1x9 0x5 1x17 0x5 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.4",hostname="pve3",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.5"}', values: '1x9 0x5 1x17 0x5 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.5",hostname="pve3",device_class="ssd"}', values: '1x100'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x100'}
      - {series: 'pve_cluster_quorum{job="proxmox",instance="pve2:9921"}', values: '1x100'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve2:9921"}', values: '1x100'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve2:9921"}', values: '1x100'}
      - {series: 'corosync_token_lost_total{job="proxmox",instance="pve2:9921"}', values: '0x100'}
      - {series: 'corosync_consensus_timeouts_total{job="proxmox",instance="pve2:9921"}', values: '0x100'}
      - {series: 'corosync_membership_changes_total{job="proxmox",instance="pve2:9921"}', values: '5x9 6x5 7x17 8x5 9x60'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve2:9921",node_id="1",node="pve1"}', values: '1x100'}
      - {series: 'corosync_link_connected{job="proxmox",instance="pve2:9921",peer="pve1",link="0"}', values: '1x100'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve2:9921",peer="pve1",link="0"}', values: '2x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve2:9921",node_id="2",node="pve2"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve2:9921",node_id="3",node="pve3"}', values: '1x9 0x5 1x17 0x5 1x60'}
      - {series: 'corosync_link_connected{job="proxmox",instance="pve2:9921",peer="pve3",link="0"}', values: '1x9 0x5 1x17 0x5 1x60'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve2:9921",peer="pve3",link="0"}', values: '2x9 4x23 6x70'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9921",ceph_daemon="osd.0"}', values: '1x100'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9921",ceph_daemon="osd.0",hostname="pve1",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9921",ceph_daemon="osd.1"}', values: '1x100'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9921",ceph_daemon="osd.1",hostname="pve1",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9921",ceph_daemon="osd.2"}', values: '1x100'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9921",ceph_daemon="osd.2",hostname="pve2",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9921",ceph_daemon="osd.3"}', values: '1x100'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9921",ceph_daemon="osd.3",hostname="pve2",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9921",ceph_daemon="osd.4"}', values: '1x9 0x5 1x17 0x5 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9921",ceph_daemon="osd.4",hostname="pve3",device_class="ssd"}', values: '1x100'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve2:9921",ceph_daemon="osd.5"}', values: '1x9 0x5 1x17 0x5 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve2:9921",ceph_daemon="osd.5",hostname="pve3",device_class="ssd"}', values: '1x100'}
      - {series: 'up{job="proxmox",instance="pve3:9921"}', values: '1x9 0x5 1x17 0x5 1x60'}
      - {series: 'pve_cluster_quorum{job="proxmox",instance="pve3:9921"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve3:9921"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve3:9921"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'corosync_token_lost_total{job="proxmox",instance="pve3:9921"}', values: '0x9 stale _x4 0x17 stale _x4 0x60'}
      - {series: 'corosync_consensus_timeouts_total{job="proxmox",instance="pve3:9921"}', values: '0x9 stale _x4 0x17 stale _x4 0x60'}
      - {series: 'corosync_membership_changes_total{job="proxmox",instance="pve3:9921"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve3:9921",node_id="1",node="pve1"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'corosync_link_connected{job="proxmox",instance="pve3:9921",peer="pve1",link="0"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve3:9921",peer="pve1",link="0"}', values: '0x9 stale _x4 0x17 stale _x4 0x60'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve3:9921",node_id="2",node="pve2"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'corosync_link_connected{job="proxmox",instance="pve3:9921",peer="pve2",link="0"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve3:9921",peer="pve2",link="0"}', values: '0x9 stale _x4 0x17 stale _x4 0x60'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve3:9921",node_id="3",node="pve3"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9921",ceph_daemon="osd.0"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9921",ceph_daemon="osd.0",hostname="pve1",device_class="ssd"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9921",ceph_daemon="osd.1"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9921",ceph_daemon="osd.1",hostname="pve1",device_class="ssd"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9921",ceph_daemon="osd.2"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9921",ceph_daemon="osd.2",hostname="pve2",device_class="ssd"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9921",ceph_daemon="osd.3"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9921",ceph_daemon="osd.3",hostname="pve2",device_class="ssd"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9921",ceph_daemon="osd.4"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9921",ceph_daemon="osd.4",hostname="pve3",device_class="ssd"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve3:9921",ceph_daemon="osd.5"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve3:9921",ceph_daemon="osd.5",hostname="pve3",device_class="ssd"}', values: '1x9 stale _x4 1x17 stale _x4 1x60'}
      - {series: 'quorate_node_failed{job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x10 0x5 stale _x17 0x5 stale'}
      - {series: 'quorate_node_failed{job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x10 0x5 stale _x17 0x5 stale'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing", severity=~"critical|warning"}', eval_time: 6m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing", severity=~"critical|warning"}', eval_time: 9m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing", severity=~"critical|warning"}', eval_time: 12m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing", severity=~"critical|warning"}', eval_time: 18m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing", severity=~"critical|warning"}', eval_time: 20m30s, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing", severity=~"critical|warning"}', eval_time: 25m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing", severity=~"critical|warning"}', eval_time: 40m, exp_samples: []}

  - name: 'one node with an empty pool, a single manager, and HA that nobody uses'
    interval: 30s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x300'}
      - {series: 'pve_cluster_quorum{job="proxmox",instance="pve1:9921"}', values: '1x300'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x300'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9921"}', values: '1x300'}
      - {series: 'pve_ha_armed{job="proxmox",instance="pve1:9921"}', values: '0x300'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9921"}', values: '0x300'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9921",source="ceph"}', values: '1x300'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9921",source="ceph_mgr"}', values: '1x300'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9921"}', values: '0x300'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve1",hostname="pve1",ceph_version="18"}', values: '1x300'}
      - {series: 'ceph_mon_quorum_status{job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve1"}', values: '1x300'}
      - {series: 'ceph_mon_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mon.pve1",hostname="pve1"}', values: '1x300'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9921",pool_id="1",name="empty"}', values: '1x300'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x300'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x300'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x300'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x300'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x300'}
      - {series: 'ceph_pool_wr{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x300'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '1x300'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '1x300'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '1x300'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x300'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x300'}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing", severity=~"critical|warning"}', eval_time: 30m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing", severity=~"critical|warning"}', eval_time: 2h, exp_samples: []}

  - name: 'HA is disarmed while a lost node is fenced: its guest stays off until HA is armed again'
    interval: 30s
    input_series:
      - {series: 'quorate_ha_condition_seconds{job="proxmox",instance="pve1:9921",condition="disarmed",id="qemu/100",node=""}', values: '_x7 5+30x44 0x3 stale'}
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9921"}', values: '0+30x100'}
      - {series: 'pve_ha_manager_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x100'}
      - {series: 'pve_ha_disarmed{job="proxmox",instance="pve1:9921"}', values: '0x6 1x44 0x50'}
      - {series: 'pve_ha_failover_in_progress_seconds{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '_x5 30+30x50 stale'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x4 0x100'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="x",type="qemu",template="0"}', values: '1x100'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="1",node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="3",node="pve3"}', values: '1x4 0x100'}
      - {series: 'quorate_node_failed{job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x95 stale'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HAFailoverDisarmed", alertstate="firing"}', eval_time: 3m30s, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="HAFailoverDisarmed", alertstate="firing"})', eval_time: 25m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'ALERTS{alertname="HAFailoverDisarmed", alertstate="firing"}', eval_time: 30m, exp_samples: []}
    alert_rule_test:
      - eval_time: 5m
        alertname: HAFailoverDisarmed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, id: 'qemu/100'}
            exp_annotations:
              summary: 'HA guest vm:100 is off because HA is disarmed'
              description: 'The node of vm:100 was lost, and HA was disarmed before the guest ran on another node. The guest stays off until you run "ha-manager crm-command arm-ha".'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverDisarmed.md

  - name: 'the same, and Proxmox VE still takes the guest of the lost node for running'
    interval: 30s
    input_series:
      - {series: 'quorate_ha_condition_seconds{job="proxmox",instance="pve1:9921",condition="disarmed",id="qemu/100",node=""}', values: '_x7 5+30x90'}
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9921"}', values: '0+30x100'}
      - {series: 'pve_ha_manager_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x100'}
      - {series: 'pve_ha_disarmed{job="proxmox",instance="pve1:9921"}', values: '0x6 1x94'}
      - {series: 'pve_ha_failover_in_progress_seconds{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '_x5 30+30x90'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x100'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve3",name="x",type="qemu",template="0"}', values: '1x100'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="1",node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="3",node="pve3"}', values: '1x4 0x100'}
      - {series: 'quorate_node_failed{job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x95 stale'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1:9921",node="pve3",id="qemu/100",name="x",outcome="no-ha"}', values: '_x5 1x100'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="HAFailoverDisarmed", alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{}', value: 1}]}

  - name: 'a guest that somebody started by hand on a living node'
    interval: 30s
    input_series:
      - {series: 'quorate_ha_condition_seconds{job="proxmox",instance="pve1:9921",condition="disarmed",id="qemu/100",node=""}', values: '_x7 5+30x90'}
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9921"}', values: '0+30x100'}
      - {series: 'pve_ha_manager_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x100'}
      - {series: 'pve_ha_disarmed{job="proxmox",instance="pve1:9921"}', values: '0x6 1x94'}
      - {series: 'pve_ha_failover_in_progress_seconds{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '_x5 30+30x90'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x100'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="x",type="qemu",template="0"}', values: '1x100'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="1",node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="3",node="pve3"}', values: '1x4 0x100'}
      - {series: 'quorate_node_failed{job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x95 stale'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HAFailoverDisarmed", alertstate="firing"}', eval_time: 5m, exp_samples: []}
      - {expr: 'ALERTS{alertname="HAFailoverDisarmed", alertstate="firing"}', eval_time: 25m, exp_samples: []}

  - name: 'a failover with HA armed'
    interval: 30s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9921"}', values: '0+30x100'}
      - {series: 'pve_ha_manager_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x100'}
      - {series: 'pve_ha_disarmed{job="proxmox",instance="pve1:9921"}', values: '0x100'}
      - {series: 'pve_ha_failover_in_progress_seconds{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '_x5 30+30x3 stale'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x100'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="x",type="qemu",template="0"}', values: '1x100'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="1",node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node_id="3",node="pve3"}', values: '1x4 0x100'}
      - {series: 'quorate_node_failed{job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x95 stale'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="HAFailoverDisarmed", alertstate="firing"}', eval_time: 5m, exp_samples: []}
    alert_rule_test:
      - {eval_time: 5m, alertname: HAFailoverDisarmed}
