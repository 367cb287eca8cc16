# The settings of `quorate bundle write`. Run it again after you change this file.
version: 1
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
runbook_url: https://wiki.example.com/runbooks
alerts_file: /etc/prometheus/quorate-alerts.yaml
mimir: true
