rule_files: [../rules/network.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-network, quorate-network-speeds]
tests:
  - name: "one port gets no LACP answer, then both, and then the switch is repaired"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x48'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x48'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync1",device="bond1"}', values: '1x15 stale _x15 1x8'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync1",device="bond1",unknown="lacp"}', values: '_x16 1x15 stale'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync1"}', values: '1x15 stale _x15 1x8'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync1",device="nic3"}', values: '1x40'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="nic3",bond="bond1"}', values: '1x15 0x15 1x8'}
      - {series: 'quorate_network_port_lacp_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="nic3",bond="bond1"}', values: '1x15 0x15 1x8'}
      - {series: 'quorate_network_port_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync1",device="nic4"}', values: '1x40'}
      - {series: 'quorate_network_port_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="nic4",bond="bond1"}', values: '0x31 1x8'}
      - {series: 'quorate_network_port_lacp_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",device="nic4",bond="bond1"}', values: '0x31 1x8'}
    alert_rule_test:
      - {eval_time: 1m, alertname: NetworkPortDown}
      - eval_time: 7m
        alertname: NetworkPortDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, device: nic3, severity: warning, subject: network}
            exp_annotations:
              summary: 'Port nic3 of pve2 gets no LACP answer from the switch (a)'
              description: 'Network corosync1 may be down, because no other port is known to work. The port has a carrier, so check the LACP group on the switch.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortDown.md
          - exp_labels: {cluster: a, node: pve2, device: nic4, severity: warning, subject: network}
            exp_annotations:
              summary: 'Port nic4 of pve2 gets no LACP answer from the switch (a)'
              description: 'Network corosync1 may be down, because no other port is known to work. The port has a carrier, so check the LACP group on the switch.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortDown.md
      - {eval_time: 9m, alertname: NetworkPortDown}
    promql_expr_test:
      - eval_time: 3m
        expr: 'ALERTS{alertname="NetworkPortDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="NetworkPortDown", alertstate="firing", cluster="a", node="pve2", device="nic4", severity="warning", subject="network"}', value: 1}

  - name: "a bond has a lower MTU than its networks: each network has one alert"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x48'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x48'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration"}', values: '1x24'}
      - {series: 'quorate_network_mtu_fault{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration"}', values: '1x15 0x8'}
      - {series: 'quorate_network_mtu_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration",text="bond1 has 1500, but vmbr1.50 above it has 9000"}', values: '1x15 stale'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x24'}
      - {series: 'quorate_network_mtu_fault{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x15 0x8'}
      - {series: 'quorate_network_mtu_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",text="bond1 has 1500, but vmbr1.50 above it has 9000"}', values: '1x15 stale'}
    alert_rule_test:
      - {eval_time: 1m, alertname: NetworkPortMTUWrong}
      - eval_time: 3m
        alertname: NetworkPortMTUWrong
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: migration, severity: warning, subject: network}
            exp_annotations:
              summary: "The MTU of pve2 on the network migration is wrong: bond1 has 1500, but vmbr1.50 above it has 9000 (a)"
              description: "Large packets can be lost on this node, so connections can hang although ping works."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortMTUWrong.md
      # Only in the text: the cause.
      - eval_time: 3m
        alertname: CephNetworkMTUWrong
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: warning, subject: network}
            exp_annotations:
              summary: "The MTU of pve2 on the Ceph network is wrong: bond1 has 1500, but vmbr1.50 above it has 9000 (a)"
              description: 'All nodes need the same MTU, and the switch at least as much. Else connections of Ceph can hang, although ping works.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkMTUWrong.md
      - {eval_time: 5m, alertname: NetworkPortMTUWrong}
      - {eval_time: 5m, alertname: CephNetworkMTUWrong}

  - name: "a wrong MTU lasts without the exporter and without the address, and ends with its network"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x15 0x11 1x24'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x15 stale _x11 1x24'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration"}', values: '1x15 stale _x11 0x11 stale'}
      - {series: 'quorate_network_mtu_fault{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration"}', values: '1x15 stale'}
      - {series: 'quorate_network_mtu_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="migration",text="bond1 has 1500, but vmbr1.50 above it has 9000"}', values: '1x15 stale'}
    alert_rule_test:
      # Only in the text: no cause is known.
      - eval_time: 6m30s
        alertname: NetworkPortMTUWrong
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: migration, severity: warning, subject: network}
            exp_annotations:
              summary: "The MTU of pve2 on the network migration is wrong (a)"
              description: 'Large packets can be lost on this node, so connections can hang although ping works.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortMTUWrong.md
      # Only in the text: no cause is known.
      - eval_time: 9m
        alertname: NetworkPortMTUWrong
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: migration, severity: warning, subject: network}
            exp_annotations:
              summary: "The MTU of pve2 on the network migration is wrong (a)"
              description: 'Large packets can be lost on this node, so connections can hang although ping works.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NetworkPortMTUWrong.md
      - {eval_time: 13m, alertname: NetworkPortMTUWrong}
