# promtool test rules quorum-services_test.yaml
rule_files: [../rules/quorum-services.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-services, quorate-quorum-services-last-known]
tests:
  - name: a failed service is reported until it starts, also while its exporter is away
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x9 0x9 1x10'}
      - {series: 'quorate_service_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",daemon="pvescheduler"}', values: '0 1x8 stale _x9 0x10'}
    alert_rule_test:
      - {eval_time: 4m, alertname: NodeServiceDown}
      - eval_time: 18m
        alertname: NodeServiceDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, daemon: pvescheduler, severity: warning, subject: quorum}
            exp_annotations:
              summary: 'Service pvescheduler does not run on node pve1 (a)'
              description: 'No backup job or replication job starts on pve1.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeServiceDown.md
      - {eval_time: 22m, alertname: NodeServiceDown}

  - name: a failure that resets the node, and a service with another alert, are not reported
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1 1 0x10'}
      - {series: 'quorate_service_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",daemon="watchdog-mux"}', values: '0 1 stale'}
      - {series: 'quorate_service_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",daemon="pveproxy"}', values: '1x12'}
    alert_rule_test:
      - {eval_time: 6m, alertname: NodeServiceDown}
      - {eval_time: 10m, alertname: NodeServiceDown}
