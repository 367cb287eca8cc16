# Generated from alerts/source in the repository of Quorate. Do not edit.

# VMs and their migrations. Failed migrations come from the task log of the old node of the guest, qemu_* from the QEMU processes.
#
# A series that ends during a restart of Prometheus stays for 5 minutes. It is older than the last scrape of its target then.
groups:
  - name: quorate-migration
    interval: 15s
    rules:
      # VMs that Proxmox VE lists with the status of an error.
      - record: quorate:vm_halted:listed
        expr: |-
          max by (cluster, vmid, status) (label_replace(
            (quorate_guest_status{status=~"guest-panicked|internal-error|io-error|watchdog", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          ))
            unless on (cluster, node) quorate:node_up == 0,
            "vmid", "$1", "id", "qemu/(.+)"
          ))

      # Many published rules have this name. Each failure has its own series with its time, so a gap in the data changes nothing.
      - alert: HAMigrationFailed
        expr: |-
          count by (cluster, node) (
            time() - max by (cluster, node, task) (last_over_time(quorate_migration_failed_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m])) < 600
          )
        for: 0s # the migration has ended
        labels:
          severity: warning
          subject: migration
        annotations:
          description: 'Failed migrations in the last 10 minutes: {{ $value | printf "%.0f" }} {{- $cluster := or $labels.cluster "" }} {{- $failed := printf "group by (id) (quorate_guest_migration_failed_timestamp_seconds{cluster=%q, node=%q, job=~''proxmox|ceph|quorate-ceph''})" $cluster $labels.node }} {{- with $failed | query | sortByLabel "id" }}, of {{ len . }} {{ if eq (len .) 1 }}guest{{ else }}guests{{ end }}: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ .Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~''|(VM |CT)[1-9][0-9][0-9]+'', job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") .Labels.id | query }} ({{ . | first | label "name" }}){{ end }} {{- with printf "quorate_guest_migration_failed_target_info{cluster=%q, node=%q, id=%q, job=~''proxmox|ceph|quorate-ceph''}" $cluster $labels.node .Labels.id | query }} to {{ . | first | label "target" }}{{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }} {{- end }}. The guests usually still run on {{ $labels.node }}. HA does not report this error.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMigrationFailed.md
          summary: A migration away from node {{ $labels.node }} failed{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: MigrationFailing
        expr: |-
          count by (cluster, node) (
            time() - max by (cluster, node, task) (last_over_time(quorate_migration_failed_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[1h])) < 3600
          ) >= 3
        for: 0s # the value already covers an hour; a single failure can be a problem of the guest, three are one of the node
        labels:
          severity: warning
          subject: migration
        annotations:
          description: 'Failed migrations in the last hour: {{ $value | printf "%.0f" }}. The guests continue to run on {{ $labels.node }}, but you cannot empty this node for maintenance.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationFailing.md
          summary: Migrations away from node {{ $labels.node }} fail again and again{{ with $labels.cluster }} ({{ . }}){{ end }}

      # A QEMU that hangs has no status. The exporter asks it at least every 5 minutes, so 10 minutes are two requests.
      - record: quorate:vm_hangs:seen
        expr: qemu_vm_silent_seconds{job=~"proxmox|ceph|quorate-ceph"} > 600

      # The rules about a VM record 0 when its fault is no longer reported. They record nothing while its QEMU or its exporter does not
      # answer, and its alert then continues for up to a day: a node that is cut off still has its VMs. That does not apply to these VMs,
      # which are on a node whose exporter reads them, for example after a failover. The tracker has the new node of an HA guest first.
      - record: quorate:vm_accounted_for
        expr: |-
          group by (cluster, vmid) (label_replace(
            (
              quorate:guest_in_question{id=~"qemu/.+"}
              or quorate_guest_off_timestamp_seconds{id=~"qemu/.+", cause="ha", job=~"proxmox|ceph|quorate-ceph"}
              unless on (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_cluster_quorum{job=~"proxmox|ceph|quorate-ceph"} == 0)
            )
              and on (cluster) up{job="proxmox"} == 0
              and on (cluster, node) (
                (quorate_node_info{job=~"proxmox|ceph|quorate-ceph"} or quorate:instance_node) and on (cluster, instance) up{job="proxmox"} == 1
                unless on (cluster, instance) (up{job="proxmox"} == 0 or quorate_scrape_collector_success{collector="migration", job=~"proxmox|ceph|quorate-ceph"} == 0)
              ),
            "vmid", "$1", "id", "qemu/(.+)"
          ))

      # VMs whose QEMU does not answer, and VMs that had a fault on a node whose exporter does not answer, or cannot read the VMs.
      - record: quorate:vm_state_unknown
        expr: |-
          qemu_vm_silent_seconds{job=~"proxmox|ceph|quorate-ceph"}
          or ((last_over_time(qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:qemu_paused_after_migration_seconds:last_1d[2h])) or (last_over_time(qemu_vm_halted{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:qemu_vm_halted:last_1d[2h])) or (last_over_time(quorate:vm_hangs:seen[2h]) or last_over_time(quorate:vm_hangs:seen:last_1d[2h])))
            and on (cluster, instance) (up{job="proxmox"} == 0 or quorate_scrape_collector_success{collector="migration", job=~"proxmox|ceph|quorate-ceph"} == 0)
            unless on (cluster, vmid) quorate:vm_accounted_for

      # VMs that have begun to run on a node in the last 10 minutes, after a migration, and have not left it.
      - record: quorate:vm_arrived
        expr: |-
          group by (cluster, vmid) (
            qemu_migration_destination_running_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            unless (qemu_migration_source_stopped_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"})
          )

      # For how long a VM has been paused since its migration. If it runs on another node, this is only its old process.
      - record: quorate:vm_paused:seconds
        expr: |-
          qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}
            unless timestamp(qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~"proxmox|ceph|quorate-ceph"}))
            unless on (cluster, vmid) quorate:vm_arrived
          or 0 * (last_over_time(qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:qemu_paused_after_migration_seconds:last_1d[2h]))
            unless on (cluster, instance, vmid) quorate:vm_state_unknown

      # The exporter of the node that a VM has left last. Its report has the fewest samples, whatever its clock says.
      - record: quorate:vm_left
        expr: |-
          bottomk by (cluster, vmid) (1,
            count_over_time(qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[15m]) and qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            or count_over_time(qemu_migration_source_stopped_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[15m]) and qemu_migration_source_stopped_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
          )

      # 1 if that node reports that the VM was paused before it left. 0 if it was not, if it runs on another node, or if its pause is over.
      - record: quorate:vm_paused_on_purpose
        expr: |-
          0 * quorate:vm_arrived
          or group by (cluster, vmid) (quorate:vm_left and qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
          or 0 * group by (cluster, vmid) (quorate:vm_left)
          or max by (cluster, vmid) ((last_over_time(quorate:vm_paused:seconds[2h]) or last_over_time(quorate:vm_paused:seconds:last_1d[2h]))) == 0
            and on (cluster, vmid) (last_over_time(qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:qemu_migration_source_paused_timestamp_seconds:last_30d[2h]))

      # A Prometheus that was off for long does not use its old value for 2 minutes.
      # If the VM has already run on the node where it is paused, the node that it has left belongs to an earlier migration.
      - alert: VMPausedAfterMigration
        expr: |-
          max by (cluster, vmid) (
            quorate:vm_paused:seconds > 30
            or (last_over_time(quorate:vm_paused:seconds[2h]) or last_over_time(quorate:vm_paused:seconds:last_1d[2h])) > 30 and on (cluster) present_over_time(up{job="proxmox"}[10m] offset 2m)
          )
          unless (last_over_time(quorate:vm_paused_on_purpose[2h]) or last_over_time(quorate:vm_paused_on_purpose:last_30d[2h])) == 1
        for: 0s # the limit is in the expression: Proxmox VE resumes the VM within about 1 s, or within 6 s if it also moved disks
        labels:
          severity: critical
          subject: migration
        annotations:
          description: 'vm:{{ $labels.vmid }} has not answered for {{ $value | humanizeDuration }}. Do not stop it: you can resume it without data loss.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMPausedAfterMigration.md
          summary: vm:{{ $labels.vmid }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") (print "qemu/" $labels.vmid) | query }} ({{ . | first | label "name" }}){{ end }} has been paused since its migration{{ $from := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (quorate:vm_left{vmid=%q} unless on (cluster, vmid) (qemu_paused_after_migration_seconds{job=~'proxmox|ceph|quorate-ceph'} and qemu_migration_destination_running_timestamp_seconds{job=~'proxmox|ceph|quorate-ceph'})))" (or $labels.cluster "") $labels.vmid | query }}{{ $to := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (qemu_paused_after_migration_seconds{vmid=%q, job=~'proxmox|ceph|quorate-ceph'} unless quorate:vm_left))" (or $labels.cluster "") $labels.vmid | query }} {{- if eq (len $from) 1 }} from {{ $from | first | label "node" }} {{- if eq (len $to) 1 }} to {{ $to | first | label "node" }}{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Without a fault, QEMU stops a VM only on request. Then the status is paused, suspended or debug.
      - record: quorate:vm_halted
        expr: |-
          qemu_vm_halted{status!~"debug|paused|suspended", job=~"proxmox|ceph|quorate-ceph"}
            unless timestamp(qemu_vm_halted{job=~"proxmox|ceph|quorate-ceph"}) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~"proxmox|ceph|quorate-ceph"}))
          or 0 * (last_over_time(qemu_vm_halted{status!~"debug|paused|suspended", job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:qemu_vm_halted:last_1d{status!~"debug|paused|suspended"}[2h]))
            unless on (cluster, instance, vmid) quorate:vm_state_unknown

      - record: quorate:vm_hangs
        expr: |-
          quorate:vm_hangs:seen
          or 0 * (last_over_time(quorate:vm_hangs:seen[2h]) or last_over_time(quorate:vm_hangs:seen:last_1d[2h]))
            unless on (cluster, instance, vmid) quorate:vm_state_unknown

      # Proxmox VE lists such a status too. So the alert also comes for a node whose exporter does not answer.
      - alert: VMStoppedByError
        expr: |-
          max by (cluster, vmid, status) ((last_over_time(quorate:vm_halted[2h]) or last_over_time(quorate:vm_halted:last_1d[2h]))) == 1
          or on (cluster, vmid) quorate:vm_halted:listed
          or on (cluster, vmid) label_replace(max by (cluster, vmid) ((last_over_time(quorate:vm_hangs[2h]) or last_over_time(quorate:vm_hangs:last_1d[2h]))) > 0, "status", "no-answer", "", "")
        for: 30s # two scrapes; the VM does not continue by itself
        labels:
          severity: critical
          subject: migration
        annotations:
          description: '{{ if eq $labels.status "no-answer" }}The QEMU monitor of vm:{{ $labels.vmid }} has not answered for more than 10 minutes. Usually a storage hangs, and the VM too. Proxmox VE shows it as running.{{ else }}QEMU has stopped vm:{{ $labels.vmid }} with the status {{ $labels.status }}{{ if eq $labels.status "io-error" }}, because it could not write to a disk. Usually the storage is full{{ end }}. The VM does not answer.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMStoppedByError.md
          summary: vm:{{ $labels.vmid }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") (print "qemu/" $labels.vmid) | query }} ({{ . | first | label "name" }}){{ end }} {{ if eq $labels.status "no-answer" }}seems to hang{{ else }}was stopped by an error{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that MigrationNotConverging reports.
      - record: quorate:migration_stalls
        expr: |-
          group by (cluster, vmid) (
            avg_over_time(qemu_migration_converging{job=~"proxmox|ceph|quorate-ceph"}[4m]) < 0.6
            and min_over_time(qemu_migration_converging{job=~"proxmox|ceph|quorate-ceph"}[1m]) == 0
            and last_over_time(qemu_migration_converging{job=~"proxmox|ceph|quorate-ceph"}[1m] offset 150s)
            and qemu_migration_converging{job=~"proxmox|ceph|quorate-ceph"}
          )
          and on (cluster, vmid) max by (cluster, vmid) (qemu_migration_active{job=~"proxmox|ceph|quorate-ceph"}) == 1

      # Above 0 once the fault has lasted, and 0 at its end. Without data, MigrationNotConverging reads the last value.
      - record: quorate:migration_stalls:lasting
        expr: |-
          group without () (quorate:migration_stalls and present_over_time(quorate:migration_stalls[45s])) and quorate:migration_stalls offset 15s and quorate:migration_stalls offset 30s
          or 0 * (
            ((last_over_time(quorate:migration_stalls:lasting[2h]) or last_over_time(quorate:migration_stalls:lasting:last_1d[2h])) > 0) unless group by (cluster, vmid) (
            (
              last_over_time(qemu_migration_active{job=~"proxmox|ceph|quorate-ceph"}[1h]) == 1 and on (cluster, instance) (up{job="proxmox"} == 0 or quorate_scrape_collector_success{collector="migration", job=~"proxmox|ceph|quorate-ceph"} == 0)
              or last_over_time(qemu_migration_active{job=~"proxmox|ceph|quorate-ceph"}[1h]) == 1 and on (cluster, instance, vmid) qemu_vm_silent_seconds{job=~"proxmox|ceph|quorate-ceph"}
            )
            unless on (cluster, instance) (quorate:instance_node and on (cluster, node) quorate:node_up == 0)
            and on (cluster, vmid) label_replace(last_over_time(quorate:guest_in_migration[1m]), "vmid", "$1", "id", "qemu/(.+)")
            or qemu_migration_active{job=~"proxmox|ceph|quorate-ceph"} == 1
            unless (last_over_time(qemu_migration_converging{job=~"proxmox|ceph|quorate-ceph"}[1m] offset 150s) or min_over_time(qemu_migration_converging{job=~"proxmox|ceph|quorate-ceph"}[1m]) == 1)
          )
          ) unless (quorate:migration_stalls and present_over_time(quorate:migration_stalls[45s]))

      # An average, because such a migration looks good for some seconds now and then.
      # While QEMU slows a VM down, single passes over its memory shrink by chance. So the share of the time counts.
      # The metric begins after the first pass, and the offset gives QEMU time from then on.
      # The alert also ends if the source is not read, and then leaves the cluster, or the lock of the VM is no longer reported.
      - alert: MigrationNotConverging
        expr: |-
          quorate:migration_stalls and present_over_time(quorate:migration_stalls[45s])
          or ((last_over_time(quorate:migration_stalls:lasting[2h]) or last_over_time(quorate:migration_stalls:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 30s # with the offset, 3 minutes after the first pass; Proxmox VE can force the end after 4.5
        labels:
          severity: warning
          subject: migration
        annotations:
          description: vm:{{ $labels.vmid }} writes to its memory faster than the network can copy it. Proxmox VE allows a longer and longer pause, until it can copy the rest at once. The VM does not answer during this pause.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationNotConverging.md
          summary: vm:{{ $labels.vmid }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") (print "qemu/" $labels.vmid) | query }} ({{ . | first | label "name" }}){{ end }} can freeze for a long time at the end of its migration{{ $from := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (qemu_migration_active{vmid=%q, job=~'proxmox|ceph|quorate-ceph'}))" (or $labels.cluster "") $labels.vmid | query }}{{ $to := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (qemu_migration_incoming{vmid=%q, job=~'proxmox|ceph|quorate-ceph'}))" (or $labels.cluster "") $labels.vmid | query }} {{- if eq (len $from) 1 }} from {{ $from | first | label "node" }} {{- if eq (len $to) 1 }} to {{ $to | first | label "node" }}{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Each of the two nodes reports the part of the pause that it has measured, for 10 minutes.
      - record: quorate:vm_pause_parts:seconds
        expr: sum by (cluster, vmid) (topk by (cluster, vmid) (2, qemu_migration_longest_pause_seconds{job=~"proxmox|ceph|quorate-ceph"}))

      # The whole pause of a VM's last migration: from its stop on the old node until it ran on the new one. If that is far from the
      # sum of the parts, the clocks differ or the VM was resumed by hand, and the sum counts. After several migrations the parts can
      # belong to different ones, so their sum is only an upper limit.
      - record: quorate:vm_last_pause:seconds
        expr: |-
          max by (cluster, vmid) (
            label_replace(
                max by (cluster, vmid) (qemu_migration_destination_running_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
              - max by (cluster, vmid) (qemu_migration_source_stopped_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
              < quorate:vm_pause_parts:seconds + 2,
              "measured_by", "clocks", "", ""
            )
            or quorate:vm_pause_parts:seconds
              unless count by (cluster, vmid) (last_over_time(qemu_migration_source_stopped_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2m])) > 1
          )

      # Of an earlier migration, only the longer part of the pause is known. A VM that was paused before is left out.
      - alert: MigrationLongPause
        expr: |-
          max by (cluster, vmid) (quorate:vm_last_pause:seconds or qemu_migration_longest_pause_seconds{job=~"proxmox|ceph|quorate-ceph"})
          > 2.5
          unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m])
        for: 30s # two scrapes, until the values of both nodes are there; the limit is twice the longest normal pause (0.1 to 1.2 s)
        labels:
          severity: warning
          subject: migration
        annotations:
          description: vm:{{ $labels.vmid }} did not answer for about {{ $value | humanizeDuration }} while it migrated. It runs again, but clients may have lost their connections.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationLongPause.md
          summary: vm:{{ $labels.vmid }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") (print "qemu/" $labels.vmid) | query }} ({{ . | first | label "name" }}){{ end }} was paused too long by its migration{{ $from := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (topk by (cluster) (1, qemu_migration_source_stopped_timestamp_seconds{vmid=%q, job=~'proxmox|ceph|quorate-ceph'}) and on (cluster, vmid) quorate:vm_last_pause:seconds > 2.5))" (or $labels.cluster "") $labels.vmid | query }}{{ $to := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (topk by (cluster) (1, qemu_migration_destination_running_timestamp_seconds{vmid=%q, job=~'proxmox|ceph|quorate-ceph'})))" (or $labels.cluster "") $labels.vmid | query }} {{- if eq (len $from) 1 }} from {{ $from | first | label "node" }} {{- if eq (len $to) 1 }} to {{ $to | first | label "node" }}{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-migration-last-known
    interval: 4m
    rules:
      - record: quorate:qemu_paused_after_migration_seconds:last_1d
        expr: last_over_time(qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}[22h])

      - record: quorate:qemu_vm_halted:last_1d
        expr: last_over_time(qemu_vm_halted{job=~"proxmox|ceph|quorate-ceph"}[22h])

      - record: quorate:vm_hangs:seen:last_1d
        expr: last_over_time(quorate:vm_hangs:seen[22h])

      - record: quorate:vm_paused:seconds:last_1d
        expr: last_over_time(quorate:vm_paused:seconds[22h])

      - record: quorate:qemu_migration_source_paused_timestamp_seconds:last_30d
        expr: last_over_time(qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[29d22h])

      - record: quorate:vm_paused_on_purpose:last_30d
        expr: last_over_time(quorate:vm_paused_on_purpose[29d22h])

      - record: quorate:vm_halted:last_1d
        expr: last_over_time(quorate:vm_halted[22h])

      - record: quorate:vm_hangs:last_1d
        expr: last_over_time(quorate:vm_hangs[22h])

      - record: quorate:migration_stalls:lasting:last_1d
        expr: last_over_time(quorate:migration_stalls:lasting[22h])
