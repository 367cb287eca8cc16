rule_files: [../rules/exporter.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-exporter, quorate-exporter-lasting]
tests:
  - name: pve1 stays open for 70 minutes, and pve2 for 20
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'quorate_exporter_open{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x69 0x30'}
      - {series: 'quorate_exporter_open{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x19 0x80'}
    alert_rule_test:
      - {eval_time: 55m, alertname: QuorateExporterOpen}
      - eval_time: 65m
        alertname: QuorateExporterOpen
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The exporter on node pve1 has no login (a)'
              description: 'Each machine that reaches it can read the names of guests, software versions and serial numbers.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateExporterOpen.md
      - {eval_time: 90m, alertname: QuorateExporterOpen}
