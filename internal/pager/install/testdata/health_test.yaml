# The alerts about the pager itself.
rule_files: [../rules.yaml]
evaluation_interval: 1m
tests:
  - name: a node with a pager is down, and comes back without it; the cluster loses quorum; setup adds the pager
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="pager-alertmanager",instance="pve1"}', values: '1x150'}
      - {series: 'alertmanager_cluster_members{cluster="a",job="pager-alertmanager",instance="pve1"}', values: '3x9 2x129 3x10'}
      - {series: 'quorate:node_up{cluster="a",node="pve1"}', values: '1x109 stale _x9 1x30'}
      - {series: 'quorate:node_up{cluster="a",node="pve2"}', values: '1x109 stale _x9 1x30'}
      - {series: 'quorate:node_up{cluster="a",node="pve3"}', values: '1x9 0x59 1x39 stale _x9 1x30'}
      - {series: 'quorate:pager_node{cluster="a",node="pve1"}', values: '1x150'}
      - {series: 'quorate:pager_node{cluster="a",node="pve2"}', values: '1x150'}
      - {series: 'quorate:pager_node{cluster="a",node="pve3"}', values: '1x150'}
    promql_expr_test:
      - {eval_time: 65m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: []}
      - {eval_time: 105m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}
      - {eval_time: 115m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}
      - {eval_time: 135m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}
      - {eval_time: 145m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: []}

  - name: a killed Alertmanager stays in the list of its peers, and is later started again
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="pager-alertmanager",instance="pve1"}', values: '1x90'}
      - {series: 'alertmanager_cluster_members{cluster="a",job="pager-alertmanager",instance="pve1"}', values: '3x90'}
      - {series: 'alertmanager_tls_transport_write_errors_total{cluster="a",job="pager-alertmanager",instance="pve1",connection_type="packet"}', values: '4x39 4+10x40 404x9'}
      - {series: 'alertmanager_tls_transport_write_errors_total{cluster="a",job="pager-alertmanager",instance="pve1",connection_type="stream"}', values: '0+6x90'}
      - {series: 'quorate:node_up{cluster="a",node="pve1"}', values: '1x90'}
      - {series: 'quorate:node_up{cluster="a",node="pve2"}', values: '1x90'}
      - {series: 'quorate:node_up{cluster="a",node="pve3"}', values: '1x90'}
    promql_expr_test:
      - {eval_time: 39m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: []}
      - {eval_time: 75m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}
      - {eval_time: 85m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: []}

  - name: one pager in a cluster of three
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="pager-alertmanager",instance="pve1"}', values: '1x40'}
      - {series: 'quorate:node_up{cluster="a",node="pve1"}', values: '1x40'}
      - {series: 'quorate:node_up{cluster="a",node="pve2"}', values: '1x40'}
      - {series: 'quorate:node_up{cluster="a",node="pve3"}', values: '1x40'}
      - {series: 'quorate:pager_node{cluster="a",node="pve1"}', values: '1x150'}
    promql_expr_test:
      - {eval_time: 35m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}

  - name: one pager in a cluster of two, until the other node is removed
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="pager-alertmanager",instance="pve1"}', values: '1x50'}
      - {series: 'quorate:node_up{cluster="a",node="pve1"}', values: '1x50'}
      - {series: 'quorate:node_up{cluster="a",node="pve2"}', values: '1x40 stale'}
      - {series: 'quorate:pager_node{cluster="a",node="pve1"}', values: '1x50'}
    promql_expr_test:
      - {eval_time: 35m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}
      - {eval_time: 45m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: []}

  - name: two pagers in a cluster of two
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="pager-alertmanager",instance="pve1"}', values: '1x40'}
      - {series: 'alertmanager_cluster_members{cluster="a",job="pager-alertmanager",instance="pve1"}', values: '2x40'}
      - {series: 'quorate:node_up{cluster="a",node="pve1"}', values: '1x40'}
      - {series: 'quorate:node_up{cluster="a",node="pve2"}', values: '1x40'}
      - {series: 'quorate:pager_node{cluster="a",node="pve1"}', values: '1x150'}
      - {series: 'quorate:pager_node{cluster="a",node="pve2"}', values: '1x150'}
    promql_expr_test:
      - {eval_time: 35m, expr: 'group by (cluster) (ALERTS{alertname="PagersMissing", alertstate="firing"})', exp_samples: []}

  - name: a rule fails once, and later all the time
    interval: 1m
    input_series:
      - {series: 'prometheus_rule_evaluation_failures_total{cluster="a",job="pager-prometheus",instance="pve1",rule_group="g"}', values: '0x5 1x29 1+4x30 121x20'}
    promql_expr_test:
      - {eval_time: 25m, expr: 'group by (cluster) (ALERTS{alertname="PagerRulesFail", alertstate="firing"})', exp_samples: []}
      - {eval_time: 60m, expr: 'group by (cluster) (ALERTS{alertname="PagerRulesFail", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}
      - {eval_time: 80m, expr: 'group by (cluster) (ALERTS{alertname="PagerRulesFail", alertstate="firing"})', exp_samples: []}

  - name: rules are late
    interval: 1m
    input_series:
      - {series: 'prometheus_rule_group_iterations_missed_total{cluster="a",job="pager-prometheus",instance="pve1",rule_group="g"}', values: '0+1x30 30+4x30'}
    promql_expr_test:
      - {eval_time: 30m, expr: 'group by (cluster) (ALERTS{alertname="PagerRulesFail", alertstate="firing"})', exp_samples: []}
      - {eval_time: 60m, expr: 'group by (cluster) (ALERTS{alertname="PagerRulesFail", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}

  - name: the heap grows
    interval: 1m
    input_series:
      - {series: 'go_memstats_next_gc_bytes{cluster="a",job="pager-prometheus",instance="pve1"}', values: '300x260 750x270'}
      - {series: 'quorate:pager_memory_limit:bytes{cluster="a"}', values: '1000x531'}
    promql_expr_test:
      - {eval_time: 255m, expr: 'group by (cluster) (ALERTS{alertname="PagerMemoryLow", alertstate="firing"})', exp_samples: []}
      - {eval_time: 525m, expr: 'group by (cluster) (ALERTS{alertname="PagerMemoryLow", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}

  - name: the store is down for a while
    interval: 1m
    input_series:
      - {series: 'prometheus_remote_storage_queue_highest_sent_timestamp_seconds{cluster="a",job="pager-prometheus",instance="pve1",url="u"}', values: '0+60x39 2340x49 5400+60x10'}
    promql_expr_test:
      - {eval_time: 38m, expr: 'group by (cluster) (ALERTS{alertname="RemoteWriteFails", alertstate="firing"})', exp_samples: []}
      - {eval_time: 85m, expr: 'group by (cluster) (ALERTS{alertname="RemoteWriteFails", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}
      - {eval_time: 95m, expr: 'group by (cluster) (ALERTS{alertname="RemoteWriteFails", alertstate="firing"})', exp_samples: []}

  - name: the store refuses the samples
    interval: 1m
    input_series:
      - {series: 'prometheus_remote_storage_queue_highest_sent_timestamp_seconds{cluster="a",job="pager-prometheus",instance="pve1",url="u"}', values: '0+60x40'}
      - {series: 'prometheus_remote_storage_samples_failed_total{cluster="a",job="pager-prometheus",instance="pve1",url="u"}', values: '0+1000x40'}
    promql_expr_test:
      - {eval_time: 38m, expr: 'group by (cluster) (ALERTS{alertname="RemoteWriteFails", alertstate="firing"})', exp_samples: [{labels: '{cluster="a"}', value: 1}]}
