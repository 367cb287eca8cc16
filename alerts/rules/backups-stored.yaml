# Generated from alerts/source in the repository of Quorate. Do not edit.

# The backups on Proxmox Backup Server. The exporter judges them, and one node with a token is enough.
groups:
  - name: quorate-backups-stored
    interval: 1m
    rules:
      # The fault that GuestBackupMissing reports.
      - record: quorate:guest_backup_missing:seen
        expr: max by (cluster, id, storage) (quorate_guest_backup_missing{job=~"proxmox|ceph|quorate-ceph"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, GuestBackupMissing reads the last value.
      - record: quorate:guest_backup_missing:lasting
        expr: |-
          min_over_time(quorate:guest_backup_missing:seen[15m]) == 0
          or quorate:guest_backup_missing:seen and quorate:guest_backup_missing:seen offset 15m > 0

      - alert: GuestBackupMissing
        expr: |-
          quorate:guest_backup_missing:seen > 0
          or ((last_over_time(quorate:guest_backup_missing:lasting[2h]) or last_over_time(quorate:guest_backup_missing:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15m # a second reading confirms it, and a person who deletes a guest can begin with its backups
        labels:
          severity: warning
          subject: backups
        annotations:
          description: The server lacks the backup of the last task, or most backups of the guest have disappeared at once.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupMissing.md
          summary: Backups of guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} are missing on {{ $labels.storage }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that GuestBackupCorrupt reports.
      - record: quorate:guest_backup_corrupt:seen
        expr: max by (cluster, id, storage) (quorate_guest_backup_corrupt{job=~"proxmox|ceph|quorate-ceph"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, GuestBackupCorrupt reads the last value.
      - record: quorate:guest_backup_corrupt:lasting
        expr: |-
          min_over_time(quorate:guest_backup_corrupt:seen[15m]) == 0
          or quorate:guest_backup_corrupt:seen and quorate:guest_backup_corrupt:seen offset 15m > 0

      - alert: GuestBackupCorrupt
        expr: |-
          quorate:guest_backup_corrupt:seen > 0
          or ((last_over_time(quorate:guest_backup_corrupt:lasting[2h]) or last_over_time(quorate:guest_backup_corrupt:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15m # a second reading confirms it
        labels:
          severity: warning
          subject: backups
        annotations:
          description: It has failed its verification, or its manifest is damaged.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupCorrupt.md
          summary: The newest backup of guest {{ $labels.id | reReplaceAll "qemu/" "vm:" | reReplaceAll "lxc/" "ct:" }} on {{ $labels.storage }} is corrupt{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-backups-stored-last-known
    interval: 4m
    rules:
      - record: quorate:guest_backup_missing:lasting:last_1d
        expr: last_over_time(quorate:guest_backup_missing:lasting[22h])

      - record: quorate:guest_backup_corrupt:lasting:last_1d
        expr: last_over_time(quorate:guest_backup_corrupt:lasting[22h])
