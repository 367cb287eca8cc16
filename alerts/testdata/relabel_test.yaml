# A target has got a further label while Prometheus restarted, so each of its series exists twice for 5 minutes.
rule_files: [../rules/guests.yaml, ../rules/backups.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100"}', values: '1x2'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="db"}', values: '1x2'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas"}', values: '1x2'}
      - {series: 'pve_storage_shared{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas"}', values: '1x2'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas",node="pve1",storage="nas"}', values: '1x2'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="qemu/100",site="east"}', values: '1x2'}
      - {series: 'pve_guest_info{cluster="a",job="proxmox",instance="pve1",id="qemu/100",node="pve1",name="db",site="east"}', values: '1x2'}
      - {series: 'pve_up{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas",site="east"}', values: '1x2'}
      - {series: 'pve_storage_shared{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas",site="east"}', values: '1x2'}
      - {series: 'pve_storage_info{cluster="a",job="proxmox",instance="pve1",id="storage/pve1/nas",node="pve1",storage="nas",site="east"}', values: '1x2'}
    promql_expr_test:
      - {eval_time: 1m, expr: 'count(quorate:guest_up)', exp_samples: [{value: 1}]}
      - {eval_time: 1m, expr: 'count(quorate:storage_up)', exp_samples: [{value: 1}]}
