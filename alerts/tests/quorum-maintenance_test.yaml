# HA keeps the state "maintenance" of a node that is lost. In each test, pve3 is in maintenance mode, and goes offline after 5 minutes.
rule_files: [../rules/quorum.yaml, ../rules/guests.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-guests, quorate-pause, quorate-targets]
tests:
  - name: it loses power with a running guest
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 0x60'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve3",state="maintenance"}', values: '1x80'}
      - {series: 'pve_node_info{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1",name="pve1"}', values: '1x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve3",name="mail",template="0",tags=""}', values: '1x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x39 0x40'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x20 1x60'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x60'}
    alert_rule_test:
      - {eval_time: 4m30s, alertname: NodeDown}
      - {eval_time: 6m30s, alertname: NodeAway}
      # Only in the text: the list of guests.
      - eval_time: 7m15s
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve3 does not answer (a)'
              description: 'The cluster lost contact with pve3, and it does not answer Prometheus. 1 guest without HA stays off, unless pve3 still runs: vm:100 (mail).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
      # Only in the text: the list of guests.
      - eval_time: 19m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, guests: 'off', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve3 does not answer (a)'
              description: 'The cluster lost contact with pve3, and it does not answer Prometheus. 1 guest without HA stays off, unless pve3 still runs: vm:100 (mail).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: it loses power after its last guest was stopped
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 0x60'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve3",state="maintenance"}', values: '1x80'}
      - {series: 'pve_node_info{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1",name="pve1"}', values: '1x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve3",name="mail",template="0",tags=""}', values: '1x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x9 0x70'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x20 1x60'}
    alert_rule_test:
      - {eval_time: 8m, alertname: NodeDown}
      - {eval_time: 19m, alertname: NodeDown}

  - name: it is shut down in good order with a running guest
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 0x60'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve3",state="maintenance"}', values: '1x80'}
      - {series: 'pve_node_info{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1",name="pve1"}', values: '1x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve3",name="mail",template="0",tags=""}', values: '1x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x19 0x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x20 0x60'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x60'}
    alert_rule_test:
      - {eval_time: 8m, alertname: NodeDown}
      - {eval_time: 19m, alertname: NodeDown}

  - name: it loses power when the state of its guest has been unknown for two minutes
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 0x60'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve3",state="maintenance"}', values: '1x80'}
      - {series: 'pve_node_info{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1",name="pve1"}', values: '1x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '1x80'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve3",name="mail",template="0",tags=""}', values: '1x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x11 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x20 1x60'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",id="qemu/100",name="mail",outcome="no-ha"}', values: '_x20 1x60'}
    promql_expr_test:
      - expr: 'count by (node) (ALERTS{alertname="NodeDown", alertstate="firing"})'
        eval_time: 8m
        exp_samples: [{labels: '{node="pve3"}', value: 1}]
