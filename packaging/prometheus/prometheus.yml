# Prometheus configuration for a cluster that has the exporter of Quorate on every node.
# Replace pve1, pve2 and pve3 with the host names of your nodes. Alerts take the name of the node from them,
# so do not add a label "node" to the targets.
# Then check this file: promtool check config prometheus.yml
# Start Prometheus with --rules.alert.for-grace-period=0s. Otherwise each restart can delay an alert by up to 10 minutes.
# The flag also applies to your own alerts: after a restart, they wait only for the rest of their "for".
# To add the cluster to a configuration that you have already, use `quorate bundle prometheus` instead.
global:
  # At most a minute. With 15 s, the message about a lost node comes within a minute.
  scrape_interval: 15s
  scrape_timeout: 10s
  evaluation_interval: 15s

rule_files:
  - /etc/prometheus/quorate/rules/*.yaml

alerting:
  alertmanagers:
    - static_configs:
        - targets: ['localhost:9093']

scrape_configs:
  # Keep the job name: the alert rules use up{job="proxmox"}.
  - job_name: proxmox
    params:
      exclude[]: [ceph] # the job "ceph" reads these metrics
    static_configs:
      - targets: ['pve1:9921', 'pve2:9921', 'pve3:9921']
        labels:
          cluster: pve # a different name for each cluster

  # The alert rules read the job names "ceph" and "quorate-ceph". Those of other projects expect "ceph".
  - job_name: ceph
    metrics_path: /ceph
    static_configs:
      - targets: ['pve1:9921', 'pve2:9921', 'pve3:9921']
        labels:
          cluster: pve
