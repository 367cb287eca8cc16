# A QEMU that does not answer.
rule_files: [../rules/migration.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-migration, quorate-migration-last-known]
tests:
  - name: a VM hangs
    interval: 1m
    input_series:
      - {series: 'qemu_vm_silent_seconds{job="proxmox", instance="pve1:9921", vmid="100"}', values: '0+60x19 stale'}
      - {series: 'qemu_vm_silent_seconds{job="proxmox", instance="pve1:9921", vmid="101"}', values: '0x30'}
    alert_rule_test:
      - {eval_time: 11m, alertname: VMStoppedByError}
      - eval_time: 12m
        alertname: VMStoppedByError
        exp_alerts:
          - exp_labels: {severity: critical, subject: migration, vmid: '100', status: no-answer}
            exp_annotations:
              summary: 'vm:100 seems to hang'
              description: 'The QEMU monitor of vm:100 has not answered for more than 10 minutes. Usually a storage hangs, and the VM too. Proxmox VE shows it as running.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/VMStoppedByError.md
      - {eval_time: 22m, alertname: VMStoppedByError}

  - name: a VM is stopped by an error, and then hangs
    interval: 1m
    input_series:
      - {series: 'qemu_vm_halted{job="proxmox", instance="pve1:9921", vmid="100", status="io-error"}', values: '1x4 stale'}
      - {series: 'qemu_vm_silent_seconds{job="proxmox", instance="pve1:9921", vmid="100"}', values: '_x5 0+60x20'}
    promql_expr_test:
      - expr: 'group by (status) (ALERTS{alertname=~"VMStoppedByError", alertstate="firing"})'
        eval_time: 6m
        exp_samples: [{labels: '{status="io-error"}', value: 1}]
      - expr: 'group by (status) (ALERTS{alertname=~"VMStoppedByError", alertstate="firing"})'
        eval_time: 20m
        exp_samples: [{labels: '{status="io-error"}', value: 1}]
