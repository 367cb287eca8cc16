# VMs and their migrations. pve_vm_migrate_* come from the task log of the old node of the guest, qemu_* from the QEMU processes.
#
# A series that ends during a restart of Prometheus stays for 5 minutes. It is older than the last scrape of its target then.
groups:
  - name: quorate-migration
    interval: 15s
    rules:
      # Many published rules have this name and this expression. The counter starts at 0 and counts each task once, so the
      # first failure is an increase, and a restart of the exporter is not.
      - alert: HAMigrationFailed
        expr: max by (cluster, node) (increase(pve_vm_migrate_failed_total[10m])) > 0
        for: 0s # each increase is a failed migration
        labels:
          severity: warning
          subject: migration
        annotations:
          summary: 'A migration away from node {{ $labels.node }} failed{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: >-
            Failed migrations in the last 10 minutes: {{ $value | printf "%.0f" }}
            {{- $cluster := or $labels.cluster "" }}
            {{- $failed := printf "group by (id) (quorate_guest_migration_failed_timestamp_seconds{cluster=%q, node=%q})" $cluster $labels.node }}
            {{- range $i, $guest := $failed | query | sortByLabel "id" }}
            {{- if $i }},{{ else }}, of{{ end }} {{ .Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}
            {{- with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+'}" $cluster .Labels.id | query }}
            ({{ . | first | label "name" }}){{ end }}
            {{- end }}. The guests usually still run on {{ $labels.node }}. HA does not report this error.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMigrationFailed.md

      - alert: MigrationFailing
        expr: max by (cluster, node) (increase(pve_vm_migrate_failed_total[1h])) >= 3
        for: 0s # the value already covers an hour; a single failure can be a problem of the guest, three are one of the node
        labels:
          severity: warning
          subject: migration
        annotations:
          summary: 'Migrations away from node {{ $labels.node }} fail again and again{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'Failed migrations in the last hour: {{ $value | printf "%.0f" }}. The guests continue to run on {{ $labels.node }}, but you cannot empty this node for maintenance.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationFailing.md

      # VMs that are still paused after a migration before which they were paused. The old node reports that for 10 minutes.
      - record: quorate:vm_moved_paused
        expr: |
          group by (cluster, vmid) (
            max by (cluster, vmid) (qemu_migration_source_paused_timestamp_seconds)
            > time() - max by (cluster, vmid) (qemu_paused_after_migration_seconds) - 30
          )
          or (quorate:vm_moved_paused and on (cluster, vmid) qemu_paused_after_migration_seconds)

      # Alerts about a VM that continue to fire, with the value 0, because its QEMU or the exporter on its node does not answer.
      - record: quorate:migration:stays
        expr: |
          0 * max without (alertstate, severity, subject) (ALERTS{alertstate="firing", alertname=~"VMPausedAfterMigration|VMStoppedByError"})
          and on (cluster, vmid)
          (
            label_replace(
              quorate:guest_ran and on (cluster, node) (quorate:instance_node and on (cluster, instance) (up{job="proxmox"} == 0)),
              "vmid", "$1", "id", "qemu/(.+)"
            )
            or present_over_time(qemu_vm_silent_seconds[1m])
          )

      # After a good migration, the process on the old node is also paused until it ends, while the VM runs on the new node.
      # This is no fault. The values of the two nodes can be 30 s apart, because each scrape is up to 15 s old.
      - alert: VMPausedAfterMigration
        expr: |
          max by (cluster, vmid) (
            qemu_paused_after_migration_seconds
            unless (timestamp(qemu_paused_after_migration_seconds) < on (cluster, job, instance) group_left () timestamp(up))
          ) > 30
            unless on (cluster, vmid)
              max by (cluster, vmid) (qemu_migration_destination_running_timestamp_seconds)
                > time() - max by (cluster, vmid) (qemu_paused_after_migration_seconds) - 30
            unless on (cluster, vmid) last_over_time(quorate:vm_moved_paused[10s])
          or on (cluster, vmid) last_over_time(quorate:migration:stays{alertname="VMPausedAfterMigration"}[10s])
        for: 0s # the limit is in the expression: Proxmox VE resumes the VM within about 1 s, or within 6 s if it also moved disks
        labels:
          severity: critical
          subject: migration
        annotations:
          summary: >-
            vm:{{ $labels.vmid }}
            {{- with printf "pve_guest_info{cluster=%q, id='qemu/%s', name!~'|(VM |CT)[1-9][0-9][0-9]+'}" (or $labels.cluster "") $labels.vmid | query }}
            ({{ . | first | label "name" }}){{ end }} has been paused since its migration{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: 'vm:{{ $labels.vmid }} has not answered for {{ with $value }}{{ . | humanizeDuration }}{{ else }}some time{{ end }}, although Proxmox VE shows it as running. Do not stop it: you can resume it without data loss.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMPausedAfterMigration.md

      # Without a fault, QEMU stops a VM only on request. Then the status is paused or suspended. A QEMU that hangs
      # has no status. The exporter asks it at least every 5 minutes, so 10 minutes are two requests.
      - alert: VMStoppedByError
        expr: |
          max by (cluster, vmid, status) (
            qemu_vm_halted{status!~"paused|suspended"}
            unless (timestamp(qemu_vm_halted) < on (cluster, job, instance) group_left () timestamp(up))
          ) == 1
          or on (cluster, vmid) last_over_time(quorate:migration:stays{alertname="VMStoppedByError"}[10s])
          or on (cluster, vmid) label_replace(group by (cluster, vmid) (qemu_vm_silent_seconds > 600), "status", "no-answer", "", "")
        for: 30s # two scrapes; the VM does not continue by itself
        labels:
          severity: critical
          subject: migration
        annotations:
          summary: >-
            vm:{{ $labels.vmid }}
            {{- with printf "pve_guest_info{cluster=%q, id='qemu/%s', name!~'|(VM |CT)[1-9][0-9][0-9]+'}" (or $labels.cluster "") $labels.vmid | query }}
            ({{ . | first | label "name" }}){{ end }} {{ if eq $labels.status "no-answer" }}seems to hang{{ else }}was stopped by an error{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
          description: '{{ if eq $labels.status "no-answer" }}The QEMU monitor of vm:{{ $labels.vmid }} has not answered for more than 10 minutes. Usually a storage hangs, and the VM too. Proxmox VE shows it as running.{{ else }}QEMU has stopped vm:{{ $labels.vmid }} with the status {{ $labels.status }}{{ if eq $labels.status "io-error" }}, because it could not write to a disk. Usually the storage is full{{ end }}. The VM does not answer, although Proxmox VE shows it as running.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMStoppedByError.md

      # An average, because such a migration looks good for some seconds now and then.
      - alert: MigrationNotConverging
        expr: |
          max by (cluster, vmid) (avg_over_time(qemu_migration_converging[1m])) < 0.5
            and on (cluster, vmid) max by (cluster, vmid) (qemu_migration_active) == 1
        for: 5m # QEMU needs up to half a minute to slow the VM down enough; most migrations finish then
        labels:
          severity: warning
          subject: migration
        annotations:
          summary: 'vm:{{ $labels.vmid }} can freeze for a long time at the end of its migration{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'vm:{{ $labels.vmid }} writes to its memory faster than the network can copy it. Proxmox VE allows a longer and longer pause, until it can copy the rest at once. The VM does not answer during this pause.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationNotConverging.md

      # Both nodes export the time for 10 minutes after the migration. If the old node fails, Prometheus still has its time. If its
      # exporter restarts during the migration, the time is lost, and that of an earlier migration must not take its place.
      - alert: MigrationLongPause
        expr: |
          max by (cluster, vmid) (qemu_migration_destination_running_timestamp_seconds)
            - on (cluster, vmid) max by (cluster, vmid) (max_over_time(qemu_migration_source_stopped_timestamp_seconds[10m]))
            > 2.5
          unless on (cluster, vmid) (
            max by (cluster, vmid) (max_over_time(qemu_migration_source_stopped_timestamp_seconds[10m]))
            < on (cluster) group_left ()
            max by (cluster) (process_start_time_seconds and on (cluster, job, instance) quorate_build_info)
          )
        for: 30s # two scrapes, until the values of both nodes are there; the limit is twice the longest normal pause (0.1 to 1.2 s)
        labels:
          severity: warning
          subject: migration
        annotations:
          summary: 'vm:{{ $labels.vmid }} was paused for more than 2.5 s by its migration{{ with $labels.cluster }} ({{ . }}){{ end }}'
          description: 'vm:{{ $labels.vmid }} did not answer for {{ $value | humanizeDuration }} while it migrated. It runs again, but clients may have lost their connections.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationLongPause.md
