# A node fails while guests run on it. In all tests, that is pve2 after 5 minutes.
rule_files: [../rules/ceph-recording.yaml, ../rules/guests.yaml, ../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, ceph-recording, quorate-pause, quorate-targets]
tests:
  - name: the alert fires at once, names the guests, and says what happens next
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve2",name="web",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",state="started"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="lxc/102",node="pve2",name="old",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="lxc/102"}', values: '0x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/101",name="web",outcome="starts"}', values: '_x20 1x40'}
    alert_rule_test:
      - {eval_time: 4m45s, alertname: NodeDown}
      # Only in the text: the list of guests.
      - eval_time: 5m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 does not answer (a)'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. About 2 minutes after the loss, HA restarts 1 guest: vm:101 (web). If a restart by HA fails, you get another message. 1 guest without HA stays off, unless pve2 still runs: vm:100 (mail).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: the node was the HA master
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve2",name="web",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",state="started"}', values: '1x60'}
      - {series: 'pve_ha_manager_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/101",name="web",outcome="starts"}', values: '_x20 1x40'}
    alert_rule_test:
      - eval_time: 5m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 does not answer (a)'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. Another node becomes HA master. About 3 minutes after the loss, HA restarts 1 guest: vm:101 (web). If a restart by HA fails, you get another message.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: HA is disarmed
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",node="pve2",name="web",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x60'}
      - {series: 'pve_ha_requested_state{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/101",state="started"}', values: '1x60'}
      - {series: 'pve_ha_disarmed{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/101",name="web",outcome="disarmed"}', values: '_x20 1x40'}
    alert_rule_test:
      - eval_time: 5m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 does not answer (a)'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. HA is disarmed, and does not restart 1 guest: vm:101 (web).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: the names stay when Proxmox VE forgets them, and there is no second alert
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="lxc/103",node="pve2",name="ci",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="lxc/103"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x39 stale'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2"}', values: '_x40 1x20'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x39 0x20'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="lxc/103",name="ci",outcome="no-ha"}', values: '_x20 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
    alert_rule_test:
      - eval_time: 14m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 does not answer (a)'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. 2 guests without HA stay off, unless pve2 still runs: ct:103 (ci), vm:100 (mail).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: a node that is shut down in good order gives no alert, also if its guests still seem to run
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 0x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
    alert_rule_test:
      - {eval_time: 5m, alertname: NodeDown}
      - {eval_time: 12m, alertname: NodeDown}

  - name: nor does it 3 minutes after the loss of another node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x7 1x52'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x7 1x52'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 0x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
    alert_rule_test:
      - {eval_time: 5m, alertname: NodeDown}
      - {eval_time: 12m, alertname: NodeDown}

  - name: a node that still answers gets its 2 minutes, until it stops answering
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x24 0x35'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
    alert_rule_test:
      - {eval_time: 6m, alertname: NodeDown}
      # Only in the text: the list of guests.
      - eval_time: 6m15s
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 does not answer (a)'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. 1 guest without HA stays off, unless pve2 still runs: vm:100 (mail).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: a node that dies while Prometheus restarts does not count with its old values
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x19'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
    alert_rule_test:
      # Only in the text: the node does not count as running.
      - eval_time: 5m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 does not answer (a)'
              description: 'The cluster lost contact with pve2, and it does not answer Prometheus. 1 guest without HA stays off, unless pve2 still runs: vm:100 (mail).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: the alert about quorum names the nodes that do not answer, and their guests
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x19 0x40'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 0x40'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="cluster/a"}', values: '1x19 0x40'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve2",name="mail",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="lxc/102",node="pve2",name="old",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="lxc/102"}', values: '0x60'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/104",node="pve1",name="dns",template="0",tags=""}', values: '1x60'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/104"}', values: '1x60'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x40'}
    alert_rule_test:
      - eval_time: 12m
        alertname: ClusterQuorumLost
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'The cluster has no quorum (a)'
              description: '2 nodes do not answer: pve2, pve3. 1 guest may be off: vm:100 (mail). You cannot start, change or migrate guests. Nodes with active HA guests reset themselves 60 s after the loss.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumLost.md

  - name: nor does a node whose corosync crashes then
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x40'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x19'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve2:9921",source="corosync"}', values: '1x19 0x40'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x20 1x40'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'max(quorate:node_up{node="pve2"})', exp_samples: [{labels: '{}', value: 0}]}

  - name: a new Prometheus gives the alert the same labels, after HA has moved the guests
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '0x20'}
      - {series: 'quorate_node_lost_guests{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '2x20'}
    promql_expr_test:
      - expr: count by (node, guests) (ALERTS{alertname="NodeDown"})
        eval_time: 3m
        exp_samples: [{labels: '{node="pve2", guests="off"}', value: 1}]

  - name: the time until the restart is that of the exporters, and their worst outcome counts
    interval: 15s
    input_series:
      - {series: 'quorate_node_absent_timestamp_seconds{job="proxmox",instance="pve1:9921",node="pve2"}', values: '10x4'}
      - {series: 'quorate_guest_expected_restart_timestamp_seconds{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '730x4'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="starts"}', values: '1x4'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve1:9921",node="pve2",id="qemu/101",name="web",outcome="starts"}', values: '1x4'}
      - {series: 'quorate_guest_lost_info{job="proxmox",instance="pve3:9921",node="pve2",id="qemu/101",name="web",outcome="unknown"}', values: '1x4'}
    promql_expr_test:
      - {expr: 'sum(quorate:failover:minutes)', eval_time: 1m, exp_samples: [{labels: '{}', value: 12}]}
      - expr: count by (name, outcome) (quorate:guest_outlook)
        eval_time: 1m
        exp_samples: [{labels: '{name="mail", outcome="starts"}', value: 1}, {labels: '{name="web", outcome="may-not-start"}', value: 1}]

  - name: a node is cut off, and answers again right after the watchdog has reset it
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x7 0 1x11'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x3 0x3 stale 0x11'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x3 0x16'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x4 1x16'}
      - {series: 'quorate_node_not_joined{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '_x9 1x11'}
    alert_rule_test:
      - {eval_time: 2m, alertname: NodeDown}
      - eval_time: 2m15s
        alertname: NodeDown
        exp_alerts: &reset
          - exp_labels: {cluster: a, node: pve2, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve2 is cut off from the cluster (a)'
              description: 'The cluster lost contact with pve2. pve2 has booted again, without quorum. 1 guest without HA stays off: vm:100 (mail).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
      # Only in the text: it must not change.
      - {eval_time: 4m, alertname: NodeDown, exp_alerts: *reset}
