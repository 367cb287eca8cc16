# The same facts come from one exporter or from three, with or without a label cluster.
rule_files: [../rules/ha.yaml, ../rules/guests.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-ha-guests, quorate-guests, quorate-ha]
tests:
  - name: a guest in error is one page, however many exporters tell, and in its own cluster only
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="error",id="qemu/100",node=""}', values: '_x4 1+15x40'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve2:9221",condition="error",id="qemu/100",node=""}', values: '_x4 1+15x40'}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 45s, alertname: HAServiceError, exp_alerts: []}
      # Only in the text: no node and no reason are known.
      - eval_time: 1m
        alertname: HAServiceError
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east, id: 'qemu/100'}
            exp_annotations:
              summary: 'HA guest vm:100 is in state error (east)'
              description: 'The HA manager could not start, stop or move vm:100, and has given up. It ignores this guest until you disable it and start it again.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md
    promql_expr_test:
      - eval_time: 10m
        expr: 'ALERTS{alertname="HAServiceError", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="HAServiceError", alertstate="firing", severity="critical", subject="ha", cluster="east", id="qemu/100"}', value: 1}

  - name: one exporter without a label cluster pages the same, and no more when the guest was disabled
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{job="proxmox",instance="pve1:9221",condition="error",id="lxc/101",node=""}', values: '1+15x3 0x7 stale'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HAServiceError, exp_alerts: []}
    promql_expr_test:
      - eval_time: 45s
        expr: 'ALERTS{alertname="HAServiceError", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="HAServiceError", alertstate="firing", severity="critical", subject="ha", id="lxc/101"}', value: 1}

  - name: a failover that takes its usual time is no page
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="unfenced",id="qemu/103",node="pve3"}', values: '5+15x3 0x7 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="fence",id="",node="pve3"}', values: '_x4 5+15x4 0x7 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="recovery",id="qemu/103",node="pve3"}', values: '_x9 5 0x7 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="failover",id="qemu/103",node=""}', values: '5+15x9 0x7 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="agent",id="",node="pve3"}', values: '_x2 1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103"}', values: '5+15x9 stale'}
    alert_rule_test:
      - {eval_time: 2m, alertname: HAServiceError, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HAServiceError, exp_alerts: []}
      - {eval_time: 14m, alertname: HAServiceError, exp_alerts: []}
      - {eval_time: 2m, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 14m, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 2m, alertname: HAFenceNotConfirmed, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HAFenceNotConfirmed, exp_alerts: []}
      - {eval_time: 14m, alertname: HAFenceNotConfirmed, exp_alerts: []}
      - {eval_time: 2m, alertname: HAServiceFrozenOnDeadNode, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HAServiceFrozenOnDeadNode, exp_alerts: []}
      - {eval_time: 14m, alertname: HAServiceFrozenOnDeadNode, exp_alerts: []}
      - {eval_time: 2m, alertname: HAFailoverSlow, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HAFailoverSlow, exp_alerts: []}
      - {eval_time: 14m, alertname: HAFailoverSlow, exp_alerts: []}
      - {eval_time: 2m, alertname: HAManagerDead, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HAManagerDead, exp_alerts: []}
      - {eval_time: 14m, alertname: HAManagerDead, exp_alerts: []}
      - {eval_time: 2m, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 14m, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 2m, alertname: HALRMDead, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HALRMDead, exp_alerts: []}
      - {eval_time: 14m, alertname: HALRMDead, exp_alerts: []}
      - {eval_time: 2m, alertname: HADisarmed, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HADisarmed, exp_alerts: []}
      - {eval_time: 14m, alertname: HADisarmed, exp_alerts: []}

  - name: a guest for which no node is allowed pages after a minute
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="recovery",id="qemu/103",node="pve3"}', values: '_x4 5+15x60'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve2:9221",condition="recovery",id="qemu/103",node="pve3"}', values: '_x4 5+15x60'}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 1m45s, alertname: HARecoveryStuck, exp_alerts: []}
      - eval_time: 2m
        alertname: HARecoveryStuck
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east, id: 'qemu/103', node: pve3}
            exp_annotations:
              summary: 'HA guest vm:103 is off: no other node may run it (east)'
              description: 'Node pve3 was lost, and HA finds no online node that may run its guest vm:103. The guest stays off until there is one.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HARecoveryStuck.md

  - name: a round in recovery is no page
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="recovery",id="qemu/103",node="pve3"}', values: '_x4 5+15x2 0x7 stale'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 1m30s, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 2m, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 5m, alertname: HARecoveryStuck, exp_alerts: []}

  - name: a fencing that nobody confirms pages after three minutes
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="fence",id="",node="pve3"}', values: '_x4 5+15x60'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve2:9221",condition="fence",id="",node="pve3"}', values: '_x4 5+15x60'}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 3m45s, alertname: HAFenceNotConfirmed, exp_alerts: []}
      - eval_time: 4m
        alertname: HAFenceNotConfirmed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east, node: pve3}
            exp_annotations:
              summary: 'Fencing of node pve3 is not confirmed (east)'
              description: 'The HA manager has tried to fence pve3 for more than 3 minutes. The node may still run and write to shared disks, so its HA guests are not started on other nodes.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFenceNotConfirmed.md

  - name: a guest frozen on a dead node pages although there never is an error
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="unfenced",id="qemu/102",node="pve3"}', values: '_x3 5+15x60'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve2:9221",condition="unfenced",id="qemu/102",node="pve3"}', values: '_x3 5+15x60'}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 3m30s, alertname: HAServiceFrozenOnDeadNode, exp_alerts: []}
      - eval_time: 3m45s
        alertname: HAServiceFrozenOnDeadNode
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east, id: 'qemu/102', node: pve3}
            exp_annotations:
              summary: 'HA guest vm:102 is stuck on the offline node pve3 (east)'
              description: 'pve3 has been offline for at least 3m 5s, and the HA manager does not start vm:102 on another node. It will not do this later either: you must act.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceFrozenOnDeadNode.md

  - name: no manager at work
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="manager",id="",node=""}', values: '_x7 15+15x60'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve2:9221",condition="manager",id="",node=""}', values: '_x7 15+15x60'}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 4m15s, alertname: HAManagerDead, exp_alerts: []}
      - eval_time: 4m45s
        alertname: HAManagerDead
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east}
            exp_annotations:
              summary: 'The HA manager does not work (east)'
              description: 'No HA master has been active for at least 3m 15s. If a node fails now, its HA guests are not restarted.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAManagerDead.md
      - {eval_time: 14m, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 14m, alertname: HADisarmed, exp_alerts: []}

  - name: a master that is replaced when its lock has expired is no page
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="manager",id="",node=""}', values: '_x3 15+15x7 0x7 stale'}
    alert_rule_test:
      - {eval_time: 2m15s, alertname: HAManagerDead, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HAManagerDead, exp_alerts: []}
      - {eval_time: 4m30s, alertname: HAManagerDead, exp_alerts: []}

  - name: guests under HA and never a master
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="no_master",id="",node=""}', values: '5+15x60'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve2:9221",condition="no_master",id="",node=""}', values: '5+15x60'}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9221",id="lxc/101",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/102",state="started"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 1m45s, alertname: HANoMaster, exp_alerts: []}
      - eval_time: 2m
        alertname: HANoMaster
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east}
            exp_annotations:
              summary: 'HA has no master (east)'
              description: 'Guests are managed by HA (number: 2), but no node has become HA master. HA does not start these guests, and does not restart them when a node fails.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HANoMaster.md
      - {eval_time: 14m, alertname: HAManagerDead, exp_alerts: []}

  - name: a first master that comes in time
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="no_master",id="",node=""}', values: '5+15x4 0x7 stale'}
    alert_rule_test:
      - {eval_time: 1m15s, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 2m, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 5m, alertname: HANoMaster, exp_alerts: []}

  - name: a dead agent on a node that is online
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="agent",id="",node="pve2"}', values: '_x7 15+15x60'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve2:9221",condition="agent",id="",node="pve2"}', values: '_x7 15+15x60'}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 4m15s, alertname: HALRMDead, exp_alerts: []}
      - eval_time: 4m45s
        alertname: HALRMDead
        exp_alerts:
          - exp_labels: {severity: warning, subject: ha, cluster: east, node: pve2}
            exp_annotations:
              summary: 'The HA agent of node pve2 does not work (east)'
              description: 'pve2 is online, but its HA agent (pve-ha-lrm) has not reported for at least 3m 15s. HA cannot start or stop guests there.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HALRMDead.md

  - name: a failover beyond four minutes is slow
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="failover",id="qemu/103",node=""}', values: '20+15x60'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve2:9221",condition="failover",id="qemu/103",node=""}', values: '20+15x60'}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103"}', values: '30+15x60'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="failover",id="qemu/104",node=""}', values: '20+15x13 0x7 stale'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/104"}', values: '30+15x13 stale'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",name="db",node="pve3"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 3m30s, alertname: HAFailoverSlow, exp_alerts: []}
      - eval_time: 3m45s
        alertname: HAFailoverSlow
        exp_alerts:
          - exp_labels: {severity: warning, subject: ha, cluster: east, id: 'qemu/103'}
            exp_annotations:
              summary: 'Failover of HA guest vm:103 (db) takes longer than 4 minutes (east)'
              description: 'The node of vm:103 was lost at least 4m 15s ago, and the guest does not run on another node yet.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverSlow.md

  - name: late failovers are reported for a quarter of an hour, also if an exporter restarts
    interval: 15s
    input_series:
      - {series: 'quorate_ha_failover_late_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100",node="pve3"}', values: '_x5 70x5 stale'}
      - {series: 'quorate_ha_failover_late_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/101",node="pve3"}', values: '_x5 70x5 stale'}
      - {series: 'quorate_ha_failover_late_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/101",node="pve3"}', values: '_x5 72x59 stale'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HAFailoverLate, exp_alerts: []}
      - eval_time: 5m
        alertname: HAFailoverLate
        exp_alerts:
          - exp_labels: {severity: warning, subject: ha, cluster: east, node: pve3}
            exp_annotations:
              summary: 'HA failover of guests of node pve3 was late (east)'
              description: 'In the last 15 minutes, guests of pve3 were not restarted on another node in time (number: 2).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverLate.md
      - {eval_time: 20m, alertname: HAFailoverLate, exp_alerts: []}

  - name: a counter that jumps across a gap is no late failover
    interval: 15s
    input_series:
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve1:9221",node="pve1"}', values: '0x4 _x30 1x30'}
    promql_expr_test:
      - {eval_time: 12m, expr: 'count(ALERTS{alertname=~"HAFailoverLate", alertstate="firing"})', exp_samples: []}

  - name: alerts continue without quorum and after a restart of the exporter, until it no longer reports their conditions
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x120'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x19 0x39 1x60'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="recovery",id="qemu/100",node="pve3"}', values: '5+15x19 stale _x39 1x9 5 20 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="fence",id="",node="pve3"}', values: '5+15x19 stale _x39 1x9 5 20 35 50 0x20'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="unfenced",id="qemu/101",node="pve3"}', values: '5+15x19 stale _x39 1x9 5 20 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="disarmed",id="qemu/102",node=""}', values: '5+15x19 stale _x39 1x9 5 20 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="manager",id="",node=""}', values: '5+15x19 stale _x39 1x9 5 20 35 50 0x20'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="no_master",id="",node=""}', values: '5+15x19 stale _x39 1x9 5 20 35 50 0x20'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="agent",id="",node="pve2"}', values: '5+15x19 stale _x39 1x9 5 20 35 50 0x20'}
    promql_expr_test:
      - {eval_time: 4m, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: [{labels: '{}', value: 7}]}
      - {eval_time: 14m, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: [{labels: '{}', value: 7}]}
      - {eval_time: 17m, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: [{labels: '{}', value: 7}]}
      - {eval_time: 18m, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: [{labels: '{}', value: 7}]}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: []}

  - name: alerts end when their cluster is removed
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x19 0x19 stale'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x19 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="recovery",id="qemu/100",node="pve3"}', values: '5+15x19 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="fence",id="",node="pve3"}', values: '5+15x19 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="unfenced",id="qemu/101",node="pve3"}', values: '5+15x19 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="disarmed",id="qemu/102",node=""}', values: '5+15x19 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="manager",id="",node=""}', values: '5+15x19 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="no_master",id="",node=""}', values: '5+15x19 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="agent",id="",node="pve2"}', values: '5+15x19 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: [{labels: '{}', value: 7}]}
      - {eval_time: 11m, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: []}

  - name: a normal moment before all nodes go off is no fault
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1 1 0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1 1 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="recovery",id="qemu/100",node="pve3"}', values: '5 20 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="fence",id="",node="pve3"}', values: '5 20 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="unfenced",id="qemu/101",node="pve3"}', values: '5 20 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="disarmed",id="qemu/102",node=""}', values: '5 20 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="manager",id="",node=""}', values: '5 20 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="no_master",id="",node=""}', values: '5 20 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="agent",id="",node="pve2"}', values: '5 20 stale'}
    promql_expr_test:
      - {eval_time: 1m15s, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: []}
      - {eval_time: 10m, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: []}

  - name: a failover is not slow just after an outage, or while its node is being fenced
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="failover",id="qemu/100",node=""}', values: '5+15x5 0x7 stale'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '900+15x5 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="failover",id="qemu/101",node=""}', values: '5+15x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '15+15x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/101",state="fence"}', values: '0x3 1x60'}
    promql_expr_test:
      - {eval_time: 1m, expr: 'count(ALERTS{alertname=~"HAFailoverSlow", alertstate="firing"})', exp_samples: []}
      - {eval_time: 10m, expr: 'count(ALERTS{alertname=~"HAFailoverSlow", alertstate="firing"})', exp_samples: []}

  - name: scrapes each minute are enough
    interval: 1m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="recovery",id="qemu/100",node="pve3"}', values: '5+60x9 0 0 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="fence",id="",node="pve3"}', values: '5+60x9 0 0 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="unfenced",id="qemu/101",node="pve3"}', values: '5+60x9 0 0 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="disarmed",id="qemu/102",node=""}', values: '5+60x9 0 0 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="manager",id="",node=""}', values: '5+60x9 0 0 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="no_master",id="",node=""}', values: '5+60x9 0 0 stale'}
      - {series: 'quorate_ha_condition_seconds{cluster="east",job="proxmox",instance="pve1:9221",condition="agent",id="",node="pve2"}', values: '5+60x9 0 0 stale'}
    promql_expr_test:
      - {eval_time: 3m30s, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: [{labels: '{}', value: 7}]}
      - {eval_time: 9m45s, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: [{labels: '{}', value: 7}]}
      - {eval_time: 10m, expr: 'count(ALERTS{alertname=~"HA.+", alertstate="firing"})', exp_samples: []}
