# A fault that was seen once, before the data ended, has not lasted.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-pg.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-recording, ceph-pg, ceph-mon, ceph-away, ceph-context, ceph-health, ceph-usual]
tests:
  - name: unfound objects
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9921"}', values: '2 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CephObjectsUnfound", alertstate="firing"})', eval_time: 8m, exp_samples: []}

  - name: slow requests
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9921",type="SLOW_OPS",ceph_daemon="osd.1"}', values: '1 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CephClientsBlocked", alertstate="firing"})', eval_time: 12m, exp_samples: []}

  - name: no manager
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9921",source="ceph"}', values: '1 0x10'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9921",source="ceph_mgr"}', values: '0x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CephNoActiveMgr", alertstate="firing"})', eval_time: 8m, exp_samples: []}
