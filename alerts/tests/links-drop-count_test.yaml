# The number of drops is never more than corosync has counted. Its counter begins at 1.
rule_files: [../rules/links.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-links-facts, quorate-links, quorate-links-probes]
tests:
  - name: one or two drops in the first scrapes of a new Prometheus are no flapping
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x8'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x8'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '1 2 _ 2x5'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve1:9921",peer="pve2",link="1"}', values: '40 41 42x6'}
    promql_expr_test:
      - eval_time: 2m
        expr: max by (link) (max_over_time(quorate:link_down:increase10m[5m]))
        exp_samples: [{labels: '{link="0"}', value: 1}, {labels: '{link="1"}', value: 2}]
    alert_rule_test:
      - {eval_time: 2m, alertname: CorosyncLinkFlapping, exp_alerts: []}

  - name: three drops count as three, before the observer fails and after a restart of its corosync
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x8'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '1 3 4 stale'}
      - {series: 'corosync_link_down_total{job="proxmox",instance="pve1:9921",peer="pve2",link="1"}', values: '40 1 2 3 4x4'}
    promql_expr_test:
      - eval_time: 2m
        expr: max by (link) (quorate:link_down:increase10m)
        exp_samples: [{labels: '{link="0"}', value: 3}, {labels: '{link="1"}', value: 3}]
