# The alerts that suppress others while Ceph is not read, and after an outage.
rule_files: [../rules/quorum.yaml, ../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-quorum, quorate-pause, quorate-targets, ceph-mon, ceph-away, ceph-health, quorate-outage, ceph-recording, ceph-context]
tests:
  - name: Ceph is silent from minute 1 to minute 4
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9921"}', values: '0x3 stale _x11 0x4'}
    alert_rule_test:
      - {eval_time: 0s, alertname: CephNotRead}
      - {eval_time: 2m, alertname: CephNotRead}
      - {eval_time: 4m15s, alertname: CephNotRead}
      - eval_time: 4m
        alertname: CephNotRead
        exp_alerts:
          - exp_labels: {severity: info, subject: ceph}
            exp_annotations:
              summary: Prometheus has no current data of Ceph
              description: Alerts about the last known state of Ceph are not sent.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNotRead.md

  - name: quorum is lost from minute 1 to minute 3
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x28'}
      - {series: 'ceph_health_status{job="proxmox",instance="pve1:9921"}', values: '1x28'}
      - {series: 'pve_cluster_quorum{job="proxmox",instance="pve1:9921"}', values: '1x3 0x7 1x16'}
    alert_rule_test:
      - {eval_time: 45s, alertname: CephInOutage}
      - {eval_time: 6m30s, alertname: CephInOutage}
      - eval_time: 4m30s
        alertname: CephInOutage
        exp_alerts:
          - exp_labels: {severity: info, subject: ceph}
            exp_annotations:
              summary: An outage of the cluster can delay requests to Ceph
              description: Alerts about slow requests and missing daemons are not sent until 2 minutes after the outage.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephInOutage.md
