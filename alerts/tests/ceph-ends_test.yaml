# An alert about Ceph does not end because a second fault comes. It neither ends nor begins because Ceph falls silent.
rule_files: [../rules/ceph-recording.yaml, ../rules/quorum.yaml, ../rules/ceph-osd.yaml, ../rules/ceph-mon.yaml, ../rules/ceph-pg.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, ceph-recording, quorate-pause, quorate-targets, ceph-osd, ceph-space, ceph-mon, ceph-away,
  ceph-context, ceph-health, ceph-pg, ceph-growth, ceph-usual]
tests:
  - name: an OSD is down, and then the other one of its node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'ceph_osd_up{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '0x60'}
      - {series: 'ceph_osd_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.0",hostname="pve2"}', values: '1x60'}
      - {series: 'ceph_osd_up{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '1x27 0x32'}
      - {series: 'ceph_osd_metadata{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.1",hostname="pve2"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="CephOSDDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2",ceph_daemon="osd.0"}', value: 1}]}
      - {eval_time: 14m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="CephOSDDown", alertstate="firing"})', exp_samples: [{labels: '{node="pve2",ceph_daemon="osd.0"}', value: 1}]}

  - name: the monitors have no quorum, and then the nodes
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 0x8 1x31'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1:9921",source="ceph"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 6m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 8m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="CephMonitorsUnreachable", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}

  - name: placement groups are inactive, and then the manager fails
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'ceph_healthcheck_slow_ops{cluster="a",job="ceph",instance="pve1:9921"}', values: '0x40'}
      - {series: 'ceph_pg_total{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '16x19 stale'}
      - {series: 'ceph_pg_active{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '9x19 stale'}
      - {series: 'ceph_pg_creating{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '0x19 stale'}
      - {series: 'ceph_pg_stale{cluster="a",job="ceph",instance="pve1:9921",pool_id="1"}', values: '0x19 stale'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group(ALERTS{alertname="CephPGsInactive", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}

  - name: Ceph falls silent during a restart of its daemons
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9921"}', values: '2x2 stale'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9921",name="MDS_ALL_DOWN",severity="HEALTH_ERR"}', values: '1x2 stale'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '0x2 stale'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '1x2 stale'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '16x2 stale'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '9x2 stale'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x2 stale'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x2 stale'}
    promql_expr_test:
      - eval_time: 7m
        expr: 'group by (alertname) (ALERTS{subject="ceph", severity!="info", alertstate="firing"})'
        exp_samples: []

  - name: Ceph falls silent after the alerts, and comes back without the OSD and the check
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9921"}', values: '2x24 stale _x15 0x20'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9921",name="MDS_ALL_DOWN",severity="HEALTH_ERR"}', values: '1x24 stale'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '0x24 stale'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '1x24 stale _x15 1x20'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '16x24 stale _x15 16x20'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '9x24 stale _x15 16x20'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x24 stale _x15 0x20'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x24 stale _x15 0x20'}
    promql_expr_test:
      - eval_time: 9m
        expr: 'group by (alertname) (ALERTS{subject="ceph", severity!="info", alertstate="firing"})'
        exp_samples: [{labels: '{alertname="CephHealthError"}', value: 1}, {labels: '{alertname="CephOSDDown"}', value: 1}, {labels: '{alertname="CephPGsInactive"}', value: 1}]
      - eval_time: 12m
        expr: 'group by (alertname) (ALERTS{subject="ceph", severity!="info", alertstate="firing"})'
        exp_samples: []

  - name: Ceph falls silent after the alerts, and the cluster is removed
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x32 stale'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9921"}', values: '2x24 stale'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9921",name="MDS_ALL_DOWN",severity="HEALTH_ERR"}', values: '1x24 stale'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '0x24 stale'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '1x24 stale'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '16x24 stale'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '9x24 stale'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x24 stale'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x24 stale'}
    promql_expr_test:
      - eval_time: 7m
        expr: 'group by (alertname) (ALERTS{subject="ceph", severity!="info", alertstate="firing"})'
        exp_samples: [{labels: '{alertname="CephHealthError"}', value: 1}, {labels: '{alertname="CephOSDDown"}', value: 1}, {labels: '{alertname="CephPGsInactive"}', value: 1}]
      - eval_time: 9m
        expr: 'group by (alertname) (ALERTS{subject="ceph", severity!="info", alertstate="firing"})'
        exp_samples: []

  - name: the start of a fault is the time at which Ceph marked the OSD down
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '1 0 1 0 1 0 0 stale'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'max(quorate:osd_down:since)', exp_samples: [{labels: '{}', value: 300}]}
      - {eval_time: 8m, expr: 'max(quorate:osd_flaps:since)', exp_samples: [{labels: '{}', value: 60}]}
