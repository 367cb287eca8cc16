rule_files: [../rules/ha-forecast.yaml, ../rules/ha.yaml, ../rules/quorum.yaml, ../rules/guests.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-outage, quorate-quorum, quorate-ha-guests, quorate-guests, quorate-ha-forecast, quorate-ha, quorate-pause, quorate-targets]
tests:
  - name: a local disk is named once, and its repair ends the alert
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",name="wiki",node="pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="stays-off",target="pve1"}', values: '1x14 stale'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="starts",target="pve1"}', values: '_x15 1x20'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="LocalDisk",text="its local disk thin:vm-300-disk-0 (scsi0) is not replicated"}', values: '1x14 stale'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/300",reason="LocalDisk",text="its local disk thin:vm-300-disk-0 (scsi0) is not replicated"}', values: '1x14 stale'}
    alert_rule_test:
      - {eval_time: 7m, alertname: HAFailoverImpossible}
      - eval_time: 9m
        alertname: HAFailoverImpossible
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/300, severity: warning, subject: ha}
            exp_annotations:
              summary: Guest vm:300 may not start on another node (a)
              description: 'If the node of vm:300 (wiki) fails, HA cannot be relied on to start it: its local disk thin:vm-300-disk-0 (scsi0) is not replicated (LocalDisk). `quorate what-if` shows the forecast.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverImpossible.md
      - {eval_time: 16m, alertname: HAFailoverImpossible}

  - name: an accepted risk ends the alert
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",name="wiki",node="pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="stays-off",target="pve1"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="LocalDisk",text="its local disk thin:vm-300-disk-0 (scsi0) is not replicated"}', values: '1x11 0x20'}
    alert_rule_test:
      - {eval_time: 13m, alertname: HAFailoverImpossible}
      - {eval_time: 30m, alertname: HAFailoverImpossible}
    promql_expr_test:
      - eval_time: 10m
        expr: 'ALERTS{alertname="HAFailoverImpossible", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="HAFailoverImpossible", alertstate="firing", cluster="a", id="qemu/300", severity="warning", subject="ha"}', value: 1}

  - name: what is unknown sends nothing
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",name="wiki",node="pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="unknown",target="pve1"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="FailoverUnknown",text="storage thin was not read"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 30m, alertname: HAFailoverImpossible}

  - name: what becomes unknown does not end the alert
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",name="wiki",node="pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="stays-off",target="pve1"}', values: '1x10 stale'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="LocalDisk",text="its local disk thin:vm-300-disk-0 (scsi0) is not replicated"}', values: '1x10 stale'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="unknown",target="pve1"}', values: '_x11 1x20'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="FailoverUnknown",text="storage thin was not read"}', values: '_x11 1x20'}
    alert_rule_test:
      # Only in the text: no obstacle is known.
      - eval_time: 25m
        alertname: HAFailoverImpossible
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/300, severity: warning, subject: ha}
            exp_annotations:
              summary: 'Guest vm:300 may not start on another node (a)'
              description: 'If the node of vm:300 (wiki) fails, HA cannot be relied on to start it. `quorate what-if` shows the forecast.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverImpossible.md

  - name: the loss of the node of the guest does not end the alert
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",name="wiki",node="pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="stays-off",target="pve1"}', values: '1x10 stale'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="LocalDisk",text="its local disk thin:vm-300-disk-0 (scsi0) is not replicated"}', values: '1x10 stale'}
    alert_rule_test:
      # Only in the text: no obstacle is known.
      - eval_time: 25m
        alertname: HAFailoverImpossible
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/300, severity: warning, subject: ha}
            exp_annotations:
              summary: 'Guest vm:300 may not start on another node (a)'
              description: 'If the node of vm:300 (wiki) fails, HA cannot be relied on to start it. `quorate what-if` shows the forecast.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverImpossible.md

  - name: it ends if the guest is no longer under HA
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x10 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",name="wiki",node="pve2"}', values: '1x10 stale'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="stays-off",target="pve1"}', values: '1x10 stale'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="LocalDisk",text="its local disk thin:vm-300-disk-0 (scsi0) is not replicated"}', values: '1x10 stale'}
    alert_rule_test:
      - {eval_time: 12m, alertname: HAFailoverImpossible}
    promql_expr_test:
      - eval_time: 10m
        expr: 'ALERTS{alertname="HAFailoverImpossible", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="HAFailoverImpossible", alertstate="firing", cluster="a", id="qemu/300", severity="warning", subject="ha"}', value: 1}

  - name: one exporter that sees the issue is enough
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",name="wiki",node="pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="stays-off",target="pve1"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="FileMissing",text="local:snippets/hook.sh (hookscript) does not exist on pve1"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve2:9921",id="qemu/300",node="pve2",outcome="starts",target="pve1"}', values: '1x40'}
    alert_rule_test:
      # Only in the text: the obstacle.
      - eval_time: 20m
        alertname: HAFailoverImpossible
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/300, severity: warning, subject: ha}
            exp_annotations:
              summary: 'Guest vm:300 may not start on another node (a)'
              description: 'If the node of vm:300 (wiki) fails, HA cannot be relied on to start it: local:snippets/hook.sh (hookscript) does not exist on pve1 (FileMissing). `quorate what-if` shows the forecast.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverImpossible.md

  - name: memory that is short during a maintenance is reported only after it
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",name="wiki",node="pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="may-not-start",target="pve1"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="NotEnoughMemory",text="HA chooses pve1, which does not have 8.0 GiB of free memory"}', values: '1x40'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve3",state="maintenance"}', values: '1x19 0x20'}
    alert_rule_test:
      - {eval_time: 19m, alertname: HAFailoverImpossible}
      # Only in the text: the obstacle.
      - eval_time: 30m
        alertname: HAFailoverImpossible
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/300, severity: warning, subject: ha}
            exp_annotations:
              summary: 'Guest vm:300 may not start on another node (a)'
              description: 'If the node of vm:300 (wiki) fails, HA cannot be relied on to start it: HA chooses pve1, which does not have 8.0 GiB of free memory (NotEnoughMemory). `quorate what-if` shows the forecast.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverImpossible.md

  - name: an offline node does not hide a local disk
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",name="wiki",node="pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",node="pve2",outcome="stays-off",target="pve1"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="LocalDisk",text="its local disk thin:vm-300-disk-0 (scsi0) is not replicated"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '0x40'}
    alert_rule_test:
      # Only in the text: the obstacle.
      - eval_time: 10m
        alertname: HAFailoverImpossible
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/300, severity: warning, subject: ha}
            exp_annotations:
              summary: 'Guest vm:300 may not start on another node (a)'
              description: 'If the node of vm:300 (wiki) fails, HA cannot be relied on to start it: its local disk thin:vm-300-disk-0 (scsi0) is not replicated (LocalDisk). `quorate what-if` shows the forecast.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAFailoverImpossible.md

  - name: an issue of the moment before the loss of the node sends nothing
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="NoAllowedNode",text="no other node is online"}', values: '_ 1 stale'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count(ALERTS{alertname=~"HAFailoverImpossible", alertstate="firing"})', exp_samples: []}

  - name: a storage that is not active has its own alert
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",state="started"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/300",reason="StorageMissing",text="storage nas (scsi0) is not active on pve1"}', values: '1x40'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count(ALERTS{alertname=~"HAFailoverImpossible", alertstate="firing"})', exp_samples: []}

  - name: a device that the next nodes have sends nothing, also if one of their exporters stops
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{job="proxmox",instance="pve2:9921",id="lxc/200",node="pve1",outcome="may-not-start"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",text="/dev/ttyUSB0 (dev0) does not exist on pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",target="pve3"}', values: '2x40'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",target="pve4"}', values: '2x40'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve3:9921",id="lxc/200",target="pve3"}', values: '0x40'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve4:9921",id="lxc/200",target="pve4"}', values: '0x10 stale'}
    promql_expr_test:
      - eval_time: 10m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: []
      - eval_time: 30m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: []

  - name: a device that one of the next nodes lacks counts until it is plugged in
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{job="proxmox",instance="pve2:9921",id="lxc/200",node="pve1",outcome="may-not-start"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",text="/dev/ttyUSB0 (dev0) does not exist on pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",target="pve3"}', values: '2x40'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",target="pve4"}', values: '2x40'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve3:9921",id="lxc/200",target="pve3"}', values: '0x40'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve4:9921",id="lxc/200",target="pve4"}', values: '1x14 stale _x8 0x15'}
    promql_expr_test:
      - eval_time: 10m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: [{value: 1}]
      - eval_time: 23m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: [{value: 1}]
      - eval_time: 27m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: []

  - name: one next node with the device is enough for two relocations
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{job="proxmox",instance="pve2:9921",id="lxc/200",node="pve1",outcome="may-not-start"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",text="/dev/ttyUSB0 (dev0) does not exist on pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",target="pve3"}', values: '1x40'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",target="pve4"}', values: '1x40'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve3:9921",id="lxc/200",target="pve3"}', values: '0x40'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve4:9921",id="lxc/200",target="pve4"}', values: '1x40'}
    promql_expr_test:
      - eval_time: 15m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: []

  - name: a device on the next nodes hides no other reason
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x40'}
      - {series: 'quorate_guest_failover_info{job="proxmox",instance="pve2:9921",id="lxc/200",node="pve1",outcome="may-not-start"}', values: '1x40'}
      - {series: 'quorate_guest_failover_issue{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",text="/dev/ttyUSB0 (dev0) does not exist on pve2"}', values: '1x40'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",target="pve3"}', values: '2x40'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",target="pve4"}', values: '2x40'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve3:9921",id="lxc/200",target="pve3"}', values: '0x40'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve4:9921",id="lxc/200",target="pve4"}', values: '0x40'}
      - {series: 'quorate_guest_failover_issue{job="proxmox",instance="pve2:9921",id="lxc/200",reason="NotEnoughMemory",text="no memory"}', values: '1x40'}
    promql_expr_test:
      - eval_time: 15m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: [{value: 1}]

  - name: a missing device lasts while the exporter of its node is down, and ends when no exporter misses it
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x14 0x9 1x10'}
      - {series: 'up{job="proxmox",instance="pve3:9921"}', values: '1x35'}
      - {series: 'quorate_guest_failover_info{job="proxmox",instance="pve2:9921",id="lxc/200",node="pve1",outcome="may-not-start"}', values: '1x14 stale'}
      - {series: 'quorate_guest_failover_info{job="proxmox",instance="pve2:9921",id="lxc/200",node="pve1",outcome="unknown"}', values: '_x25 1x10'}
      - {series: 'quorate_guest_failover_issue{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",text="/dev/ttyUSB0 (dev0) does not exist on pve2"}', values: '1x14 stale'}
      - {series: 'quorate_guest_failover_issue{job="proxmox",instance="pve2:9921",id="lxc/200",reason="FailoverUnknown",text="only the exporter of pve3 checks whether that node has /dev/ttyUSB0"}', values: '1x14 stale _x9 1x10'}
      - {series: 'quorate_guest_failover_info{job="proxmox",instance="pve3:9921",id="lxc/200",node="pve1",outcome="unknown"}', values: '1x35'}
      - {series: 'quorate_guest_failover_issue{job="proxmox",instance="pve3:9921",id="lxc/200",reason="FailoverUnknown",text="only the exporter of pve2 checks whether that node has /dev/ttyUSB0"}', values: '1x35'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="LocalPath",target="pve3"}', values: '1x14 stale'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve2:9921",id="lxc/200",reason="FailoverUnknown",target="pve3"}', values: '1x14 stale _x9 1x10'}
      - {series: 'quorate_guest_failover_targets_needed{job="proxmox",instance="pve3:9921",id="lxc/200",reason="FailoverUnknown",target="pve2"}', values: '1x35'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve2:9921",id="lxc/200",target="pve2"}', values: '1x14 stale _x9 0x10'}
      - {series: 'quorate_guest_failover_blocked{job="proxmox",instance="pve3:9921",id="lxc/200",target="pve3"}', values: '1x24 0x10'}
      - {series: 'up{job="proxmox",instance="pve4:9921"}', values: '0x35'} # HA does not choose this node
    promql_expr_test:
      - eval_time: 10m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: [{value: 1}]
      - eval_time: 23m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: [{value: 1}]
      - eval_time: 27m
        expr: 'count(ALERTS{alertname="HAFailoverImpossible", alertstate="firing"})'
        exp_samples: []
