# Messages that combine the reports of both nodes of a migration.
rule_files: [../rules/migration.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-migration, quorate-migration-last-known]
tests:
  - name: each part of the pause is short, but the whole pause is long
    interval: 15s
    input_series:
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",name="mail"}', values: '1x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '1.8x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '0.5x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '10x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '13.25x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: MigrationLongPause
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, vmid: '100'}
            exp_annotations:
              summary: 'vm:100 (mail) was paused too long by its migration from pve1 to pve2'
              description: 'vm:100 did not answer for about 3.25s while it migrated. It runs again, but clients may have lost their connections.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationLongPause.md

  - name: a slow clock on the new node hides no pause
    interval: 15s
    input_series:
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",name="mail"}', values: '1x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '1.8x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '1.4x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '10x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '5x40'}
    promql_expr_test:
      - eval_time: 6m
        expr: 'ALERTS{alertname="MigrationLongPause", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="MigrationLongPause", alertstate="firing", severity="warning", subject="migration", vmid="100"}', value: 1}
      - {eval_time: 6m, expr: 'round(1000 * max(quorate:vm_last_pause:seconds{vmid="100"}))', exp_samples: [{labels: '{}', value: 3200}]}

  - name: a fast clock on the new node is no pause
    interval: 15s
    input_series:
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",name="mail"}', values: '1x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '0.1x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '0.5x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '10x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '15x40'}
    alert_rule_test:
      - {eval_time: 6m, alertname: MigrationLongPause, exp_alerts: []}

  - name: the pauses of two migrations are not added
    interval: 15s
    input_series:
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",name="mail"}', values: '1x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '1.5x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '1.5x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '10x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '12x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '60x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '62x40'}
    alert_rule_test:
      - {eval_time: 6m, alertname: MigrationLongPause, exp_alerts: []}

  - name: a long pause on the way back
    interval: 15s
    input_series:
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",name="mail"}', values: '1x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '1.5x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '1.5x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '10x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '11x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '60x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '63x40'}
    alert_rule_test:
      # Only in the text: the nodes.
      - eval_time: 6m
        alertname: MigrationLongPause
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, vmid: '100'}
            exp_annotations:
              summary: 'vm:100 (mail) was paused too long by its migration from pve2 to pve1'
              description: 'vm:100 did not answer for about 3s while it migrated. It runs again, but clients may have lost their connections.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationLongPause.md

  - name: the pause of an earlier migration does not get the nodes of the last one
    interval: 15s
    input_series:
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",name="mail"}', values: '1x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '4x40'}
      - {series: 'qemu_migration_longest_pause_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '0.5x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '10x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '14.5x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '60x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '61x40'}
    alert_rule_test:
      # Only in the text: the nodes.
      - eval_time: 6m
        alertname: MigrationLongPause
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, vmid: '100'}
            exp_annotations:
              summary: 'vm:100 (mail) was paused too long by its migration'
              description: 'vm:100 did not answer for about 4s while it migrated. It runs again, but clients may have lost their connections.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationLongPause.md

  - name: a migration that does not converge
    interval: 15s
    input_series:
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",name="mail"}', values: '1x40'}
      - {series: 'qemu_migration_converging{job="proxmox",instance="pve1:9921",vmid="100"}', values: '0x40'}
      - {series: 'qemu_migration_active{job="proxmox",instance="pve1:9921",vmid="100"}', values: '1x40'}
      - {series: 'qemu_migration_incoming{job="proxmox",instance="pve2:9921",vmid="100"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: MigrationNotConverging
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, vmid: '100'}
            exp_annotations:
              summary: 'vm:100 (mail) can freeze for a long time at the end of its migration from pve1 to pve2'
              description: 'vm:100 writes to its memory faster than the network can copy it. Proxmox VE allows a longer and longer pause, until it can copy the rest at once. The VM does not answer during this pause.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationNotConverging.md

  - name: a VM that is paused on both nodes
    interval: 15s
    input_series:
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",name="mail"}', values: '1x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '10x40'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve1:9921",vmid="100"}', values: '45x40'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9921",vmid="100"}', values: '45x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: VMPausedAfterMigration
        exp_alerts:
          - exp_labels: {severity: critical, subject: migration, vmid: '100'}
            exp_annotations:
              summary: 'vm:100 (mail) has been paused since its migration from pve1 to pve2'
              description: 'vm:100 has not answered for 45s. Do not stop it: you can resume it without data loss.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMPausedAfterMigration.md

  - name: a failed migration
    interval: 15s
    input_series:
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x40'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",id="qemu/100",name="mail"}', values: '1x40'}
      - {series: 'quorate_migration_failed_timestamp_seconds{job="proxmox",instance="pve1:9921",node="pve1",task="qemu/100@1"}', values: '10x40'}
      - {series: 'quorate_guest_migration_failed_timestamp_seconds{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100"}', values: '10x40'}
      - {series: 'quorate_guest_migration_failed_target_info{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",target="pve2"}', values: '1x40'}
    alert_rule_test:
      - eval_time: 6m
        alertname: HAMigrationFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, node: pve1}
            exp_annotations:
              summary: 'A migration away from node pve1 failed'
              description: 'Failed migrations in the last 10 minutes: 1, of 1 guest: vm:100 (mail) to pve2. The guests usually still run on pve1. HA does not report this error.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMigrationFailed.md
