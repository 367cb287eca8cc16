# A node says only what it knows. After 5 minutes, pve1 is cut off from corosync and from the management network. Ceph still works.
rule_files: [../rules/quorum.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets]
tests:
  - name: on pve1, the other two can have quorum
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '1x19 0x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x19 0x20'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1"}', values: '1x19 0x20'}
      - {series: 'corosync_configured_votes{cluster="a",job="proxmox",instance="pve1"}', values: '3x40'}
      - {series: 'corosync_quorum_votes{cluster="a",job="proxmox",instance="pve1"}', values: '2x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve1",node_id="1"}', values: '1x40'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve1",node_id="1"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve2",node_id="2"}', values: '1x19 0x20'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve2",node_id="2"}', values: '1x40'}
      - {series: 'quorate_node_alive{cluster="a",job="proxmox",instance="pve1",node="pve2"}', values: '_x20 1x20'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1",node="pve2",id="qemu/102",name="web2",outcome="no-ha"}', values: '_x20 1x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x19 0x20'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve3",node_id="3"}', values: '1x40'}
      - {series: 'quorate_node_alive{cluster="a",job="proxmox",instance="pve1",node="pve3"}', values: '_x20 1x20'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve1",node="pve3",id="qemu/103",name="web3",outcome="no-ha"}', values: '_x20 1x20'}
    alert_rule_test:
      - eval_time: 6m
        alertname: ClusterQuorumLost
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'No quorum on pve1: cut off from pve2, pve3 (a)'
              description: '2 nodes do not answer: pve2, pve3. 2 nodes still answer in Ceph: pve2, pve3. 2 guests there may still run: vm:102 (web2), vm:103 (web3). You cannot start, change or migrate guests. Nodes with active HA guests reset themselves 60 s after the loss.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumLost.md

  - name: on pve2, the guests of pve1 are not called off
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x19 0x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '1x40'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2"}', values: '1x40'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2",node="pve1",node_id="1"}', values: '1x19 0x20'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2",node="pve2",node_id="2"}', values: '1x40'}
      - {series: 'quorate_node_failed{cluster="a",job="proxmox",instance="pve2",node="pve1"}', values: '_x20 1x20'}
      - {series: 'quorate_node_alive{cluster="a",job="proxmox",instance="pve2",node="pve1"}', values: '_x20 1x20'}
      - {series: 'quorate_guest_lost_info{cluster="a",job="proxmox",instance="pve2",node="pve1",id="qemu/101",name="mail",outcome="no-ha"}', values: '_x20 1x20'}
    alert_rule_test:
      # Only in the text: the node counts as cut off.
      - eval_time: 7m
        alertname: NodeDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node pve1 is cut off from the cluster (a)'
              description: 'pve1 still answers, but corosync on the other nodes does not reach it. Its guests may still run, so do not reset it. Check its corosync network.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeDown.md

  - name: on pve1, corosync ends too, so it no longer reports the votes
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1"}', values: '1x40'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2"}', values: '1x19 0x20'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3"}', values: '1x19 0x20'}
      - {series: 'pve_cluster_quorum{cluster="a",job="proxmox",instance="pve1"}', values: '1x19 0x20'}
      - {series: 'corosync_configured_votes{cluster="a",job="proxmox",instance="pve1"}', values: '3x19 stale'}
      - {series: 'corosync_quorum_votes{cluster="a",job="proxmox",instance="pve1"}', values: '2x19 stale'}
      - {series: 'corosync_member_votes{cluster="a",job="proxmox",instance="pve1",node="pve1",node_id="1"}', values: '1x19 stale'}
      - {series: 'quorate_source_up{cluster="a",job="proxmox",instance="pve1",source="corosync"}', values: '1x19 0x20'}
    alert_rule_test:
      - eval_time: 6m
        alertname: ClusterQuorumLost
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'No quorum on pve1: no answer from pve2, pve3 (a)'
              description: '2 nodes do not answer: pve2, pve3. You cannot start, change or migrate guests. Nodes with active HA guests reset themselves 60 s after the loss.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterQuorumLost.md
