# Ceph's health checks about the types of its keys.
rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-mon.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-away, ceph-context, ceph-recording, ceph-mon, ceph-health]
tests:
  - name: six checks are one warning, which ends with the last of them
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox", instance="pve1:9921"}', values: '2x29 1x9 0x20'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_CLIENT_KEY_TYPE", severity="HEALTH_WARN"}', values: '1x39 0x20'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_KEYS_ALLOWED", severity="HEALTH_WARN"}', values: '1x39 0x20'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_KEYS_CREATABLE", severity="HEALTH_WARN"}', values: '1x39 0x20'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE", severity="HEALTH_WARN"}', values: '1x39 0x20'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_SERVICE_KEY_TYPE", severity="HEALTH_ERR"}', values: '1x29 0x30'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_SERVICE_TICKETS", severity="HEALTH_ERR"}', values: '1x29 0x30'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve2:9921", name="AUTH_INSECURE_KEYS_ALLOWED", severity="HEALTH_WARN"}', values: '1x39 0x20'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, name) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CephKeysInsecure", severity="warning"}', value: 1}
      - expr: 'count by (alertname, severity, name) (ALERTS{alertstate="firing"})'
        eval_time: 35m
        exp_samples:
          - {labels: '{alertname="CephKeysInsecure", severity="warning"}', value: 1}
      - expr: 'count by (alertname, severity, name) (ALERTS{alertstate="firing"})'
        eval_time: 45m
        exp_samples: []
    alert_rule_test:
      - eval_time: 14m
        alertname: CephKeysInsecure
        exp_alerts: []
      - eval_time: 16m
        alertname: CephKeysInsecure
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph}
            exp_annotations:
              summary: 'Ceph uses or allows keys of an insecure type'
              description: 'Ceph reports AUTH_INSECURE checks about keys of the type aes. They do not affect guests, even if the status is HEALTH_ERR. Change the keys with pve-cephx-rotate-service-keys and quorate setup.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephKeysInsecure.md

  - name: they hide no other check
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox", instance="pve1:9921"}', values: '2x30'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_SERVICE_TICKETS", severity="HEALTH_ERR"}', values: '1x30'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="MDS_DAMAGE", severity="HEALTH_ERR"}', values: '1x30'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED", severity="HEALTH_WARN"}', values: '1x30'}
    promql_expr_test:
      - expr: 'count by (alertname, severity, name) (ALERTS{alertstate="firing"})'
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="CephKeysInsecure", severity="warning"}', value: 1}
          - {labels: '{alertname="CephHealthError", severity="critical", name="MDS_DAMAGE"}', value: 1}
          - {labels: '{alertname="CephHealthWarning", severity="warning", name="AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED"}', value: 1}

  - name: the warning does not end while Ceph cannot be read
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox", instance="pve1:9921"}', values: '1x19 stale'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_KEYS_ALLOWED", severity="HEALTH_WARN"}', values: '1x19 stale'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x19 0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="CephKeysInsecure", alertstate="firing"})'
        eval_time: 35m
        exp_samples: [{labels: '{}', value: 1}]

  - name: a muted check sends no warning
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'ceph_health_status{job="proxmox", instance="pve1:9921"}', values: '1x30'}
      - {series: 'ceph_health_detail{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_KEYS_ALLOWED", severity="HEALTH_WARN"}', values: '1x30'}
      - {series: 'quorate_ceph_health_muted{job="proxmox", instance="pve1:9921", name="AUTH_INSECURE_KEYS_ALLOWED"}', values: '1x30'}
    alert_rule_test:
      - eval_time: 20m
        alertname: CephKeysInsecure
        exp_alerts: []
