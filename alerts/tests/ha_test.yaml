# The same facts come from one exporter or from three, with or without a label cluster.
rule_files: [../rules/ha.yaml]
evaluation_interval: 15s
tests:
  - name: a guest in error is one page, however many exporters tell, and in its own cluster only
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100",state="error"}', values: '0x3 1x40'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x3 0x40'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/101",state="error"}', values: '0x40'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/100",state="error"}', values: '0x3 1x40'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/100",state="started"}', values: '1x3 0x40'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/101",state="error"}', values: '0x40'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/100",state="error"}', values: '0x3 1x40'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/100",state="started"}', values: '1x3 0x40'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/101",state="error"}', values: '0x40'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="west",job="proxmox",instance="pve1:9221",id="qemu/100",state="error"}', values: '0x40'}
      - {series: 'pve_ha_state{cluster="west",job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="west",job="proxmox",instance="pve2:9221",id="qemu/100",state="error"}', values: '0x40'}
      - {series: 'pve_ha_state{cluster="west",job="proxmox",instance="pve2:9221",id="qemu/100",state="started"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="west",job="proxmox",instance="pve3:9221",id="qemu/100",state="error"}', values: '0x40'}
      - {series: 'pve_ha_state{cluster="west",job="proxmox",instance="pve3:9221",id="qemu/100",state="started"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 45s, alertname: HAServiceError, exp_alerts: []}
      - eval_time: 1m
        alertname: HAServiceError
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east, id: 'qemu/100'}
            exp_annotations:
              summary: 'HA guest vm:100 is in state error (east)'
              description: 'The HA manager could not start, stop or move vm:100, and has given up. It ignores this guest until you disable it and start it again.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md
      - eval_time: 10m
        alertname: HAServiceError
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east, id: 'qemu/100'}
            exp_annotations:
              summary: 'HA guest vm:100 is in state error (east)'
              description: 'The HA manager could not start, stop or move vm:100, and has given up. It ignores this guest until you disable it and start it again.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md

  - name: one exporter without a label cluster pages the same, and no more when the guest was disabled
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="lxc/101",state="error"}', values: '1x3 0x40'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="lxc/101",state="stopped"}', values: '0x3 1x40'}
    alert_rule_test:
      - eval_time: 45s
        alertname: HAServiceError
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, id: 'lxc/101'}
            exp_annotations:
              summary: 'HA guest ct:101 is in state error'
              description: 'The HA manager could not start, stop or move ct:101, and has given up. It ignores this guest until you disable it and start it again.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md
      - {eval_time: 1m, alertname: HAServiceError, exp_alerts: []}

  - name: the frozen state of a node without quorum is not believed
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '0x40'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/100",state="error"}', values: '1x40'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/101",state="recovery"}', values: '1x40'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/101",node="pve3"}', values: '1x40'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve3",state="fence"}', values: '1x40'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve2",state="unknown"}', values: '1x40'}
      - {series: 'pve_ha_failover_in_progress_seconds{job="proxmox",instance="pve1:9221",id="qemu/102"}', values: '300+15x40'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/102",node="pve2"}', values: '1x40'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/102",state="freeze"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x40'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221"}', values: '0x40'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221",node="pve2"}', values: '0x40'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve1",state="online"}', values: '1x40'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221",node="pve1"}', values: '0x40'}
      - {series: 'pve_ha_armed{job="proxmox",instance="pve1:9221"}', values: '0x40'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve4",state="maintenance"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 10m, alertname: HAServiceError, exp_alerts: []}
      - {eval_time: 10m, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 10m, alertname: HAFenceNotConfirmed, exp_alerts: []}
      - {eval_time: 10m, alertname: HAServiceFrozenOnDeadNode, exp_alerts: []}
      - {eval_time: 10m, alertname: HAManagerDead, exp_alerts: []}
      - {eval_time: 10m, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 10m, alertname: HALRMDead, exp_alerts: []}
      - {eval_time: 10m, alertname: HAFailoverSlow, exp_alerts: []}

  - name: a failover that takes its usual time is no page
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",state="started"}', values: '1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve3",state="unknown"}', values: '1x3 0x4 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve3",state="fence"}', values: '0x4 1x4 0x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve1",state="online"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",state="started"}', values: '1x3 0x5 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",state="fence"}', values: '0x4 1x4 0x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",state="recovery"}', values: '0x8 1 0x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",node="pve3"}', values: '1x8 stale'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",node="pve1"}', values: '_x9 1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103"}', values: '5+15x9 stale'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve3"}', values: '0x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1"}', values: '0+15x60'}
      - {series: 'pve_ha_manager_info{cluster="east",job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_armed{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x60'}
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve1:9221",node="pve3"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",state="started"}', values: '1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve3",state="unknown"}', values: '1x3 0x4 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve3",state="fence"}', values: '0x4 1x4 0x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve1",state="online"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",state="started"}', values: '1x3 0x5 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",state="fence"}', values: '0x4 1x4 0x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",state="recovery"}', values: '0x8 1 0x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",node="pve3"}', values: '1x8 stale'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",node="pve1"}', values: '_x9 1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103"}', values: '5+15x9 stale'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221",node="pve3"}', values: '0x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221",node="pve1"}', values: '0+15x60'}
      - {series: 'pve_ha_manager_info{cluster="east",job="proxmox",instance="pve2:9221",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_armed{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x60'}
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve2:9221",node="pve3"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",state="started"}', values: '1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve3",state="unknown"}', values: '1x3 0x4 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve3",state="fence"}', values: '0x4 1x4 0x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve1",state="online"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",state="started"}', values: '1x3 0x5 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",state="fence"}', values: '0x4 1x4 0x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",state="recovery"}', values: '0x8 1 0x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",node="pve3"}', values: '1x8 stale'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",node="pve1"}', values: '_x9 1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103"}', values: '5+15x9 stale'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221",node="pve3"}', values: '0x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221",node="pve1"}', values: '0+15x60'}
      - {series: 'pve_ha_manager_info{cluster="east",job="proxmox",instance="pve3:9221",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_armed{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x60'}
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve3:9221",node="pve3"}', values: '0x60'}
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
      - {eval_time: 2m, alertname: HAFailoverFailed, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HAFailoverFailed, exp_alerts: []}
      - {eval_time: 14m, alertname: HAFailoverFailed, exp_alerts: []}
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
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",state="recovery"}', values: '0x3 1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",state="recovery"}', values: '0x3 1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",state="recovery"}', values: '0x3 1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="west",job="proxmox",instance="pve1:9221",id="qemu/103",state="recovery"}', values: '0x60'}
      - {series: 'pve_ha_service_node_info{cluster="west",job="proxmox",instance="pve1:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="west",job="proxmox",instance="pve2:9221",id="qemu/103",state="recovery"}', values: '0x60'}
      - {series: 'pve_ha_service_node_info{cluster="west",job="proxmox",instance="pve2:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="west",job="proxmox",instance="pve3:9221",id="qemu/103",state="recovery"}', values: '0x60'}
      - {series: 'pve_ha_service_node_info{cluster="west",job="proxmox",instance="pve3:9221",id="qemu/103",node="pve3"}', values: '1x60'}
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

  - name: two exporters that see a guest on two nodes for a moment do not break the rule
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/103",state="recovery"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve2:9221"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve2:9221",id="qemu/103",node="pve3"}', values: '1x2 _x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve2:9221",id="qemu/103",node="pve1"}', values: '_x3 1 stale'}
    alert_rule_test:
      - eval_time: 2m30s
        alertname: HARecoveryStuck
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, id: 'qemu/103', node: pve3}
            exp_annotations:
              summary: 'HA guest vm:103 is off: no other node may run it'
              description: 'Node pve3 was lost, and HA finds no online node that may run its guest vm:103. The guest stays off until there is one.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HARecoveryStuck.md

  - name: nodes without quorum do not know where a guest is
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/103",state="recovery"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/103",node="pve5"}', values: '1x60'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="a:9221"}', values: '0x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="a:9221",id="qemu/103",node="pve4"}', values: '1x60'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="z:9221"}', values: '0x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="z:9221",id="qemu/103",node="pve6"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 2m
        alertname: HARecoveryStuck
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, id: 'qemu/103', node: pve5}
            exp_annotations:
              summary: 'HA guest vm:103 is off: no other node may run it'
              description: 'Node pve5 was lost, and HA finds no online node that may run its guest vm:103. The guest stays off until there is one.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HARecoveryStuck.md

  - name: a round in recovery is no page
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/103",state="recovery"}', values: '0x3 1 1 1 0x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/103",node="pve3"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 1m30s, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 2m, alertname: HARecoveryStuck, exp_alerts: []}
      - {eval_time: 5m, alertname: HARecoveryStuck, exp_alerts: []}

  - name: a fencing that nobody confirms pages after three minutes
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve3",state="fence"}', values: '0x3 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",state="fence"}', values: '0x3 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/104",state="fence"}', values: '0x3 1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/104",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve3",state="fence"}', values: '0x3 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",state="fence"}', values: '0x3 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/104",state="fence"}', values: '0x3 1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/104",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve3",state="fence"}', values: '0x3 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",state="fence"}', values: '0x3 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/104",state="fence"}', values: '0x3 1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/104",node="pve3"}', values: '1x60'}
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

  - name: a guest may be in fence though its node is not, and a node none of whose guests is
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve3",state="unknown"}', values: '1x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve3",state="fence"}', values: '0x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/103",state="fence"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/103",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve2",state="fence"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 2m45s, alertname: HAFenceNotConfirmed, exp_alerts: []}
      - eval_time: 3m
        alertname: HAFenceNotConfirmed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, node: pve2}
            exp_annotations:
              summary: 'Fencing of node pve2 is not confirmed'
              description: 'The HA manager has tried to fence pve2 for more than 3 minutes. The node may still run and write to shared disks, so its HA guests are not started on other nodes.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFenceNotConfirmed.md
          - exp_labels: {severity: critical, subject: ha, node: pve3}
            exp_annotations:
              summary: 'Fencing of node pve3 is not confirmed'
              description: 'The HA manager has tried to fence pve3 for more than 3 minutes. The node may still run and write to shared disks, so its HA guests are not started on other nodes.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFenceNotConfirmed.md

  - name: a guest frozen on a dead node pages although there never is an error
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve3",state="unknown"}', values: '0x2 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/102",state="freeze"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/102",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/102"}', values: '_x3 45+15x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve3",state="unknown"}', values: '0x2 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/102",state="freeze"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/102",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/102"}', values: '_x3 45+15x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve3",state="unknown"}', values: '0x2 1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/102",state="freeze"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/102",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/102"}', values: '_x3 45+15x60'}
    alert_rule_test:
      - {eval_time: 3m30s, alertname: HAServiceFrozenOnDeadNode, exp_alerts: []}
      - eval_time: 3m45s
        alertname: HAServiceFrozenOnDeadNode
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east, id: 'qemu/102', node: pve3}
            exp_annotations:
              summary: 'HA guest vm:102 is stuck on the offline node pve3 (east)'
              description: 'pve3 has been offline for 3m 45s, and the HA manager does not start vm:102 on another node. It will not do this later either: you must act.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceFrozenOnDeadNode.md

  - name: so does one that the manager still takes for started on a node that is gone
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve3",state="gone"}', values: '1x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/102",state="started"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/102",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{job="proxmox",instance="pve1:9221",id="qemu/102"}', values: '0+15x60'}
    alert_rule_test:
      - eval_time: 3m
        alertname: HAServiceFrozenOnDeadNode
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, id: 'qemu/102', node: pve3}
            exp_annotations:
              summary: 'HA guest vm:102 is stuck on the offline node pve3'
              description: 'pve3 has been offline for 3m 0s, and the HA manager does not start vm:102 on another node. It will not do this later either: you must act.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceFrozenOnDeadNode.md

  - name: frozen for a reboot, waiting for a slow start elsewhere, or still to be fenced is not deserted
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve3",state="unknown"}', values: '1x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/102",state="freeze"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/102",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve1",state="online"}', values: '1x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/103",state="started"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/103",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{job="proxmox",instance="pve1:9221",id="qemu/103"}', values: '100+15x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/104",state="recovery"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/104",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{job="proxmox",instance="pve1:9221",id="qemu/104"}', values: '100+15x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="qemu/105",state="fence"}', values: '1x60'}
      - {series: 'pve_ha_service_node_info{job="proxmox",instance="pve1:9221",id="qemu/105",node="pve3"}', values: '1x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{job="proxmox",instance="pve1:9221",id="qemu/105"}', values: '100+15x60'}
    alert_rule_test:
      - {eval_time: 10m, alertname: HAServiceFrozenOnDeadNode, exp_alerts: []}

  - name: no manager at work
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0+15x4 60x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/101",state="started"}', values: '1x60'}
      - {series: 'pve_ha_manager_info{cluster="east",job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_armed{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0+15x4 60x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/101",state="started"}', values: '1x60'}
      - {series: 'pve_ha_manager_info{cluster="east",job="proxmox",instance="pve2:9221",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_armed{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0+15x4 60x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/101",state="started"}', values: '1x60'}
      - {series: 'pve_ha_manager_info{cluster="east",job="proxmox",instance="pve3:9221",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_armed{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_requested_state{cluster="west",job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_manager_info{cluster="west",job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_armed{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x60'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="west",job="proxmox",instance="pve2:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_requested_state{cluster="west",job="proxmox",instance="pve2:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_manager_info{cluster="west",job="proxmox",instance="pve2:9221",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_armed{cluster="west",job="proxmox",instance="pve2:9221"}', values: '1x60'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="west",job="proxmox",instance="pve3:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_requested_state{cluster="west",job="proxmox",instance="pve3:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_manager_info{cluster="west",job="proxmox",instance="pve3:9221",node="pve1"}', values: '1x60'}
      - {series: 'pve_ha_armed{cluster="west",job="proxmox",instance="pve3:9221"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 6m, alertname: HAManagerDead, exp_alerts: []}
      - eval_time: 6m15s
        alertname: HAManagerDead
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east}
            exp_annotations:
              summary: 'The HA manager does not work (east)'
              description: 'No HA master has been active for 5m 15s. If a node fails now, its HA guests are not restarted.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAManagerDead.md
      - {eval_time: 14m, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 14m, alertname: HADisarmed, exp_alerts: []}

  - name: a master that is replaced when its lock has expired is no page
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221"}', values: '0x10 150+15x60'}
      - {series: 'pve_ha_requested_state{job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_manager_info{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x60'}
    alert_rule_test:
      - {eval_time: 2m15s, alertname: HAManagerDead, exp_alerts: []}
      - {eval_time: 2m30s, alertname: HAManagerDead, exp_alerts: []}
      - {eval_time: 4m30s, alertname: HAManagerDead, exp_alerts: []}

  - name: the clock of the master is ten minutes slow
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221"}', values: '-600+15x80'}
      - {series: 'pve_ha_requested_state{job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x80'}
      - {series: 'pve_ha_manager_info{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 14m, alertname: HAManagerDead, exp_alerts: []}

  - name: a manager that has nothing to do goes idle
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221"}', values: '0x60'}
      - {series: 'pve_ha_requested_state{job="proxmox",instance="pve1:9221",id="qemu/100",state="ignored"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 14m, alertname: HAManagerDead, exp_alerts: []}
      - {eval_time: 14m, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 14m, alertname: HALRMDead, exp_alerts: []}

  - name: guests under HA and never a master
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9221",id="lxc/101",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/102",state="started"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve2:9221",id="lxc/101",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/102",state="started"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve3:9221",id="lxc/101",state="started"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/102",state="started"}', values: '0x60'}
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
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_requested_state{job="proxmox",instance="pve1:9221",id="qemu/100",state="started"}', values: '1x60'}
      - {series: 'pve_ha_manager_info{job="proxmox",instance="pve1:9221",node="pve1"}', values: '_x5 1x60'}
    alert_rule_test:
      - {eval_time: 1m15s, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 2m, alertname: HANoMaster, exp_alerts: []}
      - {eval_time: 5m, alertname: HANoMaster, exp_alerts: []}

  - name: a dead agent on a node that is online
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve2",state="online"}', values: '1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve1",state="online"}', values: '1x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve2"}', values: '0+15x4 60x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1"}', values: '0+15x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve2",state="online"}', values: '1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve1",state="online"}', values: '1x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221",node="pve2"}', values: '0+15x4 60x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221",node="pve1"}', values: '0+15x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve2",state="online"}', values: '1x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve1",state="online"}', values: '1x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221",node="pve2"}', values: '0+15x4 60x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221",node="pve1"}', values: '0+15x60'}
    alert_rule_test:
      - {eval_time: 4m30s, alertname: HALRMDead, exp_alerts: []}
      - eval_time: 4m45s
        alertname: HALRMDead
        exp_alerts:
          - exp_labels: {severity: warning, subject: ha, cluster: east, node: pve2}
            exp_annotations:
              summary: 'The HA agent of node pve2 does not work (east)'
              description: 'pve2 is online, but its HA agent (pve-ha-lrm) has not reported for 3m 45s. HA cannot start or stop guests there.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HALRMDead.md

  - name: an agent that restarts, one of a node that is away or in maintenance, and all of them without a manager
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve1",state="online"}', values: '1x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221",node="pve1"}', values: '0x5 90+15x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve2",state="unknown"}', values: '1x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221",node="pve2"}', values: '0x60'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9221",id="node/pve3",state="maintenance"}', values: '1x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221",node="pve3"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve1",state="online"}', values: '1x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve1",state="online"}', values: '1x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221",node="pve1"}', values: '0x60'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x60'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve1",state="online"}', values: '1x60'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221",node="pve1"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 4m, alertname: HALRMDead, exp_alerts: []}
      - {eval_time: 14m, alertname: HALRMDead, exp_alerts: []}

  - name: a failover beyond four minutes is slow
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/103"}', values: '30+15x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/104"}', values: '30+15x13 stale'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x80'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/103"}', values: '30+15x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/104"}', values: '30+15x13 stale'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x80'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103"}', values: '30+15x60'}
      - {series: 'pve_ha_failover_in_progress_seconds{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/104"}', values: '30+15x13 stale'}
    alert_rule_test:
      - {eval_time: 3m30s, alertname: HAFailoverSlow, exp_alerts: []}
      - eval_time: 3m45s
        alertname: HAFailoverSlow
        exp_alerts:
          - exp_labels: {severity: warning, subject: ha, cluster: east, id: 'qemu/103'}
            exp_annotations:
              summary: 'Failover of HA guest vm:103 takes longer than 4 minutes (east)'
              description: 'The node of vm:103 was lost 4m 15s ago, and the guest does not run on another node yet.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverSlow.md

  - name: failed failovers are told for a quarter of an hour, and a restart of the exporter is none
    interval: 15s
    input_series:
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve1:9221",node="pve3"}', values: '0x4 2x80'}
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve1:9221",node="pve2"}', values: '3x4 0x80'}
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve2:9221",node="pve3"}', values: '0x4 2x80'}
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve2:9221",node="pve2"}', values: '3x4 0x80'}
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve3:9221",node="pve3"}', values: '0x4 2x80'}
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve3:9221",node="pve2"}', values: '3x4 0x80'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HAFailoverFailed, exp_alerts: []}
      - eval_time: 5m
        alertname: HAFailoverFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: ha, cluster: east, node: pve3}
            exp_annotations:
              summary: 'HA failover of guests of node pve3 failed (east)'
              description: 'In the last 15 minutes, guests of pve3 were not restarted on another node in time, or ended in state error (number: about 2).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverFailed.md
      - {eval_time: 20m, alertname: HAFailoverFailed, exp_alerts: []}

  - name: a guest came to error and somebody cleared it
    interval: 15s
    input_series:
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'pve_ha_failover_failed_total{cluster="east",job="proxmox",instance="pve1:9221",node="pve3"}', values: '0x20 1x80'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/102",state="error"}', values: '0x20 1x8 0x70'}
    alert_rule_test:
      - eval_time: 6m
        alertname: HAServiceError
        exp_alerts:
          - exp_labels: {severity: critical, subject: ha, cluster: east, id: qemu/102}
            exp_annotations:
              summary: 'HA guest vm:102 is in state error (east)'
              description: 'The HA manager could not start, stop or move vm:102, and has given up. It ignores this guest until you disable it and start it again.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAServiceError.md
      - {eval_time: 8m, alertname: HAServiceError, exp_alerts: []}
      - {eval_time: 6m30s, alertname: HAFailoverFailed, exp_alerts: []}
      - {eval_time: 9m, alertname: HAFailoverFailed, exp_alerts: []}
      - {eval_time: 19m30s, alertname: HAFailoverFailed, exp_alerts: []}
