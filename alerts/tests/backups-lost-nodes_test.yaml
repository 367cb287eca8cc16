# Faults of storages, backups and replication that spread, or whose node fails.
rule_files: [../rules/quorum.yaml, ../rules/guests.yaml, ../rules/backups.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-pause, quorate-targets, quorate-backup-ages, quorate-storage-guests, quorate-storage-space, quorate-outage, quorate-quorum,
  quorate-guests, quorate-backups, quorate-storages]
tests:
  - name: a storage with disks of guests fails on one node, then on all, and comes back on one after the other
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/nas", node="pve1", storage="nas", plugintype="nfs", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/nas"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve1/nas"}', values: '1x24 0x24 1x40'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve2/nas", node="pve2", storage="nas", plugintype="nfs", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve2/nas"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve2/nas"}', values: '1x4 0x54 1x30'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/100", node="pve1", name="db", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/100"}', values: '1x90'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/100", storage="nas"}', values: '1x90'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/101", node="pve2", name="web", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/101"}', values: '1x90'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/101", storage="nas"}', values: '1x90'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/102", node="pve2", name="dns", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/102"}', values: '1x90'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/102", storage="local"}', values: '1x90'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/103", node="pve2", name="old", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/103"}', values: '0x90'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/103", storage="nas"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 7m, alertname: GuestStorageLost}
      - eval_time: 8m
        alertname: GuestStorageLost
        exp_alerts:
          - exp_labels: {severity: critical, subject: backups, storage: nas, node: pve2}
            exp_annotations:
              summary: 'Guests on pve2 have lost their storage nas'
              description: 'Storage nas is not available on pve2. 1 guest with disks there hangs or gets I/O errors: vm:101 (web).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestStorageLost.md
    promql_expr_test:
      - expr: 'group by (alertname, node) (ALERTS{alertname=~".*Storage.*", alertstate="firing"})'
        eval_time: 26m
        exp_samples: [{labels: '{alertname="GuestStorageLost", node="pve2"}', value: 1}, {labels: '{alertname="StorageUnavailable", node="pve2"}', value: 1}]
      - expr: 'group by (alertname, node) (ALERTS{alertname=~"GuestStorageLost", alertstate="firing"})'
        eval_time: 29m
        exp_samples: [{labels: '{alertname="GuestStorageLost", node="pve2"}', value: 1}, {labels: '{alertname="GuestStorageLost"}', value: 1}]
      - expr: 'group by (alertname, node) (ALERTS{alertname=~".*Storage.*", alertstate="firing"})'
        eval_time: 55m
        exp_samples: [{labels: '{alertname="GuestStorageLost", node="pve2"}', value: 1}, {labels: '{alertname="StorageUnavailable", node="pve2"}', value: 1}, {labels: '{alertname="GuestStorageLost"}', value: 1}, {labels: '{alertname="StorageUnavailable"}', value: 1}]
      - expr: 'group by (alertname, node) (ALERTS{alertname=~".*Storage.*", alertstate="firing"})'
        eval_time: 61m
        exp_samples: []

  - name: no running guest has a disk on the storage that fails
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/nas", node="pve1", storage="nas", plugintype="nfs", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/nas"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve1/nas"}', values: '1x4 0x80'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/100", node="pve1", name="db", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/100"}', values: '1x90'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/100", storage="local"}', values: '1x90'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/103", node="pve1", name="old", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/103"}', values: '0x90'}
      - {series: 'quorate_guest_storage_info{job="proxmox", instance="pve1:9921", id="qemu/103", storage="nas"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 25m, alertname: GuestStorageLost}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~".*Storage.*", alertstate="firing"})'
        eval_time: 25m
        exp_samples: [{labels: '{alertname="StorageUnavailable"}', value: 1}]

  - name: a storage is not available, and then its node fails or reports nothing
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x29 0x60'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve3"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve3", name="pve3"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve1/nas", node="pve1", storage="nas", plugintype="nfs", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve1/nas"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve1/nas"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve2/nas", node="pve2", storage="nas", plugintype="nfs", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve2/nas"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve2/nas"}', values: '0x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve3/usb", node="pve3", storage="usb", plugintype="dir", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve3/usb"}', values: '0x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve3/usb"}', values: '0x29 stale'}
    promql_expr_test:
      - expr: 'group by (node) (ALERTS{alertname=~"StorageUnavailable", alertstate="firing"})'
        eval_time: 50m
        exp_samples: [{labels: '{node="pve2"}', value: 1}, {labels: '{node="pve3"}', value: 1}]

  - name: one exporter without Ceph does not hide a storage in Ceph on another node
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve3:9921"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd", node="pve2", storage="rbd", plugintype="rbd", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve2/rbd"}', values: '0x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve1:9921", source="ceph"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve2:9921", source="ceph"}', values: '1x90'}
      - {series: 'quorate_source_up{job="proxmox", instance="pve3:9921", source="ceph"}', values: '0x90'}
    promql_expr_test:
      - expr: 'group by (node) (ALERTS{alertname=~"StorageUnavailable", alertstate="firing"})'
        eval_time: 20m
        exp_samples: [{labels: '{node="pve2"}', value: 1}]

  - name: a storage and a root file system are full, and their node fails for 20 minutes
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x19 0x19 1x50'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox", instance="pve1:9921", id="storage/pve2/data", node="pve2", storage="data", plugintype="lvmthin", content="images"}', values: '1x90'}
      - {series: 'pve_storage_shared{job="proxmox", instance="pve1:9921", id="storage/pve2/data"}', values: '0x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="storage/pve2/data"}', values: '1x19 0x19 1x50'}
      - {series: 'pve_disk_size_bytes{job="proxmox", instance="pve1:9921", id="storage/pve2/data"}', values: '100x19 stale _x18 100x50'}
      - {series: 'pve_disk_usage_bytes{job="proxmox", instance="pve1:9921", id="storage/pve2/data"}', values: '99x19 stale _x18 50x50'}
      - {series: 'pve_disk_size_bytes{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '200x90'}
      - {series: 'pve_disk_usage_bytes{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '199x19 stale _x18 50x50'}
    promql_expr_test:
      - expr: 'group by (storage) (ALERTS{alertname=~"StorageFull", alertstate="firing"})'
        eval_time: 35m
        exp_samples: [{labels: '{storage="/"}', value: 1}, {labels: '{storage="data"}', value: 1}]
      - expr: 'group by (storage) (ALERTS{alertname=~"StorageFull", alertstate="firing"})'
        eval_time: 41m
        exp_samples: []

  - name: a backup and a replication have failed, and their node reboots
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve1"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve1", name="pve1"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="cluster/a"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="node/pve2"}', values: '1x90'}
      - {series: 'pve_node_info{job="proxmox", instance="pve1:9921", id="node/pve2", name="pve2"}', values: '1x90'}
      - {series: 'up{job="proxmox", instance="pve2:9921"}', values: '1x49 0x4 1x40'}
      - {series: 'pve_guest_info{job="proxmox", instance="pve1:9921", id="qemu/100", node="pve2", name="db", template="0"}', values: '1x90'}
      - {series: 'pve_up{job="proxmox", instance="pve1:9921", id="qemu/100"}', values: '1x90'}
      - {series: 'corosync_member_up{job="proxmox", instance="pve1:9921", node="pve2", node_id="2"}', values: '1x90'}
      - {series: 'corosync_quorate{job="proxmox", instance="pve1:9921"}', values: '1x90'}
      - {series: 'corosync_member_up{job="proxmox", instance="pve1:9921", node="pve1", node_id="1"}', values: '1x90'}
      - {series: 'pve_replication_failed_syncs{job="proxmox", instance="pve2:9921", id="100-0"}', values: '5x49 stale _x3 5x9 0x30'}
      - {series: 'quorate_node_backup_failed{job="proxmox", instance="pve2:9921", node="pve2"}', values: '0x5 1x43 stale _x3 1x40'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"BackupFailed|ReplicationFailed", alertstate="firing"})'
        eval_time: 50m
        exp_samples: [{labels: '{alertname="BackupFailed"}', value: 1}, {labels: '{alertname="ReplicationFailed"}', value: 1}]
      - expr: 'group by (alertname) (ALERTS{alertname=~"BackupFailed|ReplicationFailed", alertstate="firing"})'
        eval_time: 53m
        exp_samples: [{labels: '{alertname="BackupFailed"}', value: 1}, {labels: '{alertname="ReplicationFailed"}', value: 1}]
      - expr: 'group by (alertname) (ALERTS{alertname=~"BackupFailed|ReplicationFailed", alertstate="firing"})'
        eval_time: 60m
        exp_samples: [{labels: '{alertname="BackupFailed"}', value: 1}, {labels: '{alertname="ReplicationFailed"}', value: 1}]
      - expr: 'group by (alertname) (ALERTS{alertname=~"ReplicationFailed", alertstate="firing"})'
        eval_time: 66m
        exp_samples: []

  - name: a storage is unmounted just before its node is off
    interval: 1m
    input_series:
      - {series: 'up{cluster="a", job="proxmox", instance="pve1:9921"}', values: '1x5 0x20'}
      - {series: 'pve_storage_info{cluster="a", job="proxmox", instance="pve1:9921", id="storage/pve1/nas", node="pve1", storage="nas"}', values: '1x5 stale'}
      - {series: 'pve_up{cluster="a", job="proxmox", instance="pve1:9921", id="storage/pve1/nas"}', values: '1x4 0 stale'}
    promql_expr_test:
      - expr: 'group by (alertname) (ALERTS{alertname=~"StorageUnavailable", alertstate="firing"})'
        eval_time: 25m
        exp_samples: []

  - name: the last value of a lost node does not begin an alert, and its loss does not end one
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x90'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9921",id="storage/pve2/local",node="pve2",storage="local",content="images"}', values: '1x20'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9921",id="storage/pve2/local"}', values: '100x14 stale'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9921",id="storage/pve2/local"}', values: '50x7 100x6 stale'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x9 0x10'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9921",id="storage/pve3/local",node="pve3",storage="local",content="images"}', values: '1x20'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9921",id="storage/pve3/local"}', values: '100x14 stale'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9921",id="storage/pve3/local"}', values: '100x14 stale'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x9 0x10'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="StorageFull", alertstate="firing"})', eval_time: 7m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="StorageFull", alertstate="firing"})', eval_time: 14m, exp_samples: [{value: 1}]}
      - {expr: 'count(ALERTS{alertname="StorageFull", alertstate="firing"})', eval_time: 20m, exp_samples: [{value: 1}]}

  - name: a storage becomes full on a node that runs outside of the cluster
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve2:9921"}', values: '1x10'}
      - {series: 'quorate_source_up{source="pve",job="proxmox",instance="pve2:9921"}', values: '1x10'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9921",id="storage/pve2/local",node="pve2",storage="local",content="images"}', values: '1x10'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9921",id="storage/pve2/local"}', values: '100x10'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9921",id="storage/pve2/local"}', values: '50x2 100x7'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x10'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '0x10'}
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x10'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="StorageFull", alertstate="firing"})', eval_time: 9m, exp_samples: [{value: 1}]}
