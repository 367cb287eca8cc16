# Faults that come and go.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml, ../rules/ceph-osd.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-away, ceph-context, ceph-health, ceph-space, ceph-recording, ceph-mon, ceph-osd, ceph-growth]
tests:
  - name: 'CephDaemonFlapping fires from the fourth period until the exporter reports the end'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x30'}
      - {series: 'quorate_ceph_daemon_failure_periods{job="proxmox", instance="pve2:9921", node="pve2", ceph_daemon="mon.pve2"}', values: '3 3 4x2 0x2'}
    alert_rule_test:
      - {eval_time: 1m, alertname: CephDaemonFlapping}
      - eval_time: 4m
        alertname: CephDaemonFlapping
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, node: pve2, ceph_daemon: mon.pve2}
            exp_annotations:
              summary: Ceph daemon mon.pve2 fails again and again
              description: It failed at least 4 times. Read its journal on pve2.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephDaemonFlapping.md
      - {eval_time: 5m, alertname: CephDaemonFlapping}

  - name: 'CephOSDFlapping fires from the fourth period until the exporter reports the end'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x30'}
      - {series: 'quorate_ceph_daemon_failure_periods{job="proxmox", instance="pve2:9921", node="pve2", ceph_daemon="osd.3"}', values: '3 3 4x2 0x2'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve2:9921", ceph_daemon="osd.3"}', values: '1x30'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve2:9921", ceph_daemon="osd.3", hostname="pve2"}', values: '1x70'}
    alert_rule_test:
      - {eval_time: 1m, alertname: CephOSDFlapping}
      - eval_time: 4m
        alertname: CephOSDFlapping
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, node: pve2, ceph_daemon: osd.3}
            exp_annotations:
              summary: 'osd.3 repeatedly goes down and comes back'
              description: osd.3 on pve2 went down at least 4 times in 5 hours.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDFlapping.md
      - {eval_time: 5m, alertname: CephOSDFlapping}

  - name: 'an OSD that fails every 13 minutes keeps its alert until the fourth period'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x70'}
      - {series: 'ceph_osd_up{job="proxmox", instance="pve2:9921", ceph_daemon="osd.3"}', values: '1 0 1x11 0 1x11 0 1x11 0 1x11 0 1x11'}
      - {series: 'ceph_osd_metadata{job="proxmox", instance="pve2:9921", ceph_daemon="osd.3", hostname="pve2"}', values: '1x70'}
      - {series: 'quorate_ceph_daemon_failure_periods{job="proxmox", instance="pve2:9921", node="pve2", ceph_daemon="osd.3"}', values: '_x4 1x25 2x12 3x12 4x12'}
    promql_expr_test:
      - expr: sum(count_over_time(ALERTS{alertname="CephOSDFlapping", alertstate="firing"}[1h]))
        eval_time: 64m
        exp_samples: [{labels: '{}', value: 37}] # from minute 28 on
