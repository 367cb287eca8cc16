# Backups that work cause no alert.
rule_files: [../rules/guests.yaml, ../rules/migration.yaml, ../rules/backups.yaml]
evaluation_interval: 5m
group_eval_order: [quorate-guests, quorate-storages, quorate-migration, quorate-backups, quorate-backup-ages, quorate-storage-guests,
  quorate-storage-space]
tests:
  - name: a monthly job locks guests for 6 hours in the modes snapshot (100), suspend (101) and stop (102)
    interval: 5m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x80'}
      - {series: 'pve_node_info{job="proxmox",instance="pve1:9921",id="node/pve1",name="pve1"}', values: '1x80'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '1x80'}
      - {series: 'pve_uptime_seconds{job="proxmox",instance="pve1:9921",id="node/pve1"}', values: '5000+300x80'}
      - {series: 'quorate_node_backup_failed{job="proxmox",instance="pve1:9921",node="pve1"}', values: '0x80'}
      - {series: 'quorate_guest_tasks_running{job="proxmox",instance="pve1:9921",node="pve1",kind="backup"}', values: '0 1x72 0x6'}
      - {series: 'quorate_guest_tasks_running{job="proxmox",instance="pve1:9921",node="pve1",kind="other"}', values: '0x80'}
      - {series: 'qemu_vm_halted{job="proxmox",instance="pve1:9921",vmid="101",status="paused"}', values: '_ 1 1 stale'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1",name="g100",template="0"}', values: '1x80'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x80'}
      - {series: 'pve_lock_state{job="proxmox",instance="pve1:9921",id="qemu/100",state="backup"}', values: '_ 1x72 stale'}
      - {series: 'quorate_guest_should_run{job="proxmox",instance="pve1:9921",id="qemu/100",node="pve1"}', values: '1x80'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '1x80'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9921",id="qemu/100",storage="pbs"}', values: '-2678000x80'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve1:9921",id="qemu/100",storage="pbs"}', values: '-2650000x73 22000x6'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve1:9921",id="qemu/100"}', values: '-2650000x73 22000x6'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1",name="g101",template="0"}', values: '1x80'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x80'}
      - {series: 'pve_lock_state{job="proxmox",instance="pve1:9921",id="qemu/101",state="backup"}', values: '_ 1x72 stale'}
      - {series: 'quorate_guest_should_run{job="proxmox",instance="pve1:9921",id="qemu/101",node="pve1"}', values: '1x80'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '1x80'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9921",id="qemu/101",storage="pbs"}', values: '-2678000x80'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve1:9921",id="qemu/101",storage="pbs"}', values: '-2650000x73 22000x6'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve1:9921",id="qemu/101"}', values: '-2650000x73 22000x6'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="lxc/102",node="pve1",name="g102",template="0"}', values: '1x80'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9921",id="lxc/102"}', values: '1 0x72 1x6'}
      - {series: 'pve_lock_state{job="proxmox",instance="pve1:9921",id="lxc/102",state="backup"}', values: '_ 1x72 stale'}
      - {series: 'quorate_guest_should_run{job="proxmox",instance="pve1:9921",id="lxc/102",node="pve1"}', values: '1x80'}
      - {series: 'quorate_guest_backup_jobs{job="proxmox",instance="pve1:9921",id="lxc/102"}', values: '1x80'}
      - {series: 'quorate_guest_backup_due_timestamp_seconds{job="proxmox",instance="pve1:9921",id="lxc/102",storage="pbs"}', values: '-2678000x80'}
      - {series: 'quorate_guest_backup_storage_timestamp_seconds{job="proxmox",instance="pve1:9921",id="lxc/102",storage="pbs"}', values: '-2650000x73 22000x6'}
      - {series: 'quorate_guest_backup_timestamp_seconds{job="proxmox",instance="pve1:9921",id="lxc/102"}', values: '-2650000x73 22000x6'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS[7h])', eval_time: 400m, exp_samples: []}
