rule_files: [../rules/problems.yaml]
evaluation_interval: 5s
group_eval_order: [quorate-problems, quorate-problems-last-known]
tests:
  - name: a problem that ends and comes again has a new time
    interval: 1m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x7'}
      - {series: 'ALERTS{cluster="east",alertname="ClusterSplitView",alertstate="firing",severity="critical",subject="quorum"}', values: '1x4 stale 1x1'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="ClusterSplitView",severity="critical",subject="quorum"}', values: '0x4 stale 360x1'}
    promql_expr_test:
      - {expr: max(quorate:problem), eval_time: 7m, exp_samples: [{labels: '{}', value: 360}]}
