# The backups on Proxmox Backup Server. The exporter judges them, and one node with a token is enough.
groups:
  - name: quorate-backups-stored
    interval: 1m
    rules:
      - alert: GuestBackupMissing
        fault: max by (cluster, id, storage) (quorate_guest_backup_missing)
        recorded_as: quorate:guest_backup_missing:seen
        hold: 1d
        for: 15m # a second reading confirms it, and a person who deletes a guest can begin with its backups
        severity: warning
        about: [id]
        object: [storage]
        short: Backups of the guest are missing
        title: Backups of guest $id($labels.id) are missing on {{ $labels.storage }}
        end: no further backup of guest $id($labels.id) is missing on {{ $labels.storage }}
        description: The server lacks the backup of the last task, or most backups of the guest have disappeared at once.

      - alert: GuestBackupCorrupt
        fault: max by (cluster, id, storage) (quorate_guest_backup_corrupt)
        recorded_as: quorate:guest_backup_corrupt:seen
        hold: 1d
        for: 15m # a second reading confirms it
        severity: warning
        about: [id]
        object: [storage]
        short: The guest's newest backup is corrupt
        title: The newest backup of guest $id($labels.id) on {{ $labels.storage }} is corrupt
        end: guest $id($labels.id) no longer has a corrupt backup as its newest on {{ $labels.storage }}
        description: It has failed its verification, or its manifest is damaged.
