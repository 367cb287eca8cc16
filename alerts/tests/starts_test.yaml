rule_files: [../rules/quorum.yaml, ../rules/starts.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-starts]
tests:
  - name: the loss of a node has a start if an exporter saw how it left, or its HA agent stopped then
    interval: 1m
    input_series:
      - {series: 'quorate_node_absent_timestamp_seconds{job="proxmox",cluster="east",instance="pve1",node="pve3"}', values: '100'}
      - {series: 'quorate_node_failed{job="proxmox",cluster="east",instance="pve1",node="pve3"}', values: '1'}
      - {series: 'quorate_node_absent_timestamp_seconds{job="proxmox",cluster="east",instance="pve2",node="pve3"}', values: '170'}
      - {series: 'quorate_node_absent_timestamp_seconds{job="proxmox",cluster="east",instance="pve2",node="pve4"}', values: '170'}
      - {series: 'quorate_node_absent_timestamp_seconds{job="proxmox",cluster="east",instance="pve2",node="pve5"}', values: '170'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{job="proxmox",cluster="east",instance="pve1",node="pve4"}', values: '166'}
      - {series: 'pve_ha_lrm_last_update_timestamp_seconds{job="proxmox",cluster="east",instance="pve1",node="pve5"}', values: '250'}
    promql_expr_test:
      - expr: quorate:node_lost:start
        eval_time: 0s
        exp_samples:
          - {labels: 'quorate:node_lost:start{cluster="east",node="pve3"}', value: 100}
          - {labels: 'quorate:node_lost:start{cluster="east",node="pve4"}', value: 170}
  - name: neither an earlier loss of quorum nor the last sight of the cluster is the start of an outage
    interval: 1m
    input_series:
      - {series: 'quorate_quorum_lost_timestamp_seconds{job="proxmox",cluster="east",instance="pve1"}', values: '_ 50 stale'}
      - {series: 'corosync_member_up{job="proxmox",cluster="east",instance="pve1",node="pve1",node_id="1"}', values: '1x5'}
      - {series: 'corosync_quorate{job="proxmox",cluster="east",instance="pve1"}', values: '1 0 0 1 stale'}
      - {series: 'up{cluster="east",job="proxmox",instance="pve1"}', values: '1x5'}
    promql_expr_test:
      - {expr: 'max(quorate:quorum_lost:start)', eval_time: 2m, exp_samples: [{labels: '{}', value: 50}]}
      - {expr: 'quorate:quorum_lost:start', eval_time: 5m, exp_samples: []}
