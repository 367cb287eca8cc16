# Generated from alerts/source in the repository of Quorate. Do not edit.

# The exporter of each node compares its clock with those of two others. Two nodes both report their difference, so no text calls a clock wrong.
groups:
  - name: quorate-clocks
    interval: 1m
    rules:
      # The fault that NodeClockWrong reports.
      - record: quorate:node_clock_wrong:seen
        expr: max by (cluster, node) (quorate_node_clock_error_seconds{job=~"proxmox|ceph|quorate-ceph"}) > 60

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NodeClockWrong reads the last value.
      - record: quorate:node_clock_wrong:lasting
        expr: |-
          group without () (quorate:node_clock_wrong:seen and present_over_time(quorate:node_clock_wrong:seen[2m15s])) and quorate:node_clock_wrong:seen offset 7m30s and quorate:node_clock_wrong:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:node_clock_wrong:lasting[2h]) or last_over_time(quorate:node_clock_wrong:lasting:last_1d[2h])) > 0) and on (cluster, node) quorate_node_clock_error_seconds{job=~"proxmox|ceph|quorate-ceph"} unless quorate:node_clock_wrong:seen
          ) unless (quorate:node_clock_wrong:seen and present_over_time(quorate:node_clock_wrong:seen[2m15s]))

      - alert: NodeClockWrong
        expr: |-
          quorate:node_clock_wrong:seen and present_over_time(quorate:node_clock_wrong:seen[2m15s])
          or 0 * ((last_over_time(quorate:node_clock_wrong:lasting[2h]) or last_over_time(quorate:node_clock_wrong:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15m # chrony sets the clock in the first minutes after a boot
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: '{{ with $value }}The difference is {{ . | humanizeDuration }}. {{ end }}Logins can fail, and its jobs run at the wrong time.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeClockWrong.md
          summary: The clock of {{ $labels.node }} differs from the others{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-hardware-clocks-last-known
    interval: 4m
    rules:
      - record: quorate:node_clock_wrong:lasting:last_1d
        expr: last_over_time(quorate:node_clock_wrong:lasting[22h])
