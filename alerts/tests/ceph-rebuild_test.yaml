rule_files: [../rules/ceph-rebuild.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-ceph-rebuild, quorate-ceph-rebuild-last-known]
tests:
  - name: one class has no room; the alert ends clearly below the limit
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'quorate_ceph_backfillfull_ratio{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0.9x90'}
      - {series: 'quorate_ceph_rebuild_fill_ratio{cluster="a",job="proxmox",instance="pve1:9921",device_class="ssd",loss="osd"}', values: '0.95x69 0.89x9 0.87x9'}
      - {series: 'quorate_ceph_rebuild_fill_ratio{cluster="a",job="proxmox",instance="pve1:9921",device_class="hdd",loss="osd"}', values: '0.5x90'}
    alert_rule_test:
      - {eval_time: 59m, alertname: CephRebuildImpossible}
      - eval_time: 61m
        alertname: CephRebuildImpossible
        exp_alerts:
          - exp_labels: {cluster: a, device_class: ssd, severity: warning, subject: ceph}
            exp_annotations:
              summary: Ceph has no room to rebuild OSDs of class ssd (a)
              description: 'If an OSD or a node fails, the other OSDs of class ssd become too full for its copies. These stay missing, so the next failure can stop guests. `quorate what-if` shows the numbers.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephRebuildImpossible.md
      - {eval_time: 85m, alertname: CephRebuildImpossible}
    promql_expr_test:
      - eval_time: 75m
        expr: 'ALERTS{alertname="CephRebuildImpossible", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephRebuildImpossible", alertstate="firing", cluster="a", device_class="ssd", severity="warning", subject="ceph"}', value: 1}

  - name: three copies on three nodes with one OSD each are not moved
    interval: 1m
    input_series:
      - {series: 'quorate_ceph_backfillfull_ratio{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0.9x90'}
    alert_rule_test:
      - {eval_time: 80m, alertname: CephRebuildImpossible}

  - name: a manager that does not answer does not end the alert
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'quorate_ceph_backfillfull_ratio{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0.9x65 stale'}
      - {series: 'quorate_ceph_rebuild_fill_ratio{cluster="a",job="proxmox",instance="pve1:9921",device_class="ssd",loss="osd"}', values: '0.95x65 stale'}
    promql_expr_test:
      - eval_time: 80m
        expr: 'ALERTS{alertname="CephRebuildImpossible", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephRebuildImpossible", alertstate="firing", cluster="a", device_class="ssd", severity="warning", subject="ceph"}', value: 1}

  - name: it ends if no copy would move any more
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x100'}
      - {series: 'quorate_ceph_backfillfull_ratio{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0.9x90'}
      - {series: 'quorate_ceph_rebuild_fill_ratio{cluster="a",job="proxmox",instance="pve1:9921",device_class="ssd",loss="osd"}', values: '0.95x65 stale'}
    alert_rule_test:
      - {eval_time: 70m, alertname: CephRebuildImpossible}
    promql_expr_test:
      - eval_time: 62m
        expr: 'ALERTS{alertname="CephRebuildImpossible", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephRebuildImpossible", alertstate="firing", cluster="a", device_class="ssd", severity="warning", subject="ceph"}', value: 1}

  - name: an accepted risk sends nothing
    interval: 1m
    input_series:
      - {series: 'quorate_ceph_backfillfull_ratio{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0.9x90'}
      - {series: 'quorate_ceph_rebuild_fill_ratio{cluster="a",job="proxmox",instance="pve1:9921",device_class="ssd",loss="osd"}', values: '0.95x90'}
      - {series: 'quorate_risk_accepted{cluster="a",job="proxmox",instance="pve1:9921",risk="CephRebuildImpossible",of="ssd"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 80m, alertname: CephRebuildImpossible}

  - name: the acceptance of another class does not count
    interval: 1m
    input_series:
      - {series: 'quorate_ceph_backfillfull_ratio{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0.9x90'}
      - {series: 'quorate_ceph_rebuild_fill_ratio{cluster="a",job="proxmox",instance="pve1:9921",device_class="ssd",loss="osd"}', values: '0.95x90'}
      - {series: 'quorate_risk_accepted{cluster="a",job="proxmox",instance="pve1:9921",risk="CephRebuildImpossible",of="hdd"}', values: '1x90'}
    promql_expr_test:
      - eval_time: 80m
        expr: 'ALERTS{alertname="CephRebuildImpossible", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="CephRebuildImpossible", alertstate="firing", cluster="a", device_class="ssd", severity="warning", subject="ceph"}', value: 1}

  - name: an OSD that is down and in has its own alerts
    interval: 1m
    input_series:
      - {series: 'quorate_ceph_backfillfull_ratio{cluster="a",job="proxmox",instance="pve1:9921"}', values: '0.9x90'}
      - {series: 'quorate_ceph_rebuild_fill_ratio{cluster="a",job="proxmox",instance="pve1:9921",device_class="ssd",loss="osd"}', values: '0.95x90'}
      - {series: 'ceph_osd_up{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '0x90'}
      - {series: 'ceph_osd_in{cluster="a",job="proxmox",instance="pve1:9921",ceph_daemon="osd.1"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 80m, alertname: CephRebuildImpossible}
