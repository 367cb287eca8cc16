# promtool test rules hardware-memory_test.yaml
rule_files: [../rules/hardware-memory.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-node-memory, quorate-hardware-memory-last-known]
tests:
  - name: a node is reported until it has had enough memory for half an hour
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'quorate_node_memory_used_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '0.97x19 0.89x19 0.91 0.89x40'}
    alert_rule_test:
      - {eval_time: 14m, alertname: NodeMemoryLow}
      - eval_time: 16m
        alertname: NodeMemoryLow
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: warning, subject: hardware}
            exp_annotations:
              summary: 'Node pve1 is short of memory (a)'
              description: '97% of its memory are used, without caches. The kernel kills a guest when no memory is left.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeMemoryLow.md
      - {eval_time: 75m, alertname: NodeMemoryLow}
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertname="NodeMemoryLow", alertstate="firing"}[44m30s])
        eval_time: 65m
        exp_samples: [{labels: '{alertname="NodeMemoryLow", alertstate="firing", cluster="a", node="pve1", severity="warning", subject="hardware"}', value: 45}]

  - name: a short peak is not reported
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'quorate_node_memory_used_ratio{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '0.97x9 0.85x20'}
    alert_rule_test:
      - {eval_time: 20m, alertname: NodeMemoryLow}
