# Storages, backups and storage replication. The data comes from the task logs of the nodes and from the API of Proxmox VE.
macros:
  # The size of each storage on each node.
  - name: storage_sizes
    text: pve_storage_info * on (cluster, id) group_left () max by (cluster, id) (pve_disk_size_bytes{id=~"storage/.+"})

  # The dot gets the other nodes to which the backup jobs of the guest are limited. The caller adds {{ else }} or {{ end }}.
  - name: with_other_job_nodes
    text: >-
      {{ with printf "group by (job_node) (quorate_guest_backup_job_elsewhere_info{cluster=%q, id=%q})" (or $labels.cluster "") $labels.id | query | sortByLabel "job_node" }}

  # Proxmox VE counts the blocks that ext4 reserves for root as free, so it shows about 95% when other users cannot write.
  - name: root_used_by_api
    text: |
      max by (cluster, node) (
        label_replace(pve_disk_usage_bytes{id=~"node/.+"} / (pve_disk_size_bytes{id=~"node/.+"} > 0), "node", "$1", "id", "node/(.+)")
      )

  - name: without_numbers
    text: pve_storage_info unless on (cluster, id) (pve_disk_usage_bytes{id=~"storage/.+"} and pve_disk_size_bytes{id=~"storage/.+"} > 0)

  # The storages that an alert holds, and that are now used to at most this share, or were removed.
  - name: storage_has_room
    parameters: [SHARE]
    text: |
      $held() and on (cluster) (quorate:storage_used:ratio or quorate:storage_unmeasured)
      unless (quorate:storage_used:ratio > SHARE or quorate:storage_unmeasured)
      unless on (cluster, node) quorate:storages_unlisted

  # The storages that work on a node, and without the label node those that work again on all nodes. The alerts leave them out, because
  # a restarted Prometheus finds the old records of a fault for 5 minutes, and the repair is often a reboot.
  - name: working_storages
    text: |
      quorate:storage_up == 1
      or group by (cluster, storage) (quorate:storage_up == 1)
      unless on (cluster, storage) (quorate:storage_missed unless quorate:storage_up == 1)

  # The caller adds {{ else }} or {{ end }}.
  - name: if_storage_hangs
    text: >-
      {{ if printf "quorate_storage_probably_hangs{cluster=%q, storage=%q}" (or $labels.cluster "") $labels.storage | query }}

  - name: storage
    text: '{{ if eq $labels.storage "/" }}The root file system{{ else }}Storage {{ $labels.storage }}{{ end }}{{ with $labels.node }} of {{ . }}{{ end }}'

groups:
  - name: quorate-backups
    interval: 1m
    rules:
      # The guests with their names, for the text.
      - record: quorate:backup_failed:guest
        expr: |
          group by (cluster, node, id, name, storage) (
            quorate_guest_backup_failed * on (cluster, id) group_left (name) topk by (cluster, id) (1, quorate:guest_listed)
            or on (cluster, id) quorate_guest_backup_failed
          )

      - alert: BackupFailed
        fault: max by (cluster, instance, node) (quorate_node_backup_failed)
        recorded_as: quorate:backup_failed
        steady: true
        hold: 7d
        while: on (cluster, instance) up
        expr: max by (cluster, node) (quorate:backup_failed > 0 or $firing())
        for: 0s # the task has ended with an error
        severity: warning
        about: [node]
        short: A backup failed
        title: >-
          A backup on node {{ $labels.node }} failed
          {{- $all := printf "group by (id, name) (quorate:backup_failed:guest{cluster=%q, node=%q})" (or $labels.cluster "") $labels.node | query }}
          {{- with sortByLabel "id" $all }} for $guests(){{ end }}
        end: node {{ $labels.node }} no longer reports a failed backup
        description: >-
          {{ with printf "quorate:backup_failed:guest{cluster=%q, node=%q}" (or $labels.cluster "") $labels.node | query | sortByLabel "storage" | sortByLabel "id" -}}
          $counted(backup has, backups have) not succeeded since then: $list($guest($g.Labels){{ with $g.Labels.storage }} to {{ . }}{{ end }}).
          {{- else }}Some guests of {{ $labels.node }} may have no new backup.{{ end }}

  # Each exporter knows the backup tasks of its own node, and the schedules of its own guests. A node can be off, and Proxmox VE
  # removes old task logs. So a series :gone has the last value of one that has just ended, and counts for 30 days. It has few samples.
  - name: quorate-backup-ages
    interval: 1m
    rules:
      - record: quorate:guest_exists
        expr: group by (cluster, id) (present_over_time(quorate:guest_listed[10m]))

      - record: quorate:guest_backup_jobs:gone
        expr: |
          max by (cluster, id) (
            last_over_time(quorate_guest_backup_jobs[10m]) unless quorate_guest_backup_jobs
          )

      - record: quorate:guest_backup_jobs:max
        expr: |
          max by (cluster, id) (quorate_guest_backup_jobs)
          or last_over_time(quorate:guest_backup_jobs:gone[30d]) and on (cluster, id) quorate:guest_exists

      - record: quorate:guest_created_timestamp_seconds:gone
        expr: |
          max by (cluster, id) (
            label_replace(
              last_over_time(quorate_guest_replaced_timestamp_seconds[10m]) unless quorate_guest_replaced_timestamp_seconds,
              "from", "task", "", ""
            )
            or last_over_time(quorate_guest_created_timestamp_seconds[10m]) unless quorate_guest_created_timestamp_seconds
          )

      # VMIDs are used again. A backup from before this time is of another guest.
      - record: quorate:guest_created_timestamp_seconds:max
        expr: |
          max by (cluster, id) (
            label_replace(quorate_guest_replaced_timestamp_seconds, "from", "task", "", "")
            or quorate_guest_created_timestamp_seconds
            or max_over_time(quorate:guest_created_timestamp_seconds:gone[30d]) and on (cluster, id) quorate:guest_exists
          )

      - record: quorate:guest_backup_timestamp_seconds:gone
        expr: |
          max by (cluster, id) (
            last_over_time(quorate_guest_backup_timestamp_seconds[10m]) unless quorate_guest_backup_timestamp_seconds
          )

      - record: quorate:guest_backup_timestamp_seconds:any
        expr: |
          max by (cluster, id) (
            quorate_guest_backup_timestamp_seconds
            or max_over_time(quorate:guest_backup_timestamp_seconds:gone[30d]) and on (cluster, id) quorate:guest_exists
          )

      - record: quorate:guest_backup_timestamp_seconds:max
        expr: |
          quorate:guest_backup_timestamp_seconds:any
          unless quorate:guest_backup_timestamp_seconds:any < quorate:guest_created_timestamp_seconds:max

      - record: quorate:guest_backup_storage_timestamp_seconds:gone
        expr: |
          max by (cluster, id, storage) (
            last_over_time(quorate_guest_backup_storage_timestamp_seconds[10m]) unless quorate_guest_backup_storage_timestamp_seconds
          )

      - record: quorate:guest_backup_storage_timestamp_seconds:max
        expr: |
          max by (cluster, id, storage) (
            quorate_guest_backup_storage_timestamp_seconds
            or max_over_time(quorate:guest_backup_storage_timestamp_seconds:gone[30d]) and on (cluster, id) quorate:guest_exists
          )

      # The last backup task for each storage on which the guest should have a backup. If no task names a storage, each counts for all.
      - record: quorate:guest_scheduled_backup_timestamp_seconds:max
        expr: |
          (
            quorate:guest_backup_storage_timestamp_seconds:max
            unless (quorate:guest_backup_storage_timestamp_seconds:max < on (cluster, id) group_left () quorate:guest_created_timestamp_seconds:max)
          )
          or on (cluster, id) (
            0 * max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds)
            + on (cluster, id) group_left () quorate:guest_backup_timestamp_seconds:max
          )

      # Guests that may be off only because of their node: it is offline, or Proxmox VE has no status of them. Rules look back 15
      # minutes, in which the guests start again.
      - record: quorate:guest_status_unknown
        expr: |
          group by (cluster, id) (
            quorate:guest_listed unless on (cluster, id) quorate:guest_up
            or quorate:guest_listed and on (cluster, node) quorate:node_online == 0
          )

      # Without templates and guests that are off: they do not change, so an old backup is enough. Proxmox VE does not list a guest
      # whose jobs are all disabled; such a guest has the value 2.
      - alert: GuestNotBackedUp
        fault: |
          (quorate:not_backed_up == 1 or (quorate:guest_backup_jobs:max == 0) + 2) and on (cluster, id) quorate:guest_up == 1
          unless on (cluster, id) quorate:guest_listed{tags=~"(.*;)?no-backup(;.*)?"}
        recorded_as: quorate:guest_not_backed_up:seen
        healthy: |
          $held() and on (cluster) quorate:not_backed_up and on (cluster) quorate:node_online
          unless on (cluster, id) present_over_time(quorate:guest_status_unknown[15m])
        hold: 7d
        keeps_value: true
        for: 1d # time to add a new guest to a backup job
        severity: warning
        about: [id]
        short: The guest is in no backup job
        title: >-
          Guest $id($labels.id) is in no
          $with_other_job_nodes()backup job for its node{{ else }}{{ if gt $value 1.0 }}enabled {{ end }}backup job{{ end }}
        end: guest $id($labels.id) no longer needs a backup job
        description: >-
          $with_other_job_nodes()The backup job of $id($labels.id) runs only on $list({{ .Labels.job_node }}), and the guest is on another node.
          {{- else }}$id($labels.id) runs, but has not been in
          {{ if gt $value 1.0 }}an enabled{{ else }}a{{ end }} backup job for a day.{{ end }} If its data is lost, you cannot restore it.

      # Guests that a scheduled run has not saved. The value is the age of the last backup task, or 0 if there is none. A guest without
      # any counts only if it was in the job at that run.
      - record: quorate:guest_backup_missed:seconds
        expr: |
          time() - (
            quorate:guest_scheduled_backup_timestamp_seconds:max
            < on (cluster, id, storage) max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds)
          )
          or (
            0 * max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds > quorate_guest_backup_scheduled_timestamp_seconds)
            unless quorate:guest_scheduled_backup_timestamp_seconds:max
            unless (
              max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds)
              < on (cluster, id) group_left () quorate:guest_created_timestamp_seconds:max
            )
          )

      # The guests that the next alert holds, and whose status is known.
      - record: quorate:guest_backup_old:earlier
        expr: |
          $last_known(quorate:guest_backup_old:lasting, 7d) > 0 and on (cluster) quorate:node_online
          unless on (cluster, id) present_over_time(quorate:guest_status_unknown[15m])

      # The second part is for guests whose schedules no exporter reports. It assumes that a backup is missing after two intervals and
      # at least two days. If only one backup is known, it may be weekly.
      - alert: GuestBackupOld
        fault: |
          (
            quorate:guest_backup_missed:seconds
            or (
              time() - quorate:guest_backup_timestamp_seconds:max
              > on (cluster, id)
              (
                clamp_min(2 * max by (cluster, id) (quorate_guest_backup_interval_seconds), 2 * 86400)
                or on (cluster, id)
                quorate:guest_backup_timestamp_seconds:max * 0 + 8 * 86400
              )
              unless on (cluster, id) quorate:guest_backup_jobs:max
            )
          )
          and on (cluster, id) quorate:guest_up == 1
        recorded_as: quorate:guest_backup_old:seen
        # It is over with a new backup, if the guest is off or gone, or if its enabled jobs all use other storages.
        healthy: |
          quorate:guest_backup_old:earlier{storage=""}
          or quorate:guest_backup_old:earlier and (
            quorate:guest_scheduled_backup_timestamp_seconds:max > time() - 86400
            or quorate:guest_scheduled_backup_timestamp_seconds:max >= max by (cluster, id, storage) (quorate_guest_backup_due_timestamp_seconds > 0)
          )
          or quorate:guest_backup_old:earlier unless on (cluster, id) quorate:guest_up == 1
          or quorate:guest_backup_old:earlier and on (cluster, id) quorate_guest_backup_jobs > 0
          unless on (cluster, id, storage) quorate_guest_backup_due_timestamp_seconds
        hold: 7d
        for: 1h # time for a node that has the log of the last backup to reboot
        severity: warning
        about: [id]
        object: [storage]
        short: A backup of the guest is overdue
        title: >-
          The last backup of guest $id($labels.id)
          {{- with $labels.storage }} on {{ . }}{{ end }} is {{ if and $labels.storage (not $value) }}missing or {{ end }}too old
        end: the backup of guest $id($labels.id){{ with $labels.storage }} on {{ . }}{{ end }} is no longer overdue
        description: >-
          {{ if $labels.storage }}A scheduled run of its backup job has not saved
          $id($labels.id) to {{ $labels.storage }}.
          {{- with $value }} The last backup task that did is {{ . | humanizeDuration }} old.{{ end }}
          {{- else }}The last successful backup of $id($labels.id) is
          {{ with $value }}{{ . | humanizeDuration }}{{ else }}more than two days{{ end }}
          old, which is longer than its usual interval.{{ end }}

      # A cluster that has never made such a backup has no such metric, so the alert does not fire there.
      - record: quorate:cluster_backup_age:seconds
        expr: max by (cluster) (time() - quorate_backup_timestamp_seconds)

      - alert: ClusterBackupOld
        expr: $last_known(quorate:cluster_backup_age:seconds, 30d) > $threshold(ClusterBackupOld) * 86400 and on (cluster) up
        for: 1h # after an outage the timer first makes the backup that it missed
        threshold: {value: 2, min: 1, max: 365, meaning: 'age, in days'}
        severity: warning
        short: The configuration backup is old
        title: "The backup of the cluster's configuration is too old"
        end: the backup of the cluster's configuration is no longer overdue
        description: 'The last complete archive of `quorate backup` is at least {{ $value | humanizeDuration }} old. Backups of guests are not affected.'

      # The number of failures, or 0.5 if the job is an hour behind its schedule: the scheduler does not run, or a replication hangs. The
      # first one copies whole disks, and gets a day.
      - alert: ReplicationFailed
        fault: |
          max by (cluster, instance, id) (pve_replication_failed_syncs) >= $threshold(ReplicationFailed)
          or 0.5 * group by (cluster, instance, id) (
            time() - quorate_replication_due_timestamp_seconds > 3600
            unless (pve_replication_last_sync_timestamp_seconds == 0 and time() - pve_replication_last_try_timestamp_seconds < 86400)
          )
        recorded_as: quorate:replication_failed:seen
        # It is over with a successful replication, or if its node answers and no node has the job.
        healthy: |
          $held() and on (cluster, id) max by (cluster, id) (pve_replication_failed_syncs) == 0
          or $held() unless on (cluster, id) present_over_time(pve_replication_failed_syncs[2m])
          and on (cluster, instance)
          quorate_scrape_collector_success{collector="pve-node"} * quorate_scrape_collector_success{collector="pve-node"} offset 2m == 1
        hold: 7d
        while: on (cluster, instance) up
        expr: max by (cluster, id) ($firing())
        for: 30m # Proxmox VE retries after 5, 10 and 15 minutes; by then the other node has rebooted
        threshold: {value: 2, min: 1, max: 100, meaning: 'failed runs in a row'}
        severity: warning
        object: [id]
        short: A replication fails or is late
        title: >-
          Replication job {{ $labels.id }}
          {{- with printf "pve_replication_info{cluster=%q, id=%q}" (or $labels.cluster "") $labels.id | query }}{{ with first . }}
          of $id(.Labels.guest)$name_of(.Labels.guest) to {{ .Labels.target | reReplaceAll "^node/" "" }}{{ end }}{{ end }} fails
        end: replication job {{ $labels.id }} no longer fails
        description: 'The job {{ if gt $value 1.0 }}failed {{ $value }} times in a row{{ else if eq $value 1.0 }}failed in its last run{{ else if $value }}is more than an hour behind its schedule{{ else }}has not succeeded again{{ end }}, so the copy of the guest on the other node gets older. If the node of the guest fails, all newer data is lost.'

  - name: quorate-storages
    interval: 15s
    rules:
      # Storages that are not known to be available on a node, also because the node is offline or reports nothing.
      - record: quorate:storage_not_up
        expr: group by (cluster, node, storage) (quorate:storage_listed) unless quorate:storage_up == 1

      # Storages without an answer, on nodes that are online. If Ceph does not answer most nodes or this node, its own alerts fire.
      # The hour bridges a failure of the exporter. A storage that hangs has no status, so the exporter of the node names it.
      # While a shared volume group hangs, Proxmox VE 9.3 reports the node's local ones as inactive too.
      - record: quorate:storage_away
        expr: |
          (quorate:storage_up == 0) + 1
          unless on (cluster, node, storage) (
            quorate:storage_listed{plugintype=~"rbd|cephfs"} and on (cluster) avg by (cluster) (quorate_source_up{source="ceph"}) < 0.5
            or quorate:storage_listed{plugintype=~"rbd|cephfs"}
            and on (cluster, node) (quorate:instance_node and on (cluster, instance) last_over_time(quorate_source_up{source="ceph"}[1h]) == 0)
            or quorate:storage_listed{plugintype=~"lvm|lvmthin"} == 0
            and on (cluster, node) quorate:storage_listed{plugintype=~"lvm|lvmthin"} == 1
            unless on (cluster, node) (quorate:storage_listed{plugintype=~"lvm|lvmthin"} and on (cluster, node, storage) quorate:storage_up == 1)
          )
          or group by (cluster, node, storage) (quorate_storage_probably_hangs)

      # Storages that were away, and are not known to be available.
      - record: quorate:storage_missed
        expr: |
          $last_known(quorate:storage_away, 7d) and quorate:storage_not_up
          or $last_known(quorate:storage_away, 7d) and on (cluster, node) $unlisted(quorate:storage_listed)

      # Storages that are not back on all nodes. A node that is offline does not count if the storage is shared and works on another.
      - record: quorate:storage_not_back
        expr: |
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
        expr: |
          count by (cluster, storage) (quorate:storage_needed_away) > 1
          or 0 * group by (cluster, storage) (quorate:storage_listed) unless on (cluster, storage) quorate:storage_needed_away
          and on (cluster, storage) $last_known(quorate:storage_needed_away, 7d)

      # The labels are as for StorageUnavailable. Stopping the guests does not end the alert.
      - alert: GuestStorageLost
        fault: |
          quorate:storage_needed_away unless on (cluster, storage) $last_known(quorate:storage_needed_away:spread, 7d) > 0
          or count by (cluster, storage) (quorate:storage_needed_away) and $last_known(quorate:storage_needed_away:spread, 7d) > 0
        recorded_as: quorate:storage_needed_away:seen
        healthy: $held() and on (cluster) quorate:storage_listed unless (quorate:storage_missed or quorate:storage_not_back)
        hold: 7d
        expr: $firing() unless ($working_storages())
        for: 3m # guests report hung tasks after 2 minutes, and pvestatd needs up to a minute to see that a storage is back
        severity: critical
        about: [node]
        object: [storage]
        short: Running guests lost a storage
        title: 'Guests{{ with $labels.node }} on {{ . }}{{ end }} have $if_storage_hangs()probably {{ end }}lost their storage {{ $labels.storage }}'
        end: storage {{ $labels.storage }} is available again{{ with $labels.node }} on {{ . }}{{ end }}, or is no longer used
        description: >-
          Storage {{ $labels.storage }} $if_storage_hangs()probably hangs: pvestatd has stopped reporting.
          {{- else }}is not available on {{ or $labels.node "several nodes" }}.{{ end }}
          {{- $in := printf "cluster=%q, storage=%q" (or $labels.cluster "") $labels.storage }}
          {{- with $labels.node }}{{ $in = printf "%s, node=%q" $in . }}{{ end }}
          {{- with printf "quorate:guest_storage_not_up{%s}" $in | query | sortByLabel "id" }}
          $if_storage_hangs()If so, {{ end }}$counted(guest with disks there hangs or gets, guests with disks there hang or get) I/O errors: $guests().
          {{- else }} $if_storage_hangs()If so, guests{{ else }}Guests{{ end }} with disks there hang or get I/O errors.{{ end }}$if_storage_hangs()
          If such a guest still works, look for another storage that hangs, such as one for backups.{{ end }}

      # The number of nodes if there are several, and 0 if there is none.
      - record: quorate:storage_away:spread
        expr: |
          count by (cluster, storage) (quorate:storage_away) > 1
          or 0 * group by (cluster, storage) (quorate:storage_listed) unless on (cluster, storage) quorate:storage_away
          and on (cluster, storage) $last_known(quorate:storage_away, 7d)

      # It has the label node if only one node is affected. If the fault spreads, that alert stays, and one without the label is added.
      # If it shrinks, no new alert begins.
      - alert: StorageUnavailable
        fault: |
          quorate:storage_away unless on (cluster, storage) $last_known(quorate:storage_away:spread, 7d) > 0
          or count by (cluster, storage) (quorate:storage_away) and $last_known(quorate:storage_away:spread, 7d) > 0
        recorded_as: quorate:storage_away:seen
        healthy: $held() and on (cluster) quorate:storage_listed unless (quorate:storage_missed or quorate:storage_not_back)
        hold: 7d
        expr: $firing() unless ($working_storages())
        for: 15m # longer than a file server or a backup server takes to reboot
        severity: warning
        about: [node]
        object: [storage]
        short: A storage is not available
        title: 'Storage {{ $labels.storage }} is not available{{ with $labels.node }} on {{ . }}{{ end }}'
        end: storage {{ $labels.storage }} is available again{{ with $labels.node }} on {{ . }}{{ end }}, or is no longer used
        description: >-
          {{ with $labels.node }}{{ . }} has{{ else }}{{ if gt $value 1.0 }}{{ $value }} nodes{{ else }}Nodes{{ end }} have{{ end }}
          no access to storage {{ $labels.storage }}
          {{- if not $labels.node }}
          {{- $away := printf "group by (node) (quorate:storage_away{cluster=%q, storage=%q})" (or $labels.cluster "") $labels.storage }}
          {{- with $away | query | sortByLabel "node" }}: $nodes(){{ end }}
          {{- end }}. Guests with disks there may hang, and backups to it fail.

  # Which guest needs which storage changes seldom.
  - name: quorate-storage-guests
    interval: 1m
    rules:
      # The guests that ran when their status was last known, with each storage of their disks. If no exporter reports the disks of any guest,
      # they count as on Ceph.
      - record: quorate:guest_disk
        expr: |
          group by (cluster, id, storage) (quorate_guest_storage_info)
          * on (cluster, id) group_left (node, name) topk by (cluster, id) (1, quorate:guest_ran)
          or quorate:guest_ran * on (cluster, node) group_left (storage) topk by (cluster, node) (1,
            group by (cluster, node, storage) (quorate:storage_listed{plugintype="rbd"}) unless on (cluster) quorate_guest_storage_info
          )

      # Those of them whose storage is not known to be available on their node, for the texts of alerts.
      - record: quorate:guest_storage_not_up
        expr: |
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
        expr: max by (cluster, node) (quorate_root_used_ratio)

      # Used share of the file systems and storages for disks of guests or for backups. A shared storage has one series, without
      # the label node. The root file system has the storage "/", and a directory on it is left out. LVM without thin
      # provisioning is left out too: a volume group can be allocated completely on purpose. The pools of the cluster's own
      # Ceph have their own alerts. A Ceph storage that is much fuller than all of them is on another Ceph cluster.
      # The selectors list the content types that do not count, so that one of a later release does.
      - record: quorate:storage_used:ratio
        expr: |
          max by (cluster, node, storage) (
            max by (cluster, id) (pve_disk_usage_bytes{id=~"storage/.+"} / (pve_disk_size_bytes{id=~"storage/.+"} > 0))
            * on (cluster, id) group_left (node, storage)
            (
              (
                max by (cluster, id, storage) (
                  pve_storage_info{content!~"((iso|vztmpl|snippets|import|none),?)*", plugintype!="lvm"}
                  and on (cluster, instance, id) (pve_storage_shared == 1)
                )
                or on (cluster, id)
                max by (cluster, id, node, storage) (pve_storage_info{content!~"((iso|vztmpl|snippets|import|none),?)*", plugintype!="lvm"})
              )
              unless on (cluster, id)
              (
                (pve_disk_usage_bytes{id=~"storage/.+"} and on (cluster, instance, id) pve_storage_info{plugintype=~"rbd|cephfs"})
                / (pve_disk_size_bytes{id=~"storage/.+"} > 0)
                < on (cluster) group_left ()
                (max by (cluster) (ceph_pool_percent_used) + 0.1)
              )
              unless on (cluster, id)
              (
                max by (cluster, id, node) (pve_disk_size_bytes{id=~"storage/.+"} * on (cluster, instance, id) group_left (node) pve_storage_info{plugintype="dir"})
                == on (cluster, node) group_left ()
                max by (cluster, node) (label_replace(pve_disk_size_bytes{id=~"node/.+"}, "node", "$1", "id", "node/(.+)"))
              )
            )
          )
          or
          label_replace(
            (quorate:root_used_by_node:ratio or $last_known(quorate:root_used_by_node:ratio, 7d) < $root_used_by_api() + 0.1)
            > $root_used_by_api() or $root_used_by_api(),
            "storage", "/", "", ""
          )

      # Storages and root file systems that exist, but whose use is unknown: they are not available, or their node reports nothing. The
      # series without a node is for shared storages.
      - record: quorate:storage_unmeasured
        expr: |
          (
            group by (cluster, node, storage) ($without_numbers())
            or group by (cluster, storage) ($without_numbers())
            or label_replace(group by (cluster, node) ($with_label_node(pve_node_info)), "storage", "/", "", "")
          )
          unless quorate:storage_used:ratio

      - record: quorate:storages_unlisted
        expr: $unlisted(quorate:storage_used:ratio or quorate:storage_unmeasured)

      # Proxmox VE shows the last values of a lost node for 5 minutes. Only its own exporter has new ones.
      - record: quorate:storages_outdated
        expr: quorate:node_up == 0 unless on (cluster, node) (quorate:instance_node and on (cluster, instance) quorate_source_up{source="pve"} == 1)

      # Only storages for disks of guests, and root file systems. If a storage for backups is full, StorageNearFull fires.
      - alert: StorageFull
        fault: |
          quorate:storage_used:ratio > $threshold(StorageFull, quorate:storage_used:ratio)
          and on (cluster, storage) (quorate:storage_used:ratio{storage="/"} or quorate:storage_listed{content!~"((backup|iso|vztmpl|snippets|import|none),?)*"})
          unless on (cluster, node) quorate:storages_outdated
        recorded_as: quorate:storage_full:seen
        healthy: $storage_has_room($threshold(StorageFull, quorate:storage_used:ratio)) unless on (cluster, node) quorate:storages_outdated
        hold: 7d
        # A restarted Prometheus still finds the old record of the fault at first, so the current value counts first.
        expr: $firing() unless (quorate:storage_used:ratio <= $threshold(StorageFull, quorate:storage_used:ratio) unless on (cluster, node) quorate:storages_outdated)
        for: 5m # a disk that is being moved or deleted needs space in both places for a moment
        threshold: {min: 50, max: 99.9, scale: 0.01, meaning: 'used space, in percent'}
        severity: critical
        about: [node]
        object: [storage]
        short: A storage is full
        title: '$storage() is full'
        end: $storage() is no longer full
        description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}{{ if eq $labels.storage "/" }}Without free space, services of the node fail.{{ else }}Guests with disks there stop when no space is left, and can lose data.{{ end }}'

      - alert: StorageNearFull
        fault: quorate:storage_used:ratio > $threshold(StorageNearFull, quorate:storage_used:ratio)
        recorded_as: quorate:storage_near_full:seen
        healthy: $storage_has_room($threshold(StorageNearFull, quorate:storage_used:ratio))
        hold: 7d
        for: 6h # longer than the backups of a night, after which old ones are removed
        threshold: {min: 10, max: 99.9, scale: 0.01, meaning: 'used space, in percent'}
        severity: warning
        about: [node]
        object: [storage]
        short: A storage is nearly full
        title: '$storage() is nearly full'
        end: $storage() is no longer nearly full
        description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}If the rest is used up, {{ if eq $labels.storage "/" }}services of the node fail{{ else }}guests with disks there stop, and backups to it fail{{ end }}.'

      # Storages in one ZFS pool share their free space: if one grows, the size of the others shrinks. A root file system has no series.
      - record: quorate:storage_free:bytes
        expr: |
          (1 - quorate:storage_used:ratio) * (
            max by (cluster, node, storage) ($storage_sizes()) or max by (cluster, storage) ($storage_sizes())
          )

      # The time until the storage is full. It is calculated from the smaller loss of free space of the last two days, so a disk that was
      # moved to the storage once does not count. Without the free bytes, the used share stands for them.
      - record: quorate:storage_full:seconds
        expr: |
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

      - alert: StorageGrowth
        fault: quorate:storage_full:seconds < $threshold(StorageGrowth) * 86400 unless quorate:storage_used:ratio > $threshold(StorageNearFull, quorate:storage_used:ratio)
        recorded_as: quorate:storage_growth:seen
        # If the storage becomes nearly full, the alert goes on.
        healthy: $storage_has_room($threshold(StorageNearFull, quorate:storage_used:ratio))
        hold: 30d
        for: 3h # longer than a backup takes, after which old ones are removed
        threshold: {value: 4, min: 1, max: 365, meaning: 'time until the storage is full, in days'}
        severity: warning
        about: [node]
        object: [storage]
        short: A storage may be full in days
        title: '$storage() fills up'
        end: $storage() no longer fills up
        description: 'Its free space has shrunk for two days.{{ with $value }} At this rate it is full in {{ . | humanizeDuration }}.{{ end }}'
