# The cluster loses pve2 at 4m50s. The title says only what a witness shows.
rule_files: [../rules/ceph-recording.yaml, ../rules/guests.yaml, ../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, ceph-recording, quorate-pause, quorate-targets]
tests:
  - name: Ceph has lost the node too, and a guest of another node hangs
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_node_absent_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 290x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'quorate_node_alive{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 0x40'}
      - {series: 'quorate_guest_affected_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/102",name="db",effect="storage"}', values: '_x20 1x40'}
      # This series has ended while Prometheus was off.
      - {series: 'quorate_guest_affected_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",id="qemu/103",name="old",effect="storage"}', values: '1x10'}
    alert_rule_test:
      - eval_time: 5m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 is down (a)'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. 1 guest without HA stays off: vm:100 (mail). Storage does not work for 1 guest: vm:102 (db).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: a node with HA guests that still runs is reported before its watchdog resets it
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_node_absent_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 290x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/101",name="web",outcome="starts"}', values: '_x20 1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'quorate_node_alive{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
    alert_rule_test:
      - {eval_time: 5m15s, alertname: NodeDown}
      - eval_time: 5m30s
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 is cut off from the cluster (a)'
              description: 'The cluster lost contact with pve2. About 2 minutes after the loss, HA restarts 1 guest: vm:101 (web). If a restart by HA fails, you get another message. 1 guest without HA stays off if the watchdog resets pve2: vm:100 (mail).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: without HA guests, nothing resets it
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_node_absent_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 290x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'quorate_node_alive{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
    alert_rule_test:
      - {eval_time: 6m30s, alertname: NodeDown}
