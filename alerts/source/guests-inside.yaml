# What the exporter of a node reports about its own guests beside their status: file systems of VMs, and guests that are stuck.
groups:
  - name: quorate-guests-inside
    interval: 1m
    rules:
      - alert: VMDiskNearFull
        fault: max by (cluster, node, id, name, mountpoint) (quorate_vm_disk_used_ratio) > $threshold(VMDiskNearFull, max by (cluster, node, id, name, mountpoint) (quorate_vm_disk_used_ratio))
        recorded_as: quorate:vm_disk_near_full:seen
        healthy: $held() and on (cluster, node) quorate:containers_read unless present_over_time(quorate:vm_disk_near_full:seen[30m])
        hold: 1d
        for: 15m # a second reading confirms it
        threshold: {min: 50, max: 99.9, scale: 0.01, meaning: 'used space, in percent'}
        severity: warning
        about: [node, id]
        object: [mountpoint]
        short: A file system in a VM is nearly full
        title: File system {{ $labels.mountpoint }} in $guest($labels) on {{ $labels.node }} is nearly full
        end: $guest($labels) no longer reports a nearly full file system {{ $labels.mountpoint }} on {{ $labels.node }}
        description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}The programs of the VM fail when no space is left.'

      - alert: VMDiskFull
        fault: max by (cluster, node, id, name, mountpoint) (quorate_vm_disk_used_ratio) > $threshold(VMDiskFull, max by (cluster, node, id, name, mountpoint) (quorate_vm_disk_used_ratio))
        recorded_as: quorate:vm_disk_full:seen
        healthy: $held() and on (cluster, node) quorate:containers_read unless present_over_time(quorate:vm_disk_full:seen[5m])
        hold: 1d
        for: 0s # the next reading is minutes away
        threshold: {min: 50, max: 99.9, scale: 0.01, meaning: 'used space, in percent'}
        severity: critical
        about: [node, id]
        object: [mountpoint]
        short: A file system in a VM is full
        title: File system {{ $labels.mountpoint }} in $guest($labels) on {{ $labels.node }} is full
        end: $guest($labels) no longer reports a full file system {{ $labels.mountpoint }} on {{ $labels.node }}
        description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}The programs of the VM can fail, and lose data.'

      - alert: GuestStuck
        fault: group by (cluster, node, id, name, reason) (quorate_guest_stuck_seconds)
        recorded_as: quorate:guest_stuck:seen
        healthy: $held() and on (cluster, node) quorate:containers_read unless present_over_time(quorate:guest_stuck:seen[4m])
        hold: 1d
        for: 0s # the exporter has waited
        severity: critical
        about: [node, id]
        short: A guest is stuck
        title: Guest $guest($labels) on {{ $labels.node }} is stuck
        end: guest $guest($labels) is no longer stuck on {{ $labels.node }}
        description: >-
          {{ if eq $labels.reason "frozen" }}Its file systems were frozen and not thawed.
          {{- else if eq $labels.reason "lock" }}It has a lock, and has not worked for far longer than usual.
          {{- else if eq $labels.reason "asleep" }}It should run, and has gone to sleep.
          {{- else }}It neither uses its disks nor sends, and its agent no longer answers.{{ end }}
