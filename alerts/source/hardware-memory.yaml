# The memory of the nodes. Each exporter reports its own node, without the cache of ZFS.
groups:
  - name: quorate-node-memory
    interval: 1m
    rules:
      - record: quorate:node_memory_used:ratio
        expr: max by (cluster, node) (quorate_node_memory_used_ratio)

      # It ends after half an hour below the threshold, so that a value near it does not send one message after another.
      - alert: NodeMemoryLow
        fault: quorate:node_memory_used:ratio > $threshold(NodeMemoryLow, quorate:node_memory_used:ratio)
        recorded_as: quorate:node_memory_low:seen
        healthy: $held() and quorate:node_memory_used:ratio unless present_over_time(quorate:node_memory_low:seen[30m])
        hold: 1d
        for: 15m # ballooning and KSM free memory within some minutes
        threshold: {min: 50, max: 99.9, scale: 0.01, meaning: 'used memory, in percent'}
        severity: warning
        about: [node]
        short: A node is short of memory
        title: Node {{ $labels.node }} is short of memory
        end: node {{ $labels.node }} is no longer short of memory
        description: >-
          {{ with $value }}{{ . | humanizePercentage }} of its memory are used, without caches. {{ end }}The kernel kills a guest when no
          memory is left.
