# A series that ends while Prometheus restarts gets no mark of its end, so queries find its last value for 5 minutes.
rule_files: [../rules/quorum.yaml, ../rules/ha.yaml, ../rules/ceph-recording.yaml, ../rules/problems.yaml]
evaluation_interval: 15s
group_eval_order: [quorate-outage, quorate-quorum, quorate-ha-guests, ceph-recording, quorate-pause, quorate-targets, quorate-ha, quorate-problems]
tests:
  - name: the old ring of a node that is off is no split brain
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x3 0x12'}
      - {series: 'corosync_quorate{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x3'}
      - {series: 'corosync_ring_leader_node_id{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x3'}
      - {series: 'corosync_quorate{cluster="east",job="proxmox",instance="pve2:9921"}', values: '1x16'}
      - {series: 'corosync_ring_leader_node_id{cluster="east",job="proxmox",instance="pve2:9921"}', values: '1x3 2x12'}
    alert_rule_test:
      - {eval_time: 3m, alertname: ClusterSplitView, exp_alerts: []}
  - name: the old values of a node that is off hide no OSD that is down, and no inactive PG
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="ceph",instance="pve1:9921"}', values: '1x3 0x12'}
      - {series: 'ceph_osd_up{cluster="east",job="ceph",instance="pve1:9921",ceph_daemon="osd.0"}', values: '1x3'}
      - {series: 'ceph_pg_active{cluster="east",job="ceph",instance="pve1:9921",pool_id="1"}', values: '32x3'}
      - {series: 'ceph_osd_up{cluster="east",job="ceph",instance="pve2:9921",ceph_daemon="osd.0"}', values: '1x3 0x12'}
      - {series: 'ceph_pg_active{cluster="east",job="ceph",instance="pve2:9921",pool_id="1"}', values: '32x3 20x12'}
      - {series: 'ceph_pg_total{cluster="east",job="ceph",instance="pve2:9921",pool_id="1"}', values: '32x16'}
      - {series: 'ceph_pg_creating{cluster="east",job="ceph",instance="pve2:9921",pool_id="1"}', values: '0x16'}
      - {series: 'ceph_pg_stale{cluster="east",job="ceph",instance="pve2:9921",pool_id="1"}', values: '0x16'}
    promql_expr_test:
      - expr: ceph_daemon:ceph_osd_up:max or cluster:ceph_pg_inactive:sum
        eval_time: 90s
        exp_samples:
          - {labels: 'ceph_daemon:ceph_osd_up:max{cluster="east",ceph_daemon="osd.0"}', value: 0}
          - {labels: 'cluster:ceph_pg_inactive:sum{cluster="east"}', value: 12}
  - name: an alert that has ended is no problem once Prometheus writes its alerts again
    interval: 15s
    input_series:
      - {series: 'up{cluster="east",job="proxmox",instance="pve1:9921"}', values: '1x3 stale _x7 1x12'}
      - {series: 'ALERTS{cluster="east",alertname="CephOSDDown",alertstate="firing",severity="warning",subject="ceph",storage=""}', values: '1x3'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="CephOSDDown",severity="warning",subject="ceph",source="",vmid="",name="",daemon="",type=""}', values: '5x3'}
    promql_expr_test:
      - {expr: count(quorate:problem), eval_time: 210s, exp_samples: [{labels: '{}', value: 1}]}
      - {expr: count(quorate:problem), eval_time: 255s, exp_samples: []}
  - name: an alert that is pending and not shown hides no other problem
    interval: 15s
    input_series:
      - {series: 'ALERTS{cluster="east",alertname="CephMonDown",alertstate="firing",severity="warning",subject="ceph",storage=""}', values: '1x4'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="CephMonDown",severity="warning",subject="ceph",source="",vmid="",name="",daemon="",type=""}', values: '5x4'}
      - {series: 'ALERTS{cluster="east",alertname="CephMonQuorumAtRisk",alertstate="pending",severity="critical",subject="ceph",storage=""}', values: '1x4'}
      - {series: 'ALERTS_FOR_STATE{cluster="east",alertname="CephMonQuorumAtRisk",severity="critical",subject="ceph",source="",vmid="",name="",daemon="",type=""}', values: '5x4'}
    promql_expr_test:
      - expr: group by (alertname) (quorate:problem)
        eval_time: 1m
        exp_samples: [{labels: '{alertname="CephMonDown"}', value: 1}]
