# The settings of `quorate bundle write`. Run it again after you change this file.
version: 2
clusters:
  - name: home
    nodes:
      - pve1
      - pve2:9922
      - 192.0.2.13
    ca_file: /etc/prometheus/ca.pem
    server_name: quorate-exporter
    user: admin
    password_file: /etc/prometheus/password
  - name: lab
    nodes:
      - lab1
    labels:
      team: lab
    severity: warning
rules: core
runbook_url: https://wiki.example.com/runbooks
mounted_at: /etc/prometheus/quorate
jobs: [quorate]
metric_prefix: quorate_compat_
beside: [ceph]
