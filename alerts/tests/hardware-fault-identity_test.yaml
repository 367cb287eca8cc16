# One fault must not be taken for another.
rule_files: [../rules/hardware.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-hardware-weeks, quorate-disk-lists, quorate-disks, quorate-local-pools, quorate-temperatures]
tests:
  - name: a pool that was repaired is seen suspended once more
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_zfs_pool_state{job="proxmox",instance="pve1:9921",node="pve1",pool="tank",state="suspended"}', values: '1x5 stale _x13 1 stale'}
      - {series: 'quorate_zfs_pool_state{job="proxmox",instance="pve1:9921",node="pve1",pool="tank",state="online"}', values: '_x6 1x13 stale'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ZFSPoolUnavailable", alertstate="firing"})', eval_time: 25m, exp_samples: []}

  - name: a good disk has the serial number of a failing one
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'quorate_disk_failing{job="proxmox",instance="pve1:9921",node="pve1",device="sda",path="/dev/sda",use="",serial="0000",model="M"}', values: '1x20'}
      - {series: 'quorate_disk_failing{job="proxmox",instance="pve1:9921",node="pve1",device="sdb",path="/dev/sdb",use="",serial="0000",model="M"}', values: '0x20'}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="DiskFailing", alertstate="firing"})', eval_time: 15m, exp_samples: [{labels: '{}', value: 1}]}
