# Planned maintenance sends no message.
rule_files: [../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets]
tests:
  - name: quorum is not at risk because of a node in maintenance mode
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x3 0x76'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x3 0x76'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'corosync_total_votes{cluster="a",job="proxmox",instance="pve1:9921"}', values: '2x80'}
      - {series: 'corosync_quorum_at_risk{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_configured_votes{cluster="a",job="proxmox",instance="pve1:9921"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a",job="proxmox",instance="pve1:9921"}', values: '2x80'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2",state="maintenance"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x4 0x76'}
    promql_expr_test:
      - {eval_time: 19m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing"})', exp_samples: []}

  - name: it is if the node was only shut down
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x3 0x76'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x3 0x76'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x80'}
      - {series: 'corosync_total_votes{cluster="a",job="proxmox",instance="pve1:9921"}', values: '2x80'}
      - {series: 'corosync_quorum_at_risk{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'corosync_configured_votes{cluster="a",job="proxmox",instance="pve1:9921"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a",job="proxmox",instance="pve1:9921"}', values: '2x80'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x80'}
      - {series: 'pve_ha_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x4 0x76'}
    promql_expr_test:
      - {eval_time: 19m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
