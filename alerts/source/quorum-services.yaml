# Services of a node whose failure has no effect at first. The other services have alerts about their effects.
groups:
  - name: quorate-services
    interval: 1m
    rules:
      # systemd does not restart these services.
      - alert: NodeServiceDown
        fault: max by (cluster, node, daemon) (quorate_service_failed{daemon=~"chrony|pve-ha-crm|pvescheduler|watchdog-mux"})
        recorded_as: quorate:service_failed
        hold: 1d
        for: 4m # a failure of watchdog-mux or of the HA master resets the node before that
        severity: warning
        about: [node]
        object: [daemon]
        short: A service has failed
        title: Service {{ $labels.daemon }} has failed on node {{ $labels.node }}
        end: service {{ $labels.daemon }} runs again on node {{ $labels.node }}
        description: >-
          {{ if eq $labels.daemon "pvescheduler" }}No backup job or replication job starts on {{ $labels.node }}.
          {{- else if eq $labels.daemon "pve-ha-crm" }}{{ $labels.node }} cannot become the HA master.
          {{- else if eq $labels.daemon "watchdog-mux" }}HA cannot start guests on {{ $labels.node }}.
          {{- else }}The clock of {{ $labels.node }} can drift.{{ end }}
