rule_files: [../rules/ceph-recording.yaml, ../rules/ceph-pg.yaml, ../rules/quorum.yaml]
evaluation_interval: 1m
group_eval_order: [ceph-recording, ceph-pg, ceph-usual]
tests:
  - name: a host is lost for half an hour, and some of its PGs are empty
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x100'}
      - {series: 'ceph_pg_degraded{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '0x4 9x29 0x5'}
      - {series: 'ceph_pg_undersized{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '0x4 16x29 0x5'}
    alert_rule_test:
      - {eval_time: 24m, alertname: CephPGsDegraded, exp_alerts: []}
      - {eval_time: 36m, alertname: CephPGsDegraded, exp_alerts: []}
    promql_expr_test:
      - eval_time: 25m
        expr: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing", severity="warning", subject="ceph", cluster="a"}', value: 1}
      - {eval_time: 25m, expr: 'max(quorate:ceph_degraded_pgs{cluster="a"})', exp_samples: [{labels: '{}', value: 16}]}

  - name: a slow reboot
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x100'}
      - {series: 'ceph_pg_degraded{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '0x4 16x14 3x2 0x9'}
      - {series: 'ceph_pg_undersized{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '0x4 16x14 0x12'}
    alert_rule_test:
      - {eval_time: 22m, alertname: CephPGsDegraded, exp_alerts: []}
      - {eval_time: 26m, alertname: CephPGsDegraded, exp_alerts: []}

  - name: OSDs catch up after a maintenance, until the recovery stops
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x100'}
      - {series: 'ceph_pg_degraded{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '16x29 4x70'}
      - {series: 'ceph_pg_undersized{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '16x29 0x70'}
      - {series: 'ceph_osd_flag_noout{cluster="a",job="proxmox",instance="pve1"}', values: '1x29 0x70'}
      - {series: 'ceph_num_objects_degraded{cluster="a",job="proxmox",instance="pve1"}', values: '4000x29 4000-100x30 1000x40'}
    alert_rule_test:
      - {eval_time: 29m, alertname: CephPGsDegraded, exp_alerts: []}
      - {eval_time: 60m, alertname: CephPGsDegraded, exp_alerts: []}
    promql_expr_test:
      - eval_time: 90m
        expr: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing", severity="warning", subject="ceph", cluster="a"}', value: 1}
      - {eval_time: 90m, expr: 'max(quorate:ceph_degraded_pgs{cluster="a"})', exp_samples: [{labels: '{}', value: 4}]}

  - name: a node is off in the maintenance mode of HA
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x100'}
      - {series: 'ceph_pg_degraded{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '16x30'}
      - {series: 'ceph_pg_undersized{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '16x30'}
      - {series: 'ceph_osd_up{cluster="a",job="proxmox",instance="pve1",ceph_daemon="osd.2"}', values: '0x30'}
      - {series: 'ceph_osd_metadata{cluster="a",job="proxmox",instance="pve1",ceph_daemon="osd.2",hostname="pve3"}', values: '1x30'}
      - {series: 'pve_ha_state{cluster="a",job="proxmox",instance="pve1",id="node/pve3",state="maintenance"}', values: '1x30'}
    alert_rule_test:
      - {eval_time: 30m, alertname: CephPGsDegraded, exp_alerts: []}

  - name: neither noout nor PGs in an unknown state end it
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x100'}
      - {series: 'ceph_pg_degraded{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '16x29 0x5'}
      - {series: 'ceph_pg_undersized{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '16x29 0x5'}
      - {series: 'ceph_osd_flag_noout{cluster="a",job="proxmox",instance="pve1"}', values: '0x24 1x10'}
      - {series: 'ceph_pg_total{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '16x35'}
      - {series: 'ceph_pg_active{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '16x29 0x5'}
      - {series: 'ceph_pg_creating{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '0x35'}
      - {series: 'ceph_pg_stale{cluster="a",job="proxmox",instance="pve1",pool_id="1"}', values: '0x35'}
    alert_rule_test:
      # Only in the text: no number is given.
      - eval_time: 33m
        alertname: CephPGsDegraded
        exp_alerts:
          - exp_labels: {severity: warning, subject: ceph, cluster: a}
            exp_annotations:
              summary: 'Placement groups in Ceph are degraded (a)'
              description: 'The data in a degraded placement group (PG) has too few copies.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephPGsDegraded.md
    promql_expr_test:
      - eval_time: 29m
        expr: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephPGsDegraded", alertstate="firing", severity="warning", subject="ceph", cluster="a"}', value: 1}
      - {eval_time: 29m, expr: 'max(quorate:ceph_degraded_pgs{cluster="a"})', exp_samples: [{labels: '{}', value: 16}]}
