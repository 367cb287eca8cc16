# Generated from alerts/source in the repository of Quorate. Do not edit.

# The scrapes of Prometheus. The ranges of the other rules need a scrape in each minute.
groups:
  - name: quorate-scrapes
    interval: 1m
    rules:
      # 10 minutes have at least 10 scrapes, and one can fall outside. A scrape that fails counts too.
      # Scrapes are missing for 10 minutes after a start of Prometheus, and after a target was added or removed. Two of these can
      # follow each other.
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

      # A further scrape of what the rules already get does no harm.
      - alert: QuorateJobNotRead
        expr: |-
          group by (cluster, job) (
            quorate_scrape_collector_success{job!~"proxmox|ceph|quorate-ceph"} unless on (cluster, collector) quorate_scrape_collector_success{job=~"proxmox|ceph|quorate-ceph"}
            unless quorate_scrape_collector_success{collector="ceph", job=~".+"}
          )
        for: 10m # after a job was renamed, Prometheus keeps its old series for 5 minutes
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: The job {{ $labels.job }} scrapes the exporters of Quorate, but the rules read only jobs with other names. Alerts about its metrics cannot fire.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateJobNotRead.md
          summary: The alert rules do not read the job {{ $labels.job }}{{ with $labels.cluster }} ({{ . }}){{ end }}

      # The targets that have the metrics of Ceph.
      - record: quorate:ceph_target
        expr: group by (cluster, job, instance) (quorate_source_up{source="ceph", job=~".+"})

      # The fault that QuorateCephScrapeFails reports.
      - record: quorate:ceph_scrape_fails
        expr: |-
          max by (cluster) (
            max_over_time(up{job=~".+"}[5m])
            and on (cluster, job, instance) (last_over_time(quorate:ceph_target[2h]) or last_over_time(quorate:ceph_target:last_7d[2h]))
            and on (cluster, instance) min_over_time(up{job="proxmox"}[5m]) == 1
          ) == bool 0

      # 1 if the job for Ceph has failed for 5 minutes on each exporter that has answered the job proxmox in that time.
      - alert: QuorateCephScrapeFails
        expr: ((last_over_time(quorate:ceph_scrape_fails[2h]) or last_over_time(quorate:ceph_scrape_fails:last_1d[2h])) > 0) and on (cluster) up{job="proxmox"}
        for: 5m # after a start of Prometheus, the range above has only a few scrapes
        labels:
          severity: warning
          subject: exporter
        annotations:
          description: The scrape job for Ceph fails also on nodes whose exporter answers the job proxmox. No alert about Ceph can begin.
          runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateCephScrapeFails.md
          summary: Prometheus cannot scrape the metrics of Ceph{{ with $labels.cluster }} ({{ . }}){{ end }}

  # The last known values of series. Long ranges are expensive, so only this slow group reads them.
  - name: quorate-exporter-scrapes-last-known
    interval: 4m
    rules:
      - record: quorate:ceph_target:last_7d
        expr: last_over_time(quorate:ceph_target[6d22h])

      - record: quorate:ceph_scrape_fails:last_1d
        expr: last_over_time(quorate:ceph_scrape_fails[22h])
