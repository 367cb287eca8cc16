# Generated from alerts/source in the repository of Quorate, which has the comments. Do not edit.
groups:
  - name: quorate-scrapes
    interval: 1m
    rules:
      - alert: QuorateScrapeIntervalTooLong
        expr: |-
          min by (cluster) (
            count_over_time(up{job=~"proxmox|ceph|quorate-ceph"}[10m])
            and on (cluster, job, instance) (present_over_time(up{job="proxmox"}[10m]) or present_over_time(quorate_source_up{job=~"proxmox|ceph|quorate-ceph"}[10m]))
          ) < 9
        for: 30m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: 'Scrapes of an exporter in 10 minutes: {{ $value }}. The alert rules need at least 10. Alerts can come late, be false, or not end.'
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateScrapeIntervalTooLong.md
          summary: Prometheus scrapes the exporters too seldom{{ with $labels.cluster }} ({{ . }}){{ end }}
      - record: quorate:ceph_target
        expr: group by (cluster, job, instance) (quorate_source_up{source="ceph", job=~"proxmox|ceph|quorate-ceph"})
      - record: quorate:ceph_scrape_fails
        expr: |-
          max by (cluster) (
            max_over_time(up{job=~"proxmox|ceph|quorate-ceph"}[5m])
            and on (cluster, job, instance) present_over_time(quorate:ceph_target[7d])
            and on (cluster, instance) min_over_time(up{job="proxmox"}[5m]) == 1
          ) == bool 0
      - alert: QuorateCephScrapeFails
        expr: last_over_time(quorate:ceph_scrape_fails[1d]) == 1 and on (cluster) up{job="proxmox"}
        for: 5m
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: The scrape job for Ceph fails also on nodes whose exporter answers the job proxmox. No alert about Ceph can begin.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateCephScrapeFails.md
          summary: Prometheus cannot scrape the metrics of Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}
