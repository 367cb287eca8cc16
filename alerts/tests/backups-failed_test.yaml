# Failed backups, as the exporter of their node reports them.
rule_files: [../rules/backups.yaml, ../rules/guests.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-guests, quorate-storages, quorate-backups, quorate-backup-ages, quorate-storage-guests, quorate-storage-space]
tests:
  - name: two guests fail and are saved one after the other; then the exporter stops
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x9 0x9'}
      - {series: 'quorate_node_backup_failed{job="proxmox",instance="pve1:9921",node="pve1"}', values: '0 1x5 0x2 stale'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",storage="pbs"}', values: '_ 1x5 stale'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="lxc/101",storage="pbs"}', values: '_ 1x2 stale'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",name="db"}', values: '1x9'}
      - {series: 'pve_guest_info{job="proxmox",instance="pve2:9921",node="pve1",id="qemu/100",name="db"}', values: '1x9'}
    alert_rule_test:
      - {eval_time: 0m, alertname: BackupFailed}
      - eval_time: 2m
        alertname: BackupFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, node: pve1}
            exp_annotations:
              summary: 'A backup on node pve1 failed for ct:101, vm:100 (db)'
              description: '2 backups have not succeeded since then: ct:101 to pbs, vm:100 (db) to pbs.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/BackupFailed.md
      - eval_time: 5m
        alertname: BackupFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, node: pve1}
            exp_annotations:
              summary: 'A backup on node pve1 failed for vm:100 (db)'
              description: '1 backup has not succeeded since then: vm:100 (db) to pbs.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/BackupFailed.md
      - {eval_time: 7m, alertname: BackupFailed}
      - {eval_time: 12m, alertname: BackupFailed}

  - name: a failure without known guests outlasts a restart of the exporter, and ends with a backup
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x9 0x2 1x9'}
      - {series: 'quorate_node_backup_failed{job="proxmox",instance="pve1:9921",node="pve1"}', values: '0x4 1x4 stale _x3 1x2 0x4'}
    alert_rule_test:
      # Only in the text: no guest is known.
      - eval_time: 11m
        alertname: BackupFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, node: pve1}
            exp_annotations:
              summary: 'A backup on node pve1 failed'
              description: 'Some guests of pve1 may have no new backup.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/BackupFailed.md
      # Only in the text: no guest is known.
      - eval_time: 15m
        alertname: BackupFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, node: pve1}
            exp_annotations:
              summary: 'A backup on node pve1 failed'
              description: 'Some guests of pve1 may have no new backup.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/BackupFailed.md
      - {eval_time: 17m, alertname: BackupFailed}
    promql_expr_test:
      # The exporter answers again, but has not read the backups yet.
      - {eval_time: 13m, expr: 'count(ALERTS{alertname="BackupFailed", alertstate="firing"})', exp_samples: [{labels: '{}', value: 1}]}

  - name: 50 guests are one alert
    interval: 1m
    input_series:
      - {series: 'quorate_node_backup_failed{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/100",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/101",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/102",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/103",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/104",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/105",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/106",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/107",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/108",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/109",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/110",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/111",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/112",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/113",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/114",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/115",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/116",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/117",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/118",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/119",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/120",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/121",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/122",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/123",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/124",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/125",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/126",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/127",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/128",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/129",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/130",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/131",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/132",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/133",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/134",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/135",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/136",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/137",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/138",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/139",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/140",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/141",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/142",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/143",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/144",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/145",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/146",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/147",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/148",storage="pbs"}', values: '1x2'}
      - {series: 'quorate_guest_backup_failed{job="proxmox",instance="pve1:9921",node="pve1",id="qemu/149",storage="pbs"}', values: '1x2'}
    alert_rule_test:
      # Only in the text: the list is cut.
      - eval_time: 2m
        alertname: BackupFailed
        exp_alerts:
          - exp_labels: {severity: warning, subject: backups, node: pve1}
            exp_annotations:
              summary: 'A backup on node pve1 failed for vm:100, vm:101, vm:102, vm:103, vm:104 and 45 more'
              description: '50 backups have not succeeded since then: vm:100 to pbs, vm:101 to pbs, vm:102 to pbs, vm:103 to pbs, vm:104 to pbs and 45 more.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/BackupFailed.md
