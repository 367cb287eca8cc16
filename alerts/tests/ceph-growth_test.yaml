rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-osd.yaml]
evaluation_interval: 1h
group_eval_order: [ceph-recording, ceph-osd, ceph-space, ceph-growth]
tests:
  - name: an import on the first day is no growth
    interval: 1h
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd"}', values: '1x80'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.58x3 0.63x76'}
    promql_expr_test:
      - {eval_time: 11h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}
      - {eval_time: 13h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}

  - name: nor is a large one later
    interval: 1h
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd"}', values: '1x80'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.55x48 0.75x31'}
    promql_expr_test:
      - {eval_time: 62h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}
      - {eval_time: 78h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}

  - name: a pool that grows only at night keeps its alert in the day
    interval: 1h
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd"}', values: '1x80'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.51x9 0.58x23 0.65x23 0.72x22'}
    promql_expr_test:
      - {eval_time: 50h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 56h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 70h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
