rule_files: [../rules/quorum.yaml, ../rules/network.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-network, quorate-network-speeds]
tests:
  - name: "a cable is pulled for 3 minutes, which a corosync link uses too"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x36'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x36'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x36'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x36'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x36'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x36'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x36'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x36'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",text="eno2 has no carrier"}', values: '_x8 1x11 stale'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync1",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync1"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync1",text="eno2 has no carrier"}', values: '_x8 1x11 stale'}
    alert_rule_test:
      - {eval_time: 2m30s, alertname: CephNetworkDown}
      - eval_time: 3m30s
        alertname: CephNetworkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: "The Ceph network of pve2 is down: eno2 has no carrier (a)"
              description: "Guests on pve2 with disks in Ceph hang, and its OSDs and its monitor are cut off. HA does not move the guests. Corosync link 1 is down too."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkDown.md
      - eval_time: 3m30s
        alertname: CorosyncLinkSharesFault
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, link: "1", severity: info, subject: network}
            exp_annotations:
              summary: "Corosync link 1 of pve2 is down together with a network of Ceph (a)"
              description: "Both use the same ports, so only the message about Ceph is sent."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkSharesFault.md
      - {eval_time: 4m, alertname: CephNetworkOutage}
      - {eval_time: 4m, alertname: CephNetworkPartial}
      # Only in the text: the cause, if one is known.
      - eval_time: 6m
        alertname: CephNetworkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: "The Ceph network of pve2 is down (a)"
              description: 'Guests on pve2 with disks in Ceph hang, and its OSDs and its monitor are cut off. HA does not move the guests.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkDown.md
      - {eval_time: 8m, alertname: CephNetworkDown}
      - {eval_time: 8m, alertname: CorosyncLinkSharesFault}

  - name: "a driver hangs below Open vSwitch, and later the node dies"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x48'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x19 0x28'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x19 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x48'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x48'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x48'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x19 0x28'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x48'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="vmbr1",unknown="openvswitch"}', values: '1x48'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x7 0x40'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x48'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="vmbr1",unknown="openvswitch"}', values: '1x19 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x7 0x11 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x7 0x11 stale'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="vmbr1",unknown="openvswitch"}', values: '1x48'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x48'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x7 0x40'}
    alert_rule_test:
      - eval_time: 3m30s
        alertname: CephNetworkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: "The Ceph network of pve2 is down: no other node answers (a)"
              description: 'Guests on pve2 with disks in Ceph hang, and its OSDs and its monitor are cut off. HA does not move the guests. The ports below vmbr1 are unknown (openvswitch).'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkDown.md
      - {eval_time: 4m, alertname: CephNetworkOutage}
      - {eval_time: 4m, alertname: CephNetworkPartial}
      # Only in the text: the cause, if one is known.
      - eval_time: 12m
        alertname: CephNetworkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: "The Ceph network of pve2 is down (a)"
              description: 'Guests on pve2 with disks in Ceph hang, and its OSDs and its monitor are cut off. HA does not move the guests.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkDown.md

  - name: "the switch is dead for 3 minutes, and the nodes report it at different times"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x36'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x36'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x36'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x36'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x6 0x13 1x15'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x7 0x11 1x16'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",text="eno2 has no carrier"}', values: '_x8 1x11 stale'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",text="eno2 has no carrier"}', values: '_x8 1x11 stale'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",text="eno2 has no carrier"}', values: '_x8 1x11 stale'}
    alert_rule_test:
      # Only in the text: the cause.
      - eval_time: 3m
        alertname: CephNetworkOutage
        exp_alerts:
          - exp_labels: {cluster: a, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: "The Ceph network is down on all nodes: probably its switch has failed (a)"
              description: "pve1: eno2 has no carrier. pve2: eno2 has no carrier. pve3: eno2 has no carrier. Guests with disks in Ceph hang. They continue when the network is back. HA does not react to this."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkOutage.md
      - {eval_time: 2m30s, alertname: CephNetworkDown}
      - {eval_time: 3m, alertname: CephNetworkDown}
      - {eval_time: 4m, alertname: CephNetworkDown}
      - {eval_time: 6m, alertname: CephNetworkDown}
      - {eval_time: 4m, alertname: CephNetworkPartial}
      - {eval_time: 8m, alertname: CephNetworkOutage}

  - name: "the routes of a mesh are gone after an upgrade"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x16'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x16'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x16'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x16'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="lo",unknown="routed"}', values: '1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x7 0x8'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x7 0x8'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="lo",unknown="routed"}', values: '1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x7 0x8'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x7 0x8'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="lo",unknown="routed"}', values: '1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x7 0x8'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x7 0x8'}
    alert_rule_test:
      - eval_time: 3m30s
        alertname: CephNetworkOutage
        exp_alerts:
          - exp_labels: {cluster: a, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: 'The Ceph network is down on all nodes: probably its routing has failed (a)'
              description: 'No node reaches another one. Guests with disks in Ceph hang. They continue when the network is back. HA does not react to this.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkOutage.md
      - {eval_time: 4m, alertname: CephNetworkDown}

  - name: "the firewall is enabled without the macro Ceph"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x16'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x16'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x16'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x16'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x16'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="eno2"}', values: '1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x7 0x8'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x7 0x8'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x7 0x8'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x7 0x8'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="eno2"}', values: '1x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x7 0x8'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x7 0x8'}
    alert_rule_test:
      - eval_time: 3m30s
        alertname: CephNetworkOutage
        exp_alerts:
          - exp_labels: {cluster: a, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: 'The Ceph network is down on all nodes: probably its switch has failed, or a firewall blocks it (a)'
              description: 'No node reaches another one. Guests with disks in Ceph hang. They continue when the network is back. HA does not react to this.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkOutage.md
      - {eval_time: 4m, alertname: CephNetworkDown}

  - name: "one route of a mesh is gone"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x32'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x32'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x32'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x32'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="lo",unknown="routed"}', values: '1x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x7 0x15 1x8'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="lo",unknown="routed"}', values: '1x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x7 0x15 1x8'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="lo",unknown="routed"}', values: '1x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x32'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephNetworkPartial
        exp_alerts:
          - exp_labels: {cluster: a, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: "Some nodes do not reach each other on the Ceph network (a)"
              description: "No way from pve1 to pve2. No way from pve2 to pve1. OSDs can go down and come back again and again, and guests can hang."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkPartial.md
      - {eval_time: 5m, alertname: CephNetworkDown}
      - {eval_time: 5m, alertname: CephNetworkOutage}
      - {eval_time: 7m, alertname: CephNetworkPartial}

  - name: "a node dies, and corosync needs a minute to notice it"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x24'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x24'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x7 0x16'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x7 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x24'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x24'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x24'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x24'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x24'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x11 0x12'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x24'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="eno2"}', values: '1x24'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x24'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x7 0x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x24'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x7 stale'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x7 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x7 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x7 stale'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="eno2"}', values: '1x24'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x24'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x24'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x7 0x16'}
    alert_rule_test:
      - {eval_time: 3m, alertname: CephNetworkDown}
      - {eval_time: 3m, alertname: CephNetworkOutage}
      - {eval_time: 3m, alertname: CephNetworkPartial}
      - {eval_time: 6m, alertname: CephNetworkDown}
      - {eval_time: 6m, alertname: CephNetworkOutage}
      - {eval_time: 6m, alertname: CephNetworkPartial}

  - name: "a node whose exporter does not report its networks is not blamed"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x24'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x24'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x24'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x24'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x24'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x24'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x24'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x24'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x24'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="eno2"}', values: '1x24'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x24'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x7 0x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x24'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="eno2"}', values: '1x24'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x24'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x24'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x7 0x16'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x24'}
    alert_rule_test:
      - {eval_time: 6m, alertname: CephNetworkDown}
      - {eval_time: 6m, alertname: CephNetworkOutage}
      - {eval_time: 6m, alertname: CephNetworkPartial}

  - name: "a good node is not blamed if its only peer that reports is broken"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x20'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x20'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x20'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="eno2"}', values: '1x20'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x20'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x7 0x12'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x20'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x20'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x20'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x7 0x12'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x7 0x12'}
    alert_rule_test:
      # Only in the text: the cause, if one is known.
      - eval_time: 4m
        alertname: CephNetworkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: 'The Ceph network of pve2 is down: no other node answers (a)'
              description: 'Guests on pve2 with disks in Ceph hang, and its OSDs and its monitor are cut off. HA does not move the guests.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkDown.md
      - {eval_time: 4m, alertname: CephNetworkOutage}

  - name: "a firewall blocks the probes, and the cluster network of one node is down"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x20'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x20'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x20'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x20'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="eno2"}', values: '1x20'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x20'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x3 2x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x3 2x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x20'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x20'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x3 2x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x3 2x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="eno2"}', values: '1x20'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x20'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x3 2x16'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x3 2x16'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-cluster",device="eno2"}', values: '1x20'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-cluster"}', values: '1x11 0x8'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-cluster",text="eno2 has no carrier"}', values: '_x12 1x8'}
    alert_rule_test:
      - {eval_time: 3m, alertname: CephNetworkDown}
      - {eval_time: 3m, alertname: CephNetworkOutage}
      - {eval_time: 3m, alertname: CephNetworkPartial}
      - {eval_time: 3m, alertname: CephNetworkMTUWrong}
      - eval_time: 5m
        alertname: CephNetworkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-cluster, severity: critical, subject: network}
            exp_annotations:
              summary: "The Ceph cluster network of pve2 is down: eno2 has no carrier (a)"
              description: "The OSDs of pve2 cannot reach the others, so Ceph marks them as down."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkDown.md

  - name: "one node has a smaller MTU, and a good node is switched off"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x48'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x48'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x48'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x19 0x28'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x19 stale'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x48'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x48'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x19 0x28'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="eno2"}', values: '1x48'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x48'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x3 3x35 1x8'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x19 0x28'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x48'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x48'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x48'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x19 0x28'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="eno2"}', values: '1x19 stale'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x19 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x19 stale'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x3 3x15 stale'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '9000x48'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '9000x3 1500x35 9000x8'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '9000x19 stale'}
    alert_rule_test:
      # Only in the text: the list of MTUs.
      - eval_time: 9m
        alertname: CephNetworkMTUWrong
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: warning, subject: network}
            exp_annotations:
              summary: "The MTU of pve2 on the Ceph network is wrong: 1500 differs from other nodes (a)"
              description: "pve1 has 9000. pve2 has 1500. pve3 has 9000. All nodes need the same MTU, and the switch at least as much. Else connections of Ceph can hang, although ping works."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkMTUWrong.md
      - {eval_time: 9m, alertname: CephNetworkDown}
      - {eval_time: 9m, alertname: CephNetworkOutage}
      - {eval_time: 9m, alertname: CephNetworkPartial}
      - {eval_time: 11m, alertname: CephNetworkMTUWrong}

  - name: "full-size packets of one node are lost, and later it no longer reaches Ceph"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve1:9921",node="pve1"}', values: '1x36'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x36'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x36'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve3:9921",node="pve3"}', values: '1x36'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x36'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x36'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '1x36'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve2"}', values: '1x3 3x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public",peer="pve3"}', values: '1x36'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x36'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve1"}', values: '1x3 3x32'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",peer="pve3"}', values: '1x3 3x32'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",device="eno2"}', values: '1x36'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '1x36'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve1"}', values: '1x36'}
      - {series: 'quorate_ceph_network_peer_state{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public",peer="pve2"}', values: '1x3 3x32'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="ceph-public"}', values: '9000x36'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '9000x36'}
      - {series: 'quorate_network_mtu_bytes{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="ceph-public"}', values: '9000x36'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve2:9921",source="ceph"}', values: '1x23 0x12'}
    alert_rule_test:
      - eval_time: 5m
        alertname: CephNetworkMTUWrong
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: warning, subject: network}
            exp_annotations:
              summary: "The MTU of pve2 on the Ceph network is wrong: full-size packets are lost (a)"
              description: 'pve1 has 9000. pve2 has 9000. pve3 has 9000. All nodes need the same MTU, and the switch at least as much. Else connections of Ceph can hang, although ping works.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkMTUWrong.md
      - {eval_time: 5m, alertname: CephNetworkDown}
      - {eval_time: 5m, alertname: CephNetworkOutage}
      - {eval_time: 5m, alertname: CephNetworkPartial}
      - eval_time: 8m
        alertname: CephNetworkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, network: ceph-public, severity: critical, subject: network}
            exp_annotations:
              summary: "The Ceph network of pve2 is down: it loses full-size packets, so an MTU is wrong (a)"
              description: 'Guests on pve2 with disks in Ceph hang, and its OSDs and its monitor are cut off. HA does not move the guests.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkDown.md

  - name: "jumbo frames are lost now and then"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x104'}
      - {series: 'quorate_network_read{cluster="a",job="proxmox",instance="pve2:9921",node="pve2"}', values: '1x104'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x104'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x104'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x104'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x104'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x104'}
      - {series: 'quorate_network_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public",device="eno2"}', values: '1x104'}
      - {series: 'quorate_network_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '1x104'}
      - {series: 'quorate_ceph_network_probes_sent_total{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '0+30x104'}
      - {series: 'quorate_ceph_network_probes_lost_total{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="ceph-public"}', values: '0+1.5x104'}
    alert_rule_test:
      - {eval_time: 10m, alertname: CephNetworkLossy}
      - eval_time: 26m
        alertname: CephNetworkLossy
        exp_alerts:
          - exp_labels: {cluster: a, network: ceph-public, severity: warning, subject: network}
            exp_annotations:
              summary: "The Ceph network loses packets (a)"
              description: "pve2 loses 5% of its full-size packets. Guests wait longer for their disks. If one node loses the most, check its cable; else check the switch."
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CephNetworkLossy.md
