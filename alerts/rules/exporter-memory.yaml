# Generated from alerts/source in the repository of Quorate. Do not edit.

# The rules about nodes and guests need what the exporters remember.
groups:
  - name: quorate-exporter-memory
    interval: 1m
    rules:
      # The fault that QuorateExporterTooOld reports.
      - record: quorate:faults_missing
        expr: |-
          min by (cluster, node) (
            0 * pve_vm_migrate_total{job=~"proxmox|ceph|quorate-ceph"} and on (cluster, instance) quorate_faults_known_since_timestamp_seconds{job=~"proxmox|ceph|quorate-ceph"}
            or group by (cluster, node) (pve_vm_migrate_total{job=~"proxmox|ceph|quorate-ceph"} or pve_onboot_status{job=~"proxmox|ceph|quorate-ceph"})
          )

      # 1 for a node whose exporter lacks the faults, or the tasks that these need.
      - alert: QuorateExporterTooOld
        expr: ((last_over_time(quorate:faults_missing[2h]) or last_over_time(quorate:faults_missing:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 30m # time to upgrade the exporters of all nodes
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: It lacks the collector faults or tasks, so a crash of a guest without HA is not reported on {{ $labels.node }}. If all exporters are too old, most alerts about guests, HA and migrations cannot fire, a lost node is reported after 2 minutes, and a reboot counts as a loss.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateExporterTooOld.md
          summary: The exporter on node {{ $labels.node }} is too old for the alert rules, or lacks a collector{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that QuorateFaultsNotSaved reports.
      - record: quorate:faults_unsaved
        expr: max by (cluster, node) (quorate_faults_unsaved{job=~"proxmox|ceph|quorate-ceph"} or quorate_pager_file_unsaved{job=~"proxmox|ceph|quorate-ceph"} or quorate_pager_file_unsaved{job="pager"})

      - alert: QuorateFaultsNotSaved
        expr: ((last_over_time(quorate:faults_unsaved[2h]) or last_over_time(quorate:faults_unsaved:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 30m # the alert about a full disk comes first
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: Alerts still work. After a restart, the exporter can lack the time and the guests of a lost node, and which guests were stopped on purpose. A pager on this node can lose the messages that it has not sent yet.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateFaultsNotSaved.md
          summary: Quorate{{ with $labels.node }} on node {{ . }}{{ end }} cannot save its state{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The fault that MonitoringDiskNearFull reports.
      - record: quorate:monitoring_disk_near_full
        expr: max by (cluster) (quorate_monitoring_disk_near_full{job=~"proxmox|ceph|quorate-ceph"})

      - alert: MonitoringDiskNearFull
        expr: ((last_over_time(quorate:monitoring_disk_near_full[2h]) or last_over_time(quorate:monitoring_disk_near_full:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 5m # Prometheus needs more space while it compacts its data
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: It has less than 10 % free. When it is full, no fault of the cluster is reported.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/MonitoringDiskNearFull.md
          summary: The disk of Prometheus is nearly full{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-exporter-memory-last-known
    interval: 4m
    rules:
      - record: quorate:faults_missing:last_1d
        expr: last_over_time(quorate:faults_missing[22h])

      - record: quorate:faults_unsaved:last_1d
        expr: last_over_time(quorate:faults_unsaved[22h])

      - record: quorate:monitoring_disk_near_full:last_1d
        expr: last_over_time(quorate:monitoring_disk_near_full[22h])
