# The settings of `quorate bundle write`. Run it again after you change this file.
version: 2
clusters:
  - name: home
    nodes:
      - localhost
    alerts_file: /etc/quorate/pve/alerts.yaml
rules: core
