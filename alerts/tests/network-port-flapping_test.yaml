# Faults that come and go.
rule_files: [../rules/network.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-network-speeds, quorate-network]
tests:
  - name: 'NetworkPortFlapping fires from the fourth period until the exporter reports the end'
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x30'}
      - {series: 'quorate_port_failure_periods{job="proxmox", instance="pve2:9921", node="pve2", device="eno2", link=""}', values: '3 3 4x15 0x2'}
      - {series: 'quorate_network_read{job="proxmox", instance="pve2:9921", node="pve2"}', values: '1x30'}
      - {series: 'quorate_network_port_up{job="proxmox", instance="pve2:9921", node="pve2", device="eno2", bond="bond0"}', values: '1x3 0x3 1 0x10'}
    alert_rule_test:
      - {eval_time: 1m, alertname: NetworkPortFlapping}
      - eval_time: 17m
        alertname: NetworkPortFlapping
        exp_alerts:
          - exp_labels: {severity: warning, subject: network, node: pve2, device: eno2}
            exp_annotations:
              summary: Port eno2 of pve2 goes down again and again
              description: It failed at least 4 times. Check the cable and the port at its other end.
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortFlapping.md
      - {eval_time: 18m, alertname: NetworkPortFlapping}
      - {eval_time: 7m, alertname: NetworkPortDown} # a further short failure
    promql_expr_test:
      - expr: count(ALERTS{alertname="NetworkPortDown", alertstate="firing"}) # a long one
        eval_time: 14m
        exp_samples: [{labels: '{}', value: 1}]
