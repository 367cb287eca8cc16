# The alerts about backups of guests outlast hours without data.
rule_files: [../rules/backups.yaml, ../rules/guests.yaml]
evaluation_interval: 30m
group_eval_order: [quorate-guests, quorate-storages, quorate-backups, quorate-backup-ages, quorate-storage-guests, quorate-storage-space]
tests:
  - name: no exporter answers for 5 hours, and then the guest has a job and a backup
    interval: 30m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x52 0x10 1x8'}
      - {series: 'pve_node_info{job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '1x52 stale _x10 1x8'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '1x52 stale _x10 1x8'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x52 stale _x10 1x8'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1"}', values: '1x52 stale _x10 1x8'}
      - {series: 'pve_not_backed_up_total{job="proxmox",instance="pve1:9921",id="cluster/pve"}', values: '1x52 stale _x10 0x8'}
      - {series: 'pve_not_backed_up_info{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x52 stale'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '-900000x52 stale _x10 110000x8'}
    promql_expr_test:
      - eval_time: 26h
        expr: 'count(ALERTS{alertname=~"GuestNotBackedUp|GuestBackupOld", alertstate="firing"})'
        exp_samples: [{value: 2}]
      - eval_time: 31h
        expr: 'count(ALERTS{alertname=~"GuestNotBackedUp|GuestBackupOld", alertstate="firing"})'
        exp_samples: [{value: 2}]
      - eval_time: 32h
        expr: 'count(ALERTS{alertname=~"GuestNotBackedUp|GuestBackupOld", alertstate="firing"})'
        exp_samples: []
      - eval_time: 36h
        expr: 'count(ALERTS{alertname=~"GuestNotBackedUp|GuestBackupOld", alertstate="firing"})'
        exp_samples: []
