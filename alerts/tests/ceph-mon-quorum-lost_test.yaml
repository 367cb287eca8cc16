# Without monitors, nothing replaces an OSD that is lost.
rule_files: [../rules/quorum.yaml, ../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-pause, quorate-targets, ceph-context, quorate-outage, quorate-quorum, ceph-recording, ceph-mon, ceph-away, ceph-health]
tests:
  - name: 'the monitors lose quorum with a node whose OSD was up; that of another lost node was down before'
    interval: 1m
    input_series:
      - {series: 'quorate_source_up{job="proxmox",instance="pve1:9221",source="ceph"}', values: '1 1 0x20'}
      - {series: 'up{job="proxmox",instance="pve2:9221"}', values: '1 1 0x20'}
      - {series: 'up{job="proxmox",instance="pve3:9221"}', values: '0x22'}
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x22'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0"}', values: '1 1 stale'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.0",hostname="pve1"}', values: '1 1 stale'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1"}', values: '1 1 stale'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.1",hostname="pve2"}', values: '1 1 stale'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2"}', values: '1 0 stale'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9221",ceph_daemon="osd.2",hostname="pve3"}', values: '1 1 stale'}
      - {series: 'quorate_guest_affected_info{job="proxmox",instance="pve1:9221",id="qemu/100",name="mail",effect="monitors"}', values: '_ _ 1x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: CephMonitorsUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, subject: ceph}
            exp_annotations:
              summary: 'Ceph monitors do not answer or have no quorum'
              description: 'No node can reach Ceph monitors that have quorum. No guest can start or migrate. 1 node with OSDs does not answer: pve2. If one of them is down, all guests with disks in Ceph hang. 1 guest has disks in Ceph: vm:100 (mail). The values in Ceph''s own dashboard are old.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephMonitorsUnreachable.md
