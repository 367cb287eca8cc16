# The exporter on a node reports whether a manager should run there.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-away, ceph-context, ceph-health, ceph-recording, ceph-mon]
tests:
  - name: a manager has failed before Prometheus was installed
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve1"}', values: '1x30'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x30'}
      - {series: 'quorate_ceph_mgr_enabled{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x30'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="CephMgrStandbyLost", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: the old values of a dead exporter do not hide the failure
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve1"}', values: '1x30'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1 0x30'}
      - {series: 'quorate_ceph_mgr_enabled{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve2:9921",ceph_daemon="mgr.pve2"}', values: '1'}
    promql_expr_test:
      - {eval_time: 16m, expr: 'count(ALERTS{alertname="CephMgrStandbyLost", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a manager is removed
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve1"}', values: '1x30'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x30'}
      - {series: 'quorate_ceph_mgr_enabled{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1 1 0x30'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve2"}', values: '1 1 stale'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="CephMgrStandbyLost", alertstate="firing"})', exp_samples: []}

  - name: a dead node is removed with its target
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve1"}', values: '1x30'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1 1 0x15 stale'}
      - {series: 'quorate_ceph_mgr_enabled{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1 1 stale'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve2"}', values: '1 1 stale'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="CephMgrStandbyLost", alertstate="firing"})', exp_samples: []}

  - name: a manager without a unit fails
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve1"}', values: '1x30'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x30'}
      - {series: 'quorate_ceph_mgr_enabled{job="proxmox",instance="pve2:9921",node="pve2"}', values: '0x30'}
      - {series: 'ceph_mgr_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="mgr.pve2"}', values: '1 1 stale'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="CephMgrStandbyLost", alertstate="firing"})', exp_samples: [{value: 1}]}
