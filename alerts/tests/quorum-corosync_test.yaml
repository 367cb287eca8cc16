# A node that the cluster lost although it runs: corosync died there, or its network is cut.
rule_files: [../rules/quorum.yaml]
evaluation_interval: 15s

group_eval_order: [quorate-pause, quorate-targets, quorate-outage, quorate-quorum]
tests:
  - name: 'corosync is killed, everything else on the node runs, and corosync is started after 20 minutes'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x79 1x75'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x79 1x75'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x79 1x75'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 _x79 1x75'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x79 1x75'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x4 0x79 0x75'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x79 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x79 stale'}
    alert_rule_test:
      - {eval_time: 2m15s, alertname: NodeCorosyncDown}
      - eval_time: 3m
        alertname: NodeCorosyncDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Corosync does not run on node pve3 (a)'
              description: 'The cluster lost pve3, because corosync does not run there. Guests on pve3 still run, but Proxmox VE cannot manage them. Do not reset pve3: start corosync.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeCorosyncDown.md
      - {eval_time: 21m15s, alertname: NodeCorosyncDown}
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertname="NodeDown", alertstate="firing"}[1h])'
        eval_time: 30m
        exp_samples: []
      - eval_time: 20m
        expr: 'ALERTS{alertname="NodeCorosyncDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeCorosyncDown", alertstate="firing", cluster="a", node="pve3", severity="critical", subject="quorum"}', value: 1}

  - name: 'corosync hangs'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x155'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 _x155'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x155'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x4 3+15x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x155'}
    alert_rule_test:
      - eval_time: 3m
        alertname: NodeCorosyncDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Corosync hangs on node pve3 (a)'
              description: 'The cluster lost pve3, because corosync hangs there. Guests on pve3 still run, but Proxmox VE cannot manage them. Do not reset pve3: restart corosync.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeCorosyncDown.md
      - {eval_time: 10m, alertname: NodeDown}
      - {eval_time: 10m, alertname: NodeNotBack}

  - name: 'corosync leaves in good order and does not start again, as after a mistake in its configuration'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x155'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 _x155'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x155'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x4 0x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 0x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 0x155'}
    alert_rule_test:
      # Only in the text: corosync has ended, and does not hang.
      - eval_time: 3m
        alertname: NodeCorosyncDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Corosync does not run on node pve3 (a)'
              description: 'The cluster lost pve3, because corosync does not run there. Guests on pve3 still run, but Proxmox VE cannot manage them. Do not reset pve3: start corosync.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeCorosyncDown.md
      - {eval_time: 3m, alertname: NodeDown}
      - {eval_time: 4m, alertname: NodeAway}
      - {eval_time: 30m, alertname: NodeDown}
      - {eval_time: 30m, alertname: NodeNotBack}

  - name: 'corosync restarts with an upgrade'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x3 1x151'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x3 1x151'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x2 1x152'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 _x2 1x152'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x2 1x152'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x4 0x2 0x152'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 0x3 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 0x3 stale'}
    alert_rule_test:
      - {eval_time: 2m, alertname: NodeCorosyncDown}
      - {eval_time: 5m, alertname: NodeCorosyncDown}
      - {eval_time: 5m, alertname: NodeDown}

  - name: 'the exporter may not ask corosync, and the node is a member'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '_x160'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x160'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x160'}
    alert_rule_test:
      - {eval_time: 10m, alertname: NodeCorosyncDown}
      - {eval_time: 10m, alertname: NodeDown}

  - name: 'corosync is stopped in maintenance'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_ha_state{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve3", state="maintenance"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x155'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 _x155'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x155'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x4 0x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 0x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 0x155'}
    alert_rule_test:
      - {eval_time: 10m, alertname: NodeCorosyncDown}
      - {eval_time: 10m, alertname: NodeDown}

  - name: 'corosync dies, and the watchdog resets the node 60 s later'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x8 0x151'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x3 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 _x3 stale'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x3 stale'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x4 0x3 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x155'}
    alert_rule_test:
      - {eval_time: 3m, alertname: NodeDown}
    promql_expr_test:
      - expr: 'count_over_time(ALERTS{alertname="NodeCorosyncDown", alertstate="firing"}[1h])'
        eval_time: 30m
        exp_samples: []
      - eval_time: 3m30s
        expr: 'ALERTS{alertname="NodeDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeDown", alertstate="firing", cluster="a", node="pve3", severity="critical", subject="quorum"}', value: 1}

  - name: 'corosync is killed, and the node itself dies 8 minutes later: one critical alert follows the other without a gap'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x39 0x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x35 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 _x35 stale'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x35 stale'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x4 0x35 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x155'}
    alert_rule_test:
      - {eval_time: 10m, alertname: NodeDown}
      # Only in the text: the node does not count as running.
      - eval_time: 13m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve3 does not answer (a)'
              description: 'The cluster lost contact with pve3 more than 2 minutes ago. Guests that HA has not moved are off, unless pve3 still runs.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
    promql_expr_test:
      # Its end would say that corosync runs again. NodeDown suppresses it.
      - expr: 'count(ALERTS{alertname="NodeCorosyncDown", alertstate="firing"})'
        eval_time: 13m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: 'count_over_time((count(ALERTS{alertname=~"NodeCorosyncDown|NodeDown", alertstate="firing"}))[26m59s:15s])'
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 108}]
      - eval_time: 10m
        expr: 'ALERTS{alertname="NodeCorosyncDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeCorosyncDown", alertstate="firing", cluster="a", node="pve3", severity="critical", subject="quorum"}', value: 1}

  - name: 'corosync leaves in good order, and the node itself dies 8 minutes later: one critical alert follows the other without a gap'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x39 0x120'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x35 stale'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 _x35 stale'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x35 stale'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x4 0x35 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 0x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 0x155'}
    alert_rule_test:
      - {eval_time: 10m, alertname: NodeDown}
      # Only in the text: the node does not count as running.
      - eval_time: 13m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve3 does not answer (a)'
              description: 'The cluster lost contact with pve3 more than 2 minutes ago. Guests that HA has not moved are off, unless pve3 still runs.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
    promql_expr_test:
      # Its end would say that corosync runs again. NodeDown suppresses it.
      - expr: 'count(ALERTS{alertname="NodeCorosyncDown", alertstate="firing"})'
        eval_time: 13m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: 'count_over_time((count(ALERTS{alertname=~"NodeCorosyncDown|NodeDown", alertstate="firing"}))[26m59s:15s])'
        eval_time: 30m
        exp_samples: [{labels: '{}', value: 108}]
      - eval_time: 10m
        expr: 'ALERTS{alertname="NodeCorosyncDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NodeCorosyncDown", alertstate="firing", cluster="a", node="pve3", severity="critical", subject="quorum"}', value: 1}

  - name: 'the network of the node is cut, and corosync runs there alone'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_token_lost_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x4 1x155'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x160'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x160'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x155'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x160'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x160'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x160'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x160'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x160'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x160'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x155'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x155'}
    alert_rule_test:
      - {eval_time: 3m, alertname: NodeDown}
      # Only in the text: the node counts as cut off.
      - eval_time: 3m30s
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve3 is cut off from the cluster (a)'
              description: 'pve3 still answers, but corosync on the other nodes does not reach it. Its guests may still run, so do not reset it. Check its corosync network.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md
      - {eval_time: 30m, alertname: NodeCorosyncDown}
