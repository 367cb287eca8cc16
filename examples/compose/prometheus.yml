# A whole configuration of Prometheus, for the core alerts and an exporter with only an API token.
alerting:
  alertmanagers:
    - static_configs:
        - targets: ['localhost:9093']

rule_files: [core.yaml]
scrape_configs:
  - job_name: quorate
    scrape_interval: 15s
    static_configs:
      # Mails and dashboards show the label cluster. A change begins new series, and firing alerts are sent again.
      - {targets: ['localhost:9921'], labels: {cluster: pve}}
