# Votes of a quorum device, and the first values after a start of Prometheus.
rule_files: [../rules/quorum.yaml]
evaluation_interval: 15s

group_eval_order: [quorate-pause, quorate-targets, quorate-outage, quorate-quorum]
tests:
  # Seen on corosync 3.1.7: node 2 is off, and node 1 reloads its configuration. The expected votes change from 3 to 2.
  - name: 'corosync leaves out the vote of the quorum device, and nobody changed the expected votes'
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 2x75'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 15m, alertname: CorosyncExpectedVotesForced}

  - name: 'one of three nodes is off, and the quorum device has two votes: without it the others lose quorum'
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x4 4x75'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x75'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_qdevice_cast_vote{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x75'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x75'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing"})', eval_time: 15m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="ClusterQuorumAtRisk", alertstate="firing"})', eval_time: 17m, exp_samples: [{labels: '{}', value: 1}]}

  - name: 'Prometheus starts on a node that boots, and reads its own node first'
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '_x12 0x3 1x40'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '_x13 1x43'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x56'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="ClusterQuorumLost"}[15m])', eval_time: 10m, exp_samples: []}

  - name: expected votes are forced on both sides of a partition
    interval: 15s
    input_series:
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 1x60'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x4 1x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x4 1x60'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_expected_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 1x60'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve2:9921", job="proxmox"}', values: '2x4 1x60'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 2x60'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x60'}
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
      - {series: 'corosync_expected_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 1x60'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x80'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '3x4 2x60'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve3:9921", job="proxmox"}', values: '2x4 1x60'}
      - {series: 'corosync_ring_leader_node_id{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 2x60'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x4 1x60'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 0x60'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x80'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x80'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve1"}', values: '_x5 1x60'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve3:9921",node="pve1"}', values: '_x5 1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x80'}
    alert_rule_test:
      - eval_time: 2m45s
        alertname: ClusterSplitView
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Split brain: several parts of the cluster have quorum (a)'
              description: 'The cluster has split into 2 parts, and each has quorum. Each part can start the same guests and destroy their disks.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterSplitView.md
      - {eval_time: 2m, alertname: CorosyncExpectedVotesForced}
      - eval_time: 2m30s
        alertname: CorosyncExpectedVotesForced
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning, subject: quorum}
            exp_annotations:
              summary: 'The cluster needs fewer votes for quorum than configured (a)'
              description: 'The expected votes were lowered to 1, normally with pvecm expected. If the missing nodes still run, both sides can have quorum and start the same guests.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncExpectedVotesForced.md
      - {eval_time: 10m, alertname: NodeDown}

  - name: with last_man_standing, corosync itself lowers the expected votes after the loss of a node
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{instance="pve1:9921", job="proxmox"}', values: '1x40'}
      - {series: 'corosync_expected_votes{instance="pve1:9921", job="proxmox"}', values: '2x4 1x36'}
      - {series: 'corosync_last_man_standing{instance="pve1:9921", job="proxmox"}', values: '1x40'}
      - {series: 'corosync_member_votes{instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x40'}
      - {series: 'corosync_member_votes{instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x41'}
    alert_rule_test:
      - {eval_time: 5m, alertname: CorosyncExpectedVotesForced}

  - name: a corosync.conf stays old when the only node with the new one fails
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x3'}
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1 0x2'}
      - {series: 'corosync_quorate{job="proxmox", instance="pve1:9921"}', values: '1x3'}
      - {series: 'corosync_config_version{job="proxmox", instance="pve1:9921"}', values: '4x3'}
      - {series: 'corosync_config_version{job="proxmox", instance="pve2:9921"}', values: '5 stale'}
    promql_expr_test:
      - {expr: 'sum(quorate:config_outdated)', eval_time: 3m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a node that is scraped a minute after the others still has the old leader
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x16'}
      - {series: 'corosync_quorate{job="proxmox", instance="pve2:9921"}', values: '1x16'}
      - {series: 'corosync_quorate{job="proxmox", instance="pve3:9921"}', values: '1x16'}
      - {series: 'corosync_ring_leader_node_id{job="proxmox", instance="pve2:9921"}', values: '1x3 2x12'}
      - {series: 'corosync_ring_leader_node_id{job="proxmox", instance="pve3:9921"}', values: '1x7 2x8'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="ClusterSplitView", alertstate="firing"}[5m])', eval_time: 4m, exp_samples: []}

  - name: two majorities with different leaders are one partition
    interval: 15s
    input_series:
      - {series: 'corosync_configured_votes{job="proxmox",instance="pve2:9921"}', values: '3'}
      - {series: 'corosync_total_votes{job="proxmox",instance="pve2:9921"}', values: '2'}
      - {series: 'corosync_total_votes{job="proxmox",instance="pve3:9921"}', values: '3'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve2:9921"}', values: '1'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve3:9921"}', values: '1'}
      - {series: 'corosync_ring_leader_node_id{job="proxmox",instance="pve2:9921"}', values: '2'}
      - {series: 'corosync_ring_leader_node_id{job="proxmox",instance="pve3:9921"}', values: '1'}
    promql_expr_test:
      - {expr: 'sum(quorate:quorate_partitions)', eval_time: 15s, exp_samples: [{labels: '{}', value: 1}]}

  - name: the forecast of the exporter decides whether the quorum is at risk
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x20'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x20'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '5x20'}
      - {series: 'corosync_total_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x9 4x10'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '3x20'}
      - {series: 'corosync_quorum_at_risk{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x9 1x10'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x20'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'sum(quorate:quorum_at_risk)', eval_time: 1m, exp_samples: [{labels: '{}', value: 0}]}
      - {expr: 'sum(quorate:quorum_at_risk)', eval_time: 4m, exp_samples: [{labels: '{}', value: 1}]}

  - name: with a tie breaker, the one of two nodes that does not answer can have quorum
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x20'}
      - {series: 'corosync_configured_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x20'}
      - {series: 'corosync_quorum_votes{cluster="a", instance="pve1:9921", job="proxmox"}', values: '2x20'}
      - {series: 'corosync_tie_breaker_node_id{cluster="a", instance="pve1:9921", job="proxmox"}', values: '_x10 0x10'}
      - {series: 'corosync_member_votes{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'count(quorate:quorum_elsewhere)', eval_time: 1m, exp_samples: []}
      - {expr: 'count(quorate:quorum_elsewhere)', eval_time: 4m, exp_samples: [{labels: '{}', value: 1}]}
