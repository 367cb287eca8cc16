# The scrapes of Prometheus. The ranges of the other rules need a scrape in each minute.
groups:
  - name: quorate-scrapes
    interval: 1m
    rules:
      - alert: QuorateScrapeIntervalTooLong
        # 10 minutes have at least 10 scrapes, and one can fall outside. A scrape that fails counts too.
        expr: |
          min by (cluster) (
            count_over_time(up[10m])
            and on (cluster, job, instance) (present_over_time(up{job="proxmox"}[10m]) or present_over_time(quorate_source_up[10m]))
          ) < 9
        # Scrapes are missing for 10 minutes after a start of Prometheus, and after a target was added or removed. Two of these can
        # follow each other.
        for: 30m
        severity: warning
        ends_by_itself: it is about the configuration of Prometheus, and also counts scrapes that fail
        short: The scrape interval is too long
        title: 'Prometheus scrapes the exporters too seldom'
        end: Prometheus scrapes the exporters often enough
        description: 'Scrapes of an exporter in 10 minutes: {{ $value }}. The alert rules need at least 10. Alerts can come late, be false, or not end.'

      # A further scrape of what the rules already get does no harm.
      - alert: QuorateJobNotRead
        expr: |
          group by (cluster, job) (
            quorate_scrape_collector_success{job!~"$jobs()"} unless on (cluster, collector) quorate_scrape_collector_success
            unless quorate_scrape_collector_success{collector="ceph", $any_job()}
          )
        for: 10m # after a job was renamed, Prometheus keeps its old series for 5 minutes
        severity: warning
        object: [job]
        ends_by_itself: it is about the configuration of Prometheus
        short: The rules do not read a job
        title: 'The alert rules do not read the job {{ $labels.job }}'
        end: 'the alert rules no longer miss the data of job {{ $labels.job }}'
        description: 'The job {{ $labels.job }} scrapes the exporters of Quorate, but the rules read only jobs with other names. Alerts about its metrics cannot fire.'

      # The targets that have the metrics of Ceph.
      - record: quorate:ceph_target
        expr: group by (cluster, job, instance) (quorate_source_up{source="ceph"})

      # 1 if the job for Ceph has failed for 5 minutes on each exporter that has answered the job proxmox in that time.
      - alert: QuorateCephScrapeFails
        fault: |
          max by (cluster) (
            max_over_time(up{$any_job()}[5m])
            and on (cluster, job, instance) $last_known(quorate:ceph_target, 7d)
            and on (cluster, instance) min_over_time(up{job="proxmox"}[5m]) == 1
          ) == bool 0
        recorded_as: quorate:ceph_scrape_fails
        steady: true
        hold: 1d
        for: 5m # after a start of Prometheus, the range above has only a few scrapes
        severity: warning
        short: The scrape job for Ceph fails
        title: 'Prometheus cannot scrape the metrics of Ceph'
        end: Prometheus scrapes the metrics of Ceph again
        description: 'The scrape job for Ceph fails also on nodes whose exporter answers the job proxmox. No alert about Ceph can begin.'
