# Services of a node whose failure has no effect at first. The other services have alerts about their effects.
groups:
  - name: quorate-services
    interval: 1m
    rules:
      # systemd does not restart these services.
      - alert: NodeServiceDown
        fault: max by (cluster, node, daemon) (quorate_service_failed{daemon=~"chrony|pve-ha-crm|pve-notify-worker|pvescheduler|watchdog-mux"})
        recorded_as: quorate:service_failed
        hold: 1d
        for: 4m # a failure of watchdog-mux or of the HA master resets the node before that
        severity: warning
        about: [node]
        object: [daemon]
        short: A service does not run
        title: Service {{ $labels.daemon }} does not run on node {{ $labels.node }}
        end: service {{ $labels.daemon }} runs again on node {{ $labels.node }}
        description: >-
          {{ if eq $labels.daemon "pvescheduler" }}No backup job or replication job starts on {{ $labels.node }}.
          {{- else if eq $labels.daemon "pve-ha-crm" }}{{ $labels.node }} cannot become the HA master.
          {{- else if eq $labels.daemon "watchdog-mux" }}HA cannot start guests on {{ $labels.node }}.
          {{- else if eq $labels.daemon "pve-notify-worker" }}Proxmox VE sends no notifications from {{ $labels.node }}.
          {{- else }}The clock of {{ $labels.node }} can drift.{{ end }}
