rule_files: [../rules/exporter.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-exporter, quorate-exporter-lasting]
tests:
  - name: pve1 cannot renew and then lacks only this metric; pve2 fails once and is then off; pve3 renews after two hours
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x790'}
      - {series: 'quorate_faults_unsaved{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '0x790'}
      - {series: 'quorate_certificate_renewal_failed{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x764 stale _x14 0x10'}
      - {series: 'quorate_certificate_renewal_failed{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1 stale'}
      - {series: 'quorate_certificate_renewal_failed{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x120 0x670'}
    alert_rule_test:
      - {eval_time: 11h55m, alertname: QuorateCertificateNotRenewed}
      - eval_time: 12h55m
        alertname: QuorateCertificateNotRenewed
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The exporter on node pve1 cannot renew its certificate (a)'
              description: 'Safari can refuse its status page. The pagers can read it until its certificate expires: `quorate check` on that node shows when. `journalctl -u quorate -g certificate` shows the reason.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateCertificateNotRenewed.md
      - {eval_time: 13h, alertname: QuorateCertificateNotRenewed}
