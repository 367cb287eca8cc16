# A dead disk and its OSDs are one message.
rule_files: [../rules/ceph-recording.yaml, ../rules/hardware.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-hardware-weeks, quorate-local-pools, quorate-temperatures, ceph-recording, quorate-disk-lists, quorate-disks]
tests:
  - name: a disk of two OSDs dies, the exporter stops for a while, and the disk is back without its OSDs
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x90'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="osd.1, osd.2",state="ok"}', values: '1x4 stale _x24 1x5'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="osd.1, osd.2",state="missing"}', values: '_x5 1x9 stale'}
      - {series: 'quorate_osd_disk_lost{job="proxmox",instance="pve1:9921",node="pve1",disk="A",ceph_daemon="osd.1"}', values: '0x4 1x9 stale _x14 0x5'}
      - {series: 'quorate_osd_disk_lost{job="proxmox",instance="pve1:9921",node="pve1",disk="A",ceph_daemon="osd.2"}', values: '0x4 1x9 stale _x14 0x5'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '1x4 0x30'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="",public_addr="",objectstore="bluestore",ceph_version=""}', values: '1x35'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.2"}', values: '1x4 0x30'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.2",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="",public_addr="",objectstore="bluestore",ceph_version=""}', values: '1x35'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.3"}', values: '1x4 0x30'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.3",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="",public_addr="",objectstore="bluestore",ceph_version=""}', values: '1x35'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="CephOSDDiskLost", alertstate="firing"})', eval_time: 28m, exp_samples: [{value: 2}]}
      - {expr: 'count(ALERTS{alertname="CephOSDDiskLost", alertstate="firing"})', eval_time: 33m, exp_samples: [{value: 2}]}
    alert_rule_test:
      - {eval_time: 6m, alertname: DiskLost, exp_alerts: []}
      - eval_time: 7m
        alertname: DiskLost
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: pve1, device: sda, path: /dev/sda, model: M, serial: A, use: 'osd.1, osd.2'}
            exp_annotations:
              summary: 'Disk of osd.1, osd.2 on pve1 is lost: /dev/sda, M, serial A'
              description: '/dev/sda does not answer, or the node no longer has it. osd.1 is down. osd.2 is down. If you have removed the disk on purpose, unmount it and delete its file in /var/lib/quorate-exporter/disks on pve1.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskLost.md
      - eval_time: 8m
        alertname: CephOSDDiskLost
        exp_alerts:
          - exp_labels: {severity: info, subject: hardware, node: pve1, ceph_daemon: osd.1}
            exp_annotations:
              summary: 'osd.1 on pve1 has lost its disk'
              description: 'The alert DiskLost of pve1 names the disk.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDiskLost.md
          - exp_labels: {severity: info, subject: hardware, node: pve1, ceph_daemon: osd.2}
            exp_annotations:
              summary: 'osd.2 on pve1 has lost its disk'
              description: 'The alert DiskLost of pve1 names the disk.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDiskLost.md
      - {eval_time: 35m, alertname: CephOSDDiskLost, exp_alerts: []}

  - name: the disk of the only OSD dies
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x90'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="osd.1",state="missing"}', values: '1x9'}
      - {series: 'quorate_osd_disk_lost{job="proxmox",instance="pve1:9921",node="pve1",disk="A",ceph_daemon="osd.1"}', values: '1x9'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '0x9'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="",public_addr="",objectstore="bluestore",ceph_version=""}', values: '1x35'}
    alert_rule_test:
      # Only in the text: no OSD is left.
      - eval_time: 3m
        alertname: CephOSDDiskLost
        exp_alerts:
          - exp_labels: {severity: info, subject: hardware, node: pve1, ceph_daemon: osd.1}
            exp_annotations:
              summary: 'osd.1 on pve1 has lost its disk'
              description: 'The alert DiskLost of pve1 names the disk.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDiskLost.md
          - exp_labels: {severity: info, subject: hardware, node: pve1}
            exp_annotations:
              summary: 'Each OSD on pve1 has lost its disk'
              description: 'The alert DiskLost of pve1 names the disk.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDiskLost.md

  - name: an OSD that has run beside the alert about its disk has its own message
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x90'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="osd.1",state="unreadable"}', values: '1x20'}
      - {series: 'quorate_osd_disk_lost{job="proxmox",instance="pve1:9921",node="pve1",disk="A",ceph_daemon="osd.1"}', values: '1x20'}
      - {series: 'ceph_osd_up{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '1x12 0x7'}
      - {series: 'ceph_osd_metadata{job="proxmox",instance="pve1:9921",ceph_daemon="osd.1",hostname="pve1",device_class="ssd",back_iface="",front_iface="",cluster_addr="",public_addr="",objectstore="bluestore",ceph_version=""}', values: '1x35'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="DiskLost", alertstate="firing"})', eval_time: 6m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="DiskLost", alertstate="firing"})', eval_time: 7m, exp_samples: [{value: 1}]}
    alert_rule_test:
      - {eval_time: 19m, alertname: CephOSDDiskLost, exp_alerts: []}
