# The exporter of each node compares its clock with those of two others. Two nodes both report their difference, so no text calls a clock wrong.
groups:
  - name: quorate-clocks
    interval: 1m
    rules:
      - alert: NodeClockWrong
        fault: max by (cluster, node) (quorate_node_clock_error_seconds) > $threshold(NodeClockWrong, max by (cluster, node) (quorate_node_clock_error_seconds))
        recorded_as: quorate:node_clock_wrong:seen
        healthy: $held() and on (cluster, node) quorate_node_clock_error_seconds unless quorate:node_clock_wrong:seen
        hold: 1d
        for: 15m # chrony sets the clock in the first minutes after a boot
        threshold: {min: 30, max: 86400, meaning: 'difference from the other clocks, in seconds'}
        severity: warning
        about: [node]
        short: A node's clock is wrong
        title: The clock of {{ $labels.node }} differs from the others
        end: the clock of {{ $labels.node }} no longer differs from the others
        description: '{{ with $value }}The difference is {{ . | humanizeDuration }}. {{ end }}Logins can fail, and its jobs run at the wrong time.'
