# Disks that die or change their names, disks without health data, and local pools.
rule_files: [../rules/hardware.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-hardware-weeks, quorate-local-pools, quorate-temperatures, quorate-disk-lists, quorate-disks]
tests:
  - name: a failing disk stops answering, vanishes, and is forgotten two hours later
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: 1x200}
      - {series: 'quorate_scrape_collector_success{job="proxmox",instance="pve1:9221",collector="disk"}', values: '1x200'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="B",use="ZFS pool rpool, boot loader",state="ok"}', values: '1x200'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",state="ok"}', values: '1x29 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",state="unreadable"}', values: '_x30 1x19 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",state="missing"}', values: '_x50 1x119 stale'}
      - {series: 'quorate_disk_failing{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader"}', values: '1x29 stale'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",type="media"}', values: '0x9 5x19 stale'}
    alert_rule_test:
      - {eval_time: 35m, alertname: DiskLost, exp_alerts: []}
      # Only in the text: no OSD is named.
      - eval_time: 38m
        alertname: DiskLost
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sda', path: '/dev/sda', model: 'M', serial: 'A', use: 'ZFS pool rpool, boot loader', pool: 'rpool'}
            exp_annotations:
              summary: 'Disk of ZFS pool rpool, boot loader on pve1 is lost: /dev/sda, M, serial A'
              description: '/dev/sda does not answer, or the node no longer has it. If you have removed it on purpose, unmount it and delete its file in /var/lib/quorate-exporter/disks on pve1.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskLost.md
      # Only in the text: no number is given.
      - eval_time: 165m
        alertname: DiskErrors
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sda', path: '/dev/sda', model: 'M', serial: 'A', use: 'ZFS pool rpool, boot loader', type: 'media'}
            exp_annotations:
              summary: 'Disk of ZFS pool rpool, boot loader on pve1 reports errors: /dev/sda, M, serial A'
              description: 'New errors, type media. Type media means bad sectors. Type link means damaged transfers, mostly because of a cable.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskErrors.md
      - {eval_time: 172m, alertname: DiskLost, exp_alerts: []}
      - {eval_time: 172m, alertname: DiskFailing, exp_alerts: []}
      - {eval_time: 172m, alertname: DiskErrors, exp_alerts: []}
    promql_expr_test:
      - eval_time: 51m
        expr: 'ALERTS{alertname="DiskLost", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="DiskLost", alertstate="firing", severity="warning", subject="hardware", node="pve1", device="sda", path="/dev/sda", model="M", serial="A", use="ZFS pool rpool, boot loader", pool="rpool"}', value: 1}
      - eval_time: 165m
        expr: 'ALERTS{alertname="DiskFailing", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="DiskFailing", alertstate="firing", severity="warning", subject="hardware", node="pve1", device="sda", path="/dev/sda", model="M", serial="A", use="ZFS pool rpool, boot loader"}', value: 1}

  - name: a node with a failing disk is off, its exporter cannot read the disks, and then its target is removed
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x19 0x99 1x39 stale'}
      - {series: 'quorate_scrape_collector_success{job="proxmox",instance="pve1:9221",collector="disk"}', values: '1x19 stale _x99 0x39 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",state="ok"}', values: '1x19 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",state="denied"}', values: '_x120 1x39 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="B",use="ZFS pool rpool, boot loader",state="ok"}', values: '1x19 stale _x99 1x39 stale'}
      - {series: 'quorate_disk_failing{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader"}', values: '1x19 stale'}
    alert_rule_test:
      - {eval_time: 110m, alertname: DiskLost, exp_alerts: []}
      - {eval_time: 163m, alertname: DiskFailing, exp_alerts: []}
    promql_expr_test:
      - eval_time: 110m
        expr: 'ALERTS{alertname="DiskFailing", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="DiskFailing", alertstate="firing", severity="warning", subject="hardware", node="pve1", device="sda", path="/dev/sda", model="M", serial="A", use="ZFS pool rpool, boot loader"}', value: 1}
      - eval_time: 155m
        expr: 'ALERTS{alertname="DiskFailing", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="DiskFailing", alertstate="firing", severity="warning", subject="hardware", node="pve1", device="sda", path="/dev/sda", model="M", serial="A", use="ZFS pool rpool, boot loader"}', value: 1}

  - name: two disks get other names at a boot, and one of them has its new errors during the boot
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x130'}
      - {series: 'quorate_scrape_collector_success{job="proxmox",instance="pve1:9221",collector="disk"}', values: '1x19 stale _x4 1x100'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",state="ok"}', values: '1x19 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="A",use="ZFS pool rpool, boot loader",state="ok"}', values: '_x25 1x100'}
      - {series: 'quorate_disk_info{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="A",use="ZFS pool rpool, boot loader",type="hdd"}', values: '_x25 1x100'}
      - {series: 'quorate_disk_failing{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader"}', values: '1x19 stale'}
      - {series: 'quorate_disk_failing{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="A",use="ZFS pool rpool, boot loader"}', values: '_x25 1x79 0x20'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",type="media"}', values: '0x3 4x15 stale'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="A",use="ZFS pool rpool, boot loader",type="media"}', values: '_x25 4x100'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sdd",path="/dev/sdd",model="M",serial="C",use="",state="ok"}', values: '_x25 1x100'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sdc",path="/dev/sdc",model="M",serial="C",use="",type="media"}', values: '1x19 stale'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sdd",path="/dev/sdd",model="M",serial="C",use="",type="media"}', values: '_x25 3x100'}
    alert_rule_test:
      - eval_time: 100m
        alertname: DiskFailing
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sda', path: '/dev/sda', model: 'M', serial: 'A', use: 'ZFS pool rpool, boot loader'}
            exp_annotations:
              summary: 'Disk of ZFS pool rpool, boot loader on pve1 reports a failure: /dev/sda, M, serial A'
              description: 'SMART reports that /dev/sda will fail soon. Replace it. Its name is now /dev/sdb.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskFailing.md
      - eval_time: 100m
        alertname: DiskErrors
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sda', path: '/dev/sda', model: 'M', serial: 'A', use: 'ZFS pool rpool, boot loader', type: 'media'}
            exp_annotations:
              summary: 'Disk of ZFS pool rpool, boot loader on pve1 reports errors: /dev/sda, M, serial A'
              description: 'New errors in the last week: 4, type media. Type media means bad sectors. Type link means damaged transfers, mostly because of a cable. Its name is now /dev/sdb.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskErrors.md
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sdd', path: '/dev/sdd', model: 'M', serial: 'C', type: 'media'}
            exp_annotations:
              summary: 'Disk on pve1 reports errors: /dev/sdd, M, serial C'
              description: 'New errors in the last week: 2, type media. Type media means bad sectors. Type link means damaged transfers, mostly because of a cable.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskErrors.md
      - {eval_time: 100m, alertname: DiskLost, exp_alerts: []}
      - {eval_time: 107m, alertname: DiskFailing, exp_alerts: []}

  - name: a disk misses one reading, and another one sleeps
    interval: 1m
    input_series:
      - {series: 'quorate_scrape_collector_success{job="proxmox",instance="pve1:9221",collector="disk"}', values: '1x30'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",state="ok"}', values: '1x4 stale _x4 1x20'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="ZFS pool rpool, boot loader",state="unreadable"}', values: '_x5 1x4 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="B",use="ZFS pool rpool, boot loader",state="asleep"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 9m, alertname: DiskLost, exp_alerts: []}
      - {eval_time: 20m, alertname: DiskLost, exp_alerts: []}

  - name: disks that are damaged at the installation
    interval: 1m
    input_series:
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="osd.2",state="ok"}', values: 1x80}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="osd.2",type="media"}', values: '387x80'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="B",use="",type="media"}', values: '7x80'}
      - {series: 'quorate_disk_pending_sectors{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="B",use=""}', values: '7x69 0x10'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sdc",path="/dev/sdc",model="M",serial="C",use="",type="media"}', values: '12x80'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sdc",path="/dev/sdc",model="M",serial="C",use="",type="link"}', values: '644x80'}
      - {series: 'quorate_disk_pending_sectors{job="proxmox",instance="pve1:9221",node="pve1",device="sdc",path="/dev/sdc",model="M",serial="C",use=""}', values: '0x80'}
    alert_rule_test:
      - {eval_time: 50m, alertname: DiskDamaged, exp_alerts: []}
      - {eval_time: 65m, alertname: DiskErrors, exp_alerts: []}
      - eval_time: 65m
        alertname: DiskDamaged
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sda', path: '/dev/sda', model: 'M', serial: 'A', use: 'osd.2'}
            exp_annotations:
              summary: 'Disk of osd.2 on pve1 is damaged: /dev/sda, M, serial A'
              description: '/dev/sda has sectors that it cannot read, or has had 50 media errors or more since it was made.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskDamaged.md
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sdb', path: '/dev/sdb', model: 'M', serial: 'B'}
            exp_annotations:
              summary: 'Disk on pve1 is damaged: /dev/sdb, M, serial B'
              description: '/dev/sdb has sectors that it cannot read, or has had 50 media errors or more since it was made.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskDamaged.md
    promql_expr_test:
      - eval_time: 75m
        expr: 'ALERTS{alertname="DiskDamaged", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="DiskDamaged", alertstate="firing", severity="warning", subject="hardware", node="pve1", device="sda", path="/dev/sda", model="M", serial="A", use="osd.2"}', value: 1}

  - name: a RAID volume whose disks cannot be read, and a LUN
    interval: 5m
    input_series:
      - {series: 'quorate_scrape_collector_success{job="proxmox",instance="pve1:9221",collector="disk"}', values: '1x80'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="LOGICAL VOLUME",serial="P1",use="LVM group pve",state="no_data"}', values: '1x80'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="M",serial="B",use="",state="virtual"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 5h, alertname: DiskHealthUnknown, exp_alerts: []}
      - eval_time: 370m
        alertname: DiskHealthUnknown
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sda', path: '/dev/sda', model: 'LOGICAL VOLUME', serial: 'P1', use: 'LVM group pve'}
            exp_annotations:
              summary: 'Disk of LVM group pve on pve1 has no health data: /dev/sda, LOGICAL VOLUME, serial P1'
              description: 'smartctl gets no health data for /dev/sda, so no alert can announce its failure.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskHealthUnknown.md

  - name: a ZFS pool is degraded, then suspended; its node reboots, and it is repaired
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x130'}
      - {series: 'quorate_pools_complete{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x39 stale _x19 1x20'}
      - {series: 'quorate_zfs_pool_state{job="proxmox",instance="pve1:9221",node="pve1",pool="rpool",state="online"}', values: '1x39 stale _x19 1x20'}
      - {series: 'quorate_zfs_pool_state{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",state="degraded"}', values: '1x29 stale'}
      - {series: 'quorate_zfs_pool_state{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",state="suspended"}', values: '_x30 1x9 stale'}
      - {series: 'quorate_zfs_pool_state{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",state="online"}', values: '_x60 1x20'}
    alert_rule_test:
      - {eval_time: 10m, alertname: ZFSPoolDegraded, exp_alerts: []}
      - eval_time: 16m
        alertname: ZFSPoolDegraded
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', pool: 'tank'}
            exp_annotations:
              summary: 'ZFS pool tank on pve1 is degraded'
              description: 'A disk of tank has failed or is offline. If another one fails, the data of the pool can be lost.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolDegraded.md
      - {eval_time: 29m, alertname: ZFSPoolUnavailable, exp_alerts: []}
      - eval_time: 55m
        alertname: ZFSPoolUnavailable
        exp_alerts:
          - exp_labels: {severity: critical, subject: hardware, node: 'pve1', pool: 'tank'}
            exp_annotations:
              summary: 'ZFS pool tank on pve1 is not available'
              description: 'Too many disks of tank have failed. Guests with disks in this pool hang.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolUnavailable.md
      - {eval_time: 61m, alertname: ZFSPoolDegraded, exp_alerts: []}
      - {eval_time: 61m, alertname: ZFSPoolUnavailable, exp_alerts: []}
    promql_expr_test:
      - eval_time: 55m
        expr: 'ALERTS{alertname="ZFSPoolDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ZFSPoolDegraded", alertstate="firing", severity="warning", subject="hardware", node="pve1", pool="tank"}', value: 1}

  - name: the metadata of a thin pool fills up, the pool fails, and it is repaired
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: 1x80}
      - {series: 'quorate_pools_complete{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x80'}
      - {series: 'quorate_thin_pool_metadata_ratio{job="proxmox",instance="pve1:9221",node="pve1",pool="pve/data"}', values: '0.5x4 0.85x39 0.97x9 stale _x9 0.3x15'}
      - {series: 'quorate_thin_pool_failed{job="proxmox",instance="pve1:9221",node="pve1",pool="pve/data"}', values: '0x54 1x9 0x15'}
    alert_rule_test:
      - {eval_time: 30m, alertname: ThinPoolMetadataNearFull, exp_alerts: []}
      - eval_time: 40m
        alertname: ThinPoolMetadataNearFull
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', pool: 'pve/data'}
            exp_annotations:
              summary: 'The metadata of thin pool pve/data on pve1 is nearly full'
              description: 'At least 85% of the metadata is used. If the rest is used up, the pool becomes read-only and needs a repair.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ThinPoolMetadataNearFull.md
      - {eval_time: 40m, alertname: ThinPoolMetadataFull, exp_alerts: []}
      - eval_time: 50m
        alertname: ThinPoolMetadataFull
        exp_alerts:
          - exp_labels: {severity: critical, subject: hardware, node: 'pve1', pool: 'pve/data'}
            exp_annotations:
              summary: 'Thin pool pve/data on pve1 has failed, or its metadata is full'
              description: 'Writes of guests with disks in pve/data fail now or soon, even if the storage shows free space.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ThinPoolMetadataFull.md
      # Only in the text: the last known usage.
      - eval_time: 60m
        alertname: ThinPoolMetadataNearFull
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', pool: 'pve/data'}
            exp_annotations:
              summary: 'The metadata of thin pool pve/data on pve1 is nearly full'
              description: 'At least 97% of the metadata is used. If the rest is used up, the pool becomes read-only and needs a repair.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ThinPoolMetadataNearFull.md
      - {eval_time: 67m, alertname: ThinPoolMetadataNearFull, exp_alerts: []}
      - {eval_time: 67m, alertname: ThinPoolMetadataFull, exp_alerts: []}
    promql_expr_test:
      - eval_time: 60m
        expr: 'ALERTS{alertname="ThinPoolMetadataFull", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ThinPoolMetadataFull", alertstate="firing", severity="critical", subject="hardware", node="pve1", pool="pve/data"}', value: 1}

  - name: a suspended ZFS pool is not imported at the next boot, and its storage is removed later
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x9 0x4 1x25'}
      - {series: 'quorate_pools_complete{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x9 stale _x19 1x10'}
      - {series: 'quorate_zfs_pool_state{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",state="suspended"}', values: '1x9 stale'}
    alert_rule_test:
      - {eval_time: 32m, alertname: ZFSPoolUnavailable, exp_alerts: []}
    promql_expr_test:
      - eval_time: 29m
        expr: 'ALERTS{alertname="ZFSPoolUnavailable", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ZFSPoolUnavailable", alertstate="firing", severity="critical", subject="hardware", node="pve1", pool="tank"}', value: 1}

  - name: a failed thin pool is not activated at the next boot, and its storage is removed later
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x9 0x4 1x25'}
      - {series: 'quorate_pools_complete{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x9 stale _x19 1x10'}
      - {series: 'quorate_thin_pool_failed{job="proxmox",instance="pve1:9221",node="pve1",pool="pve/data"}', values: '1x9 stale'}
    alert_rule_test:
      - {eval_time: 32m, alertname: ThinPoolMetadataFull, exp_alerts: []}
    promql_expr_test:
      - eval_time: 29m
        expr: 'ALERTS{alertname="ThinPoolMetadataFull", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ThinPoolMetadataFull", alertstate="firing", severity="critical", subject="hardware", node="pve1", pool="pve/data"}', value: 1}

  - name: the exporter forgets the last disk of its node
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x90'}
      - {series: 'quorate_scrape_collector_success{job="proxmox",instance="pve1:9921",collector="disk"}', values: '1x70'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",model="M",serial="A",use="",state="missing"}', values: '1x14 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="DiskLost", alertstate="firing"})', eval_time: 50m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="DiskLost", alertstate="firing"})', eval_time: 63m, exp_samples: []}

  - name: a thin pool has only one sample
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x90'}
      - {series: 'quorate_thin_pool_metadata_ratio{job="proxmox",instance="pve1:9921",node="pve1",pool="pve/data"}', values: '0.9 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ThinPoolMetadataNearFull", alertstate="firing"})', eval_time: 40m, exp_samples: []}

  - name: the alert of a thin pool goes on through gaps, and a short good value ends it
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x90'}
      - {series: 'quorate_thin_pool_metadata_ratio{job="proxmox",instance="pve1:9921",node="pve1",pool="pve/data"}', values: '0.9x31 stale _x4 0.9 stale _x6 0.5 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ThinPoolMetadataNearFull", alertstate="firing"})', eval_time: 43m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="ThinPoolMetadataNearFull", alertstate="firing"})', eval_time: 85m, exp_samples: []}
