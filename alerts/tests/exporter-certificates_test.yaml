# promtool test rules exporter-certificates_test.yaml
rule_files: [../rules/exporter-certificates.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-node-certificates, quorate-exporter-certificates-last-known]
tests:
  - name: a certificate is reported until it is renewed
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'quorate_node_certificate_expiry_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '432960x19 7776000x10'}
    alert_rule_test:
      - eval_time: 16m
        alertname: NodeCertificateExpires
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The certificate of node pve1 expires soon (a)'
              description: 'It expires in 5d 0h 0m 0s. Browsers and clients of the API refuse an expired certificate.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeCertificateExpires.md
      - {eval_time: 23m, alertname: NodeCertificateExpires}

  - name: the alert goes on when the certificate has expired
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x30'}
      - {series: 'quorate_node_certificate_expiry_timestamp_seconds{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1080x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: NodeCertificateExpires
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The certificate of node pve1 has expired (a)'
              description: 'Browsers and clients of the API refuse an expired certificate.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeCertificateExpires.md
