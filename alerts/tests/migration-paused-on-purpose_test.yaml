# Only the last migration of a VM says whether it is paused on purpose.
rule_files: [../rules/migration.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-migration, quorate-migration-last-known]
tests:
  - name: it moves twice, is paused, and moves on
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'up{job="proxmox",instance="pve3:9921"}', values: '1x60'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '_ 60x9'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '_x3 180x9'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve3:9921",vmid="100"}', values: '_x3 180x9'}
      - {series: 'qemu_migration_source_paused_timestamp_seconds{job="proxmox",instance="pve3:9921",vmid="100"}', values: '_x5 300x9'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '_x5 5+60x9'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve3:9921",vmid="100"}', values: '_x5 300x9'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration", alertstate="firing"})', eval_time: 8m, exp_samples: []}

  - name: it has moved while paused, and a later migration leaves it paused
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'up{job="proxmox",instance="pve3:9921"}', values: '1x60'}
      - {series: 'qemu_migration_source_paused_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '1x9 stale'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '_x30 1800x9'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve3:9921",vmid="100"}', values: '_x30 5+60x9'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration", alertstate="firing"})', eval_time: 35m, exp_samples: [{labels: '{}', value: 1}]}
