# Storage that fails while SMART reports nothing, or cannot be read.
rule_files: [../rules/hardware.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-hardware-weeks, quorate-disk-lists, quorate-disks, quorate-local-pools, quorate-temperatures]
tests:
  - name: a root file system fails, its node is reset, and it is repaired
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x3 0x15 1x9'}
      - {series: 'quorate_root_filesystem_failed{job="proxmox",instance="pve1:9921",node="pve1"}', values: '0 0 0 1 stale _x15 0x9'}
    alert_rule_test:
      - {alertname: RootFileSystemFailed, eval_time: 2m, exp_alerts: []}
      - alertname: RootFileSystemFailed
        eval_time: 3m
        exp_alerts:
          - exp_labels: {node: pve1, severity: critical, subject: hardware}
            exp_annotations:
              summary: The root file system of pve1 is read-only or has errors
              description: Programs on pve1 may not start, and Proxmox VE may be unable to manage its guests. The boot disk may have failed.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/RootFileSystemFailed.md
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="RootFileSystemFailed"})', eval_time: 19m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="RootFileSystemFailed"})', eval_time: 21m, exp_samples: []}

  - name: I/O errors stay one alert across a reboot that renames the disk, and end with their count
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",use="md array md0",serial="A",model="M",state="ok"}', values: '1x15 stale'}
      - {series: 'quorate_disk_io_errors{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",use="md array md0",serial="A",model="M"}', values: '0 2x14 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sdb",path="/dev/sdb",use="md array md0",serial="A",model="M",state="ok"}', values: '_x25 1x15'}
      - {series: 'quorate_disk_io_errors{job="proxmox",instance="pve1:9921",node="pve1",device="sdb",path="/dev/sdb",use="md array md0",serial="A",model="M"}', values: '_x25 2x9 0x5'}
    alert_rule_test:
      - alertname: DiskErrors
        eval_time: 12m
        exp_alerts:
          - exp_labels: {node: pve1, device: sda, path: /dev/sda, use: md array md0, serial: A, model: M, type: io, severity: warning, subject: hardware}
            exp_annotations:
              summary: 'Disk of md array md0 on pve1 reports errors: /dev/sda, M, serial A'
              description: Reads or writes have failed in the last week. The cause is the disk, its cable or its controller.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskErrors.md
    promql_expr_test:
      - {expr: 'count by (device, type) (ALERTS{alertname="DiskErrors", alertstate="firing"})', eval_time: 10m, exp_samples: []}
      - {expr: 'count by (device, type) (ALERTS{alertname="DiskErrors", alertstate="firing"})', eval_time: 11m, exp_samples: [{labels: '{device="sda", type="io"}', value: 1}]}
      - {expr: 'count by (device, type) (ALERTS{alertname="DiskErrors", alertstate="firing"})', eval_time: 24m, exp_samples: [{labels: '{device="sda", type="io"}', value: 1}]}
      - {expr: 'count by (device, type) (ALERTS{alertname="DiskErrors", alertstate="firing"})', eval_time: 34m, exp_samples: [{labels: '{device="sda", type="io"}', value: 1}]}
      - {expr: 'count by (device, type) (ALERTS{alertname="DiskErrors", alertstate="firing"})', eval_time: 36m, exp_samples: []}

  - name: disks that become unknown keep their alerts
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",use="md array md0",serial="A",model="M",state="missing"}', values: '1x15 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",use="md array md0",serial="A",model="M",state="unknown"}', values: '_x16 1x64'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sdb",path="/dev/sdb",use="md array md0",serial="B",model="M",state="ok"}', values: '1x15 stale'}
      - {series: 'quorate_disk_failing{job="proxmox",instance="pve1:9921",node="pve1",device="sdb",path="/dev/sdb",use="md array md0",serial="B",model="M"}', values: '1x15 stale'}
      - {series: 'quorate_disk_state{job="proxmox",instance="pve1:9921",node="pve1",device="sdb",path="/dev/sdb",use="md array md0",serial="B",model="M",state="unknown"}', values: '_x16 1x64'}
    promql_expr_test:
      - {expr: 'count by (alertname, pool) (ALERTS{alertname=~"DiskLost|DiskFailing", alertstate="firing"})', eval_time: 80m, exp_samples: [{labels: '{alertname="DiskLost", pool="md0"}', value: 1}, {labels: '{alertname="DiskFailing"}', value: 1}]}
