# promtool test rules hardware-clocks_test.yaml
rule_files: [../rules/hardware-clocks.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-clocks, quorate-hardware-clocks-last-known]
tests:
  - name: a wrong clock is reported until it is set
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'quorate_node_clock_error_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '552x19 0x10'}
      - {series: 'quorate_node_clock_error_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '20x30'}
    alert_rule_test:
      - {eval_time: 14m, alertname: NodeClockWrong}
      - eval_time: 16m
        alertname: NodeClockWrong
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: warning, subject: hardware}
            exp_annotations:
              summary: 'The clock of pve1 differs from the others (a)'
              description: 'The difference is 9m 12s. Logins can fail, and its jobs run at the wrong time.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClockWrong.md
      - {eval_time: 23m, alertname: NodeClockWrong}
