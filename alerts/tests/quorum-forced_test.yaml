# The quorum is lost after 2 minutes, and is back after 4 minutes without pve3.
rule_files: [../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets]
tests:
  - name: after pvecm expected 1, the node is reported at once
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x7 0x12'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1"}', values: '1x7 0x7 1x4'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x7 0x7 1x4'}
      - {series: 'corosync_expected_votes{cluster="a",job="proxmox",instance="pve1"}', values: '3x15 1x4'}
      - {series: 'corosync_configured_votes{cluster="a",job="proxmox",instance="pve1"}', values: '3x20'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve1",node_id="1"}', values: '1x20'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve2",node_id="2"}', values: '1x20'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x7 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x7 0x12'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1",id="qemu/120",node="pve3",name="web",outcome="no-ha"}', values: '_x8 1x12'}
    promql_expr_test:
      - eval_time: 4m
        expr: group by (alertname, node) (ALERTS{alertname=~"NodeDown|NodeAway", alertstate="firing"})
        exp_samples: [{labels: '{alertname="NodeDown", node="pve3"}', value: 1}]

  - name: with the configured votes, the node has time to boot
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x7 0x12'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1"}', values: '1x7 0x7 1x4'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1"}', values: '1x7 0x7 1x4'}
      - {series: 'corosync_expected_votes{cluster="a",job="proxmox",instance="pve1"}', values: '3x20'}
      - {series: 'corosync_configured_votes{cluster="a",job="proxmox",instance="pve1"}', values: '3x20'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve1",node_id="1"}', values: '1x20'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve2",node_id="2"}', values: '1x20'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x7 0x12'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1",peer="pve3",link="0"}', values: '1x7 0x12'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1",id="qemu/120",node="pve3",name="web",outcome="no-ha"}', values: '_x8 1x12'}
    promql_expr_test:
      - eval_time: 4m
        expr: group by (alertname, node) (ALERTS{alertname=~"NodeDown|NodeAway", alertstate="firing"})
        exp_samples: [{labels: '{alertname="NodeAway", node="pve3"}', value: 1}]
