# The restart of all OSDs must not make a range of days expensive.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-osd.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-space, ceph-recording, ceph-osd, ceph-growth]
tests:
  - name: an OSD that restarts leaves no series
    interval: 1m
    input_series:
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.0"}', values: '1 1 0 1x5'}
    promql_expr_test:
      - eval_time: 2m
        expr: 'count(quorate:osd_down:seen)'
        exp_samples: [{value: 1}]
      - eval_time: 6m
        expr: 'count(quorate:osd_down:lasting)'
        exp_samples: []
