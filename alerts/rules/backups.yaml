# Generated from alerts/source in the repository of Quorate. Do not edit.

# Storages, backups and storage replication. The data comes from the task logs of the nodes and from the API of Proxmox VE.
groups:
  - name: quorate-backups
    interval: 1m
    rules:
      # The guests with their names, for the text.
      - record: quorate:backup_failed:guest
        expr: |-
          group by (cluster, node, id, name, storage) (
            quorate_guest_backup_failed{job=~"proxmox|ceph|quorate-ceph"} * on (cluster, id) group_left (name) topk by (cluster, id) (1, quorate:guest_listed)
            or on (cluster, id) quorate_guest_backup_failed{job=~"proxmox|ceph|quorate-ceph"}
          )

      # The fault that BackupFailed reports.
      - record: quorate:backup_failed
        expr: max by (cluster, instance, node) (quorate_node_backup_failed{job=~"proxmox|ceph|quorate-ceph"})

      - alert: BackupFailed
        expr: max by (cluster, node) (quorate:backup_failed > 0 or (((last_over_time(quorate:backup_failed[2h]) or last_over_time(quorate:backup_failed:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 0s # the task has ended with an error
        labels:
          severity: warning
          subject: backups
        annotations:
          description: '{{ with printf "quorate:backup_failed:guest{cluster=%q, node=%q}" (or $labels.cluster "") $labels.node | query | sortByLabel "storage" | sortByLabel "id" -}} {{ len . }} {{ if eq (len .) 1 }}backup has{{ else }}backups have{{ end }} not succeeded since then: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ with $g.Labels.storage }} to {{ . }}{{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}. {{- else }}Some guests of {{ $labels.node }} may have no new backup.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/BackupFailed.md
          summary: A backup on node {{ $labels.node }} failed {{- $all := printf "group by (id, name) (quorate:backup_failed:guest{cluster=%q, node=%q})" (or $labels.cluster "") $labels.node | query }} {{- with sortByLabel "id" $all }} for {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

  # Each exporter knows the backup tasks of its own node, and the schedules of its own guests. A node can be off, and Proxmox VE
  # removes old task logs. So a series :gone has the last value of one that has just ended, and counts for 30 days. It has few samples.
  - name: quorate-backup-ages
    interval: 1m
    rules:
      # 1 for each guest that is in no backup job. The ID of the cluster has 0, so the series exists if that list was read.
      - record: quorate:not_backed_up
        expr: |-
          max by (cluster, id) ((pve_not_backed_up_info{job=~"proxmox|ceph|quorate-ceph"} or 0 * pve_not_backed_up_total{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          ))

      - record: quorate:guest_exists
        expr: group by (cluster, id) (present_over_time(quorate:guest_listed[10m]))

      - record: quorate:guest_backup_jobs:gone
        expr: |-
          max by (cluster, id) (
            last_over_time(quorate_guest_backup_jobs{job=~"proxmox|ceph|quorate-ceph"}[10m]) unless quorate_guest_backup_jobs{job=~"proxmox|ceph|quorate-ceph"}
          )

      - record: quorate:guest_backup_jobs:max
        expr: |-
          max by (cluster, id) (quorate_guest_backup_jobs{job=~"proxmox|ceph|quorate-ceph"})
          or last_over_time(quorate:guest_backup_jobs:gone[30d]) and on (cluster, id) quorate:guest_exists

      - record: quorate:guest_created_timestamp_seconds:gone
        expr: |-
          max by (cluster, id) (
            label_replace(
              last_over_time(quorate_guest_replaced_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m]) unless quorate_guest_replaced_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"},
              "from", "task", "", ""
            )
            or last_over_time(quorate_guest_created_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m]) unless quorate_guest_created_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
          )

      # VMIDs are used again. A backup from before this time is of another guest.
      - record: quorate:guest_created_timestamp_seconds:max
        expr: |-
          max by (cluster, id) (
            label_replace(quorate_guest_replaced_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}, "from", "task", "", "")
            or quorate_guest_created_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            or max_over_time(quorate:guest_created_timestamp_seconds:gone[30d]) and on (cluster, id) quorate:guest_exists
          )

      - record: quorate:guest_backup_timestamp_seconds:gone
        expr: |-
          max by (cluster, id) (
            last_over_time(quorate_guest_backup_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m]) unless quorate_guest_backup_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
          )

      - record: quorate:guest_backup_timestamp_seconds:any
        expr: |-
          max by (cluster, id) (
            quorate_guest_backup_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            or max_over_time(quorate:guest_backup_timestamp_seconds:gone[30d]) and on (cluster, id) quorate:guest_exists
          )

      - record: quorate:guest_backup_timestamp_seconds:max
        expr: |-
          quorate:guest_backup_timestamp_seconds:any
          unless quorate:guest_backup_timestamp_seconds:any < quorate:guest_created_timestamp_seconds:max

      - record: quorate:guest_backup_storage_timestamp_seconds:gone
        expr: |-
          max by (cluster, id, storage) (
            last_over_time(quorate_guest_backup_storage_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}[10m]) unless quorate_guest_backup_storage_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
          )

      - record: quorate:guest_backup_storage_timestamp_seconds:max
        expr: |-
          max by (cluster, id, storage) (
            quorate_guest_backup_storage_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            or max_over_time(quorate:guest_backup_storage_timestamp_seconds:gone[30d]) and on (cluster, id) quorate:guest_exists
          )

      # The last backup task for each storage on which the guest should have a backup. If no task names a storage, each counts for all.
      - record: quorate:guest_scheduled_backup_timestamp_seconds:max
        expr: |-
          (
            quorate:guest_backup_storage_timestamp_seconds:max
            unless (quorate:guest_backup_storage_timestamp_seconds:max < on (cluster, id) group_left () quorate:guest_created_timestamp_seconds:max)
          )
          or on (cluster, id) (
            0 * max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
            + on (cluster, id) group_left () quorate:guest_backup_timestamp_seconds:max
          )

      # Guests that may be off only because of their node: it is offline, or Proxmox VE has no status of them. Rules look back 15
      # minutes, in which the guests start again.
      - record: quorate:guest_status_unknown
        expr: |-
          group by (cluster, id) (
            quorate:guest_listed unless on (cluster, id) quorate:guest_up
            or quorate:guest_listed and on (cluster, node) quorate:node_online == 0
          )

      # The fault that GuestNotBackedUp reports.
      - record: quorate:guest_not_backed_up:seen
        expr: |-
          (quorate:not_backed_up == 1 or (quorate:guest_backup_jobs:max == 0) + 2) and on (cluster, id) quorate:guest_up == 1
          unless on (cluster, id) quorate:guest_listed{tags=~"(.*;)?no-backup(;.*)?"}

      # Above 0 once the fault has lasted, and 0 at its end. Without data, GuestNotBackedUp reads the last value.
      - record: quorate:guest_not_backed_up:lasting
        expr: |-
          quorate:guest_not_backed_up:seen and present_over_time(quorate:guest_not_backed_up:seen[2m15s]) and quorate:guest_not_backed_up:seen offset 12h and quorate:guest_not_backed_up:seen offset 1d
          or 0 * (
            ((last_over_time(quorate:guest_not_backed_up:lasting[2h]) or last_over_time(quorate:guest_not_backed_up:lasting:last_7d[2h])) > 0) and on (cluster) quorate:not_backed_up and on (cluster) quorate:node_online
            unless on (cluster, id) present_over_time(quorate:guest_status_unknown[15m])
          ) unless (quorate:guest_not_backed_up:seen and present_over_time(quorate:guest_not_backed_up:seen[2m15s]))

      # Without templates and guests that are off: they do not change, so an old backup is enough. Proxmox VE does not list a guest
      # whose jobs are all disabled; such a guest has the value 2.
      - alert: GuestNotBackedUp
        expr: |-
          quorate:guest_not_backed_up:seen and present_over_time(quorate:guest_not_backed_up:seen[2m15s])
          or ((last_over_time(quorate:guest_not_backed_up:lasting[2h]) or last_over_time(quorate:guest_not_backed_up:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 1d # time to add a new guest to a backup job
        labels:
          severity: warning
          subject: backups
        annotations:
          description: '{{ with printf "group by (job_node) (quorate_guest_backup_job_elsewhere_info{cluster=%q, id=%q, job=~''proxmox|ceph|quorate-ceph''})" (or $labels.cluster "") $labels.id | query | sortByLabel "job_node" }}The backup job of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} runs only on {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ .Labels.job_node }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}, and the guest is on another node. {{- else }}{{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} runs, but has not been in {{ if gt $value 1.0 }}an enabled{{ else }}a{{ end }} backup job for a day.{{ end }} If its data is lost, you cannot restore it.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestNotBackedUp.md
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} is in no {{ with printf "group by (job_node) (quorate_guest_backup_job_elsewhere_info{cluster=%q, id=%q, job=~'proxmox|ceph|quorate-ceph'})" (or $labels.cluster "") $labels.id | query | sortByLabel "job_node" }}backup job for its node{{ else }}{{ if gt $value 1.0 }}enabled {{ end }}backup job{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # Guests that a scheduled run has not saved. The value is the age of the last backup task, or 0 if there is none. A guest without
      # any counts only if it was in the job at that run.
      - record: quorate:guest_backup_missed:seconds
        expr: |-
          time() - (
            quorate:guest_scheduled_backup_timestamp_seconds:max
            < on (cluster, id, storage) max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
          )
          or (
            0 * max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} > quorate_guest_backup_scheduled_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
            unless quorate:guest_scheduled_backup_timestamp_seconds:max
            unless (
              max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})
              < on (cluster, id) group_left () quorate:guest_created_timestamp_seconds:max
            )
          )

      # The guests that the next alert holds, and whose status is known.
      - record: quorate:guest_backup_old:earlier
        expr: |-
          (last_over_time(quorate:guest_backup_old:lasting[2h]) or last_over_time(quorate:guest_backup_old:lasting:last_7d[2h])) > 0 and on (cluster) quorate:node_online
          unless on (cluster, id) present_over_time(quorate:guest_status_unknown[15m])

      # The fault that GuestBackupOld reports.
      - record: quorate:guest_backup_old:seen
        expr: |-
          (
            quorate:guest_backup_missed:seconds
            or (
              time() - quorate:guest_backup_timestamp_seconds:max
              > on (cluster, id)
              (
                clamp_min(2 * max by (cluster, id) (quorate_guest_backup_interval_seconds{job=~"proxmox|ceph|quorate-ceph"}), 2 * 86400)
                or on (cluster, id)
                quorate:guest_backup_timestamp_seconds:max * 0 + 8 * 86400
              )
              unless on (cluster, id) quorate:guest_backup_jobs:max
            )
          )
          and on (cluster, id) quorate:guest_up == 1

      # Above 0 once the fault has lasted, and 0 at its end. Without data, GuestBackupOld reads the last value.
      - record: quorate:guest_backup_old:lasting
        expr: |-
          group without () (quorate:guest_backup_old:seen and present_over_time(quorate:guest_backup_old:seen[2m15s])) and quorate:guest_backup_old:seen offset 30m and quorate:guest_backup_old:seen offset 1h
          or 0 * (
            quorate:guest_backup_old:earlier{storage=""}
            or quorate:guest_backup_old:earlier and (
              quorate:guest_scheduled_backup_timestamp_seconds:max > time() - 86400
              or quorate:guest_scheduled_backup_timestamp_seconds:max >= max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} > 0)
            )
            or quorate:guest_backup_old:earlier unless on (cluster, id) quorate:guest_up == 1
            or quorate:guest_backup_old:earlier and on (cluster, id) quorate_guest_backup_jobs{job=~"proxmox|ceph|quorate-ceph"} > 0
            unless on (cluster, id, storage) quorate_guest_backup_due_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
          ) unless (quorate:guest_backup_old:seen and present_over_time(quorate:guest_backup_old:seen[2m15s]))

      # The second part is for guests whose schedules no exporter reports. It assumes that a backup is missing after two intervals and
      # at least two days. If only one backup is known, it may be weekly.
      # It is over with a new backup, if the guest is off or gone, or if its enabled jobs all use other storages.
      - alert: GuestBackupOld
        expr: |-
          quorate:guest_backup_old:seen and present_over_time(quorate:guest_backup_old:seen[2m15s])
          or 0 * ((last_over_time(quorate:guest_backup_old:lasting[2h]) or last_over_time(quorate:guest_backup_old:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 1h # time for a node that has the log of the last backup to reboot
        labels:
          severity: warning
          subject: backups
        annotations:
          description: '{{ if $labels.storage }}A scheduled run of its backup job has not saved {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} to {{ $labels.storage }}. {{- with $value }} The last backup task that did is {{ . | humanizeDuration }} old.{{ end }} {{- else }}The last successful backup of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} is {{ with $value }}{{ . | humanizeDuration }}{{ else }}more than two days{{ end }} old, which is longer than its usual interval.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupOld.md
          summary: The last backup of guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} {{- with $labels.storage }} on {{ . }}{{ end }} is {{ if and $labels.storage (not $value) }}missing or {{ end }}too old{{ with $labels.cluster }} ({{ . }}){{ end }}

      # A cluster that has never made such a backup has no such metric, so the alert does not fire there.
      - record: quorate:cluster_backup_age:seconds
        expr: max by (cluster) (time() - quorate_backup_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"})

      - alert: ClusterBackupOld
        expr: (last_over_time(quorate:cluster_backup_age:seconds[2h]) or last_over_time(quorate:cluster_backup_age:seconds:last_30d[2h])) > 2 * 86400 and on (cluster) up{job=~"proxmox|ceph|quorate-ceph"}
        for: 1h # after an outage the timer first makes the backup that it missed
        labels:
          severity: warning
          subject: backups
        annotations:
          description: The last complete archive of `quorate backup` is at least {{ $value | humanizeDuration }} old. Backups of guests are not affected.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterBackupOld.md
          summary: The backup of the cluster's configuration is too old{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that ReplicationFailed reports.
      - record: quorate:replication_failed:seen
        expr: |-
          max by (cluster, instance, id) (pve_replication_failed_syncs{job=~"proxmox|ceph|quorate-ceph"}) >= 2
          or 0.5 * group by (cluster, instance, id) (
            time() - quorate_replication_due_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} > 3600
            unless (pve_replication_last_sync_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} == 0 and time() - pve_replication_last_try_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"} < 86400)
          )

      # Above 0 once the fault has lasted, and 0 at its end. Without data, ReplicationFailed reads the last value.
      - record: quorate:replication_failed:lasting
        expr: |-
          group without () (quorate:replication_failed:seen and present_over_time(quorate:replication_failed:seen[2m15s])) and quorate:replication_failed:seen offset 15m and quorate:replication_failed:seen offset 30m
          or 0 * (
            ((last_over_time(quorate:replication_failed:lasting[2h]) or last_over_time(quorate:replication_failed:lasting:last_7d[2h])) > 0) and on (cluster, id) max by (cluster, id) (pve_replication_failed_syncs{job=~"proxmox|ceph|quorate-ceph"}) == 0
            or ((last_over_time(quorate:replication_failed:lasting[2h]) or last_over_time(quorate:replication_failed:lasting:last_7d[2h])) > 0) unless on (cluster, id) present_over_time(pve_replication_failed_syncs{job=~"proxmox|ceph|quorate-ceph"}[2m])
            and on (cluster, instance)
            quorate_scrape_collector_success{collector="pve-node", job=~"proxmox|ceph|quorate-ceph"} * quorate_scrape_collector_success{collector="pve-node", job=~"proxmox|ceph|quorate-ceph"} offset 2m == 1
          ) unless (quorate:replication_failed:seen and present_over_time(quorate:replication_failed:seen[2m15s]))

      # The number of failures, or 0.5 if the job is an hour behind its schedule: the scheduler does not run, or a replication hangs. The
      # first one copies whole disks, and gets a day.
      # It is over with a successful replication, or if its node answers and no node has the job.
      - alert: ReplicationFailed
        expr: |-
          max by (cluster, id) ((quorate:replication_failed:seen and present_over_time(quorate:replication_failed:seen[2m15s])
          or 0 * ((last_over_time(quorate:replication_failed:lasting[2h]) or last_over_time(quorate:replication_failed:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 30m # Proxmox VE retries after 5, 10 and 15 minutes; by then the other node has rebooted
        labels:
          severity: warning
          subject: backups
        annotations:
          description: The job {{ if gt $value 1.0 }}failed {{ $value }} times in a row{{ else if eq $value 1.0 }}failed in its last run{{ else if $value }}is more than an hour behind its schedule{{ else }}has not succeeded again{{ end }}, so the copy of the guest on the other node gets older. If the node of the guest fails, all newer data is lost.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ReplicationFailed.md
          summary: Replication job {{ $labels.id }} {{- with printf "pve_replication_info{cluster=%q, id=%q, job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.id | query }}{{ with first . }} of {{ .Labels.guest | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with printf "pve_guest_info{cluster=%q, id=%q, name!~'|(VM |CT)[1-9][0-9][0-9]+', job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") .Labels.guest | query }} ({{ . | first | label "name" }}){{ end }} to {{ .Labels.target | reReplaceAll "^node/" "" }}{{ end }}{{ end }} fails{{ with $labels.cluster }} ({{ . }}){{ end }}

  - name: quorate-storages
    interval: 15s
    rules:
      # 1 if a storage is available on a node, 0 if not. Absent if the node is offline, or reports nothing.
      - record: quorate:storage_up
        expr: |-
          max by (cluster, node, storage) (max by (cluster, job, instance, id) (pve_up{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"}) * on (cluster, job, instance, id) group_right () pve_storage_info{job=~"proxmox|ceph|quorate-ceph"}
            unless on (cluster, instance, node) label_replace(pve_up{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} == 0, "node", "$1", "id", "node/(.+)") unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          ))

      # Each storage on each node: 1 if it is shared, else 0. Proxmox VE does not list disabled storages.
      - record: quorate:storage_listed
        expr: |-
          max by (cluster, node, storage, plugintype, content) ((max by (cluster, job, instance, id) (pve_storage_shared{job=~"proxmox|ceph|quorate-ceph"}) * on (cluster, job, instance, id) group_right () pve_storage_info{job=~"proxmox|ceph|quorate-ceph"} or 0 * pve_storage_info{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or (pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1) and on (cluster) pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 1
          ))

      # Storages that are not known to be available on a node, also because the node is offline or reports nothing.
      - record: quorate:storage_not_up
        expr: group by (cluster, node, storage) (quorate:storage_listed) unless quorate:storage_up == 1

      # Storages without an answer, on nodes that are online. If Ceph does not answer most nodes or this node, its own alerts fire.
      # The hour bridges a failure of the exporter. A storage that hangs has no status, so the exporter of the node names it.
      # While a shared volume group hangs, Proxmox VE 9.3 reports the node's local ones as inactive too.
      - record: quorate:storage_away
        expr: |-
          (quorate:storage_up == 0) + 1
          unless on (cluster, node, storage) (
            quorate:storage_listed{plugintype=~"rbd|cephfs"} and on (cluster) avg by (cluster) (quorate_source_up{source="ceph", job=~".+"}) < 0.5
            or quorate:storage_listed{plugintype=~"rbd|cephfs"}
            and on (cluster, node) (quorate:instance_node and on (cluster, instance) last_over_time(quorate_source_up{source="ceph", job=~".+"}[1h]) == 0)
            or quorate:storage_listed{plugintype=~"lvm|lvmthin"} == 0
            and on (cluster, node) quorate:storage_listed{plugintype=~"lvm|lvmthin"} == 1
            unless on (cluster, node) (quorate:storage_listed{plugintype=~"lvm|lvmthin"} and on (cluster, node, storage) quorate:storage_up == 1)
          )
          or group by (cluster, node, storage) (quorate_storage_probably_hangs{job=~"proxmox|ceph|quorate-ceph"})

      # Storages that were away, and are not known to be available.
      - record: quorate:storage_missed
        expr: |-
          (last_over_time(quorate:storage_away[2h]) or last_over_time(quorate:storage_away:last_7d[2h])) and quorate:storage_not_up
          or (last_over_time(quorate:storage_away[2h]) or last_over_time(quorate:storage_away:last_7d[2h])) and on (cluster, node) (quorate:instance_node unless on (cluster, node) (quorate:storage_listed) unless on (cluster) quorate:node_up)

      # Storages that are not back on all nodes. A node that is offline does not count if the storage is shared and works on another.
      - record: quorate:storage_not_back
        expr: |-
          group by (cluster, storage) (
            quorate:storage_missed
            unless on (cluster, node, storage) (
              quorate:storage_missed
              and on (cluster, node) (quorate:node_up == 0)
              and on (cluster, storage) (quorate:storage_listed == 1 and on (cluster, node, storage) quorate:storage_up == 1)
            )
          )

      - record: quorate:storage_needed_away
        expr: quorate:storage_away and quorate:storage_needed unless on (cluster, node) quorate:node_up == 0

      # The number of nodes if there are several, and 0 if there is none.
      - record: quorate:storage_needed_away:spread
        expr: |-
          count by (cluster, storage) (quorate:storage_needed_away) > 1
          or 0 * group by (cluster, storage) (quorate:storage_listed) unless on (cluster, storage) quorate:storage_needed_away
          and on (cluster, storage) (last_over_time(quorate:storage_needed_away[2h]) or last_over_time(quorate:storage_needed_away:last_7d[2h]))

      # The fault that GuestStorageLost reports.
      - record: quorate:storage_needed_away:seen
        expr: |-
          quorate:storage_needed_away unless on (cluster, storage) (last_over_time(quorate:storage_needed_away:spread[2h]) or last_over_time(quorate:storage_needed_away:spread:last_7d[2h])) > 0
          or count by (cluster, storage) (quorate:storage_needed_away) and (last_over_time(quorate:storage_needed_away:spread[2h]) or last_over_time(quorate:storage_needed_away:spread:last_7d[2h])) > 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, GuestStorageLost reads the last value.
      - record: quorate:storage_needed_away:lasting
        expr: |-
          group without () (quorate:storage_needed_away:seen and present_over_time(quorate:storage_needed_away:seen[45s])) and quorate:storage_needed_away:seen offset 1m30s and quorate:storage_needed_away:seen offset 3m
          or 0 * (
            ((last_over_time(quorate:storage_needed_away:lasting[2h]) or last_over_time(quorate:storage_needed_away:lasting:last_7d[2h])) > 0) and on (cluster) quorate:storage_listed unless (quorate:storage_missed or quorate:storage_not_back)
          ) unless (quorate:storage_needed_away:seen and present_over_time(quorate:storage_needed_away:seen[45s]))

      # The labels are as for StorageUnavailable. Stopping the guests does not end the alert.
      - alert: GuestStorageLost
        expr: |-
          (quorate:storage_needed_away:seen and present_over_time(quorate:storage_needed_away:seen[45s])
          or ((last_over_time(quorate:storage_needed_away:lasting[2h]) or last_over_time(quorate:storage_needed_away:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}) unless (quorate:storage_up == 1
          or group by (cluster, storage) (quorate:storage_up == 1)
          unless on (cluster, storage) (quorate:storage_missed unless quorate:storage_up == 1))
        for: 3m # guests report hung tasks after 2 minutes, and pvestatd needs up to a minute to see that a storage is back
        labels:
          severity: critical
          subject: backups
        annotations:
          description: 'Storage {{ $labels.storage }} {{ if printf "quorate_storage_probably_hangs{cluster=%q, storage=%q, job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") $labels.storage | query }}probably hangs: pvestatd has stopped reporting. {{- else }}is not available on {{ or $labels.node "several nodes" }}.{{ end }} {{- $in := printf "cluster=%q, storage=%q" (or $labels.cluster "") $labels.storage }} {{- with $labels.node }}{{ $in = printf "%s, node=%q" $in . }}{{ end }} {{- with printf "quorate:guest_storage_not_up{%s}" $in | query | sortByLabel "id" }} {{ if printf "quorate_storage_probably_hangs{cluster=%q, storage=%q, job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") $labels.storage | query }}If so, {{ end }}{{ len . }} {{ if eq (len .) 1 }}guest with disks there hangs or gets{{ else }}guests with disks there hang or get{{ end }} I/O errors: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ $g.Labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $g.Labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}. {{- else }} {{ if printf "quorate_storage_probably_hangs{cluster=%q, storage=%q, job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") $labels.storage | query }}If so, guests{{ else }}Guests{{ end }} with disks there hang or get I/O errors.{{ end }}{{ if printf "quorate_storage_probably_hangs{cluster=%q, storage=%q, job=~''proxmox|ceph|quorate-ceph''}" (or $labels.cluster "") $labels.storage | query }} If such a guest still works, look for another storage that hangs, such as one for backups.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStorageLost.md
          summary: Guests{{ with $labels.node }} on {{ . }}{{ end }} have {{ if printf "quorate_storage_probably_hangs{cluster=%q, storage=%q, job=~'proxmox|ceph|quorate-ceph'}" (or $labels.cluster "") $labels.storage | query }}probably {{ end }}lost their storage {{ $labels.storage }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The number of nodes if there are several, and 0 if there is none.
      - record: quorate:storage_away:spread
        expr: |-
          count by (cluster, storage) (quorate:storage_away) > 1
          or 0 * group by (cluster, storage) (quorate:storage_listed) unless on (cluster, storage) quorate:storage_away
          and on (cluster, storage) (last_over_time(quorate:storage_away[2h]) or last_over_time(quorate:storage_away:last_7d[2h]))

      # The fault that StorageUnavailable reports.
      - record: quorate:storage_away:seen
        expr: |-
          quorate:storage_away unless on (cluster, storage) (last_over_time(quorate:storage_away:spread[2h]) or last_over_time(quorate:storage_away:spread:last_7d[2h])) > 0
          or count by (cluster, storage) (quorate:storage_away) and (last_over_time(quorate:storage_away:spread[2h]) or last_over_time(quorate:storage_away:spread:last_7d[2h])) > 0

      # Above 0 once the fault has lasted, and 0 at its end. Without data, StorageUnavailable reads the last value.
      - record: quorate:storage_away:lasting
        expr: |-
          group without () (quorate:storage_away:seen and present_over_time(quorate:storage_away:seen[45s])) and quorate:storage_away:seen offset 7m30s and quorate:storage_away:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:storage_away:lasting[2h]) or last_over_time(quorate:storage_away:lasting:last_7d[2h])) > 0) and on (cluster) quorate:storage_listed unless (quorate:storage_missed or quorate:storage_not_back)
          ) unless (quorate:storage_away:seen and present_over_time(quorate:storage_away:seen[45s]))

      # It has the label node if only one node is affected. If the fault spreads, that alert stays, and one without the label is added.
      # If it shrinks, no new alert begins.
      - alert: StorageUnavailable
        expr: |-
          (quorate:storage_away:seen and present_over_time(quorate:storage_away:seen[45s])
          or 0 * ((last_over_time(quorate:storage_away:lasting[2h]) or last_over_time(quorate:storage_away:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}) unless (quorate:storage_up == 1
          or group by (cluster, storage) (quorate:storage_up == 1)
          unless on (cluster, storage) (quorate:storage_missed unless quorate:storage_up == 1))
        for: 15m # longer than a file server or a backup server takes to reboot
        labels:
          severity: warning
          subject: backups
        annotations:
          description: '{{ with $labels.node }}{{ . }} has{{ else }}{{ if gt $value 1.0 }}{{ $value }} nodes{{ else }}Nodes{{ end }} have{{ end }} no access to storage {{ $labels.storage }} {{- if not $labels.node }} {{- $away := printf "group by (node) (quorate:storage_away{cluster=%q, storage=%q})" (or $labels.cluster "") $labels.storage }} {{- with $away | query | sortByLabel "node" }}: {{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }}{{ if $i }}, {{ end }}{{ .Labels.node }}{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " and %d more" }}{{ end }}{{ end }}{{ end }} {{- end }}. Guests with disks there may hang, and backups to it fail.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageUnavailable.md
          summary: Storage {{ $labels.storage }} is not available{{ with $labels.node }} on {{ . }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

  # Which guest needs which storage changes seldom.
  - name: quorate-storage-guests
    interval: 1m
    rules:
      # The guests that ran when their status was last known, with each storage of their disks. If no exporter reports the disks of any guest,
      # they count as on Ceph.
      - record: quorate:guest_disk
        expr: |-
          group by (cluster, id, storage) (quorate_guest_storage_info{job=~"proxmox|ceph|quorate-ceph"})
          * on (cluster, id) group_left (node, name) topk by (cluster, id) (1, quorate:guest_ran)
          or quorate:guest_ran * on (cluster, node) group_left (storage) topk by (cluster, node) (1,
            group by (cluster, node, storage) (quorate:storage_listed{plugintype="rbd"}) unless on (cluster) quorate_guest_storage_info{job=~"proxmox|ceph|quorate-ceph"}
          )

      # Those of them whose storage is not known to be available on their node, for the texts of alerts.
      - record: quorate:guest_storage_not_up
        expr: |-
          group by (cluster, id, name, node, storage) (quorate:guest_disk and on (cluster, node, storage) quorate:storage_not_up)
          unless on (cluster, node) quorate:node_up == 0

      - record: quorate:storage_needed
        expr: group by (cluster, node, storage) (quorate:guest_disk)

  - name: quorate-storage-space
    interval: 1m
    rules:
      # The node's exporter leaves out the reserve of ext4. An exporter that fails must end no alert, so its last value counts
      # until Proxmox VE shows 10% less, which is more than the reserve.
      - record: quorate:root_used_by_node:ratio
        expr: max by (cluster, node) (quorate_root_used_ratio{job=~"proxmox|ceph|quorate-ceph"})

      # Used share of the file systems and storages for disks of guests or for backups. A shared storage has one series, without
      # the label node. The root file system has the storage "/", and a directory on it is left out. LVM without thin
      # provisioning is left out too: a volume group can be allocated completely on purpose. The pools of the cluster's own
      # Ceph have their own alerts. A Ceph storage that is much fuller than all of them is on another Ceph cluster.
      # The selectors list the content types that do not count, so that one of a later release does.
      - record: quorate:storage_used:ratio
        expr: |-
          max by (cluster, node, storage) (
            max by (cluster, id) (pve_disk_usage_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"} / (pve_disk_size_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"} > 0))
            * on (cluster, id) group_left (node, storage)
            (
              (
                max by (cluster, id, storage) (
                  pve_storage_info{content!~"((iso|vztmpl|snippets|import|none),?)*", plugintype!="lvm", job=~"proxmox|ceph|quorate-ceph"}
                  and on (cluster, instance, id) (pve_storage_shared{job=~"proxmox|ceph|quorate-ceph"} == 1)
                )
                or on (cluster, id)
                max by (cluster, id, node, storage) (pve_storage_info{content!~"((iso|vztmpl|snippets|import|none),?)*", plugintype!="lvm", job=~"proxmox|ceph|quorate-ceph"})
              )
              unless on (cluster, id)
              (
                (pve_disk_usage_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"} and on (cluster, instance, id) pve_storage_info{plugintype=~"rbd|cephfs", job=~"proxmox|ceph|quorate-ceph"})
                / (pve_disk_size_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"} > 0)
                < on (cluster) group_left ()
                (max by (cluster) ((ceph_pool_percent_used{job=~".+"} unless (ceph_pool_percent_used{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) quorate_source_up{job!~"proxmox|ceph|quorate-ceph"}))) + 0.1)
              )
              unless on (cluster, id)
              (
                max by (cluster, id, node) (pve_disk_size_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"} * on (cluster, instance, id) group_left (node) pve_storage_info{plugintype="dir", job=~"proxmox|ceph|quorate-ceph"})
                == on (cluster, node) group_left ()
                max by (cluster, node) (label_replace(pve_disk_size_bytes{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"}, "node", "$1", "id", "node/(.+)"))
              )
            )
          )
          or
          label_replace(
            (quorate:root_used_by_node:ratio or (last_over_time(quorate:root_used_by_node:ratio[2h]) or last_over_time(quorate:root_used_by_node:ratio:last_7d[2h])) < max by (cluster, node) (
            label_replace(pve_disk_usage_bytes{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} / (pve_disk_size_bytes{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} > 0), "node", "$1", "id", "node/(.+)")
          ) + 0.1)
            > max by (cluster, node) (
            label_replace(pve_disk_usage_bytes{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} / (pve_disk_size_bytes{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} > 0), "node", "$1", "id", "node/(.+)")
          ) or max by (cluster, node) (
            label_replace(pve_disk_usage_bytes{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} / (pve_disk_size_bytes{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} > 0), "node", "$1", "id", "node/(.+)")
          ),
            "storage", "/", "", ""
          )

      # Storages and root file systems that exist, but whose use is unknown: they are not available, or their node reports nothing. The
      # series without a node is for shared storages.
      - record: quorate:storage_unmeasured
        expr: |-
          (
            group by (cluster, node, storage) (pve_storage_info{job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, id) (pve_disk_usage_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"} and pve_disk_size_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"} > 0))
            or group by (cluster, storage) (pve_storage_info{job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, id) (pve_disk_usage_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"} and pve_disk_size_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"} > 0))
            or label_replace(group by (cluster, node) (label_replace(pve_node_info{job=~"proxmox|ceph|quorate-ceph"}, "node", "$1", "id", "node/(.+)")), "storage", "/", "", "")
          )
          unless quorate:storage_used:ratio

      - record: quorate:storages_unlisted
        expr: (quorate:instance_node unless on (cluster, node) (quorate:storage_used:ratio or quorate:storage_unmeasured) unless on (cluster) quorate:node_up)

      # Proxmox VE shows the last values of a lost node for 5 minutes. Only its own exporter has new ones.
      - record: quorate:storages_outdated
        expr: quorate:node_up == 0 unless on (cluster, node) (quorate:instance_node and on (cluster, instance) quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 1)

      # The fault that StorageFull reports.
      - record: quorate:storage_full:seen
        expr: |-
          quorate:storage_used:ratio > 0.98
          and on (cluster, storage) (quorate:storage_used:ratio{storage="/"} or quorate:storage_listed{content!~"((backup|iso|vztmpl|snippets|import|none),?)*"})
          unless on (cluster, node) quorate:storages_outdated

      # Above 0 once the fault has lasted, and 0 at its end. Without data, StorageFull reads the last value.
      - record: quorate:storage_full:lasting
        expr: |-
          group without () (quorate:storage_full:seen and present_over_time(quorate:storage_full:seen[2m15s])) and quorate:storage_full:seen offset 2m30s and quorate:storage_full:seen offset 5m
          or 0 * (
            ((last_over_time(quorate:storage_full:lasting[2h]) or last_over_time(quorate:storage_full:lasting:last_7d[2h])) > 0) and on (cluster) (quorate:storage_used:ratio or quorate:storage_unmeasured)
          unless (quorate:storage_used:ratio > 0.98 or quorate:storage_unmeasured)
          unless on (cluster, node) quorate:storages_unlisted unless on (cluster, node) quorate:storages_outdated
          ) unless (quorate:storage_full:seen and present_over_time(quorate:storage_full:seen[2m15s]))

      # Only storages for disks of guests, and root file systems. If a storage for backups is full, StorageNearFull fires.
      # A restarted Prometheus still finds the old record of the fault at first, so the current value counts first.
      - alert: StorageFull
        expr: |-
          (quorate:storage_full:seen and present_over_time(quorate:storage_full:seen[2m15s])
          or 0 * ((last_over_time(quorate:storage_full:lasting[2h]) or last_over_time(quorate:storage_full:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}) unless (quorate:storage_used:ratio <= 0.98 unless on (cluster, node) quorate:storages_outdated)
        for: 5m # a disk that is being moved or deleted needs space in both places for a moment
        labels:
          severity: critical
          subject: backups
        annotations:
          description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}{{ if eq $labels.storage "/" }}Without free space, services of the node fail.{{ else }}Guests with disks there stop when no space is left, and can lose data.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageFull.md
          summary: '{{ if eq $labels.storage "/" }}The root file system{{ else }}Storage {{ $labels.storage }}{{ end }}{{ with $labels.node }} of {{ . }}{{ end }} is full{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that StorageNearFull reports.
      - record: quorate:storage_near_full:seen
        expr: quorate:storage_used:ratio > 0.9

      # Above 0 once the fault has lasted, and 0 at its end. Without data, StorageNearFull reads the last value.
      - record: quorate:storage_near_full:lasting
        expr: |-
          group without () (quorate:storage_near_full:seen and present_over_time(quorate:storage_near_full:seen[2m15s])) and quorate:storage_near_full:seen offset 3h and quorate:storage_near_full:seen offset 6h
          or 0 * (
            ((last_over_time(quorate:storage_near_full:lasting[2h]) or last_over_time(quorate:storage_near_full:lasting:last_7d[2h])) > 0) and on (cluster) (quorate:storage_used:ratio or quorate:storage_unmeasured)
          unless (quorate:storage_used:ratio > 0.9 or quorate:storage_unmeasured)
          unless on (cluster, node) quorate:storages_unlisted
          ) unless (quorate:storage_near_full:seen and present_over_time(quorate:storage_near_full:seen[2m15s]))

      - alert: StorageNearFull
        expr: |-
          quorate:storage_near_full:seen and present_over_time(quorate:storage_near_full:seen[2m15s])
          or 0 * ((last_over_time(quorate:storage_near_full:lasting[2h]) or last_over_time(quorate:storage_near_full:lasting:last_7d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 6h # longer than the backups of a night, after which old ones are removed
        labels:
          severity: warning
          subject: backups
        annotations:
          description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}If the rest is used up, {{ if eq $labels.storage "/" }}services of the node fail{{ else }}guests with disks there stop, and backups to it fail{{ end }}.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageNearFull.md
          summary: '{{ if eq $labels.storage "/" }}The root file system{{ else }}Storage {{ $labels.storage }}{{ end }}{{ with $labels.node }} of {{ . }}{{ end }} is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # Storages in one ZFS pool share their free space: if one grows, the size of the others shrinks. A root file system has no series.
      - record: quorate:storage_free:bytes
        expr: |-
          (1 - quorate:storage_used:ratio) * (
            max by (cluster, node, storage) (pve_storage_info{job=~"proxmox|ceph|quorate-ceph"} * on (cluster, id) group_left () max by (cluster, id) (pve_disk_size_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"})) or max by (cluster, storage) (pve_storage_info{job=~"proxmox|ceph|quorate-ceph"} * on (cluster, id) group_left () max by (cluster, id) (pve_disk_size_bytes{id=~"storage/.+", job=~"proxmox|ceph|quorate-ceph"}))
          )

      # The time until the storage is full. It is calculated from the smaller loss of free space of the last two days, so a disk that was
      # moved to the storage once does not count. Without the free bytes, the used share stands for them.
      - record: quorate:storage_full:seconds
        expr: |-
          86400 * quorate:storage_free:bytes
          / (
            (
              (quorate:storage_free:bytes offset 1d - quorate:storage_free:bytes)
              < (quorate:storage_free:bytes offset 2d - quorate:storage_free:bytes offset 1d)
              or (quorate:storage_free:bytes offset 2d - quorate:storage_free:bytes offset 1d)
            ) > 0
          )
          or
          86400 * (1 - quorate:storage_used:ratio)
          / (
            (
              (quorate:storage_used:ratio - quorate:storage_used:ratio offset 1d)
              < (quorate:storage_used:ratio offset 1d - quorate:storage_used:ratio offset 2d)
              or (quorate:storage_used:ratio offset 1d - quorate:storage_used:ratio offset 2d)
            ) > 0
          )

      # The fault that StorageGrowth reports.
      - record: quorate:storage_growth:seen
        expr: quorate:storage_full:seconds < 4 * 86400 unless quorate:storage_used:ratio > 0.9

      # Above 0 once the fault has lasted, and 0 at its end. Without data, StorageGrowth reads the last value.
      - record: quorate:storage_growth:lasting
        expr: |-
          group without () (quorate:storage_growth:seen and present_over_time(quorate:storage_growth:seen[2m15s])) and quorate:storage_growth:seen offset 1h30m and quorate:storage_growth:seen offset 3h
          or 0 * (
            ((last_over_time(quorate:storage_growth:lasting[2h]) or last_over_time(quorate:storage_growth:lasting:last_30d[2h])) > 0) and on (cluster) (quorate:storage_used:ratio or quorate:storage_unmeasured)
          unless (quorate:storage_used:ratio > 0.9 or quorate:storage_unmeasured)
          unless on (cluster, node) quorate:storages_unlisted
          ) unless (quorate:storage_growth:seen and present_over_time(quorate:storage_growth:seen[2m15s]))

      # If the storage becomes nearly full, the alert goes on.
      - alert: StorageGrowth
        expr: |-
          quorate:storage_growth:seen and present_over_time(quorate:storage_growth:seen[2m15s])
          or 0 * ((last_over_time(quorate:storage_growth:lasting[2h]) or last_over_time(quorate:storage_growth:lasting:last_30d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 3h # longer than a backup takes, after which old ones are removed
        labels:
          severity: warning
          subject: backups
        annotations:
          description: Its free space has shrunk for two days.{{ with $value }} At this rate it is full in {{ . | humanizeDuration }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageGrowth.md
          summary: '{{ if eq $labels.storage "/" }}The root file system{{ else }}Storage {{ $labels.storage }}{{ end }}{{ with $labels.node }} of {{ . }}{{ end }} fills up{{ with $labels.cluster }} ({{ . }}){{ end }}'

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-backups-last-known
    interval: 4m
    rules:
      - record: quorate:backup_failed:last_7d
        expr: last_over_time(quorate:backup_failed[6d22h])

      - record: quorate:guest_not_backed_up:lasting:last_7d
        expr: last_over_time(quorate:guest_not_backed_up:lasting[6d22h])

      - record: quorate:guest_backup_old:lasting:last_7d
        expr: last_over_time(quorate:guest_backup_old:lasting[6d22h])

      - record: quorate:cluster_backup_age:seconds:last_30d
        expr: last_over_time(quorate:cluster_backup_age:seconds[29d22h])

      - record: quorate:replication_failed:lasting:last_7d
        expr: last_over_time(quorate:replication_failed:lasting[6d22h])

      - record: quorate:storage_away:last_7d
        expr: last_over_time(quorate:storage_away[6d22h])

      - record: quorate:storage_needed_away:last_7d
        expr: last_over_time(quorate:storage_needed_away[6d22h])

      - record: quorate:storage_needed_away:spread:last_7d
        expr: last_over_time(quorate:storage_needed_away:spread[6d22h])

      - record: quorate:storage_needed_away:lasting:last_7d
        expr: last_over_time(quorate:storage_needed_away:lasting[6d22h])

      - record: quorate:storage_away:spread:last_7d
        expr: last_over_time(quorate:storage_away:spread[6d22h])

      - record: quorate:storage_away:lasting:last_7d
        expr: last_over_time(quorate:storage_away:lasting[6d22h])

      - record: quorate:root_used_by_node:ratio:last_7d
        expr: last_over_time(quorate:root_used_by_node:ratio[6d22h])

      - record: quorate:storage_full:lasting:last_7d
        expr: last_over_time(quorate:storage_full:lasting[6d22h])

      - record: quorate:storage_near_full:lasting:last_7d
        expr: last_over_time(quorate:storage_near_full:lasting[6d22h])

      - record: quorate:storage_growth:lasting:last_30d
        expr: last_over_time(quorate:storage_growth:lasting[29d22h])
