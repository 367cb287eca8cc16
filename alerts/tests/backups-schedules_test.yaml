# Backups against the schedules of their jobs. A sample is 5 minutes. The run that is due began at 600.
rule_files: [../rules/backups.yaml, ../rules/guests.yaml]
evaluation_interval: 5m
group_eval_order: [quorate-guests, quorate-storages, quorate-backups, quorate-backup-ages, quorate-storage-guests, quorate-storage-space]
tests:
  - name: a job for work days on a weekend, and two weekly jobs in one night
    interval: 5m
    input_series:
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x120'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/100",node="pve1"}', values: '1x120'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '1x120'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/101",node="pve1"}', values: '1x120'}
      - {series: 'pve_node_info{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x120'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x120'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x30'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '-250000x30'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '-249000x30'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '-249000x30'}
      - {series: 'quorate_guest_backup_interval_seconds{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '86400x30'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '2x30'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/101",storage="pbs"}', values: '-500000x30'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/101",storage="pbs"}', values: '-499000x30'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '-499000x30'}
      - {series: 'quorate_guest_backup_interval_seconds{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '7200x30'}
    alert_rule_test:
      - {eval_time: 2h, alertname: GuestBackupOld, exp_alerts: []}

  - name: a local job works, but the job for the backup server has missed a run; then it is disabled, and a backup is made by hand
    interval: 5m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: 1x120}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x120'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/100",node="pve1"}', values: '1x120'}
      - {series: 'pve_node_info{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x120'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x120'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '2x19 0x40'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="local"}', values: '600x19 stale'}
      - {series: 'quorate_guest_backup_scheduled_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="local"}', values: '1x19 stale'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '600x19 stale'}
      - {series: 'quorate_guest_backup_scheduled_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '1x19 stale'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="local"}', values: '900x60'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '900x60'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '-81000x29 9000x30'}
    alert_rule_test:
      - {eval_time: 55m, alertname: GuestBackupOld, exp_alerts: []}
      - eval_time: 90m
        alertname: GuestBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, id: 'qemu/100', storage: 'pbs'}
            exp_annotations:
              summary: 'The last backup of guest vm:100 on pbs is too old'
              description: 'A scheduled run of its backup job has not saved vm:100 to pbs. The last backup task that did is 1d 0h 0m 0s old.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupOld.md
      - eval_time: 140m
        alertname: GuestBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, id: 'qemu/100', storage: 'pbs'}
            exp_annotations:
              summary: 'The last backup of guest vm:100 on pbs is missing or too old'
              description: 'A scheduled run of its backup job has not saved vm:100 to pbs.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupOld.md
      - {eval_time: 160m, alertname: GuestBackupOld, exp_alerts: []}

  - name: one guest was never saved, one is new in its job, and one has the VMID of a guest that another node saved
    interval: 5m
    input_series:
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x120'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/100",node="pve1"}', values: '1x120'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '1x120'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/101",node="pve1"}', values: '1x120'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/102"}', values: '1x120'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/102",node="pve1"}', values: '1x120'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/103"}', values: '1x120'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/103",node="pve1"}', values: '1x120'}
      - {series: 'pve_node_info{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x120'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x120'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '600x30'}
      - {series: 'quorate_guest_backup_scheduled_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '1x120'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x30'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/101",storage="pbs"}', values: '600x30'}
      - {series: 'quorate_guest_backup_scheduled_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/101",storage="pbs"}', values: '700x30'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '1x30'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/102",storage="pbs"}', values: '600x30'}
      - {series: 'quorate_guest_backup_scheduled_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/102",storage="pbs"}', values: '1x120'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/102"}', values: '1x30'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve2:9221",id="qemu/102",storage="pbs"}', values: '-5000x30'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve2:9221",id="qemu/102"}', values: '-5000x30'}
      - {series: 'quorate_guest_replaced_timestamp_seconds{job="proxmox",instance="pve3:9221",id="qemu/102"}', values: '-100x3 stale'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/103",storage="pbs"}', values: '600x30'}
      - {series: 'quorate_guest_backup_scheduled_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/103",storage="pbs"}', values: '1x120'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/103"}', values: '1x30'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve2:9221",id="qemu/103",storage="pbs"}', values: '-5000x30'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve2:9221",id="qemu/103"}', values: '-5000x30'}
      - {series: 'quorate_guest_created_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/103"}', values: '800x30'}
    alert_rule_test:
      # Only in the text: no age is given.
      - eval_time: 2h
        alertname: GuestBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, id: 'qemu/100', storage: 'pbs'}
            exp_annotations:
              summary: 'The last backup of guest vm:100 on pbs is missing or too old'
              description: 'A scheduled run of its backup job has not saved vm:100 to pbs.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupOld.md
          - exp_labels: {severity: warning, subject: backups, id: 'qemu/102', storage: 'pbs'}
            exp_annotations:
              summary: 'The last backup of guest vm:102 on pbs is missing or too old'
              description: 'A scheduled run of its backup job has not saved vm:102 to pbs.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupOld.md
    promql_expr_test:
      - {expr: 'quorate:guest_backup_timestamp_seconds:max', eval_time: 2h, exp_samples: []}

  - name: the node that made the backup is off, and the job of another guest moves to another storage
    interval: 5m
    input_series:
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x120'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/100",node="pve1"}', values: '1x120'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '1x120'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/101",node="pve1"}', values: '1x120'}
      - {series: 'pve_node_info{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x120'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x120'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '600x40'}
      - {series: 'quorate_guest_backup_scheduled_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '1x120'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x40'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve2:9221",id="qemu/100",storage="pbs"}', values: '900x3 stale'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve2:9221",id="qemu/100"}', values: '900x3 stale'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",storage="pbs"}', values: '-900000x40'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '-900000x40'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/101",storage="nas"}', values: '600x19 stale'}
      - {series: 'quorate_guest_backup_scheduled_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/101",storage="nas"}', values: '1x19 stale'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '1x40'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/101",storage="pbs"}', values: '_x20 0x20'}
      - {series: 'quorate_guest_backup_scheduled_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/101",storage="pbs"}', values: '_x20 6000x20'}
    alert_rule_test:
      # Only in the text: no age is given.
      - eval_time: 90m
        alertname: GuestBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, id: 'qemu/101', storage: 'nas'}
            exp_annotations:
              summary: 'The last backup of guest vm:101 on nas is missing or too old'
              description: 'A scheduled run of its backup job has not saved vm:101 to nas.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupOld.md
      - {eval_time: 2h, alertname: GuestBackupOld, exp_alerts: []}

  - name: a running guest is only in a disabled job, and so is one that is off
    interval: 5m
    input_series:
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x310'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/100",node="pve1"}', values: '1x310'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '0x310'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/101",node="pve1"}', values: '1x310'}
      - {series: 'pve_not_backed_up_total{job="proxmox",instance="pve1:9221",id="cluster/a"}', values: '0x310'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '0x99 stale _x9 0x189 1x10'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '0x310'}
      - {series: 'quorate_guest_backup_job_elsewhere_info{job="proxmox",instance="pve1:9221",id="qemu/100",job_node="pve2"}', values: '_x293 1x5'}
    alert_rule_test:
      - {eval_time: 23h, alertname: GuestNotBackedUp, exp_alerts: []}
      - eval_time: 1450m
        alertname: GuestNotBackedUp
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, id: 'qemu/100'}
            exp_annotations:
              summary: 'Guest vm:100 is in no enabled backup job'
              description: 'vm:100 runs, but has not been in an enabled backup job for a day. If its data is lost, you cannot restore it.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestNotBackedUp.md
      - eval_time: 1480m # a job was enabled, but it is limited to another node
        alertname: GuestNotBackedUp
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, id: 'qemu/100'}
            exp_annotations:
              summary: 'Guest vm:100 is in no backup job for its node'
              description: 'The backup job of vm:100 runs only on pve2, and the guest is on another node. If its data is lost, you cannot restore it.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestNotBackedUp.md
      - {eval_time: 1510m, alertname: GuestNotBackedUp, exp_alerts: []}

  - name: the tag no-backup exempts a guest from GuestNotBackedUp
    interval: 5m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x3'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/100",node="pve1",template="0",tags="lab;no-backup"}', values: '1x3'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/101",node="pve1",template="0",tags="no-backup-yet"}', values: '1x3'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x3'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '1x3'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '0x3'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9221",id="qemu/101"}', values: '0x3'}
    promql_expr_test:
      - expr: group by (id) (ALERTS{alertname="GuestNotBackedUp"})
        eval_time: 10m
        exp_samples: [{labels: '{id="qemu/101"}', value: 1}]
