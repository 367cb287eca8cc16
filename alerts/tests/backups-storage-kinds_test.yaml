# Content types and volume groups as Proxmox VE 9.3 reports them.
rule_files: [../rules/quorum.yaml, ../rules/guests.yaml, ../rules/backups.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-pause, quorate-targets, quorate-backup-ages, quorate-storage-guests, quorate-storage-space, quorate-outage, quorate-quorum,
  quorate-guests, quorate-backups, quorate-storages]
tests:
  - name: a full storage is critical if it has a new or an unknown content type
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x30'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x30'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/new", node="pve1", storage="new", plugintype="nfs", content="iso,vm-vol"}', values: '1x30'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/new"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve1/new"}', values: '1x30'}
      - {series: 'pve_disk_size_bytes{job="proxmox", instance="pve1:9921", id="storage/pve1/new"}', values: '100x30'}
      - {series: 'pve_disk_usage_bytes{job="proxmox", instance="pve1:9921", id="storage/pve1/new"}', values: '99x30'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/later", node="pve1", storage="later", plugintype="nfs", content="iso-and-more"}', values: '1x30'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/later"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve1/later"}', values: '1x30'}
      - {series: 'pve_disk_size_bytes{job="proxmox", instance="pve1:9921", id="storage/pve1/later"}', values: '100x30'}
      - {series: 'pve_disk_usage_bytes{job="proxmox", instance="pve1:9921", id="storage/pve1/later"}', values: '99x30'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/files", node="pve1", storage="files", plugintype="nfs", content="backup,iso,vztmpl"}', values: '1x30'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/files"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve1/files"}', values: '1x30'}
      - {series: 'pve_disk_size_bytes{job="proxmox", instance="pve1:9921", id="storage/pve1/files"}', values: '100x30'}
      - {series: 'pve_disk_usage_bytes{job="proxmox", instance="pve1:9921", id="storage/pve1/files"}', values: '99x30'}
    promql_expr_test:
      - expr: 'group by (alertname, storage) (ALERTS{alertname=~"GuestStorageLost|StorageFull", alertstate="firing"})'
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="StorageFull", storage="later"}', value: 1}
          - {labels: '{alertname="StorageFull", storage="new"}', value: 1}

  - name: a SAN hangs, so the local thin pool is inactive too; then only that pool stays away
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x30'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x30'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/san", node="pve1", storage="san", plugintype="lvm", content="images"}', values: '1x30'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/san"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve1/san"}', values: '1x4 0x9 1x15'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/thin", node="pve1", storage="thin", plugintype="lvmthin", content="images"}', values: '1x30'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/thin"}', values: '0x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve1/thin"}', values: '1x4 0x25'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/100", node="pve1", name="db", template="0"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/100"}', values: '1x30'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/100", storage="san"}', values: '1x30'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve1", name="web", template="0"}', values: '1x30'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/101"}', values: '1x30'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/101", storage="thin"}', values: '1x30'}
    promql_expr_test:
      - expr: 'group by (alertname, storage) (ALERTS{alertname=~"GuestStorageLost|StorageFull", alertstate="firing"})'
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="GuestStorageLost", storage="san"}', value: 1}
      - expr: 'group by (alertname, storage) (ALERTS{alertname=~"GuestStorageLost|StorageFull", alertstate="firing"})'
        eval_time: 25m
        exp_samples:
          - {labels: '{alertname="GuestStorageLost", storage="thin"}', value: 1}
