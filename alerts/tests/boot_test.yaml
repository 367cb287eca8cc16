rule_files: [../rules/boot.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-boot, quorate-guest-failures, quorate-guest-starts]
tests:
  - name: a fence is one alert for an hour, also while the exporter restarts and the clock is set
    interval: 1m
    input_series:
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="ha_watchdog",before="network_driver",journal="read"}', values: '_x5 4000000001x4 stale _x9 4000000001x70'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="ha_watchdog",before="network_driver",journal="read"}', values: '_x5 280x4 stale _x9 283x70'}
    alert_rule_test:
      - {eval_time: 4m, alertname: NodeRebootedUnexpectedly}
      - eval_time: 5m
        alertname: NodeRebootedUnexpectedly
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, boot: '4000000001', reason: ha_watchdog, before: network_driver, severity: warning, subject: boot}
            exp_annotations:
              summary: 'Node pve1 was reset by the HA watchdog (a)'
              description: 'pve1 has booted again. In the last 3 minutes of its journal, a network driver hung.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeRebootedUnexpectedly.md
      - {eval_time: 65m, alertname: NodeRebootedUnexpectedly}
    promql_expr_test:
      - eval_time: 18m
        expr: 'ALERTS{alertname="NodeRebootedUnexpectedly", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeRebootedUnexpectedly", alertstate="firing", cluster="a", node="pve1", boot="4000000001", reason="ha_watchdog", before="network_driver", severity="warning", subject="boot"}', value: 1}
      - eval_time: 64m
        expr: 'ALERTS{alertname="NodeRebootedUnexpectedly", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeRebootedUnexpectedly", alertstate="firing", cluster="a", node="pve1", boot="4000000001", reason="ha_watchdog", before="network_driver", severity="warning", subject="boot"}', value: 1}

  - name: two power cuts are two alerts
    interval: 1m
    input_series:
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="unknown",before="",journal="read"}', values: '7x4 8x20'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="unknown",before="",journal="read"}', values: '0x4 290x20'}
    alert_rule_test:
      - eval_time: 4m
        alertname: NodeRebootedUnexpectedly
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, boot: '7', reason: unknown, severity: warning, subject: boot}
            exp_annotations:
              summary: 'Node pve1 rebooted without a shutdown (a)'
              description: 'pve1 has booted again. Its journal shows no reason: a power loss, a reset or a freeze.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeRebootedUnexpectedly.md
    promql_expr_test:
      - eval_time: 6m
        expr: 'ALERTS{alertname="NodeRebootedUnexpectedly", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeRebootedUnexpectedly", alertstate="firing", cluster="a", node="pve1", boot="7", reason="unknown", severity="warning", subject="boot"}', value: 1}
          - {labels: 'ALERTS{alertname="NodeRebootedUnexpectedly", alertstate="firing", cluster="a", node="pve1", boot="8", reason="unknown", severity="warning", subject="boot"}', value: 1}

  - name: a panic and a hardware error
    interval: 1m
    input_series:
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="panic",before="",journal="read"}', values: '7x5'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="panic",before="",journal="read"}', values: '0x5'}
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",reason="hardware_error",before="hardware_error",journal="read"}', values: '8x5'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",reason="hardware_error",before="hardware_error",journal="read"}', values: '0x5'}
    alert_rule_test:
      - eval_time: 1m
        alertname: NodeRebootedUnexpectedly
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, boot: '7', reason: panic, severity: warning, subject: boot}
            exp_annotations:
              summary: 'Node pve1 rebooted after a kernel panic (a)'
              description: 'pve1 has booted again.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeRebootedUnexpectedly.md
          - exp_labels: {cluster: a, node: pve2, boot: '8', reason: hardware_error, before: hardware_error, severity: warning, subject: boot}
            exp_annotations:
              summary: 'Node pve2 rebooted after a hardware error (a)'
              description: 'pve2 has booted again. In the last 3 minutes of its journal, the kernel logged a hardware error.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeRebootedUnexpectedly.md

  - name: an orderly reboot, a first boot and a journal that cannot be read are no alert
    interval: 1m
    input_series:
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="orderly",before="",journal="read"}', values: '7x5'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="orderly",before="",journal="read"}', values: '0x5'}
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",reason="unknown",before="",journal="missing"}', values: '8x5'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",reason="unknown",before="",journal="missing"}', values: '0x5'}
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",reason="unknown",before="",journal="unreadable"}', values: '9x5'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",reason="unknown",before="",journal="unreadable"}', values: '0x5'}
    alert_rule_test:
      - {eval_time: 2m, alertname: NodeRebootedUnexpectedly}

  - name: an upgrade long after a fence is no alert
    interval: 1m
    input_series:
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="ha_watchdog",before="",journal="read"}', values: '_x5 7x5'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="ha_watchdog",before="",journal="read"}', values: '_x5 -7200x5'}
    alert_rule_test:
      - {eval_time: 7m, alertname: NodeRebootedUnexpectedly}

  - name: an orderly reboot is no alert while Prometheus still has the series of an old panic
    interval: 1m
    input_series:
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="panic",before="",journal="read"}', values: '7x2'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="panic",before="",journal="read"}', values: '-90000x2'}
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="orderly",before="",journal="read"}', values: '_x4 8x5'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="orderly",before="",journal="read"}', values: '_x4 200x5'}
    alert_rule_test:
      - {eval_time: 5m, alertname: NodeRebootedUnexpectedly}

  - name: a near miss is an alert for an hour, also if the exporter ends
    interval: 1m
    input_series:
      - {series: 'quorate_watchdog_near_miss_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '_x5 280x9 stale'}
    alert_rule_test:
      - {eval_time: 4m, alertname: WatchdogNearlyExpired}
      - eval_time: 5m
        alertname: WatchdogNearlyExpired
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: warning, subject: boot}
            exp_annotations:
              summary: 'The HA watchdog nearly reset node pve1 (a)'
              description: 'HA did not update the watchdog of pve1 for more than 50 s. After 60 s, the node and its guests are reset. The usual cause is a loss of quorum, or a node that hangs.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/WatchdogNearlyExpired.md
      - {eval_time: 65m, alertname: WatchdogNearlyExpired}
    promql_expr_test:
      - eval_time: 60m
        expr: 'ALERTS{alertname="WatchdogNearlyExpired", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="WatchdogNearlyExpired", alertstate="firing", cluster="a", node="pve1", severity="warning", subject="boot"}', value: 1}

  - name: an old near miss is no alert
    interval: 1m
    input_series:
      - {series: 'quorate_watchdog_near_miss_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '-4000x5'}
    alert_rule_test:
      - {eval_time: 2m, alertname: WatchdogNearlyExpired}

  - name: a node that answers only 100 minutes after its fence is reported then, for an hour
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x104 1x80'}
      - {series: 'quorate_boot_id{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="ha_watchdog",before="",journal="read"}', values: '_x105 9x80'}
      - {series: 'quorate_boot_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",reason="ha_watchdog",before="",journal="read"}', values: '_x105 300x80'}
    promql_expr_test:
      - {eval_time: 106m, expr: 'count(ALERTS{alertstate="firing", reason="ha_watchdog"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 160m, expr: 'count(ALERTS{alertstate="firing", reason="ha_watchdog"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 167m, expr: ALERTS}
