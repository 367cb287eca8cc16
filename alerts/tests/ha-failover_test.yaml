rule_files: [../rules/ha.yaml, ../rules/boot.yaml, ../rules/guests.yaml, ../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-ha-guests, quorate-ha]
tests:
  - name: the guest starts nowhere, and is repaired later
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x23 0x7 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="error",id="qemu/103",node=""}', values: '_x12 1+15x11 0x7 stale'}
      - {series: 'quorate_guest_start_failed_timestamp_seconds{cluster="a",job="proxmox",instance="pve1",id="qemu/103",node="pve2",cause="other"}', values: '_x12 170x12'}
    alert_rule_test:
      - {eval_time: 2m45s, alertname: HAFailoverFailed, exp_alerts: []}
      - eval_time: 3m
        alertname: HAFailoverFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: a, id: qemu/103, node: pve3}
            exp_annotations:
              summary: Failover of vm:103 (db1) from pve3 failed (a)
              description: 'HA could not start it, and has given up. It ignores this guest until you disable it and start it again. Its start on pve2 failed. `quorate status` shows the error.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md
      - {eval_time: 6m15s, alertname: HAFailoverFailed, exp_alerts: []}

  - name: a Prometheus that was off does not fire for a failover that was repaired meanwhile
    interval: 15s
    input_series:
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '300+15x5 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="error",id="qemu/103",node=""}', values: '300+15x5 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="failover",id="qemu/103",node=""}', values: '300+15x5 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x5 stale _x53 1x12'}
      # Its node has just booted, and has quorum a minute later.
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x5 stale _x57 0x8'}
    promql_expr_test:
      - {expr: 'count(quorate:ha_failover_failed:lasting > 0)', eval_time: 1m15s, exp_samples: [{labels: '{}', value: 1}]}
    alert_rule_test:
      - {eval_time: 15m, alertname: HAFailoverFailed, exp_alerts: []}
      - {eval_time: 15m45s, alertname: HAFailoverFailed, exp_alerts: []}
      - {eval_time: 17m, alertname: HAFailoverFailed, exp_alerts: []}

  - name: it goes on after a restart of the exporter, which no longer knows the lost node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x19 stale _x9 0x50'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x19 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="error",id="qemu/103",node=""}', values: '_x12 1+15x7 stale _x9 1+15x29 0x7 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="failover",id="qemu/103",node=""}', values: '1x19 stale _x9 1x29 0x7 stale'}
    alert_rule_test:
      # Only in the text: the lost node is still named.
      - eval_time: 14m
        alertname: HAFailoverFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: a, id: qemu/103, node: pve3}
            exp_annotations:
              summary: Failover of vm:103 (db1) from pve3 failed (a)
              description: 'HA could not start it, and has given up. It ignores this guest until you disable it and start it again.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md
      - {eval_time: 15m15s, alertname: HAFailoverFailed, exp_alerts: []}

  - name: no node may run the guest
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x40'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="recovery",id="qemu/103",node="pve3"}', values: '_x8 1+15x30'}
    alert_rule_test:
      - {eval_time: 2m45s, alertname: HAFailoverFailed, exp_alerts: []}
      - eval_time: 3m
        alertname: HAFailoverFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: a, id: qemu/103, node: pve3}
            exp_annotations:
              summary: Failover of vm:103 (db1) from pve3 failed (a)
              description: 'HA finds no online node that may run it.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

  - name: the node is not fenced
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x80'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve1",id="qemu/103",state="fence"}', values: '1x40'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x40'}
    alert_rule_test:
      - {eval_time: 5m45s, alertname: HAFailoverFailed, exp_alerts: []}
      - eval_time: 6m
        alertname: HAFailoverFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: a, id: qemu/103, node: pve3}
            exp_annotations:
              summary: Failover of vm:103 (db1) from pve3 failed (a)
              description: 'The fencing of its node is not confirmed.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

  - name: the guest is frozen
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="unfenced",id="qemu/103",node="pve3"}', values: '1+15x40'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x40'}
    alert_rule_test:
      - {eval_time: 5m45s, alertname: HAFailoverFailed, exp_alerts: []}
      - eval_time: 6m
        alertname: HAFailoverFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: a, id: qemu/103, node: pve3}
            exp_annotations:
              summary: Failover of vm:103 (db1) from pve3 failed (a)
              description: 'HA has not begun to fence its node.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

  - name: HA is disarmed during the failover
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="disarmed",id="qemu/103",node=""}', values: '1+15x40'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x40'}
    alert_rule_test:
      - {eval_time: 5m45s, alertname: HAFailoverFailed, exp_alerts: []}
      - eval_time: 6m
        alertname: HAFailoverFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: a, id: qemu/103, node: pve3}
            exp_annotations:
              summary: Failover of vm:103 (db1) from pve3 failed (a)
              description: 'HA was disarmed before the guest ran on another node.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

  - name: no manager works
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '1+15x40'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x40'}
    alert_rule_test:
      - {eval_time: 5m45s, alertname: HAFailoverFailed, exp_alerts: []}
      - eval_time: 6m
        alertname: HAFailoverFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: a, id: qemu/103, node: pve3}
            exp_annotations:
              summary: Failover of vm:103 (db1) from pve3 failed (a)
              description: 'The HA manager does not work.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

  - name: the start hangs
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x40'}
    alert_rule_test:
      - {eval_time: 5m45s, alertname: HAFailoverFailed, exp_alerts: []}
      - eval_time: 6m
        alertname: HAFailoverFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: a, id: qemu/103, node: pve3}
            exp_annotations:
              summary: Failover of vm:103 (db1) from pve3 failed (a)
              description: 'No node has reported a successful start.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md

  - name: an error after a successful failover
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x12 0x7 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="error",id="qemu/103",node=""}', values: '_x16 1+15x30'}
    alert_rule_test:
      - {eval_time: 5m, alertname: HAFailoverFailed, exp_alerts: []}
      - {eval_time: 10m, alertname: HAFailoverFailed, exp_alerts: []}

  - name: the guest was started by hand
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/103",name="db1",node="pve2"}', values: '1x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="manager",id="",node=""}', values: '0x80'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="lost",id="qemu/103",node="pve3"}', values: '1+15x40'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/103"}', values: '0x15 1x25'}
      - {series: 'quorate_ha_condition_seconds{cluster="a",job="proxmox",instance="pve1",condition="error",id="qemu/103",node=""}', values: '_x12 1+15x28'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve2",node_id="2"}', values: '1x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 8m, alertname: HAFailoverFailed, exp_alerts: []}
