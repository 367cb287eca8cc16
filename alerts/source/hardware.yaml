# Disks, local pools and temperatures.
macros:
  # The label disk is the serial number, or the device if there is none.
  - name: with_label_disk
    parameters: [SERIES]
    text: label_replace(label_replace(SERIES, "disk", "$1", "device", "(.+)"), "disk", "$1", "serial", "(.+)")

  # The exporter keeps this count for a week, also across a reboot.
  - name: disks_with_io_errors
    text: $with_label_disk(quorate_disk_io_errors > 0)

  - name: disk
    text: Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }}

  # An alert keeps the path that its disk had at the start.
  - name: new_disk_name
    text: >-
      {{ range printf "quorate_disk_info{node=%q,serial=%q,serial!='',path!=%q}" $labels.node $labels.serial $labels.path | query }}
      Its name is now {{ .Labels.path }}.{{ end }}

groups:
  # Seldom, so that a range of weeks is cheap.
  - name: quorate-disk-lists
    interval: 4m
    rules:
      - record: quorate:disk:seen_at
        expr: |
          max by (cluster, instance, node, disk) (
            $with_label_disk(timestamp(quorate_disk_state))
          )

      - record: quorate:disk:last_seen_at
        expr: last_over_time(quorate:disk:seen_at[30d])

  # The exporter reads the disks every 5 minutes. A disk is identified by its serial number, because names such as sda can change at
  # each boot. An alert that fires keeps its labels, or its end would be reported as solved. It ends only with a good value, or when
  # the exporter has forgotten the disk.
  - name: quorate-disks
    interval: 1m
    rules:
      - record: quorate:disk_state
        expr: $with_label_disk(quorate_disk_state)

      # The disks in the last list of each target. After a restart of Prometheus, this group can be evaluated first. An empty list has no
      # series. It shows only as 45 minutes without an error, because the first reading of an exporter may take 40.
      - record: quorate:disk_known
        expr: |
          last_over_time(quorate:disk:last_seen_at[1h])
          == on (cluster, instance) group_left () max by (cluster, instance) (last_over_time(quorate:disk:last_seen_at[1h]))
          and on (cluster, instance) up
          unless on (cluster, instance) (
            sum_over_time(quorate_scrape_collector_success{collector="disk"}[45m:1m]) >= 45
            unless on (cluster, instance) present_over_time(quorate:disk_state[45m])
          )

      # The alerts that fire about known disks. This rule reads ALERTS because only the alert has the name and use that the disk had at
      # its start: the exporter does not have the limits. Each alert checks for a good value itself, so an old value can only delay an end.
      - record: quorate:disk_alert
        expr: |
          group without (alertstate, severity, subject) (
            label_replace(
              label_replace(ALERTS{alertstate="firing", subject="hardware", alertname=~"Disk[A-Z].*"}, "disk", "$1", "device", "(.+)"),
              "disk", "$1", "serial", "(.+)"
            )
          )
          and on (cluster, node, disk) quorate:disk_known

      # The same with only the labels of the alert and the value 0, for alerts whose text has a value.
      - record: quorate:disk_alert:labels
        expr: 0 * group without (disk) (quorate:disk_alert)

      - record: quorate:osd_down_with_disk
        expr: quorate_osd_disk_lost == 1 and on (cluster, node, ceph_daemon) ceph_daemon:ceph_osd_up:max == 0

      # One alert for a disk that does not answer and for one that is gone, because the first often becomes the second. The label pool
      # is for the inhibition of ZFSPoolDegraded. One reading can meet a reset of the bus, or a controller that is not ready after a
      # boot. So it needs a second one, or an OSD that is down.
      - alert: DiskLost
        expr: |
          max without (instance, job, state, disk) (
            quorate:disk_alert{alertname="DiskLost"}
            unless on (cluster, node, disk) quorate:disk_state{state=~"ok|asleep|no_data|virtual"}
            or on (cluster, node, disk)
            label_replace(quorate:disk_state{state=~"unreadable|missing"}, "pool", "$1", "use", "(?:.*ZFS pool|.*md array) ([^,]+).*")
            and on (cluster, node, disk) (quorate:disk_state{state=~"unreadable|missing"} $unless_for_is_changed(offset 5m) or quorate:osd_down_with_disk)
          )
        for: 2m # longer than a reading of the disks or a restart of an OSD, and shorter than CephOSDDown waits
        severity: warning
        about: [node]
        object: [serial|device]
        short: A disk is lost
        title: >-
          $disk() is lost: {{ $labels.path }},
          {{ $labels.model }}{{ with $labels.serial }}, serial {{ . }}{{ end }}
        end: $disk() answers again, or was removed
        description: >-
          {{ $labels.path }} does not answer, or the node no longer has it.
          {{- $down := printf "quorate:osd_down_with_disk{cluster=%q, node=%q, disk=%q}" (or $labels.cluster "") $labels.node (or $labels.serial $labels.device) }}
          {{- with query $down | sortByLabel "ceph_daemon" }}$first_five() {{ .Labels.ceph_daemon }} is down.$rest(" … and %d more."){{ end }}
          If you have removed {{ if query $down }}the disk{{ else }}it{{ end }} on purpose, unmount it and delete its file in
          /var/lib/quorate-exporter/disks on {{ $labels.node }}.

      # The 4 minutes give an OSD time to start when its disk is back.
      - record: quorate:osd_of_lost_disk
        expr: |
          group by (cluster, node, ceph_daemon) (
            last_over_time(quorate_osd_disk_lost[6h]) and on (cluster, node, disk) last_over_time(quorate:disk_alert{alertname="DiskLost"}[4m])
          )

      # If an OSD runs in spite of the alert about its disk, its next failure is news. Its own message is sent within 15 minutes.
      - record: quorate:osd_up_without_disk
        expr: quorate:osd_of_lost_disk and ceph_daemon:ceph_osd_up:max == 1

      - record: quorate:osd_lost_with_disk
        expr: quorate:osd_of_lost_disk unless present_over_time(quorate:osd_up_without_disk[15m])

      # Without the label ceph_daemon, it is about all OSDs of the node.
      - alert: CephOSDDiskLost
        expr: |
          quorate:osd_lost_with_disk
          or count by (cluster, node) (quorate:osd_lost_with_disk)
          unless on (cluster, node) (last_over_time(ceph_daemon:ceph_osd_up:max[1h]) unless on (cluster, ceph_daemon) quorate:osd_lost_with_disk)
        for: 0s # DiskLost has waited
        severity: info
        about: [node]
        ends_by_itself: it sends no message
        short: An OSD lost its disk
        title: '{{ or $labels.ceph_daemon "Each OSD" }} on {{ $labels.node }} has lost its disk'
        description: The alert DiskLost of {{ $labels.node }} names the disk.

      # The range keeps the last scrape of a node that is reset before the next evaluation.
      - alert: RootFileSystemFailed
        fault: max by (cluster, node) (last_over_time(quorate_root_filesystem_failed[2m]))
        recorded_as: quorate:root_filesystem_failed
        steady: true
        hold: 1d
        for: 0s # it does not end by itself
        severity: critical
        about: [node]
        short: A root file system has failed
        title: The root file system of {{ $labels.node }} is read-only or has errors
        end: the root file system of {{ $labels.node }} no longer reports a failure
        description: >-
          Programs on {{ $labels.node }} may not start, and Proxmox VE may be unable to manage its guests. The boot disk may have failed.

      - alert: DiskHealthUnknown
        expr: |
          max without (instance, job, state, disk) (
            quorate:disk_alert{alertname="DiskHealthUnknown"} unless on (cluster, node, disk) quorate:disk_state{state=~"ok|virtual"}
            or on (cluster, node, disk) quorate:disk_state{state="no_data"}
          )
        for: 6h # longer than an installer on a USB stick is plugged in
        severity: warning
        about: [node]
        object: [serial|device]
        short: A disk gives no health data
        title: >-
          $disk() has no health data: {{ $labels.path }},
          {{ $labels.model }}{{ with $labels.serial }}, serial {{ . }}{{ end }}
        end: $disk() has health data, or was removed
        description: >-
          smartctl gets no health data for {{ $labels.path }}, so no alert can announce its failure.

      - record: quorate:disk_failing
        expr: $with_label_disk(quorate_disk_failing)

      - alert: DiskFailing
        expr: |
          max without (instance, job, disk) (
            quorate:disk_alert{alertname="DiskFailing"} unless on (cluster, node, disk) quorate:disk_failing == 0
            or on (cluster, node, disk) quorate:disk_failing == 1
          )
        for: 10m # two readings of the disk
        severity: warning
        about: [node]
        object: [serial|device]
        short: A disk is failing
        title: >-
          $disk() reports a failure: {{ $labels.path }},
          {{ $labels.model }}, serial {{ $labels.serial }}
        end: $disk() no longer reports a failure
        description: >-
          SMART reports that {{ $labels.path }} will fail soon. Replace it.$new_disk_name()

      # The hour bridges a reboot.
      - record: quorate:disk_errors:growth1w
        expr: |
          max by (cluster, node, model, serial, type) (last_over_time(quorate_disk_errors[1h]))
          - last_over_time(quorate:disk_errors:min1w[2h])

      # A few damaged transfers happen when a disk is connected. The first operand has only the labels.
      - alert: DiskErrors
        expr: |
          (
            quorate:disk_alert:labels{alertname="DiskErrors"}
            or on (cluster, node, serial, type) 0 * max without (instance, job) (quorate_disk_errors)
          )
          + on (cluster, node, model, serial, type) group_left ()
          (quorate:disk_errors:growth1w{type="media"} > 0 or quorate:disk_errors:growth1w{type="link"} > 10)
          or on (cluster, node, serial, type)
          (
            quorate:disk_alert:labels{alertname="DiskErrors", type!="io"}
            unless on (cluster, node, serial, type) (quorate:disk_errors:growth1w and on (cluster, node, serial, type) quorate_disk_errors)
          )
          or max without (instance, job, disk) (
            quorate:disk_alert{alertname="DiskErrors", type="io"}
            unless on (cluster, node, disk)
            (quorate:disk_state{state=~"ok|asleep|no_data|virtual"} unless on (cluster, node, disk) $disks_with_io_errors())
            or on (cluster, node, disk) label_replace($disks_with_io_errors(), "type", "io", "", "")
          )
        for: 10m # two readings of the disk; a bad sector can disappear when it is written again
        severity: warning
        about: [node]
        object: [serial|device, type]
        short: A disk has new errors
        title: >-
          $disk() reports errors: {{ $labels.path }},
          {{ $labels.model }}, serial {{ $labels.serial }}
        end: $disk() no longer reports new errors
        description: >-
          {{ if eq $labels.type "io" }}Reads or writes have failed in the last week. The cause is the disk, its cable or its controller.
          {{- else }}New errors{{ with $value }} in the last week: {{ . | printf "%.0f" }}{{ end }}, type {{ $labels.type }}. Type media means bad
          sectors. Type link means damaged transfers, mostly because of a cable.{{ end }}$new_disk_name()

      # A disk with hundreds of bad sectors still reports that it works, and DiskErrors sees only their growth.
      - alert: DiskDamaged
        expr: |
          quorate:disk_alert:labels{alertname="DiskDamaged"}
          unless on (cluster, node, serial)
          (quorate_disk_errors{type="media"} < 50 unless on (cluster, node, serial) (quorate_disk_pending_sectors > 0))
          or on (cluster, node, serial)
          max without (instance, job, type) (quorate_disk_errors{type="media"} >= 50 or quorate_disk_pending_sectors > 0)
        for: 1h # a pending sector disappears when it is written again
        severity: warning
        about: [node]
        object: [serial|device]
        short: A disk is damaged
        title: >-
          $disk() is damaged: {{ $labels.path }},
          {{ $labels.model }}, serial {{ $labels.serial }}
        end: $disk() no longer reports damage
        description: >-
          {{ $labels.path }} has sectors that it cannot read, or has had 50 media errors or more since it was made.$new_disk_name()

      - record: quorate:disk_spare_low
        expr: $with_label_disk(quorate_disk_spare_low)

      - alert: DiskSpareLow
        expr: |
          max without (instance, job, disk) (
            quorate:disk_alert{alertname="DiskSpareLow"} unless on (cluster, node, disk) quorate:disk_spare_low == 0
            or on (cluster, node, disk) quorate:disk_spare_low == 1
          )
        for: 10m # two readings of the disk
        severity: warning
        about: [node]
        object: [serial|device]
        short: A disk has too few spare blocks
        title: >-
          $disk() has too few spare blocks: {{ $labels.path }},
          {{ $labels.model }}, serial {{ $labels.serial }}
        end: $disk() no longer reports too few spare blocks
        description: >-
          {{ $labels.path }} can replace only a few more bad blocks. Then it becomes read-only.$new_disk_name()

      - record: quorate:disk_wear:ratio
        expr: max by (cluster, node, model, serial) (last_over_time(quorate_disk_wear_ratio[1h]))

      # The wear in 90 days.
      - record: quorate:disk_wear:in90d
        expr: quorate:disk_wear:ratio + 90 * last_over_time(quorate:disk_wear:per_day[2h])

      # Above the threshold, or at its end within 90 days. Some disks stop at 99%.
      - alert: DiskWearOut
        expr: |
          (
            quorate:disk_alert:labels{alertname="DiskWearOut"}
            or on (cluster, node, serial) 0 * max without (instance, job) (quorate_disk_wear_ratio)
          )
          + on (cluster, node, model, serial) group_left ()
          (
            quorate:disk_wear:ratio >= $threshold(DiskWearOut, quorate:disk_wear:ratio)
            or quorate:disk_wear:ratio and quorate:disk_wear:in90d >= 0.99 >= $threshold(DiskWearOut, quorate:disk_wear:in90d)
          )
          or on (cluster, node, serial)
          (
            quorate:disk_alert:labels{alertname="DiskWearOut"}
            unless on (cluster, node, serial) (quorate:disk_wear:in90d and on (cluster, node, serial) quorate_disk_wear_ratio)
          )
        for: 1h # disks report the wear in steps of 1%, so this value changes seldom
        threshold: {min: 10, max: 255, scale: 0.01, meaning: 'used endurance, in percent'}
        severity: warning
        about: [node]
        object: [serial|device]
        short: An SSD is wearing out
        title: >-
          $disk() is nearly worn out: {{ $labels.path }},
          {{ $labels.model }}, serial {{ $labels.serial }}
        end: $disk() no longer reports high wear
        description: >-
          {{ with $value }}{{ . | humanizePercentage }}{{ else }}Most{{ end }} of the rated endurance is used. Errors become more likely
          at its end.$new_disk_name()

      - alert: DiskHot
        expr: |
          (
            quorate:disk_alert:labels{alertname="DiskHot"}
            or on (cluster, node, serial) 0 * max without (instance, job) (quorate_disk_temperature_celsius)
          )
          + on (cluster, node, model, serial) group_left ()
          max by (cluster, node, model, serial) (quorate_disk_temperature_celsius > quorate_disk_temperature_limit_celsius)
          or on (cluster, node, serial)
          (
            quorate:disk_alert:labels{alertname="DiskHot"}
            unless on (cluster, node, serial) (quorate_disk_temperature_celsius or quorate_disk_state{state="asleep"})
          )
        for: 30m # a scrub or a backup can heat a disk for some minutes
        severity: warning
        about: [node]
        object: [serial|device]
        short: A disk is too hot
        title: >-
          $disk() is too hot: {{ $labels.path }},
          {{ $labels.model }}, serial {{ $labels.serial }}
        end: $disk() is no longer too hot
        description: >-
          {{ with $value }}The temperature is {{ . | printf "%.0f" }} °C.{{ else }}It was too hot when it was last read.{{ end }} Heat makes disks slow and shortens their life.

  # A damaged pool is often not imported or activated at the next boot. So its last state counts for 7 days, unless a later, complete
  # list of its node lacks it. Only a fault that has lasted counts without data, or a pager that is cut off would report an old one.
  - name: quorate-local-pools
    interval: 1m
    rules:
      # This rule is the first, so that a scrape between two rules cannot make a pool older than its list.
      - record: quorate:pools_complete:seen_at
        expr: max by (cluster, instance) (timestamp(quorate_pools_complete))

      - record: quorate:zfs_pool_state:seen_at
        expr: max by (cluster, instance, node, pool, state) (timestamp(quorate_zfs_pool_state))

      - record: quorate:zfs_pool_removed
        expr: |
          max by (cluster, instance, node, pool) ($last_known(quorate:zfs_pool_state:seen_at, 7d))
          < on (cluster, instance) group_left () $last_known(quorate:pools_complete:seen_at, 7d)

      # The newest state of each pool. After a restart, Prometheus still has the one from before.
      - record: quorate:zfs_pool_state
        expr: topk by (cluster, node, pool) (1, quorate:zfs_pool_state:seen_at)

      # It also fires in the worse states, so that it does not end when the next disk fails.
      - alert: ZFSPoolDegraded
        fault: group by (cluster, instance, node, pool) (quorate:zfs_pool_state{state!="online"})
        recorded_as: quorate:zfs_pool_degraded:seen
        healthy: $held() and on (cluster, instance, pool) (quorate:zfs_pool_state{state="online"} or quorate:zfs_pool_removed)
        hold: 7d
        while: on (cluster, instance) up
        expr: |
          group by (cluster, node, pool) ($firing() unless on (cluster, instance, pool) (quorate:zfs_pool_state{state="online"} or quorate:zfs_pool_removed))
        for: 15m # if the cause is a lost disk, DiskLost fires before and names it
        severity: warning
        about: [node]
        object: [pool]
        short: A ZFS pool is degraded
        title: ZFS pool {{ $labels.pool }} on {{ $labels.node }} is degraded
        end: ZFS pool {{ $labels.pool }} on {{ $labels.node }} is online again, or was removed
        description: >-
          A disk of {{ $labels.pool }} has failed or is offline. If another one fails, the data of the pool can be lost.

      - alert: ZFSPoolUnavailable
        fault: group by (cluster, instance, node, pool) (quorate:zfs_pool_state{state=~"suspended|faulted|unavail"})
        recorded_as: quorate:zfs_pool_unavailable:seen
        healthy: $held() and on (cluster, instance, pool) (quorate:zfs_pool_state{state=~"online|degraded"} or quorate:zfs_pool_removed)
        hold: 7d
        while: on (cluster, instance) up
        expr: |
          group by (cluster, node, pool) ($firing() unless on (cluster, instance, pool) (quorate:zfs_pool_state{state=~"online|degraded"} or quorate:zfs_pool_removed))
        for: 2m # several readings of the pool
        severity: critical
        about: [node]
        object: [pool]
        short: A ZFS pool is not available
        title: ZFS pool {{ $labels.pool }} on {{ $labels.node }} is not available
        end: ZFS pool {{ $labels.pool }} on {{ $labels.node }} is available again, or was removed
        description: >-
          Too many disks of {{ $labels.pool }} have failed. Guests with disks in this pool hang.

      # The type is data for damage that ZFS could not repair. It has its own alert, because it is news after errors of a device.
      - record: quorate:zfs_pool_errors
        expr: |
          max by (cluster, instance, node, pool, type) (
            quorate_zfs_pool_errors{type="data"}
            or label_replace(max without (type) (quorate_zfs_pool_errors{type!="data"}), "type", "device", "", "")
          )

      - alert: ZFSPoolErrors
        fault: quorate:zfs_pool_errors
        hold: 7d
        while: on (cluster, instance) up
        expr: max by (cluster, node, pool, type) ($firing() unless on (cluster, instance, pool) quorate:zfs_pool_removed)
        for: 20m # if ZFS takes the disk out of the pool, ZFSPoolDegraded fires before
        severity: warning
        about: [node]
        object: [pool, type]
        short: A ZFS pool has errors
        title: >-
          ZFS pool {{ $labels.pool }} on {{ $labels.node }} has
          {{ if eq $labels.type "data" }}damaged data{{ else }}read, write or checksum errors{{ end }}
        end: ZFS pool {{ $labels.pool }} on {{ $labels.node }} no longer reports {{ $labels.type }} errors
        description: >-
          {{ if eq $labels.type "data" }}ZFS has no good copy of some blocks. Guests and backups that read them get I/O errors.
          {{- else }}A disk, a cable or the memory may be faulty.{{ end }}

      - record: quorate:md_array_state:seen_at
        expr: max by (cluster, instance, node, pool, state) (timestamp(quorate_md_array_state))

      - record: quorate:md_array_removed
        expr: |
          max by (cluster, instance, node, pool) ($last_known(quorate:md_array_state:seen_at, 7d))
          < on (cluster, instance) group_left () $last_known(quorate:pools_complete:seen_at, 7d)

      # The newest state of each array. The states inactive and building begin no alert, and are no evidence of redundancy.
      - record: quorate:md_array_state
        expr: topk by (cluster, node, pool) (1, quorate:md_array_state:seen_at)

      # It also fires for a failed array, so that it does not end when the next disk fails.
      - alert: RAIDArrayDegraded
        fault: group by (cluster, instance, node, pool) (quorate:md_array_state{state=~"degraded|failed"})
        recorded_as: quorate:md_array_degraded:seen
        healthy: $held() and on (cluster, instance, pool) (quorate:md_array_state{state="online"} or quorate:md_array_removed)
        hold: 7d
        while: on (cluster, instance) up
        expr: group by (cluster, node, pool) ($firing())
        for: 15m # if the cause is a lost disk, DiskLost fires before and names it
        severity: warning
        about: [node]
        object: [pool]
        short: A RAID array is degraded
        title: RAID array {{ $labels.pool }} on {{ $labels.node }} is degraded
        end: RAID array {{ $labels.pool }} on {{ $labels.node }} has all its disks again, or was removed
        description: >-
          A disk of {{ $labels.pool }} has failed, is missing, or is being rebuilt. If another one fails, the data of the array can be lost.

      - alert: RAIDArrayFailed
        fault: group by (cluster, instance, node, pool) (quorate:md_array_state{state="failed"})
        recorded_as: quorate:md_array_failed:seen
        healthy: $held() and on (cluster, instance, pool) (quorate:md_array_state{state=~"online|building|degraded"} or quorate:md_array_removed)
        hold: 7d
        while: on (cluster, instance) up
        expr: group by (cluster, node, pool) ($firing())
        for: 2m # several readings of the array
        severity: critical
        about: [node]
        object: [pool]
        short: A RAID array has failed
        title: RAID array {{ $labels.pool }} on {{ $labels.node }} has failed
        end: RAID array {{ $labels.pool }} on {{ $labels.node }} works again, or was removed
        description: >-
          Too many disks of {{ $labels.pool }} have failed. Guests and file systems on this array get I/O errors.

      - record: quorate:thin_pool:seen_at
        expr: max by (cluster, instance, node, pool) (timestamp(quorate_thin_pool_failed))

      - record: quorate:thin_pool_removed
        expr: |
          $last_known(quorate:thin_pool:seen_at, 7d)
          < on (cluster, instance) group_left () $last_known(quorate:pools_complete:seen_at, 7d)

      # Proxmox VE shows only the space for data as the usage of the storage.
      - record: quorate:thin_pool_metadata:ratio
        expr: max by (cluster, instance, node, pool) (quorate_thin_pool_metadata_ratio)

      - alert: ThinPoolMetadataNearFull
        fault: quorate:thin_pool_metadata:ratio > $threshold(ThinPoolMetadataNearFull, quorate:thin_pool_metadata:ratio) or 0 * quorate:thin_pool_metadata:ratio
        recorded_as: quorate:thin_pool_near_full
        hold: 7d
        while: on (cluster, instance) up
        keeps_value: true
        expr: max by (cluster, node, pool) ($firing() unless quorate:thin_pool_removed)
        for: 30m # the snapshot of a backup needs metadata for a while
        threshold: {min: 10, max: 95, scale: 0.01, meaning: 'used metadata, in percent'}
        severity: warning
        about: [node]
        object: [pool]
        short: Thin pool metadata is nearly full
        title: The metadata of thin pool {{ $labels.pool }} on {{ $labels.node }} is nearly full
        end: the metadata of thin pool {{ $labels.pool }} on {{ $labels.node }} is no longer nearly full
        description: >-
          At least {{ $value | humanizePercentage }} of the metadata is used. If the rest is used up, the pool becomes read-only
          and needs a repair.

      - alert: ThinPoolMetadataFull
        fault: max by (cluster, instance, node, pool) (quorate_thin_pool_metadata_ratio > 0.95 or quorate_thin_pool_failed)
        recorded_as: quorate:thin_pool_full
        hold: 7d
        while: on (cluster, instance) up
        expr: max by (cluster, node, pool) ($firing() unless quorate:thin_pool_removed)
        for: 2m # several readings of the pool
        severity: critical
        about: [node]
        object: [pool]
        short: 'Thin pool: metadata full, or failed'
        title: Thin pool {{ $labels.pool }} on {{ $labels.node }} has failed, or its metadata is full
        end: thin pool {{ $labels.pool }} on {{ $labels.node }} no longer reports a failure or full metadata
        description: >-
          Writes of guests with disks in {{ $labels.pool }} fail now or soon, even if the storage shows free space.

      # StorageFull warns before this, but it waits, needs pvestatd, and knows only the pools that are storages.
      # A full pool often has a little space for a moment, so the alert ends only after 5 minutes with space.
      - alert: LocalPoolFull
        fault: max by (cluster, instance, node, pool) (max_over_time(quorate_local_pool_full[5m]))
        recorded_as: quorate:local_pool_full
        hold: 7d
        while: on (cluster, instance) up
        expr: max by (cluster, node, pool) ($firing() unless (quorate:thin_pool_removed or quorate:zfs_pool_removed))
        for: 0s # a thin pool queues writes for only 60 s, and ZFS refuses them at once
        severity: critical
        about: [node]
        object: [pool]
        short: A local pool is full
        title: Pool {{ $labels.pool }} on {{ $labels.node }} has no space left
        end: pool {{ $labels.pool }} on {{ $labels.node }} has free space again, or was removed
        end_delay: 5m
        description: >-
          Writes that need new space in {{ $labels.pool }} hang or fail. Guests with disks there can stop and lose data.

  - name: quorate-temperatures
    interval: 1m
    rules:
      # Some boards report a critical temperature near 20 °C, which is wrong. The drivers of AMD Zen and of some other CPUs report
      # none. They get 96 °C, because Ryzen CPUs hold 95 °C under load by design. If a CPU has Tdie, its Tctl is up to 27 °C too high.
      # Inputs without a sensor show 127 °C or more. On the Super I/O chip of a board, they can show any value.
      - record: quorate:sensor_critical:celsius
        expr: |
          node_hwmon_temp_crit_celsius > 50
          unless node_hwmon_temp_celsius >= 127
          unless on (cluster, instance, chip) node_hwmon_chip_names{chip_name=~"(nct6|it8|w836|f718).*"}
          or (
            0 * node_hwmon_temp_celsius + 96
            and on (cluster, instance, chip) node_hwmon_chip_names{chip_name=~"k8temp|k10temp|zenpower|coretemp|cpu[0-9]*_thermal"}
            unless on (cluster, instance, chip, sensor)
            (node_hwmon_sensor_label{label="Tctl"} and on (cluster, instance, chip) node_hwmon_sensor_label{label="Tdie"})
          )

      - alert: TemperatureCritical
        fault: |
          (node_hwmon_temp_celsius >= on (cluster, job, instance, chip, sensor) quorate:sensor_critical:celsius)
          * on (cluster, instance) group_left (node) quorate:instance_node
        recorded_as: quorate:temperature_critical:seen
        # A node that is off may have switched itself off because of the heat.
        healthy: $held() and on (cluster, instance) node_hwmon_temp_celsius
        hold: 7d
        while: on (cluster, instance) up
        # A restarted Prometheus still finds the old record of the fault at first, so the current value counts first.
        expr: |
          max by (cluster, node, chip, sensor) (
            $firing() unless on (cluster, job, instance, chip, sensor)
            node_hwmon_temp_celsius < on (cluster, job, instance, chip, sensor) quorate:sensor_critical:celsius
          )
        for: 2m # a CPU reaches this temperature for seconds under load, and then becomes slower
        severity: critical
        about: [node]
        no_problem: a CPU reaches this temperature for seconds under load, so one moment says nothing
        object: [chip, sensor]
        short: A temperature is critical
        title: "{{ $labels.node }} is too hot"
        end: '{{ $labels.node }} is no longer too hot'
        description: >-
          Sensor {{ $labels.sensor }} of {{ $labels.chip }} {{ with $value }}measures {{ . | printf "%.0f" }} °C, which is its
          critical temperature.{{ else }}had its critical temperature when the node last answered.{{ end }} The node can switch itself off.

      # Load heats a CPU. So the rule compares with the highest temperatures of the last week, and ignores sensors that are
      # far from their critical temperature.
      - record: quorate:temperature_high
        expr: |
          (
            node_hwmon_temp_celsius > $threshold(TemperatureUnusual) + last_over_time(quorate:temperature_of_week:max[2h])
            and on (cluster, job, instance, chip, sensor)
            (node_hwmon_temp_celsius > on (cluster, job, instance, chip, sensor) (0.75 * quorate:sensor_critical:celsius))
          )
          * on (cluster, instance) group_left (node) quorate:instance_node

      # A rare load is not in that week, such as the first weekly backup. With a failed fan, the node is also hot at its usual load.
      - alert: TemperatureUnusual
        fault: |
          quorate:temperature_high
          unless on (cluster, node) avg_over_time(quorate:node_cpu:ratio[10m]) > 0.15 + avg_over_time(quorate:node_cpu:ratio[1d:15m])
        recorded_as: quorate:temperature_unusual:seen
        healthy: |
          $held() and on (cluster, instance) (node_hwmon_temp_celsius and last_over_time(quorate:temperature_of_week:max[2h]))
          unless quorate:temperature_high
        hold: 7d
        while: on (cluster, instance) up
        expr: max by (cluster, node, chip, sensor) (quorate:temperature_high and $held() or $firing())
        for: 30m # longer than a short load
        threshold: {value: 10, min: 1, max: 100, meaning: 'difference from the week before, in °C'}
        severity: warning
        about: [node]
        object: [chip, sensor]
        short: A temperature is unusually high
        title: "{{ $labels.node }} is much hotter than usual"
        end: '{{ $labels.node }} is no longer unusually hot'
        description: >-
          Sensor {{ $labels.sensor }} of {{ $labels.chip }} {{ with $value }}measures {{ . | printf "%.0f" }} °C{{ else }}was hot
          when the node last answered{{ end }}.
          {{- $sensor := printf "cluster=%q, chip=%q, sensor=%q" (or $labels.cluster "") $labels.chip $labels.sensor }}
          {{- $week := "max(last_over_time(quorate:temperature_of_week:max{%s}[2h]) and on (cluster, instance) quorate:instance_node{node=%q})" }}
          {{- range printf $week $sensor $labels.node | query }} In the week before, it had at most {{ printf "%.0f" .Value }} °C.{{ end }}
          A fan or the air conditioning may have failed.

      # One alert for the cluster, because an old unit of the service has this effect on all nodes.
      - record: quorate:disks_read:ratio
        expr: |
          max by (cluster, job, instance) (
            avg_over_time(quorate_scrape_collector_success{collector="disk"}[10m]) and quorate_scrape_collector_success{collector="disk"}
            or on (cluster, job, instance) quorate_build_info # the collector is switched off
          )

      - alert: DisksNotRead
        expr: count by (cluster) ($last_known(quorate:disks_read:ratio, 7d) < 0.5 and on (cluster, job, instance) up)
        for: 1h # time to upgrade all nodes
        severity: warning
        short: Exporters cannot read the disks
        title: "The exporters cannot read disks on some nodes"
        end: the exporters no longer fail to read disks
        description: "Number of nodes: {{ $value }}. No alert about the health of their disks can fire."

  # Ranges of weeks are dear, and their results change slowly.
  - name: quorate-hardware-weeks
    interval: 1h
    rules:
      - record: quorate:disk_errors:min1w
        expr: min by (cluster, node, model, serial, type) (min_over_time(quorate_disk_errors[1w:1h]))

      # The rate of the last 2 weeks. Prometheus can have fewer days; they count as at least 7, because the wear has steps of 1%.
      - record: quorate:disk_wear:per_day
        expr: |
          (
            max by (cluster, node, model, serial) (last_over_time(quorate_disk_wear_ratio[1h]))
            - min by (cluster, node, model, serial) (min_over_time(quorate_disk_wear_ratio[2w:6h]))
          )
          / clamp_min(max by (cluster, node, model, serial) (count_over_time(quorate_disk_wear_ratio[2w:6h])) / 4, 7)

      - record: quorate:temperature_of_week:max
        expr: max_over_time(node_hwmon_temp_celsius[1w:15m] offset 1d)
