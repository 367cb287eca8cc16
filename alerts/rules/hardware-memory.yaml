# Generated from alerts/source in the repository of Quorate. Do not edit.

# The memory of the nodes. Each exporter reports its own node, without the cache of ZFS.
groups:
  - name: quorate-node-memory
    interval: 1m
    rules:
      - record: quorate:node_memory_used:ratio
        expr: max by (cluster, node) (quorate_node_memory_used_ratio{job=~"proxmox|ceph|quorate-ceph"})

      # The fault that NodeMemoryLow reports.
      - record: quorate:node_memory_low:seen
        expr: quorate:node_memory_used:ratio > 0.9

      # Above 0 once the fault has lasted, and 0 at its end. Without data, NodeMemoryLow reads the last value.
      - record: quorate:node_memory_low:lasting
        expr: |-
          group without () (quorate:node_memory_low:seen and present_over_time(quorate:node_memory_low:seen[2m15s])) and quorate:node_memory_low:seen offset 7m30s and quorate:node_memory_low:seen offset 15m
          or 0 * (
            ((last_over_time(quorate:node_memory_low:lasting[2h]) or last_over_time(quorate:node_memory_low:lasting:last_1d[2h])) > 0) and quorate:node_memory_used:ratio unless present_over_time(quorate:node_memory_low:seen[30m])
          ) unless (quorate:node_memory_low:seen and present_over_time(quorate:node_memory_low:seen[2m15s]))

      # It ends after half an hour below the threshold, so that a value near it does not send one message after another.
      - alert: NodeMemoryLow
        expr: |-
          quorate:node_memory_low:seen and present_over_time(quorate:node_memory_low:seen[2m15s])
          or 0 * ((last_over_time(quorate:node_memory_low:lasting[2h]) or last_over_time(quorate:node_memory_low:lasting:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 15m # ballooning and KSM free memory within some minutes
        labels:
          severity: warning
          subject: hardware
        annotations:
          description: '{{ with $value }}{{ . | humanizePercentage }} of its memory are used, without caches. {{ end }}The kernel kills a guest when no memory is left.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeMemoryLow.md
          summary: Node {{ $labels.node }} is short of memory{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-hardware-memory-last-known
    interval: 4m
    rules:
      - record: quorate:node_memory_low:lasting:last_1d
        expr: last_over_time(quorate:node_memory_low:lasting[22h])
