# Faults that come and go.
rule_files: [../rules/quorum.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-pause, quorate-outage, quorate-targets, quorate-quorum]
tests:
  - name: 'NodeServiceFlapping fires from the fourth period until the exporter reports the end'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x30'}
      - {series: 'quorate_service_failure_periods{job="proxmox", instance="pve2:9921", node="pve2", daemon="pvestatd"}', values: '3 3 4x2 0x2'}
    alert_rule_test:
      - {eval_time: 1m, alertname: NodeServiceFlapping}
      - eval_time: 4m
        alertname: NodeServiceFlapping
        exp_alerts:
          - exp_labels: {severity: warning, subject: quorum, node: pve2, daemon: pvestatd}
            exp_annotations:
              summary: Service pvestatd of node pve2 fails again and again
              description: It failed at least 4 times. Read its journal on pve2.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeServiceFlapping.md
      - {eval_time: 5m, alertname: NodeServiceFlapping}

  - name: 'CorosyncQdeviceFlapping fires from the fourth period until the exporter reports the end'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x30'}
      - {series: 'quorate_service_failure_periods{job="proxmox", instance="pve2:9921", node="pve2", daemon="corosync-qdevice"}', values: '3 3 4x2 0x2'}
    alert_rule_test:
      - {eval_time: 1m, alertname: CorosyncQdeviceFlapping}
      - eval_time: 4m
        alertname: CorosyncQdeviceFlapping
        exp_alerts:
          - exp_labels: {severity: warning, subject: quorum}
            exp_annotations:
              summary: The vote of the quorum device is lost again and again
              description: pve2 lost it at least 4 times. If a node fails at such a time, the cluster can lose quorum.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncQdeviceFlapping.md
      - {eval_time: 5m, alertname: CorosyncQdeviceFlapping}
