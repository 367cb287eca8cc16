# Generated from alerts/source in the repository of Quorate. Do not edit.

# The limits of containers. Each exporter reports the running containers of its own node that use at least half of a limit.
groups:
  - name: quorate-containers
    interval: 1m
    rules:
      # The nodes whose exporter has current values. A container that it does not report has enough room, is off, or has left.
      - record: quorate:containers_read
        expr: |-
          group by (cluster, node) (
            quorate_guests_running{job=~"proxmox|ceph|quorate-ceph"} and on (cluster, instance) quorate_source_up{source="pve", job=~"proxmox|ceph|quorate-ceph"} == 1 and on (cluster, instance) pve_cluster_quorum{job=~"proxmox|ceph|quorate-ceph"} == 1
          )
          and on (cluster, node) quorate:node_uptime:seconds

      # The fault that ContainerMemoryLow reports.
      - record: quorate:container_memory_low:seen
        expr: max by (cluster, node, id, name) (quorate_container_memory_used_ratio{job=~"proxmox|ceph|quorate-ceph"}) > 0.95

      # Above 0 once the fault has lasted, and 0 at its end. Without data, ContainerMemoryLow reads the last value.
      - record: quorate:container_memory_low:lasting
        expr: |-
          group without () (quorate:container_memory_low:seen and present_over_time(quorate:container_memory_low:seen[2m15s])) and quorate:container_memory_low:seen offset 7m30s and quorate:container_memory_low:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:container_memory_low:lasting[2h]) or last_over_time(quorate:container_memory_low:lasting:last_1d[2h])) > 0) and on (cluster, node) quorate:containers_read unless present_over_time(quorate:container_memory_low:seen[30m])
          ) unless (quorate:container_memory_low:seen and present_over_time(quorate:container_memory_low:seen[2m15s]))

      # Both alerts end after half an hour below the threshold, so that a value near it does not send one message after another.
      - alert: ContainerMemoryLow
        expr: |-
          quorate:container_memory_low:seen and present_over_time(quorate:container_memory_low:seen[2m15s])
          or 0 * ((last_over_time(quorate:container_memory_low:lasting[2h]) or last_over_time(quorate:container_memory_low:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15m # longer than a build or an update usually needs all memory
        labels:
          severity: warning
          subject: guests
        annotations:
          description: '{{ with $value }}It uses {{ . | humanizePercentage }} of its memory, without its file cache. {{ end }}At its limit, it becomes slow, and the kernel kills its processes.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ContainerMemoryLow.md
          summary: Container {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} on {{ $labels.node }} is short of memory{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that ContainerDiskNearFull reports.
      - record: quorate:container_disk_near_full:seen
        expr: max by (cluster, node, id, name) (quorate_container_disk_used_ratio{job=~"proxmox|ceph|quorate-ceph"}) > 0.9

      # Above 0 once the fault has lasted, and 0 at its end. Without data, ContainerDiskNearFull reads the last value.
      - record: quorate:container_disk_near_full:lasting
        expr: |-
          group without () (quorate:container_disk_near_full:seen and present_over_time(quorate:container_disk_near_full:seen[2m15s])) and quorate:container_disk_near_full:seen offset 7m30s and quorate:container_disk_near_full:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:container_disk_near_full:lasting[2h]) or last_over_time(quorate:container_disk_near_full:lasting:last_1d[2h])) > 0) and on (cluster, node) quorate:containers_read unless present_over_time(quorate:container_disk_near_full:seen[30m])
          ) unless (quorate:container_disk_near_full:seen and present_over_time(quorate:container_disk_near_full:seen[2m15s]))

      - alert: ContainerDiskNearFull
        expr: |-
          quorate:container_disk_near_full:seen and present_over_time(quorate:container_disk_near_full:seen[2m15s])
          or 0 * ((last_over_time(quorate:container_disk_near_full:lasting[2h]) or last_over_time(quorate:container_disk_near_full:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15m # an update needs space for its downloads for some minutes
        labels:
          severity: warning
          subject: guests
        annotations:
          description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}The programs of the container fail when no space is left.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ContainerDiskNearFull.md
          summary: The root disk of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} on {{ $labels.node }} is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that ContainerDiskFull reports.
      - record: quorate:container_disk_full:seen
        expr: max by (cluster, node, id, name) (quorate_container_disk_full_ratio{job=~"proxmox|ceph|quorate-ceph"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, ContainerDiskFull reads the last value.
      - record: quorate:container_disk_full:lasting
        expr: |-
          group without () (quorate:container_disk_full:seen and present_over_time(quorate:container_disk_full:seen[2m15s])) and quorate:container_disk_full:seen offset 2m30s and quorate:container_disk_full:seen offset 5m
          or 0 * (
            ((last_over_time(quorate:container_disk_full:lasting[2h]) or last_over_time(quorate:container_disk_full:lasting:last_1d[2h])) > 0) and on (cluster, node) quorate:containers_read unless present_over_time(quorate:container_disk_full:seen[5m])
          ) unless (quorate:container_disk_full:seen and present_over_time(quorate:container_disk_full:seen[2m15s]))

      # A full disk often has a little space for a moment, so the alert ends only after 5 minutes with space.
      - alert: ContainerDiskFull
        expr: |-
          quorate:container_disk_full:seen and present_over_time(quorate:container_disk_full:seen[2m15s])
          or 0 * ((last_over_time(quorate:container_disk_full:lasting[2h]) or last_over_time(quorate:container_disk_full:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 5m # like StorageFull
        labels:
          severity: critical
          subject: guests
        annotations:
          description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}The programs of the container can fail, and lose data.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ContainerDiskFull.md
          summary: The root disk of {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} on {{ $labels.node }} is full{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-guests-containers-last-known
    interval: 4m
    rules:
      - record: quorate:container_memory_low:lasting:last_1d
        expr: last_over_time(quorate:container_memory_low:lasting[22h])

      - record: quorate:container_disk_near_full:lasting:last_1d
        expr: last_over_time(quorate:container_disk_near_full:lasting[22h])

      - record: quorate:container_disk_full:lasting:last_1d
        expr: last_over_time(quorate:container_disk_full:lasting[22h])
