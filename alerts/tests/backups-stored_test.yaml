# promtool test rules backups-stored_test.yaml
rule_files: [../rules/backups-stored.yaml]
evaluation_interval: 1m
tests:
  - name: a missing and a corrupt backup are reported until the exporter sees their repair, and a short fault is not
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x45'}
      - {series: 'quorate_guest_backup_missing{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/100",storage="pbs"}', values: '1x29 0x9 stale'}
      - {series: 'quorate_guest_backup_missing{cluster="a",job="proxmox",instance="pve1:9921",id="qemu/102",storage="pbs"}', values: '1x9 0x9 stale'}
      - {series: 'quorate_guest_backup_corrupt{cluster="a",job="proxmox",instance="pve1:9921",id="lxc/101",storage="pbs"}', values: '1x29 0x9 stale'}
    alert_rule_test:
      - {eval_time: 14m, alertname: GuestBackupMissing}
      - {eval_time: 14m, alertname: GuestBackupCorrupt}
      - eval_time: 17m
        alertname: GuestBackupMissing
        exp_alerts:
          - exp_labels: {cluster: a, id: qemu/100, storage: pbs, severity: warning, subject: backups}
            exp_annotations:
              summary: 'Backups of guest vm:100 are missing on pbs (a)'
              description: 'The server lacks the backup of the last task, or most backups of the guest have disappeared at once.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupMissing.md
      - eval_time: 17m
        alertname: GuestBackupCorrupt
        exp_alerts:
          - exp_labels: {cluster: a, id: lxc/101, storage: pbs, severity: warning, subject: backups}
            exp_annotations:
              summary: 'The newest backup of guest ct:101 on pbs is corrupt (a)'
              description: 'It has failed its verification, or its manifest is damaged.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/GuestBackupCorrupt.md
      - {eval_time: 44m, alertname: GuestBackupMissing}
      - {eval_time: 44m, alertname: GuestBackupCorrupt}
