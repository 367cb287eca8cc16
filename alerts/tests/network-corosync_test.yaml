rule_files: [../rules/quorum.yaml, ../rules/links.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-links-facts, quorate-links, quorate-links-probes]
tests:
  - name: "one switch of corosync fails, and all nodes lose their quorum"
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x12'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x7 0x4'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",network="corosync0",text="eno1 has no carrier"}', values: '_x8 1x4'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x12'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x7 0x4'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync0",text="eno1 has no carrier"}', values: '_x8 1x4'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x12'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x7 0x4'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve3:9921",node="pve3",network="corosync0",text="eno1 has no carrier"}', values: '_x8 1x4'}
    alert_rule_test:
      - eval_time: 3m
        alertname: ClusterQuorumLost
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'The cluster has no quorum (a)'
              description: 'You cannot start, change or migrate guests. Nodes with active HA guests reset themselves 60 s after the loss. On pve1, eno1 has no carrier. On pve2, eno1 has no carrier. On pve3, eno1 has no carrier. A switch has probably failed.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumLost.md

  - name: "the port of one corosync link has no carrier"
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
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="1"}', values: '1x3 0x12'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x16'}
      - {series: 'corosync_link_connected{cluster="a",job="proxmox",instance="pve3:9921",peer="pve2",link="1"}', values: '1x3 0x12'}
      - {series: 'quorate_network_fault_info{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",network="corosync1",text="eno2 has no carrier"}', values: '_x4 1x12'}
    alert_rule_test:
      # Only in the text: the cause.
      - eval_time: 4m
        alertname: CorosyncLinkDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve2, link: "1", severity: warning, subject: links}
            exp_annotations:
              summary: 'Corosync link 1 of node pve2 is down (a)'
              description: '100% of the other nodes do not reach pve2 on this link. Guests are not affected while another link works. If the last link fails, the cluster loses pve2. Cause: eno2 has no carrier.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/CorosyncLinkDown.md
