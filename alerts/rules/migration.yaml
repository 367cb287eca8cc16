# Generated from alerts/source in the repository of Quorate, which has the comments. Do not edit.
groups:
  - name: quorate-migration
    interval: 15s
    rules:
      - record: quorate:vm_halted:listed
        expr: |-
          max by (cluster, vmid, status) (label_replace(
            (quorate_guest_status{status=~"guest-panicked|internal-error|io-error|watchdog", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          ))
            unless on (cluster, node) quorate:node_up == 0,
            "vmid", "$1", "id", "qemu/(.+)"
          ))
      - alert: HAMigrationFailed
        expr: |-
          count by (cluster, node) (
            time() - max by (cluster, node, task) (last_over_time(quorate_migration_failed_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m])) < 600
          )
        for: 0s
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
        for: 0s
        labels:
          severity: warning
          subject: migration
        annotations:
          description: 'Failed migrations in the last hour: {{ $value | printf "%.0f" }}. The guests continue to run on {{ $labels.node }}, but you cannot empty this node for maintenance.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationFailing.md
          summary: Migrations away from node {{ $labels.node }} fail again and again{{ with $labels.cluster }} ({{ . }}){{ end }}
      - record: quorate:vm_hangs:seen
        expr: qemu_vm_silent_seconds{job=~"proxmox|ceph|quorate-ceph"} > 600
      - record: quorate:vm_accounted_for
        expr: |-
          group by (cluster, vmid) (label_replace(
            (
              quorate:guest_in_question{id=~"qemu/.+"}
              or quorate_guest_off_timestamp_seconds{id=~"qemu/.+", cause="ha", job=~"proxmox|ceph|quorate-ceph"}
              unless on (cluster, job, instance) (up{job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_cluster_quorum{job=~"proxmox|ceph|quorate-ceph"} == 0)
            )
              and on (cluster) up{job="proxmox"} == 0
              and on (cluster, node) ((quorate_node_info{job=~"proxmox|ceph|quorate-ceph"} or quorate:instance_node) and on (cluster, instance) up{job="proxmox"} == 1),
            "vmid", "$1", "id", "qemu/(.+)"
          ))
      - record: quorate:vm_state_unknown
        expr: |-
          qemu_vm_silent_seconds{job=~"proxmox|ceph|quorate-ceph"}
          or ((last_over_time(qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:qemu_paused_after_migration_seconds:last_1d[2h])) or (last_over_time(qemu_vm_halted{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:qemu_vm_halted:last_1d[2h])) or (last_over_time(quorate:vm_hangs:seen[2h]) or last_over_time(quorate:vm_hangs:seen:last_1d[2h])))
            and on (cluster, instance) up{job="proxmox"} == 0
            unless on (cluster, vmid) quorate:vm_accounted_for
      - record: quorate:vm_arrived
        expr: |-
          group by (cluster, vmid) (
            qemu_migration_destination_running_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            unless (qemu_migration_source_stopped_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} or qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"})
          )
      - record: quorate:vm_paused:seconds
        expr: |-
          qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}
            unless timestamp(qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}) < on (cluster, job, instance) group_left () max by (cluster, job, instance) (timestamp(up{job=~"proxmox|ceph|quorate-ceph"}))
            unless on (cluster, vmid) quorate:vm_arrived
          or 0 * (last_over_time(qemu_paused_after_migration_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:qemu_paused_after_migration_seconds:last_1d[2h]))
            unless on (cluster, instance, vmid) (quorate:vm_state_unknown or qemu_vm_halted{status="paused", job=~"proxmox|ceph|quorate-ceph"})
      - record: quorate:vm_left
        expr: |-
          bottomk by (cluster, vmid) (1,
            count_over_time(qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[15m]) and qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            or count_over_time(qemu_migration_source_stopped_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[15m]) and qemu_migration_source_stopped_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
          )
      - record: quorate:vm_paused_on_purpose
        expr: |-
          0 * quorate:vm_arrived
          or group by (cluster, vmid) (quorate:vm_left and qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
          or 0 * group by (cluster, vmid) (quorate:vm_left)
          or max by (cluster, vmid) ((last_over_time(quorate:vm_paused:seconds[2h]) or last_over_time(quorate:vm_paused:seconds:last_1d[2h]))) == 0
            and on (cluster, vmid) (last_over_time(qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[2h]) or last_over_time(quorate:qemu_migration_source_paused_timestamp_seconds:last_30d[2h]))
      - alert: VMPausedAfterMigration
        expr: |-
          max by (cluster, vmid) (
            quorate:vm_paused:seconds
            or (last_over_time(quorate:vm_paused:seconds[2h]) or last_over_time(quorate:vm_paused:seconds:last_1d[2h])) and on (cluster) present_over_time(up{job="proxmox"}[10m] offset 2m)
          ) > 30
          unless (last_over_time(quorate:vm_paused_on_purpose[2h]) or last_over_time(quorate:vm_paused_on_purpose:last_30d[2h])) == 1
        for: 0s
        labels:
          severity: critical
          subject: migration
        annotations:
          description: 'vm:{{ $labels.vmid }} has not answered for {{ $value | humanizeDuration }}. Do not stop it: you can resume it without data loss.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMPausedAfterMigration.md
          summary: vm:{{ $labels.vmid }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") (print "qemu/" $labels.vmid) | query }} ({{ . | first | label "name" }}){{ end }} has been paused since its migration{{ $from := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (quorate:vm_left{vmid=%q} unless on (cluster, vmid) (qemu_paused_after_migration_seconds{job=~'proxmox|ceph|quorate-ceph'} and qemu_migration_destination_running_timestamp_seconds{job=~'proxmox|ceph|quorate-ceph'})))" (or $labels.cluster "") $labels.vmid | query }}{{ $to := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (qemu_paused_after_migration_seconds{vmid=%q, job=~'proxmox|ceph|quorate-ceph'} unless quorate:vm_left))" (or $labels.cluster "") $labels.vmid | query }} {{- if eq (len $from) 1 }} from {{ $from | first | label "node" }} {{- if eq (len $to) 1 }} to {{ $to | first | label "node" }}{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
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
      - alert: VMStoppedByError
        expr: |-
          max by (cluster, vmid, status) ((last_over_time(quorate:vm_halted[2h]) or last_over_time(quorate:vm_halted:last_1d[2h]))) == 1
          or on (cluster, vmid) quorate:vm_halted:listed
          or on (cluster, vmid) label_replace(max by (cluster, vmid) ((last_over_time(quorate:vm_hangs[2h]) or last_over_time(quorate:vm_hangs:last_1d[2h]))) > 0, "status", "no-answer", "", "")
        for: 30s
        labels:
          severity: critical
          subject: migration
        annotations:
          description: '{{ if eq $labels.status "no-answer" }}The QEMU monitor of vm:{{ $labels.vmid }} has not answered for more than 10 minutes. Usually a storage hangs, and the VM too. Proxmox VE shows it as running.{{ else }}QEMU has stopped vm:{{ $labels.vmid }} with the status {{ $labels.status }}{{ if eq $labels.status "io-error" }}, because it could not write to a disk. Usually the storage is full{{ end }}. The VM does not answer.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMStoppedByError.md
          summary: vm:{{ $labels.vmid }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") (print "qemu/" $labels.vmid) | query }} ({{ . | first | label "name" }}){{ end }} {{ if eq $labels.status "no-answer" }}seems to hang{{ else }}was stopped by an error{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
      - alert: MigrationNotConverging
        expr: |-
          max by (cluster, vmid) (avg_over_time(qemu_migration_converging{job=~"proxmox|ceph|quorate-ceph"}[90s])) < 0.5
            and on (cluster, vmid) max by (cluster, vmid) (qemu_migration_active{job=~"proxmox|ceph|quorate-ceph"}) == 1
        for: 5m
        labels:
          severity: warning
          subject: migration
        annotations:
          description: vm:{{ $labels.vmid }} writes to its memory faster than the network can copy it. Proxmox VE allows a longer and longer pause, until it can copy the rest at once. The VM does not answer during this pause.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationNotConverging.md
          summary: vm:{{ $labels.vmid }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") (print "qemu/" $labels.vmid) | query }} ({{ . | first | label "name" }}){{ end }} can freeze for a long time at the end of its migration{{ $from := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (qemu_migration_active{vmid=%q, job=~'proxmox|ceph|quorate-ceph'}))" (or $labels.cluster "") $labels.vmid | query }}{{ $to := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (qemu_migration_incoming{vmid=%q, job=~'proxmox|ceph|quorate-ceph'}))" (or $labels.cluster "") $labels.vmid | query }} {{- if eq (len $from) 1 }} from {{ $from | first | label "node" }} {{- if eq (len $to) 1 }} to {{ $to | first | label "node" }}{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
      - record: quorate:vm_pause_parts:seconds
        expr: sum by (cluster, vmid) (topk by (cluster, vmid) (2, qemu_migration_longest_pause_seconds{job=~"proxmox|ceph|quorate-ceph"}))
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
      - alert: MigrationLongPause
        expr: |-
          max by (cluster, vmid) (quorate:vm_last_pause:seconds or qemu_migration_longest_pause_seconds{job=~"proxmox|ceph|quorate-ceph"}) > 2.5
          unless on (cluster, vmid) last_over_time(qemu_migration_source_paused_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m])
        for: 30s
        labels:
          severity: warning
          subject: migration
        annotations:
          description: vm:{{ $labels.vmid }} did not answer for about {{ $value | humanizeDuration }} while it migrated. It runs again, but clients may have lost their connections.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MigrationLongPause.md
          summary: vm:{{ $labels.vmid }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") (print "qemu/" $labels.vmid) | query }} ({{ . | first | label "name" }}){{ end }} was paused for more than 2.5 s by its migration{{ $from := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (topk by (cluster) (1, qemu_migration_source_stopped_timestamp_seconds{vmid=%q, job=~'proxmox|ceph|quorate-ceph'}) and on (cluster, vmid) quorate:vm_last_pause:seconds > 2.5))" (or $labels.cluster "") $labels.vmid | query }}{{ $to := printf "group by (node) (quorate_node_info{cluster=%q, job=~'proxmox|ceph|quorate-ceph'} and on (cluster, instance) (topk by (cluster) (1, qemu_migration_destination_running_timestamp_seconds{vmid=%q, job=~'proxmox|ceph|quorate-ceph'})))" (or $labels.cluster "") $labels.vmid | query }} {{- if eq (len $from) 1 }} from {{ $from | first | label "node" }} {{- if eq (len $to) 1 }} to {{ $to | first | label "node" }}{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}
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
