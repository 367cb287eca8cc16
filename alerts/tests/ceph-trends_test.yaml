# What takes hours to show.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-pg.yaml, ../rules/ceph-osd.yaml]
evaluation_interval: 2m30s # Prometheus 3 does not find a value that is exactly 5 minutes old
group_eval_order: [ceph-recording, ceph-pg, ceph-osd, ceph-space, ceph-growth, ceph-usual]
tests:
  - name: 'recovery runs and writes take ten times as long as before'
    interval: 5m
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
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '0x50 2e8x9'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve2:9221"}', values: '0x50 2e8x9'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve3:9221"}', values: '0x50 2e8x9'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve2:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve3:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve2:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve3:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '3x50 31x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve2:9221",ceph_daemon="osd.0"}', values: '3x50 31x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve3:9221",ceph_daemon="osd.0"}', values: '3x50 31x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '3x50 31x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve2:9221",ceph_daemon="osd.1"}', values: '3x50 31x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve3:9221",ceph_daemon="osd.1"}', values: '3x50 31x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '3x50 31x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve2:9221",ceph_daemon="osd.2"}', values: '3x50 31x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve3:9221",ceph_daemon="osd.2"}', values: '3x50 31x9'}
    alert_rule_test:
      - eval_time: 4h15m
        alertname: CephRecoveryStarvesClients
        exp_alerts: []
    promql_expr_test:
      - eval_time: 4h40m
        expr: 'ALERTS{alertname="CephRecoveryStarvesClients", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephRecoveryStarvesClients", alertstate="firing", severity="warning", subject="ceph"}', value: 1}
      - {eval_time: 4h40m, expr: 'max(quorate:ceph_starving_recovery)', exp_samples: [{labels: '{}', value: 200000000}]}
  - name: 'recovery runs and nobody notices'
    interval: 5m
    input_series:
      - {series: 'ceph_num_objects_degraded{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_misplaced{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_num_objects_unfound{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_recovery_bytes_per_second{job="proxmox",instance="pve1:9221"}', values: '2e8x60'}
      - {series: 'ceph_osd_flag_noout{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'ceph_healthcheck_slow_ops{job="proxmox",instance="pve1:9221"}', values: '0x100'}
      - {series: 'quorate_ceph_osd_down_survivable{job="proxmox",instance="pve1:9221",failure_domain="host"}', values: '1x100'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '3x50 9x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '3x50 9x9'}
      - {series: 'ceph_osd_commit_latency_ms{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '3x50 9x9'}
    alert_rule_test:
      - eval_time: 4h40m
        alertname: CephRecoveryStarvesClients
        exp_alerts: []
  - name: 'a pool grows by 14 % a day'
    interval: 5m
    input_series:
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve2:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve3:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.55+0.0005x100'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '55000+50x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '0.55+0.0005x100'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve2:9221",pool_id="1"}', values: '55000+50x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '0.55+0.0005x100'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve3:9221",pool_id="1"}', values: '55000+50x100'}
    alert_rule_test:
      - eval_time: 5h
        alertname: CephPoolGrowth
        exp_alerts: []
      - eval_time: 7h
        alertname: CephPoolGrowth
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, pool_id: 1, pool: rbd}
            exp_annotations:
              summary: 'Ceph pool rbd may be full in five days'
              description: 'The free space of pool rbd keeps shrinking. At this rate it is full in five days.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPoolGrowth.md
      - eval_time: 7h
        alertname: CephPoolNearFull
        exp_alerts: []
  - name: 'a pool is half full and grows by 2 % a day'
    interval: 5m
    input_series:
      - {series: 'ceph_pool_metadata{job="proxmox",instance="pve1:9221",pool_id="1",name="rbd",type="replicated",description="replica:3",compression_mode="none",application="rbd"}', values: '1x100'}
      - {series: 'ceph_pool_stored{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1e9x100'}
      - {series: 'ceph_pool_quota_bytes{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_objects{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '1000x100'}
      - {series: 'ceph_pool_quota_objects{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0x100'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.55+0.00007x100'}
      - {series: 'ceph_pool_bytes_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '55000+7x100'}
    alert_rule_test:
      - eval_time: 8h
        alertname: CephPoolGrowth
        exp_alerts: []
