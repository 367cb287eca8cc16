route:
  receiver: a
  routes:
    # BEGIN quorate: `quorate bundle` replaces this block. Put your own entries outside of it.
    - matchers: [subject = backups, severity = warning, alertname =~ "BackupFailed|ClusterBackupOld|GuestBackupOld|GuestNotBackedUp|ReplicationFailed|StorageGrowth|StorageNearFull|StorageUnavailable"]
      receiver: quorate-day
      group_by: [cluster, subject]
      group_wait: 30s
      group_interval: 5m
      repeat_interval: 1d
    # END quorate
receivers:
  - name: a
    webhook_configs: [{url: "http://localhost/hunter2"}]
  - name: b
    webhook_configs: [{url: "http://localhost/b"}]
  # BEGIN quorate: `quorate bundle` replaces this block. Put your own entries outside of it.
  # These are copies of your receivers. After you change an address or a password in yours,
  # run `quorate bundle alertmanager FILE --write`. Until then, the alerts of Quorate use the old one.
  # quorate flags: {"version":1,"warning":["b"]}
  - name: quorate-page
    webhook_configs:
      - {url: "http://localhost/hunter2"}
  - name: quorate-day
    webhook_configs:
      - {url: "http://localhost/b"}
  - name: quorate-nobody
  # END quorate
templates:
  # BEGIN quorate: `quorate bundle` replaces this block. Put your own entries outside of it.
  - quorate/templates/quorate.tmpl
  # END quorate
inhibit_rules:
  # BEGIN quorate: `quorate bundle` replaces this block. Put your own entries outside of it.
  - source_matchers: [subject = quorum, severity = critical, alertname = ClusterUnreachable]
    target_matchers: [subject = backups, severity =~ "critical|warning", alertname =~ "BackupFailed|ClusterBackupOld|GuestBackupOld|GuestNotBackedUp|GuestStorageLost|ReplicationFailed|StorageFull|StorageGrowth|StorageNearFull|StorageUnavailable"]
    equal: [cluster]
  # END quorate
