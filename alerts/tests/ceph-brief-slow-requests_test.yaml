# A fault that comes and goes has not lasted.
rule_files: [../rules/ceph-pg.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-pg, ceph-usual]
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

  - name: requests were slow before a restart of the exporter, which leaves out states that it has not seen
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x14'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9921"}', values: '5x11 stale 0 0'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9921",type="SLOW_OPS",ceph_daemon="osd.1"}', values: '1x11 stale'}
    promql_expr_test:
      - {eval_time: 12m, expr: 'count(ALERTS{alertname="CephClientsBlocked", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 13m, expr: 'count(ALERTS{alertname="CephClientsBlocked"})', exp_samples: []}
