# VMs and their migrations. Failed migrations come from the task log of the old node of the guest, qemu_* from the QEMU processes.
#
# A series that ends during a restart of Prometheus stays for 5 minutes. It is older than the last scrape of its target then.
macros:
  # vm:100 (mail), for an alert with the label vmid.
  - name: migrated_vm
    text: 'vm:{{ $labels.vmid }}$name_of((print "qemu/" $labels.vmid))'

  # The exporters that do not answer, or cannot read the VMs of their node.
  - name: vms_unread
    text: '(up{job="proxmox"} == 0 or quorate_scrape_collector_success{collector="migration"} == 0)'

  # Migrations whose progress is unknown. Either their source is online and is not read, and the VM still has its lock. Or they have
  # been read for too short a time since.
  - name: migrations_unread
    text: |
      group by (cluster, vmid) (
        (
          last_over_time(qemu_migration_active[1h]) == 1 and on (cluster, instance) $vms_unread()
          or last_over_time(qemu_migration_active[1h]) == 1 and on (cluster, instance, vmid) qemu_vm_silent_seconds
        )
        unless on (cluster, instance) (quorate:instance_node and on (cluster, node) quorate:node_up == 0)
        and on (cluster, vmid) label_replace(last_over_time(quorate:guest_in_migration[1m]), "vmid", "$1", "id", "qemu/(.+)")
        or qemu_migration_active == 1
        unless (last_over_time(qemu_migration_converging[1m] offset 150s) or min_over_time(qemu_migration_converging[1m]) == 1)
      )

  # The nodes whose exporters have a result for a query. In that query, %q stands for the vmid.
  - name: nodes_reporting
    parameters: [QUERY]
    text: >-
      printf "group by (node) (quorate_node_info{cluster=%q} and on (cluster, instance) (QUERY))" (or $labels.cluster "") $labels.vmid | query

  # " from pve1 to pve2", as far as each query finds exactly one node.
  - name: from_to
    parameters: [SOURCE, TARGET]
    text: >-
      {{ $from := $nodes_reporting(SOURCE) }}{{ $to := $nodes_reporting(TARGET) }}
      {{- if eq (len $from) 1 }} from {{ $from | first | label "node" }}
      {{- if eq (len $to) 1 }} to {{ $to | first | label "node" }}{{ end }}{{ end }}

groups:
  - name: quorate-migration
    interval: 15s
    rules:
      # Many published rules have this name. Each failure has its own series with its time, so a gap in the data changes nothing.
      - alert: HAMigrationFailed
        expr: |
          count by (cluster, node) (
            time() - max by (cluster, node, task) (last_over_time(quorate_migration_failed_timestamp_seconds[10m])) < 600
          )
        for: 0s # the migration has ended
        severity: warning
        about: [node]
        ends_by_itself: it is about the past minutes
        short: A migration failed
        title: 'A migration away from node {{ $labels.node }} failed'
        end: no further migration away from node {{ $labels.node }} has failed for 10 minutes
        description: >-
          Failed migrations in the last 10 minutes: {{ $value | printf "%.0f" }}
          {{- $cluster := or $labels.cluster "" }}
          {{- $failed := printf "group by (id) (quorate_guest_migration_failed_timestamp_seconds{cluster=%q, node=%q})" $cluster $labels.node }}
          {{- with $failed | query | sortByLabel "id" }}, of $counted(guest, guests):
          $list($id(.Labels.id)$name_of(.Labels.id)
          {{- with printf "quorate_guest_migration_failed_target_info{cluster=%q, node=%q, id=%q}" $cluster $labels.node .Labels.id | query }}
          to {{ . | first | label "target" }}{{ end }})
          {{- end }}. The guests usually still run on {{ $labels.node }}. HA does not report this error.

      - alert: MigrationFailing
        expr: |
          count by (cluster, node) (
            time() - max by (cluster, node, task) (last_over_time(quorate_migration_failed_timestamp_seconds[1h])) < 3600
          ) >= $threshold(MigrationFailing)
        for: 0s # the value already covers an hour; a single failure can be a problem of the guest, three are one of the node
        threshold: {value: 3, min: 1, max: 1000, meaning: 'failed migrations in an hour'}
        severity: warning
        about: [node]
        ends_by_itself: it is about the past hour
        short: Migrations fail repeatedly
        title: 'Migrations away from node {{ $labels.node }} fail again and again'
        end: migrations away from node {{ $labels.node }} no longer fail again and again
        description: 'Failed migrations in the last hour: {{ $value | printf "%.0f" }}. The guests continue to run on {{ $labels.node }}, but you cannot empty this node for maintenance.'

      # A QEMU that hangs has no status. The exporter asks it at least every 5 minutes, so 10 minutes are two requests.
      - record: quorate:vm_hangs:seen
        expr: qemu_vm_silent_seconds > 600

      # The rules about a VM record 0 when its fault is no longer reported. They record nothing while its QEMU or its exporter does not
      # answer, and its alert then continues for up to a day: a node that is cut off still has its VMs. That does not apply to these VMs,
      # which are on a node whose exporter reads them, for example after a failover. The tracker has the new node of an HA guest first.
      - record: quorate:vm_accounted_for
        expr: |
          group by (cluster, vmid) (label_replace(
            (
              quorate:guest_in_question{id=~"qemu/.+"}
              or quorate_guest_off_timestamp_seconds{id=~"qemu/.+", cause="ha"}
              unless on (cluster, job, instance) (up == 0 or pve_cluster_quorum == 0)
            )
              and on (cluster) up{job="proxmox"} == 0
              and on (cluster, node) (
                (quorate_node_info or quorate:instance_node) and on (cluster, instance) up{job="proxmox"} == 1
                unless on (cluster, instance) $vms_unread()
              ),
            "vmid", "$1", "id", "qemu/(.+)"
          ))

      # VMs whose QEMU does not answer, and VMs that had a fault on a node whose exporter does not answer, or cannot read the VMs.
      - record: quorate:vm_state_unknown
        expr: |
          qemu_vm_silent_seconds
          or ($last_known(qemu_paused_after_migration_seconds, 1d) or $last_known(qemu_vm_halted, 1d) or $last_known(quorate:vm_hangs:seen, 1d))
            and on (cluster, instance) $vms_unread()
            unless on (cluster, vmid) quorate:vm_accounted_for

      # VMs that have begun to run on a node in the last 10 minutes, after a migration, and have not left it.
      - record: quorate:vm_arrived
        expr: |
          group by (cluster, vmid) (
            qemu_migration_destination_running_timestamp_seconds
            unless (qemu_migration_source_stopped_timestamp_seconds or qemu_migration_source_paused_timestamp_seconds or qemu_paused_after_migration_seconds)
          )

      # For how long a VM has been paused since its migration. If it runs on another node, this is only its old process.
      - record: quorate:vm_paused:seconds
        expr: |
          qemu_paused_after_migration_seconds
            unless timestamp(qemu_paused_after_migration_seconds) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up))
            unless on (cluster, vmid) quorate:vm_arrived
          or 0 * $last_known(qemu_paused_after_migration_seconds, 1d)
            unless on (cluster, instance, vmid) quorate:vm_state_unknown

      # The exporter of the node that a VM has left last. Its report has the fewest samples, whatever its clock says.
      - record: quorate:vm_left
        expr: |
          bottomk by (cluster, vmid) (1,
            count_over_time(qemu_migration_source_paused_timestamp_seconds[15m]) and qemu_migration_source_paused_timestamp_seconds
            or count_over_time(qemu_migration_source_stopped_timestamp_seconds[15m]) and qemu_migration_source_stopped_timestamp_seconds
          )

      # 1 if that node reports that the VM was paused before it left. 0 if it was not, if it runs on another node, or if its pause is over.
      - record: quorate:vm_paused_on_purpose
        expr: |
          0 * quorate:vm_arrived
          or group by (cluster, vmid) (quorate:vm_left and qemu_migration_source_paused_timestamp_seconds)
          or 0 * group by (cluster, vmid) (quorate:vm_left)
          or max by (cluster, vmid) ($last_known(quorate:vm_paused:seconds, 1d)) == 0
            and on (cluster, vmid) $last_known(qemu_migration_source_paused_timestamp_seconds, 30d)

      - alert: VMPausedAfterMigration
        # A Prometheus that was off for long does not use its old value for 2 minutes.
        expr: |
          max by (cluster, vmid) (
            quorate:vm_paused:seconds > 30
            or $last_known(quorate:vm_paused:seconds, 1d) > 30 and on (cluster) present_over_time(up{job="proxmox"}[10m] offset 2m)
          )
          unless $last_known(quorate:vm_paused_on_purpose, 30d) == 1
        for: 0s # the limit is in the expression: Proxmox VE resumes the VM within about 1 s, or within 6 s if it also moved disks
        severity: critical
        about: [vmid]
        ends_by_itself: it stays while the exporter of its own node does not answer, as VMStoppedByError does
        short: The VM is paused since its migration
        # If the VM has already run on the node where it is paused, the node that it has left belongs to an earlier migration.
        title: >-
          $migrated_vm() has been paused since its migration$from_to(
          quorate:vm_left{vmid=%q} unless on (cluster, vmid)
          (qemu_paused_after_migration_seconds and qemu_migration_destination_running_timestamp_seconds),
          qemu_paused_after_migration_seconds{vmid=%q} unless quorate:vm_left)
        end: vm:{{ $labels.vmid }} is no longer paused
        description: 'vm:{{ $labels.vmid }} has not answered for {{ $value | humanizeDuration }}. Do not stop it: you can resume it without data loss.'

      # Without a fault, QEMU stops a VM only on request. Then the status is paused, suspended or debug.
      - record: quorate:vm_halted
        expr: |
          qemu_vm_halted{status!~"debug|paused|suspended"}
            unless timestamp(qemu_vm_halted) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up))
          or 0 * $last_known(qemu_vm_halted{status!~"debug|paused|suspended"}, 1d)
            unless on (cluster, instance, vmid) quorate:vm_state_unknown

      - record: quorate:vm_hangs
        expr: |
          quorate:vm_hangs:seen
          or 0 * $last_known(quorate:vm_hangs:seen, 1d)
            unless on (cluster, instance, vmid) quorate:vm_state_unknown

      # Proxmox VE lists such a status too. So the alert also comes for a node whose exporter does not answer.
      - alert: VMStoppedByError
        expr: |
          max by (cluster, vmid, status) ($last_known(quorate:vm_halted, 1d)) == 1
          or on (cluster, vmid) quorate:vm_halted:listed
          or on (cluster, vmid) label_replace(max by (cluster, vmid) ($last_known(quorate:vm_hangs, 1d)) > 0, "status", "no-answer", "", "")
        for: 30s # two scrapes; the VM does not continue by itself
        severity: critical
        about: [vmid]
        ends_by_itself: it stays while the exporter of its own node does not answer, see migration-ends_test.yaml
        short: QEMU stopped the VM after an error
        title: >-
          vm:{{ $labels.vmid }}$name_of((print "qemu/" $labels.vmid)) {{ if eq $labels.status "no-answer" }}seems to hang{{ else }}was stopped by an error{{ end }}
        end: vm:{{ $labels.vmid }} no longer {{ if eq $labels.status "no-answer" }}hangs{{ else }}has the status {{ $labels.status }}{{ end }}
        description: '{{ if eq $labels.status "no-answer" }}The QEMU monitor of vm:{{ $labels.vmid }} has not answered for more than 10 minutes. Usually a storage hangs, and the VM too. Proxmox VE shows it as running.{{ else }}QEMU has stopped vm:{{ $labels.vmid }} with the status {{ $labels.status }}{{ if eq $labels.status "io-error" }}, because it could not write to a disk. Usually the storage is full{{ end }}. The VM does not answer.{{ end }}'

      # An average, because such a migration looks good for some seconds now and then.
      - alert: MigrationNotConverging
        # While QEMU slows a VM down, single passes over its memory shrink by chance. So the share of the time counts.
        # The metric begins after the first pass, and the offset gives QEMU time from then on.
        fault: |
          group by (cluster, vmid) (
            avg_over_time(qemu_migration_converging[4m]) < 0.6
            and min_over_time(qemu_migration_converging[1m]) == 0
            and last_over_time(qemu_migration_converging[1m] offset 150s)
            and qemu_migration_converging
          )
          and on (cluster, vmid) max by (cluster, vmid) (qemu_migration_active) == 1
        recorded_as: quorate:migration_stalls
        healthy: $held() unless $migrations_unread()
        hold: 1d
        for: 30s # with the offset, 3 minutes after the first pass; Proxmox VE can force the end after 4.5
        severity: warning
        about: [vmid]
        ends_by_itself: without data of its source, it stays only while other nodes report the lock of its VM
        short: The migration makes no progress
        title: >-
          $migrated_vm() can freeze for a long time at the end of its migration$from_to(
          qemu_migration_active{vmid=%q}, qemu_migration_incoming{vmid=%q})
        end: the migration of vm:{{ $labels.vmid }} makes progress, or has ended
        # The alert also ends if the source is not read, and then leaves the cluster, or the lock of the VM is no longer reported.
        end_if: >-
          {{ $vm := printf "{cluster=%q, vmid=%q}" $labels.cluster $labels.vmid }}vector(1) unless on () (
          last_over_time(qemu_migration_active{{ $vm }}[1h]) == 1 and on (cluster, job, instance) (
          up == 0 or quorate_scrape_collector_success{collector="migration"} == 0 or qemu_vm_silent_seconds{{ $vm }}
          or (qemu_migration_active{{ $vm }} == 1 unless min_over_time(qemu_migration_converging{{ $vm }}[1m]) == 1)))
        description: 'vm:{{ $labels.vmid }} writes to its memory faster than the network can copy it. Proxmox VE allows a longer and longer pause, until it can copy the rest at once. The VM does not answer during this pause.'

      # Each of the two nodes reports the part of the pause that it has measured, for 10 minutes.
      - record: quorate:vm_pause_parts:seconds
        expr: sum by (cluster, vmid) (topk by (cluster, vmid) (2, qemu_migration_longest_pause_seconds))

      # The whole pause of a VM's last migration: from its stop on the old node until it ran on the new one. If that is far from the
      # sum of the parts, the clocks differ or the VM was resumed by hand, and the sum counts. After several migrations the parts can
      # belong to different ones, so their sum is only an upper limit.
      - record: quorate:vm_last_pause:seconds
        expr: |
          max by (cluster, vmid) (
            label_replace(
                max by (cluster, vmid) (qemu_migration_destination_running_timestamp_seconds)
              - max by (cluster, vmid) (qemu_migration_source_stopped_timestamp_seconds)
              < quorate:vm_pause_parts:seconds + 2,
              "measured_by", "clocks", "", ""
            )
            or quorate:vm_pause_parts:seconds
              unless count by (cluster, vmid) (last_over_time(qemu_migration_source_stopped_timestamp_seconds[2m])) > 1
          )

      # Of an earlier migration, only the longer part of the pause is known. A VM that was paused before is left out.
      - alert: MigrationLongPause
        expr: |
          max by (cluster, vmid) (quorate:vm_last_pause:seconds or qemu_migration_longest_pause_seconds)
          > $threshold(MigrationLongPause, max by (cluster, vmid) (quorate:vm_last_pause:seconds or qemu_migration_longest_pause_seconds))
          unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds[10m])
        for: 30s # two scrapes, until the values of both nodes are there; the limit is twice the longest normal pause (0.1 to 1.2 s)
        threshold: {value: 2.5, min: 0.1, max: 300, meaning: 'pause, in seconds'}
        severity: warning
        about: [vmid]
        ends_by_itself: it is about the past minutes
        short: A migration paused a VM too long
        title: >-
          $migrated_vm() was paused too long by its migration$from_to(
          topk by (cluster) (1, qemu_migration_source_stopped_timestamp_seconds{vmid=%q})
          and on (cluster, vmid) quorate:vm_last_pause:seconds > $threshold(MigrationLongPause, quorate:vm_last_pause:seconds),
          topk by (cluster) (1, qemu_migration_destination_running_timestamp_seconds{vmid=%q}))
        end: the long pause of vm:{{ $labels.vmid }} in its migration is over
        description: 'vm:{{ $labels.vmid }} did not answer for about {{ $value | humanizeDuration }} while it migrated. It runs again, but clients may have lost their connections.'
