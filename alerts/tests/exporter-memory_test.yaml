rule_files: [../rules/exporter-memory.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-exporter-memory, quorate-exporter-memory-last-known]
tests:
  - name: pve2 is upgraded after 50 minutes, and is off before that
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'pve_vm_migrate_total{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '0x60'}
      - {series: 'quorate_faults_known_since_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'pve_vm_migrate_total{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '3x34 stale _x14 0x10'}
      - {series: 'quorate_faults_known_since_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921"}', values: '_x50 3000x10'}
    alert_rule_test:
      - {eval_time: 29m, alertname: QuorateExporterTooOld}
      - eval_time: 49m
        alertname: QuorateExporterTooOld
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The exporter on node pve2 is too old for the alert rules, or lacks a collector (a)'
              description: 'It lacks the collector faults or tasks, so a crash of a guest without HA is not reported on pve2. If all exporters are too old, most alerts about guests, HA and migrations cannot fire, a lost node is reported after 2 minutes, and a reboot counts as a loss.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateExporterTooOld.md
      - {eval_time: 50m, alertname: QuorateExporterTooOld}

  - name: the disk is full for 40 minutes
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_faults_unsaved{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x39 0x20'}
    alert_rule_test:
      - eval_time: 39m
        alertname: QuorateFaultsNotSaved
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'Quorate on node pve1 cannot save its state (a)'
              description: 'Alerts still work. After a restart, the exporter can lack the time and the guests of a lost node, and which guests were stopped on purpose. A pager on this node can lose the messages that it has not sent yet.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateFaultsNotSaved.md
      - {eval_time: 40m, alertname: QuorateFaultsNotSaved}

  - name: only the relay cannot save
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_faults_unsaved{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '0x60'}
      - {series: 'quorate_pager_file_unsaved{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",file="sent.json"}', values: '0x60'}
      - {series: 'quorate_pager_file_unsaved{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",file="outbox.json"}', values: '1x39 0x20'}
    alert_rule_test:
      - {eval_time: 40m, alertname: QuorateFaultsNotSaved}
    promql_expr_test:
      - eval_time: 39m
        expr: 'ALERTS{alertname="QuorateFaultsNotSaved", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="QuorateFaultsNotSaved", alertstate="firing", cluster="a", node="pve1", severity="warning", subject="exporter"}', value: 1}

  - name: the disk of Prometheus is nearly full for 2 minutes, and later for 20
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="monitor:9921"}', values: '1x60'}
      - {series: 'quorate_monitoring_disk_near_full{cluster="a",job="proxmox",instance="monitor:9921"}', values: '1 1 0x17 1x19 0x20'}
    alert_rule_test:
      - {eval_time: 6m, alertname: MonitoringDiskNearFull}
      - eval_time: 30m
        alertname: MonitoringDiskNearFull
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The disk of Prometheus is nearly full (a)'
              description: 'It has less than 10 % free. When it is full, no fault of the cluster is reported.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MonitoringDiskNearFull.md
      - {eval_time: 50m, alertname: MonitoringDiskNearFull}
