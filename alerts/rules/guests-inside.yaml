# Generated from alerts/source in the repository of Quorate. Do not edit.

# What the exporter of a node reports about its own guests beside their status: file systems of VMs, and guests that are stuck.
groups:
  - name: quorate-guests-inside
    interval: 1m
    rules:
      # The fault that VMDiskNearFull reports.
      - record: quorate:vm_disk_near_full:seen
        expr: max by (cluster, node, id, name, mountpoint) (quorate_vm_disk_used_ratio{job=~"proxmox|ceph|quorate-ceph"}) > 0.9

      # Above 0 once the fault has lasted, and 0 at its end. Without data, VMDiskNearFull reads the last value.
      - record: quorate:vm_disk_near_full:lasting
        expr: |-
          group without () (quorate:vm_disk_near_full:seen and present_over_time(quorate:vm_disk_near_full:seen[2m15s])) and quorate:vm_disk_near_full:seen offset 7m30s and quorate:vm_disk_near_full:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:vm_disk_near_full:lasting[2h]) or last_over_time(quorate:vm_disk_near_full:lasting:last_1d[2h])) > 0) and on (cluster, node) quorate:containers_read unless present_over_time(quorate:vm_disk_near_full:seen[30m])
          ) unless (quorate:vm_disk_near_full:seen and present_over_time(quorate:vm_disk_near_full:seen[2m15s]))

      - alert: VMDiskNearFull
        expr: |-
          quorate:vm_disk_near_full:seen and present_over_time(quorate:vm_disk_near_full:seen[2m15s])
          or 0 * ((last_over_time(quorate:vm_disk_near_full:lasting[2h]) or last_over_time(quorate:vm_disk_near_full:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15m # a second reading confirms it
        labels:
          severity: warning
          subject: guests
        annotations:
          description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}The programs of the VM fail when no space is left.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMDiskNearFull.md
          summary: File system {{ $labels.mountpoint }} in {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} on {{ $labels.node }} is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that VMDiskFull reports.
      - record: quorate:vm_disk_full:seen
        expr: max by (cluster, node, id, name, mountpoint) (quorate_vm_disk_used_ratio{job=~"proxmox|ceph|quorate-ceph"}) > 0.98

      # Above 0 once the fault has lasted, and 0 at its end. Without data, VMDiskFull reads the last value.
      - record: quorate:vm_disk_full:lasting
        expr: |-
          group without () (quorate:vm_disk_full:seen and present_over_time(quorate:vm_disk_full:seen[2m15s])) and quorate:vm_disk_full:seen offset 1s and quorate:vm_disk_full:seen offset 1s
          or 0 * (
            ((last_over_time(quorate:vm_disk_full:lasting[2h]) or last_over_time(quorate:vm_disk_full:lasting:last_1d[2h])) > 0) and on (cluster, node) quorate:containers_read unless present_over_time(quorate:vm_disk_full:seen[5m])
          ) unless (quorate:vm_disk_full:seen and present_over_time(quorate:vm_disk_full:seen[2m15s]))

      - alert: VMDiskFull
        expr: |-
          quorate:vm_disk_full:seen and present_over_time(quorate:vm_disk_full:seen[2m15s])
          or 0 * ((last_over_time(quorate:vm_disk_full:lasting[2h]) or last_over_time(quorate:vm_disk_full:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 0s # the next reading is minutes away
        labels:
          severity: critical
          subject: guests
        annotations:
          description: '{{ with $value }}{{ . | humanizePercentage }} of the space is used. {{ end }}The programs of the VM can fail, and lose data.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMDiskFull.md
          summary: File system {{ $labels.mountpoint }} in {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} on {{ $labels.node }} is full{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that GuestStuck reports.
      - record: quorate:guest_stuck:seen
        expr: group by (cluster, node, id, name, reason) (quorate_guest_stuck_seconds{job=~"proxmox|ceph|quorate-ceph"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, GuestStuck reads the last value.
      - record: quorate:guest_stuck:lasting
        expr: |-
          group without () (quorate:guest_stuck:seen and present_over_time(quorate:guest_stuck:seen[2m15s])) and quorate:guest_stuck:seen offset 1s and quorate:guest_stuck:seen offset 1s
          or 0 * (
            ((last_over_time(quorate:guest_stuck:lasting[2h]) or last_over_time(quorate:guest_stuck:lasting:last_1d[2h])) > 0) and on (cluster, node) quorate:containers_read unless present_over_time(quorate:guest_stuck:seen[4m])
          ) unless (quorate:guest_stuck:seen and present_over_time(quorate:guest_stuck:seen[2m15s]))

      - alert: GuestStuck
        expr: |-
          quorate:guest_stuck:seen and present_over_time(quorate:guest_stuck:seen[2m15s])
          or ((last_over_time(quorate:guest_stuck:lasting[2h]) or last_over_time(quorate:guest_stuck:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 0s # the exporter has waited
        labels:
          severity: critical
          subject: guests
        annotations:
          description: '{{ if eq $labels.reason "frozen" }}Its file systems were frozen and not thawed. {{- else if eq $labels.reason "lock" }}It has a lock, and has not worked for far longer than usual. {{- else if eq $labels.reason "asleep" }}It should run, and has gone to sleep. {{- else }}It neither uses its disks nor sends, and its agent no longer answers.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStuck.md
          summary: Guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }}{{ with $labels.name | reReplaceAll "^(VM |CT)[1-9][0-9][0-9]+$" "" }} ({{ . }}){{ end }} on {{ $labels.node }} is stuck{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-guests-inside-last-known
    interval: 4m
    rules:
      - record: quorate:vm_disk_near_full:lasting:last_1d
        expr: last_over_time(quorate:vm_disk_near_full:lasting[22h])

      - record: quorate:vm_disk_full:lasting:last_1d
        expr: last_over_time(quorate:vm_disk_full:lasting[22h])

      - record: quorate:guest_stuck:lasting:last_1d
        expr: last_over_time(quorate:guest_stuck:lasting[22h])
