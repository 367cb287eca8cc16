# Storages that fill up take hours or days.
rule_files: [../rules/backups.yaml]
evaluation_interval: 30m
group_eval_order: [quorate-storages, quorate-backups, quorate-backup-ages, quorate-storage-guests, quorate-storage-space]
tests:
  - name: storages that are full, each told once
    interval: 30m
    input_series:
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs",content="backup,iso"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/nas"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/nas"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/nas"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/nas"}', values: '50x1 95x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/nas",node="pve1",storage="nas",plugintype="nfs",content="backup,iso"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/nas"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/nas"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/nas"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/nas"}', values: '50x1 95x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/local-lvm",node="pve1",storage="local-lvm",plugintype="lvmthin",content="images,rootdir"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/local-lvm"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/local-lvm"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/local-lvm"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/local-lvm"}', values: '50x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/local-lvm",node="pve1",storage="local-lvm",plugintype="lvmthin",content="images,rootdir"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/local-lvm"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/local-lvm"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/local-lvm"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/local-lvm"}', values: '50x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/local",node="pve1",storage="local",plugintype="dir",content="backup,images,iso,vztmpl"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/local"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/local"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/local"}', values: '40x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/local"}', values: '20x1 37x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/local",node="pve1",storage="local",plugintype="dir",content="backup,images,iso,vztmpl"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/local"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/local"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/local"}', values: '40x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/local"}', values: '20x1 37x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/san",node="pve1",storage="san",plugintype="lvm",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/san"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/san"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/san"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/san"}', values: '100x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/san",node="pve1",storage="san",plugintype="lvm",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/san"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/san"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/san"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/san"}', values: '100x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/iso",node="pve1",storage="iso",plugintype="cifs",content="iso"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/iso"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/iso"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/iso"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/iso"}', values: '100x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/iso",node="pve1",storage="iso",plugintype="cifs",content="iso"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/iso"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/iso"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/iso"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/iso"}', values: '100x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/ceph",node="pve1",storage="ceph",plugintype="rbd",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/ceph"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/ceph"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/ceph"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/ceph"}', values: '95x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/ceph",node="pve1",storage="ceph",plugintype="rbd",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/ceph"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/ceph"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/ceph"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/ceph"}', values: '95x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '40x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '20x1 37x148'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="node/pve1"}', values: '40x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="node/pve1"}', values: '20x1 37x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve2/nas",node="pve2",storage="nas",plugintype="nfs",content="backup,iso"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve2/nas"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve2/nas"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/nas"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/nas"}', values: '50x1 95x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve2/nas",node="pve2",storage="nas",plugintype="nfs",content="backup,iso"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve2/nas"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve2/nas"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/nas"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/nas"}', values: '50x1 95x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve2/local-lvm",node="pve2",storage="local-lvm",plugintype="lvmthin",content="images,rootdir"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve2/local-lvm"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve2/local-lvm"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/local-lvm"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/local-lvm"}', values: '50x1 99x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve2/local-lvm",node="pve2",storage="local-lvm",plugintype="lvmthin",content="images,rootdir"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve2/local-lvm"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve2/local-lvm"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/local-lvm"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/local-lvm"}', values: '50x1 99x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve2/local",node="pve2",storage="local",plugintype="dir",content="backup,images,iso,vztmpl"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve2/local"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve2/local"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/local"}', values: '40x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/local"}', values: '20x1 37x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve2/local",node="pve2",storage="local",plugintype="dir",content="backup,images,iso,vztmpl"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve2/local"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve2/local"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/local"}', values: '40x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/local"}', values: '20x1 37x148'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve2/san",node="pve2",storage="san",plugintype="lvm",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve2/san"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve2/san"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/san"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/san"}', values: '100x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve2/san",node="pve2",storage="san",plugintype="lvm",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve2/san"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve2/san"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/san"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/san"}', values: '100x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve2/iso",node="pve2",storage="iso",plugintype="cifs",content="iso"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve2/iso"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve2/iso"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/iso"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/iso"}', values: '100x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve2/iso",node="pve2",storage="iso",plugintype="cifs",content="iso"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve2/iso"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve2/iso"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/iso"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/iso"}', values: '100x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve2/ceph",node="pve2",storage="ceph",plugintype="rbd",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve2/ceph"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve2/ceph"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/ceph"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve2/ceph"}', values: '95x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve2/ceph",node="pve2",storage="ceph",plugintype="rbd",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve2/ceph"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve2/ceph"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/ceph"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve2/ceph"}', values: '95x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="node/pve2"}', values: '40x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="node/pve2"}', values: '20x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="node/pve2"}', values: '40x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="node/pve2"}', values: '20x150'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.95x150'}
    alert_rule_test:
      - {eval_time: 6h30m, alertname: StorageNearFull, exp_alerts: []}
      - eval_time: 7h
        alertname: StorageNearFull
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, storage: nas}
            exp_annotations:
              summary: 'Storage nas is nearly full'
              description: '95% of the space is used. If the rest is used up, guests with disks there stop, and backups to it fail.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageNearFull.md
          - exp_labels: {severity: warning, subject: backups, storage: "/", node: pve1}
            exp_annotations:
              summary: 'The root file system of pve1 is nearly full'
              description: '92.5% of the space is used. If the rest is used up, services of the node fail.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageNearFull.md
          - exp_labels: {severity: warning, subject: backups, storage: local-lvm, node: pve2} # StorageFull suppresses it
            exp_annotations:
              summary: 'Storage local-lvm of pve2 is nearly full'
              description: '99% of the space is used. If the rest is used up, guests with disks there stop, and backups to it fail.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageNearFull.md
      - {eval_time: 1h, alertname: StorageFull, exp_alerts: []}
      - eval_time: 1h30m
        alertname: StorageFull
        exp_alerts:
          - exp_labels: {severity: critical, subject: backups, storage: local-lvm, node: pve2}
            exp_annotations:
              summary: 'Storage local-lvm of pve2 is full'
              description: '99% of the space is used. Guests with disks there stop when no space is left, and can lose data.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageFull.md
      - {eval_time: 3d, alertname: StorageGrowth, exp_alerts: []}

  - name: a full storage on an external Ceph cluster, beside a pool of the own one
    interval: 30m
    input_series:
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/external",node="pve1",storage="external",plugintype="rbd",content="images"}', values: '1x20'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/external"}', values: '1x20'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/external"}', values: '1x20'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/external"}', values: '100x20'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/external"}', values: '99x20'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/own",node="pve1",storage="own",plugintype="rbd",content="images"}', values: '1x20'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/own"}', values: '1x20'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/own"}', values: '1x20'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/own"}', values: '100x20'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/own"}', values: '40x20'}
      - {series: 'pve_node_info{job="proxmox",instance="pve1:9221",id="node/pve1",name="pve1"}', values: '1x20'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="node/pve1"}', values: '1x20'}
      - {series: 'ceph_pool_percent_used{job="proxmox",instance="pve1:9221",pool_id="1"}', values: '0.4x20'}
    promql_expr_test:
      - eval_time: 2h
        expr: 'ALERTS{alertname="StorageFull", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="StorageFull", alertstate="firing", severity="critical", subject="backups", storage="external"}', value: 1}
      - {eval_time: 2h, expr: 'round(100 * max(quorate:storage_full:seen{storage="external"}))', exp_samples: [{labels: '{}', value: 99}]}

  - name: a storage that grows every day, one that grew once, and one whose backups come and go
    interval: 30m
    input_series:
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/tank",node="pve1",storage="tank",plugintype="zfspool",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '2000x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '400+6x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/tank",node="pve1",storage="tank",plugintype="zfspool",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/tank"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/tank"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/tank"}', values: '2000x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/tank"}', values: '400+6x150'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/fast",node="pve1",storage="fast",plugintype="zfspool",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/fast"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/fast"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/fast"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/fast"}', values: '40x100 75x49'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/fast",node="pve1",storage="fast",plugintype="zfspool",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/fast"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/fast"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/fast"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/fast"}', values: '40x100 75x49'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/pbs",node="pve1",storage="pbs",plugintype="pbs",content="backup"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/pbs"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/pbs"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/pbs"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/pbs"}', values: '70 73 75 78 80x5 75x4 70x32 70 73 75 78 80x5 75x4 70x32 70 73 75 78 80x5 75x4 70x32'}
      - {series: 'pve_storage_info{job="proxmox",instance="pve2:9221",id="storage/pve1/pbs",node="pve1",storage="pbs",plugintype="pbs",content="backup"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve2:9221",id="storage/pve1/pbs"}', values: '1x150'}
      - {series: 'pve_up{job="proxmox",instance="pve2:9221",id="storage/pve1/pbs"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/pbs"}', values: '100x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve2:9221",id="storage/pve1/pbs"}', values: '70 73 75 78 80x5 75x4 70x32 70 73 75 78 80x5 75x4 70x32 70 73 75 78 80x5 75x4 70x32'}
    alert_rule_test:
      - {eval_time: 40h, alertname: StorageGrowth, exp_alerts: []}
      - eval_time: 60h
        alertname: StorageGrowth
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, storage: tank, node: pve1}
            exp_annotations:
              summary: 'Storage tank of pve1 fills up'
              description: 'Its free space has shrunk for two days. At this rate it is full in 3d 1h 20m 0s.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StorageGrowth.md
      - {eval_time: 60h, alertname: StorageNearFull, exp_alerts: []}

  # Another dataset of its ZFS pool grows by 96 bytes a day, so its size shrinks. After 60 hours, 260 bytes are free.
  - name: a storage whose free space another one uses up
    interval: 30m
    input_series:
      - {series: 'pve_storage_info{job="proxmox",instance="pve1:9221",id="storage/pve1/tank",node="pve1",storage="tank",plugintype="zfspool",content="images"}', values: '1x150'}
      - {series: 'pve_storage_shared{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '0x150'}
      - {series: 'pve_up{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '1x150'}
      - {series: 'pve_disk_size_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '600-2x150'}
      - {series: 'pve_disk_usage_bytes{job="proxmox",instance="pve1:9221",id="storage/pve1/tank"}', values: '100x150'}
    promql_expr_test:
      - {eval_time: 60h, expr: 'round(max(quorate:storage_full:seconds) / 3600)', exp_samples: [{labels: '{}', value: 65}]}
      - {eval_time: 60h, expr: 'count(ALERTS{alertname="StorageGrowth",alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}
