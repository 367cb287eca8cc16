# Unit tests of rules/exporter.yaml: promtool test rules exporter_test.yaml
rule_files:
  - ../rules/guests.yaml
  - ../rules/quorum.yaml
  - ../rules/exporter.yaml
evaluation_interval: 30s

group_eval_order: [quorate-outage, quorate-guests, quorate-pause, quorate-targets, quorate-exporter-lasting, quorate-quorum, quorate-exporter]
tests:
  - name: all exporters of a cluster are unreachable, those of another are not
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x60'}
      - {series: 'up{cluster="b", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="b", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="b", instance="pve3:9921", job="proxmox"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 3m, alertname: ClusterUnreachable}
      - eval_time: 3m30s
        alertname: ClusterUnreachable
        exp_alerts:
          - exp_labels: {cluster: a, severity: critical, subject: quorum}
            exp_annotations:
              summary: 'No node of the cluster answers (a)'
              description: 'All nodes are down, or Prometheus cannot reach them, or it lacks their current CA or password. The state of the guests is unknown. No other alert of this cluster can fire.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/ClusterUnreachable.md
      - {eval_time: 10m, alertname: QuorateDown}
      - {eval_time: 10m, alertname: QuorateNoTargets}

  - name: the only exporter, without a label cluster, is unreachable
    interval: 15s
    input_series:
      - {series: 'up{instance="10.0.0.1:9921", job="proxmox"}', values: '1x4 0x80'}
    alert_rule_test:
      - {eval_time: 12m45s, alertname: ClusterUnreachable}
      - {eval_time: 10m, alertname: QuorateDown}
    promql_expr_test:
      - eval_time: 14m
        expr: 'ALERTS{alertname="ClusterUnreachable", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="ClusterUnreachable", alertstate="firing", severity="critical", subject="quorum"}', value: 1}

  - name: the exporter of a node that lives is dead
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x100'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 6m, alertname: QuorateDown}
      - eval_time: 6m30s
        alertname: QuorateDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The exporter of node pve3 does not answer (a)'
              description: 'The node itself seems to run. But its own metrics are missing, so a failed disk, a failed pool or a crash of a guest without HA is not reported there.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateDown.md
      - {eval_time: 6m30s, alertname: ClusterUnreachable}

  - name: it is known by its node when targets are addresses, for as long as they are configured
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="10.0.0.1:9921", job="proxmox"}', values: '1x605'}
      - {series: 'corosync_quorate{cluster="a", instance="10.0.0.1:9921", job="proxmox"}', values: '1x605'}
      - {series: 'corosync_member_up{cluster="a", instance="10.0.0.1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x605'}
      - {series: 'corosync_member_up{cluster="a", instance="10.0.0.1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x605'}
      - {series: 'corosync_link_connected{cluster="a", instance="10.0.0.1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x605'}
      - {series: 'corosync_member_up{cluster="a", instance="10.0.0.1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x605'}
      - {series: 'corosync_link_connected{cluster="a", instance="10.0.0.1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x605'}
      - {series: 'up{cluster="a", instance="10.0.0.2:9921", job="proxmox"}', values: '1x605'}
      - {series: 'corosync_quorate{cluster="a", instance="10.0.0.2:9921", job="proxmox"}', values: '1x605'}
      - {series: 'corosync_member_up{cluster="a", instance="10.0.0.2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x605'}
      - {series: 'corosync_link_connected{cluster="a", instance="10.0.0.2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x605'}
      - {series: 'corosync_member_up{cluster="a", instance="10.0.0.2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x605'}
      - {series: 'corosync_member_up{cluster="a", instance="10.0.0.2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x605'}
      - {series: 'corosync_link_connected{cluster="a", instance="10.0.0.2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x605'}
      - {series: 'up{cluster="a", instance="10.0.0.3:9921", job="proxmox"}', values: '1x4 0x600'}
      - {series: 'corosync_quorate{cluster="a", instance="10.0.0.3:9921", job="proxmox"}', values: '1x4 stale'}
      - {series: 'corosync_member_up{cluster="a", instance="10.0.0.3:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x4 stale'}
      - {series: 'corosync_link_connected{cluster="a", instance="10.0.0.3:9921", job="proxmox", peer="pve1", link="0"}', values: '1x4 stale'}
      - {series: 'corosync_member_up{cluster="a", instance="10.0.0.3:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x4 stale'}
      - {series: 'corosync_link_connected{cluster="a", instance="10.0.0.3:9921", job="proxmox", peer="pve2", link="0"}', values: '1x4 stale'}
      - {series: 'corosync_member_up{cluster="a", instance="10.0.0.3:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 stale'}
    promql_expr_test:
      - eval_time: 6m30s
        expr: 'ALERTS{alertname="QuorateDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="QuorateDown", alertstate="firing", cluster="a", node="pve3", severity="warning", subject="exporter"}', value: 1}
      - eval_time: 2h
        expr: 'ALERTS{alertname="QuorateDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="QuorateDown", alertstate="firing", cluster="a", node="pve3", severity="warning", subject="exporter"}', value: 1}

  - name: 'it never answered: the name is that of the target, without port and domain'
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1.example.org:9921", job="proxmox"}', values: '0x80'}
      - {series: 'up{cluster="a", instance="10.0.0.2:9921", job="proxmox"}', values: '0x80'}
      - {series: 'up{cluster="a", instance="[fd00::3]:9921", job="proxmox"}', values: '0x80'}
      - {series: 'up{cluster="a", instance="pve4:9921", job="proxmox"}', values: '1x80'}
    alert_rule_test:
      # Only in the text: the name comes from the target.
      - eval_time: 6m
        alertname: QuorateDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve1, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The exporter of node pve1 does not answer (a)'
              description: 'The node itself seems to run. But its own metrics are missing, so a failed disk, a failed pool or a crash of a guest without HA is not reported there.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateDown.md
          - exp_labels: {cluster: a, node: '10.0.0.2', severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The exporter of node 10.0.0.2 does not answer (a)'
              description: 'The node itself seems to run. But its own metrics are missing, so a failed disk, a failed pool or a crash of a guest without HA is not reported there.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateDown.md
          - exp_labels: {cluster: a, node: '[fd00::3]', severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The exporter of node [fd00::3] does not answer (a)'
              description: 'The node itself seems to run. But its own metrics are missing, so a failed disk, a failed pool or a crash of a guest without HA is not reported there.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateDown.md

  - name: a node is dead, and its exporter with it
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x80'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x4 0x80'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x4 0x80'}
    alert_rule_test:
      - {eval_time: 6m30s, alertname: QuorateDown}
      - {eval_time: 20m, alertname: QuorateDown}

  - name: an exporter is restarted
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x4 0x4 1x60'}
      - {series: 'corosync_quorate{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve1:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve2", link="0"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x100'}
      - {series: 'corosync_quorate{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="1", node="pve1"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="2", node="pve2"}', values: '1x100'}
      - {series: 'corosync_member_up{cluster="a", instance="pve2:9921", job="proxmox", node_id="3", node="pve3"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve1", link="0"}', values: '1x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 2m, alertname: QuorateDown}
      - {eval_time: 7m, alertname: QuorateDown}

  - name: Prometheus has lost its targets
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x20 stale'}
      - {series: 'up{instance="pve1:9100", job="node"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 10m, alertname: QuorateNoTargets}
      - eval_time: 16m
        alertname: QuorateNoTargets
        exp_alerts:
          - exp_labels: {job: proxmox, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'Prometheus monitors no cluster: job proxmox has no targets'
              description: 'Prometheus has no targets in its scrape job proxmox. No alert about any cluster can fire.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateNoTargets.md

  - name: corosync is stopped on one node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve1:9921", job="proxmox", source="corosync"}', values: '1x100'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve1:9921", job="proxmox", source="corosync"}', values: '0x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve1:9921", job="proxmox", source="ceph"}', values: '1x100'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve1:9921", job="proxmox", source="ceph"}', values: '0x100'}
      - {series: 'quorate_scrape_collector_success{cluster="a", instance="pve1:9921", job="proxmox", collector="corosync"}', values: '1x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve2:9921", job="proxmox", source="corosync"}', values: '1x100'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve2:9921", job="proxmox", source="corosync"}', values: '0x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve2:9921", job="proxmox", source="ceph"}', values: '1x100'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve2:9921", job="proxmox", source="ceph"}', values: '0x100'}
      - {series: 'quorate_scrape_collector_success{cluster="a", instance="pve2:9921", job="proxmox", collector="corosync"}', values: '1x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x90'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="ceph"}', values: '1x100'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="ceph"}', values: '0x100'}
      - {series: 'quorate_scrape_collector_success{cluster="a", instance="pve3:9921", job="proxmox", collector="corosync"}', values: '1x4 0x90'}
    alert_rule_test:
      - {eval_time: 8m, alertname: QuorateSourceDown}
      - eval_time: 8m30s
        alertname: QuorateSourceDown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, source: corosync, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The exporter on node pve3 gets no data from corosync (a)'
              description: 'The metrics of corosync are missing for pve3, so alerts about them cannot fire. The service may be down, or the exporter has no access.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateSourceDown.md
      - {eval_time: 8m30s, alertname: QuorateSourceStuck}
      - {eval_time: 20m, alertname: QuorateCollectorFailing}

  - name: corosync hangs on one node
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve1:9921", job="proxmox", source="corosync"}', values: '1x100'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve1:9921", job="proxmox", source="corosync"}', values: '0x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve2:9921", job="proxmox", source="corosync"}', values: '1x100'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve2:9921", job="proxmox", source="corosync"}', values: '0x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '1x4 0x90'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="corosync"}', values: '0x4 5+15x90'}
    alert_rule_test:
      - {eval_time: 8m30s, alertname: QuorateSourceStuck}
      - eval_time: 9m
        alertname: QuorateSourceStuck
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, source: corosync, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'corosync hangs on node pve3 (a)'
              description: 'corosync on pve3 has not answered the exporter for 7m 50s. Its metrics are missing, so alerts about them cannot fire.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateSourceStuck.md
      - {eval_time: 10m, alertname: QuorateSourceDown}

  - name: a call takes half a minute
    interval: 15s
    input_series:
      - {series: 'quorate_source_up{cluster="a", instance="pve2:9921", job="proxmox", source="ceph"}', values: 1x90}
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve1:9921", job="proxmox", source="ceph"}', values: '1x4 0x90'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve1:9921", job="proxmox", source="ceph"}', values: '0x4 25x90'}
    alert_rule_test:
      - {eval_time: 10m, alertname: QuorateSourceStuck}
    promql_expr_test:
      - eval_time: 10m
        expr: 'ALERTS{alertname="QuorateSourceDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="QuorateSourceDown", alertstate="firing", cluster="a", node="pve1", source="ceph", severity="warning", subject="exporter"}', value: 1}

  - name: a call has not returned for most of a minute
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve1:9921", job="proxmox", source="ceph"}', values: '1x4 0x90'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve1:9921", job="proxmox", source="ceph"}', values: '0x4 45x90'}
    alert_rule_test:
      - {eval_time: 10m, alertname: QuorateSourceDown}
    promql_expr_test:
      - eval_time: 10m
        expr: 'ALERTS{alertname="QuorateSourceStuck", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="QuorateSourceStuck", alertstate="firing", cluster="a", node="pve1", source="ceph", severity="warning", subject="exporter"}', value: 1}
      - {eval_time: 10m, expr: 'max(quorate:source_stuck:seen{cluster="a", source="ceph"})', exp_samples: [{labels: '{}', value: 45}]}

  - name: a source restarts
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x100'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve1:9921", job="proxmox", source="ceph_mgr"}', values: '1x4 0x6 1x60'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve1:9921", job="proxmox", source="ceph_mgr"}', values: '0x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve2:9921", job="proxmox", source="ceph_mgr"}', values: '1x4 0x6 1x60'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve2:9921", job="proxmox", source="ceph_mgr"}', values: '0x100'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="ceph_mgr"}', values: '1x4 0x6 1x60'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="ceph_mgr"}', values: '0x100'}
    alert_rule_test:
      - {eval_time: 2m, alertname: QuorateSourceDown}
      - {eval_time: 2m, alertname: QuorateSourceStuck}
      - {eval_time: 8m, alertname: QuorateSourceDown}

  - name: an exporter without a label cluster
    interval: 15s
    input_series:
      - {series: 'quorate_build_info{instance="monitor.example.org:9921", job="proxmox", version="1.0.0"}', values: '1x60'}
      - {series: 'quorate_source_up{instance="monitor.example.org:9921", job="proxmox", source="pve"}', values: '1x4 0x50'}
      - {series: 'quorate_source_stuck_seconds{instance="monitor.example.org:9921", job="proxmox", source="pve"}', values: '0x60'}
    alert_rule_test:
      - eval_time: 8m30s
        alertname: QuorateSourceDown
        exp_alerts:
          - exp_labels: {node: monitor, source: pve, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The exporter on node monitor gets no data from pve'
              description: 'The metrics of pve are missing for monitor, so alerts about them cannot fire. pveproxy or pvedaemon may be down or hang, or the exporter has no access.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateSourceDown.md

  - name: a collector fails though its source answers
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'quorate_source_up{cluster="a", instance="pve1:9921", job="proxmox", source="tasks"}', values: '1x120'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve1:9921", job="proxmox", source="tasks"}', values: '0x120'}
      - {series: 'quorate_scrape_collector_success{cluster="a", instance="pve1:9921", job="proxmox", collector="tasks"}', values: '1x120'}
      - {series: 'quorate_source_up{cluster="a", instance="pve2:9921", job="proxmox", source="tasks"}', values: '1x120'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve2:9921", job="proxmox", source="tasks"}', values: '0x120'}
      - {series: 'quorate_scrape_collector_success{cluster="a", instance="pve2:9921", job="proxmox", collector="tasks"}', values: '1x120'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="tasks"}', values: '1x120'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="tasks"}', values: '0x120'}
      - {series: 'quorate_scrape_collector_success{cluster="a", instance="pve3:9921", job="proxmox", collector="tasks"}', values: '1x40 0x80'}
    alert_rule_test:
      - {eval_time: 20m, alertname: QuorateCollectorFailing}
      - eval_time: 21m
        alertname: QuorateCollectorFailing
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, collector: tasks, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'Collector tasks of the exporter on node pve3 fails (a)'
              description: '100% of its runs failed in 10 minutes, although all sources answer. Most of its metrics are missing, so alerts about them cannot fire.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateCollectorFailing.md

  - name: a collector fails in one scrape of five
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'quorate_source_up{cluster="a", instance="pve1:9921", job="proxmox", source="pve"}', values: '1x120'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve1:9921", job="proxmox", source="pve"}', values: '0x120'}
      - {series: 'quorate_scrape_collector_success{cluster="a", instance="pve1:9921", job="proxmox", collector="pve"}', values: '1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0'}
      - {series: 'quorate_source_up{cluster="a", instance="pve2:9921", job="proxmox", source="pve"}', values: '1x120'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve2:9921", job="proxmox", source="pve"}', values: '0x120'}
      - {series: 'quorate_scrape_collector_success{cluster="a", instance="pve2:9921", job="proxmox", collector="pve"}', values: '1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="pve"}', values: '1x120'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="pve"}', values: '0x120'}
      - {series: 'quorate_scrape_collector_success{cluster="a", instance="pve3:9921", job="proxmox", collector="pve"}', values: '1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0 1x3 0x0'}
    alert_rule_test:
      - {eval_time: 20m, alertname: QuorateCollectorFailing}
      - {eval_time: 28m, alertname: QuorateCollectorFailing}

  - name: facts of one node are no longer read
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'quorate_source_up{cluster="a", instance="pve1:9921", job="proxmox", source="pve"}', values: '1x120'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve1:9921", job="proxmox", source="pve"}', values: '0x120'}
      - {series: 'quorate_pve_facts_read_timestamp_seconds{cluster="a", instance="pve1:9921", job="proxmox"}', values: '0+15x120'}
      - {series: 'quorate_node_info{cluster="a", instance="pve1:9921", job="proxmox", node="pve1"}', values: '1x120'}
      - {series: 'quorate_source_up{cluster="a", instance="pve2:9921", job="proxmox", source="pve"}', values: '1x120'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve2:9921", job="proxmox", source="pve"}', values: '0x120'}
      - {series: 'quorate_pve_facts_read_timestamp_seconds{cluster="a", instance="pve2:9921", job="proxmox"}', values: '0+15x120'}
      - {series: 'quorate_node_info{cluster="a", instance="pve2:9921", job="proxmox", node="pve2"}', values: '1x120'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="pve"}', values: '1x120'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="pve"}', values: '0x120'}
      - {series: 'quorate_pve_facts_read_timestamp_seconds{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0+15x8 120x110'}
      - {series: 'quorate_node_info{cluster="a", instance="pve3:9921", job="proxmox", node="pve3"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 16m, alertname: QuorateFactsOld}
      - eval_time: 18m
        alertname: QuorateFactsOld
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'Some values of Proxmox VE on node pve3 are out of date (a)'
              description: 'The exporter read the backup jobs, the version, the quorum device and the subscription more than 10 minutes ago. A guest without a backup may not be reported.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateFactsOld.md
      - {eval_time: 18m, alertname: QuorateCollectorFailing}

  - name: the clock of a node is an hour slow
    interval: 15s
    input_series:
      - {series: 'up{instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'quorate_source_up{instance="pve1:9921", job="proxmox", source="pve"}', values: '1x120'}
      - {series: 'quorate_pve_facts_read_timestamp_seconds{instance="pve1:9921", job="proxmox"}', values: '-3600+15x120'}
      - {series: 'quorate_node_info{instance="pve1:9921", job="proxmox", node="pve1"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 18m, alertname: QuorateFactsOld}

  - name: facts are not read because the API is down
    interval: 15s
    input_series:
      - {series: 'up{cluster="a", instance="pve1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve2:9921", job="proxmox"}', values: '1x120'}
      - {series: 'up{cluster="a", instance="pve3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'quorate_source_up{cluster="a", instance="pve3:9921", job="proxmox", source="pve"}', values: '1x8 0x110'}
      - {series: 'quorate_source_stuck_seconds{cluster="a", instance="pve3:9921", job="proxmox", source="pve"}', values: '0x120'}
      - {series: 'quorate_pve_facts_read_timestamp_seconds{cluster="a", instance="pve3:9921", job="proxmox"}', values: '0+15x8 120x110'}
      - {series: 'quorate_node_info{cluster="a", instance="pve3:9921", job="proxmox", node="pve3"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 18m, alertname: QuorateFactsOld}
    promql_expr_test:
      - eval_time: 18m
        expr: 'ALERTS{alertname="QuorateSourceDown", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="QuorateSourceDown", alertstate="firing", cluster="a", node="pve3", source="pve", severity="warning", subject="exporter"}', value: 1}

  - name: the API token of one cluster expires soon, that of another does not
    interval: 1m
    input_series:
      - {series: 'up{cluster="a",instance="pve1:9921",job="proxmox"}', values: 1x80}
      - {series: 'up{cluster="a",instance="pve2:9921",job="proxmox"}', values: 1x80}
      - {series: 'up{cluster="b",instance="pve1:9921",job="proxmox"}', values: 1x80}
      - {series: 'quorate_pve_token_expiry_timestamp_seconds{cluster="a", instance="pve1:9921", job="proxmox"}', values: '606000x80'}
      - {series: 'quorate_pve_token_expiry_timestamp_seconds{cluster="a", instance="pve2:9921", job="proxmox"}', values: '606000x80'}
      - {series: 'quorate_pve_token_expiry_timestamp_seconds{cluster="b", instance="pve1:9921", job="proxmox"}', values: '7776000x80'}
    alert_rule_test:
      - {eval_time: 29m, alertname: QuorateTokenExpires}
      - eval_time: 80m
        alertname: QuorateTokenExpires
        exp_alerts:
          - exp_labels: {cluster: a, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'The API token of the exporters expires in 6d 23h 0m 0s (a)'
              description: 'After that, the exporters cannot read the API of Proxmox VE, so alerts about guests, storages and HA cannot fire. `quorate setup` renews the token.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateTokenExpires.md

  - name: a firewall is closed to the probe
    interval: 1m
    input_series:
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '1x100'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0+60x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x100'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '1x100'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0+60x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 1h, alertname: QuorateLinksNotMeasured}
      - eval_time: 1h15m
        alertname: QuorateLinksNotMeasured
        exp_alerts:
          - exp_labels: {cluster: a, severity: info, subject: exporter}
            exp_annotations:
              summary: 'The exporters cannot measure 2 corosync links (a)'
              description: 'Delay and packet loss are unknown on 2 links that corosync uses. Probably a firewall between the nodes blocks UDP port 9921 and ICMP.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateLinksNotMeasured.md

  - name: nothing is sent on a link that is down
    interval: 1m
    input_series:
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="1"}', values: '0x100'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '0+60x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve1:9921", job="proxmox", peer="pve3", link="0"}', values: '1x100'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '0x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="1"}', values: '0x100'}
      - {series: 'corosync_link_probe_sent_total{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '0+60x100'}
      - {series: 'corosync_link_connected{cluster="a", instance="pve2:9921", job="proxmox", peer="pve3", link="0"}', values: '1x100'}
    alert_rule_test:
      - {eval_time: 1h15m, alertname: QuorateLinksNotMeasured}

  - name: two clusters without a label cluster
    interval: 1m
    input_series:
      - {series: 'pve_cluster_info{instance="lab-pve1:9921", job="proxmox", id="cluster/lab", nodes="3", quorate="1", version="4"}', values: '1x40'}
      - {series: 'pve_cluster_info{instance="lab-pve2:9921", job="proxmox", id="cluster/lab", nodes="3", quorate="1", version="4"}', values: '1x40'}
      - {series: 'pve_cluster_info{instance="lab-pve3:9921", job="proxmox", id="cluster/lab", nodes="3", quorate="1", version="4"}', values: '1x40'}
      - {series: 'pve_cluster_info{instance="prod-pve1:9921", job="proxmox", id="cluster/prod", nodes="3", quorate="1", version="4"}', values: '1x40'}
      - {series: 'pve_cluster_info{instance="prod-pve2:9921", job="proxmox", id="cluster/prod", nodes="3", quorate="1", version="4"}', values: '1x40'}
      - {series: 'pve_cluster_info{instance="prod-pve3:9921", job="proxmox", id="cluster/prod", nodes="3", quorate="1", version="4"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 14m, alertname: QuorateClustersMixed}
      - eval_time: 16m
        alertname: QuorateClustersMixed
        exp_alerts:
          - exp_labels: {severity: warning, subject: exporter}
            exp_annotations:
              summary: 'Prometheus treats 2 clusters as one'
              description: 'Targets of 2 clusters have the same label cluster, or none. The good state of one cluster can hide a failure of another.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/QuorateClustersMixed.md

  - name: two clusters with labels, one of which changes its version
    interval: 1m
    input_series:
      - {series: 'pve_cluster_info{cluster="lab", instance="lab-pve1:9921", job="proxmox", id="cluster/lab", nodes="3", quorate="1", version="4"}', values: '1x20 stale'}
      - {series: 'pve_cluster_info{cluster="lab", instance="lab-pve1:9921", job="proxmox", id="cluster/lab", nodes="3", quorate="1", version="5"}', values: '_x20 1x20'}
      - {series: 'pve_cluster_info{cluster="lab", instance="lab-pve2:9921", job="proxmox", id="cluster/lab", nodes="3", quorate="1", version="4"}', values: '1x20 stale'}
      - {series: 'pve_cluster_info{cluster="lab", instance="lab-pve2:9921", job="proxmox", id="cluster/lab", nodes="3", quorate="1", version="5"}', values: '_x20 1x20'}
      - {series: 'pve_cluster_info{cluster="lab", instance="lab-pve3:9921", job="proxmox", id="cluster/lab", nodes="3", quorate="1", version="4"}', values: '1x20 stale'}
      - {series: 'pve_cluster_info{cluster="lab", instance="lab-pve3:9921", job="proxmox", id="cluster/lab", nodes="3", quorate="1", version="5"}', values: '_x20 1x20'}
      - {series: 'pve_cluster_info{cluster="prod", instance="prod-pve1:9921", job="proxmox", id="cluster/prod", nodes="3", quorate="1", version="4"}', values: '1x40'}
      - {series: 'pve_cluster_info{cluster="prod", instance="prod-pve2:9921", job="proxmox", id="cluster/prod", nodes="3", quorate="1", version="4"}', values: '1x40'}
      - {series: 'pve_cluster_info{cluster="prod", instance="prod-pve3:9921", job="proxmox", id="cluster/prod", nodes="3", quorate="1", version="4"}', values: '1x40'}
    alert_rule_test:
      - {eval_time: 16m, alertname: QuorateClustersMixed}
      - {eval_time: 36m, alertname: QuorateClustersMixed}

  - name: pvestatd of a node reports nothing
    interval: 15s
    input_series:
      - {series: 'pve_up{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve1"}', values: '1x20 0x60'}
      - {series: 'pve_uptime_seconds{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve1"}', values: '7x20 stale'}
      - {series: 'pve_up{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve2"}', values: '1x80'}
      - {series: 'pve_uptime_seconds{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve2"}', values: '7x80'}
      - {series: 'pve_up{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve3"}', values: '1x80'}
      - {series: 'pve_uptime_seconds{cluster="a", instance="pve1:9921", job="proxmox", id="node/pve3"}', values: '7x20 stale'}
      - {series: 'pve_up{cluster="a", instance="pve2:9921", job="proxmox", id="node/pve1"}', values: '1x20 0x60'}
      - {series: 'pve_uptime_seconds{cluster="a", instance="pve2:9921", job="proxmox", id="node/pve1"}', values: '7x20 stale'}
      - {series: 'pve_up{cluster="a", instance="pve2:9921", job="proxmox", id="node/pve2"}', values: '1x80'}
      - {series: 'pve_uptime_seconds{cluster="a", instance="pve2:9921", job="proxmox", id="node/pve2"}', values: '7x80'}
      - {series: 'pve_up{cluster="a", instance="pve2:9921", job="proxmox", id="node/pve3"}', values: '1x80'}
      - {series: 'pve_uptime_seconds{cluster="a", instance="pve2:9921", job="proxmox", id="node/pve3"}', values: '7x20 stale'}
      - {series: 'pve_up{cluster="a", instance="pve3:9921", job="proxmox", id="node/pve1"}', values: '1x20 0x60'}
      - {series: 'pve_uptime_seconds{cluster="a", instance="pve3:9921", job="proxmox", id="node/pve1"}', values: '7x20 stale'}
      - {series: 'pve_up{cluster="a", instance="pve3:9921", job="proxmox", id="node/pve2"}', values: '1x80'}
      - {series: 'pve_uptime_seconds{cluster="a", instance="pve3:9921", job="proxmox", id="node/pve2"}', values: '7x80'}
      - {series: 'pve_up{cluster="a", instance="pve3:9921", job="proxmox", id="node/pve3"}', values: '1x80'}
      - {series: 'pve_uptime_seconds{cluster="a", instance="pve3:9921", job="proxmox", id="node/pve3"}', values: '7x20 stale'}
      - series: 'quorate_guest_affected_info{cluster="a", instance="pve3:9921", job="proxmox", node="pve3", id="qemu/300", name="db", effect="storage_suspected"}'
        values: '_x36 1x43'
    alert_rule_test:
      - {eval_time: 7m, alertname: NodeStatusUnknown}
      # Only in the text: the list of guests.
      - eval_time: 10m
        alertname: NodeStatusUnknown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'pvestatd on node pve3 reports nothing (a)'
              description: 'pvestatd on pve3 is dead or hangs. If it waits for a storage, guests with disks there hang too. That can hit 1 guest: vm:300 (db). Alerts about the storages of this node cannot fire.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeStatusUnknown.md
      - eval_time: 8m
        alertname: NodeStatusUnknown
        exp_alerts:
          - exp_labels: {cluster: a, node: pve3, severity: warning, subject: exporter}
            exp_annotations:
              summary: 'pvestatd on node pve3 reports nothing (a)'
              description: 'pvestatd on pve3 is dead or hangs. If it waits for a storage, guests with disks there hang too. Alerts about the storages of this node cannot fire.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/NodeStatusUnknown.md

  - name: one of three nodes that belong to no cluster is off
    interval: 15s
    input_series:
      - {series: 'up{instance="10.0.0.1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{instance="10.0.0.1:9921", job="proxmox"}', values: '1x120'}
      - {series: 'pve_up{instance="10.0.0.1:9921", job="proxmox", id="node/pve1"}', values: '1x120'}
      - {series: 'up{instance="10.0.0.2:9921", job="proxmox"}', values: '1x20 0x100'}
      - {series: 'pve_cluster_quorum{instance="10.0.0.2:9921", job="proxmox"}', values: '1x20 stale'}
      - {series: 'pve_up{instance="10.0.0.2:9921", job="proxmox", id="node/pve2"}', values: '1x20 stale'}
      - {series: 'up{instance="10.0.0.3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'pve_cluster_quorum{instance="10.0.0.3:9921", job="proxmox"}', values: '1x120'}
      - {series: 'pve_up{instance="10.0.0.3:9921", job="proxmox", id="node/pve3"}', values: '1x120'}
    alert_rule_test:
      - {eval_time: 15m, alertname: StandaloneNodeDown}
      - eval_time: 16m
        alertname: StandaloneNodeDown
        exp_alerts:
          - exp_labels: {node: '10.0.0.2', severity: critical, subject: quorum}
            exp_annotations:
              summary: 'Node 10.0.0.2 does not answer'
              description: '10.0.0.2 belongs to no cluster, and has not answered Prometheus for 10 minutes. It is off or cannot be reached, or its exporter does not run.'
              runbook_url: https://github.com/quorate/quorate/blob/main/docs/runbooks/StandaloneNodeDown.md
      - {eval_time: 16m, alertname: QuorateDown}
      - {eval_time: 16m, alertname: ClusterUnreachable}
      - {eval_time: 16m, alertname: QuorateClustersMixed}

  - name: a node that belongs to no cluster has the same label as a cluster
    interval: 15s
    input_series:
      - {series: 'up{instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'up{instance="nuc:9921", job="proxmox"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'corosync_quorate{instance="pve1:9921", job="proxmox"}', values: '1x80'}
      - {series: 'pve_cluster_info{instance="pve1:9921", job="proxmox", id="cluster/lab"}', values: '1x80'}
      - {series: 'pve_cluster_quorum{instance="nuc:9921", job="proxmox"}', values: '1x80'}
      - {series: 'pve_up{instance="nuc:9921", job="proxmox", id="node/nuc"}', values: '1x80'}
    promql_expr_test:
      - eval_time: 16m
        expr: 'ALERTS{alertname="QuorateClustersMixed", alertstate="firing"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="QuorateClustersMixed", alertstate="firing", severity="warning", subject="exporter"}', value: 1}
