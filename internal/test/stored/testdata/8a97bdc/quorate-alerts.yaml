# /etc/pve/quorate-alerts.yaml
alerts:
  GuestNotBackedUp:
    enabled: false
  StorageNearFull:
    threshold: 95
    for: 12h
groups:
  - name: own
    rules:
      - alert: NodeMemoryHigh
        expr: max by (cluster, id) (pve_memory_usage_bytes{id=~"node/.+"} / pve_memory_size_bytes) > 0.95
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.id }} has little free memory'
