# A source that fails can be removed.
rule_files: [../rules/quorum.yaml, ../rules/exporter.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-exporter, quorate-exporter-lasting]
tests:
  - name: the exporter is off for 20 minutes, and comes back without the source
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x10 0x19 1x10'}
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9921",source="qemu"}', values: '0x10 stale'}
    promql_expr_test:
      - eval_time: 10m
        expr: 'count(ALERTS{alertname="QuorateSourceDown", alertstate="firing"})'
        exp_samples: [{value: 1}]
      - eval_time: 30m
        expr: 'count(ALERTS{alertname="QuorateSourceDown", alertstate="firing"})'
        exp_samples: [{value: 1}]
      - eval_time: 34m
        expr: 'count(ALERTS{alertname="QuorateSourceDown", alertstate="firing"})'
        exp_samples: []
