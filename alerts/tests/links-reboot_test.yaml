# A link flaps shortly after the reboot of another node.
rule_files: [../rules/quorum.yaml, ../rules/links.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-links-facts, quorate-links, quorate-links-probes]
tests:
  - name: only the node with the broken link is named
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x3 0x3 1x52'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x60'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x60'}
      - {series: 'corosync_membership_changes_total{cluster="a",job="proxmox",instance="pve1:9921"}', values: '9x7 1x52'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="1"}', values: '1x60'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="1"}', values: '1x15 2+1x4 6x39'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="1"}', values: '1x60'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve2:9921",peer="pve3",link="1"}', values: '1x15 2+1x4 6x39'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve3:9921",peer="pve1",link="1"}', values: '1x15 2+1x4 6x39'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve3:9921",peer="pve2",link="1"}', values: '1x15 2+1x4 6x39'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="CorosyncLinkFlapping", alertstate="firing"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: also if an observer fails afterwards
    interval: 15s
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x30 0x30'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x30 stale'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x60'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x120'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve3:9921"}', values: '1x60'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="1"}', values: '1x30 stale'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="1"}', values: '1x15 2+1x4 6x9 stale'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="1"}', values: '1x60'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve2:9921",peer="pve3",link="1"}', values: '1x15 2+1x4 6x39'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve3:9921",peer="pve1",link="1"}', values: '1x15 2+1x4 6x39'}
      - {series: 'corosync_link_down_total{cluster="a",job="proxmox",instance="pve3:9921",peer="pve2",link="1"}', values: '1x15 2+1x4 6x39'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'group by (node, id, vmid, ceph_daemon) (ALERTS{alertname="CorosyncLinkFlapping", alertstate="firing"})', exp_samples: [{labels: '{node="pve3"}', value: 1}]}

  - name: probes to a node that was off are no loss of its link
    interval: 15s
    input_series:
      - {series: 'corosync_quorate{job="proxmox",instance="pve1:9921"}', values: '1x48'}
      - {series: 'corosync_member_up{job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x7 0x7 1x32'}
      - {series: 'corosync_link_probe_sent_total{job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '0+15x48'}
      - {series: 'corosync_link_probe_lost_total{job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '0x7 15+15x7 120x32'}
    promql_expr_test:
      - {eval_time: 6m, expr: 'max(quorate:link_lossy)', exp_samples: []}
      - {eval_time: 11m, expr: 'max(quorate:link_lossy)', exp_samples: [{value: 0}]}
