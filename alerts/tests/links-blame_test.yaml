rule_files: [../rules/quorum.yaml, ../rules/links.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-links-facts, quorate-links, quorate-links-probes]
tests:
  - name: Prometheus reads only the node that reaches no other one
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x60'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="0"}', values: '1x3 0x56'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve2:9921",peer="pve3",link="0"}', values: '1x3 0x56'}
    promql_expr_test:
      - expr: group by (node) (ALERTS{alertname="CorosyncLinkDown", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{node="pve2"}', value: 1}]

  - name: two nodes are left, and one has no carrier
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '0x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '0x60'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '1x3 0x56'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="0"}', values: '1x3 0x56'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync0"}', values: '1x3 0x56'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync0",text="eth0 has no carrier"}', values: '_x4 1x56'}
      - {series: 'corosync_total_votes{cluster="a",job="proxmox",instance="pve2:9921"}', values: '2x60'}
      - {series: 'corosync_quorum_votes{cluster="a",job="proxmox",instance="pve2:9921"}', values: '2x60'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x60'}
    alert_rule_test:
      - eval_time: 3m
        alertname: CorosyncLinkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, link: "0", severity: warning, subject: links}
            exp_annotations:
              summary: 'Corosync link 0 of node pve2 is down (a)'
              description: '100% of the other nodes do not reach pve2 on this link. Guests are not affected while another link works. If the last link fails, the cluster loses pve2 and its quorum. Cause: eth0 has no carrier.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkDown.md

  - name: the alert stays while the node is off, and ends when the link works
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x15 0x27 1x16'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '1x60'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="0"}', values: '1x3 0x39 1x16'}
    promql_expr_test:
      - expr: group by (node) (ALERTS{alertname="CorosyncLinkDown", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{node="pve3"}', value: 1}]
      - expr: group by (node) (ALERTS{alertname="CorosyncLinkDown", alertstate="firing"})
        eval_time: 12m
        exp_samples: []

  - name: the alert ends when the link is removed
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x60'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '1x15 stale'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="0"}', values: '1x3 0x11 stale'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="1"}', values: '1x60'}
    promql_expr_test:
      - expr: group by (node) (ALERTS{alertname="CorosyncLinkDown", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{node="pve3"}', value: 1}]
      - expr: group by (node) (ALERTS{alertname="CorosyncLinkDown", alertstate="firing"})
        eval_time: 5m
        exp_samples: []

  - name: the good node is not blamed after the third one has failed
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x20 0x19'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="1"}', values: '0x40'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="1"}', values: '0x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x20 0x19'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="1"}', values: '0x40'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve2:9921",peer="pve3",link="1"}', values: '1x19 0x20'}
    promql_expr_test:
      - expr: group by (node) (ALERTS{alertname="CorosyncLinkDown"})
        eval_time: 9m
        exp_samples: [{labels: '{node="pve1"}', value: 1}]
