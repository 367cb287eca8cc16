# Alerts of HA that take an hour or more. They are evaluated less often, which makes the test quick.
rule_files: [../rules/ha.yaml, ../rules/quorum.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-outage, quorate-quorum, quorate-ha-guests, quorate-ha, quorate-pause, quorate-targets]
tests:
  - name: disarmed for over an hour
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x600'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x480'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_disarmed{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x3 1x480'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x480'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_disarmed{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x3 1x480'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x480'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_disarmed{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x3 1x480'}
    alert_rule_test:
      - {eval_time: 1h45s, alertname: HADisarmed, exp_alerts: []}
      - eval_time: 1h1m
        alertname: HADisarmed
        exp_alerts:
          - exp_labels: {severity: warning, subject: ha, cluster: east}
            exp_annotations:
              summary: 'HA has been disarmed for over an hour (east)'
              description: 'HA was disarmed by hand and is not armed again. If a node fails now, its HA guests are not restarted.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HADisarmed.md

  - name: HA disarmed for maintenance, HA without services, and a wrong clock
    interval: 15s
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x600'}
      - {series: 'pve_ha_quorate{job="proxmox",instance="pve1:9221"}', values: '1x480'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{job="proxmox",instance="pve1:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_disarmed{job="proxmox",instance="pve1:9221"}', values: '1x200 0x300'}
      - {series: 'pve_ha_quorate{cluster="west",job="proxmox",instance="pve1:9221"}', values: '1x480'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0+15x480'}
      - {series: 'pve_ha_armed{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0x480'} # its clock is wrong
      - {series: 'pve_ha_disarmed{cluster="west",job="proxmox",instance="pve1:9221"}', values: '0x480'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x480'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x480'}
      - {series: 'pve_ha_armed{cluster="east",job="proxmox",instance="pve1:9221"}', values: '0x480'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x480'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x480'}
      - {series: 'pve_ha_armed{cluster="east",job="proxmox",instance="pve2:9221"}', values: '0x480'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x480'}
      - {series: 'pve_ha_manager_last_update_timestamp_seconds{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x480'}
      - {series: 'pve_ha_armed{cluster="east",job="proxmox",instance="pve3:9221"}', values: '0x480'}
    alert_rule_test:
      - {eval_time: 50m, alertname: HADisarmed, exp_alerts: []}
      - {eval_time: 1h50m, alertname: HADisarmed, exp_alerts: []}

  - name: maintenance over a working day
    interval: 1m
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x600'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve1:9221"}', values: '1x600'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve2",state="maintenance"}', values: '0 1x600'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve1:9221",id="node/pve1",state="maintenance"}', values: '1x400 0x200'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve2:9221"}', values: '1x600'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve2",state="maintenance"}', values: '0 1x600'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve2:9221",id="node/pve1",state="maintenance"}', values: '1x400 0x200'}
      - {series: 'pve_ha_quorate{cluster="east",job="proxmox",instance="pve3:9221"}', values: '1x600'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve2",state="maintenance"}', values: '0 1x600'}
      - {series: 'pve_ha_state{cluster="east",job="proxmox",instance="pve3:9221",id="node/pve1",state="maintenance"}', values: '1x400 0x200'}
    alert_rule_test:
      - {eval_time: 8h, alertname: HAMaintenanceLeftOn, exp_alerts: []}
      - eval_time: 8h1m
        alertname: HAMaintenanceLeftOn
        exp_alerts:
          - exp_labels: {severity: warning, subject: ha, cluster: east, node: pve2}
            exp_annotations:
              summary: 'Node pve2 has been in HA maintenance for over 8 hours (east)'
              description: 'No HA guest runs on pve2 during maintenance. If another node fails, there is less room for its guests.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/HAMaintenanceLeftOn.md
