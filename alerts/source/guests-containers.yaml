# The limits of containers. Each exporter reports the running containers of its own node that use at least half of a limit.
groups:
  - name: quorate-containers
    interval: 1m
    rules:
      # The nodes whose exporter has current values. A container that it does not report has enough room, is off, or has left.
      - record: quorate:containers_read
        expr: |
          group by (cluster, node) (
            quorate_guests_running and on (cluster, instance) quorate_source_up{source="pve"} == 1 and on (cluster, instance) pve_cluster_quorum == 1
          )
          and on (cluster, node) quorate:node_uptime:seconds

      # Both alerts end after half an hour below the threshold, so that a value near it does not send one message after another.
      - alert: ContainerMemoryLow
        fault: max by (cluster, node, id, name) (quorate_container_memory_used_ratio) > $threshold(ContainerMemoryLow, max by (cluster, node, id, name) (quorate_container_memory_used_ratio))
        recorded_as: quorate:container_memory_low:seen
        healthy: $held() and on (cluster, node) quorate:containers_read unless present_over_time(quorate:container_memory_low:seen[30m])
        hold: 1d
        for: 15m # longer than a build or an update usually needs all memory
        threshold: {min: 50, max: 99.9, scale: 0.01, meaning: 'used memory, in percent'}
        severity: warning
        about: [node, id]
        short: A container is short of memory
        title: Container $guest($labels) on {{ $labels.node }} is short of memory
        end: container $guest($labels) is no longer short of memory on {{ $labels.node }}
        description: >-
          {{ with $value }}It uses {{ . | humanizePercentage }} of its memory, without its file cache. {{ end }}At its limit, it becomes
          slow, and the kernel kills its processes.

      - alert: ContainerDiskNearFull
        fault: max by (cluster, node, id, name) (quorate_container_disk_used_ratio) > $threshold(ContainerDiskNearFull, max by (cluster, node, id, name) (quorate_container_disk_used_ratio))
        recorded_as: quorate:container_disk_near_full:seen
        healthy: $held() and on (cluster, node) quorate:containers_read unless present_over_time(quorate:container_disk_near_full:seen[30m])
        hold: 1d
        for: 15m # an update needs space for its downloads for some minutes
        threshold: {min: 50, max: 99.9, scale: 0.01, meaning: 'used space, in percent'}
        severity: warning
        about: [node, id]
        short: A container's disk is nearly full
        title: The root disk of $guest($labels) on {{ $labels.node }} is nearly full
        end: $guest($labels) no longer runs with a nearly full root disk on {{ $labels.node }}
        description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}The programs of the container fail when no space is left.'

      # A full disk often has a little space for a moment, so the alert ends only after 5 minutes with space.
      - alert: ContainerDiskFull
        fault: max by (cluster, node, id, name) (quorate_container_disk_full_ratio)
        recorded_as: quorate:container_disk_full:seen
        healthy: $held() and on (cluster, node) quorate:containers_read unless present_over_time(quorate:container_disk_full:seen[5m])
        hold: 1d
        for: 5m # like StorageFull
        severity: critical
        about: [node, id]
        short: A container's disk is full
        title: The root disk of $guest($labels) on {{ $labels.node }} is full
        end: $guest($labels) no longer runs with a full root disk on {{ $labels.node }}
        description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}The programs of the container can fail, and lose data.'
