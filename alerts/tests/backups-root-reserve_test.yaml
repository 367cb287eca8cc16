# Proxmox VE counts the blocks that ext4 reserves for root as free.
rule_files: [../rules/backups.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-backups, quorate-backup-ages, quorate-storages, quorate-storage-guests, quorate-storage-space, quorate-backups-last-known]
tests:
  - name: the root file system has only reserved blocks left, is not measured for a while, and gets space
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x90'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '100x30'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '95x19 76x10'}
      - {series: 'quorate_root_used_ratio{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x9 stale _x9 0.8x10'}
    alert_rule_test:
      - eval_time: 6m
        alertname: StorageFull
        exp_alerts:
          - exp_labels: {severity: critical, subject: backups, node: pve1, storage: /}
            exp_annotations:
              summary: 'The root file system of pve1 is full'
              description: '100% of the space is used. Without free space, services of the node fail.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageFull.md
      - {eval_time: 22m, alertname: StorageFull, exp_alerts: []}
    promql_expr_test:
      - eval_time: 19m
        expr: 'ALERTS{alertname="StorageFull", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="StorageFull", alertstate="firing", severity="critical", subject="backups", node="pve1", storage="/"}', value: 1}
      - {eval_time: 19m, expr: 'round(100 * max(quorate:storage_full:seen{storage="/"}))', exp_samples: [{labels: '{}', value: 100}]}

  - name: the root file system gets space while only Proxmox VE measures it
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x30'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '100x30'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '95x19 40x10'}
      - {series: 'quorate_root_used_ratio{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x9 stale'}
    alert_rule_test:
      - {eval_time: 22m, alertname: StorageFull, exp_alerts: []}
