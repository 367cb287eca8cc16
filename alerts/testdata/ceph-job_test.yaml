# The job for Ceph can have any name. Ceph's own module has the same metrics, and is no source for the rules.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-pg.yaml, ../rules/exporter-scrapes.yaml]
evaluation_interval: 15s
tests:
  - name: all PGs are inactive, while the module repeats its old values; later the job fails
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x25'}
      - {series: 'up{cluster="a",job="pve-ceph",instance="pve1"}', values: '1x12 0x12'}
      - {series: 'quorate_scrape_collector_success{cluster="a",job="pve-ceph",instance="pve1",collector="ceph"}', values: '1x12 stale'}
      - {series: 'quorate_source_up{cluster="a",job="pve-ceph",instance="pve1",source="ceph"}', values: '1x12 stale'}
      - {series: 'ceph_pg_total{cluster="a",job="pve-ceph",instance="pve1",pool_id="1"}', values: '32x12 stale'}
      - {series: 'ceph_pg_active{cluster="a",job="pve-ceph",instance="pve1",pool_id="1"}', values: '0x12 stale'}
      - {series: 'ceph_pg_creating{cluster="a",job="pve-ceph",instance="pve1",pool_id="1"}', values: '0x12 stale'}
      - {series: 'ceph_pg_stale{cluster="a",job="pve-ceph",instance="pve1",pool_id="1"}', values: '0x12 stale'}
      - {series: 'up{cluster="a",job="mgr",instance="pve1"}', values: '1x25'}
      - {series: 'ceph_pg_active{cluster="a",job="mgr",instance="pve1",pool_id="1"}', values: '32x25'}
      - {series: 'ceph_pg_stale{cluster="rook",job="mgr",instance="pod",pool_id="1"}', values: '8x25'}
    promql_expr_test:
      - eval_time: 11m
        expr: count by (alertname, cluster) (ALERTS{alertstate="firing"})
        exp_samples: [{labels: '{alertname="CephPGsInactive",cluster="a"}', value: 1}]
      - eval_time: 25m
        expr: count(ALERTS{alertname="QuorateCephScrapeFails",alertstate="firing"})
        exp_samples: [{value: 1}]
