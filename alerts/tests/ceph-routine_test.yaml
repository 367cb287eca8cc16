# In a merge, one PG after another is inactive for some seconds, so that each scrape can have one.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-pg.yaml]
evaluation_interval: 15s
group_eval_order: [ceph-recording, ceph-pg, ceph-usual]
tests:
  - name: a merge is no fault until it hangs
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '128-1x16 112x23'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '126-1x16 110x23'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x40'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9921",pool_id="1"}', values: '0x40'}
      - {series: 'quorate_ceph_pgs_unavailable{job="proxmox",instance="pve1:9921"}', values: '0x19 2x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CephPGsInactive"})', eval_time: 4m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="CephPGsInactive", alertstate="firing"})', eval_time: 6m30s, exp_samples: [{labels: '{}', value: 1}]}
