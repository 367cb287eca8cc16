# A bad link looks the same from both ends.
rule_files: [../rules/quorum.yaml, ../rules/links.yaml]
evaluation_interval: 1m
group_eval_order: [quorate-outage, quorate-quorum, quorate-pause, quorate-targets, quorate-links-facts, quorate-links, quorate-links-probes]
tests:
  - name: the link of pve1 is lossy and slow, and pve2 is not named although the exporter of pve3 does not answer
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",job="proxmox",instance="pve3:9921"}', values: '0x14'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x14'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve1:9921"}', values: '1x14'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve1",node_id="1"}', values: '1x14'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve2",node_id="2"}', values: '1x14'}
      - {series: 'corosync_link_probe_sent_total{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '0+60x14'}
      - {series: 'corosync_link_probe_lost_total{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0"}', values: '0+6x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0",le="0.005"}', values: '0x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0",le="0.02"}', values: '0+54x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve1:9921",peer="pve2",link="0",le="+Inf"}', values: '0+54x14'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve1:9921",node="pve3",node_id="3"}', values: '1x14'}
      - {series: 'corosync_link_probe_sent_total{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="0"}', values: '0+60x14'}
      - {series: 'corosync_link_probe_lost_total{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="0"}', values: '0+6x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="0",le="0.005"}', values: '0x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="0",le="0.02"}', values: '0+54x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve1:9921",peer="pve3",link="0",le="+Inf"}', values: '0+54x14'}
      - {series: 'up{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x14'}
      - {series: 'corosync_quorate{cluster="a",job="proxmox",instance="pve2:9921"}', values: '1x14'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve1",node_id="1"}', values: '1x14'}
      - {series: 'corosync_link_probe_sent_total{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="0"}', values: '0+60x14'}
      - {series: 'corosync_link_probe_lost_total{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="0"}', values: '0+6x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="0",le="0.005"}', values: '0x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="0",le="0.02"}', values: '0+54x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve2:9921",peer="pve1",link="0",le="+Inf"}', values: '0+54x14'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve2",node_id="2"}', values: '1x14'}
      - {series: 'corosync_member_up{cluster="a",job="proxmox",instance="pve2:9921",node="pve3",node_id="3"}', values: '1x14'}
      - {series: 'corosync_link_probe_sent_total{cluster="a",job="proxmox",instance="pve2:9921",peer="pve3",link="0"}', values: '0+60x14'}
      - {series: 'corosync_link_probe_lost_total{cluster="a",job="proxmox",instance="pve2:9921",peer="pve3",link="0"}', values: '0x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve2:9921",peer="pve3",link="0",le="0.005"}', values: '0+60x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve2:9921",peer="pve3",link="0",le="0.02"}', values: '0+60x14'}
      - {series: 'corosync_link_probe_rtt_seconds_bucket{cluster="a",job="proxmox",instance="pve2:9921",peer="pve3",link="0",le="+Inf"}', values: '0+60x14'}
    promql_expr_test:
      - eval_time: 14m
        expr: 'group by (alertname, node) (ALERTS{subject="links", alertstate="firing"})'
        exp_samples:
          - {labels: '{alertname="CorosyncLinkLossy", node="pve1"}', value: 1}
          - {labels: '{alertname="CorosyncLinkSlow", node="pve1"}', value: 1}
