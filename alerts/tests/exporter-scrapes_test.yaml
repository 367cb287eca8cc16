# Where a number is expected, no sample is at the edge of the range: Prometheus 2 counts that one, and Prometheus 3 does not.
rule_files: [../rules/exporter-scrapes.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-scrapes, quorate-exporter-scrapes-last-known]
tests:
  - name: the interval is 2 minutes, and is corrected to one
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1x15'}
    alert_rule_test:
      - {eval_time: 29m, alertname: QuorateScrapeIntervalTooLong, exp_alerts: []}
      - eval_time: 35m
        alertname: QuorateScrapeIntervalTooLong
        exp_alerts:
          - exp_labels: {severity: warning, subject: exporter, cluster: a}
            exp_annotations:
              summary: Prometheus scrapes the exporters too seldom (a)
              description: 'Scrapes of an exporter in 10 minutes: 5. The alert rules need at least 10. Alerts can come late, be false, or not end.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateScrapeIntervalTooLong.md
      - {eval_time: 46m, alertname: QuorateScrapeIntervalTooLong, exp_alerts: []}

  - name: the interval is 80 s
    interval: 80s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x30'}
    alert_rule_test:
      # Only in the text: the number of scrapes.
      - eval_time: 35m
        alertname: QuorateScrapeIntervalTooLong
        exp_alerts:
          - exp_labels: {severity: warning, subject: exporter, cluster: a}
            exp_annotations:
              summary: 'Prometheus scrapes the exporters too seldom (a)'
              description: 'Scrapes of an exporter in 10 minutes: 8. The alert rules need at least 10. Alerts can come late, be false, or not end.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateScrapeIntervalTooLong.md

  - name: only the job for Ceph has a long interval
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'up{cluster="a",job="ceph",instance="pve1:9921"}', values: '1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _'}
      - {series: 'quorate_source_up{cluster="a",job="ceph",instance="pve1:9921",source="ceph"}', values: '1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _'}
    alert_rule_test:
      # Only in the text: the number of scrapes.
      - eval_time: 35m
        alertname: QuorateScrapeIntervalTooLong
        exp_alerts:
          - exp_labels: {severity: warning, subject: exporter, cluster: a}
            exp_annotations:
              summary: 'Prometheus scrapes the exporters too seldom (a)'
              description: 'Scrapes of an exporter in 10 minutes: 5. The alert rules need at least 10. Alerts can come late, be false, or not end.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateScrapeIntervalTooLong.md

  - name: an exporter is down, targets come and go, and Prometheus is off for a while
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20 0x59 _x40 0x120'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '_x40 1x40 _x40 1x120'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x60 stale'}
    alert_rule_test:
      - {eval_time: 29m, alertname: QuorateScrapeIntervalTooLong, exp_alerts: []}
      - {eval_time: 41m, alertname: QuorateScrapeIntervalTooLong, exp_alerts: []}
      - {eval_time: 60m, alertname: QuorateScrapeIntervalTooLong, exp_alerts: []}

  - name: a job of another exporter has a long interval
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x40'}
      - {series: 'up{cluster="a",job="node",instance="pve1:9921"}', values: '1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _ 1 _'}
    alert_rule_test:
      - {eval_time: 35m, alertname: QuorateScrapeIntervalTooLong, exp_alerts: []}

  - name: only the job for Ceph fails; later the node is off for a while
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x29 0x9 1x20'}
      - {series: 'up{cluster="a",job="quorate-ceph",instance="pve1:9921"}', values: '1x9 0x39 1x10'}
      - {series: 'quorate_source_up{cluster="a",job="quorate-ceph",instance="pve1:9921",source="ceph"}', values: '1x9 stale _x39 1x10'}
    alert_rule_test:
      - {eval_time: 18m, alertname: QuorateCephScrapeFails, exp_alerts: []}
      - eval_time: 21m
        alertname: QuorateCephScrapeFails
        exp_alerts:
          - exp_labels: {severity: warning, subject: exporter, cluster: a}
            exp_annotations:
              summary: Prometheus cannot scrape the metrics of Ceph (a)
              description: The scrape job for Ceph fails also on nodes whose exporter answers the job proxmox. No alert about Ceph can begin.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateCephScrapeFails.md
      - {eval_time: 51m, alertname: QuorateCephScrapeFails, exp_alerts: []}
    promql_expr_test:
      - eval_time: 39m
        expr: 'ALERTS{alertname="QuorateCephScrapeFails", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="QuorateCephScrapeFails", alertstate="firing", severity="warning", subject="exporter", cluster="a"}', value: 1}

  - name: a node fails, and the job for Ceph notices that first
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x10 0x29'}
      - {series: 'up{cluster="a",job="ceph",instance="pve1:9921"}', values: '1x9 0x30'}
      - {series: 'quorate_source_up{cluster="a",job="ceph",instance="pve1:9921",source="ceph"}', values: '1x9 stale'}
    alert_rule_test:
      - {eval_time: 35m, alertname: QuorateCephScrapeFails, exp_alerts: []}

  - name: a job for the disks has a name that the rules do not read, until it is renamed; a further scrape of corosync does no harm
    interval: 1m
    input_series:
      - {series: 'quorate_scrape_collector_success{cluster="a",job="proxmox",instance="pve1:9921",collector="corosync"}', values: '1x30'}
      - {series: 'quorate_scrape_collector_success{cluster="a",job="long-term",instance="pve1:9921",collector="corosync"}', values: '1x30'}
      - {series: 'quorate_scrape_collector_success{cluster="a",job="storage",instance="pve1:9921",collector="disk"}', values: '1x19 stale'}
      - {series: 'quorate_scrape_collector_success{cluster="a",job="ceph",instance="pve1:9921",collector="disk"}', values: '_x20 1x10'}
      - {series: 'quorate_scrape_collector_success{cluster="b",job="ceph",instance="pve9:9921",collector="disk"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 11m
        alertname: QuorateJobNotRead
        exp_alerts:
          - exp_labels: {severity: warning, subject: exporter, cluster: a, job: storage}
            exp_annotations:
              summary: The alert rules do not read the job storage (a)
              description: The job storage scrapes the exporters of Quorate, but the rules read only jobs with other names. Alerts about its metrics cannot fire.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateJobNotRead.md
      - {eval_time: 21m, alertname: QuorateJobNotRead, exp_alerts: []}
