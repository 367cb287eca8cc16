# pve3 leaves the cluster after 5 minutes. If it has failed, only the corosync of pve1 counts the lost token.
rule_files: [../rules/quorum.yaml]
evaluation_interval: 15s
tests:
  - name: a shutdown, and all survivors are read
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: [{labels: '{node="pve3"}', value: 1}]}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: []}

  - name: a shutdown, and the series of a survivor are a minute old
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x16 1x16'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x16 1x16'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x16 0x16'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x16 0x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '_x16 1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '_x16 1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '_x16 1x3 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: [{labels: '{node="pve3"}', value: 1}]}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: []}

  - name: a shutdown, and a survivor misses a scrape
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 0 1x11'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 stale 1x11'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale 0x11'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale 0x11'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x19 stale 1x11'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 stale 1x11'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 stale 0x11'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: [{labels: '{node="pve3"}', value: 1}]}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: []}

  - name: a shutdown, and the exporter of a survivor restarts
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 0 1x11'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 stale 1x11'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale 0x11'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale 0x11'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x19 stale 1x11'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 stale 1x11'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 stale 0x11'}
      - {series: 'process_start_time_seconds{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale 305x11'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: [{labels: '{node="pve3"}', value: 1}]}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: []}

  - name: one survivor counts the lost token
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x12'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 1x12'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: its exporter is down
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x9 0x22'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x9 stale _x22'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x9 stale _x22'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x9 stale _x22'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x9 stale _x22'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x9 stale _x22'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x9 stale _x22'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: it is no target of Prometheus
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: its series are a minute old
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x16 1x16'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x16 1x16'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x16 0x3 1x12'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x16 0x3 1x12'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '_x16 1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '_x16 1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '_x16 1x3 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: its first answer has the loss, and still the member
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x19 1x13'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x19 1x13'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x19 1x13'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x19 1x13'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '_x19 1x13'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '_x19 1x13'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '_x19 1 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: its exporter starts after the loss
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x4 0x15 1x11'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x4 stale _x15 1x11'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x4 stale _x15 1x11'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x4 stale _x15 1x11'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x4 stale _x15 1x11'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x4 stale _x15 1x11'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x4 stale _x15 0x11'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: it misses the scrapes after the loss
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 0x1 1x10'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 stale _ 1x10'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale _ 1x10'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale _ 1x10'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x19 stale _ 1x10'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 stale _ 1x10'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 stale _ 0x10'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: its counters are missing before the loss
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x20 1x12'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '_x20 1x12'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: its corosync restarts before the next scrape
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_membership_changes_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '7x19 2x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: its exporter is down, and it is shut down a minute later
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x9 0x22'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x9 stale _x22'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x9 stale _x22'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x9 stale _x22'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x9 stale _x22'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x9 stale _x22'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x9 stale _x22'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve4",node_id="4"}', values: '1x9 stale _x22'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve5",node_id="5"}', values: '1x9 stale _x22'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x23 0x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve4",node_id="4"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve5",node_id="5"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve4:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve4:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve4:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve4:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve4:9921",node="pve1",node_id="1"}', values: '1x23 0x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve4:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve4:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve4:9921",node="pve4",node_id="4"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve4:9921",node="pve5",node_id="5"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve5:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve5:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve5:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve5:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve5:9921",node="pve1",node_id="1"}', values: '1x23 0x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve5:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve5:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve5:9921",node="pve4",node_id="4"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve5:9921",node="pve5",node_id="5"}', values: '1x32'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: all nodes and Prometheus lose power, and the others are back after a minute
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 stale _x3 1x8'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x19 stale _x3 1x8'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale _x3 0x8'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale _x3 0x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x19 stale _x3 1x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 stale _x3 1x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 stale _x3 0x8'}
      - {series: 'process_start_time_seconds{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x19 stale _x3 350x8'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 stale _x3 1x8'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 stale _x3 1x8'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x19 stale _x3 0x8'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x19 stale _x3 0x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x19 stale _x3 1x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x19 stale _x3 1x8'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 stale _x3 0x8'}
      - {series: 'process_start_time_seconds{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x19 stale _x3 350x8'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: it is no target of Prometheus, and the other survivor is two
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2.example.org:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2.example.org:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2.example.org:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2.example.org:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2.example.org:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2.example.org:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2.example.org:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: a shutdown soon after the reboot of a survivor is known at once
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x13 0x2 1x15'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x13 stale _x2 1x15'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x13 stale _x2 0x15'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x13 stale _x2 0x15'}
      - {series: 'corosync_membership_changes_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '9x13 stale _x2 2x2 3x12'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x13 stale _x2 1x15'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x13 stale _x2 1x15'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x13 stale _x2 1x2 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x13 0x2 1x15'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: [{labels: '{node="pve3"}', value: 1}]}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: []}

  - name: a failure soon after the reboot of the survivor that counts it
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x13 0x2 1x15'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x13 stale _x2 1x15'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x13 stale _x2 0x2 1x12'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0x13 stale _x2 0x2 1x12'}
      - {series: 'corosync_membership_changes_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '9x13 stale _x2 2x2 3x12'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x13 stale _x2 1x15'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x13 stale _x2 1x15'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x13 stale _x2 1x2 0x12'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'corosync_token_lost_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_consensus_timeouts_total{cluster="a",job="proxmox",instance="pve2:9921"}', values: '0x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x13 0x2 1x15'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x19 0x12'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'group by (node) (max_over_time(quorate:node_left{node="pve3"}[8m]))', exp_samples: []}
      - {eval_time: 8m, expr: 'group by (node) (ALERTS{alertname="NodeDown", alertstate="firing", node="pve3"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}
