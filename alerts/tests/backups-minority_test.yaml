rule_files: [../rules/backups.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-storages, quorate-backups, quorate-backup-ages, quorate-storage-guests, quorate-storage-space]
tests:
  - name: a node without quorum does not hide a lost storage of the others
    interval: 1m
    input_series:
      - {series: 'pve_storage_info{job="proxmox",instance="pve1",id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs"}', values: 1x2}
      - {series: 'pve_up{job="proxmox",instance="pve1",id="storage/pve1/nas"}', values: 0x2}
      - {series: 'pve_up{job="proxmox",instance="pve1",id="cluster/lab"}', values: 1x2}
      - {series: 'pve_up{job="proxmox",instance="pve1",id="node/pve1"}', values: 1x2}
      # After a minute, pve3 is cut off from corosync. Prometheus still reaches it.
      - {series: 'pve_up{job="proxmox",instance="pve3",id="cluster/lab"}', values: 1 0 0}
      - {series: 'pve_up{job="proxmox",instance="pve3",id="node/pve1"}', values: 1 0 0}
    promql_expr_test:
      - {expr: 'count(quorate:storage_away)', eval_time: 0m, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: 'count(quorate:storage_away)', eval_time: 2m, exp_samples: [{labels: '{}', value: 1}]}
