# Facts of a node come from its own exporter.
rule_files: [../rules/migration.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-migration, quorate-migration-last-known]
tests:
  - name: the first failed migration tells, once, and of its own node
    interval: 15s
    input_series:
      - {series: 'quorate_migration_failed_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1",task="qemu/100@65"}', values: '_x5 70x239 stale'}
    alert_rule_test:
      - {eval_time: 1m, alertname: HAMigrationFailed, exp_alerts: []}
      # Only in the text: no guest is known.
      - eval_time: 1m15s
        alertname: HAMigrationFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, cluster: east, node: pve1}
            exp_annotations:
              summary: 'A migration away from node pve1 failed (east)'
              description: 'Failed migrations in the last 10 minutes: 1. The guests usually still run on pve1. HA does not report this error.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMigrationFailed.md
      - {eval_time: 12m, alertname: HAMigrationFailed, exp_alerts: []}
      - {eval_time: 5m, alertname: MigrationFailing, exp_alerts: []}

  - name: the message names the guests whose migration from this node has failed
    interval: 15s
    input_series:
      - {series: 'quorate_migration_failed_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1",task="qemu/100@65"}', values: '_x5 70x239 stale'}
      - {series: 'quorate_migration_failed_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1",task="qemu/100@66"}', values: '_x5 71x239 stale'}
      - {series: 'quorate_guest_migration_failed_timestamp_seconds{job="proxmox",cluster="east",node="pve1",id="qemu/100"}', values: '_x5 70x20'}
      - {series: 'quorate_guest_migration_failed_timestamp_seconds{job="proxmox",cluster="east",node="pve1",id="lxc/101"}', values: '_x5 70x20'}
      - {series: 'quorate_guest_migration_failed_timestamp_seconds{job="proxmox",cluster="east",node="pve2",id="qemu/102"}', values: '_x5 70x20'}
      - {series: 'quorate_guest_migration_failed_timestamp_seconds{job="proxmox",cluster="west",node="pve1",id="qemu/103"}', values: '_x5 70x20'}
      - {series: 'pve_guest_info{job="proxmox",cluster="east",node="pve1",id="qemu/100",name="mail"}', values: '1x25'}
    alert_rule_test:
      # Only in the text: the list of guests.
      - eval_time: 2m
        alertname: HAMigrationFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, cluster: east, node: pve1}
            exp_annotations:
              summary: 'A migration away from node pve1 failed (east)'
              description: 'Failed migrations in the last 10 minutes: 2, of 2 guests: ct:101, vm:100 (mail). The guests usually still run on pve1. HA does not report this error.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMigrationFailed.md

  - name: without a label cluster, and asked of two exporters, it is the same one alert
    interval: 15s
    input_series:
      - {series: 'quorate_migration_failed_timestamp_seconds{job="proxmox",instance="pve1:9221",node="pve1",task="qemu/100@65"}', values: '_x5 70x239 stale'}
      - {series: 'quorate_migration_failed_timestamp_seconds{job="proxmox",instance="monitor:9221",node="pve1",task="qemu/100@65"}', values: '_x5 70x239 stale'}
    alert_rule_test:
      # Only in the text: a task counts once.
      - eval_time: 5m
        alertname: HAMigrationFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, node: pve1}
            exp_annotations:
              summary: 'A migration away from node pve1 failed'
              description: 'Failed migrations in the last 10 minutes: 1. The guests usually still run on pve1. HA does not report this error.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMigrationFailed.md

  - name: a failure that Prometheus first sees after 10 minutes is not new
    interval: 15s
    input_series:
      - {series: 'quorate_migration_failed_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1",task="qemu/100@65"}', values: '_x46 70x239 stale'}
    alert_rule_test:
      - {eval_time: 2m45s, alertname: HAMigrationFailed, exp_alerts: []}
      - {eval_time: 5m, alertname: HAMigrationFailed, exp_alerts: []}
      - {eval_time: 12m, alertname: HAMigrationFailed, exp_alerts: []}

  - name: three failures within an hour are the node
    interval: 15s
    input_series:
      - {series: 'quorate_migration_failed_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1",task="qemu/100@5"}', values: '_x1 10x10 stale'}
      - {series: 'quorate_migration_failed_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1",task="qemu/100@615"}', values: '_x42 620x239 stale'}
      - {series: 'quorate_migration_failed_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",node="pve1",task="qemu/100@1235"}', values: '_x83 1240x239 stale'}
      - {series: 'quorate_migration_failed_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221",node="pve2",task="qemu/100@5"}', values: '_x1 10x239 stale'}
      - {series: 'quorate_migration_failed_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221",node="pve2",task="qemu/100@615"}', values: '_x42 620x239 stale'}
    alert_rule_test:
      - {eval_time: 20m, alertname: MigrationFailing, exp_alerts: []}
      - eval_time: 30m
        alertname: MigrationFailing
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, cluster: east, node: pve1}
            exp_annotations:
              summary: 'Migrations away from node pve1 fail again and again (east)'
              description: 'Failed migrations in the last hour: 3. The guests continue to run on pve1, but you cannot empty this node for maintenance.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationFailing.md

  - name: QEMU stopped one VM after a disk error, and others on request
    interval: 15s
    input_series:
      - {series: 'qemu_vm_halted{cluster="east",job="proxmox",instance="pve2:9221",vmid="100",status="io-error"}', values: '_x4 1x40 _x40'}
      - {series: 'qemu_vm_halted{cluster="east",job="proxmox",instance="pve2:9221",vmid="101",status="paused"}', values: '1x80'}
      - {series: 'qemu_vm_halted{cluster="east",job="proxmox",instance="pve2:9221",vmid="102",status="suspended"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 1m15s, alertname: VMStoppedByError, exp_alerts: []}
      - eval_time: 2m
        alertname: VMStoppedByError
        exp_alerts:
          - exp_labels: {severity: critical, subject: migration, cluster: east, vmid: '100', status: io-error}
            exp_annotations:
              summary: 'vm:100 was stopped by an error (east)'
              description: 'QEMU has stopped vm:100 with the status io-error, because it could not write to a disk. Usually the storage is full. The VM does not answer.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMStoppedByError.md
      - {eval_time: 18m, alertname: VMStoppedByError, exp_alerts: []}

  - name: another node reports the error of a VM whose exporter does not answer, unless that report is old
    interval: 15s
    input_series:
      - {series: 'quorate_guest_status{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/100",node="pve2",status="io-error"}', values: '1x12 stale'}
      - {series: 'quorate_guest_status{cluster="east",job="proxmox",instance="pve1:9221",id="qemu/101",node="pve2",status="paused"}', values: '1x20'}
      - {series: 'quorate_guest_status{cluster="east",job="proxmox",instance="pve3:9221",id="qemu/103",node="pve1",status="io-error"}', values: '1x20'}
      - {series: 'pve_up{cluster="east",job="proxmox",instance="pve3:9221",id="cluster/east"}', values: '0x20'}
    alert_rule_test:
      - {eval_time: 4m, alertname: VMStoppedByError, exp_alerts: []}
    promql_expr_test:
      - eval_time: 1m
        expr: 'ALERTS{alertname="VMStoppedByError", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="VMStoppedByError", alertstate="firing", severity="critical", subject="migration", cluster="east", vmid="100", status="io-error"}', value: 1}

  - name: a guest that nobody resumed, though it ran there after an earlier migration
    interval: 15s
    input_series:
      - {series: 'qemu_paused_after_migration_seconds{cluster="east",job="proxmox",instance="pve2:9221",vmid="100"}', values: '_x3 0+15x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221",vmid="100"}', values: '5x40'}
      - {series: 'qemu_paused_after_migration_seconds{cluster="east",job="proxmox",instance="pve1:9221",vmid="101"}', values: '0x60'}
    alert_rule_test:
      - {eval_time: 1m15s, alertname: VMPausedAfterMigration, exp_alerts: []}
      # Only in the text: no nodes are named.
      - eval_time: 1m30s
        alertname: VMPausedAfterMigration
        exp_alerts:
          - exp_labels: {severity: critical, subject: migration, cluster: east, vmid: '100'}
            exp_annotations:
              summary: 'vm:100 has been paused since its migration (east)'
              description: 'vm:100 has not answered for 45s. Do not stop it: you can resume it without data loss.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMPausedAfterMigration.md
    promql_expr_test:
      - eval_time: 10m
        expr: 'ALERTS{alertname="VMPausedAfterMigration", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="VMPausedAfterMigration", alertstate="firing", severity="critical", subject="migration", cluster="east", vmid="100"}', value: 1}
      - {eval_time: 10m, expr: 'max(quorate:vm_paused:seconds{cluster="east", vmid="100"})', exp_samples: [{labels: '{}', value: 555}]}

  - name: a guest that stood still for as long as the end of a migration takes, and a source that ends late
    interval: 15s
    input_series:
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '0 1 6 stale'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve2:9221",vmid="101"}', values: '_x3 31x40'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve1:9221",vmid="101"}', values: '_x3 15+15x40'}
    alert_rule_test:
      - {eval_time: 15s, alertname: VMPausedAfterMigration, exp_alerts: []}
      - {eval_time: 30s, alertname: VMPausedAfterMigration, exp_alerts: []}
      - {eval_time: 1m15s, alertname: VMPausedAfterMigration, exp_alerts: []}
      - {eval_time: 5m, alertname: VMPausedAfterMigration, exp_alerts: []}
      - {eval_time: 10m, alertname: VMPausedAfterMigration, exp_alerts: []}

  - name: a guest that was paused before its migration stays paused on purpose, but not after its next one
    interval: 15s
    input_series:
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '_ 0+15x60 stale _x4 0+15x8'}
      - {series: 'qemu_migration_source_paused_timestamp_seconds{job="proxmox",instance="pve1:9221",vmid="100"}', values: '_ 15x40 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 2m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 15m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 18m, exp_samples: [{labels: '{}', value: 1}]}

  - name: a migration that does not converge for three minutes, whatever a pass of it looks like
    interval: 15s
    input_series:
      - {series: 'qemu_migration_converging{cluster="east",job="proxmox",instance="pve1:9221",vmid="100"}', values: '1x3 0x7 1 0x7 1 0x7 1 0x9 stale'}
      - {series: 'qemu_migration_active{cluster="east",job="proxmox",instance="pve1:9221",vmid="100"}', values: '1x38 stale'}
      - {series: 'qemu_migration_converging{cluster="east",job="proxmox",instance="pve1:9221",vmid="101"}', values: '0x10 stale'}
      - {series: 'qemu_migration_active{cluster="east",job="proxmox",instance="pve1:9221",vmid="101"}', values: '1x10 stale'}
    alert_rule_test:
      - {eval_time: 2m45s, alertname: MigrationNotConverging, exp_alerts: []}
      # Only in the text: no nodes are named.
      - eval_time: 6m45s
        alertname: MigrationNotConverging
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, cluster: east, vmid: '100'}
            exp_annotations:
              summary: 'vm:100 can freeze for a long time at the end of its migration (east)'
              description: 'vm:100 writes to its memory faster than the network can copy it. Proxmox VE allows a longer and longer pause, until it can copy the rest at once. The VM does not answer during this pause.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationNotConverging.md
      - {eval_time: 10m15s, alertname: MigrationNotConverging, exp_alerts: []}

  - name: a large migration that makes progress after 100 s, with some passes that do not shrink
    interval: 15s
    input_series:
      - {series: 'qemu_migration_converging{job="proxmox",instance="pve1:9221",vmid="100"}', values: '0x6 1x12 0 1 1 1 0 1 1 1 0 0 1x50'}
      - {series: 'qemu_migration_active{job="proxmox",instance="pve1:9221",vmid="100"}', values: '1x80'}
    promql_expr_test:
      - {expr: 'count_over_time(ALERTS{alertname="MigrationNotConverging",alertstate="firing"}[10m])', eval_time: 10m, exp_samples: []}

  - name: a migration that was recorded with QEMU 10, and whose end Proxmox VE forced at 5m20s
    interval: 15s
    input_series:
      - {series: 'qemu_migration_converging{job="proxmox",instance="pve1:9221",vmid="100"}', values: '_x3 0 0 0 0 1 0 0 1 1 1 0 0 1 0 0 0 1 1 0 stale'}
      - {series: 'qemu_migration_active{job="proxmox",instance="pve1:9221",vmid="100"}', values: '1x21 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="MigrationNotConverging",alertstate="firing"})', eval_time: 3m45s, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(ALERTS{alertname="MigrationNotConverging",alertstate="firing"})', eval_time: 5m15s, exp_samples: [{labels: '{}', value: 1}]}

  - name: a guest that stood still for too long
    interval: 15s
    input_series:
      - {series: 'qemu_migration_longest_pause_seconds{cluster="east",job="proxmox",instance="pve1:9221",vmid="100"}', values: '_x4 4x40 stale'}
      - {series: 'qemu_migration_longest_pause_seconds{cluster="east",job="proxmox",instance="pve2:9221",vmid="100"}', values: '_x4 0.3x40 stale'}
    alert_rule_test:
      - {eval_time: 1m15s, alertname: MigrationLongPause, exp_alerts: []}
      # Only in the text: the pause comes from QEMU.
      - eval_time: 1m30s
        alertname: MigrationLongPause
        exp_alerts:
          - exp_labels: {severity: warning, subject: migration, cluster: east, vmid: '100'}
            exp_annotations:
              summary: 'vm:100 was paused too long by its migration (east)'
              description: 'vm:100 did not answer for about 4.3s while it migrated. It runs again, but clients may have lost their connections.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationLongPause.md
      - {eval_time: 12m, alertname: MigrationLongPause, exp_alerts: []}

  - name: a usual pause of a guest that has come back, and a guest that was paused before it left
    interval: 15s
    input_series:
      - {series: 'qemu_migration_longest_pause_seconds{cluster="east",job="proxmox",instance="pve1:9221",vmid="100"}', values: '_x4 1.2x40'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",vmid="100"}', values: '5x40'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",vmid="100"}', values: '_x4 58x40'}
      - {series: 'qemu_migration_longest_pause_seconds{cluster="east",job="proxmox",instance="pve2:9221",vmid="101"}', values: '_x4 20x40'}
      - {series: 'qemu_migration_source_paused_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221",vmid="101"}', values: '_x3 35x40'}
    alert_rule_test:
      - {eval_time: 45s, alertname: MigrationLongPause, exp_alerts: []}
      - {eval_time: 1m, alertname: MigrationLongPause, exp_alerts: []}
      - {eval_time: 1m15s, alertname: MigrationLongPause, exp_alerts: []}
      - {eval_time: 1m45s, alertname: MigrationLongPause, exp_alerts: []}
      - {eval_time: 5m, alertname: MigrationLongPause, exp_alerts: []}

  - name: a guest that was paused on purpose leaves a node whose clock is slow
    interval: 15s
    input_series:
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '_x8 0+15x60'}
      - {series: 'qemu_migration_source_paused_timestamp_seconds{job="proxmox",instance="pve1:9221",vmid="100"}', values: '_x8 1x40 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 4m, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 15m, exp_samples: []}

  - name: a guest moves while it is paused, is resumed, and stays paused after its next migration
    interval: 15s
    input_series:
      - {series: 'qemu_migration_source_paused_timestamp_seconds{job="proxmox",instance="pve1:9221",vmid="100"}', values: '900x40 stale'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '0+15x3 stale'}
      - {series: 'qemu_migration_destination_running_timestamp_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '_x4 55x40 stale'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '_x8 120x40 stale'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve3:9221",vmid="100"}', values: '_x8 0+15x60'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 45s, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 3m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 15m, exp_samples: [{value: 1}]}

  - name: a restart of the exporter does not end the pause
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9221"}', values: '1x11 0x3 1x24'}
      - {series: 'qemu_vm_silent_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '_x16 0 stale'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '0+15x11 stale _x4 165+15x6 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 3m30s, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 4m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 5m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 7m, exp_samples: []}

  # A Prometheus that restarts does not mark the series of its last scrape as stale.
  - name: the pause ends if the VM is resumed while Prometheus restarts
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9221"}', values: '1x11 _x2 1x20'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '0+15x11'}
      - {series: 'qemu_vm_halted{job="proxmox",instance="pve2:9221",vmid="100",status="paused"}', values: '1x11'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 3m15s, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 4m, exp_samples: []}

  - name: a scrape in which the collector of migrations fails ends no fault of a VM
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9221"}', values: '1x40'}
      - {series: 'quorate_scrape_collector_success{job="proxmox",instance="pve2:9221",collector="migration"}', values: '1x11 0x7 1x20'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '0+15x11 stale _x7 300+15x7 stale'}
      - {series: 'qemu_vm_halted{job="proxmox",instance="pve2:9221",vmid="100",status="paused"}', values: '1x11 stale _x7 1x7 stale'}
      - {series: 'qemu_vm_halted{job="proxmox",instance="pve2:9221",vmid="101",status="io-error"}', values: '1x11 stale _x7 1x7 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname=~"VMPausedAfterMigration|VMStoppedByError", alertstate="firing"})', eval_time: 4m45s, exp_samples: [{value: 2}]}
      - {expr: 'count(ALERTS{alertname=~"VMPausedAfterMigration|VMStoppedByError", alertstate="firing"})', eval_time: 6m, exp_samples: [{value: 2}]}
      - {expr: 'count(ALERTS{alertname=~"VMPausedAfterMigration|VMStoppedByError", alertstate="firing"})', eval_time: 9m, exp_samples: []}

  - name: the collector of migrations fails on the node of a halted VM, and the exporter of another node is down
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9221"}', values: '1x40'}
      - {series: 'up{job="proxmox",instance="pve3:9221"}', values: '0x40'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve2:9221",node="pve2"}', values: '1x40'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",instance="pve2:9221",id="qemu/101",node="pve2",name="mail",cause="ha"}', values: '1x40'}
      - {series: 'quorate_scrape_collector_success{job="proxmox",instance="pve2:9221",collector="migration"}', values: '1x11 0x19 1x8'}
      - {series: 'qemu_vm_halted{job="proxmox",instance="pve2:9221",vmid="101",status="io-error"}', values: '1x11 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMStoppedByError", alertstate="firing"})', eval_time: 7m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="VMStoppedByError"})', eval_time: 10m, exp_samples: []}

  - name: the collector of migrations fails once on the node of a paused VM, which is still listed on its old node
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x20'}
      - {series: 'up{job="proxmox",instance="pve2:9221"}', values: '1x20'}
      - {series: 'quorate_node_info{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x20'}
      - {series: 'quorate_guest_off_timestamp_seconds{job="proxmox",instance="pve1:9221",id="qemu/100",node="pve1",name="mail",cause="ha"}', values: '1x20'}
      - {series: 'quorate_scrape_collector_success{job="proxmox",instance="pve2:9221",collector="migration"}', values: '1x11 0 1x7'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '0+15x11 stale 195+15x7'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 3m, exp_samples: [{value: 1}]}

  - name: a short pause soon after the end of a long one is no fault
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x20'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve1:9221",vmid="100"}', values: '0+15x11 stale 2 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 2m45s, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 3m15s, exp_samples: []}

  - name: a VM that was paused on purpose is resumed and migrated between two scrapes
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x20'}
      - {series: 'up{job="proxmox",instance="pve2:9221"}', values: '1x20'}
      - {series: 'qemu_migration_source_paused_timestamp_seconds{job="proxmox",instance="pve1:9221",vmid="100"}', values: '0x20'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '1+15x11 1 stale'}
      - {series: 'qemu_migration_source_stopped_timestamp_seconds{job="proxmox",instance="pve2:9221",vmid="100"}', values: '_x12 179x8'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 2m45s, exp_samples: []}
      - {expr: 'count(ALERTS{alertname="VMPausedAfterMigration"})', eval_time: 3m, exp_samples: []}
