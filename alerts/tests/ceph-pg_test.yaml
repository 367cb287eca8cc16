# Copies of three exporters, of one, and of two clusters must all give one alert a fault.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-pg.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-recording, ceph-pg, ceph-usual]
tests:
  - name: 'two hosts down: all PGs are inactive, in one of two clusters'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_active{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_active{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_clean{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_clean{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_clean{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_creating{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_undersized{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_undersized{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_degraded{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_degraded{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_degraded{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_inconsistent{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{cluster="east",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{cluster="east",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{cluster="east",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{cluster="east",job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x5 -1x95'}
      - {series: 'quorate_ceph_osd_down_survivable{cluster="east",job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x5 -1x95'}
      - {series: 'quorate_ceph_osd_down_survivable{cluster="east",job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x5 -1x95'}
      - {series: 'ceph_pg_total{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{cluster="west",job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{cluster="west",job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{cluster="west",job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{cluster="west",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{cluster="west",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{cluster="west",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{cluster="west",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{cluster="west",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{cluster="west",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{cluster="west",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{cluster="west",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{cluster="west",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{cluster="west",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{cluster="west",job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{cluster="west",job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{cluster="west",job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{cluster="west",job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{cluster="west",job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephPGsInactive
        exp_alerts: []
      - eval_time: 7m
        alertname: CephPGsInactive
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph, cluster: east}
            exp_annotations:
              summary: 'Guests cannot read or write some of the data in Ceph (east)'
              description: 'Guests hang when they use data in an inactive placement group (PG). Inactive PGs: 32. Number of degraded PGs: 32. Ceph itself may report only a warning.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsInactive.md
      - eval_time: 100m
        alertname: CephNextHostLossInactive
        exp_alerts: []
      - eval_time: 100m
        alertname: CephPGsStuck
        exp_alerts: []
  - name: 'one exporter alone, PGs of two pools inactive, one of them partly'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '27x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '27x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '8x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="2"}', values: '0x100'}
    promql_expr_test:
      - eval_time: 5m
        expr: 'ALERTS{alertname="CephPGsInactive", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsInactive", alertstate="firing", severity="critical", subject="ceph"}', value: 1}
      - {eval_time: 5m, expr: 'max(quorate:ceph_data_blocked:seen)', exp_samples: [{labels: '{}', value: 13}]}
  - name: 'stale PGs keep the state active+clean after all their OSDs are gone'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 6x95'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x5 6x95'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x5 6x95'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephPGsInactive
        exp_alerts: []
    promql_expr_test:
      - eval_time: 7m
        expr: 'ALERTS{alertname="CephPGsInactive", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsInactive", alertstate="firing", severity="critical", subject="ceph"}', value: 1}
      - {eval_time: 7m, expr: 'max(quorate:ceph_data_blocked:seen)', exp_samples: [{labels: '{}', value: 6}]}
  - name: 'a PG that is stale and down is one PG'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '26x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '26x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '26x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '26x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '26x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '26x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '6x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '6x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '6x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
    promql_expr_test:
      - eval_time: 5m
        expr: 'ALERTS{alertname="CephPGsInactive", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsInactive", alertstate="firing", severity="critical", subject="ceph"}', value: 1}
      - {eval_time: 5m, expr: 'max(quorate:ceph_data_blocked:seen)', exp_samples: [{labels: '{}', value: 6}]}
  - name: 'PGs peer after a restart'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x5 20 32x95'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x5 20 32x95'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 6m
        alertname: CephPGsInactive
        exp_alerts: []
      - eval_time: 20m
        alertname: CephPGsInactive
        exp_alerts: []
  - name: 'a new pool is being created, and never gets done'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CephPGsInactive
        exp_alerts: []
      - eval_time: 25m
        alertname: CephPGsStuck
        exp_alerts: []
      - eval_time: 45m
        alertname: CephPGsStuck
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'Ceph does not finish moving data'
              description: 'Some placement groups (PGs) are not clean or not in their final place (number: 32), but Ceph has moved no data for 30 minutes.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsStuck.md
  - name: 'a host is lost and there is no other for its copies'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x5 500x95'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '0x5 500x95'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '0x5 500x95'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x5 0x95'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x5 0x95'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x5 0x95'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="osd"}', values: '1x5 0x95'}
    alert_rule_test:
      - eval_time: 19m
        alertname: CephNextHostLossInactive
        exp_alerts: []
      - eval_time: 22m
        alertname: CephNextHostLossInactive
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Guests hang if one more host or OSD fails'
              description: 'Some placement groups (PGs) have only the minimum number of copies (min_size), and no recovery runs. They become inactive if one more host or OSD with such a copy fails. Number of degraded PGs: 32.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNextHostLossInactive.md
      - eval_time: 34m
        alertname: CephPGsUndersized
        exp_alerts: []
      - eval_time: 37m
        alertname: CephPGsUndersized
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'Some data in Ceph has too few copies'
              description: 'Ceph has no place for the missing copies, so their number does not fall. Undersized placement groups (PGs): 32.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsUndersized.md
      - eval_time: 100m
        alertname: CephPGsInactive
        exp_alerts: []
      - eval_time: 100m
        alertname: CephPGsStuck
        exp_alerts: []
    promql_expr_test:
      - eval_time: 100m
        expr: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 100m, expr: 'max(quorate:ceph_degraded_pgs)', exp_samples: [{labels: '{}', value: 32}]}
  - name: 'an OSD is lost and its data is being rebuilt'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x5 12x90'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 20x25 15x20 10x20 5x40'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 20x25 15x20 10x20 5x40'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x5 500x12 490-5x90'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x15 1048576x85'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x5 0x95'}
    alert_rule_test:
      - eval_time: 30m
        alertname: CephNextHostLossInactive
        exp_alerts: []
      - eval_time: 30m
        alertname: CephPGsUndersized
        exp_alerts: []
      - eval_time: 30m
        alertname: CephPGsDegraded
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'Placement groups in Ceph are degraded'
              description: 'The data in a degraded placement group (PG) has too few copies. Number of degraded PGs: 20. Recovery moves 1MiB/s.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDegraded.md
      - eval_time: 70m
        alertname: CephNextHostLossInactive
        exp_alerts: []
      - eval_time: 70m
        alertname: CephPGsUndersized
        exp_alerts: []
      - eval_time: 100m
        alertname: CephNextHostLossInactive
        exp_alerts: []
      - eval_time: 100m
        alertname: CephPGsUndersized
        exp_alerts: []
      - eval_time: 100m
        alertname: CephPGsStuck
        exp_alerts: []
    promql_expr_test:
      - eval_time: 70m
        expr: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 70m, expr: 'max(quorate:ceph_degraded_pgs)', exp_samples: [{labels: '{}', value: 10}]}
      - {eval_time: 70m, expr: 'max(cluster:quorate_ceph_recovery_bytes_per_second:max)', exp_samples: [{labels: '{}', value: 1048576}]}
      - eval_time: 100m
        expr: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 100m, expr: 'max(quorate:ceph_degraded_pgs)', exp_samples: [{labels: '{}', value: 5}]}
      - {eval_time: 100m, expr: 'max(cluster:quorate_ceph_recovery_bytes_per_second:max)', exp_samples: [{labels: '{}', value: 1048576}]}
  - name: 'a host is down in a planned maintenance'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x5 0x95'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 32x95'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x5 500x95'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x3 1x97'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x5 0x95'}
    alert_rule_test:
      - eval_time: 90m
        alertname: CephNextHostLossInactive
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPGsUndersized
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPGsDegraded
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPGsStuck
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPGsInactive
        exp_alerts: []
  - name: 'a pool whose min_size is its size survives nothing, and nothing is wrong'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 90m
        alertname: CephNextHostLossInactive
        exp_alerts: []
  - name: 'a pool wants more copies than there are hosts'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '27x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '27x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '27x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '5x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '5x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '5x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '5x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '5x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '5x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '40x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '40x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '40x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 90m
        alertname: CephNextHostLossInactive
        exp_alerts: []
    promql_expr_test:
      - eval_time: 90m
        expr: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 90m, expr: 'max(quorate:ceph_degraded_pgs)', exp_samples: [{labels: '{}', value: 5}]}
      - eval_time: 40m
        expr: 'ALERTS{alertname="CephPGsUndersized", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsUndersized", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 40m, expr: 'max(quorate:ceph_undersized)', exp_samples: [{labels: '{}', value: 5}]}
  - name: 'copies have a place, and recovery stands still'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '20x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '20x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '20x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '12x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '12x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '12x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '480x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '480x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '480x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 19m
        alertname: CephPGsDegraded
        exp_alerts: []
      # Only in the text: no speed is given.
      - eval_time: 35m
        alertname: CephPGsDegraded
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'Placement groups in Ceph are degraded'
              description: 'The data in a degraded placement group (PG) has too few copies. Number of degraded PGs: 12.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDegraded.md
      - eval_time: 90m
        alertname: CephPGsUndersized
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPGsStuck
        exp_alerts: []
  - name: 'recovery gets on, slowly'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '20x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '12x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '480-1x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '1000x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
    promql_expr_test:
      - eval_time: 90m
        expr: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 90m, expr: 'max(quorate:ceph_degraded_pgs)', exp_samples: [{labels: '{}', value: 12}]}
      - {eval_time: 90m, expr: 'max(cluster:quorate_ceph_recovery_bytes_per_second:max)', exp_samples: [{labels: '{}', value: 1000}]}
  - name: 'remapped PGs do not move'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 3x95'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x5 3x95'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x5 3x95'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x5 70x95'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x5 70x95'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x5 70x95'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 30m
        alertname: CephPGsStuck
        exp_alerts: []
    promql_expr_test:
      - eval_time: 40m
        expr: 'ALERTS{alertname="CephPGsStuck", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsStuck", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 40m, expr: 'max(quorate:ceph_stuck)', exp_samples: [{labels: '{}', value: 3}]}
  - name: 'remapped PGs wait while others move'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '3x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '70x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500 0 0 500'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 55m
        alertname: CephPGsStuck
        exp_alerts: []
  - name: 'somebody forbade backfill, which another alert tells'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '3x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '70x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'ceph_osd_flag_nobackfill{job="proxmox",instance="pve1:9221"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 90m
        alertname: CephPGsStuck
        exp_alerts: []
  - name: 'objects cannot be found'
    interval: 1m
    input_series:
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '4x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '4x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '4x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x5 4x95'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x5 4x95'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x5 4x95'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 9m
        alertname: CephObjectsUnfound
        exp_alerts: []
      - eval_time: 12m
        alertname: CephObjectsUnfound
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Ceph cannot find some of its data'
              description: 'No OSD that is up has the newest version of some objects (number: 4). Guests that read them hang. The data is lost if the OSD that has it does not come back.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephObjectsUnfound.md
  - name: 'objects are found again when an OSD is back'
    interval: 1m
    input_series:
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x5 4x3 0x90'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 8m
        alertname: CephObjectsUnfound
        exp_alerts: []
      - eval_time: 30m
        alertname: CephObjectsUnfound
        exp_alerts: []
  - name: 'a scrub found differing copies'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '2x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x5 2x95'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x5 2x95'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x5 2x95'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="OSD_SCRUB_ERRORS",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="OSD_SCRUB_ERRORS",severity="HEALTH_ERR"}', values: '0x5 1x95'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="OSD_SCRUB_ERRORS",severity="HEALTH_ERR"}', values: '0x5 1x95'}
    alert_rule_test:
      - eval_time: 9m
        alertname: CephPGsDamaged
        exp_alerts: []
      - eval_time: 12m
        alertname: CephPGsDamaged
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'Copies of data in Ceph differ'
              description: 'A scrub found copies of data that differ or cannot be read. Ceph reads from a good copy as long as there is one.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDamaged.md
      - eval_time: 100m
        alertname: CephPGRepairFailed
        exp_alerts: []
  - name: 'PGs scrub and are sound'
    interval: 1m
    input_series:
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'ceph_pg_scrubbing{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '4x100'}
      - {series: 'ceph_pg_deep{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '4x100'}
    alert_rule_test:
      - eval_time: 90m
        alertname: CephPGsDamaged
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPGsInactive
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPGsDegraded
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPGsUndersized
        exp_alerts: []
      - eval_time: 90m
        alertname: CephPGsStuck
        exp_alerts: []
      - eval_time: 90m
        alertname: CephNextHostLossInactive
        exp_alerts: []
  - name: 'a damaged PG with unfound objects is told as unfound'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '2x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '4x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '4x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '4x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 90m
        alertname: CephPGsDamaged
        exp_alerts: []
    promql_expr_test:
      - eval_time: 30m
        expr: 'ALERTS{alertname="CephObjectsUnfound", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephObjectsUnfound", alertstate="firing", severity="critical", subject="ceph"}', value: 1}
      - {eval_time: 30m, expr: 'max(quorate:ceph_unfound)', exp_samples: [{labels: '{}', value: 4}]}
  - name: 'without the manager the health check tells of damage'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9221"}', values: '2x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve1:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve2:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '1x100'}
      - {series: 'ceph_health_detail{job="proxmox",instance="pve3:9221",name="PG_DAMAGED",severity="HEALTH_ERR"}', values: '1x100'}
    promql_expr_test:
      - eval_time: 10m
        expr: 'ALERTS{alertname="CephPGsDamaged", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsDamaged", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
  - name: 'a repair failed'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_total{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_active{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_clean{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '32x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_creating{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_stale{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_undersized{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_degraded{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1x100'}
      - {series: 'ceph_pg_inconsistent{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_remapped{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1x100'}
      - {series: 'ceph_pg_failed_repair{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 10m
        alertname: CephPGRepairFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Ceph could not repair damaged data'
              description: 'Some placement groups (PGs) still have errors after a repair (number: 1). Some objects may have no good copy.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGRepairFailed.md
  - name: 'requests are slow while recovery runs'
    interval: 1m
    input_series:
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x5 2e8x95'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x5 2e8x95'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x5 2e8x95'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x6 12x95'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x6 12x95'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x6 12x95'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
    alert_rule_test:
      - eval_time: 15m
        alertname: CephRecoveryStarvesClients
        exp_alerts: []
      - eval_time: 20m
        alertname: CephRecoveryStarvesClients
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'Ceph recovery slows down guests'
              description: 'Recovery moves 190.7MiB/s. Requests of guests wait for more than 30 s, or writes take more than four times as long as on the day before.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephRecoveryStarvesClients.md
  - name: 'requests are slow without any recovery'
    interval: 1m
    input_series:
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x6 12x95'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x6 12x95'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x6 12x95'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9221",type="SLOW_OPS",ceph_daemon="osd.0"}', values: '0x6 1x95'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve2:9221",type="SLOW_OPS",ceph_daemon="osd.0"}', values: '0x6 1x95'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve3:9221",type="SLOW_OPS",ceph_daemon="osd.0"}', values: '0x6 1x95'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9221",type="SLOW_OPS",ceph_daemon="osd.1"}', values: '0x6 1x95'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve2:9221",type="SLOW_OPS",ceph_daemon="osd.1"}', values: '0x6 1x95'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve3:9221",type="SLOW_OPS",ceph_daemon="osd.1"}', values: '0x6 1x95'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9221",type="SLOW_OPS",ceph_daemon="osd.2"}', values: '0x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve2:9221",type="SLOW_OPS",ceph_daemon="osd.2"}', values: '0x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve3:9221",type="SLOW_OPS",ceph_daemon="osd.2"}', values: '0x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9221",type="SLOW_OPS",ceph_daemon="mon.pve1"}', values: '0x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve2:9221",type="SLOW_OPS",ceph_daemon="mon.pve1"}', values: '0x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve3:9221",type="SLOW_OPS",ceph_daemon="mon.pve1"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 8m
        alertname: CephSlowOps
        exp_alerts: []
      - eval_time: 9m
        alertname: CephSlowOps
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'Some requests to Ceph are slow'
              description: 'Requests have waited for more than 30 s in OSDs or monitors (number: 12).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephSlowOps.md
      - eval_time: 16m
        alertname: CephClientsBlocked
        exp_alerts: []
      - eval_time: 18m
        alertname: CephClientsBlocked
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Guests wait for their disks in Ceph'
              description: 'For 10 minutes, some OSDs have had requests that wait for more than 30 s (number of OSDs: 2). Guests with data there hang, although Ceph reports only a warning.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephClientsBlocked.md
      - eval_time: 90m
        alertname: CephRecoveryStarvesClients
        exp_alerts: []
  - name: 'slow requests come and go, as with deep scrubs on slow disks'
    interval: 1m
    input_series:
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0 3 3 0 0 5 5 0 0 2 2 0 0 1 1 0 0 3 3 0 0 5 5 0'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9221",type="SLOW_OPS",ceph_daemon="osd.0"}', values: '0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0 0 1 1 0'}
    alert_rule_test:
      - eval_time: 15m
        alertname: CephSlowOps
        exp_alerts: []
      - eval_time: 15m
        alertname: CephClientsBlocked
        exp_alerts: []
      - eval_time: 22m
        alertname: CephSlowOps
        exp_alerts: []
      - eval_time: 22m
        alertname: CephClientsBlocked
        exp_alerts: []
  - name: 'a monitor has slow requests, which keeps no guest waiting'
    interval: 1m
    input_series:
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '2x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '2x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '2x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9221",type="SLOW_OPS",ceph_daemon="mon.pve1"}', values: '1x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve2:9221",type="SLOW_OPS",ceph_daemon="mon.pve1"}', values: '1x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve3:9221",type="SLOW_OPS",ceph_daemon="mon.pve1"}', values: '1x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve1:9221",type="SLOW_OPS",ceph_daemon="osd.0"}', values: '0x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve2:9221",type="SLOW_OPS",ceph_daemon="osd.0"}', values: '0x100'}
      - {series: 'ceph_daemon_health_metrics{job="proxmox",instance="pve3:9221",type="SLOW_OPS",ceph_daemon="osd.0"}', values: '0x100'}
    alert_rule_test:
      - eval_time: 90m
        alertname: CephClientsBlocked
        exp_alerts: []
    promql_expr_test:
      - eval_time: 30m
        expr: 'ALERTS{alertname="CephSlowOps", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephSlowOps", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 30m, expr: 'max(quorate:ceph_slow_ops)', exp_samples: [{labels: '{}', value: 2}]}
