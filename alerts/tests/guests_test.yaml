rule_files: [../rules/guests.yaml, ../rules/quorum.yaml, ../rules/ha.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-ha-guests, quorate-guests, quorate-pause, quorate-targets, quorate-ha]
tests:
  - name: only a guest that should run, and that no task has stopped, causes an alert
    interval: 15s
    input_series:
      - {series: 'pve_uptime_seconds{cluster="east",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '5000+15x80'}
      # 100 crashed.
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="mail",template="0",tags="prod"}', values: '1x80'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x4 0x80'}
      - {series: 'pve_onboot_status{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",type="qemu"}', values: '1x80'}
      - {series: 'quorate_guest_stop_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '100x80'}
      - {series: 'quorate_guest_start_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '160x80'}
      # 101 was stopped by a task.
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="web",template="0",tags=""}', values: '1x80'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x4 0x80'}
      - {series: 'pve_onboot_status{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",type="qemu"}', values: '1x80'}
      - {series: 'quorate_guest_stop_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '_x4 75x80'}
      # 102 has the tag, 103 does not start at boot, and 104 is locked by a backup.
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/102",node="pve1",name="ci",template="0",tags="a;no-alert;b"}', values: '1x80'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/102"}', values: '0x80'}
      - {series: 'pve_onboot_status{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/102",node="pve1",type="lxc"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/103",node="pve1",name="old",template="0",tags=""}', values: '1x80'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/103"}', values: '0x80'}
      - {series: 'pve_onboot_status{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/103",node="pve1",type="lxc"}', values: '0x80'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/104",node="pve1",name="db",template="0",tags=""}', values: '1x80'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/104"}', values: '0x80'}
      - {series: 'pve_onboot_status{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/104",node="pve1",type="qemu"}', values: '1x80'}
      - {series: 'pve_lock_state{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/104",state="backup"}', values: '1x80'}
      - {series: 'quorate_guest_should_run{cluster="east",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '1x80'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="mail",cause="onboot"}', values: '_x5 60x75'}
      - {series: 'quorate_guest_should_run{cluster="east",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/101"}', values: '1x3 0x76'}
      - {series: 'quorate_guest_should_run{cluster="east",job="proxmox",instance="pve1:9921",node="pve1",id="lxc/102"}', values: '1x80'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9921",node="pve1",id="lxc/102",name="ci",cause="onboot"}', values: '60x80'}
      - {series: 'quorate_guest_should_run{cluster="east",job="proxmox",instance="pve1:9921",node="pve1",id="lxc/103"}', values: '0x80'}
      - {series: 'quorate_guest_should_run{cluster="east",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/104"}', values: '1x80'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x85'}
    alert_rule_test:
      - {eval_time: 4m, alertname: GuestDown, exp_alerts: []}
      - eval_time: 5m
        alertname: GuestDown
        exp_alerts:
          - exp_labels: {severity: critical, subject: guests, cluster: east, id: 'qemu/100', node: pve1, name: mail}
            exp_annotations:
              summary: 'Guest vm:100 (mail) does not run (east)'
              description: 'It should run on pve1, and no task has stopped it. It crashed, was killed for lack of memory, did not start, or was shut down from inside.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestDown.md

  # Proxmox VE starts a stopped VM in paused mode to back it up, and reports it as running.
  - name: the backup of a guest that is off does not end its alert
    interval: 15s
    input_series:
      - {series: 'pve_node_info{job="proxmox",instance="pve1:9921",id="node/pve1",name="pve1"}', values: '1x100'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '1x100'}
      - {series: 'pve_uptime_seconds{job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '5000+15x100'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="mail",template="0",tags=""}', values: '1x100'}
      - {series: 'pve_onboot_status{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",type="qemu"}', values: '1x100'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x24 1x30 0x44'}
      - {series: 'pve_lock_state{job="proxmox",instance="pve1:9921",id="qemu/100",state="backup"}', values: '_x24 1x30 stale'}
      - {series: 'quorate_guest_should_run{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '1x100'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="mail",cause="onboot"}', values: '60x54 0 60x44'}
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
    promql_expr_test:
      - eval_time: 5m
        expr: 'ALERTS{alertname="GuestDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="GuestDown", alertstate="firing", severity="critical", subject="guests", id="qemu/100", node="pve1", name="mail"}', value: 1}
      - eval_time: 10m
        expr: 'ALERTS{alertname="GuestDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="GuestDown", alertstate="firing", severity="critical", subject="guests", id="qemu/100", node="pve1", name="mail"}', value: 1}
      - eval_time: 14m30s
        expr: 'ALERTS{alertname="GuestDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="GuestDown", alertstate="firing", severity="critical", subject="guests", id="qemu/100", node="pve1", name="mail"}', value: 1}
      - eval_time: 20m
        expr: 'ALERTS{alertname="GuestDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="GuestDown", alertstate="firing", severity="critical", subject="guests", id="qemu/100", node="pve1", name="mail"}', value: 1}

  - name: guests of a node that boots, and an HA guest that HA restarts
    interval: 15s
    input_series:
      - {series: 'pve_uptime_seconds{job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '0+15x100'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="mail",template="0",tags=""}', values: '1x100'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x100'}
      - {series: 'pve_onboot_status{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",type="qemu"}', values: '1x100'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="web",template="0",tags=""}', values: '1x100'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '0x100'}
      - {series: 'pve_ha_requested_state{job="proxmox",instance="pve1:9921",id="qemu/101",state="started"}', values: '1x100'}
      - {series: 'pve_ha_state{job="proxmox",instance="pve1:9921",id="qemu/101",state="recovery"}', values: '1x100'}
      - {series: 'quorate_guest_should_run{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '1x100'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="mail",cause="onboot"}', values: '60x100'}
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 15m, alertname: GuestDown, exp_alerts: []}
    promql_expr_test:
      - eval_time: 19m
        expr: 'ALERTS{alertname="GuestDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="GuestDown", alertstate="firing", severity="critical", subject="guests", id="qemu/100", node="pve1", name="mail"}', value: 1}

  - name: the alert of a node names the guests that are off with it
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="east",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="east",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x20 0x40'}
      - {series: 'corosync_token_lost_total{cluster="east",job="proxmox",instance="pve1:9921"}', values: '0x19 1x41'}
      - {series: 'corosync_consensus_timeouts_total{cluster="east",job="proxmox",instance="pve1:9921"}', values: '0x60'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x20 0x40'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve2",name="web",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x20 0x40'}
      - {series: 'pve_ha_requested_state{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/101",state="started"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/102",node="pve2",name="old",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/102"}', values: '0x60'}
      - {series: 'quorate_node_failed{cluster="east",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x21 1x39 stale'}
      - {series: 'quorate_guest_lost_info{cluster="east",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x21 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="east",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/101",name="web",outcome="starts"}', values: '_x21 1x40'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x61'}
    alert_rule_test:
      # Only in the text: the list of guests.
      - eval_time: 12m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {severity: critical, subject: quorum, cluster: east, node: pve2, guests: 'off'}
            exp_annotations:
              summary: 'Node pve2 does not answer (east)'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. About 2 minutes after the loss, HA restarts 1 guest: vm:101 (web). If a restart by HA fails, you get another message. 1 guest without HA stays off, unless pve2 still runs: vm:100 (mail).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: a guest that does not start at boot is still off after the failure of its node, and after a gap in the data
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x400'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x400'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x400'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x20 0x20 1x400'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x20 1x400'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x400'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/105",node="pve3",name="ci",template="0",tags=""}', values: '1x400'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/105"}', values: '1x20 _x20 0x30 stale _x10 0x400'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/106",node="pve3",name="web",template="0",tags=""}', values: '1x400'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/106"}', values: '1x20 _x20 0x10 1x19 stale _x10 1x400'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x21 1x20 stale'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",id="qemu/105",name="ci",outcome="no-ha"}', values: '_x21 1x20 stale'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",id="qemu/106",name="web",outcome="no-ha"}', values: '_x21 1x20 stale'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve3",node="pve3",id="qemu/105"}', values: '_x42 1x350'}
      - {series: 'quorate_guest_should_run{cluster="a",job="proxmox",instance="pve3",node="pve3",id="qemu/106"}', values: '_x42 1x9 0x340'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve3",node="pve3",id="qemu/105",name="ci",cause="interrupted"}', values: '_x42 600x350'}
      - {series: 'quorate_guest_off_timestamp_seconds{cluster="a",job="proxmox",instance="pve3",node="pve3",id="qemu/106",name="web",cause="interrupted"}', values: '_x42 600x9 0x40 stale'}
    alert_rule_test:
      - {eval_time: 9m, alertname: GuestStillDown}
      - {eval_time: 12m, alertname: GuestStillDown}
      - eval_time: 32m
        alertname: GuestStillDown
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/105, node: pve3, name: ci, severity: warning, subject: guests}
            exp_annotations:
              summary: 'Guest vm:105 (ci) is still off after the failure of pve3 (a)'
              description: 'It ran when the node failed. The node is back, but the guest does not start at boot.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStillDown.md

  - name: the same after a planned shutdown of the node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x400'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x400'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x400'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x20 0x20 1x400'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x400'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x400'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/105",node="pve3",name="ci",template="0",tags=""}', values: '1x400'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/105"}', values: '1x20 _x20 0x400'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x21 0x20 stale'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",id="qemu/105",name="ci",outcome="no-ha"}', values: '_x21 1x20 stale'}
    alert_rule_test:
      - {eval_time: 32m, alertname: GuestStillDown}
      - {eval_time: 80m, alertname: GuestStillDown}
