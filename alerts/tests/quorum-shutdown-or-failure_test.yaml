# pve3 leaves the cluster after 5 minutes. The exporters of the other nodes can have seen how.
rule_files: [../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets]
tests:
  - name: both saw a shutdown
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x19 0x12'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1",node="pve3"}', values: '_x20 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve2",peer="pve3",link="0"}', values: '1x19 0x12'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2",node="pve3"}', values: '_x20 0x12'}
    promql_expr_test:
      - eval_time: 7m
        expr: group by (alertname, node) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="NodeAway", node="pve3"}', value: 1}]

  - name: one saw a shutdown, and the other one is too old for that
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x19 0x12'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1",node="pve3"}', values: '_x20 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve2",peer="pve3",link="0"}', values: '1x19 0x12'}
    promql_expr_test:
      - eval_time: 7m
        expr: group by (alertname, node) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="NodeAway", node="pve3"}', value: 1}]

  - name: one saw a shutdown, and one a failure
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x19 0x12'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1",node="pve3"}', values: '_x20 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve2",peer="pve3",link="0"}', values: '1x19 0x12'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2",node="pve3"}', values: '_x20 1x12'}
    promql_expr_test:
      - eval_time: 7m
        expr: group by (alertname, node) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="NodeDown", node="pve3"}', value: 1}]

  - name: both exporters are too old, or have missed it
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x19 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve2",peer="pve3",link="0"}', values: '1x19 0x12'}
    promql_expr_test:
      - eval_time: 7m
        expr: group by (alertname, node) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="NodeDown", node="pve3"}', value: 1}]
