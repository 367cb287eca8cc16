# A fault that comes and goes has not lasted.
rule_files: [../rules/ceph-pg.yaml]
evaluation_interval: 1m
tests:
  - name: requests are slow twice, and then Ceph falls silent
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9921",type="SLOW_OPS",ceph_daemon="osd.1"}', values: '1 0x8 1 stale'}
    promql_expr_test:
      - eval_time: 22m
        expr: 'count(ALERTS{alertname="CephClientsBlocked", alertstate="firing"})'
        exp_samples: []
