# Other jobs of a Prometheus can have several targets with the same instance.
rule_files: [../rules/links.yaml, ../rules/network.yaml, ../rules/migration.yaml]
evaluation_interval: 1m
tests:
  - name: two probes of one host do not stop the rules
    interval: 1m
    input_series:
      - {series: 'up{job="proxmox",instance="pve1:9921"}', values: '1x5'}
      - {series: 'up{job="blackbox",instance="web",module="icmp"}', values: '1x5'}
      - {series: 'up{job="blackbox",instance="web",module="http"}', values: '1x5'}
      - {series: 'quorate_network_read{job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x5'}
      - {series: 'quorate_network_up{job="proxmox",instance="pve1:9921",node="pve1",network="corosync0"}', values: '0x5'}
      - {series: 'quorate_network_port_up{job="proxmox",instance="pve1:9921",node="pve1",device="eno1",bond="bond0"}', values: '0x5'}
      - {series: 'qemu_vm_halted{job="proxmox",instance="pve1:9921",vmid="100",status="io-error"}', values: '1x5'}
      - {series: 'qemu_paused_after_migration_seconds{job="proxmox",instance="pve1:9921",vmid="101"}', values: '60+60x5'}
    promql_expr_test:
      - eval_time: 4m
        expr: 'count(ALERTS{alertname=~"NetworkPortDown|VMStoppedByError|VMPausedAfterMigration", alertstate="firing"})'
        exp_samples: [{value: 3}]
      - eval_time: 4m
        expr: 'sum(quorate:link_port_down)'
        exp_samples: [{value: 1}]
