rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-pg.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-recording, ceph-pg, ceph-usual]
tests:
  - name: a recovery restores most copies, and stops after 25 minutes
    interval: 1m
    input_series:
      - {series: 'ceph_num_objects_degraded{cluster="a",job="ceph",instance="pve1"}', values: '26000-1000x25 1000x45'}
      - {series: 'ceph_pg_degraded{cluster="a",job="ceph",instance="pve1",pool_id="1"}', values: '1x70'}
      - {series: 'ceph_pg_undersized{cluster="a",job="ceph",instance="pve1",pool_id="1"}', values: '0x70'}
    alert_rule_test:
      - {eval_time: 54m, alertname: CephPGsDegraded, exp_alerts: []}
      - eval_time: 61m
        alertname: CephPGsDegraded
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, cluster: a}
            exp_annotations:
              summary: Ceph does not restore missing copies of data (a)
              description: 'Either recovery does not run, or new writes are faster than recovery. Missing copies of objects: 1000.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDegraded.md

  - name: during a steady backfill, another OSD restarts
    interval: 1m
    input_series:
      - {series: 'ceph_num_objects_degraded{cluster="a",job="ceph",instance="pve1"}', values: '0x4 90000-1000x34 80000x2 52000-1000x45'}
      - {series: 'ceph_pg_degraded{cluster="a",job="ceph",instance="pve1",pool_id="1"}', values: '0x4 9x85'}
      - {series: 'ceph_pg_undersized{cluster="a",job="ceph",instance="pve1",pool_id="1"}', values: '0x4 8x85'}
      - {series: 'up{cluster="a",job="ceph",instance="pve1"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 75m, alertname: CephPGsDegraded, exp_alerts: []}
