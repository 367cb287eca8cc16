# Tasks and replication are told by a node's own exporter, backup jobs by all of them.
rule_files: [../rules/backups.yaml, ../rules/guests.yaml]
evaluation_interval: 5m
group_eval_order: [quorate-guests, quorate-storages, quorate-backups, quorate-backup-ages, quorate-storage-guests, quorate-storage-space]
tests:
  - name: a failed backup is told until somebody is at work, with the name of the node
    interval: 5m
    input_series:
      - {series: 'quorate_node_backup_failed{cluster="east",job="proxmox",instance="pve1:9221",node="pve1"}', values: '0x4 1x800'}
      - {series: 'quorate_node_backup_failed{cluster="east",job="proxmox",instance="pve2:9221",node="pve2"}', values: '0x800'}
    alert_rule_test:
      - {eval_time: 20m, alertname: BackupFailed, exp_alerts: []}
      - eval_time: 9h
        alertname: BackupFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, cluster: east, node: pve1}
            exp_annotations:
              summary: 'A backup on node pve1 failed (east)'
              description: 'Some guests of pve1 may have no new backup.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/BackupFailed.md

  - name: a backup fails and is repeated; the exporter restarts, and its first scrape lacks the failed backups
    interval: 5m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x12'}
      - {series: 'pve_vm_migrate_total{job="proxmox",instance="pve1:9221",node="pve1"}', values: '0x12'}
      - {series: 'pve_task_failed_total{job="proxmox",instance="pve1:9221",type="vzdump"}', values: '0 0 1x5 0x4'}
      - {series: 'quorate_node_backup_failed{job="proxmox",instance="pve1:9221",node="pve1"}', values: '0 0 1 0x4 stale 0x3'}
    alert_rule_test:
      - {eval_time: 35m, alertname: BackupFailed, exp_alerts: []}
      - {eval_time: 40m, alertname: BackupFailed, exp_alerts: []}
      - {eval_time: 45m, alertname: BackupFailed, exp_alerts: []}

  - name: a guest in no job for a day is one alert of three exporters
    interval: 5m
    input_series:
      - {series: 'pve_not_backed_up_info{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '_x3 1x400'}
      - {series: 'pve_not_backed_up_info{cluster="east",job="proxmox",instance="pve2:9221",id="qemu/100"}', values: '_x3 1x400'}
      - {series: 'pve_not_backed_up_info{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/100"}', values: '_x3 1x400'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/100"}', values: '_x3 1x400'}
      - {series: 'pve_guest_info{node="pve1",cluster="east",job="proxmox",instance="pve3:9221",id="qemu/100"}', values: '_x3 1x400'}
    alert_rule_test:
      - {eval_time: 24h10m, alertname: GuestNotBackedUp, exp_alerts: []}
      # Only in the text: the guest is in no job at all.
      - eval_time: 24h15m
        alertname: GuestNotBackedUp
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, cluster: east, id: 'qemu/100'}
            exp_annotations:
              summary: 'Guest vm:100 is in no backup job (east)'
              description: 'vm:100 runs, but has not been in a backup job for a day. If its data is lost, you cannot restore it.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestNotBackedUp.md

  - name: a guest that was put into a job within the day
    interval: 5m
    input_series:
      - {series: 'pve_not_backed_up_info{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x240 stale'}
    alert_rule_test:
      - {eval_time: 19h, alertname: GuestNotBackedUp, exp_alerts: []}
      - {eval_time: 30h, alertname: GuestNotBackedUp, exp_alerts: []}

  - name: the configuration was kept once, and then no more
    interval: 5m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: 1x700}
      - {series: 'up{cluster="west",job="proxmox",instance="pve1:9221"}', values: 1x700}
      - {series: 'quorate_backup_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x700'}
      - {series: 'quorate_backup_timestamp_seconds{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0x280 80000x420'}
    alert_rule_test:
      - {eval_time: 48h45m, alertname: ClusterBackupOld, exp_alerts: []}
      - eval_time: 50h
        alertname: ClusterBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, cluster: east}
            exp_annotations:
              summary: "The backup of the cluster's configuration is too old (east)"
              description: 'The last complete archive of `quorate backup` is at least 2d 2h 0m 0s old. Backups of guests are not affected.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterBackupOld.md

  - name: a replication job that fails again
    interval: 5m
    input_series:
      - {series: 'pve_replication_failed_syncs{cluster="east",job="proxmox",instance="pve1:9221",id="100-0"}', values: '0 1 1 2x20'}
      - {series: 'pve_replication_info{cluster="east",job="proxmox",instance="pve1:9221",id="100-0",type="local",source="node/pve1",target="node/pve2",guest="qemu/100"}', values: '1x20'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100",node="pve1",name="mail"}', values: '1x20'}
      - {series: 'pve_replication_failed_syncs{cluster="east",job="proxmox",instance="pve1:9221",id="101-0"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 40m, alertname: ReplicationFailed, exp_alerts: []}
      - eval_time: 45m
        alertname: ReplicationFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, cluster: east, id: '100-0'}
            exp_annotations:
              summary: 'Replication job 100-0 of vm:100 (mail) to pve2 fails (east)'
              description: 'The job failed 2 times in a row, so the copy of the guest on the other node gets older. If the node of the guest fails, all newer data is lost.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ReplicationFailed.md

  - name: a replication job that failed once and then succeeded
    interval: 5m
    input_series:
      - {series: 'pve_replication_failed_syncs{job="proxmox",instance="pve1:9221",id="100-0"}', values: '0 1 0x20'}
    alert_rule_test:
      - {eval_time: 5m, alertname: ReplicationFailed, exp_alerts: []}
      - {eval_time: 10m, alertname: ReplicationFailed, exp_alerts: []}
      - {eval_time: 1h, alertname: ReplicationFailed, exp_alerts: []}

  - name: of a template, a guest that is off and one that runs, only the last one needs a backup
    interval: 5m
    input_series:
      - {series: 'pve_not_backed_up_info{job="proxmox",instance="pve1:9221",id="qemu/900"}', values: '1x300'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/900"}', values: '0x300'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/900",node="pve1",name="x",type="qemu",template="1"}', values: '1x300'}
      - {series: 'pve_not_backed_up_info{job="proxmox",instance="pve1:9221",id="qemu/105"}', values: '1x300'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/105"}', values: '0x300'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/105",node="pve1",name="x",type="qemu",template="0"}', values: '1x300'}
      - {series: 'pve_not_backed_up_info{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x300'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="qemu/100"}', values: '1x300'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9221",id="qemu/100",node="pve1",name="x",type="qemu",template="0"}', values: '1x300'}
    promql_expr_test:
      - eval_time: 24h10m
        expr: 'ALERTS{alertname="GuestNotBackedUp", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="GuestNotBackedUp", alertstate="firing", severity="warning", subject="backups", id="qemu/100"}', value: 1}

  - name: storages that are away on some nodes, and those of nodes that are off
    interval: 5m
    input_series:
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="node/pve2"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="node/pve3"}', values: '0x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="node/pve1"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="node/pve2"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="node/pve3"}', values: '0x40'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/pbs",node="pve1",storage="pbs",plugintype="pbs",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/pbs"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/pbs"}', values: '1x3 0x36'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/pbs",node="pve1",storage="pbs",plugintype="pbs",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/pbs"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/pbs"}', values: '1x3 0x36'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/usb",node="pve1",storage="usb",plugintype="dir",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/usb"}', values: '0x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/usb"}', values: '1x40'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/usb",node="pve1",storage="usb",plugintype="dir",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/usb"}', values: '0x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/usb"}', values: '1x40'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve2/pbs",node="pve2",storage="pbs",plugintype="pbs",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve2/pbs"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve2/pbs"}', values: '1x3 0x36'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve2/pbs",node="pve2",storage="pbs",plugintype="pbs",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve2/pbs"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve2/pbs"}', values: '1x3 0x36'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve2/usb",node="pve2",storage="usb",plugintype="dir",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve2/usb"}', values: '0x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve2/usb"}', values: '0x40'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve2/usb",node="pve2",storage="usb",plugintype="dir",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve2/usb"}', values: '0x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve2/usb"}', values: '0x40'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve3/pbs",node="pve3",storage="pbs",plugintype="pbs",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve3/pbs"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve3/pbs"}', values: '1x3 0x36'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve3/pbs",node="pve3",storage="pbs",plugintype="pbs",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve3/pbs"}', values: '1x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve3/pbs"}', values: '1x3 0x36'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve3/usb",node="pve3",storage="usb",plugintype="dir",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve3/usb"}', values: '0x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve3/usb"}', values: '0x40'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve3/usb",node="pve3",storage="usb",plugintype="dir",content="backup"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve3/usb"}', values: '0x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve3/usb"}', values: '0x40'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/tank",node="pve1",storage="tank",plugintype="zfspool",content="images"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '0x40'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '_x40'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/tank",node="pve1",storage="tank",plugintype="zfspool",content="images"}', values: '1x40'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/tank"}', values: '0x40'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/tank"}', values: '_x40'}
    alert_rule_test:
      - {eval_time: 10m, alertname: StorageUnavailable, exp_alerts: []}
      - eval_time: 40m
        alertname: StorageUnavailable
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, storage: usb, node: pve2}
            exp_annotations:
              summary: 'Storage usb is not available on pve2'
              description: 'pve2 has no access to storage usb. Guests with disks there may hang, and backups to it fail.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageUnavailable.md
          - exp_labels: {severity: warning, subject: backups, storage: pbs}
            exp_annotations:
              summary: 'Storage pbs is not available'
              description: '2 nodes have no access to storage pbs: pve1, pve2. Guests with disks there may hang, and backups to it fail.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageUnavailable.md
    promql_expr_test:
      - eval_time: 25m
        expr: 'ALERTS{alertname="StorageUnavailable", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="StorageUnavailable", alertstate="firing", severity="warning", subject="backups", storage="usb", node="pve2"}', value: 1}
      - {eval_time: 25m, expr: 'max(quorate:storage_away:seen{storage="usb", node="pve2"})', exp_samples: [{labels: '{}', value: 1}]}

  - name: a node that made the last backup is off, and the new node of the guest has an old one
    interval: 5m
    input_series:
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x12 stale'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve2:9921",id="qemu/100"}', values: '-2592000x100'}
      - {series: 'quorate_guest_backup_interval_seconds{job="proxmox",instance="pve2:9921",id="qemu/100"}', values: '86400x100'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9921",id="qemu/100"}', values: '1x100'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve2:9921",id="qemu/100",node="pve1"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 8h, alertname: GuestBackupOld, exp_alerts: []}

  - name: a daily backup that is missing for two days, and one that is made every week
    interval: 5m
    input_series:
      - {series: 'quorate_guest_backup_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '0x620'}
      - {series: 'quorate_guest_backup_interval_seconds{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '86400x620'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x620'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1"}', values: '1x620'}
      - {series: 'quorate_guest_backup_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/101"}', values: '0x620'}
      - {series: 'quorate_guest_backup_interval_seconds{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/101"}', values: '604800x620'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/101"}', values: '1x620'}
      - {series: 'pve_guest_info{cluster="east",job="proxmox",instance="pve1:9921",id="lxc/101",node="pve1"}', values: '1x620'}
    alert_rule_test:
      - {eval_time: 48h, alertname: GuestBackupOld, exp_alerts: []}
      - eval_time: 50h
        alertname: GuestBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, cluster: east, id: 'qemu/100'}
            exp_annotations:
              summary: 'The last backup of guest vm:100 is too old (east)'
              description: 'The last successful backup of vm:100 is 2d 2h 0m 0s old, which is longer than its usual interval.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupOld.md
