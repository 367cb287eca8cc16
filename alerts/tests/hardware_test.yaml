rule_files: [../rules/hardware.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-hardware-weeks, quorate-disk-lists, quorate-disks, quorate-local-pools, quorate-temperatures]
tests:
  - name: a disk fails and has new errors, and its node reboots
    interval: 5m
    input_series:
      - {series: 'quorate_disk_state{cluster="east",job="proxmox",instance="pve2:9221",node="pve2",device="sdc",path="/dev/sdc",model="Samsung SSD 870 EVO",serial="S6",use="osd.4",state="ok"}', values: 1x21 _x5 1x30}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: 1x58}
      - {series: 'quorate_disk_failing{cluster="east",job="proxmox",instance="pve2:9221",node="pve2",device="sdc",path="/dev/sdc",model="Samsung SSD 870 EVO",serial="S6",use="osd.4"}', values: '0x3 1x17 _x5 1x30'}
      - {series: 'quorate_disk_errors{cluster="east",job="proxmox",instance="pve2:9221",node="pve2",device="sdc",path="/dev/sdc",model="Samsung SSD 870 EVO",serial="S6",use="osd.4",type="media"}', values: '304x12 306x8 _x5 306x30'}
      - {series: 'quorate_disk_errors{cluster="east",job="proxmox",instance="pve2:9221",node="pve2",device="sdc",path="/dev/sdc",model="Samsung SSD 870 EVO",serial="S6",use="osd.4",type="link"}', values: '0x12 3x8 _x5 3x30'}
    alert_rule_test:
      - {eval_time: 15m, alertname: DiskFailing, exp_alerts: []}
      # Only in the text: the disk has no new name.
      - eval_time: 30m
        alertname: DiskFailing
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, cluster: east, node: 'pve2', device: 'sdc', path: '/dev/sdc', model: 'Samsung SSD 870 EVO', serial: 'S6', use: 'osd.4'}
            exp_annotations:
              summary: 'Disk of osd.4 on pve2 reports a failure: /dev/sdc, Samsung SSD 870 EVO, serial S6 (east)'
              description: 'SMART reports that /dev/sdc will fail soon. Replace it.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskFailing.md
      - {eval_time: 50m, alertname: DiskErrors, exp_alerts: []}
      # Only in the text: the number of errors.
      - eval_time: 2h
        alertname: DiskErrors
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, cluster: east, node: 'pve2', device: 'sdc', path: '/dev/sdc', model: 'Samsung SSD 870 EVO', serial: 'S6', use: 'osd.4', type: media}
            exp_annotations:
              summary: 'Disk of osd.4 on pve2 reports errors: /dev/sdc, Samsung SSD 870 EVO, serial S6 (east)'
              description: 'New errors in the last week: 2, type media. Type media means bad sectors. Type link means damaged transfers, mostly because of a cable.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskErrors.md
    promql_expr_test:
      - eval_time: 2h
        expr: 'ALERTS{alertname="DiskFailing", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="DiskFailing", alertstate="firing", severity="warning", subject="hardware", cluster="east", node="pve2", device="sdc", path="/dev/sdc", model="Samsung SSD 870 EVO", serial="S6", use="osd.4"}', value: 1}

  - name: a disk with old errors, a used disk in the place of a new one, and a cable with some damaged transfers
    interval: 5m
    input_series:
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="ST3500418AS",serial="A",use="",type="media"}', values: '304x50'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="ST3500418AS",serial="A",use="",type="link"}', values: '0x20 10x30'}
      - {series: 'quorate_disk_failing{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="ST3500418AS",serial="A",use=""}', values: '0x50'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="ST3500418AS",serial="B",use="",type="media"}', values: '0x20'}
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sdb",path="/dev/sdb",model="ST3500418AS",serial="C",use="",type="media"}', values: '_x22 12x28'}
    alert_rule_test:
      - {eval_time: 2h, alertname: DiskErrors, exp_alerts: []}
      - {eval_time: 4h, alertname: DiskErrors, exp_alerts: []}
      - {eval_time: 4h, alertname: DiskFailing, exp_alerts: []}

  - name: a cable that damages transfers
    interval: 5m
    input_series:
      - {series: 'quorate_disk_errors{job="proxmox",instance="pve1:9221",node="pve1",device="sda",path="/dev/sda",model="WD1003FBYX",serial="A",use="ZFS pool rpool, boot loader",type="link"}', values: '644x15 700x35'}
    alert_rule_test:
      # Only in the text: the number of errors.
      - eval_time: 2h
        alertname: DiskErrors
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'sda', path: '/dev/sda', model: 'WD1003FBYX', serial: 'A', use: 'ZFS pool rpool, boot loader', type: link}
            exp_annotations:
              summary: 'Disk of ZFS pool rpool, boot loader on pve1 reports errors: /dev/sda, WD1003FBYX, serial A'
              description: 'New errors in the last week: 56, type link. Type media means bad sectors. Type link means damaged transfers, mostly because of a cable.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskErrors.md

  - name: of two NVMe disks, one has too few spare blocks and is too hot
    interval: 5m
    input_series:
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="nvme0",path="/dev/nvme0",model="KXG60",serial="A",use="",state="ok"}', values: 1x30}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9221",node="pve1",device="nvme1",path="/dev/nvme1",model="KXG60",serial="B",use="osd.1",state="ok"}', values: 1x30}
      - {series: 'quorate_disk_spare_low{job="proxmox",instance="pve1:9221",node="pve1",device="nvme0",path="/dev/nvme0",model="KXG60",serial="A",use=""}', values: '0x30'}
      - {series: 'quorate_disk_spare_low{job="proxmox",instance="pve1:9221",node="pve1",device="nvme1",path="/dev/nvme1",model="KXG60",serial="B",use="osd.1"}', values: '0x3 1x27'}
      - {series: 'quorate_disk_temperature_celsius{job="proxmox",instance="pve1:9221",node="pve1",device="nvme0",path="/dev/nvme0",model="KXG60",serial="A",use=""}', values: '70x30'}
      - {series: 'quorate_disk_temperature_celsius{job="proxmox",instance="pve1:9221",node="pve1",device="nvme1",path="/dev/nvme1",model="KXG60",serial="B",use="osd.1"}', values: '84x30'}
      - {series: 'quorate_disk_temperature_limit_celsius{job="proxmox",instance="pve1:9221",node="pve1",device="nvme0",path="/dev/nvme0",model="KXG60",serial="A",use=""}', values: '80x30'}
      - {series: 'quorate_disk_temperature_limit_celsius{job="proxmox",instance="pve1:9221",node="pve1",device="nvme1",path="/dev/nvme1",model="KXG60",serial="B",use="osd.1"}', values: '80x30'}
    alert_rule_test:
      - {eval_time: 15m, alertname: DiskSpareLow, exp_alerts: []}
      - eval_time: 40m
        alertname: DiskSpareLow
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'nvme1', path: '/dev/nvme1', model: 'KXG60', serial: 'B', use: 'osd.1'}
            exp_annotations:
              summary: 'Disk of osd.1 on pve1 has too few spare blocks: /dev/nvme1, KXG60, serial B'
              description: '/dev/nvme1 can replace only a few more bad blocks. Then it becomes read-only.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskSpareLow.md
      - {eval_time: 20m, alertname: DiskHot, exp_alerts: []}
      - eval_time: 45m
        alertname: DiskHot
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: 'pve1', device: 'nvme1', path: '/dev/nvme1', model: 'KXG60', serial: 'B', use: 'osd.1'}
            exp_annotations:
              summary: 'Disk of osd.1 on pve1 is too hot: /dev/nvme1, KXG60, serial B'
              description: 'The temperature is 84 °C. Heat makes disks slow and shortens their life.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskHot.md

  - name: an old unit on two nodes is one alert
    interval: 5m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: 1x30}
      - {series: 'up{cluster="east",job="proxmox",instance="pve2:9221"}', values: 1x30}
      - {series: 'up{cluster="east",job="proxmox",instance="pve3:9221"}', values: 1x30}
      - {series: 'quorate_scrape_collector_success{cluster="east",job="proxmox",instance="pve1:9221",collector="disk"}', values: '0x30'}
      - {series: 'quorate_scrape_collector_success{cluster="east",job="proxmox",instance="pve2:9221",collector="disk"}', values: '0x30'}
      - {series: 'quorate_scrape_collector_success{cluster="east",job="proxmox",instance="pve3:9221",collector="disk"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 30m, alertname: DisksNotRead, exp_alerts: []}
      - eval_time: 90m
        alertname: DisksNotRead
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, cluster: east}
            exp_annotations:
              summary: 'The exporters cannot read disks on some nodes (east)'
              description: 'Number of nodes: 2. No alert about the health of their disks can fire.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DisksNotRead.md
