# md arrays, errors in ZFS pools, and pools without space.
rule_files: [../rules/hardware.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-disk-lists, quorate-disks, quorate-local-pools, quorate-temperatures, quorate-hardware-weeks, quorate-hardware-last-known]
tests:
  - name: an array is degraded, cannot be read, and is rebuilt after a reboot
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x90'}
      - {series: 'quorate_pools_complete{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x24 stale _x9 1x20'}
      - {series: 'quorate_md_array_state{job="proxmox",instance="pve1:9221",node="pve1",pool="md0",state="online"}', values: '1x4 stale _x39 1x9'}
      - {series: 'quorate_md_array_state{job="proxmox",instance="pve1:9221",node="pve1",pool="md0",state="degraded"}', values: '_x5 1x19 stale'}
      - {series: 'quorate_md_array_state{job="proxmox",instance="pve1:9221",node="pve1",pool="md0",state="building"}', values: '_x35 1x9 stale'}
    alert_rule_test:
      - {eval_time: 19m, alertname: RAIDArrayDegraded, exp_alerts: []}
      - eval_time: 20m
        alertname: RAIDArrayDegraded
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: pve1, pool: md0}
            exp_annotations:
              summary: 'RAID array md0 on pve1 is degraded'
              description: 'A disk of md0 has failed, is missing, or is being rebuilt. If another one fails, the data of the array can be lost.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/RAIDArrayDegraded.md
      - {eval_time: 20m, alertname: RAIDArrayFailed, exp_alerts: []}
      - {eval_time: 46m, alertname: RAIDArrayDegraded, exp_alerts: []}
    promql_expr_test:
      - eval_time: 34m
        expr: 'ALERTS{alertname="RAIDArrayDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="RAIDArrayDegraded", alertstate="firing", severity="warning", subject="hardware", node="pve1", pool="md0"}', value: 1}
      - eval_time: 44m
        expr: 'ALERTS{alertname="RAIDArrayDegraded", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="RAIDArrayDegraded", alertstate="firing", severity="warning", subject="hardware", node="pve1", pool="md0"}', value: 1}

  - name: an array fails, is inactive after a reboot, and is removed
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x90'}
      - {series: 'quorate_pools_complete{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x40'}
      - {series: 'quorate_md_array_state{job="proxmox",instance="pve1:9221",node="pve1",pool="md0",state="failed"}', values: '1x19 stale'}
      - {series: 'quorate_md_array_state{job="proxmox",instance="pve1:9221",node="pve1",pool="md0",state="inactive"}', values: '_x20 1x9 stale'}
    alert_rule_test:
      - {eval_time: 1m, alertname: RAIDArrayFailed, exp_alerts: []}
      - eval_time: 2m
        alertname: RAIDArrayFailed
        exp_alerts:
          - exp_labels: {severity: critical, subject: hardware, node: pve1, pool: md0}
            exp_annotations:
              summary: 'RAID array md0 on pve1 has failed'
              description: 'Too many disks of md0 have failed. Guests and file systems on this array get I/O errors.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/RAIDArrayFailed.md
      - {eval_time: 32m, alertname: RAIDArrayFailed, exp_alerts: []}
      - {eval_time: 32m, alertname: RAIDArrayDegraded, exp_alerts: []}
    promql_expr_test:
      - eval_time: 29m
        expr: 'ALERTS{alertname="RAIDArrayFailed", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="RAIDArrayFailed", alertstate="firing", severity="critical", subject="hardware", node="pve1", pool="md0"}', value: 1}

  - name: a first sync and an inactive array are no fault
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x90'}
      - {series: 'quorate_md_array_state{job="proxmox",instance="pve1:9221",node="pve1",pool="md0",state="building"}', values: '1x20'}
      - {series: 'quorate_md_array_state{job="proxmox",instance="pve1:9221",node="pve1",pool="md127",state="inactive"}', values: '1x20'}
    alert_rule_test:
      - {eval_time: 20m, alertname: RAIDArrayDegraded, exp_alerts: []}
      - {eval_time: 20m, alertname: RAIDArrayFailed, exp_alerts: []}

  - name: a thin pool runs out of space, cannot be read, and is extended
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x90'}
      - {series: 'quorate_pools_complete{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x9 stale _x9 1x9'}
      - {series: 'quorate_thin_pool_failed{job="proxmox",instance="pve1:9221",node="pve1",pool="pve/data"}', values: '0x9 stale _x9 0x9'}
      - {series: 'quorate_local_pool_full{job="proxmox",instance="pve1:9221",node="pve1",pool="pve/data"}', values: '0x4 1x4 stale _x9 0x9'}
    alert_rule_test:
      - {eval_time: 4m, alertname: LocalPoolFull, exp_alerts: []}
      - eval_time: 5m
        alertname: LocalPoolFull
        exp_alerts:
          - exp_labels: {severity: critical, subject: hardware, node: pve1, pool: pve/data}
            exp_annotations:
              summary: 'Pool pve/data on pve1 has no space left'
              description: 'Writes that need new space in pve/data hang or fail. Guests with disks there can stop and lose data.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/LocalPoolFull.md
      - {eval_time: 21m, alertname: LocalPoolFull, exp_alerts: []}
    promql_expr_test:
      - eval_time: 19m
        expr: 'ALERTS{alertname="LocalPoolFull", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="LocalPoolFull", alertstate="firing", severity="critical", subject="hardware", node="pve1", pool="pve/data"}', value: 1}

  - name: a full ZFS pool with damaged data has space for a moment, and is destroyed
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x90'}
      - {series: 'quorate_pools_complete{job="proxmox",instance="pve1:9221",node="pve1"}', values: '1x30'}
      - {series: 'quorate_zfs_pool_state{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",state="online"}', values: '1x24 stale'}
      - {series: 'quorate_zfs_pool_errors{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",type="data"}', values: '2x24 stale'}
      - {series: 'quorate_local_pool_full{job="proxmox",instance="pve1:9221",node="pve1",pool="tank"}', values: '1x18 0 0 1x3 stale'}
    alert_rule_test:
      - eval_time: 20m
        alertname: ZFSPoolErrors
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: pve1, pool: tank, type: data}
            exp_annotations:
              summary: 'ZFS pool tank on pve1 has damaged data'
              description: 'ZFS has no good copy of some blocks. Guests and backups that read them get I/O errors.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolErrors.md
      - {eval_time: 27m, alertname: LocalPoolFull, exp_alerts: []}
      - {eval_time: 27m, alertname: ZFSPoolErrors, exp_alerts: []}
    promql_expr_test:
      - eval_time: 20m
        expr: 'ALERTS{alertname="LocalPoolFull", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="LocalPoolFull", alertstate="firing", severity="critical", subject="hardware", node="pve1", pool="tank"}', value: 1}

  - name: an online pool has checksum errors, zpool hangs, and the errors are cleared
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9221"}', values: '1x90'}
      - {series: 'quorate_zfs_pool_state{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",state="online"}', values: '1x50'}
      - {series: 'quorate_zfs_pool_errors{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",type="read"}', values: '0x29 stale _x9 0x9'}
      - {series: 'quorate_zfs_pool_errors{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",type="data"}', values: '0x29 stale _x9 0x9'}
      - {series: 'quorate_zfs_pool_errors{job="proxmox",instance="pve1:9221",node="pve1",pool="tank",type="checksum"}', values: '0x4 7x24 stale _x9 0x9'}
    alert_rule_test:
      - {eval_time: 24m, alertname: ZFSPoolErrors, exp_alerts: []}
      - eval_time: 25m
        alertname: ZFSPoolErrors
        exp_alerts:
          - exp_labels: {severity: warning, subject: hardware, node: pve1, pool: tank, type: device}
            exp_annotations:
              summary: 'ZFS pool tank on pve1 has read, write or checksum errors'
              description: 'A disk, a cable or the memory may be faulty.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ZFSPoolErrors.md
      - {eval_time: 41m, alertname: ZFSPoolErrors, exp_alerts: []}
    promql_expr_test:
      - eval_time: 39m
        expr: 'ALERTS{alertname="ZFSPoolErrors", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ZFSPoolErrors", alertstate="firing", severity="warning", subject="hardware", node="pve1", pool="tank", type="device"}', value: 1}
