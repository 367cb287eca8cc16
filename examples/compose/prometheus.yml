# A whole configuration of Prometheus, for the core alerts and an exporter with only an API token.
# compose.yaml writes the files in /tmp, from QUORATE_CLUSTER and QUORATE_HEARTBEAT in .env.
alerting:
  alertmanagers:
    - static_configs:
        - targets: ['localhost:9093']

rule_files: [core.yaml, /tmp/rules/*.yaml]
scrape_configs:
  - job_name: quorate
    scrape_interval: 15s
    file_sd_configs:
      - files: [/tmp/targets.yml]
