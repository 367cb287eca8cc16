# A node without quorum has no values of the others.
rule_files: [../rules/backups.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-storages, quorate-backups, quorate-backup-ages, quorate-storage-guests, quorate-storage-space]
tests:
  - name: its view of their storages does not count
    interval: 15s
    input_series:
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="cluster/a"}', values: '0x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="node/pve2"}', values: '1x80'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1:9921",id="storage/pve2/local"}', values: '0x80'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1:9921",id="storage/pve2/local",node="pve2",storage="local",plugintype="dir"}', values: '1x80'}
    alert_rule_test:
      - {eval_time: 19m, alertname: StorageUnavailable}
