# The rules about nodes and guests need what the exporters remember.
groups:
  - name: quorate-exporter-memory
    interval: 1m
    rules:
      # 1 for a node whose exporter lacks the faults, or the tasks that these need.
      - alert: QuorateExporterTooOld
        fault: |
          min by (cluster, node) (
            0 * pve_vm_migrate_total and on (cluster, instance) quorate_faults_known_since_timestamp_seconds
            or group by (cluster, node) (pve_vm_migrate_total or pve_onboot_status)
          )
        recorded_as: quorate:faults_missing
        steady: true
        hold: 1d
        for: 30m # time to upgrade the exporters of all nodes
        severity: warning
        about: [node]
        short: The exporter lacks a collector
        title: 'The exporter on node {{ $labels.node }} is too old for the alert rules, or lacks a collector'
        end: the exporter on node {{ $labels.node }} has all that the alert rules need
        description: 'It lacks the collector faults or tasks, so a crash of a guest without HA is not reported on {{ $labels.node }}. If all exporters are too old, most alerts about guests, HA and migrations cannot fire, a lost node is reported after 2 minutes, and a reboot counts as a loss.'

      - alert: QuorateFaultsNotSaved
        fault: max by (cluster, node) (quorate_faults_unsaved or quorate_pager_file_unsaved or quorate_pager_file_unsaved{job="pager"})
        recorded_as: quorate:faults_unsaved
        steady: true
        hold: 1d
        for: 30m # the alert about a full disk comes first
        severity: warning
        about: [node]
        short: Quorate cannot save its state
        title: 'Quorate{{ with $labels.node }} on node {{ . }}{{ end }} cannot save its state'
        end: Quorate{{ with $labels.node }} on node {{ . }}{{ end }} can save its state again
        description: 'Alerts still work. After a restart, the exporter can lack the time and the guests of a lost node, and which guests were stopped on purpose. A pager on this node can lose the messages that it has not sent yet.'

      - alert: MonitoringDiskNearFull
        fault: max by (cluster) (quorate_monitoring_disk_near_full)
        recorded_as: quorate:monitoring_disk_near_full
        steady: true
        hold: 1d
        for: 5m # Prometheus needs more space while it compacts its data
        severity: warning
        short: The disk of Prometheus is nearly full
        title: 'The disk of Prometheus is nearly full'
        end: the disk of Prometheus has enough space
        description: 'It has less than 10 % free. When it is full, no fault of the cluster is reported.'
