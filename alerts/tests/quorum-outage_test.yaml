# Outages of a whole cluster from beginning to end. ALERTS is counted: as many samples as there are between the
# first and the last one say that the alert began once and ended once.
rule_files: [../rules/quorum.yaml, ../rules/links.yaml, ../rules/exporter.yaml, ../rules/ha.yaml]
evaluation_interval: 15s

group_eval_order: [quorate-ha-guests, quorate-pause, quorate-targets, quorate-exporter-lasting, quorate-outage, quorate-quorum, quorate-links-facts,
  quorate-links, quorate-exporter, quorate-ha, quorate-links-probes]
tests:
  - name: 'nodes are lost one by one, HA resets the last one, all is dark for 5 minutes, and they come back one by one'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x12 0x19 1x206'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x8 0x3 stale _x19 0x7 1x198'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x8 0x3 stale _x19 0x7 1x198'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x8 0x3 stale _x19 0x7 1x198'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x12 stale _x19 1x206'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x8 0x3 stale _x19 0x7 1x198'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x8 0x3 stale _x19 0x7 1x198'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x7 stale _x19 0x27 1x178'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x7 stale _x19 0x27 1x178'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x8 0x31 1x198'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x8 stale _x31 1x198'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x8 stale _x31 1x198'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x8 stale _x31 1x198'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x8 stale _x31 1x198'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x8 stale _x31 1x198'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x8 stale _x31 1x198'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x3 stale _x31 0x19 1x178'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x3 stale _x31 0x19 1x178'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x55 1x178'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale _x55 1x178'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale _x55 1x178'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale _x55 1x178'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 stale _x55 1x178'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x4 stale _x55 1x178'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x4 stale _x55 1x178'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x4 stale _x55 1x178'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 stale _x55 1x178'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve3"}', values: '_x5 1x3 stale'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve3"}', values: '_x5 1x3 stale'}
    promql_expr_test:
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing", severity=~"critical|warning"}[2h]))'
        eval_time: 2m
        exp_samples: []
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing", severity=~"critical|warning"}[2h]))'
        eval_time: 2m15s
        exp_samples:
          - {labels: '{alertname="ClusterQuorumLost"}', value: 1}
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing", severity=~"critical|warning"}[2h]))'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ClusterQuorumLost"}', value: 32}
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing", severity=~"critical|warning"}[2h]))'
        eval_time: 59m
        exp_samples:
          - {labels: '{alertname="ClusterQuorumLost"}', value: 32}

  - name: 'the power fails, and nobody sees how quorum is lost'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x39 1x194'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 stale _x39 0x1 1x192'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 stale _x39 0x1 1x192'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 stale _x39 0x1 1x192'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 stale _x39 1x194'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x4 stale _x39 0x1 1x192'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x4 stale _x39 0x1 1x192'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 stale _x39 0x4 1x189'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 stale _x39 0x4 1x189'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 0x41 1x192'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 stale _x41 1x192'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 stale _x41 1x192'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 stale _x41 1x192'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 stale _x41 1x192'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x4 stale _x41 1x192'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x4 stale _x41 1x192'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 stale _x41 0x2 1x189'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 stale _x41 0x2 1x189'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x44 1x189'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale _x44 1x189'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale _x44 1x189'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 stale _x44 1x189'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 stale _x44 1x189'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x4 stale _x44 1x189'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x4 stale _x44 1x189'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x4 stale _x44 1x189'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 stale _x44 1x189'}
    promql_expr_test:
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing", severity=~"critical|warning"}[2h]))'
        eval_time: 3m
        exp_samples: []
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing", severity=~"critical|warning"}[2h]))'
        eval_time: 3m15s
        exp_samples:
          - {labels: '{alertname="ClusterUnreachable"}', value: 1}
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing", severity=~"critical|warning"}[2h]))'
        eval_time: 59m
        exp_samples:
          - {labels: '{alertname="ClusterUnreachable"}', value: 34}

  - name: 'a cluster without quorum is given up: its targets are taken out of Prometheus'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x10 0x20 stale'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x5 stale'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x10 0x20 stale'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 0x5 stale'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x10 0x20 stale'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x5 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ClusterQuorumLost", alertstate="firing"})', eval_time: 7m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertstate="firing", severity=~"critical|warning", cluster="a"})', eval_time: 9m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing", severity=~"critical|warning", cluster="a"})', eval_time: 40m, exp_samples: []}

  - name: 'a cluster is switched on, and its first node waits for the others'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0x19 1x99'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '_x20 0x2 1x96'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '_x20 0x2 1x96'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '_x20 0x2 1x96'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '_x20 1x99'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '_x20 0x2 1x96'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '_x20 0x2 1x96'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '_x20 0x9 1x89'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '_x20 0x9 1x89'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0x22 1x96'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve2:9921", job="proxmox"}', values: '_x23 1x96'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '_x23 1x96'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '_x23 1x96'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '_x23 1x96'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '_x23 1x96'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '_x23 1x96'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '_x23 0x6 1x89'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '_x23 0x6 1x89'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0x29 1x89'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve3:9921", job="proxmox"}', values: '_x30 1x89'}
      - {series: 'corosync_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '_x30 1x89'}
      - {series: 'pve_ha_quorate{cluster="a", instance="pve3:9921", job="proxmox"}', values: '_x30 1x89'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="1", node="pve1"}', values: '_x30 1x89'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve1", link="0"}', values: '_x30 1x89'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="2", node="pve2"}', values: '_x30 1x89'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve3:9921", job="proxmox", peer="pve2", link="0"}', values: '_x30 1x89'}
      - {series: 'corosync_member_up{cluster="a", instance="pve3:9921", job="proxmox", node_id="3", node="pve3"}', values: '_x30 1x89'}
    promql_expr_test:
      - expr: 'sum by (alertname) (count_over_time(ALERTS{alertstate="firing", severity=~"critical|warning"}[2h]))'
        eval_time: 29m
        exp_samples:
          - {labels: '{alertname="ClusterUnreachable"}', value: 14}

  - name: 'a node that is back after an outage is lost again, and another one has not come back yet'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'pve_cluster_quorum{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x19 1x75'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x19 1x75'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x4 0x19 0x3 1x10 0x60'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x96'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve2"}', values: '_x40 1x60'}
    promql_expr_test:
      - {expr: 'count by (node) (ALERTS{alertname="NodeDown", alertstate="firing"})', eval_time: 11m, exp_samples: []}
      - {expr: 'count by (node) (ALERTS{alertname="NodeDown", alertstate="firing"})', eval_time: 13m, exp_samples: [{labels: '{node="pve2"}', value: 1}]}
      - expr: 'count by (node) (ALERTS{alertname="NodeDown", alertstate="firing"})'
        eval_time: 20m
        exp_samples: [{labels: '{node="pve2"}', value: 1}, {labels: '{node="pve3"}', value: 1}]
      # What pve3 takes with it is held back until it is told itself.
      - {expr: 'count(ALERTS{alertname="NodeAway", alertstate="firing", node="pve3"})', eval_time: 8m, exp_samples: [{labels: '{}', value: 1}]}
      - expr: 'min_over_time(count(ALERTS{alertname=~"NodeAway|NodeDown", alertstate="firing", node="pve3"})[719s:15s])'
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: 'count_over_time(count(ALERTS{alertname=~"NodeAway|NodeDown", alertstate="firing", node="pve3"})[719s:15s])'
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 48}]
