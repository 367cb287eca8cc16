# Faults of Ceph that come without a manager, or that get worse.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml, ../rules/ceph-osd.yaml, ../rules/ceph-pg.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-context, ceph-recording, ceph-mon, ceph-away, ceph-health, ceph-osd, ceph-space, ceph-pg, ceph-growth, ceph-usual]
tests:
  - name: without a manager, one of three hosts is down and out, then a second one fails
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph_mgr"}', values: '0x90'}
      - {series: 'ceph_pool_metadata{job="proxmox", instance="pve1:9921", pool_id="1", name="rbd", description="replica:3"}', values: '1x90'}
      - {series: 'quorate_ceph_pool_copies{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '3x90'}
      - {series: 'quorate_ceph_pool_min_copies{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '2x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0", hostname="pve1", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0"}', values: '1x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0"}', values: '1x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.1", hostname="pve2", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.1"}', values: '0x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.1"}', values: '1x9 0x80'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.2", hostname="pve3", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.2"}', values: '1x19 0x70'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.2"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CephPGsInactive}
      - {eval_time: 19m, alertname: CephPGsInactive}
      - eval_time: 21m
        alertname: CephPGsInactive
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Guests cannot read or write some of the data in Ceph'
              description: 'Guests hang when they use data in an inactive placement group (PG). No manager counts them, but OSDs are down on more hosts than a pool can lose. Ceph itself may report only a warning.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsInactive.md

  - name: without a manager, two of four hosts are down, and the pool has four copies
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph_mgr"}', values: '0x90'}
      - {series: 'ceph_pool_metadata{job="proxmox", instance="pve1:9921", pool_id="1", name="rbd", description="replica:4"}', values: '1x90'}
      - {series: 'quorate_ceph_pool_copies{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '4x90'}
      - {series: 'quorate_ceph_pool_min_copies{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '2x90'}
      - {series: 'ceph_pool_metadata{job="proxmox", instance="pve1:9921", pool_id="2", name=".mgr", description="replica:3"}', values: '1x90'}
      - {series: 'quorate_ceph_pool_copies{job="proxmox", instance="pve1:9921", pool_id="2"}', values: '3x90'}
      - {series: 'quorate_ceph_pool_min_copies{job="proxmox", instance="pve1:9921", pool_id="2"}', values: '2x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0", hostname="pve1", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0"}', values: '1x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0"}', values: '1x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.1", hostname="pve2", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.1"}', values: '0x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.1"}', values: '1x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.2", hostname="pve3", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.2"}', values: '0x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.2"}', values: '1x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.3", hostname="pve4", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.3"}', values: '1x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.3"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CephPGsInactive}

  - name: without a manager, one of four hosts was replaced by the others, and a second one fails
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph_mgr"}', values: '0x90'}
      - {series: 'ceph_pool_metadata{job="proxmox", instance="pve1:9921", pool_id="1", name="rbd", description="replica:3"}', values: '1x90'}
      - {series: 'quorate_ceph_pool_copies{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '3x90'}
      - {series: 'quorate_ceph_pool_min_copies{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '2x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0", hostname="pve1", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0"}', values: '1x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0"}', values: '1x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.1", hostname="pve2", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.1"}', values: '0x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.1"}', values: '0x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.2", hostname="pve3", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.2"}', values: '0x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.2"}', values: '1x90'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.3", hostname="pve4", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.3"}', values: '1x90'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.3"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 9m, alertname: CephPGsInactive}

  - name: an OSD and the disk of a monitor pass one limit after the other, and the monitor stops
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'ceph_health_status{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'ceph_osd_nearfull_ratio{job="proxmox", instance="pve1:9921"}', values: '0.85x90'}
      - {series: 'ceph_osd_full_ratio{job="proxmox", instance="pve1:9921"}', values: '0.95x90'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="OSD_NEARFULL", severity="HEALTH_WARN"}', values: '1x34 0x50'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="OSD_BACKFILLFULL", severity="HEALTH_WARN"}', values: '0x34 1x9 0x40'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="OSD_FULL", severity="HEALTH_ERR"}', values: '0x44 1x9 0x30'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="MON_DISK_LOW", severity="HEALTH_WARN"}', values: '1x19 0x60'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="MON_DISK_CRIT", severity="HEALTH_ERR"}', values: '0x19 1x9 0x50'}
      - {series: 'ceph_mon_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="mon.pve1", hostname="pve1"}', values: '1x90'}
      - {series: 'ceph_mon_quorum_status{job="proxmox", instance="pve1:9921", ceph_daemon="mon.pve1"}', values: '1x29 0x24 1x20'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"Ceph.*(Full|MonDisk.*)", alertstate="firing"})'
        eval_time: 50m
        exp_samples: [{labels: '{alertname="CephOSDNearFull"}', value: 1}, {labels: '{alertname="CephOSDBackfillFull"}', value: 1}, {labels: '{alertname="CephOSDFull"}', value: 1}, {labels: '{alertname="CephMonDiskLow"}', value: 1}, {labels: '{alertname="CephMonDiskCritical"}', value: 1}]
      - expr: 'group by (alertname) (ALERTS{alertname=~"Ceph.*(Full|MonDisk.*)", alertstate="firing"})'
        eval_time: 57m
        exp_samples: []

  - name: a pool is full, and the manager fails
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph_mgr"}', values: '1x9 0x9 1x20'}
      - {series: 'ceph_health_status{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="POOL_FULL", severity="HEALTH_WARN"}', values: '1x19 0x20'}
      - {series: 'ceph_pool_metadata{job="proxmox", instance="pve1:9921", pool_id="1", name="rbd", description="replica:3"}', values: '1x90'}
      - {series: 'quorate_ceph_pool_copies{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '3x90'}
      - {series: 'quorate_ceph_pool_min_copies{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '2x90'}
      - {series: 'ceph_pool_stored{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '100x9 stale _x8 10x20'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '100x90'}
    promql_expr_test:
      - expr: 'group by (pool) (ALERTS{alertname=~"CephPoolFull", alertstate="firing"})'
        eval_time: 15m
        exp_samples: [{labels: '{pool="rbd"}', value: 1}]
      - expr: 'group by (pool) (ALERTS{alertname=~"CephPoolFull", alertstate="firing"})'
        eval_time: 24m
        exp_samples: []

  - name: requests are slow after an OSD fails, and stay slow
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox", instance="pve1:9921"}', values: '0x4 3x40'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0", hostname="pve1", device_class="ssd"}', values: '1x90'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0"}', values: '1x4 0x40'}
      - {series: 'ceph_osd_in{job="proxmox", instance="pve1:9921", ceph_daemon="osd.0"}', values: '1x90'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"CephSlowOps", alertstate="firing"})'
        eval_time: 12m
        exp_samples: []
      - expr: 'group by (alertname) (ALERTS{alertname=~"CephSlowOps", alertstate="firing"})'
        eval_time: 18m
        exp_samples: [{labels: '{alertname="CephSlowOps"}', value: 1}]

  - name: one PG stays undersized, while Ceph restores the copies of an OSD that has failed too
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x80'}
      - {series: 'ceph_pg_undersized{job="proxmox", instance="pve1:9921", pool_id="1"}', values: '1x34 10x9 1x24 0x10'}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="CephPGsUndersized", alertstate="firing"}[34m30s])
        eval_time: 69m
        exp_samples:
          - {labels: '{alertname="CephPGsUndersized", alertstate="firing", severity="warning", subject="ceph"}', value: 35}
    alert_rule_test:
      - {eval_time: 71m, alertname: CephPGsUndersized}
