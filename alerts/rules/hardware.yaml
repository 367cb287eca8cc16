# Generated from alerts/source in the repository of Quorate. Do not edit.

# Disks, local pools and temperatures.
groups:
  # Seldom, so that a range of weeks is cheap.
  - name: quorate-disk-lists
    interval: 4m
    rules:
      - record: quorate:disk:seen_at
        expr: |-
          max by (cluster, instance, node, disk) (
            label_replace(label_replace(timestamp(quorate_disk_state{job=~"proxmox|ceph|quorate-ceph"}), "disk", "$1", "device", "(.+)"), "disk", "$1", "serial", "(.+)")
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
        expr: label_replace(label_replace(quorate_disk_state{job=~"proxmox|ceph|quorate-ceph"}, "disk", "$1", "device", "(.+)"), "disk", "$1", "serial", "(.+)")

      # The disks in the last list of each target. After a restart of Prometheus, this group can be evaluated first. An empty list has no
      # series. It shows only as 45 minutes without an error, because the first reading of an exporter may take 40.
      - record: quorate:disk_known
        expr: |-
          last_over_time(quorate:disk:last_seen_at[1h])
          == on (cluster, instance) group_left () max by (cluster, instance) (last_over_time(quorate:disk:last_seen_at[1h]))
          and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}
          unless on (cluster, instance) (
            sum_over_time(quorate_scrape_collector_success{collector="disk", job=~"proxmox|ceph|quorate-ceph"}[45m:1m]) >= 45
            unless on (cluster, instance) present_over_time(quorate:disk_state[45m])
          )

      # The alerts that fire about known disks. This rule reads ALERTS because only the alert has the name and use that the disk had at
      # its start: the exporter does not have the limits. Each alert checks for a good value itself, so an old value can only delay an end.
      - record: quorate:disk_alert
        expr: |-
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
        expr: quorate_osd_disk_lost{job=~"proxmox|ceph|quorate-ceph"} == 1 and on (cluster, node, ceph_daemon) ceph_daemon:ceph_osd_up:max == 0

      # One alert for a disk that does not answer and for one that is gone, because the first often becomes the second. The label pool
      # is for the inhibition of ZFSPoolDegraded. One reading can meet a reset of the bus, or a controller that is not ready after a
      # boot. So it needs a second one, or an OSD that is down.
      - alert: DiskLost
        expr: |-
          max without (instance, job, state, disk) (
            quorate:disk_alert{alertname="DiskLost"}
            unless on (cluster, node, disk) quorate:disk_state{state=~"ok|asleep|no_data|virtual"}
            or on (cluster, node, disk)
            label_replace(quorate:disk_state{state=~"unreadable|missing"}, "pool", "$1", "use", "(?:.*ZFS pool|.*md array) ([^,]+).*")
            and on (cluster, node, disk) (quorate:disk_state{state=~"unreadable|missing"} offset 5m or quorate:osd_down_with_disk)
          )
        for: 2m # longer than a reading of the disks or a restart of an OSD, and shorter than CephOSDDown waits
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: '{{ $labels.path }} does not answer, or the node no longer has it. {{- $down := printf "quorate:osd_down_with_disk{cluster=%q, node=%q, disk=%q}" (or $labels.cluster "") $labels.node (or $labels.serial $labels.device) }} {{- with query $down | sortByLabel "ceph_daemon" }}{{ $listed := . }}{{ range $i, $g := . }}{{ if lt $i 5 }} {{ .Labels.ceph_daemon }} is down.{{ else if eq $i 5 }}{{ slice $listed 5 | len | printf " … and %d more." }}{{ end }}{{ end }}{{ end }} If you have removed {{ if query $down }}the disk{{ else }}it{{ end }} on purpose, unmount it and delete its file in /var/lib/quorate-exporter/disks on {{ $labels.node }}.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskLost.md
          summary: 'Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} is lost: {{ $labels.path }}, {{ $labels.model }}{{ with $labels.serial }}, serial {{ . }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The 4 minutes give an OSD time to start when its disk is back.
      - record: quorate:osd_of_lost_disk
        expr: |-
          group by (cluster, node, ceph_daemon) (
            last_over_time(quorate_osd_disk_lost{job=~"proxmox|ceph|quorate-ceph"}[6h]) and on (cluster, node, disk) last_over_time(quorate:disk_alert{alertname="DiskLost"}[4m])
          )

      # If an OSD runs in spite of the alert about its disk, its next failure is news. Its own message is sent within 15 minutes.
      - record: quorate:osd_up_without_disk
        expr: quorate:osd_of_lost_disk and ceph_daemon:ceph_osd_up:max == 1

      - record: quorate:osd_lost_with_disk
        expr: quorate:osd_of_lost_disk unless present_over_time(quorate:osd_up_without_disk[15m])

      # Without the label ceph_daemon, it is about all OSDs of the node.
      - alert: CephOSDDiskLost
        expr: |-
          quorate:osd_lost_with_disk
          or count by (cluster, node) (quorate:osd_lost_with_disk)
          unless on (cluster, node) (last_over_time(ceph_daemon:ceph_osd_up:max[1h]) unless on (cluster, ceph_daemon) quorate:osd_lost_with_disk)
        for: 0s # DiskLost has waited
        labels:
          severity: info
          subject: hardware
        annotations:
          description: The alert DiskLost of {{ $labels.node }} names the disk.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephOSDDiskLost.md
          summary: '{{ or $labels.ceph_daemon "Each OSD" }} on {{ $labels.node }} has lost its disk{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The fault that RootFileSystemFailed reports.
      - record: quorate:root_filesystem_failed
        expr: max by (cluster, node) (last_over_time(quorate_root_filesystem_failed{job=~"proxmox|ceph|quorate-ceph"}[2m]))

      # The range keeps the last scrape of a node that is reset before the next evaluation.
      - alert: RootFileSystemFailed
        expr: ((last_over_time(quorate:root_filesystem_failed[2h]) or last_over_time(quorate:root_filesystem_failed:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 0s # it does not end by itself
        labels:
          severity: critical
          subject: hardware
        annotations:
          description: Programs on {{ $labels.node }} may not start, and Proxmox VE may be unable to manage its guests. The boot disk may have failed.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/RootFileSystemFailed.md
          summary: The root file system of {{ $labels.node }} is read-only or has errors{{ with $labels.cluster }} ({{ . }}){{ end }}

      - alert: DiskHealthUnknown
        expr: |-
          max without (instance, job, state, disk) (
            quorate:disk_alert{alertname="DiskHealthUnknown"} unless on (cluster, node, disk) quorate:disk_state{state=~"ok|virtual"}
            or on (cluster, node, disk) quorate:disk_state{state="no_data"}
          )
        for: 6h # longer than an installer on a USB stick is plugged in
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: smartctl gets no health data for {{ $labels.path }}, so no alert can announce its failure.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskHealthUnknown.md
          summary: 'Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} has no health data: {{ $labels.path }}, {{ $labels.model }}{{ with $labels.serial }}, serial {{ . }}{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      - record: quorate:disk_failing
        expr: label_replace(label_replace(quorate_disk_failing{job=~"proxmox|ceph|quorate-ceph"}, "disk", "$1", "device", "(.+)"), "disk", "$1", "serial", "(.+)")

      - alert: DiskFailing
        expr: |-
          max without (instance, job, disk) (
            quorate:disk_alert{alertname="DiskFailing"} unless on (cluster, node, disk) quorate:disk_failing == 0
            or on (cluster, node, disk) quorate:disk_failing == 1
          )
        for: 10m # two readings of the disk
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: SMART reports that {{ $labels.path }} will fail soon. Replace it.{{ range printf "quorate_disk_info{node=%q,serial=%q,serial!='',path!=%q, job=~'proxmox|ceph|quorate-ceph'}" $labels.node $labels.serial $labels.path | query }} Its name is now {{ .Labels.path }}.{{ end }}
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskFailing.md
          summary: 'Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} reports a failure: {{ $labels.path }}, {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # The hour bridges a reboot.
      - record: quorate:disk_errors:growth1w
        expr: |-
          max by (cluster, node, model, serial, type) (last_over_time(quorate_disk_errors{job=~"proxmox|ceph|quorate-ceph"}[1h]))
          - last_over_time(quorate:disk_errors:min1w[2h])

      # A few damaged transfers happen when a disk is connected. The first operand has only the labels.
      - alert: DiskErrors
        expr: |-
          (
            quorate:disk_alert:labels{alertname="DiskErrors"}
            or on (cluster, node, serial, type) 0 * max without (instance, job) (quorate_disk_errors{job=~"proxmox|ceph|quorate-ceph"})
          )
          + on (cluster, node, model, serial, type) group_left ()
          (quorate:disk_errors:growth1w{type="media"} > 0 or quorate:disk_errors:growth1w{type="link"} > 10)
          or on (cluster, node, serial, type)
          (
            quorate:disk_alert:labels{alertname="DiskErrors", type!="io"}
            unless on (cluster, node, serial, type) (quorate:disk_errors:growth1w and on (cluster, node, serial, type) quorate_disk_errors{job=~"proxmox|ceph|quorate-ceph"})
          )
          or max without (instance, job, disk) (
            quorate:disk_alert{alertname="DiskErrors", type="io"}
            unless on (cluster, node, disk)
            (quorate:disk_state{state=~"ok|asleep|no_data|virtual"} unless on (cluster, node, disk) label_replace(label_replace(quorate_disk_io_errors{job=~"proxmox|ceph|quorate-ceph"} > 0, "disk", "$1", "device", "(.+)"), "disk", "$1", "serial", "(.+)"))
            or on (cluster, node, disk) label_replace(label_replace(label_replace(quorate_disk_io_errors{job=~"proxmox|ceph|quorate-ceph"} > 0, "disk", "$1", "device", "(.+)"), "disk", "$1", "serial", "(.+)"), "type", "io", "", "")
          )
        for: 10m # two readings of the disk; a bad sector can disappear when it is written again
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: '{{ if eq $labels.type "io" }}Reads or writes have failed in the last week. The cause is the disk, its cable or its controller. {{- else }}New errors{{ with $value }} in the last week: {{ . | printf "%.0f" }}{{ end }}, type {{ $labels.type }}. Type media means bad sectors. Type link means damaged transfers, mostly because of a cable.{{ end }}{{ range printf "quorate_disk_info{node=%q,serial=%q,serial!='''',path!=%q, job=~''proxmox|ceph|quorate-ceph''}" $labels.node $labels.serial $labels.path | query }} Its name is now {{ .Labels.path }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskErrors.md
          summary: 'Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} reports errors: {{ $labels.path }}, {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # A disk with hundreds of bad sectors still reports that it works, and DiskErrors sees only their growth.
      - alert: DiskDamaged
        expr: |-
          quorate:disk_alert:labels{alertname="DiskDamaged"}
          unless on (cluster, node, serial)
          (quorate_disk_errors{type="media", job=~"proxmox|ceph|quorate-ceph"} < 50 unless on (cluster, node, serial) (quorate_disk_pending_sectors{job=~"proxmox|ceph|quorate-ceph"} > 0))
          or on (cluster, node, serial)
          max without (instance, job, type) (quorate_disk_errors{type="media", job=~"proxmox|ceph|quorate-ceph"} >= 50 or quorate_disk_pending_sectors{job=~"proxmox|ceph|quorate-ceph"} > 0)
        for: 1h # a pending sector disappears when it is written again
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: '{{ $labels.path }} has sectors that it cannot read, or has had 50 media errors or more since it was made.{{ range printf "quorate_disk_info{node=%q,serial=%q,serial!='''',path!=%q, job=~''proxmox|ceph|quorate-ceph''}" $labels.node $labels.serial $labels.path | query }} Its name is now {{ .Labels.path }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskDamaged.md
          summary: 'Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} is damaged: {{ $labels.path }}, {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      - record: quorate:disk_spare_low
        expr: label_replace(label_replace(quorate_disk_spare_low{job=~"proxmox|ceph|quorate-ceph"}, "disk", "$1", "device", "(.+)"), "disk", "$1", "serial", "(.+)")

      - alert: DiskSpareLow
        expr: |-
          max without (instance, job, disk) (
            quorate:disk_alert{alertname="DiskSpareLow"} unless on (cluster, node, disk) quorate:disk_spare_low == 0
            or on (cluster, node, disk) quorate:disk_spare_low == 1
          )
        for: 10m # two readings of the disk
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: '{{ $labels.path }} can replace only a few more bad blocks. Then it becomes read-only.{{ range printf "quorate_disk_info{node=%q,serial=%q,serial!='''',path!=%q, job=~''proxmox|ceph|quorate-ceph''}" $labels.node $labels.serial $labels.path | query }} Its name is now {{ .Labels.path }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskSpareLow.md
          summary: 'Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} has too few spare blocks: {{ $labels.path }}, {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      - record: quorate:disk_wear:ratio
        expr: max by (cluster, node, model, serial) (last_over_time(quorate_disk_wear_ratio{job=~"proxmox|ceph|quorate-ceph"}[1h]))

      # The wear in 90 days.
      - record: quorate:disk_wear:in90d
        expr: quorate:disk_wear:ratio + 90 * last_over_time(quorate:disk_wear:per_day[2h])

      # Above the threshold, or at its end within 90 days. Some disks stop at 99%.
      - alert: DiskWearOut
        expr: |-
          (
            quorate:disk_alert:labels{alertname="DiskWearOut"}
            or on (cluster, node, serial) 0 * max without (instance, job) (quorate_disk_wear_ratio{job=~"proxmox|ceph|quorate-ceph"})
          )
          + on (cluster, node, model, serial) group_left ()
          (
            quorate:disk_wear:ratio >= 0.85
            or quorate:disk_wear:ratio and quorate:disk_wear:in90d >= 0.99 >= 0.85
          )
          or on (cluster, node, serial)
          (
            quorate:disk_alert:labels{alertname="DiskWearOut"}
            unless on (cluster, node, serial) (quorate:disk_wear:in90d and on (cluster, node, serial) quorate_disk_wear_ratio{job=~"proxmox|ceph|quorate-ceph"})
          )
        for: 1h # disks report the wear in steps of 1%, so this value changes seldom
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: '{{ with $value }}{{ . | humanizePercentage }}{{ else }}Most{{ end }} of the rated endurance is used. Errors become more likely at its end.{{ range printf "quorate_disk_info{node=%q,serial=%q,serial!='''',path!=%q, job=~''proxmox|ceph|quorate-ceph''}" $labels.node $labels.serial $labels.path | query }} Its name is now {{ .Labels.path }}.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskWearOut.md
          summary: 'Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} is nearly worn out: {{ $labels.path }}, {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

      - alert: DiskHot
        expr: |-
          (
            quorate:disk_alert:labels{alertname="DiskHot"}
            or on (cluster, node, serial) 0 * max without (instance, job) (quorate_disk_temperature_celsius{job=~"proxmox|ceph|quorate-ceph"})
          )
          + on (cluster, node, model, serial) group_left ()
          max by (cluster, node, model, serial) (quorate_disk_temperature_celsius{job=~"proxmox|ceph|quorate-ceph"} > quorate_disk_temperature_limit_celsius{job=~"proxmox|ceph|quorate-ceph"})
          or on (cluster, node, serial)
          (
            quorate:disk_alert:labels{alertname="DiskHot"}
            unless on (cluster, node, serial) (quorate_disk_temperature_celsius{job=~"proxmox|ceph|quorate-ceph"} or quorate_disk_state{state="asleep", job=~"proxmox|ceph|quorate-ceph"})
          )
        for: 30m # a scrub or a backup can heat a disk for some minutes
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: '{{ with $value }}The temperature is {{ . | printf "%.0f" }} °C.{{ else }}It was too hot when it was last read.{{ end }} Heat makes disks slow and shortens their life.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DiskHot.md
          summary: 'Disk{{ with $labels.use }} of {{ . }}{{ end }} on {{ $labels.node }} is too hot: {{ $labels.path }}, {{ $labels.model }}, serial {{ $labels.serial }}{{ with $labels.cluster }} ({{ . }}){{ end }}'

  # A damaged pool is often not imported or activated at the next boot. So its last state counts for 7 days, unless a later, complete
  # list of its node lacks it. Only a fault that has lasted counts without data, or a pager that is cut off would report an old one.
  - name: quorate-local-pools
    interval: 1m
    rules:
      # This rule is the first, so that a scrape between two rules cannot make a pool older than its list.
      - record: quorate:pools_complete:seen_at
        expr: max by (cluster, instance) (timestamp(quorate_pools_complete{job=~"proxmox|ceph|quorate-ceph"}))

      - record: quorate:zfs_pool_state:seen_at
        expr: max by (cluster, instance, node, pool, state) (timestamp(quorate_zfs_pool_state{job=~"proxmox|ceph|quorate-ceph"}))

      - record: quorate:zfs_pool_removed
        expr: |-
          max by (cluster, instance, node, pool) ((last_over_time(quorate:zfs_pool_state:seen_at[2h]) or last_over_time(quorate:zfs_pool_state:seen_at:last_7d[2h])))
          < on (cluster, instance) group_left () (last_over_time(quorate:pools_complete:seen_at[2h]) or last_over_time(quorate:pools_complete:seen_at:last_7d[2h]))

      # The newest state of each pool. After a restart, Prometheus still has the one from before.
      - record: quorate:zfs_pool_state
        expr: topk by (cluster, node, pool) (1, quorate:zfs_pool_state:seen_at)

      # The fault that ZFSPoolDegraded reports.
      - record: quorate:zfs_pool_degraded:seen
        expr: group by (cluster, instance, node, pool) (quorate:zfs_pool_state{state!="online"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, ZFSPoolDegraded reads the last value.
      - record: quorate:zfs_pool_degraded:lasting
        expr: |-
          group without () (quorate:zfs_pool_degraded:seen and present_over_time(quorate:zfs_pool_degraded:seen[2m15s])) and quorate:zfs_pool_degraded:seen offset 7m30s and quorate:zfs_pool_degraded:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:zfs_pool_degraded:lasting[2h]) or last_over_time(quorate:zfs_pool_degraded:lasting:last_7d[2h])) > 0) and on (cluster, instance, pool) (quorate:zfs_pool_state{state="online"} or quorate:zfs_pool_removed)
          ) unless (quorate:zfs_pool_degraded:seen and present_over_time(quorate:zfs_pool_degraded:seen[2m15s]))

      # It also fires in the worse states, so that it does not end when the next disk fails.
      - alert: ZFSPoolDegraded
        expr: |-
          group by (cluster, node, pool) ((quorate:zfs_pool_degraded:seen and present_over_time(quorate:zfs_pool_degraded:seen[2m15s])
          or ((last_over_time(quorate:zfs_pool_degraded:lasting[2h]) or last_over_time(quorate:zfs_pool_degraded:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster, instance, pool) (quorate:zfs_pool_state{state="online"} or quorate:zfs_pool_removed))
        for: 15m # if the cause is a lost disk, DiskLost fires before and names it
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: A disk of {{ $labels.pool }} has failed or is offline. If another one fails, the data of the pool can be lost.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolDegraded.md
          summary: ZFS pool {{ $labels.pool }} on {{ $labels.node }} is degraded{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that ZFSPoolUnavailable reports.
      - record: quorate:zfs_pool_unavailable:seen
        expr: group by (cluster, instance, node, pool) (quorate:zfs_pool_state{state=~"suspended|faulted|unavail"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, ZFSPoolUnavailable reads the last value.
      - record: quorate:zfs_pool_unavailable:lasting
        expr: |-
          group without () (quorate:zfs_pool_unavailable:seen and present_over_time(quorate:zfs_pool_unavailable:seen[2m15s])) and quorate:zfs_pool_unavailable:seen offset 1m and quorate:zfs_pool_unavailable:seen offset 2m
          or 0 * (
            ((last_over_time(quorate:zfs_pool_unavailable:lasting[2h]) or last_over_time(quorate:zfs_pool_unavailable:lasting:last_7d[2h])) > 0) and on (cluster, instance, pool) (quorate:zfs_pool_state{state=~"online|degraded"} or quorate:zfs_pool_removed)
          ) unless (quorate:zfs_pool_unavailable:seen and present_over_time(quorate:zfs_pool_unavailable:seen[2m15s]))

      - alert: ZFSPoolUnavailable
        expr: |-
          group by (cluster, node, pool) ((quorate:zfs_pool_unavailable:seen and present_over_time(quorate:zfs_pool_unavailable:seen[2m15s])
          or ((last_over_time(quorate:zfs_pool_unavailable:lasting[2h]) or last_over_time(quorate:zfs_pool_unavailable:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster, instance, pool) (quorate:zfs_pool_state{state=~"online|degraded"} or quorate:zfs_pool_removed))
        for: 2m # several readings of the pool
        labels:
          severity: critical
          subject: hardware
        annotations:
          description: Too many disks of {{ $labels.pool }} have failed. Guests with disks in this pool hang.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolUnavailable.md
          summary: ZFS pool {{ $labels.pool }} on {{ $labels.node }} is not available{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The type is data for damage that ZFS could not repair. It has its own alert, because it is news after errors of a device.
      - record: quorate:zfs_pool_errors
        expr: |-
          max by (cluster, instance, node, pool, type) (
            quorate_zfs_pool_errors{type="data", job=~"proxmox|ceph|quorate-ceph"}
            or label_replace(max without (type) (quorate_zfs_pool_errors{type!="data", job=~"proxmox|ceph|quorate-ceph"}), "type", "device", "", "")
          )

      # Above 0 once the fault has lasted, and 0 at its end. Without data, ZFSPoolErrors reads the last value.
      - record: quorate:zfs_pool_errors:lasting
        expr: |-
          min_over_time(quorate:zfs_pool_errors[20m]) == 0
          or quorate:zfs_pool_errors and quorate:zfs_pool_errors offset 20m > 0

      - alert: ZFSPoolErrors
        expr: |-
          max by (cluster, node, pool, type) ((quorate:zfs_pool_errors > 0
          or ((last_over_time(quorate:zfs_pool_errors:lasting[2h]) or last_over_time(quorate:zfs_pool_errors:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster, instance, pool) quorate:zfs_pool_removed)
        for: 20m # if ZFS takes the disk out of the pool, ZFSPoolDegraded fires before
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: '{{ if eq $labels.type "data" }}ZFS has no good copy of some blocks. Guests and backups that read them get I/O errors. {{- else }}A disk, a cable or the memory may be faulty.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolErrors.md
          summary: ZFS pool {{ $labels.pool }} on {{ $labels.node }} has {{ if eq $labels.type "data" }}damaged data{{ else }}read, write or checksum errors{{ end }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      - record: quorate:md_array_state:seen_at
        expr: max by (cluster, instance, node, pool, state) (timestamp(quorate_md_array_state{job=~"proxmox|ceph|quorate-ceph"}))

      - record: quorate:md_array_removed
        expr: |-
          max by (cluster, instance, node, pool) ((last_over_time(quorate:md_array_state:seen_at[2h]) or last_over_time(quorate:md_array_state:seen_at:last_7d[2h])))
          < on (cluster, instance) group_left () (last_over_time(quorate:pools_complete:seen_at[2h]) or last_over_time(quorate:pools_complete:seen_at:last_7d[2h]))

      # The newest state of each array. The states inactive and building begin no alert, and are no evidence of redundancy.
      - record: quorate:md_array_state
        expr: topk by (cluster, node, pool) (1, quorate:md_array_state:seen_at)

      # The fault that RAIDArrayDegraded reports.
      - record: quorate:md_array_degraded:seen
        expr: group by (cluster, instance, node, pool) (quorate:md_array_state{state=~"degraded|failed"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, RAIDArrayDegraded reads the last value.
      - record: quorate:md_array_degraded:lasting
        expr: |-
          group without () (quorate:md_array_degraded:seen and present_over_time(quorate:md_array_degraded:seen[2m15s])) and quorate:md_array_degraded:seen offset 7m30s and quorate:md_array_degraded:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:md_array_degraded:lasting[2h]) or last_over_time(quorate:md_array_degraded:lasting:last_7d[2h])) > 0) and on (cluster, instance, pool) (quorate:md_array_state{state="online"} or quorate:md_array_removed)
          ) unless (quorate:md_array_degraded:seen and present_over_time(quorate:md_array_degraded:seen[2m15s]))

      # It also fires for a failed array, so that it does not end when the next disk fails.
      - alert: RAIDArrayDegraded
        expr: |-
          group by (cluster, node, pool) ((quorate:md_array_degraded:seen and present_over_time(quorate:md_array_degraded:seen[2m15s])
          or ((last_over_time(quorate:md_array_degraded:lasting[2h]) or last_over_time(quorate:md_array_degraded:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 15m # if the cause is a lost disk, DiskLost fires before and names it
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: A disk of {{ $labels.pool }} has failed, is missing, or is being rebuilt. If another one fails, the data of the array can be lost.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/RAIDArrayDegraded.md
          summary: RAID array {{ $labels.pool }} on {{ $labels.node }} is degraded{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that RAIDArrayFailed reports.
      - record: quorate:md_array_failed:seen
        expr: group by (cluster, instance, node, pool) (quorate:md_array_state{state="failed"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, RAIDArrayFailed reads the last value.
      - record: quorate:md_array_failed:lasting
        expr: |-
          group without () (quorate:md_array_failed:seen and present_over_time(quorate:md_array_failed:seen[2m15s])) and quorate:md_array_failed:seen offset 1m and quorate:md_array_failed:seen offset 2m
          or 0 * (
            ((last_over_time(quorate:md_array_failed:lasting[2h]) or last_over_time(quorate:md_array_failed:lasting:last_7d[2h])) > 0) and on (cluster, instance, pool) (quorate:md_array_state{state=~"online|building|degraded"} or quorate:md_array_removed)
          ) unless (quorate:md_array_failed:seen and present_over_time(quorate:md_array_failed:seen[2m15s]))

      - alert: RAIDArrayFailed
        expr: |-
          group by (cluster, node, pool) ((quorate:md_array_failed:seen and present_over_time(quorate:md_array_failed:seen[2m15s])
          or ((last_over_time(quorate:md_array_failed:lasting[2h]) or last_over_time(quorate:md_array_failed:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 2m # several readings of the array
        labels:
          severity: critical
          subject: hardware
        annotations:
          description: Too many disks of {{ $labels.pool }} have failed. Guests and file systems on this array get I/O errors.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/RAIDArrayFailed.md
          summary: RAID array {{ $labels.pool }} on {{ $labels.node }} has failed{{ with $labels.cluster }} ({{ . }}){{ end }}

      - record: quorate:thin_pool:seen_at
        expr: max by (cluster, instance, node, pool) (timestamp(quorate_thin_pool_failed{job=~"proxmox|ceph|quorate-ceph"}))

      - record: quorate:thin_pool_removed
        expr: |-
          (last_over_time(quorate:thin_pool:seen_at[2h]) or last_over_time(quorate:thin_pool:seen_at:last_7d[2h]))
          < on (cluster, instance) group_left () (last_over_time(quorate:pools_complete:seen_at[2h]) or last_over_time(quorate:pools_complete:seen_at:last_7d[2h]))

      # Proxmox VE shows only the space for data as the usage of the storage.
      - record: quorate:thin_pool_metadata:ratio
        expr: max by (cluster, instance, node, pool) (quorate_thin_pool_metadata_ratio{job=~"proxmox|ceph|quorate-ceph"})

      # The fault that ThinPoolMetadataNearFull reports.
      - record: quorate:thin_pool_near_full
        expr: quorate:thin_pool_metadata:ratio > 0.8 or 0 * quorate:thin_pool_metadata:ratio

      # Above 0 once the fault has lasted, and 0 at its end. Without data, ThinPoolMetadataNearFull reads the last value.
      - record: quorate:thin_pool_near_full:lasting
        expr: |-
          min_over_time(quorate:thin_pool_near_full[30m]) == 0
          or quorate:thin_pool_near_full and quorate:thin_pool_near_full offset 30m > 0

      - alert: ThinPoolMetadataNearFull
        expr: |-
          max by (cluster, node, pool) ((quorate:thin_pool_near_full > 0
          or ((last_over_time(quorate:thin_pool_near_full:lasting[2h]) or last_over_time(quorate:thin_pool_near_full:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}) unless quorate:thin_pool_removed)
        for: 30m # the snapshot of a backup needs metadata for a while
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: At least {{ $value | humanizePercentage }} of the metadata is used. If the rest is used up, the pool becomes read-only and needs a repair.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ThinPoolMetadataNearFull.md
          summary: The metadata of thin pool {{ $labels.pool }} on {{ $labels.node }} is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that ThinPoolMetadataFull reports.
      - record: quorate:thin_pool_full
        expr: max by (cluster, instance, node, pool) (quorate_thin_pool_metadata_ratio{job=~"proxmox|ceph|quorate-ceph"} > 0.95 or quorate_thin_pool_failed{job=~"proxmox|ceph|quorate-ceph"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, ThinPoolMetadataFull reads the last value.
      - record: quorate:thin_pool_full:lasting
        expr: |-
          min_over_time(quorate:thin_pool_full[2m]) == 0
          or quorate:thin_pool_full and quorate:thin_pool_full offset 2m > 0

      - alert: ThinPoolMetadataFull
        expr: |-
          max by (cluster, node, pool) ((quorate:thin_pool_full > 0
          or ((last_over_time(quorate:thin_pool_full:lasting[2h]) or last_over_time(quorate:thin_pool_full:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}) unless quorate:thin_pool_removed)
        for: 2m # several readings of the pool
        labels:
          severity: critical
          subject: hardware
        annotations:
          description: Writes of guests with disks in {{ $labels.pool }} fail now or soon, even if the storage shows free space.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ThinPoolMetadataFull.md
          summary: Thin pool {{ $labels.pool }} on {{ $labels.node }} has failed, or its metadata is full{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that LocalPoolFull reports.
      - record: quorate:local_pool_full
        expr: max by (cluster, instance, node, pool) (max_over_time(quorate_local_pool_full{job=~"proxmox|ceph|quorate-ceph"}[5m]))

      # Above 0 once the fault has lasted, and 0 at its end. Without data, LocalPoolFull reads the last value.
      - record: quorate:local_pool_full:lasting
        expr: |-
          min_over_time(quorate:local_pool_full[1s]) == 0
          or quorate:local_pool_full and quorate:local_pool_full offset 1s > 0

      # StorageFull warns before this, but it waits, needs pvestatd, and knows only the pools that are storages.
      # A full pool often has a little space for a moment, so the alert ends only after 5 minutes with space.
      - alert: LocalPoolFull
        expr: |-
          max by (cluster, node, pool) ((quorate:local_pool_full > 0
          or ((last_over_time(quorate:local_pool_full:lasting[2h]) or last_over_time(quorate:local_pool_full:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}) unless (quorate:thin_pool_removed or quorate:zfs_pool_removed))
        for: 0s # a thin pool queues writes for only 60 s, and ZFS refuses them at once
        labels:
          severity: critical
          subject: hardware
        annotations:
          description: Writes that need new space in {{ $labels.pool }} hang or fail. Guests with disks there can stop and lose data.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/LocalPoolFull.md
          summary: Pool {{ $labels.pool }} on {{ $labels.node }} has no space left{{ with $labels.cluster }} ({{ . }}){{ end }}

  - name: quorate-temperatures
    interval: 1m
    rules:
      - record: quorate:node_cpu:ratio
        expr: |-
          max by (cluster, node) (label_replace((pve_cpu_usage_ratio{id=~"node/.+", job=~"proxmox|ceph|quorate-ceph"} unless on (cluster, job, instance) (
            up{job=~"proxmox|ceph|quorate-ceph"} == 0 or quorate_scrape_copies_omitted{job=~"proxmox|ceph|quorate-ceph"} == 1 or quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 0 or pve_up{id=~"cluster/.+", job=~"proxmox|ceph|quorate-ceph"} == 0
          )), "node", "$1", "id", "node/(.+)"))

      # Some boards report a critical temperature near 20 °C, which is wrong. The drivers of AMD Zen and of some other CPUs report
      # none. They get 96 °C, because Ryzen CPUs hold 95 °C under load by design. If a CPU has Tdie, its Tctl is up to 27 °C too high.
      # Inputs without a sensor show 127 °C or more. On the Super I/O chip of a board, they can show any value.
      - record: quorate:sensor_critical:celsius
        expr: |-
          node_hwmon_temp_crit_celsius{job=~"proxmox|ceph|quorate-ceph"} > 50
          unless node_hwmon_temp_celsius{job=~"proxmox|ceph|quorate-ceph"} >= 127
          unless on (cluster, instance, chip) node_hwmon_chip_names{chip_name=~"(nct6|it8|w836|f718).*", job=~"proxmox|ceph|quorate-ceph"}
          or (
            0 * node_hwmon_temp_celsius{job=~"proxmox|ceph|quorate-ceph"} + 96
            and on (cluster, instance, chip) node_hwmon_chip_names{chip_name=~"k8temp|k10temp|zenpower|coretemp|cpu[0-9]*_thermal", job=~"proxmox|ceph|quorate-ceph"}
            unless on (cluster, instance, chip, sensor)
            (node_hwmon_sensor_label{label="Tctl", job=~"proxmox|ceph|quorate-ceph"} and on (cluster, instance, chip) node_hwmon_sensor_label{label="Tdie", job=~"proxmox|ceph|quorate-ceph"})
          )

      # The fault that TemperatureCritical reports.
      - record: quorate:temperature_critical:seen
        expr: |-
          (node_hwmon_temp_celsius{job=~"proxmox|ceph|quorate-ceph"} >= on (cluster, job, instance, chip, sensor) quorate:sensor_critical:celsius)
          * on (cluster, instance) group_left (node) quorate:instance_node

      # Above 0 once the fault has lasted, and 0 at its end. Without data, TemperatureCritical reads the last value.
      - record: quorate:temperature_critical:lasting
        expr: |-
          group without () (quorate:temperature_critical:seen and present_over_time(quorate:temperature_critical:seen[2m15s])) and quorate:temperature_critical:seen offset 1m and quorate:temperature_critical:seen offset 2m
          or 0 * (
            ((last_over_time(quorate:temperature_critical:lasting[2h]) or last_over_time(quorate:temperature_critical:lasting:last_7d[2h])) > 0) and on (cluster, instance) node_hwmon_temp_celsius{job=~"proxmox|ceph|quorate-ceph"}
          ) unless (quorate:temperature_critical:seen and present_over_time(quorate:temperature_critical:seen[2m15s]))

      # A node that is off may have switched itself off because of the heat.
      # A restarted Prometheus still finds the old record of the fault at first, so the current value counts first.
      - alert: TemperatureCritical
        expr: |-
          max by (cluster, node, chip, sensor) (
            (quorate:temperature_critical:seen and present_over_time(quorate:temperature_critical:seen[2m15s])
          or 0 * ((last_over_time(quorate:temperature_critical:lasting[2h]) or last_over_time(quorate:temperature_critical:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}) unless on (cluster, job, instance, chip, sensor)
            node_hwmon_temp_celsius{job=~"proxmox|ceph|quorate-ceph"} < on (cluster, job, instance, chip, sensor) quorate:sensor_critical:celsius
          )
        for: 2m # a CPU reaches this temperature for seconds under load, and then becomes slower
        labels:
          severity: critical
          subject: hardware
        annotations:
          description: Sensor {{ $labels.sensor }} of {{ $labels.chip }} {{ with $value }}measures {{ . | printf "%.0f" }} °C, which is its critical temperature.{{ else }}had its critical temperature when the node last answered.{{ end }} The node can switch itself off.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/TemperatureCritical.md
          summary: '{{ $labels.node }} is too hot{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # Load heats a CPU. So the rule compares with the highest temperatures of the last week, and ignores sensors that are
      # far from their critical temperature.
      - record: quorate:temperature_high
        expr: |-
          (
            node_hwmon_temp_celsius{job=~"proxmox|ceph|quorate-ceph"} > 10 + last_over_time(quorate:temperature_of_week:max[2h])
            and on (cluster, job, instance, chip, sensor)
            (node_hwmon_temp_celsius{job=~"proxmox|ceph|quorate-ceph"} > on (cluster, job, instance, chip, sensor) (0.75 * quorate:sensor_critical:celsius))
          )
          * on (cluster, instance) group_left (node) quorate:instance_node

      # The fault that TemperatureUnusual reports.
      - record: quorate:temperature_unusual:seen
        expr: |-
          quorate:temperature_high
          unless on (cluster, node) avg_over_time(quorate:node_cpu:ratio[10m]) > 0.15 + avg_over_time(quorate:node_cpu:ratio[1d:15m])

      # Above 0 once the fault has lasted, and 0 at its end. Without data, TemperatureUnusual reads the last value.
      - record: quorate:temperature_unusual:lasting
        expr: |-
          group without () (quorate:temperature_unusual:seen and present_over_time(quorate:temperature_unusual:seen[2m15s])) and quorate:temperature_unusual:seen offset 15m and quorate:temperature_unusual:seen offset 30m
          or 0 * (
            ((last_over_time(quorate:temperature_unusual:lasting[2h]) or last_over_time(quorate:temperature_unusual:lasting:last_7d[2h])) > 0) and on (cluster, instance) (node_hwmon_temp_celsius{job=~"proxmox|ceph|quorate-ceph"} and last_over_time(quorate:temperature_of_week:max[2h]))
            unless quorate:temperature_high
          ) unless (quorate:temperature_unusual:seen and present_over_time(quorate:temperature_unusual:seen[2m15s]))

      # A rare load is not in that week, such as the first weekly backup. With a failed fan, the node is also hot at its usual load.
      - alert: TemperatureUnusual
        expr: |-
          max by (cluster, node, chip, sensor) (quorate:temperature_high and ((last_over_time(quorate:temperature_unusual:lasting[2h]) or last_over_time(quorate:temperature_unusual:lasting:last_7d[2h])) > 0) or (quorate:temperature_unusual:seen and present_over_time(quorate:temperature_unusual:seen[2m15s])
          or 0 * ((last_over_time(quorate:temperature_unusual:lasting[2h]) or last_over_time(quorate:temperature_unusual:lasting:last_7d[2h])) > 0) and on (cluster, instance) up{job=~"proxmox|ceph|quorate-ceph"}))
        for: 30m # longer than a short load
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: Sensor {{ $labels.sensor }} of {{ $labels.chip }} {{ with $value }}measures {{ . | printf "%.0f" }} °C{{ else }}was hot when the node last answered{{ end }}. {{- $sensor := printf "cluster=%q, chip=%q, sensor=%q" (or $labels.cluster "") $labels.chip $labels.sensor }} {{- $week := "max(last_over_time(quorate:temperature_of_week:max{%s}[2h]) and on (cluster, instance) quorate:instance_node{node=%q})" }} {{- range printf $week $sensor $labels.node | query }} In the week before, it had at most {{ printf "%.0f" .Value }} °C.{{ end }} A fan or the air conditioning may have failed.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/TemperatureUnusual.md
          summary: '{{ $labels.node }} is much hotter than usual{{ with $labels.cluster }} ({{ . }}){{ end }}'

      # One alert for the cluster, because an old unit of the service has this effect on all nodes.
      - record: quorate:disks_read:ratio
        expr: |-
          max by (cluster, job, instance) (
            avg_over_time(quorate_scrape_collector_success{collector="disk", job=~"proxmox|ceph|quorate-ceph"}[10m]) and quorate_scrape_collector_success{collector="disk", job=~"proxmox|ceph|quorate-ceph"}
            or on (cluster, job, instance) quorate_build_info{job=~"proxmox|ceph|quorate-ceph"} # the collector is switched off
          )

      - alert: DisksNotRead
        expr: count by (cluster) ((last_over_time(quorate:disks_read:ratio[2h]) or last_over_time(quorate:disks_read:ratio:last_7d[2h])) < 0.5 and on (cluster, job, instance) up{job=~"proxmox|ceph|quorate-ceph"})
        for: 1h # time to upgrade all nodes
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: 'Number of nodes: {{ $value }}. No alert about the health of their disks can fire.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/DisksNotRead.md
          summary: The exporters cannot read disks on some nodes{{ with $labels.cluster }} ({{ . }}){{ end }}

  # Ranges of weeks are dear, and their results change slowly.
  - name: quorate-hardware-weeks
    interval: 1h
    rules:
      - record: quorate:disk_errors:min1w
        expr: min by (cluster, node, model, serial, type) (min_over_time(quorate_disk_errors{job=~"proxmox|ceph|quorate-ceph"}[1w:1h]))

      # The rate of the last 2 weeks. Prometheus can have fewer days; they count as at least 7, because the wear has steps of 1%.
      - record: quorate:disk_wear:per_day
        expr: |-
          (
            max by (cluster, node, model, serial) (last_over_time(quorate_disk_wear_ratio{job=~"proxmox|ceph|quorate-ceph"}[1h]))
            - min by (cluster, node, model, serial) (min_over_time(quorate_disk_wear_ratio{job=~"proxmox|ceph|quorate-ceph"}[2w:6h]))
          )
          / clamp_min(max by (cluster, node, model, serial) (count_over_time(quorate_disk_wear_ratio{job=~"proxmox|ceph|quorate-ceph"}[2w:6h])) / 4, 7)

      - record: quorate:temperature_of_week:max
        expr: max_over_time(node_hwmon_temp_celsius{job=~"proxmox|ceph|quorate-ceph"}[1w:15m] offset 1d)

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-hardware-last-known
    interval: 4m
    rules:
      - record: quorate:root_filesystem_failed:last_1d
        expr: last_over_time(quorate:root_filesystem_failed[22h])

      - record: quorate:zfs_pool_state:seen_at:last_7d
        expr: last_over_time(quorate:zfs_pool_state:seen_at[6d22h])

      - record: quorate:pools_complete:seen_at:last_7d
        expr: last_over_time(quorate:pools_complete:seen_at[6d22h])

      - record: quorate:zfs_pool_degraded:lasting:last_7d
        expr: last_over_time(quorate:zfs_pool_degraded:lasting[6d22h])

      - record: quorate:zfs_pool_unavailable:lasting:last_7d
        expr: last_over_time(quorate:zfs_pool_unavailable:lasting[6d22h])

      - record: quorate:zfs_pool_errors:lasting:last_7d
        expr: last_over_time(quorate:zfs_pool_errors:lasting[6d22h])

      - record: quorate:md_array_state:seen_at:last_7d
        expr: last_over_time(quorate:md_array_state:seen_at[6d22h])

      - record: quorate:md_array_degraded:lasting:last_7d
        expr: last_over_time(quorate:md_array_degraded:lasting[6d22h])

      - record: quorate:md_array_failed:lasting:last_7d
        expr: last_over_time(quorate:md_array_failed:lasting[6d22h])

      - record: quorate:thin_pool:seen_at:last_7d
        expr: last_over_time(quorate:thin_pool:seen_at[6d22h])

      - record: quorate:thin_pool_near_full:lasting:last_7d
        expr: last_over_time(quorate:thin_pool_near_full:lasting[6d22h])

      - record: quorate:thin_pool_full:lasting:last_7d
        expr: last_over_time(quorate:thin_pool_full:lasting[6d22h])

      - record: quorate:local_pool_full:lasting:last_7d
        expr: last_over_time(quorate:local_pool_full:lasting[6d22h])

      - record: quorate:temperature_critical:lasting:last_7d
        expr: last_over_time(quorate:temperature_critical:lasting[6d22h])

      - record: quorate:temperature_unusual:lasting:last_7d
        expr: last_over_time(quorate:temperature_unusual:lasting[6d22h])

      - record: quorate:disks_read:ratio:last_7d
        expr: last_over_time(quorate:disks_read:ratio[6d22h])
