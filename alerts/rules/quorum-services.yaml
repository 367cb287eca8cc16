# Generated from alerts/source in the repository of Quorate. Do not edit.

# Services of a node whose failure has no effect at first. The other services have alerts about their effects.
groups:
  - name: quorate-services
    interval: 1m
    rules:
      # The fault that NodeServiceDown reports.
      - record: quorate:service_failed
        expr: max by (cluster, node, daemon) (quorate_service_failed{daemon=~"chrony|pve-ha-crm|pve-notify-worker|pvescheduler|watchdog-mux", job=~"proxmox|ceph|quorate-ceph"})

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NodeServiceDown reads the last value.
      - record: quorate:service_failed:lasting
        expr: |-
          min_over_time(quorate:service_failed[4m]) == 0
          or quorate:service_failed and quorate:service_failed offset 4m > 0

      # systemd does not restart these services.
      - alert: NodeServiceDown
        expr: |-
          quorate:service_failed > 0
          or ((last_over_time(quorate:service_failed:lasting[2h]) or last_over_time(quorate:service_failed:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 4m # a failure of watchdog-mux or of the HA master resets the node before that
        labels:
          severity: warning
          subject: quorum
        annotations:
          description: '{{ if eq $labels.daemon "pvescheduler" }}No backup job or replication job starts on {{ $labels.node }}. {{- else if eq $labels.daemon "pve-ha-crm" }}{{ $labels.node }} cannot become the HA master. {{- else if eq $labels.daemon "watchdog-mux" }}HA cannot start guests on {{ $labels.node }}. {{- else if eq $labels.daemon "pve-notify-worker" }}Proxmox VE sends no notifications from {{ $labels.node }}. {{- else }}The clock of {{ $labels.node }} can drift.{{ end }}'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeServiceDown.md
          summary: Service {{ $labels.daemon }} does not run on node {{ $labels.node }}{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-quorum-services-last-known
    interval: 4m
    rules:
      - record: quorate:service_failed:lasting:last_1d
        expr: last_over_time(quorate:service_failed:lasting[22h])
