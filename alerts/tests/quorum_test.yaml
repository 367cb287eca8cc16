# Unit tests of rules/quorum.yaml: promtool test rules quorum_test.yaml
rule_files:
  - ../rules/quorum.yaml
evaluation_interval: 30s

group_eval_order: [quorate-outage, quorate-pause, quorate-targets, quorate-quorum]
tests:
  - name: all three nodes lose quorum and the page comes once, for their cluster only
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x30'}
      - {series: 'pve_cluster_quorum{cluster="b", instance="pve1:9921", job="proxmox"}', values: '1x40'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 0x30'}
      - {series: 'pve_cluster_quorum{cluster="b", instance="pve2:9921", job="proxmox"}', values: '1x40'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x30'}
      - {series: 'pve_cluster_quorum{cluster="b", instance="pve3:9921", job="proxmox"}', values: '1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x35'}
      - {series: 'up{cluster="b",job="proxmox",instance="pve1:9921"}', values: '1x40'}
    alert_rule_test:
      # Only in the text: no node is named.
      - eval_time: 2m
        alertname: ClusterQuorumLost
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'The cluster has no quorum (a)'
              description: 'You cannot start, change or migrate guests. Nodes with active HA guests reset themselves 60 s after the loss.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumLost.md
      - {eval_time: 1m, alertname: ClusterQuorumLost}

  - name: the only node that still answers has no quorum
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x30'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x3 stale'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x3 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x35'}
    promql_expr_test:
      - eval_time: 2m
        expr: 'ALERTS{alertname="ClusterQuorumLost", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterQuorumLost", alertstate="firing", cluster="a", severity="critical", subject="quorum"}', value: 1}

  - name: a Prometheus with one cluster and no label cluster
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{instance="pve1:9921", job="proxmox"}', values: '1x4 0x30'}
      - {series: 'pve_cluster_quorum{instance="pve2:9921", job="proxmox"}', values: '1x4 0x30'}
      - {series: 'pve_cluster_quorum{instance="pve3:9921", job="proxmox"}', values: '1x4 0x30'}
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x35'}
    promql_expr_test:
      - eval_time: 2m
        expr: 'ALERTS{alertname="ClusterQuorumLost", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterQuorumLost", alertstate="firing", severity="critical", subject="quorum"}', value: 1}

  - name: one exporter outside of the cluster, which asks the API
    interval: 15s
    input_series:
      - {series: 'pve_up{cluster="a", instance="monitor:9921", job="proxmox", id="cluster/lab"}', values: '1x4 0x30'}
      - {series: 'pve_up{cluster="a", instance="monitor:9921", job="proxmox", id="node/pve1"}', values: '1x30'}
      - {series: 'pve_up{cluster="a", instance="monitor:9921", job="proxmox", id="node/pve2"}', values: '1x4 0x30'}
      - {series: 'pve_up{cluster="a", instance="monitor:9921", job="proxmox", id="node/pve3"}', values: '1x4 0x30'}
      - {series: 'up{cluster="a",job="proxmox",instance="monitor:9921"}', values: '1x35'}
    alert_rule_test:
      - {eval_time: 5m, alertname: NodeDown}
    promql_expr_test:
      - eval_time: 2m
        expr: 'ALERTS{alertname="ClusterQuorumLost", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterQuorumLost", alertstate="firing", cluster="a", severity="critical", subject="quorum"}', value: 1}

  - name: a node that is cut off alone is no loss of quorum, and is down
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 1x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 3x60'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 2m, alertname: ClusterQuorumLost}
      - {eval_time: 10m, alertname: ClusterQuorumLost}
      - {eval_time: 10m, alertname: ClusterSplitView}
      - {eval_time: 3m, alertname: NodeDown}
      - eval_time: 3m30s
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve3 is cut off from the cluster (a)'
              description: 'pve3 still answers, but corosync on the other nodes does not reach it. Its guests may still run, so do not reset it. Check its corosync network.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: partitions that meet again are told only while they are apart
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x1 1x30'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 0x1 1x30'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x1 1x30'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x37'}
    alert_rule_test:
      - {eval_time: 2m, alertname: ClusterQuorumLost}
    promql_expr_test:
      - eval_time: 1m30s
        expr: 'ALERTS{alertname="ClusterQuorumLost", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterQuorumLost", alertstate="firing", cluster="a", severity="critical", subject="quorum"}', value: 1}

  - name: one of three nodes is gone
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 2x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x115 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x115 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x125'}
    alert_rule_test:
      - {eval_time: 16m, alertname: ClusterQuorumAtRisk}
      - eval_time: 16m30s
        alertname: ClusterQuorumAtRisk
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning, subject: quorum}
            exp_annotations:
              summary: 'The cluster loses quorum with the next failure (a)'
              description: 'Votes are missing. If one more node or the quorum device fails, all nodes lose quorum. Then you cannot start or change guests, and nodes with HA guests reset themselves.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumAtRisk.md

  - name: one of five nodes is gone, and one more can go
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x4 4x60'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x65'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x4 4x60'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x65'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x4 4x60'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x65'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x4 4x60'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x65'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve5:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve5:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '5x4 4x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve5:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve5:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve5:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve5"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve5"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve3:9921",node="pve5"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve4:9921",node="pve5"}', values: '_x5 1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 6m30s, alertname: ClusterQuorumAtRisk}
      - {eval_time: 15m, alertname: ClusterQuorumAtRisk}

  - name: two nodes without a quorum device never had a vote to spare
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 15m, alertname: ClusterQuorumAtRisk}
      - {eval_time: 15m, alertname: CorosyncQdeviceLost}

  - name: of four nodes the smallest is gone, and the one with two votes carries the quorum
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x4 4x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '2x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x4 4x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '2x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x4 4x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '2x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x4 4x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="1", node="pve1"}', values: '2x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve4"}', values: '_x5 1x115 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve4"}', values: '_x5 1x115 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve3:9921",node="pve4"}', values: '_x5 1x115 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x125'}
    promql_expr_test:
      - eval_time: 16m30s
        expr: 'ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing", cluster="a", severity="warning", subject="quorum"}', value: 1}

  - name: the server of the quorum device dies
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_qdevice_configured{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_qdevice_registered{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_qdevice_cast_vote{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x120'}
      - {series: 'corosync_qdevice_configured{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_qdevice_registered{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_qdevice_cast_vote{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 0x120'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x125'}
    alert_rule_test:
      - {eval_time: 5m, alertname: CorosyncQdeviceLost}
      - eval_time: 6m30s
        alertname: CorosyncQdeviceLost
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning, subject: quorum}
            exp_annotations:
              summary: 'The quorum device does not vote (a)'
              description: '2 nodes lack its vote: pve1, pve2. Guests are not affected now, but the next failure of a node can end the quorum.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncQdeviceLost.md
      - {eval_time: 6m30s, alertname: CorosyncExpectedVotesForced}
    promql_expr_test:
      - eval_time: 16m30s
        expr: 'ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing", cluster="a", severity="warning", subject="quorum"}', value: 1}

  - name: corosync-qdevice is stopped on one node
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_qdevice_configured{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_qdevice_registered{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'corosync_qdevice_cast_vote{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'corosync_qdevice_configured{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_qdevice_registered{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_qdevice_cast_vote{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - eval_time: 6m30s
        alertname: CorosyncQdeviceLost
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning, subject: quorum}
            exp_annotations:
              summary: 'The quorum device does not vote (a)'
              description: '1 node lacks its vote: pve1. It votes for another node, so check the service corosync-qdevice on these nodes. Guests are not affected now, but the next failure of a node can end the quorum.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncQdeviceLost.md
      - {eval_time: 6m30s, alertname: CorosyncExpectedVotesForced}

  - name: the device votes for the other side of a partition, as it should
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 1x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_qdevice_configured{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_qdevice_registered{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_qdevice_cast_vote{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_qdevice_configured{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_qdevice_registered{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_qdevice_cast_vote{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x5 1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CorosyncQdeviceLost}

  - name: two clusters with other leaders are no split view
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="b", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="b", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="b", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="b", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="b", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="b", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="b", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_token_lost_total{cluster="b", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="b", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="b", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="b", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="b", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="b", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="b", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="b", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="b", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="b", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="b", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="b", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="b", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="b", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_token_lost_total{cluster="b", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="b", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="b", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="b", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="b", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="b", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="b", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="b", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="b", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="b", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="b", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="b", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="b", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="b", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_token_lost_total{cluster="b", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="b", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="b", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="b", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="b", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="b", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="b", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'up{cluster="b",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: ClusterSplitView}
      - {eval_time: 5m, alertname: CorosyncExpectedVotesForced}
      - {eval_time: 5m, alertname: CorosyncConfigDiffers}

  - name: nodes are scraped before and after the leader left
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 2x60'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x6 2x60'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve1"}', values: '_x5 0x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve3:9921",node="pve1"}', values: '_x5 0x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 1m30s, alertname: ClusterSplitView}
      - {eval_time: 2m30s, alertname: ClusterSplitView}

  - name: a node has not loaded the new corosync.conf
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_config_version{cluster="a", instance="pve1:9921", job="proxmox"}', values: '4x4 5x60'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_config_version{cluster="a", instance="pve2:9921", job="proxmox"}', values: '4x4 5x60'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_config_version{cluster="a", instance="pve3:9921", job="proxmox"}', values: '4x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5m, alertname: CorosyncConfigDiffers}
      - eval_time: 6m30s
        alertname: CorosyncConfigDiffers
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning, subject: quorum}
            exp_annotations:
              summary: 'Nodes use different versions of corosync.conf (a)'
              description: 'Some nodes use an older corosync.conf than others. The cluster still works, but these nodes may not find the others after their next restart.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncConfigDiffers.md

  - name: a node that is cut off cannot load a new corosync.conf
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_config_version{cluster="a", instance="pve1:9921", job="proxmox"}', values: '4x4 5x60'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_config_version{cluster="a", instance="pve2:9921", job="proxmox"}', values: '4x4 5x60'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_config_version{cluster="a", instance="pve3:9921", job="proxmox"}', values: '4x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CorosyncConfigDiffers}

  - name: 'a node dies: its peers miss the token'
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 3m, alertname: NodeDown}
      - eval_time: 3m30s
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve3 does not answer (a)'
              description: 'The cluster lost contact with pve3 more than 2 minutes ago. Guests that HA has not moved are off, unless pve3 still runs.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
      - {eval_time: 20m, alertname: NodeNotBack}
      - {eval_time: 20m, alertname: NodeAway}

  - name: two of five nodes die and two clusters have a node of that name
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x4 3x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x4 3x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x4 3x120'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x4 3x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve5:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve5:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '5x120'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '5x4 3x120'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '3x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve5:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve5:9921", job="proxmox"}', values: '0x4 1x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve5:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="b", instance="pve4:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="b", instance="pve4:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="b", instance="pve4:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_configured_votes{cluster="b", instance="pve4:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_total_votes{cluster="b", instance="pve4:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_quorum_at_risk{cluster="b", instance="pve4:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorum_votes{cluster="b", instance="pve4:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="b", instance="pve4:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="b", instance="pve4:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="b", instance="pve4:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="b", instance="pve4:9921", job="proxmox", node_id="1", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve4:9921", job="proxmox", node_id="1", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="b", instance="pve4:9921", job="proxmox", node_id="2", node="pve5"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve4:9921", job="proxmox", node_id="2", node="pve5"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="b", instance="pve4:9921", job="proxmox", peer="pve5", link="0"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{cluster="b", instance="pve5:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="b", instance="pve5:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_expected_votes{cluster="b", instance="pve5:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_configured_votes{cluster="b", instance="pve5:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_total_votes{cluster="b", instance="pve5:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_quorum_at_risk{cluster="b", instance="pve5:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_quorum_votes{cluster="b", instance="pve5:9921", job="proxmox"}', values: '2x120'}
      - {series: 'corosync_ring_leader_node_id{cluster="b", instance="pve5:9921", job="proxmox"}', values: '1x120'}
      - {series: 'corosync_token_lost_total{cluster="b", instance="pve5:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_consensus_timeouts_total{cluster="b", instance="pve5:9921", job="proxmox"}', values: '0x120'}
      - {series: 'corosync_member_up{cluster="b", instance="pve5:9921", job="proxmox", node_id="1", node="pve4"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve5:9921", job="proxmox", node_id="1", node="pve4"}', values: '1x120'}
      - {series: 'corosync_link_connected{cluster="b", instance="pve5:9921", job="proxmox", peer="pve4", link="0"}', values: '1x120'}
      - {series: 'corosync_member_up{cluster="b", instance="pve5:9921", job="proxmox", node_id="2", node="pve5"}', values: '1x120'}
      - {series: 'corosync_member_votes{cluster="b", instance="pve5:9921", job="proxmox", node_id="2", node="pve5"}', values: '1x120'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve4"}', values: '_x5 1x115 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve5"}', values: '_x5 1x115 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve4"}', values: '_x5 1x115 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve5"}', values: '_x5 1x115 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve3:9921",node="pve4"}', values: '_x5 1x115 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve3:9921",node="pve5"}', values: '_x5 1x115 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x125'}
      - {series: 'up{cluster="b",job="proxmox",instance="pve4:9921"}', values: '1x120'}
    promql_expr_test:
      - eval_time: 3m30s
        expr: 'ALERTS{alertname="NodeDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeDown", alertstate="firing", cluster="a", node="pve4", severity="critical", subject="quorum"}', value: 1}
          - {labels: 'ALERTS{alertname="NodeDown", alertstate="firing", cluster="a", node="pve5", severity="critical", subject="quorum"}', value: 1}
      - eval_time: 16m30s
        expr: 'ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing", cluster="a", severity="warning", subject="quorum"}', value: 1}

  - name: 'one exporter sees what it can: a node dies and there is no label cluster'
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{instance="10.0.0.1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{instance="10.0.0.1:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{instance="10.0.0.1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{instance="10.0.0.1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{instance="10.0.0.1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{instance="10.0.0.1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'quorate_node_failed{job="proxmox",instance="10.0.0.1:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'up{job="proxmox",instance="10.0.0.1:9921"}', values: '1x80'}
    promql_expr_test:
      - eval_time: 3m30s
        expr: 'ALERTS{alertname="NodeDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeDown", alertstate="firing", node="pve3", severity="critical", subject="quorum"}', value: 1}

  - name: the exporter of a node dies, and the node does not
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x60'}
    alert_rule_test:
      - {eval_time: 5m, alertname: NodeDown}
      - {eval_time: 5m, alertname: ClusterQuorumAtRisk}
      - {eval_time: 5m, alertname: NodeNotBack}

  - name: 'a node is rebooted: it says goodbye and is back after ten minutes'
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x40 3x30'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x40 1x30'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x40 3x30'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x40 1x30'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 2x40 3x30'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 0x40 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 0x40 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 3m30s, alertname: NodeDown}
      - {eval_time: 10m, alertname: NodeDown}
      - {eval_time: 10m, alertname: NodeNotBack}
      - {eval_time: 18m, alertname: NodeDown}
      - {eval_time: 18m, alertname: NodeNotBack}

  - name: a node is shut down and stays away
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x95'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x95'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x90'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x95'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x90'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x95'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x95'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x90'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x95'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x90'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 2x90'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x95'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 0x90'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 0x90'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x95'}
    alert_rule_test:
      - {eval_time: 15m, alertname: NodeNotBack}
      - {eval_time: 15m, alertname: NodeDown}
      - eval_time: 16m30s
        alertname: NodeNotBack
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: warning, subject: quorum}
            exp_annotations:
              summary: 'Node pve3 was shut down and is not back (a)'
              description: 'pve3 was shut down or rebooted more than 15 minutes ago. Its guests are off, unless they were moved to other nodes.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeNotBack.md
      - {eval_time: 16m30s, alertname: NodeDown}
      - eval_time: 1m30s
        alertname: NodeAway
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: info, subject: quorum}
            exp_annotations:
              summary: 'Node pve3 is away on purpose or still boots (a)'
              description: 'pve3 is in maintenance mode, was shut down or rebooted, or is not back yet after an outage of the cluster. Alerts that follow from this are not sent.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeAway.md
      - {eval_time: 1m, alertname: NodeAway}

  - name: a node is switched off in maintenance
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x95'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x95'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x90'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x90'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x90'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x95'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x95'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x90'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x90'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x90'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 2x90'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x90'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve3", state="maintenance"}', values: '1x95'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x95'}
      - {series: 'pve_ha_state{cluster="a", instance="pve2:9921", job="proxmox", id="node/pve3", state="maintenance"}', values: '1x95'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x95'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x90'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x90'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x95'}
    alert_rule_test:
      - {eval_time: 3m30s, alertname: NodeDown}
      - {eval_time: 20m, alertname: NodeDown}
      - {eval_time: 20m, alertname: NodeNotBack}
    promql_expr_test:
      - eval_time: 20m
        expr: 'ALERTS{alertname="NodeAway", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeAway", alertstate="firing", cluster="a", node="pve3", severity="info", subject="quorum"}', value: 1}

  - name: without corosync the API has to do
    interval: 15s
    input_series:
      - {series: 'pve_up{cluster="a", instance="monitor:9921", job="proxmox", id="node/pve1"}', values: '1x80'}
      - {series: 'pve_up{cluster="a", instance="monitor:9921", job="proxmox", id="node/pve2"}', values: '1x80'}
      - {series: 'pve_up{cluster="a", instance="monitor:9921", job="proxmox", id="node/pve3"}', values: '1x4 0x60'}
      - {series: 'pve_up{cluster="a", instance="monitor:9921", job="proxmox", id="cluster/lab"}', values: '1x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="monitor:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 3m, alertname: NodeDown}
      - {eval_time: 3m30s, alertname: ClusterQuorumLost}
    promql_expr_test:
      - eval_time: 3m30s
        expr: 'ALERTS{alertname="NodeDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeDown", alertstate="firing", cluster="a", node="pve3", severity="critical", subject="quorum"}', value: 1}

  - name: one of two exporters asks a node that is cut off
    interval: 15s
    input_series:
      - {series: 'pve_up{cluster="a", instance="m1", job="proxmox", id="cluster/lab"}', values: '0x40'}
      - {series: 'pve_up{cluster="a", instance="m1", job="proxmox", id="node/pve1"}', values: '0x40'}
      - {series: 'pve_up{cluster="a", instance="m1", job="proxmox", id="node/pve2"}', values: '0x40'}
      - {series: 'pve_up{cluster="a", instance="m1", job="proxmox", id="node/pve3"}', values: '1x40'}
      - {series: 'pve_up{cluster="a", instance="m2", job="proxmox", id="cluster/lab"}', values: '1x40'}
      - {series: 'pve_up{cluster="a", instance="m2", job="proxmox", id="node/pve1"}', values: '1x40'}
      - {series: 'pve_up{cluster="a", instance="m2", job="proxmox", id="node/pve2"}', values: '1x40'}
      - {series: 'pve_up{cluster="a", instance="m2", job="proxmox", id="node/pve3"}', values: '1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="m1"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 5m, alertname: ClusterQuorumLost}
      - {eval_time: 5m, alertname: NodeDown}

  - name: corosync knows better than the API, and one peer knows later than the other
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '0x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_up{cluster="a", instance="pve1:9921", job="proxmox", id="cluster/lab"}', values: '1x80'}
      - {series: 'pve_up{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve1"}', values: '0x80'}
      - {series: 'pve_up{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve2"}', values: '0x80'}
      - {series: 'pve_up{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve3"}', values: '0x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 10m, alertname: NodeDown}

  - name: a node dies and only one peer counts the lost token
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 stale'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    promql_expr_test:
      - eval_time: 3m30s
        expr: 'ALERTS{alertname="NodeDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeDown", alertstate="firing", cluster="a", node="pve3", severity="critical", subject="quorum"}', value: 1}

  - name: a node is rebooted while another one, cut off, loses the token all the time
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="4", node="pve4"}', values: '0x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="4", node="pve4"}', values: '0x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="4", node="pve4"}', values: '0x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve4:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0+1x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve4:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve4:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve4:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve5:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve5:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve5:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve5:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve5:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve5:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="4", node="pve4"}', values: '0x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="4", node="pve4"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve5:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve5:9921", job="proxmox", node_id="5", node="pve5"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve5"}', values: '_x5 0x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve5"}', values: '_x5 0x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve3:9921",node="pve5"}', values: '_x5 0x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve4:9921",node="pve5"}', values: '_x5 0x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      # Only in the text: the node counts as cut off.
      - eval_time: 3m30s
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve4, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve4 is cut off from the cluster (a)'
              description: 'pve4 still answers, but corosync on the other nodes does not reach it. Its guests may still run, so do not reset it. Check its corosync network.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
    promql_expr_test:
      - eval_time: 3m30s
        expr: 'ALERTS{alertname="NodeAway", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeAway", alertstate="firing", cluster="a", node="pve5", severity="info", subject="quorum"}', value: 1}

  - name: what a node without quorum remembers of a maintenance is old
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x80'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'pve_ha_state{cluster="a", instance="pve2:9921", job="proxmox", id="node/pve3", state="maintenance"}', values: '1x80'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    promql_expr_test:
      - eval_time: 3m30s
        expr: 'ALERTS{alertname="NodeDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeDown", alertstate="firing", cluster="a", node="pve3", severity="critical", subject="quorum"}', value: 1}
  - name: the Ceph daemons of a node that is back have two minutes to start
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{cluster="east", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="east", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x8 0x40 1x40'}
      - {series: 'quorate_node_failed{cluster="east",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x9 1x40 stale'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x100'}
    alert_rule_test:
      - alertname: NodeAway
        eval_time: 16m
        exp_alerts: []
    promql_expr_test:
      - eval_time: 13m
        expr: 'ALERTS{alertname="NodeAway", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeAway", alertstate="firing", cluster="east", node="pve3", severity="info", subject="quorum"}', value: 1}
