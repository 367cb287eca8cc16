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
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '58000x3 63000x76'}
    promql_expr_test:
      - {eval_time: 11h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}
      - {eval_time: 13h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}

  - name: nor is a large one later
    interval: 1h
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd"}', values: '1x80'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.55x48 0.75x31'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '55000x48 75000x31'}
    promql_expr_test:
      - {eval_time: 62h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}
      - {eval_time: 78h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}

  - name: a pool that grows only at night keeps its alert in the day
    interval: 1h
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x80'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd"}', values: '1x80'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.51x9 0.58x23 0.65x23 0.72x22'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '51000x9 58000x23 65000x23 72000x22'}
    promql_expr_test:
      - {eval_time: 50h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 56h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 70h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}

  # Each of three pools gets 4 bytes in 6 hours. The free space that they share falls from 400 to 0 in 200 hours.
  - name: pools that share their free space grow together
    interval: 1h
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x84'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="vms"}', values: '1x84'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '200x5 204x5 208x5 212x5 216x5 220x5 224x5 228x5 232x5 236x5 240x5 244x5 248x5 252x5'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.3333x5 0.3446x5 0.3562x5 0.3681x5 0.3803x5 0.3929x5 0.4058x5 0.4191x5 0.4328x5 0.447x5 0.4615x5 0.4766x5 0.4921x5 0.5081x5'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="2",name="db"}', values: '1x84'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '200x5 204x5 208x5 212x5 216x5 220x5 224x5 228x5 232x5 236x5 240x5 244x5 248x5 252x5'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0.3333x5 0.3446x5 0.3562x5 0.3681x5 0.3803x5 0.3929x5 0.4058x5 0.4191x5 0.4328x5 0.447x5 0.4615x5 0.4766x5 0.4921x5 0.5081x5'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="3",name="files"}', values: '1x84'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="3"}', values: '200x5 204x5 208x5 212x5 216x5 220x5 224x5 228x5 232x5 236x5 240x5 244x5 248x5 252x5'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="3"}', values: '0.3333x5 0.3446x5 0.3562x5 0.3681x5 0.3803x5 0.3929x5 0.4058x5 0.4191x5 0.4328x5 0.447x5 0.4615x5 0.4766x5 0.4921x5 0.5081x5'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="4",name=".mgr"}', values: '1x84'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="4"}', values: '1x5 1x5 1x5 1x5 1x5 1x5 1x5 1x5 1x5 1x5 1x5 1x5 1x5 1x5'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="4"}', values: '0.002494x5 0.002571x5 0.002653x5 0.00274x5 0.002833x5 0.002933x5 0.00304x5 0.003155x5 0.003279x5 0.003413x5 0.003559x5 0.003717x5 0.003891x5 0.004082x5'}
    promql_expr_test:
      - {eval_time: 60h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}
      - eval_time: 80h
        expr: 'group by (pool) (ALERTS{alertname="CephPoolGrowth",alertstate="firing"})'
        exp_samples: [{labels: '{pool="vms"}', value: 1}, {labels: '{pool="db"}', value: 1}, {labels: '{pool="files"}', value: 1}]

  # The alert fires before a gap of two days. After it, the record of the free space is as new as after an upgrade.
  - name: a record that is too new for a trend ends no alert
    interval: 1h
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x170'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd"}', values: '1x170'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.3+0.005x79 stale _x49 0.7x40'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '30000+500x79 stale _x49 70000x40'}
    promql_expr_test:
      - {eval_time: 140h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
      - {eval_time: 165h, expr: 'count(ALERTS{alertname="CephPoolGrowth",alertstate="firing"})', exp_samples: []}
